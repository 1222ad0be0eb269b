using ActorBroker.Client;
using ActorBroker.Kafka;
using ActorBroker.Streams.Tests.Support;
using ActorBroker.Tests.Support;
using Akka.Streams;
using Akka.Streams.Dsl;
using static ActorBroker.Streams.Tests.Support.StreamNode;

namespace ActorBroker.Streams.Tests.Flows;

/// <summary>Stopping a stream commits all that it has processed, or fails.</summary>
public sealed class GracefulStopTests(StreamNode node) : IClassFixture<StreamNode>
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_stop_under_traffic_commits_every_written_record(bool isPartitioned)
    {
        var (from, to) = (await node.NewTopicAsync(2), await node.NewTopicAsync());
        await node.FillAsync(from, 2000, i => i % 2);
        var source = isPartitioned
            ? node.Client.StrictPartitionedSource(Group(from), from)
                .MergeMany(2, partition => partition.Records)
            : node.Client.StrictCommittableSource(Group(from), from);
        var (written, many) = (0, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));

        // The first commit is still in flight when the stream ends, so offsets are waiting behind it.
        using var slow = node.Faults.Delay(ApiKey.OffsetCommit, TimeSpan.FromMilliseconds(300), times: 1, topic: from);
        var (control, finished) = source
            .Select(each => (new ProducerRecord<string, string>(to, each.Record.Key, each.Record.Value), each.Offset))
            .Via(node.Client.ProducerFlow<string, string, CommittableOffset>())
            .Select(each =>
            {
                if (++written == 100) many.SetResult();
                return each.With;
            })
            .ToMaterialized(node.Client.CommitSink(), Keep.Both)
            .Run(node.Materializer);
        await WithTimeout(many.Task);
        await WithTimeout(control.StopAsync());
        await WithTimeout(finished);

        Assert.Equal((await node.ReadAsync(to)).Length, await node.CommittedAsync(from, from));
    }

    [Theory]
    [InlineData(ErrorCode.GroupAuthorizationFailed)]
    [InlineData(ErrorCode.RebalanceInProgress)]
    public async Task A_stop_fails_if_its_last_commit_is_refused(ErrorCode error)
    {
        var topic = await node.NewTopicAsync();
        await node.FillAsync(topic, 1);
        using var refused = node.Faults.Refuse(ApiKey.OffsetCommit, error, topic: topic);
        var (taken, mayContinue) = (new TaskCompletionSource(), new TaskCompletionSource());
        var (control, finished) = node.Client.StrictCommittableSource(Group(topic), topic)
            .SelectAsync(2, async each =>
            {
                taken.SetResult();
                await mayContinue.Task;
                return each.Offset;
            })
            .ToMaterialized(node.Client.CommitSink(), Keep.Both)
            .Run(node.Materializer);
        await WithTimeout(taken.Task);

        var stopped = control.StopAsync();
        mayContinue.SetResult();

        await Assert.ThrowsAsync<GroupException>(() => WithTimeout(finished));
        await Assert.ThrowsAsync<GroupException>(() => WithTimeout(stopped));
    }

    [Fact]
    public async Task An_offset_that_a_rebalance_refused_is_committed_at_the_stop()
    {
        var topic = await node.NewTopicAsync();
        await node.FillAsync(topic, 1);
        using var refused = node.Faults.Refuse(ApiKey.OffsetCommit, ErrorCode.RebalanceInProgress, times: 1, topic: topic);
        var (control, finished) = node.Client
            .StrictCommittableSource(Group(topic), consumer => consumer.Assign(new Messages.TopicPartition(topic, 0)))
            .Select(each => each.Offset).ToMaterialized(node.Client.CommitSink(), Keep.Both).Run(node.Materializer);
        await Eventually.TrueAsync(() => refused.Felt == 1);

        await WithTimeout(Task.WhenAll(control.StopAsync(), finished));

        Assert.Equal(1, await node.CommittedAsync(topic, topic));
    }

    /// <summary>A stop that waits for the dropped records ends with a timeout.</summary>
    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task A_stop_does_not_wait_for_a_filter_that_has_dropped_every_record(bool isAsync, bool isPartitioned)
    {
        var topic = await node.NewTopicAsync();
        await node.FillAsync(topic, 10);
        var last = new TaskCompletionSource();
        var dropAll = Flow.Create<Committable<string, string>>().Where(each => each.Record.Value == "9" && !last.TrySetResult())
            .Select(each => each.Offset).To(node.Client.CommitSink());
        var control = isPartitioned
            ? node.Client.StrictPartitionedSource(Group(topic), topic)
                .To(Sink.ForEach<PartitionSource<string, string>>(each => each.Records.RunWith(dropAll, node.Materializer)))
                .Run(node.Materializer)
            : node.Client.StrictCommittableSource(Group(topic), topic).To(isAsync ? dropAll.Async() : dropAll).Run(node.Materializer);
        await WithTimeout(last.Task);

        await WithTimeout(control.StopAsync());

        Assert.Equal(0, await node.CommittedAsync(topic, topic));
    }

    [Fact]
    public async Task A_plain_source_stops_without_a_commit()
    {
        var topic = await node.NewTopicAsync();
        await node.FillAsync(topic, 50);
        var (taken, mayContinue) = (new TaskCompletionSource(), new TaskCompletionSource());
        var (control, records) = node.Client.PlainSource(Group(topic), consumer => consumer.Subscribe(topic))
            .SelectAsync(1, async record =>
            {
                taken.TrySetResult();
                await mayContinue.Task;
                return record.Value;
            })
            .ToMaterialized(Sink.Seq<string>(), Keep.Both)
            .Run(node.Materializer);
        await WithTimeout(taken.Task);

        var stopped = control.StopAsync();
        mayContinue.SetResult();
        await WithTimeout(stopped);

        Assert.NotEmpty(await WithTimeout(records));
        Assert.Empty(await node.Client.Admin.GroupOffsetsAsync(topic));
    }

    [Fact]
    public async Task A_commit_sink_that_ends_with_its_actor_system_fails()
    {
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var system = node.NewSystem();
        var finished = Source.Single(0).Concat(Source.Never<int>()).Select(_ => started.TrySetResult())
            .SelectMany(_ => Array.Empty<CommittableOffset>()).RunWith(node.Client.CommitSink(), system.Materializer());
        await WithTimeout(started.Task);

        await system.Terminate();

        Assert.IsNotType<TimeoutException>(await Assert.ThrowsAnyAsync<Exception>(() => WithTimeout(finished)));
    }

    [Fact]
    public void The_stages_need_neither_topologies_nor_RocksDB()
    {
        var stages = typeof(BrokerStreams).Assembly;

        Assert.DoesNotContain(stages.GetReferencedAssemblies(), name => name.Name is "ActorBroker.Streams" or "RocksDbSharp");
    }

    private static ConsumerOptions<string, string> Group(string id) => new() { GroupId = id };
}
