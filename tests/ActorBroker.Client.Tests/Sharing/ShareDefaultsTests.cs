using System.Collections.Concurrent;
using System.Text;
using ActorBroker.Client.Tests.Support;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Messages.Delivery;
using ActorBroker.Tests.Support;
using Akka.Actor;
using Microsoft.Extensions.Time.Testing;

namespace ActorBroker.Client.Tests.Sharing;

/// <summary>A share group with no setting loses no job. The node's clock stands still unless a test moves it.</summary>
public sealed class ShareDefaultsTests : IAsyncLifetime
{
    private const string Jobs = "jobs";

    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(60);
    private static readonly ShareConsumerOptions<string, string> Options = new() { GroupId = "billing", Topics = [Jobs] };

    private readonly FakeTimeProvider _clock = new(DateTimeOffset.UtcNow);
    private BrokerNode _node = null!;
    private ActorSystem _system = null!;

    private BrokerClient Client => BrokerClient.Get(_system);

    private BrokerAdmin Admin => Client.Admin;

    public async Task InitializeAsync()
    {
        // Locks are long, so that a test's clock cannot outrun an acknowledgement on a busy machine.
        string[] settings =
        [
            "broker.groups.offsets-partitions=1", "broker.groups.share.assignment-interval=0s",
            "broker.groups.share.record-lock-duration=1h",
        ];
        _node = await BrokerNode.StartAsync(new BrokerNodeOptions { Clock = _clock, Set = settings });
        _system = Applications.Remote("akka.loglevel = ERROR, actorbroker.client.connect-timeout = 20s", _node.Bootstrap);
        await Admin.CreateTopicAsync(new NewTopic(Jobs, 1));
    }

    public async Task DisposeAsync()
    {
        await _system.Terminate();
        await _node.DisposeAsync();
    }

    [Fact]
    public async Task Jobs_from_before_the_first_worker_are_done_after_an_outage_of_a_minute()
    {
        await WriteAsync([.. Enumerable.Range(0, 50).Select(job => $"{job}")]);
        var (done, failures, recoversAt) = (new ConcurrentDictionary<string, bool>(), 0, _clock.GetUtcNow() + TimeSpan.FromMinutes(1));
        await using var consumer = Client.CreateShareConsumer(Options);
        var processing = consumer.ProcessAsync(
            (job, _) =>
            {
                done[job.Value] = _clock.GetUtcNow() >= recoversAt ? true : throw new IOException($"{Interlocked.Increment(ref failures)}");
                return Task.CompletedTask;
            },
            workers: 4);
        await Eventually.TrueAsync(() => Volatile.Read(ref failures) >= 50);

        await Eventually.TrueAsync(() =>
        {
            _clock.Advance(TimeSpan.FromSeconds(1));
            return done.Count == 50;
        });

        await consumer.DrainAsync();
        await processing.WaitAsync(TimeLimit);
        Assert.Empty(await Admin.ListDeadLetterTopicsAsync());
    }

    [Fact]
    public async Task An_aborted_job_is_not_delivered()
    {
        await using var producer = Client.CreateProducer(new ProducerOptions<string, string> { TransactionalId = "aborter" });
        await using (await producer.BeginTransactionAsync())
        {
            await producer.SendAsync(new(Jobs, null, "aborted"));
        }

        await WriteAsync("plain");
        await using var consumer = Client.CreateShareConsumer(Options);

        Assert.Equal("plain", (await NextAsync(consumer)).Value);
    }

    [Fact]
    public async Task A_group_that_is_set_to_start_at_the_end_does_so()
    {
        await WriteAsync("old");
        await ConfigureAsync(ShareSettingNames.OffsetReset, "latest");
        await using var consumer = Client.CreateShareConsumer(Options);
        await UntilDoneAsync(Options.GroupId);

        await WriteAsync("new");

        Assert.Equal("new", (await NextAsync(consumer)).Value);
    }

    [Theory]
    [InlineData("billing")]
    [InlineData("billing team/eu: ü")]
    public async Task A_rejected_job_is_copied_to_a_topic_that_keeps_it_and_is_replayed_as_a_new_record(string group)
    {
        await WriteAsync("job");
        await using var consumer = Client.CreateShareConsumer<string, string>(new() { GroupId = group, Topics = [Jobs] });
        (await NextAsync(consumer)).Reject();
        await UntilDoneAsync(group);

        var topic = Assert.Single(await Admin.ListDeadLetterTopicsAsync()).Name;
        Assert.StartsWith("dlq.billing", topic, StringComparison.Ordinal);
        Assert.Equal("-1", (await Admin.DescribeConfigsAsync(topic)).Single(setting => setting.Name == "retention.ms").Value);
        var letter = await Admin.ReadDeadLettersAsync(topic).SingleAsync();
        await Admin.DeleteRecordsAsync(new(Jobs, 0), new Offset(1));
        var beforeReplayMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();    // the client's clock, which the node's may have overtaken
        await Admin.ReplayDeadLetterAsync(letter with { TimestampMs = 1 });

        var again = await NextAsync(consumer);
        Assert.Equal(("job", 1), (again.Value, again.DeliveryCount));
        Assert.InRange(again.Record.TimestampMs, beforeReplayMs, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
    }

    [Fact]
    public async Task A_job_that_fitted_its_topic_only_when_compressed_is_copied_and_replayed()
    {
        var large = new string('x', 5 * ByteSizes.MiB);
        await WriteAsync(large, "small");
        await using var consumer = Client.CreateShareConsumer(Options);
        (await NextAsync(consumer)).Reject();
        (await NextAsync(consumer)).Reject();
        await UntilDoneAsync(Options.GroupId);
        await Admin.DeleteRecordsAsync(new(Jobs, 0), new Offset(2));

        Assert.Equal(2, await Admin.ReplayDeadLettersAsync("dlq.billing"));

        Assert.Equal((large.Length, "small"), ((await NextAsync(consumer)).Value.Length, (await NextAsync(consumer)).Value));
    }

    [Fact]
    public async Task A_replay_that_would_reach_another_group_needs_its_target_named()
    {
        await WriteAsync("job");
        await Admin.AlterGroupOffsetsAsync("audit", new Dictionary<TopicPartition, Offset> { [new(Jobs, 0)] = new(1) });
        await using var consumer = Client.CreateShareConsumer(Options);
        (await NextAsync(consumer)).Reject();
        await UntilDoneAsync(Options.GroupId);

        var refused = await Assert.ThrowsAsync<BrokerException>(() => Admin.ReplayDeadLettersAsync("dlq.billing"));

        Assert.Contains("audit reads jobs too", refused.Message, StringComparison.Ordinal);
        Assert.Equal(1, await Admin.ReplayDeadLettersAsync("dlq.billing", to: Jobs));
    }

    [Fact]
    public async Task A_dead_letter_does_not_return_to_a_topic_that_its_group_does_not_read()
    {
        await Admin.CreateTopicAsync(new NewTopic("payments", 1));
        await WriteAsync("job");
        await using var consumer = Client.CreateShareConsumer(Options);
        (await NextAsync(consumer)).Reject();
        await UntilDoneAsync(Options.GroupId);
        var letter = await Admin.ReadDeadLettersAsync("dlq.billing").SingleAsync();

        await Assert.ThrowsAsync<BrokerException>(() => Admin.ReplayDeadLetterAsync(letter with { Origin = "payments-0@0" }));

        Assert.Empty(await _node.ReadAsync("payments"));
    }

    [Fact]
    public async Task Prefetched_jobs_are_no_failed_attempts_however_often_their_worker_restarts()
    {
        await WriteAsync([.. Enumerable.Range(0, 7).Select(job => $"{job}")]);
        for (var job = 0; job < 7; job++)
        {
            await using var consumer = Client.CreateShareConsumer(Options);
            var next = await NextAsync(consumer);
            Assert.Equal(($"{job}", 1), (next.Value, next.DeliveryCount));
            next.Accept();
        }
    }

    [Fact]
    public async Task A_slow_worker_leaves_its_prefetched_jobs_to_another()
    {
        await ConfigureAsync(ShareSettingNames.LockDuration, "1000");
        await WriteAsync("slow", "a", "b", "c");
        await using var slow = Client.CreateShareConsumer(Options);
        var held = await NextAsync(slow);

        await using var other = Client.CreateShareConsumer(Options);
        var rest = await other.Take(3).Select(job => $"{job.Value}{job.DeliveryCount}").ToArrayAsync().AsTask().WaitAsync(TimeLimit);

        Assert.Equal(["a1", "b1", "c1", "slow1"], rest.Append($"{held.Value}{held.DeliveryCount}").Order());
    }

    private static async Task<ShareRecord<string, string>> NextAsync(ShareConsumer<string, string> consumer) =>
        (await consumer.ReceiveAsync().AsTask().WaitAsync(TimeLimit))!;

    private Task ConfigureAsync(string name, string value) =>
        Admin.AlterGroupConfigsAsync(Options.GroupId, new Dictionary<string, string> { [name] = value });

    private Task UntilDoneAsync(string group) => Eventually.TrueAsync(async () =>
    {
        _clock.Advance(TimeSpan.FromMilliseconds(100));    // a dead letter is retried while its new topic has no leader
        return (await Admin.ShareGroupOffsetsAsync(group)).Values.Any(offset => offset.Lag == 0);
    });

    private async Task WriteAsync(params string[] values)
    {
        var batch = new BatchWriter { Codec = CompressionCodec.Zstd };
        foreach (var value in values)
        {
            batch.Add(_clock.GetUtcNow().ToUnixTimeMilliseconds(), NullableBytes.Null, Encoding.UTF8.GetBytes(value));
        }

        await new PartitionBatches(Admin, new(Jobs, 0)).AppendAsync([batch.ToArray()]);
    }
}
