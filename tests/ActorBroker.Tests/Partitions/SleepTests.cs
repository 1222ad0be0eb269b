using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Partitions.Passivation;
using ActorBroker.Tests.Support;
using Akka.Actor;

namespace ActorBroker.Tests.Partitions;

public sealed class SleepTests
{
    /// <summary>The tests send the ticks.</summary>
    private const string NoTicks = "broker.partition.idle-timeout=1d";
    private const string ForEver = "broker.log.retention-age=infinite";
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task A_new_partition_takes_no_folder_until_its_first_message()
    {
        await using var sole = await SolePartition.StartAsync(NoTicks, ForEver);
        Assert.False(Directory.Exists(sole.Node.Storage.FolderOf(SolePartition.Name)));
        Assert.False(await IsAwakeAsync(sole.Node));

        Assert.Equal(0, await sole.StoreAsync("a"));

        Assert.True(await IsAwakeAsync(sole.Node));
        Assert.Equal([1], (await sole.ReadAllAsync()).Epochs);
    }

    [Fact]
    public async Task A_partition_without_a_folder_begins_in_the_epoch_of_the_metadata_when_it_is_new_and_above_it_when_its_data_is_lost()
    {
        await using var sole = await SolePartition.StartAsync(NoTicks, ForEver);
        var lost = Created("lost");
        sole.Node.Tell(lost);
        sole.Node.Partitions.Tell(new SweepFolders(ClusterImage.Empty.With(lost)));
        var grown = lost with { Partitions = [lost.Partitions[0], lost.Partitions[0] with { Number = 1 }] };
        sole.Node.Tell(grown);
        sole.Node.Tell(Created("new"));

        Assert.Equal(2, (await sole.Node.NextAsync<LeaderElected>(elected => elected.Partition == new TopicPartition("lost", 0))).Epoch.Value);
        Assert.Equal(1, (await sole.Node.NextAsync<LeaderElected>(elected => elected.Partition == new TopicPartition("lost", 1))).Epoch.Value);
        Assert.Equal(1, (await sole.Node.NextAsync<LeaderElected>(elected => elected.Partition == new TopicPartition("new", 0))).Epoch.Value);

        static TopicImage Created(string name) => MetadataState.ImageOf(new TopicCreated(Guid.NewGuid(), name, false, [[1]], []));
    }

    [Fact]
    public async Task A_partition_without_messages_sleeps_and_its_next_append_wakes_it_in_the_same_term()
    {
        await using var sole = await SolePartition.StartAsync(NoTicks, ForEver);
        await sole.StoreAsync("a");
        await FallAsleepAsync(sole.Node);

        Assert.Equal(1, await sole.StoreAsync("b"));
        Assert.True(await IsAwakeAsync(sole.Node));

        var all = await sole.ReadAllAsync();
        Assert.Equal(["a", "b"], all.Values);
        Assert.Equal([1, 1], all.Epochs);
    }

    [Fact]
    public async Task A_message_within_the_time_keeps_a_partition_awake()
    {
        await using var sole = await SolePartition.StartAsync(NoTicks, ForEver);
        for (var i = 0; i < 3; i++)
        {
            await sole.StoreAsync("a");
            Tick(sole.Node, IdlePartitions.TicksPerTimeout);    // the first of them saw the message
            Assert.True(await IsAwakeAsync(sole.Node));
        }
    }

    [Fact]
    public async Task A_question_for_its_size_is_answered_without_waking_a_partition()
    {
        await using var sole = await SolePartition.StartAsync(NoTicks, ForEver);
        await sole.StoreAsync("a");
        var awake = Assert.IsType<LogMeasured>(await AskAsync(sole.Node, new MeasureLog(default)));
        await FallAsleepAsync(sole.Node);

        var asleep = Assert.IsType<LogMeasured>(await AskAsync(sole.Node, new MeasureLog(default)));

        Assert.False(await IsAwakeAsync(sole.Node));
        Assert.InRange(asleep.Bytes, 1, long.MaxValue);
        Assert.Equal(awake, asleep);
    }

    [Fact]
    public async Task A_fetch_wakes_a_partition_and_reads_what_it_holds()
    {
        await using var sole = await SolePartition.StartAsync(NoTicks, ForEver);
        await sole.StoreAsync("a");
        for (var i = 0; i < 3; i++)
        {
            await FallAsleepAsync(sole.Node);
            Assert.Equal(["a"], (await sole.ReadAllAsync()).Values);
        }
    }

    [Fact]
    public async Task Where_a_sleeping_log_begins_and_ends_is_said_without_waking_it()
    {
        await using var sole = await SolePartition.StartAsync(NoTicks, ForEver);
        await sole.StoreAsync("a", "b", "c");
        Assert.IsType<RecordsDeleted>(await AskAsync(sole.Node, new DeleteRecords(default, new Offset(1))));
        var earliest = await FindAsync(sole.Node, OffsetQuestion.Earliest);
        var latest = await FindAsync(sole.Node, OffsetQuestion.Latest);
        await FallAsleepAsync(sole.Node);

        Assert.Equal(earliest, await FindAsync(sole.Node, OffsetQuestion.Earliest));
        Assert.Equal(latest, await FindAsync(sole.Node, OffsetQuestion.Latest));
        Assert.Equal((1, 3), (earliest.Offset.Value, latest.Offset.Value));
        Assert.False(await IsAwakeAsync(sole.Node));

        Assert.Equal(1, (await FindAsync(sole.Node, OffsetQuestion.MaxTimestamp)).Offset.Value);
        Assert.True(await IsAwakeAsync(sole.Node));
    }

    [Fact]
    public async Task A_question_in_another_epoch_is_refused_asleep_as_awake()
    {
        await using var sole = await SolePartition.StartAsync(NoTicks, ForEver);
        await sole.StoreAsync("a");
        await FallAsleepAsync(sole.Node);

        var refused = Assert.IsType<FetchRefused>(await AskAsync(sole.Node, new FindOffset(default, OffsetQuestion.Latest, 0, new LeaderEpoch(7))));

        Assert.Equal(FetchError.UnknownLeaderEpoch, refused.Error);
    }

    [Fact]
    public async Task A_consumer_that_waits_keeps_a_partition_awake_and_gets_the_next_record()
    {
        await using var sole = await SolePartition.StartAsync(NoTicks, ForEver);
        await sole.StoreAsync("a");
        var answers = Channels.Receive(sole.Node.System, sole.Leader, new Fetch(default, new Offset(1), 1 << 20, 1, LeaderEpoch.None));
        Assert.IsType<FetchParked>(await answers.NextAsync());

        for (var i = 0; i < 3; i++)
        {
            Tick(sole.Node, IdlePartitions.TicksPerTimeout + 1);
            Assert.True(await IsAwakeAsync(sole.Node));
        }

        await sole.StoreAsync("b");
        var fetched = Assert.IsType<Fetched>(await answers.NextAsync());
        Assert.Equal(2, fetched.Next.Value);
        fetched.Batches!.Dispose();
    }

    [Theory]
    [InlineData("os")]
    [InlineData("before-ack")]
    public async Task A_producer_that_does_not_wait_is_answered_in_order_while_its_partition_falls_asleep_and_wakes(string flushPolicy)
    {
        const int Appends = 2000;
        await using var sole = await SolePartition.StartAsync(NoTicks, ForEver, $"broker.log.flush-policy={flushPolicy}");
        var random = new Random(7);
        var answers = System.Threading.Channels.Channel.CreateUnbounded<(object Message, long Actor)>();
        var producer = sole.Node.System.ActorOf(Props.Create(() => new Producer(answers.Writer)));
        var route = sole.Leader;
        for (var i = 0; i < Appends; i++)
        {
            route.Tell(new Append(new RequestId(i, 0), BatchLease.CopyOf(KafkaRequests.Batch($"{i}")), Acks.All), producer);
            if (random.Next(4) == 0)
            {
                Tick(sole.Node, IdlePartitions.TicksPerTimeout + 1);
                if (random.Next(8) == 0)
                {
                    await sole.Node.Partitions.Ask<ActorIdentity>(new Identify(0), Patience);
                }
            }

            if (i % 500 == 499)
            {
                await FallAsleepAsync(sole.Node);
            }
        }

        var actors = new HashSet<long>();
        using var patience = new CancellationTokenSource(Patience);
        for (var i = 0; i < Appends; i++)
        {
            var (message, actor) = await answers.Reader.ReadAsync(patience.Token);
            var appended = Assert.IsType<Appended>(message);
            Assert.Equal((i, i), (appended.Id.Call, appended.BaseOffset.Value));
            actors.Add(actor);
        }

        Assert.True(actors.Count > 1, "the partition never slept");
        Assert.Equal(Enumerable.Range(0, Appends).Select(i => $"{i}"), (await sole.ReadAllAsync()).Values);
    }

    [Fact]
    public async Task Sequence_numbers_of_an_idempotent_producer_survive_the_sleep()
    {
        await using var sole = await SolePartition.StartAsync(NoTicks, ForEver);
        var batch = KafkaRequests.IdempotentBatch(7, 0, "a");
        Assert.IsType<Appended>(await sole.AppendAsync(batch));
        await FallAsleepAsync(sole.Node);

        Assert.Equal(0, Assert.IsType<Appended>(await sole.AppendAsync(batch)).BaseOffset.Value);
        await FallAsleepAsync(sole.Node);
        Assert.Equal(AppendError.OutOfOrderSequence, Assert.IsType<AppendRefused>(await sole.AppendAsync(KafkaRequests.IdempotentBatch(7, 5, "f"))).Error);
        await FallAsleepAsync(sole.Node);
        Assert.Equal(1, Assert.IsType<Appended>(await sole.AppendAsync(KafkaRequests.IdempotentBatch(7, 1, "b"))).BaseOffset.Value);
    }

    [Fact]
    public async Task Retention_reaches_a_sleeping_partition_once_the_settings_say_so_and_wakes_no_other()
    {
        await using var sole = await SolePartition.StartAsync(NoTicks, ForEver);
        await sole.StoreAsync("old");
        await FallAsleepAsync(sole.Node);
        sole.Node.Partitions.Tell(new ApplyRetention());
        Assert.False(await IsAwakeAsync(sole.Node));

        sole.Configure(ImmutableDictionary<string, string>.Empty.Add("retention.ms", "1000"));
        Assert.False(await IsAwakeAsync(sole.Node));
        sole.Node.Partitions.Tell(new ApplyRetention());

        var earliest = await Eventually.GetAsync(() => FindAsync(sole.Node, OffsetQuestion.Earliest), found => found.Offset.Value > 0);
        Assert.Equal(1, earliest.Offset.Value);
        await FallAsleepAsync(sole.Node);
        sole.Node.Partitions.Tell(new ApplyRetention());
        Assert.False(await IsAwakeAsync(sole.Node));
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
            await sole.Node.Partitions.Ask<TopicDropped>(new DropTopic(sole.Topic), Patience);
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
    public async Task A_sleeping_topic_can_be_deleted_and_made_again(bool isUsed)
    {
        await using var sole = await SolePartition.StartAsync(NoTicks, ForEver);
        if (isUsed)
        {
            await sole.StoreAsync("a");
            await FallAsleepAsync(sole.Node);
        }

        var route = sole.Leader;
        var dropped = sole.Node.Partitions.Ask<TopicDropped>(new DropTopic(sole.Topic), Patience);
        sole.Renew();
        await dropped;
        await sole.Node.NextAsync<LeaderElected>(elected => elected.TopicId == sole.Topic.Id);

        Assert.Equal(AppendError.NotLeader, Assert.IsType<AppendRefused>(await route.Ask<IReply>(sole.Append(KafkaRequests.Batch("late")), Patience)).Error);
        Assert.Equal(0, await sole.StoreAsync("new"));
        Assert.Equal(["new"], (await sole.ReadAllAsync()).Values);
    }

    [Fact]
    public async Task A_disk_that_refuses_when_a_partition_falls_asleep_fences_it_for_producers_alone_and_loses_no_answer()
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
    public async Task A_disk_that_refuses_when_a_partition_wakes_fences_it_and_answers_all_who_wait()
    {
        await using var sole = await SolePartition.StartAsync(NoTicks, ForEver);
        await sole.StoreAsync("a");
        await FallAsleepAsync(sole.Node);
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

    internal static Task FallAsleepAsync(PartitionsNode node) => Eventually.TrueAsync(
        async () =>
        {
            Tick(node, IdlePartitions.TicksPerTimeout + 1);
            return !await IsAwakeAsync(node);
        },
        what: "asleep");

    /// <summary>The response follows all earlier messages to the node's partitions.</summary>
    internal static async Task<bool> IsAwakeAsync(PartitionsNode node)
    {
        await node.Partitions.Ask<ActorIdentity>(new Identify(0), Patience);
        return !Assert.IsType<PartitionRef>(node.Directory.Find(SolePartition.Name)!.Actor).IsAsleep;
    }

    private static Task<IReply> AskAsync(PartitionsNode node, IPartitionMessage message) => node.Directory.Find(SolePartition.Name)!.Actor.Ask<IReply>(message, Patience);

    private static async Task<OffsetFound> FindAsync(PartitionsNode node, OffsetQuestion question) =>
        Assert.IsType<OffsetFound>(await AskAsync(node, new FindOffset(default, question, 0, LeaderEpoch.None)));

    private sealed class Producer : ReceiveActor
    {
        public Producer(System.Threading.Channels.ChannelWriter<(object Message, long Actor)> answers) =>
            ReceiveAny(message => answers.TryWrite((message, Sender.Path.Uid)));
    }
}
