using ActorBroker.Connect.MySql;
using MySqlConnector;

namespace ActorBroker.Connect.Sql;

/// <summary>Runs definition changes, and cancels one that waits for its table, because all readers queue behind it.</summary>
/// <remarks>The server's own limit counts in whole seconds, so a second connection watches the statement.</remarks>
internal sealed class MySqlAlterations(MySqlDatabase database, string address, TimeProvider clock)
{
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(50);

    public static bool IsBusy(Exception failure) => failure is MySqlException
    {
        ErrorCode: MySqlErrorCode.LockWaitTimeout or MySqlErrorCode.LockDeadlock or MySqlErrorCode.QueryInterrupted,
    };

    /// <exception cref="MySqlException">One that <see cref="IsBusy"/>, if the table is in use.</exception>
    public async Task RunAsync(string sql, CancellationToken ct)
    {
        var session = (await database.OpenAsync(ct)).ServerThread;
        await using var watcher = new MySqlDatabase(address);
        var isWatched = await TryAsync(() => watcher.OpenAsync(ct));
        var statement = database.QueryAsync(sql, ct);
        if (isWatched) await TryAsync(() => WatchAsync(watcher, session, statement));
        await statement;
    }

    /// <summary>Takes no cancellation, because the statement does, and must have ended before its connection is closed.</summary>
    private async Task WatchAsync(MySqlDatabase watcher, int session, Task statement)
    {
        var isWaitingSql = $"SELECT 1 FROM information_schema.processlist WHERE id = {session} AND state LIKE 'Waiting for%lock'";
        var waits = 0;
        while (true)
        {
            await statement.WaitAsync(LookInterval, clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (statement.IsCompleted) return;

            waits = await watcher.QueryAsync(isWaitingSql, CancellationToken.None) is [] ? 0 : waits + 1;
            if (waits > 1) await watcher.QueryAsync($"KILL QUERY {session}", CancellationToken.None);
        }
    }

    /// <summary>Without a second connection, as for an account that may have only one, the server's limit applies.</summary>
    private static async Task<bool> TryAsync(Func<Task> work)
    {
        try
        {
            await work();
            return true;
        }
        catch (MySqlException)
        {
            return false;
        }
    }
}
