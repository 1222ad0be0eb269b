using ActorBroker.Cluster;
using ActorBroker.Controller.Replication;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Tests.Controller;

namespace ActorBroker.Tests.Cluster;

public sealed class MetadataStateTests
{
    private const int Seeds = 150;

    [Fact]
    public void Same_events_give_the_same_state_however_they_are_delivered()
    {
        for (var seed = 1; seed <= Seeds; seed++)
        {
            var events = new RandomEvents(seed);
            var records = Enumerable.Range(0, 60).Select(_ => events.Record()).ToArray();
            var middle = events.Below(records.Length);
            var (applied, read, restored) = (MetadataState.Empty, MetadataState.Empty, MetadataState.Empty);
            for (var i = 0; i < records.Length; i++)
            {
                applied = records[i].Aggregate(applied, (state, change) => state.Apply(change));
                read = read.Apply(ThroughRecord(records[i]), i + 1);
                restored = restored.Apply(ThroughRecord(records[i]), i + 1);
                if (i == middle)
                {
                    restored = ThroughSnapshot(restored);
                    Assert.True(
                        MetadataText.Of(read) == MetadataText.Of(restored),
                        $"seed {seed}: {MetadataText.Of(read)}\n{MetadataText.Of(restored)}");
                }
            }

            Assert.True(MetadataText.WithoutVersion(applied) == MetadataText.WithoutVersion(read), $"seed {seed}");
            Assert.True(
                MetadataText.Of(read) == MetadataText.Of(restored),
                $"seed {seed}, snapshot after record {middle}:\n{MetadataText.Of(read)}\n{MetadataText.Of(restored)}");
        }
    }

    [Fact]
    public void Lookups_by_name_and_by_id_always_agree()
    {
        for (var seed = 1; seed <= Seeds; seed++)
        {
            var events = new RandomEvents(seed);
            var state = MetadataState.Empty;
            for (var i = 0; i < 200; i++)
            {
                state = state.Apply(events.Next());
                var image = state.Image;
                Assert.True(image.Topics.Count == image.TopicsById.Count
                    && image.Topics.All(
                        topic => topic.Key == topic.Value.Name && ReferenceEquals(image.Topic(topic.Value.Id), topic.Value)),
                            $"seed {seed}");
                Assert.All(
                    image.Topics.Values, topic =>
                        Assert.Equal(Enumerable.Range(0, topic.Partitions.Length), topic.Partitions.Select(partition => partition.Number)));

                Assert.All(image.Partitions().Where(partition => partition.IsReassigning), partition => Assert.True(
                    partition.Move!.IsWithdrawal
                        ? partition.Move.From != NodeId.None && partition.Move.To == NodeId.None
                        : partition.Replicas.Contains(partition.Move.From) == (partition.Move.From != NodeId.None)
                            && partition.Replicas.Contains(partition.Move.To) == (partition.Move.To == partition.Move.From),
                    $"seed {seed}: {partition.Move}"));
                Assert.All(image.Partitions(), partition => Assert.True(
                    partition.Replicas.Length > 0 && partition.Replicas.Distinct().Count() == partition.Replicas.Length,
                    $"seed {seed}: {string.Join(',', partition.Replicas)}"));
            }
        }
    }

    public static IEnumerable<object[]> InapplicableEvents()
    {
        var (known, unknown) = (Id(1), Id(9));
        return new TheoryData<string, IMetadataEvent>
        {
            { "a second founding", new ClusterCreated(unknown) },
            { "a name that is taken", new TopicCreated(unknown, "orders", false, [[2]], []) },
            { "an id that is taken", new TopicCreated(known, "other", false, [[2]], []) },
            { "the end of a topic that does not exist", new TopicDeleted(unknown, "orders") },
            { "partitions for a topic that does not exist", new PartitionsAdded("other", [[1]]) },
            { "settings of a topic that does not exist", new TopicConfigured("other", []) },
            { "the status of a node that does not exist", new NodeStatusChanged(9, true, true, true) },
            { "the end of a node that does not exist", new NodeRemoved(9) },
            { "a leader of a topic that does not exist", new LeadersElected(1, [new LedTopic(unknown, [0], [7])]) },
            { "a leader of partitions that do not exist", new LeadersElected(1, [new LedTopic(known, [2, -1, int.MaxValue], [7, 7, 7])]) },
            { "a leader without an epoch", new LeadersElected(1, [new LedTopic(known, [0], [])]) },
            { "a leader that has no replica", new LeadersElected(2, [new LedTopic(known, [0], [7])]) },
            { "a leader of an epoch that is over", new LeadersElected(1, [new LedTopic(known, [0], [4])]) },
            { "followers of a topic that does not exist", new InSyncChanged([new LaggingReplicas(unknown, 0, 7, [1])]) },
            {
                "followers of partitions that do not exist",
                new InSyncChanged([new LaggingReplicas(known, 2, 7, [1]), new LaggingReplicas(known, -1, 7, [1])])
            },
            { "followers that are none", new InSyncChanged([new LaggingReplicas(known, 0, 7, [1, 2])]) },
            { "a move of a topic that does not exist", new MovesStarted([new StartedMove(unknown, 0, 0, 1, 2)]) },
            {
                "a move of partitions that do not exist",
                new MovesStarted([new StartedMove(known, 2, 0, 1, 2), new StartedMove(known, -1, 0, 1, 2)])
            },
            { "a move from a node that has no replica", new MovesStarted([new StartedMove(known, 0, 0, 2, 3)]) },
            { "a move to a node that has the replica", new MovesStarted([new StartedMove(known, 0, 0, 1, 1)]) },
            { "the removal of the last replica", new MovesStarted([new StartedMove(known, 0, 0, 1, -1)]) },
            { "a reassignment without a node", new MovesStarted([new StartedMove(known, 0, 0, -1, -1)]) },
            { "adding a node that has a replica", new MovesStarted([new StartedMove(known, 0, 0, -1, 1)]) },
            { "a second move", new MovesStarted([new StartedMove(known, 1, 0, 1, 3)]) },
            { "the end of another move", new MoveFinished(known, 1, 4, 9) },
            { "the end of an unknown move", new MoveFinished(known, 0, 3, 9) },
            { "the end of moves of partitions that do not exist", new MoveFinished(known, -1, 3, 9) },
            { "cancelling another move", new MoveCancelled(known, 1, 4) },
            { "cancelling a move of a missing partition", new MoveCancelled(known, -1, 3) },
            { "fewer producer ids", new ProducerIdsReserved(10) },
        };
    }

    [Theory]
    [MemberData(nameof(InapplicableEvents))]
    internal void Inapplicable_event_changes_nothing(string what, IMetadataEvent mismatch)
    {
        var state = MetadataState.Empty.Apply(
            [
                new ClusterCreated(Id(7)),
                new NodeRegistered(1, 0, Id(8), "localhost", 9092, null, "akka.tcp://node@localhost:1"),
                new TopicCreated(Id(1), "orders", false, [[1], [1]], new Dictionary<string, string> { ["retention.ms"] = "5" }),
                new LeadersElected(1, [new LedTopic(Id(1), [0, 1], [5, 5])]),
                new MovesStarted([new StartedMove(Id(1), 1, 3, 1, 2)]),
                new ProducerIdsReserved(1000),
            ],
            6);

        Assert.True(MetadataText.Of(state) == MetadataText.Of(state.Apply(mismatch)), what);
    }

    [Fact]
    public void Any_replica_can_become_leader_and_stale_elections_are_ignored()
    {
        var state = Replicated().Apply(new LeadersElected(3, [new LedTopic(Id(1), [0], [4])]));
        Assert.Equal((3, 4), LeaderAndEpoch(state));

        Assert.Equal((3, 4), LeaderAndEpoch(state.Apply(new LeadersElected(2, [new LedTopic(Id(1), [0], [3])]))));
        Assert.Equal((3, 4), LeaderAndEpoch(state.Apply(new LeadersElected(4, [new LedTopic(Id(1), [0], [5])]))));
        Assert.Equal(
            (4, 5),
            LeaderAndEpoch(state.Apply(
                [new MovesStarted([new StartedMove(Id(1), 0, 3, 1, 4)]), new LeadersElected(4, [new LedTopic(Id(1), [0], [5])])], 3)));

        static (int, int) LeaderAndEpoch(MetadataState state) =>
            (state.Image.Topics["orders"].Partitions[0].Leader.Value, state.Image.Topics["orders"].Partitions[0].Epoch.Value);
    }

    [Fact]
    public void Followers_stay_out_of_the_ISR_until_a_leader_report_or_an_election()
    {
        // Node 2 reports lagging followers for epoch 2 before its own election in that epoch is recorded.
        var state = Replicated().Apply(new InSyncChanged([new LaggingReplicas(Id(1), 0, 2, [3, 1])]));
        Assert.Equal([3], Lagging(state));
        Assert.False(state.Image.IsInSync(state.Image.Topics["orders"].Partitions[0], new NodeId(3)));

        Assert.Equal([3], Lagging(state.Apply(new LeadersElected(1, [new LedTopic(Id(1), [0], [1])]))));
        Assert.Equal([], Lagging(state.Apply(new InSyncChanged([new LaggingReplicas(Id(1), 0, 1, [])]))));
        var later = state.Apply(new LeadersElected(2, [new LedTopic(Id(1), [0], [2])]));
        Assert.Equal([], Lagging(later));
        Assert.Equal([], Lagging(later.Apply(new InSyncChanged([new LaggingReplicas(Id(1), 0, 1, [3])]))));

        static IEnumerable<int> Lagging(MetadataState state) =>
            (state.Image.Topics["orders"].Partitions[0].OutOfSync ?? []).Select(node => node.Value);
    }

    [Fact]
    public void Completed_reassignment_makes_the_target_the_leader()
    {
        var state = MetadataState.Empty.Apply(
            [new TopicCreated(Id(1), "orders", false, [[1]], []), new MovesStarted([new StartedMove(Id(1), 0, 3, 1, 2)]),
                new MoveFinished(Id(1), 0, 3, 6)], 1);

        var partition = state.Image.Topics["orders"].Partitions[0];
        Assert.Equal((2, 2, 6, null), (partition.Replicas.Single().Value, partition.Leader.Value, partition.Epoch.Value, partition.Move));
        Assert.Equal(4, state.MoveNumbersEnd);
    }

    [Fact]
    public void Reassignment_completion_without_a_leader_is_read_for_every_kind_of_reassignment()
    {
        var state = Replicated().Apply([new MovesStarted([new StartedMove(Id(1), 0, 3, -1, 4)]), new MoveFinished(Id(1), 0, 3, 1)], 2);
        Assert.Equal("1,2,3,4", string.Join(',', state.Image.Topics["orders"].Partitions[0].Replicas));
    }

    [Theory]
    [InlineData(-1, 4, 1, 1, "1,2,3,4", 1, 1)]
    [InlineData(2, 4, 1, 1, "1,4,3", 1, 1)]
    [InlineData(3, -1, 1, 1, "1,2", 1, 1)]
    [InlineData(1, 4, 2, 2, "4,2,3", 2, 2)]
    [InlineData(2, 4, 0, 3, "1,4,3", 1, 1)]
    public void Completed_reassignment_changes_the_replicas_and_never_restores_an_earlier_leader(
        int from, int to, int epoch, int reporter, string replicas, int leader, int epochAfter)
    {
        var state = Replicated()
            .Apply([new MovesStarted([new StartedMove(Id(1), 0, 3, from, to)]), new MoveFinished(Id(1), 0, 3, epoch, reporter)], 2);

        var partition = state.Image.Topics["orders"].Partitions[0];
        Assert.Equal((replicas, leader, epochAfter), (string.Join(',', partition.Replicas), partition.Leader.Value, partition.Epoch.Value));

        // The old replica leaves the group after its replacement has joined.
        Assert.Equal(from > 0 && to > 0 ? new PartitionMove(-3, new NodeId(from), NodeId.None) : null, partition.Move);
        var after = state.Apply(new MoveFinished(Id(1), 0, -3, epoch, reporter)).Image.Topics["orders"].Partitions[0];
        Assert.Equal((replicas, null), (string.Join(',', after.Replicas), after.Move));
    }

    [Fact]
    public void Replicas_take_the_requested_order_once_the_replica_set_matches()
    {
        var state = Replicated().Apply(new PartitionsPlaced([new PlacedPartition(Id(1), 0, 3, [3, 1, 2])]));
        Assert.Equal("3,1,2", Replicas(state));

        state = state.Apply(
            [new PartitionsPlaced([new PlacedPartition(Id(1), 0, 4, [4, 1, 2])]), new MovesStarted([new StartedMove(Id(1), 0, 3, 3, 4)])],
            3);
        Assert.Equal("3,1,2", Replicas(state));
        Assert.Equal("4,1,2", Replicas(state.Apply(new MoveFinished(Id(1), 0, 3, 2, 1))));

        static string Replicas(MetadataState state) => string.Join(',', state.Image.Topics["orders"].Partitions[0].Replicas);
    }

    [Fact]
    public void Partition_is_in_its_initial_state_until_an_election_or_a_replica_change()
    {
        Assert.True(IsAsCreated(Replicated()));
        Assert.False(IsAsCreated(Replicated().Apply(new LeadersElected(1, [new LedTopic(Id(1), [0], [2])]))));
        // Sets the preferred leader, not the current one.
        Assert.True(IsAsCreated(Replicated().Apply(new PartitionsPlaced([new PlacedPartition(Id(1), 0, 3, [3, 1, 2])]))));
        var added = Replicated().Apply(new MovesStarted([new StartedMove(Id(1), 0, 3, -1, 4)]));
        Assert.True(IsAsCreated(added));
        Assert.False(IsAsCreated(added.Apply(new MoveFinished(Id(1), 0, 3, 1, 1))));

        static bool IsAsCreated(MetadataState state) => state.Image.Topics["orders"] is var topic && topic.IsAsCreated(topic.Partitions[0]);
    }

    [Fact]
    public void Surviving_replica_leads_alone_until_the_replication_factor_is_restored()
    {
        var state = Replicated().Apply(
            [new MovesStarted([new StartedMove(Id(1), 0, 3, 1, 4)]), new ReplicasGivenUp([new RemainingReplica(Id(1), 0, 3, 101)])], 2);
        var partition = state.Image.Topics["orders"].Partitions[0];
        Assert.Equal(
            ("3", NodeId.None, 101, true, null),
            (string.Join(',', partition.Replicas), partition.Leader, partition.Epoch.Value, partition.IsSoleSurvivor, partition.Move));
        Assert.Equal(2, Reassignment.Of(state.Image, partition)!.Missing);
        Assert.Equal(MetadataText.Of(state), MetadataText.Of(MetadataState.From(state.ToSnapshot(), 2)));

        // An election that a dropped replica reports is ignored. Once the survivor leads, an unclean election of an older epoch
        // has no effect.
        Assert.Equal(
            NodeId.None, state.Apply(new LeadersElected(2, [new LedTopic(Id(1), [0], [102])])).Image.Topics["orders"].Partitions[0].Leader);
        var led = state.Apply(new LeadersElected(3, [new LedTopic(Id(1), [0], [102])]));
        Assert.False(led.Image.Topics["orders"].Partitions[0].IsSoleSurvivor);
        Assert.Equal(MetadataText.Of(led), MetadataText.Of(led.Apply(new ReplicasGivenUp([new RemainingReplica(Id(1), 0, 1, 101)]))));
    }

    [Fact]
    public void Data_directory_that_may_conflict_with_the_metadata_is_recorded()
    {
        var state = MetadataState.Empty.Apply(
            [new NodeRegistered(1, 0, Id(8), "localhost", 9092, null, "akka.tcp://node@localhost:1"), new ReplicasGivenUp([], [Id(8)]),
                new NodeRemoved(1)], 1);

        // GivenUpFolders lists the data directories of the nodes that an unclean election dropped.
        Assert.Equal([Id(8)], state.GivenUpFolders);
        Assert.Equal([Id(8)], MetadataState.From(state.ToSnapshot(), 1).GivenUpFolders);
    }

    [Fact]
    public void New_topics_start_above_the_epochs_of_deleted_topics()
    {
        var state = MetadataState.Empty.Apply(
            [new TopicCreated(Id(1), "orders", false, [[1], [1]], []), new LeadersElected(1, [new LedTopic(Id(1), [1], [5])]),
                new TopicDeleted(Id(1), "orders")], 1);
        Assert.Equal(6, state.DeletedEpochsEnd);

        state = state.Apply(
            [new TopicCreated(Id(2), "orders", false, [[1]], [], state.DeletedEpochsEnd), new PartitionsAdded("orders", [[1]])], 2);

        Assert.Equal([6, 6], state.Image.Topics["orders"].Partitions.Select(partition => partition.Epoch.Value));
        Assert.Equal(MetadataText.Of(state), MetadataText.Of(MetadataState.From(state.ToSnapshot(), 2)));
    }

    [Theory]
    [InlineData("\"\"")]
    [InlineData("{}")]
    [InlineData("[\"topic-deleted-1\"]")]
    [InlineData("[[\"topic-deleted-1\"]]")]
    [InlineData("[[null,{}]]")]
    [InlineData("[[\"topic-exploded-1\",{}]]")]
    [InlineData("[[\"term-started-1\",{}]]")]
    [InlineData("""[["topic-created-1",{}]]""")]
    [InlineData(
        """[["topic-created-1",{"TopicId":"00000001-0000-0000-0000-000000000000","Name":"t","IsInternal":false,"Replicas":[[1]]}]]""")]
    [InlineData(
        """[["topic-created-1",{"TopicId":"00000001-0000-0000-0000-000000000000","Name":null,"IsInternal":false,"Replicas":"""
            + """[[1]],"Configs":{}}]]""")]
    [InlineData(
        """[["topic-created-1",{"TopicId":"00000001-0000-0000-0000-000000000000","Name":"t","IsInternal":false,"Replicas":[[1],"""
            + """null],"Configs":{}}]]""")]
    [InlineData(
        """[["topic-created-1",{"TopicId":"00000001-0000-0000-0000-000000000000","Name":"t","IsInternal":false,"Replicas":"""
            + """[[1]],"Configs":{"a":null}}]]""")]
    [InlineData("""[["topic-configured-1",{"Name":"t","Configs":{"a":null}}]]""")]
    [InlineData("""[["partitions-added-1",{"Name":"t","Replicas":[null]}]]""")]
    [InlineData("""[["leaders-elected-1",{"Node":1,"Topics":[null]}]]""")]
    [InlineData("""[["leaders-elected-1",{"Node":1,"Topics":[{"TopicId":"00000001-0000-0000-0000-000000000000","Partitions":[0]}]}]]""")]
    [InlineData("""[["moves-started-1",{"Moves":[null]}]]""")]
    [InlineData("""[["node-registered-1",{"Node":1,"Incarnation":0,"Port":1,"Rack":null,"AkkaAddress":"a"}]]""")]
    public void Record_that_is_not_an_event_list_is_rejected(string json)
    {
        var writer = new BatchWriter();
        writer.Add(0, NullableBytes.Null, System.Text.Encoding.UTF8.GetBytes(json));
        var bytes = writer.ToArray();

        Assert.Throws<System.Text.Json.JsonException>(() =>
        {
            BatchView.Read(bytes, MetadataRecords.BytesMax, out var batch);
            return MetadataRecords.Read(batch);
        });
    }

    /// <summary>A topic with one partition on nodes 1, 2 and 3.</summary>
    private static MetadataState Replicated() => MetadataState.Empty.Apply(new TopicCreated(Id(1), "orders", false, [[1, 2, 3]], []));

    private static Guid Id(int number) => new(number, 0, 0, new byte[8]);

    private static IReadOnlyList<IMetadataEvent> ThroughRecord(IMetadataEvent[] events)
    {
        var bytes = MetadataRecords.Batch(events, 1_700_000_000_000);
        Assert.Equal(BatchError.None, BatchView.Read(bytes, MetadataRecords.BytesMax, out var batch));
        Assert.Equal(1, batch.RecordCount);
        return MetadataRecords.Read(batch);
    }

    private static MetadataState ThroughSnapshot(MetadataState state)
    {
        var bytes = new MetadataSnapshot(state.Image.Version, [], state.ToSnapshot()).ToBytes();
        var snapshot = MetadataSnapshot.Read(bytes, "test");
        return MetadataState.From(snapshot.State, snapshot.EndOffset);
    }
}
