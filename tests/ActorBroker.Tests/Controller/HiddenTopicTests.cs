using ActorBroker.Cluster;
using ActorBroker.Cluster.Trash;
using ActorBroker.Controller;
using ActorBroker.Controller.Commands;
using ActorBroker.Storage.Disposal;
using ActorBroker.Versions;

namespace ActorBroker.Tests.Controller;

public sealed class HiddenTopicTests
{
    private const long Never = long.MaxValue;

    private readonly FakeMetadataLeader _leader = new();
    private readonly HiddenTopicManager _hidden;
    private readonly TrashExpiry _expiry;

    public HiddenTopicTests()
    {
        _leader.Settings = _leader.Settings with { Cluster = _leader.Settings.Cluster with { TrashRetention = TimeSpan.FromDays(1) } };
        _leader.Given(new ClusterUpgraded(BrokerRelease.Current.Version));
        _hidden = new HiddenTopicManager(_leader);
        _expiry = new TrashExpiry(_leader, _hidden);
    }

    [Fact]
    public void After_any_history_folders_are_distinct_clients_see_no_hidden_topic_and_a_snapshot_gives_the_same_image()
    {
        var (random, state, ids) = (new Random(1), _leader.ProposedState, new List<Guid>());
        for (var step = 0; step < 2000; step++)
        {
            var known = ids.Count == 0 ? Guid.Empty : ids[^random.Next(1, Math.Min(ids.Count, 6) + 1)];
            ids.Add(new Guid(step + 1, 0, 0, new byte[8]));
            state = state.Apply(random.Next(6) switch
            {
                0 or 1 => new TopicCreated(ids[^1], $"t{random.Next(2)}", IsInternal: false, [[1]], []),
                2 or 3 => new TopicHidden(known, AtMs: step, Never),
                4 => new TopicUndeleted(known),
                _ => new TopicDeleted(known, ""),
            });
            if (state.Image.Topic(ids[^1]) is null) ids.RemoveAt(ids.Count - 1);

            var (all, visible) = (state.Image.Topics.Values.ToList(), state.Image.ForClients());
            Assert.Equal(all.Count, all.DistinctBy(topic => topic.StoredName).Count());
            Assert.Equal(all.Where(topic => !topic.IsHidden).Select(topic => topic.Name).Order(), visible.Topics.Keys.Order());
            Assert.Equal(visible.Topics.Values.Select(topic => topic.Id).Order(), visible.TopicsById.Keys.Order());
            Assert.All(all.Where(topic => topic.IsHidden && visible.Topic(topic.OwnName) is not null),
                topic => Assert.True(topic.Deletion!.WasNameReused));
            if (step % 20 == 0) Assert.Equal(Describe(state.Image), Describe(Reloaded(state).Image));
        }

        Assert.Contains(state.Image.HiddenTopics, topic => topic.FolderName is not null);

        static string[] Describe(ClusterImage image) =>
        [
            .. image.Topics.Values.Select(topic => $"{topic.Name} {topic.Id} {topic.StoredName} {topic.Deletion}").Order(),
            .. image.HiddenTopicsNamed("t0").Select(topic => topic.Name),
            .. image.ForClients().Topics.Keys.Order(),
        ];
    }

    [Fact]
    public void Hidden_partitions_do_not_count_towards_the_limit_but_an_undelete_keeps_it()
    {
        var deleted = _leader.GivenReplicatedTopic("old", 100, 1);
        _leader.Given(new TopicHidden(deleted, 1, Never));
        _leader.GivenReplicatedTopic("newer", 100, 1);

        _hidden.Undelete(new(default, deleted, AcceptsLoss: true), FakeMetadataLeader.Sender);

        Assert.Equal(100, new TopicTotals(_leader.Committed).Partitions);
        Assert.Contains("200 partitions, and the limit is 150", _leader.OneReply<ControllerRefused>().Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_oldest_topics_leave_a_trash_that_has_more_partitions_than_a_cluster_may()
    {
        Guid[] ids = [_leader.GivenReplicatedTopic("a", 100, 1), _leader.GivenReplicatedTopic("b", 100, 1)];
        _leader.Given(new TopicHidden(ids[0], 1, Never), new TopicHidden(ids[1], 2, Never));

        _expiry.OnTick();
        _leader.Commit();

        Assert.Equal([TopicFate.Deleted, TopicFate.Exists], ids.Select(_leader.Committed.FateOf));
    }

    [Fact]
    public void A_request_for_a_purge_that_an_undelete_has_overtaken_destroys_nothing()
    {
        var id = _leader.GivenTopic("orders", 1);
        _leader.Given(new TopicHidden(id, _leader.Settings.Clock.GetUtcNow().ToUnixTimeMilliseconds(), Never));
        _hidden.Undelete(new(default, id, AcceptsLoss: false), FakeMetadataLeader.Sender);

        _hidden.Purge(new(default, [id], "a disk is full"), FakeMetadataLeader.Sender);
        _leader.Commit();

        Assert.Equal(id, _leader.Committed.Topic("orders")?.Id);
    }

    [Fact]
    public void A_starting_node_waits_for_a_hidden_replica_only_while_it_is_rebuilt()
    {
        var (shared, single) = (_leader.GivenReplicatedTopic("shared", 2, 1, 2, 3), _leader.GivenTopic("single", 2));
        _leader.Given(new TopicHidden(shared, 1, Never), new TopicHidden(single, 1, Never));

        _leader.Given(new InSyncChanged([new(shared, 0, 1, [2])]), new ReplicaLogsLost([new(shared, 1, 2), new(single, 0, 2)]));

        Assert.Equal([new(_leader.Committed.TopicsById[shared].Name, 1)], StartupCatchUp.Pending(_leader.Committed.ForClients(), new(2)));
    }

    private static MetadataState Reloaded(MetadataState state) =>
        MetadataState.From(MetadataSnapshot.Read(new MetadataSnapshot(0, [], state.ToSnapshot()).ToBytes(), "snapshot").State, 0);
}
