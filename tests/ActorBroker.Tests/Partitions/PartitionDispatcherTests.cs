using System.Collections.Concurrent;
using ActorBroker.Partitions.Disk;
using ActorBroker.Tests.Support;

namespace ActorBroker.Tests.Partitions;

public sealed class PartitionDispatcherTests
{
    [Fact]
    public async Task Blocked_partitions_leave_threads_for_heartbeats_and_internal_topics()
    {
        const int OverflowMax = 8;
        await using var node = await BrokerNode.StartAsync(
            new BrokerNodeOptions { Config = $"broker.partition-dispatcher.overflow-threads-max = {OverflowMax}" });
        using var disk = new ManualResetEvent(false);
        ConcurrentQueue<bool> wasOnPool = [];
        Task[] blocked = [.. Enumerable.Range(0, PartitionExecutor.PoolThreadsMax + 200).Select(_ => RunAsync("broker.partition", () =>
        {
            wasOnPool.Enqueue(Thread.CurrentThread.IsThreadPoolThread);
            disk.WaitOne();
        }))];
        try
        {
            await Eventually.TrueAsync(() => wasOnPool.Count(isOnPool => !isOnPool) >= OverflowMax);
            await RunAsync("akka.actor.default", () => { });
            await RunAsync("broker.internal-partition", () => { });

            Assert.InRange(wasOnPool.Count(isOnPool => isOnPool), 0, PartitionExecutor.PoolThreadsMax);
            Assert.Equal(OverflowMax, wasOnPool.Count(isOnPool => !isOnPool));
        }
        finally
        {
            disk.Set();
            await Task.WhenAll(blocked);
        }

        Task RunAsync(string dispatcher, Action work)
        {
            var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            node.System.Dispatchers.Lookup($"{dispatcher}-dispatcher").Schedule(work + done.SetResult);
            return done.Task.WaitAsync(TimeSpan.FromMinutes(1));
        }
    }
}
