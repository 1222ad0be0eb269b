namespace ActorBroker.Benchmarks.Cluster;

/// <summary>A real-time delay that is part of a benchmark.</summary>
internal static class Pause
{
    public static async Task ForAsync(TimeSpan time, CancellationToken end)
    {
        using var timer = new PeriodicTimer(time);
        await timer.WaitForNextTickAsync(end);
    }
}
