namespace ActorBroker.Connect.Scan;

/// <summary>The offset from which the lag is measured, so that a measurement needs no second connection.</summary>
/// <param name="LagSeconds">The age of the oldest scan that changes were waiting for.</param>
internal sealed record ScanHeartbeat(long TimeMs, long LagSeconds)
{
    public static readonly StateEntry<ScanHeartbeat?> Entry = new("heartbeat", StateJson.Of<ScanHeartbeat>());

    /// <summary>Adds the time for which heartbeats are overdue, as while the connector is paused or waits for a lock.</summary>
    public long LagAt(DateTimeOffset now, TimeSpan interval) =>
        LagSeconds + (long)Math.Max(0, (now - DateTimeOffset.FromUnixTimeMilliseconds(TimeMs) - (2 * interval)).TotalSeconds);
}
