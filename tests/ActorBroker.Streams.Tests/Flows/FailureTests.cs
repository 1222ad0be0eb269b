using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Kafka;
using ActorBroker.Streams.Tests.Support;
using ActorBroker.Tests.Support;
using Akka.Streams;
using Akka.Streams.Dsl;
using Akka.Streams.Supervision;
using static ActorBroker.Streams.Tests.Support.StreamNode;

namespace ActorBroker.Streams.Tests.Flows;

/// <summary>Restarts and supervision. The simulation's applications have the outages.</summary>
public sealed class FailureTests(StreamNode node) : IClassFixture<StreamNode>
{
    private static readonly Attributes Resumes = ActorAttributes.CreateSupervisionStrategy(Deciders.ResumingDecider);

    [Fact]
    public async Task A_sink_outlives_the_restarts_of_a_pipeline_that_fails_before_each_first_acknowledgement()
    {
        var (from, to) = (await node.NewTopicAsync(), await node.NewTopicAsync());
        await node.FillAsync(from, 500);
        var (calls, stop) = (0, KillSwitches.Shared("stop"));
        var pipeline = node.Client.StrictCommittableSource(Group(from), from)
            .Select(each => ++calls % 200 == 0
                ? throw new FormatException()
                : (new ProducerRecord<string, string>(to, null, each.Record.Value), each.Offset))
            .Via(node.Client.ProducerFlow<string, string, CommittableOffset>()).Select(each => each.With);

        var finished = RestartSource
            .OnFailuresWithBackoff(() => pipeline, RestartSettings.Create(TimeSpan.FromMilliseconds(10), TimeSpan.FromMilliseconds(10), 0))
            .Via(stop.Flow<CommittableOffset>()).RunWith(node.Client.CommitSink(), node.Materializer);

        await Eventually.TrueAsync(async () => finished.IsCompleted || await node.CommittedAsync(from, from) == 500);
        stop.Shutdown();
        await WithTimeout(finished);
        Assert.Equal(500, (await node.ReadAsync(to)).Distinct().Count());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Supervision_decides_about_unreadable_records(bool resumes)
    {
        var topic = await node.NewTopicAsync();
        await using var producer = node.Client.CreateProducer<string, string>(new() { Linger = TimeSpan.FromMilliseconds(50) });
        string[] values = ["[1]", "{", "{", "[2]", "{", "[3]"];
        await WithTimeout(Task.WhenAll(values.Select(value => producer.SendAsync(new(topic, null, value)))));
        var read = new ConcurrentQueue<int>();
        var source = node.Client.StrictCommittableSource<string, int[]>(new() { GroupId = topic }, topic);

        var (control, finished) = (resumes ? source.WithAttributes(Resumes) : source).Take(3)
            .Select(each =>
            {
                read.Enqueue(each.Record.Value[0]);
                return each.Offset;
            })
            .ToMaterialized(node.Client.CommitSink(), Keep.Both).Run(node.Materializer);

        await (resumes ? WithTimeout((Task)finished) : Assert.ThrowsAsync<RecordFormatException>(() => WithTimeout(finished)));
        await WithTimeout(control.Ended);
        Assert.Equal(resumes ? [1, 2, 3] : [1], read);
        Assert.Equal(resumes ? 6 : 1, await node.CommittedAsync(topic, topic));
    }

    [Fact]
    public async Task A_producer_that_resumes_skips_the_offset_of_a_record_that_it_cannot_write()
    {
        var (from, to) = (await node.NewTopicAsync(), await node.NewTopicAsync());
        await node.FillAsync(from, 5);

        await WithTimeout(node.Client.StrictCommittableSource(Group(from), from).Take(5)
            .Select(each => (new ProducerRecord<string, string>(each.Record.Value == "2" ? "" : to, null, each.Record.Value), each.Offset))
            .Via(node.Client.ProducerFlow<string, string, CommittableOffset>().WithAttributes(Resumes))
            .Select(each => each.With).RunWith(node.Client.CommitSink(), node.Materializer));

        Assert.Equal(["0", "1", "3", "4"], await node.ReadAsync(to));
        Assert.Equal(5, await node.CommittedAsync(from, from));
    }

    /// <summary>The broker refuses whole batches, for their size or for one record without a key.</summary>
    [Theory]
    [InlineData("max.message.bytes", "5000")]
    [InlineData("cleanup.policy", "compact")]
    public async Task A_producer_that_resumes_skips_no_record_for_being_in_the_batch_of_a_bad_one(string setting, string value)
    {
        const int Count = 3000;
        var from = await node.NewTopicAsync();
        var to = $"{from}-out";
        var configs = new Dictionary<string, string> { [setting] = value };
        await WithTimeout(node.Client.Admin.CreateTopicAsync(new NewTopic(to, 1, Configs: configs)));
        await node.FillAsync(from, Count);
        ProducerRecord<string, string> ToOutput(string text) => text == "1234" ? new(to, null, new string('x', 6000)) : new(to, text, text);

        await WithTimeout(node.Client.StrictCommittableSource(Group(from), from).Take(Count)
            .Select(each => (ToOutput(each.Record.Value), each.Offset))
            .Via(node.Client.ProducerFlow<string, string, CommittableOffset>().WithAttributes(Resumes))
            .Select(each => each.With).RunWith(node.Client.CommitSink(), node.Materializer));

        Assert.Equal(Enumerable.Range(0, Count).Where(number => number != 1234).Select(number => $"{number}"), await node.ReadAsync(to));
        Assert.Equal(Count, await node.CommittedAsync(from, from));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_strict_source_commits_an_unreadable_last_record_after_those_before_it(bool isPartitioned)
    {
        var topic = await node.NewTopicAsync();
        await using var producer = node.Client.CreateProducer<string, string>(new() { Linger = TimeSpan.FromMilliseconds(50) });
        string[] values = ["{", "[1]", "[2]", "[3]", "{"];
        await WithTimeout(Task.WhenAll(values.Select(value => producer.SendAsync(new(topic, null, value)))));
        var (options, mayFinish) = (new ConsumerOptions<string, int[]> { GroupId = topic }, new TaskCompletionSource());
        var source = isPartitioned
            ? node.Client.StrictPartitionedSource(options, topic).WithAttributes(Resumes).MergeMany(1, partition => partition.Records)
            : node.Client.StrictCommittableSource(options, topic).WithAttributes(Resumes);

        var control = source
            .SelectAsync(1, async each =>
            {
                await (each.Record.Value[0] == 2 ? mayFinish.Task : Task.CompletedTask);
                return each.Offset;
            })
            .To(node.Client.CommitSink()).Run(node.Materializer);

        await Eventually.TrueAsync(async () => await node.CommittedAsync(topic, topic) == 2);
        mayFinish.SetResult();
        await Eventually.TrueAsync(async () => await node.CommittedAsync(topic, topic) == 5);
        await WithTimeout(control.StopAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Supervision_decides_about_a_commit_that_is_refused_for_good(bool resumes)
    {
        var topic = await node.NewTopicAsync();
        await node.FillAsync(topic, 1);
        using var refused = node.Faults.Refuse(ApiKey.OffsetCommit, ErrorCode.GroupAuthorizationFailed, times: 1, topic: topic);
        await using var app = new StreamApplication(node);
        var sink = resumes ? app.Client.CommitSink().WithAttributes(Resumes) : app.Client.CommitSink();

        var finished = app.Client.StrictCommittableSource(Group(topic), topic).Select(each => each.Offset).RunWith(sink, app.Materializer);

        await app.UntilWarnedAsync("are not committed yet");
        if (resumes)
        {
            await node.FillAsync(topic, 1);
            await Eventually.TrueAsync(async () => await node.CommittedAsync(topic, topic) == 2);
            Assert.False(finished.IsCompleted);
        }
        else
        {
            await Assert.ThrowsAsync<GroupException>(() => WithTimeout(finished));
        }
    }

    [Fact]
    public async Task A_partition_whose_stream_fails_gets_a_new_source_at_its_first_unprocessed_record()
    {
        var topic = await node.NewTopicAsync();
        await node.FillAsync(topic, 6);
        var seen = new ConcurrentQueue<string>();
        var control = node.Client.StrictPartitionedSource(Group(topic), topic)
            .To(Sink.ForEach<PartitionSource<string, string>>(partition => partition.Records
                .Select(each =>
                {
                    seen.Enqueue(each.Record.Value);
                    return seen.Count == 4 ? throw new FormatException() : each.Offset;
                })
                .RunWith(node.Client.CommitSink(), node.Materializer)))
            .Run(node.Materializer);

        await Eventually.TrueAsync(async () => await node.CommittedAsync(topic, topic) == 6);

        Assert.Equal(["0", "1", "2", "3", "3", "4", "5"], seen);
        await WithTimeout(control.StopAsync());
    }

    private static ConsumerOptions<string, string> Group(string id) => new() { GroupId = id };
}
