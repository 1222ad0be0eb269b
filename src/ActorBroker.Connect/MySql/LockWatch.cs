using MySqlConnector;

namespace ActorBroker.Connect.MySql;

/// <summary>Ends one of the connector's connections as soon as a statement waits for a table that it has locked.</summary>
/// <remarks>It runs in the background, because a read stands still while the broker is slow.</remarks>
internal sealed class LockWatch : IAsyncDisposable
{
    private const int PausesPerProbe = 10;
    private static readonly TimeSpan PauseMin = TimeSpan.FromMilliseconds(40), PauseMax = TimeSpan.FromMilliseconds(500);
    private readonly CancellationTokenSource _end = new();
    private readonly List<TableName> _tables;
    private readonly Task _watching;
    private volatile int _released;
    private volatile bool _hasGivenWay;

    public LockWatch(MySqlCapture capture, string connectionId, List<TableName> tables)
    {
        _tables = tables;
        _watching = WatchAsync(capture, connectionId);
    }

    /// <summary>It is true before the locks are lost.</summary>
    public bool HasGivenWay => _hasGivenWay;

    /// <summary>Whether a failure of the connection is this watch's work.</summary>
    public bool Explains(Exception failure) => _hasGivenWay && failure is MySqlException or IOException or InvalidOperationException;

    public void ThrowIfFailed()
    {
        if (_watching.IsFaulted) throw new ConnectorException("the connection that watches a snapshot's locks failed", _watching.Exception);
    }

    /// <summary>Stops watching the first tables.</summary>
    public void Release(int count) => _released = count;

    public async ValueTask DisposeAsync()
    {
        if (_end.IsCancellationRequested) return;
        await _end.CancelAsync();
        await _watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        _end.Dispose();
    }

    private async Task WatchAsync(MySqlCapture capture, string connectionId)
    {
        await using var session = capture.NewSession(givesWay: true);
        await session.OpenAsync(_end.Token);
        for (var refusals = 0; refusals < 2;)
        {
            // One refusal can be that of a table that was just released, or a timeout of a busy server.
            var since = capture.Clock.GetTimestamp();
            refusals = await IsRefusedAsync(session) ? refusals + 1 : 0;
            var pause = Math.Clamp(capture.Clock.GetElapsedTime(since).Ticks * PausesPerProbe, PauseMin.Ticks, PauseMax.Ticks);
            if (refusals == 0) await Task.Delay(TimeSpan.FromTicks(pause), capture.Clock, _end.Token);
        }

        _hasGivenWay = true;
        await session.QueryAsync($"KILL {connectionId}", _end.Token);
    }

    private async Task<bool> IsRefusedAsync(MySqlDatabase session)
    {
        try
        {
            await session.QueryAsync(string.Join("; ", _tables.Skip(_released).Select(TableLocks.TryLockSql).Append("DO 0")), _end.Token);
            return false;
        }
        catch (MySqlException busy) when (SnapshotView.IsTransient(busy))
        {
            return true;
        }
    }
}
