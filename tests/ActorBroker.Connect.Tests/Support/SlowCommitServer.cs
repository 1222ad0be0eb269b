using ActorBroker.Connect.Postgres;

namespace ActorBroker.Connect.Tests.Support;

/// <summary>A server whose synchronous standby never connects. It cannot be a sink's target, whose commits would wait forever.</summary>
public sealed class SlowCommitServer : PostgresServer
{
    protected override string Settings => "synchronous_standby_names = absent\nsynchronous_commit = local\n";

    /// <summary>Commits a session's transaction as with a slow synchronous standby: it is in the WAL before others see it.</summary>
    internal async Task CommitSlowlyAsync(Database session, int delayMs)
    {
        var pid = (await session.QueryAsync("SELECT pg_backend_pid()", default))[0][0];
        var commit = session.QueryAsync("SET LOCAL synchronous_commit = on; COMMIT", default);
        var release = $"""
            SELECT pg_sleep({delayMs} / 1000.0), pg_cancel_backend(pid) FROM pg_stat_activity WHERE pid = {pid} AND wait_event = 'SyncRep'
            """;
        await Eventually.GetAsync(
            () => Of("postgres").RunAsync(release), found => found != "", ConnectHarness.TimeLimit, release, "a waiting commit");
        await commit;
    }
}
