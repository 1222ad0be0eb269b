using ActorBroker.Client;
using ActorBroker.Streams.Tests.Support;
using ActorBroker.Tests.Support;
using Akka.Streams.Dsl;
using Microsoft.Extensions.Time.Testing;
using static ActorBroker.Streams.Tests.Support.StreamNode;

namespace ActorBroker.Streams.Tests.Flows;

/// <summary>A strict source commits an offset only when every earlier record is processed or skipped.</summary>
public sealed class StrictTests(StreamNode node) : IClassFixture<StreamNode>
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task No_commit_passes_a_record_that_fails_after_the_later_ones_have_finished(bool isPartitioned)
    {
        var topic = await node.NewTopicAsync();
        await node.FillAsync(topic, 100);
        var (others, finishedOthers) = (new TaskCompletionSource(), 0);
        var source = isPartitioned
            ? node.Client.StrictPartitionedSource(Group(topic), topic).MergeMany(1, partition => partition.Records)
            : node.Client.StrictCommittableSource(Group(topic), topic);

        var (control, finished) = source
            .SelectAsyncUnordered(8, async each =>
            {
                await (each.Record.Value == "5" ? others.Task : Task.CompletedTask);
                return each.Offset;
            })
            .Select(offset =>
            {
                if (++finishedOthers == 99) others.SetException(new FormatException());
                return offset;
            })
            .ToMaterialized(node.Client.CommitSink(), Keep.Both).Run(node.Materializer);

        await Assert.ThrowsAsync<FormatException>(() => WithTimeout(finished));
        await WithTimeout(control.Ended);
        Assert.Equal(5, await node.CommittedAsync(topic, topic));
    }

    [Fact]
    public async Task Skipped_records_are_committed_even_if_no_offset_reaches_the_sink()
    {
        var topic = await node.NewTopicAsync();
        await node.FillAsync(topic, 100);

        var (control, finished) = node.Client.StrictCommittableSource(Group(topic), topic)
            .Where(each =>
            {
                each.Offset.Skip();
                return false;
            })
            .Select(each => each.Offset).ToMaterialized(node.Client.CommitSink(), Keep.Both).Run(node.Materializer);

        await Eventually.TrueAsync(async () => await node.CommittedAsync(topic, topic) == 100);
        await WithTimeout(Task.WhenAll(control.StopAsync(), finished));
    }

    [Fact]
    public async Task A_record_that_is_dropped_without_a_skip_fails_the_stop_with_its_offset()
    {
        var topic = await node.NewTopicAsync();
        await node.FillAsync(topic, 10);
        var last = new TaskCompletionSource();
        var control = node.Client.StrictCommittableSource(Group(topic), topic)
            .Where(each => each.Record.Value != "3" && (each.Record.Value != "9" || last.TrySetResult()))
            .Select(each => each.Offset).To(node.Client.CommitSink()).Run(node.Materializer);
        await WithTimeout(last.Task);

        var failure = await Assert.ThrowsAsync<BrokerException>(() => WithTimeout(control.StopAsync()));

        Assert.Contains($"offset 3 of {topic}-0", failure.Message, StringComparison.Ordinal);
        Assert.Contains("Skip", failure.Message, StringComparison.Ordinal);
        Assert.Equal(3, await node.CommittedAsync(topic, topic));
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task A_stream_that_never_skips_what_it_drops_fails_before_its_memory_grows_further()
    {
        var topic = await node.NewTopicAsync();
        for (var part = 0; part < 21; part++) await node.FillAsync(topic, 50_000);

        var finished = node.Client.StrictCommittableSource(Group(topic), topic).Where(_ => false).Select(each => each.Offset)
            .RunWith(node.Client.CommitSink(), node.Materializer);

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => WithTimeout(finished));
        Assert.Contains($"more than 1000000 records, such as offset 0 of {topic}-0", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_record_that_holds_back_the_commits_and_a_partition_that_is_not_run_are_reported()
    {
        var (topic, clock) = (await node.NewTopicAsync(2), new FakeTimeProvider());
        await node.FillAsync(topic, 10, i => i % 2);
        await using var app = new StreamApplication(node, clock);
        var seen = 0;
        _ = app.Client.StrictCommittableSource(Group($"{topic}-stuck"), topic)
            .RunForeach(_ => Interlocked.Increment(ref seen), app.Materializer);
        _ = app.Client.StrictPartitionedSource(Group($"{topic}-narrow"), topic).MergeMany(1, partition => partition.Records)
            .RunForeach(each =>
            {
                each.Offset.Skip();    // a source reports one problem, and that must not be a stuck record
                Interlocked.Increment(ref seen);
            }, app.Materializer);
        await Eventually.TrueAsync(() => seen == 15);
        Assert.Empty(app.Warnings);

        await Eventually.TrueAsync(() =>
        {
            clock.Advance(TimeSpan.FromMinutes(1));
            return app.HasWarned("has been in the stream for more than 60 s") && app.HasWarned("MergeMany needs a breadth");
        });
    }

    private static ConsumerOptions<string, string> Group(string id) => new() { GroupId = id };
}
