using System.Diagnostics;
using Xunit.Abstractions;

namespace ActorBroker.MultiNode.Support;

/// <summary>Produces numbered records to all partitions of a topic through all faults, one at a time per partition, and tracks the
/// acknowledgements. Consumers read concurrently.</summary>
internal sealed class ProduceLoad : IAsyncDisposable
{
    private readonly Cluster _cluster;
    private readonly string _topic;
    private readonly CancellationTokenSource _stop = new();
    private readonly LoadLane[] _lanes;
    private readonly ReadLane[] _readers;
    private readonly Task _running;

    private ProduceLoad(Cluster cluster, string topic, int partitions)
    {
        (_cluster, _topic) = (cluster, topic);
        _lanes = [.. Enumerable.Range(0, partitions).Select(partition => new LoadLane(cluster, topic, partition))];
        _readers = [.. Enumerable.Range(0, partitions).Select(partition => new ReadLane(cluster, topic, partition))];
        _running = Task.WhenAll([
            .. _lanes.Select(lane => Task.Run(() => lane.RunAsync(_stop.Token))),
            .. _readers.Select(reader => Task.Run(() => reader.RunAsync(_stop.Token)))]);
    }

    /// <summary>The longest time between two acknowledgements in any partition, since <see cref="ForgetGaps"/>.</summary>
    public TimeSpan LongestGap => _lanes.Max(lane => lane.LongestGap);

    public static ProduceLoad Start(Cluster cluster, string topic, int partitions) => new(cluster, topic, partitions);

    /// <summary>Waits until so many more records are acknowledged in each partition, and all until then are read.</summary>
    public async Task AdvanceAsync(int records)
    {
        var goals = _lanes.Select(lane => lane.Acknowledged + records).ToArray();
        var began = Stopwatch.GetTimestamp();
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        while (Enumerable.Range(0, goals.Length).Where(i => _lanes[i].Acknowledged < goals[i] || _readers[i].Read < goals[i])
            .ToArray() is { Length: > 0 } waiting)
        {
            if (Stopwatch.GetElapsedTime(began) > Cluster.TimeLimit)
            {
                Assert.Fail($"it does not go on: {string.Join("; ", waiting.Select(i => $"{_lanes[i]}; {_readers[i]}"))}");
            }

            await timer.WaitForNextTickAsync();
        }
    }

    /// <summary>Resets the gap measurement, because the first records wait for the JIT.</summary>
    public void ForgetGaps() => Array.ForEach(_lanes, lane => lane.ForgetGaps());

    /// <summary>Stops producing. Records in flight are acknowledged or abandoned.</summary>
    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await _running;
    }

    /// <summary>Asserts that each acknowledged record is at its offset and in order, that only sent records are stored, and that the
    /// consumers read exactly those.</summary>
    public async Task VerifyAsync()
    {
        foreach (var (lane, reader) in _lanes.Zip(_readers))
        {
            await using var late = new ReadLane(_cluster, _topic, reader.Partition);
            await late.ReadToEndAsync();
            lane.Verify(late.Records);
            await reader.ReadToEndAsync();
            Assert.Equal(late.Records, reader.Records);
        }
    }

    public void Describe(ITestOutputHelper output)
    {
        foreach (var lane in _lanes)
        {
            output.WriteLine(lane.ToString());
        }
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        foreach (var reader in _readers)
        {
            await reader.DisposeAsync();
        }

        _stop.Dispose();
    }
}
