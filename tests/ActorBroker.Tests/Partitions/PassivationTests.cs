using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Partitions.Passivation;
using ActorBroker.Tests.Support;
using Akka.Actor;

namespace ActorBroker.Tests.Partitions;

public sealed class PassivationTests
{
    /// <summary>An idle timeout so long that no timer fires. The tests send <c>IdleTick</c> themselves.</summary>
    private const string NoTicks = "broker.partition.idle-timeout=1d";
    private const string ForEver = "broker.log.retention-age=infinite";
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task A_new_partition_takes_no_folder_until_its_first_message()
    {
        await using var sole = await SolePartition.StartAsync(NoTicks, ForEver);
        Assert.False(Directory.Exists(sole.Node.Storage.FolderOf(SolePartition.Name)));
        Assert.False(await IsActiveAsync(sole.Node));

        Assert.Equal(0, await sole.StoreAsync("a"));

        Assert.True(await IsActiveAsync(sole.Node));
        Assert.Equal([1], (await sole.ReadAllAsync()).Epochs);
    }

    [Fact]
    public async Task Partition_without_a_folder_starts_in_the_metadata_epoch_if_new_and_above_it_after_data_loss()
    {
        await using var sole = await SolePartition.StartAsync(NoTicks, ForEver);
        var lost = Created("lost");
        sole.Node.Tell(lost);
        sole.Node.Partitions.Tell(new SweepFolders(ClusterImage.Empty.With(lost)));
        var grown = lost with { Partitions = [lost.Partitions[0], lost.Partitions[0] with { Number = 1 }] };
        Assert.Equal(2, (await sole.Node.NextAsync<LeaderElected>()).Epoch.Value);
        sole.Node.Tell(grown);
        Assert.Equal(1, (await sole.Node.NextAsync<LeaderElected>()).Epoch.Value);
        sole.Node.Tell(Created("new"));
        Assert.Equal(1, (await sole.Node.NextAsync<LeaderElected>()).Epoch.Value);

        static TopicImage Created(string name) => MetadataState.ImageOf(new TopicCreated(Guid.NewGuid(), name, false, [[1]], []));
    }

    [Fact]
    public async Task Idle_partition_is_passivated_and_an_append_activates_it_in_the_same_term()
    {
        await using var sole = await SolePartition.StartAsync(NoTicks, ForEver);
        await sole.StoreAsync("a");
        await PassivateAsync(sole.Node);

        Assert.Equal(1, await sole.StoreAsync("b"));
        Assert.True(await IsActiveAsync(sole.Node));

        var all = await sole.ReadAllAsync();
        Assert.Equal(["a", "b"], all.Values);
        Assert.Equal([1, 1], all.Epochs);
    }

    [Fact]
    public async Task Message_within_the_idle_timeout_keeps_a_partition_active()
    {
        await using var sole = await SolePartition.StartAsync(NoTicks, ForEver);
        for (var i = 0; i < 3; i++)
        {
            await sole.StoreAsync("a");
            Tick(sole.Node, IdlePartitions.TicksPerTimeout);    // the first tick finds the partition in use, so this is one too few
            Assert.True(await IsActiveAsync(sole.Node));
        }
    }

    [Fact]
    public async Task Size_request_does_not_activate_a_partition()
    {
        await using var sole = await SolePartition.StartAsync(NoTicks, ForEver);
        await sole.StoreAsync("a");
        var active = Assert.IsType<LogMeasured>(await AskAsync(sole.Node, new MeasureLog(default)));
        await PassivateAsync(sole.Node);

        var passivated = Assert.IsType<LogMeasured>(await AskAsync(sole.Node, new MeasureLog(default)));

        Assert.False(await IsActiveAsync(sole.Node));
        Assert.InRange(passivated.Bytes, 1, long.MaxValue);
        Assert.Equal(active, passivated);
    }

    [Fact]
    public async Task Fetch_activates_a_partition_and_reads_its_records()
    {
        await using var sole = await SolePartition.StartAsync(NoTicks, ForEver);
        await sole.StoreAsync("a");
        for (var i = 0; i < 3; i++)
        {
            await PassivateAsync(sole.Node);
            Assert.Equal(["a"], (await sole.ReadAllAsync()).Values);
        }
    }

    [Fact]
    public async Task Start_and_end_offsets_are_served_without_activation()
    {
        await using var sole = await SolePartition.StartAsync(NoTicks, ForEver);
        await sole.StoreAsync("a", "b", "c");
        Assert.IsType<RecordsDeleted>(await AskAsync(sole.Node, new DeleteRecords(default, new Offset(1))));
        var earliest = await FindAsync(sole.Node, OffsetQuery.Earliest);
        var latest = await FindAsync(sole.Node, OffsetQuery.Latest);
        await PassivateAsync(sole.Node);

        Assert.Equal(earliest, await FindAsync(sole.Node, OffsetQuery.Earliest));
        Assert.Equal(latest, await FindAsync(sole.Node, OffsetQuery.Latest));
        Assert.Equal((1, 3), (earliest.Offset.Value, latest.Offset.Value));
        Assert.False(await IsActiveAsync(sole.Node));

        Assert.Equal(1, (await FindAsync(sole.Node, OffsetQuery.MaxTimestamp)).Offset.Value);
        Assert.True(await IsActiveAsync(sole.Node));
    }

    [Fact]
    public async Task Request_with_a_wrong_epoch_is_rejected_whether_passivated_or_active()
    {
        await using var sole = await SolePartition.StartAsync(NoTicks, ForEver);
        await sole.StoreAsync("a");
        await PassivateAsync(sole.Node);

        var refused = Assert.IsType<FetchRefused>(
            await AskAsync(sole.Node, new FindOffset(default, OffsetQuery.Latest, 0, new LeaderEpoch(7))));

        Assert.Equal(FetchError.UnknownLeaderEpoch, refused.Error);
    }

    [Fact]
    public async Task Waiting_consumer_keeps_a_partition_active_and_gets_the_next_record()
    {
        await using var sole = await SolePartition.StartAsync(NoTicks, ForEver);
        await sole.StoreAsync("a");
        var responses = Channels.Receive(sole.Node.System, sole.Leader, new Fetch(default, new Offset(1), 1 << 20, 1, LeaderEpoch.None));
        Assert.IsType<FetchParked>(await responses.NextAsync());

        for (var i = 0; i < 3; i++)
        {
            Tick(sole.Node, IdlePartitions.TicksPerTimeout + 1);
            Assert.True(await IsActiveAsync(sole.Node));
        }

        await sole.StoreAsync("b");
        var fetched = Assert.IsType<Fetched>(await responses.NextAsync());
        Assert.Equal(2, fetched.Next.Value);
        fetched.Batches!.Dispose();
    }

    [Theory]
    [InlineData("os")]
    [InlineData("before-ack")]
    public async Task Pipelined_appends_get_ordered_responses_across_passivation_and_activation(string flushPolicy)
    {
        const int Appends = 2000;
        await using var sole = await SolePartition.StartAsync(NoTicks, ForEver, $"broker.log.flush-policy={flushPolicy}");
        var random = new Random(7);
        var responses = System.Threading.Channels.Channel.CreateUnbounded<(object Message, long Actor)>();
        var producer = sole.Node.System.ActorOf(Props.Create(() => new Producer(responses.Writer)));
        var route = sole.Leader;
        for (var i = 0; i < Appends; i++)
        {
            route.Tell(new Append(new RequestId(i, 0), BatchLease.CopyOf(KafkaRequests.Batch($"{i}")), Acks.All), producer);
            if (random.Next(4) == 0)
            {
                Tick(sole.Node, IdlePartitions.TicksPerTimeout + 1);
                if (random.Next(8) == 0)
                {
                    await sole.Node.AwaitIdleAsync();
                }
            }

            if (i % 500 == 499)
            {
                await PassivateAsync(sole.Node);
            }
        }

        var actors = new HashSet<long>();
        using var timeout = new CancellationTokenSource(TimeLimit);
        for (var i = 0; i < Appends; i++)
        {
            var (message, actor) = await responses.Reader.ReadAsync(timeout.Token);
            var appended = Assert.IsType<Appended>(message);
            Assert.Equal((i, i), (appended.Id.Call, appended.BaseOffset.Value));
            actors.Add(actor);
        }

        Assert.True(actors.Count > 1, "the partition never slept");
        Assert.Equal(Enumerable.Range(0, Appends).Select(i => $"{i}"), (await sole.ReadAllAsync()).Values);
    }

    [Fact]
    public async Task Idempotent_producer_sequences_survive_passivation()
    {
        await using var sole = await SolePartition.StartAsync(NoTicks, ForEver);
        var batch = KafkaRequests.IdempotentBatch(7, 0, "a");
        Assert.IsType<Appended>(await sole.AppendAsync(batch));
        await PassivateAsync(sole.Node);

        Assert.Equal(0, Assert.IsType<Appended>(await sole.AppendAsync(batch)).BaseOffset.Value);
        await PassivateAsync(sole.Node);
        Assert.Equal(
            AppendError.OutOfOrderSequence,
            Assert.IsType<AppendRefused>(await sole.AppendAsync(KafkaRequests.IdempotentBatch(7, 5, "f"))).Error);
        await PassivateAsync(sole.Node);
        Assert.Equal(1, Assert.IsType<Appended>(await sole.AppendAsync(KafkaRequests.IdempotentBatch(7, 1, "b"))).BaseOffset.Value);
    }

    [Fact]
    public async Task Retention_change_activates_only_the_affected_partition()
    {
        await using var sole = await SolePartition.StartAsync(NoTicks, ForEver);
        await sole.StoreAsync("old");
        await PassivateAsync(sole.Node);
        sole.Node.Partitions.Tell(new ApplyRetention());
        Assert.False(await IsActiveAsync(sole.Node));

        sole.Configure(ImmutableDictionary<string, string>.Empty.Add("retention.ms", "1000"));
        Assert.False(await IsActiveAsync(sole.Node));
        sole.Node.Partitions.Tell(new ApplyRetention());

        var earliest = await Eventually.GetAsync(() => FindAsync(sole.Node, OffsetQuery.Earliest), found => found.Offset.Value > 0);
        Assert.Equal(1, earliest.Offset.Value);
        await PassivateAsync(sole.Node);
        sole.Node.Partitions.Tell(new ApplyRetention());
        Assert.False(await IsActiveAsync(sole.Node));
    }

    /// <summary>A starting node opens only a limited number of partitions at a time.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_partition_that_leaves_before_it_was_opened_leaves_no_data(bool isDeleted)
    {
        await using var sole = await SolePartition.StartAsync("broker.partition.opening-max=1", "broker.partition.idle-timeout=off");
        await sole.StoreAsync("a");
        await sole.Node.DisposeAsync();
        await sole.StartNodeAsync();
        sole.Node.Tell(sole.Topic with { Id = Guid.NewGuid(), Name = "opens-first" });
        sole.Publish(sole.Partition);
        if (isDeleted)
        {
            await sole.Node.Partitions.Ask<TopicDropped>(new DropTopic(sole.Topic), TimeLimit);
        }
        else
        {
            sole.Publish(sole.Partition with { Replicas = [new NodeId(2)] });
        }

        await sole.GoneAsync();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Passivated_topic_can_be_deleted_and_recreated(bool isUsed)
    {
        await using var sole = await SolePartition.StartAsync(NoTicks, ForEver);
        if (isUsed)
        {
            await sole.StoreAsync("a");
            await PassivateAsync(sole.Node);
        }

        var route = sole.Leader;
        var dropped = sole.Node.Partitions.Ask<TopicDropped>(new DropTopic(sole.Topic), TimeLimit);
        sole.RecreateTopic();
        await dropped;
        await sole.Node.NextAsync<LeaderElected>(elected => elected.TopicId == sole.Topic.Id);

        Assert.Equal(
            AppendError.NotLeader,
            Assert.IsType<AppendRefused>(await route.Ask<IReply>(sole.Append(KafkaRequests.Batch("late")), TimeLimit)).Error);
        Assert.Equal(0, await sole.StoreAsync("new"));
        Assert.Equal(["new"], (await sole.ReadAllAsync()).Values);
    }

    [Fact]
    public async Task Disk_error_during_passivation_fails_only_producers_and_loses_no_response()
    {
        await using var sole = await SolePartition.StartAsync(NoTicks, ForEver);
        await sole.StoreAsync("a");
        sole.Node.Files.Broken = "clean-close";
        Tick(sole.Node, IdlePartitions.TicksPerTimeout + 1);

        await sole.Node.NextAsync<PartitionFenced>();

        Assert.Equal(AppendError.DiskFailed, Assert.IsType<AppendRefused>(await sole.AppendAsync(KafkaRequests.Batch("b"))).Error);
        Assert.True(sole.Node.Directory.Find(SolePartition.Name)!.ServesReaders);
        Assert.Equal(["a"], (await sole.ReadAllAsync()).Values);
    }

    [Fact]
    public async Task Disk_error_during_activation_fails_the_partition_and_all_waiting_requests()
    {
        await using var sole = await SolePartition.StartAsync(NoTicks, ForEver);
        await sole.StoreAsync("a");
        await PassivateAsync(sole.Node);
        sole.Node.Files.Unopenable = $"{SolePartition.Name}{Path.DirectorySeparatorChar}0";

        var append = sole.AppendAsync(KafkaRequests.Batch("b"));
        var fetch = AskAsync(sole.Node, new Fetch(default, Offset.Zero, 1, 0, LeaderEpoch.None));

        Assert.Equal(AppendError.DiskFailed, Assert.IsType<AppendRefused>(await append).Error);
        Assert.Equal(FetchError.DiskFailed, Assert.IsType<FetchRefused>(await fetch).Error);
        await sole.Node.NextAsync<PartitionFenced>();
        Assert.NotNull(sole.Node.Directory.Find(SolePartition.Name)!.Fenced);
    }

    private static void Tick(PartitionsNode node, int times)
    {
        for (var i = 0; i < times; i++)
        {
            node.Partitions.Tell(new IdleTick());
        }
    }

    internal static Task PassivateAsync(PartitionsNode node) => Eventually.TrueAsync(
        async () =>
        {
            Tick(node, IdlePartitions.TicksPerTimeout + 1);
            return !await IsActiveAsync(node);
        },
        what: "asleep");

    /// <summary>Checks only after the node's shards have handled all earlier messages.</summary>
    internal static async Task<bool> IsActiveAsync(PartitionsNode node)
    {
        await node.AwaitIdleAsync();
        return !Assert.IsType<PartitionRef>(node.Directory.Find(SolePartition.Name)!.Actor).IsPassivated;
    }

    private static Task<IReply> AskAsync(PartitionsNode node, IPartitionMessage message) =>
        node.Directory.Find(SolePartition.Name)!.Actor.Ask<IReply>(message, TimeLimit);

    private static async Task<OffsetFound> FindAsync(PartitionsNode node, OffsetQuery request) =>
        Assert.IsType<OffsetFound>(await AskAsync(node, new FindOffset(default, request, 0, LeaderEpoch.None)));

    private sealed class Producer : ReceiveActor
    {
        public Producer(System.Threading.Channels.ChannelWriter<(object Message, long Actor)> responses) =>
            ReceiveAny(message => responses.TryWrite((message, Sender.Path.Uid)));
    }
}
