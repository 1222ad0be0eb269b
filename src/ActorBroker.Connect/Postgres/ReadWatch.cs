namespace ActorBroker.Connect.Postgres;

/// <summary>Cancels a long query as soon as another session waits for it, because the application waits behind a waiting
/// migration.</summary>
internal sealed class ReadWatch : IAsyncDisposable
{
    private const string CancelSql = """
        SELECT pg_cancel_backend($1) WHERE EXISTS (SELECT FROM pg_locks WHERE NOT granted AND $1 = ANY (pg_blocking_pids(pid)))
        """;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);
    private readonly TaskCompletionSource _end = new();
    private readonly Task _watching;

    /// <param name="process">The server process of the query.</param>
    public ReadWatch(Database own, string process, TimeProvider clock, CancellationToken ct) =>
        _watching = WatchAsync(own, process, clock, ct);

    /// <summary>Waits for the last check, so that it cannot cancel the process's next query.</summary>
    public async ValueTask DisposeAsync()
    {
        _end.SetResult();
        await _watching;
    }

    private async Task WatchAsync(Database own, string process, TimeProvider clock, CancellationToken ct)
    {
        while (await Task.WhenAny(_end.Task, Task.Delay(Interval, clock, ct)) != _end.Task)
        {
            if (await own.QueryAsync(CancelSql, ct, process) is [_]) return;
        }
    }
}
