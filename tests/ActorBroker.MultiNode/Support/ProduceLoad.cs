using System.Diagnostics;
using Xunit.Abstractions;

namespace ActorBroker.MultiNode.Support;

/// <summary>Keeps producing numbered records to all partitions of a topic, one at a time in each, whatever happens to the nodes, and knows
/// what was acknowledged. Consumers read along.</summary>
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

    public static ProduceLoad Start(Cluster cluster, string topic, int partitions) => new(cluster, topic, partitions);

    /// <summary>Waits until so many more records are acknowledged in each partition, and all until then are read.</summary>
    public async Task AdvanceAsync(int records)
    {
        var goals = _lanes.Select(lane => lane.Acknowledged + records).ToArray();
        var began = Stopwatch.GetTimestamp();
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        while (Enumerable.Range(0, goals.Length).Where(i => _lanes[i].Acknowledged < goals[i] || _readers[i].Read < goals[i]).ToArray() is { Length: > 0 } waiting)
        {
            if (Stopwatch.GetElapsedTime(began) > Cluster.Patience)
            {
                Assert.Fail($"it does not go on: {string.Join("; ", waiting.Select(i => $"{_lanes[i]}; {_readers[i]}"))}");
            }

            await timer.WaitForNextTickAsync();
        }
    }

    /// <summary>Gaps count from now on: the first records wait for compilers.</summary>
    public void ForgetGaps() => Array.ForEach(_lanes, lane => lane.ForgetGaps());

    /// <summary>No more records. Those that are under way are acknowledged, or given up.</summary>
    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await _running;
    }

    /// <summary>Fails unless each acknowledged record is where it was said to be, in order, with nothing that was not sent, and who has read along was
    /// shown just that.</summary>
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
