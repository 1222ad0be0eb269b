namespace ActorBroker.Connect.Scan;

/// <summary>Limits the rows that are read in a second. Time without reads is not saved up for a burst.</summary>
internal sealed class RowThrottle(int rowsPerSecond, TimeProvider clock)
{
    private long _startedAt = clock.GetTimestamp();

    /// <summary>Call it before the rows are read, after any idle time.</summary>
    public void Start() => _startedAt = clock.GetTimestamp();

    /// <summary>Waits until the rows since the last call have taken their time.</summary>
    public async Task WaitAsync(int rows, CancellationToken ct)
    {
        var pause = TimeSpan.FromSeconds((double)rows / rowsPerSecond) - clock.GetElapsedTime(_startedAt);
        if (pause > TimeSpan.Zero) await Task.Delay(pause, clock, ct);
        ct.ThrowIfCancellationRequested();
        Start();
    }
}
