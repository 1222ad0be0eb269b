using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Streams.Tests.Support;
using ActorBroker.Tests.Support;
using Akka.Streams.Dsl;
using static ActorBroker.Streams.Tests.Support.StreamNode;

namespace ActorBroker.Streams.Tests.Flows;

/// <summary>A source for each partition.</summary>
public sealed class PartitionedTests(StreamNode node) : IClassFixture<StreamNode>
{
    [Fact]
    public async Task Stalled_partition_does_not_block_the_others()
    {
        const int Each = 5000;
        var topic = await node.NewTopicAsync(2);
        await node.FillAsync(topic, 2 * Each, i => i % 2);
        var mayContinue = new TaskCompletionSource();
        var seen = new ConcurrentDictionary<int, int>();
        var control = node.Client.StrictPartitionedSource(new ConsumerOptions<string, string> { GroupId = "partitions" }, topic)
            .SelectAsync(8, partition =>
            {
                _ = partition.Records
                    .SelectAsync(1, async each =>
                    {
                        if (partition.Partition.Partition == 0)
                        {
                            await mayContinue.Task;
                        }

                        seen.AddOrUpdate(partition.Partition.Partition, 1, (_, count) => count + 1);
                        return each.Offset;
                    })
                    .RunWith(node.Client.CommitSink(), node.Materializer);
                return Task.FromResult(partition.Partition);
            })
            .To(Sink.Ignore<Messages.TopicPartition>())
            .Run(node.Materializer);

        await Eventually.TrueAsync(() => seen.GetValueOrDefault(1) == Each);
        Assert.Equal(0, seen.GetValueOrDefault(0));
        mayContinue.SetResult();
        await Eventually.TrueAsync(() => seen.GetValueOrDefault(0) == Each);
        await Eventually.TrueAsync(async () => await node.CommittedAsync("partitions", topic) == 2 * Each);
        await WithTimeout(control.StopAsync());
    }

    [Fact]
    public async Task Rebalance_moves_the_source_of_a_partition_to_its_new_owner()
    {
        var topic = await node.NewTopicAsync(4);
        await node.FillAsync(topic, 40, i => i % 4);
        var owners = new ConcurrentDictionary<int, string>();
        var first = Run("first");
        await Eventually.TrueAsync(() => owners.Values.Count(owner => owner == "first") == 4);
        var second = Run("second");
        await Eventually.TrueAsync(async () =>
        {
            await node.FillAsync(topic, 4, i => i % 4);
            return owners.Values.Count(owner => owner == "second") == 2;
        });
        await WithTimeout(first.StopAsync());
        await WithTimeout(second.StopAsync());

        SourceControl Run(string name) => node.Client
            .StrictPartitionedSource(new ConsumerOptions<string, string> { GroupId = "moves" }, topic)
            .MergeMany(8, partition => partition.Records.Select(each =>
            {
                owners[partition.Partition.Partition] = name;
                return each.Offset;
            }))
            .To(node.Client.CommitSink())
            .Run(node.Materializer);
    }
}
