using ActorBroker.Client;
using ActorBroker.Streams.Tests.Support;
using ActorBroker.Tests.Support;
using Akka.Streams;
using Akka.Streams.Dsl;
using static ActorBroker.Streams.Tests.Support.StreamNode;

namespace ActorBroker.Streams.Tests.Flows;

/// <summary>Committable sources: records are processed before their offsets are committed.</summary>
public sealed class CommittableTests(StreamNode node) : IClassFixture<StreamNode>
{
    [Fact]
    public async Task Stream_copies_a_topic_and_stops_gracefully()
    {
        var (from, to) = (await node.NewTopicAsync(), await node.NewTopicAsync());
        await node.FillAsync(from, 500);

        var (control, committed) = node.Client.StrictCommittableSource(Group("copies"), from)
            .SelectAsync(
                8,
                each => Task.FromResult((Record: new ProducerRecord<string, string>(to, each.Record.Key, each.Record.Value), each.Offset)))
            .Via(node.Client.ProducerFlow<string, string, CommittableOffset>())
            .Select(each => each.With)
            .ToMaterialized(node.Client.CommitSink(), Keep.Both)
            .Run(node.Materializer);
        await Eventually.TrueAsync(async () => await node.CommittedAsync("copies", from) == 500);
        await WithTimeout(control.StopAsync());
        await WithTimeout(committed);

        Assert.Equal(Enumerable.Range(0, 500).Select(i => $"{i}"), await node.ReadAsync(to));
        Assert.Empty((await WithTimeout(node.Client.Admin.DescribeGroupAsync("copies"))).Members);
    }

    [Fact]
    public async Task Records_in_flight_are_committed_before_a_stopped_consumer_leaves()
    {
        var topic = await node.NewTopicAsync();
        await node.FillAsync(topic, 3);
        var (taken, mayContinue) = (new TaskCompletionSource(), new TaskCompletionSource());
        var (control, _) = node.Client.StrictCommittableSource(Group("slow"), topic)
            .SelectAsync(1, async each =>
            {
                taken.TrySetResult();
                await mayContinue.Task;
                return each.Offset;
            })
            .ToMaterialized(node.Client.CommitSink(), Keep.Both)
            .Run(node.Materializer);
        await WithTimeout(taken.Task);

        var stopped = control.StopAsync();
        Assert.False(stopped.IsCompleted);
        mayContinue.SetResult();
        await WithTimeout(stopped);
        Assert.InRange(await node.CommittedAsync("slow", topic), 1, 3);
    }

    [Fact]
    public async Task Failed_stream_restarts_from_the_committed_offset()
    {
        var topic = await node.NewTopicAsync();
        await node.FillAsync(topic, 20);
        var (seen, hasFailed) = (new List<string>(), false);
        var restarts = RestartSettings.Create(TimeSpan.FromMilliseconds(10), TimeSpan.FromMilliseconds(100), 0.1);
        var running = RestartSource.OnFailuresWithBackoff(
                () => node.Client.StrictCommittableSource(Group("fails"), topic).SelectAsync(1, async each =>
                {
                    if (each.Record.Value == "10" && !hasFailed)
                    {
                        hasFailed = true;
                        throw new FormatException("not now");
                    }

                    seen.Add(each.Record.Value);
                    await each.Offset.CommitAsync();
                    return each.Record.Value;
                }),
                restarts)
            .Take(20)
            .RunWith(Sink.Ignore<string>(), node.Materializer);
        await WithTimeout(running);
        Assert.Equal(Enumerable.Range(0, 20).Select(i => $"{i}"), seen);
    }

    [Fact]
    public async Task A_flow_transforms_exactly_once()
    {
        var (from, to) = (await node.NewTopicAsync(2), await node.NewTopicAsync());
        await node.FillAsync(from, 100, i => i % 2);
        await using var consumer = node.Client.CreateConsumer(Group("once") with { CommitMode = CommitMode.Manual });
        consumer.Subscribe(from);
        await using var producer = node.Client.CreateProducer<string, string>(new() { TransactionalId = "once" });
        using var stop = new CancellationTokenSource();
        var pairs = Flow.Create<ConsumeResult<string, string>>().Grouped(2)
            .Select(two => new ProducerRecord<string, string>(to, null, string.Join('+', two.Select(each => each.Value))));
        var running = producer.TransformAsync(consumer, pairs, node.Materializer, stop.Token);
        await Eventually.TrueAsync(async () => await node.CommittedAsync("once", from) >= 100);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => WithTimeout(running));

        var values = (await node.ReadAsync(to)).SelectMany(pair => pair.Split('+')).Select(int.Parse).Order();
        Assert.Equal(Enumerable.Range(0, 100), values);
    }

    [Fact]
    public void Committable_source_requires_a_group_and_rejects_auto_commit()
    {
        Assert.Throws<ArgumentException>(() => node.Client.StrictCommittableSource(new ConsumerOptions<string, string>(), "t"));
        Assert.Throws<ArgumentException>(
            () => node.Client.StrictCommittableSource(Group("g") with { CommitMode = CommitMode.Periodic(TimeSpan.FromSeconds(1)) }, "t"));
    }

    private static ConsumerOptions<string, string> Group(string id) => new() { GroupId = id };
}
