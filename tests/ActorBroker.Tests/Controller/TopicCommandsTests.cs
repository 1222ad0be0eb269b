using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Controller;
using ActorBroker.Controller.Commands;
using ActorBroker.Messages;
using ActorBroker.Storage;
using ActorBroker.Topics;

namespace ActorBroker.Tests.Controller;

/// <summary>Three nodes; two partitions by default, at most 100 per topic and 150 in total.</summary>
public sealed class TopicCommandsTests
{
    private static readonly RequestId Id = new(1, 0);
    private readonly FakeMetadataLeader _leadership = new();
    private readonly TopicCommands _topics;

    public TopicCommandsTests() => _topics = new TopicCommands(_leadership);

    [Fact]
    public void A_topic_is_ready_when_it_is_committed_and_takes_one_record()
    {
        _topics.Create(Topic("orders"), FakeMetadataLeader.Sender);
        Assert.Empty(_leadership.Replies);

        var created = Assert.IsType<TopicCreated>(Assert.Single(_leadership.Commit()));

        var ready = _leadership.OneReply<TopicReady>();
        Assert.Equal((Id, created.TopicId, 2), (ready.Id, ready.Topic.Id, ready.Topic.Partitions.Length));
        AssertLed(ready.Topic);
    }

    [Fact]
    public void Unresponsive_node_gets_partitions_only_if_no_other_node_is_available()
    {
        _leadership.Silent.Add(new NodeId(2));
        _topics.Create(Topic("orders"), FakeMetadataLeader.Sender);
        var created = Assert.IsType<TopicCreated>(Assert.Single(_leadership.Commit()));
        Assert.Equal([1, 3], created.Replicas.Select(replicas => replicas[0]).Order());

        _leadership.Silent.UnionWith([new NodeId(1), new NodeId(3)]);
        _topics.Create(Topic("later"), FakeMetadataLeader.Sender);
        Assert.IsType<TopicCreated>(Assert.Single(_leadership.Commit()));
    }

    [Fact]
    public void Created_and_restored_topics_avoid_a_node_with_a_full_disk()
    {
        var space = new DiskSpace();
        space.SetPressureOf(2, DiskPressure.Low);
        _leadership.Settings = _leadership.Settings with { Ranks = new NodeRanks(space) };
        SnapshotTopic restored = new(Guid.AllBitsSet, "restored", 6, 1, IsTiered: false, []);

        _topics.Create(Topic("orders") with { ReplicationFactor = 1 }, FakeMetadataLeader.Sender);
        RestoreCommands.Execute(_leadership, new RestoreMetadata(Id, null, [restored]), FakeMetadataLeader.Sender);

        Assert.Collection(_leadership.Commit().OfType<TopicCreated>(), AssertOnOtherNodes, AssertOnOtherNodes);

        static void AssertOnOtherNodes(TopicCreated topic) =>
            Assert.Equal([1, 3], topic.Replicas.SelectMany(replicas => replicas).Distinct().Order());
    }

    [Theory]
    [InlineData(3, true)]
    [InlineData(4, false)]
    public void Refused_replication_factor_names_a_drain_that_causes_it(int factor, bool isCause)
    {
        _leadership.Given(new NodeStatusChanged(3, IsAlive: true, IsDrained: true, IsLeaving: false));

        _topics.Create(Topic("orders") with { ReplicationFactor = factor }, FakeMetadataLeader.Sender);

        var message = _leadership.OneReply<ControllerRefused>().Message;
        Assert.Equal(isCause, message.Contains("`actorbroker cluster drain 3 --undo`", StringComparison.Ordinal));
    }

    [Fact]
    public void Duplicate_topic_name_is_rejected_before_the_first_is_committed()
    {
        _topics.Create(Topic("orders"), FakeMetadataLeader.Sender);

        _topics.Create(Topic("orders"), FakeMetadataLeader.Sender);

        Assert.Equal(ControllerError.TopicExists, _leadership.OneReply<ControllerRefused>().Error);
        Assert.Single(_leadership.Proposed);
    }

    [Fact]
    public void Pending_command_gets_one_response_when_leadership_is_lost()
    {
        _topics.Create(Topic("proposed"), FakeMetadataLeader.Sender);
        _topics.ReserveProducerId(new ReserveProducerId(Id), FakeMetadataLeader.Sender);

        _leadership.LoseLeadership();
        _topics.Abandon();

        Assert.All(_leadership.Replies, reply => Assert.Equal(ControllerError.NotAvailable, Assert.IsType<ControllerRefused>(reply).Error));
        Assert.Equal(2, _leadership.Replies.Count);
    }

    [Fact]
    public void Internal_topics_stay_compacted()
    {
        _topics.Create(Topic("__consumer_offsets") with { IsInternal = true }, FakeMetadataLeader.Sender);
        _leadership.Commit();
        _leadership.OneReply<TopicReady>();

        _topics.Configure(
            new ConfigureTopic(
                Id, "__consumer_offsets", [new("cleanup.policy", SettingOperation.Set, "delete")], IsWhole: false, ValidateOnly: false),
                    FakeMetadataLeader.Sender);

        Assert.Contains("cleanup.policy stays compact", _leadership.OneReply<ControllerRefused>().Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Validate_only_changes_nothing()
    {
        _topics.Create(Topic("orders") with { ValidateOnly = true }, FakeMetadataLeader.Sender);
        Assert.Equal(2, _leadership.OneReply<TopicReady>().Topic.Partitions.Length);

        _leadership.GivenTopic("payments", 1);
        _topics.CreatePartitions(More("payments", 3) with { ValidateOnly = true }, FakeMetadataLeader.Sender);
        Assert.Equal(3, _leadership.OneReply<TopicReady>().Topic.Partitions.Length);
        _topics.Configure(
            new ConfigureTopic(Id, "payments", [new("retention.ms", SettingOperation.Set, "1000")], IsWhole: false, ValidateOnly: true),
            FakeMetadataLeader.Sender);
        Assert.Empty(_leadership.OneReply<TopicReady>().Topic.Configs);
        Assert.Empty(_leadership.Proposed);
    }

    [Fact]
    public void Invalid_command_is_rejected_with_its_reason()
    {
        _leadership.GivenTopic("full", [.. Enumerable.Repeat(1, 60)]);

        Assert.Equal(ControllerError.InvalidTopicName, Refusal(Topic("a b")));
        Assert.Equal(ControllerError.TopicExists, Refusal(Topic("full")));
        Assert.Equal(ControllerError.InvalidPartitions, Refusal(Topic("orders") with { Partitions = 0 }));
        Assert.Equal(ControllerError.InvalidPartitions, Refusal(Topic("orders") with { Partitions = 101 }));
        Assert.Equal(ControllerError.InvalidPartitions, Refusal(Topic("orders") with { Partitions = 91 }));    // 151 in all
        Assert.Equal(ControllerError.InvalidReplicationFactor, Refusal(Topic("orders") with { ReplicationFactor = 0 }));
        Assert.Equal(ControllerError.InvalidReplicationFactor, Refusal(Topic("orders") with { ReplicationFactor = -2 }));
        Assert.Equal(ControllerError.InvalidReplicationFactor, Refusal(Topic("orders") with { ReplicationFactor = 4 }));
        Assert.Equal(ControllerError.InvalidAssignment, Refusal(Topic("orders") with { Assignment = [[new NodeId(9)]] }));
        Assert.Equal(
            ControllerError.InvalidConfig,
            Refusal(Topic("orders") with { Configs = ImmutableDictionary<string, string>.Empty.Add("retention.ms", "long") }));
        Assert.Equal(ControllerError.InvalidPartitions, Refusal(More("full", 60)));
        Assert.Equal(ControllerError.UnknownTopic, Refusal(More("orders", 3)));
        Assert.Equal(ControllerError.InvalidAssignment, Refusal(More("full", 62) with { Assignment = [[new NodeId(1)]] }));
        _leadership.Given(
            new NodeStatusChanged(1, true, true, false), new NodeStatusChanged(2, false, false, false),
            new NodeStatusChanged(3, true, false, true));
        Assert.Equal(ControllerError.InvalidReplicationFactor, Refusal(Topic("orders")));
    }

    [Theory]
    [InlineData("1|2", 2)]
    [InlineData("1,2|3,1", 2)]
    [InlineData("1,2|3", null)]
    [InlineData("1,1", null)]
    [InlineData("1,2,9", null)]
    [InlineData("", null)]
    public void Explicit_assignment_needs_equal_replica_counts_and_existing_nodes(string assignment, int? partitions)
    {
        ImmutableArray<ImmutableArray<NodeId>> chosen =
            [.. assignment.Split('|').Select(
                nodes => nodes.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(node => new NodeId(int.Parse(node)))
                    .ToImmutableArray())];
        var command = Topic("orders") with { Assignment = chosen };
        if (partitions is null)
        {
            Assert.Equal(ControllerError.InvalidAssignment, Refusal(command));
            return;
        }

        _topics.Create(command, FakeMetadataLeader.Sender);
        _leadership.Commit();

        var topic = _leadership.OneReply<TopicReady>().Topic;
        Assert.Equal(assignment, string.Join('|', topic.Partitions.Select(partition => string.Join(',', partition.Replicas))));
        AssertLed(topic);
    }

    [Theory]
    [InlineData(null, 3, 3)]
    [InlineData(null, 2, 3)]    // the third is offline, as during a restart
    [InlineData(null, 1, 1)]    // most replicas would be offline
    [InlineData(2, 3, 2)]
    public void Topic_defaults_to_the_cluster_replication_factor(int? configured, int online, int expected)
    {
        _leadership.Settings = _leadership.Settings with { DefaultReplicas = new DefaultReplicationFactor(configured) };
        _leadership.Given([.. Enumerable.Range(online + 1, 3 - online).Select(node => new NodeStatusChanged(node, false, false, false))]);

        _topics.Create(Topic("orders"), FakeMetadataLeader.Sender);
        _leadership.Commit();

        Assert.All(_leadership.OneReply<TopicReady>().Topic.Partitions, partition => Assert.Equal(expected, partition.Replicas.Length));
    }

    [Theory]
    [InlineData("retention.ms", "1000", true)]
    [InlineData("key.index", "false", false)]
    public void Replacing_all_settings_turns_the_key_index_off_only_by_name(string name, string value, bool staysOn)
    {
        _leadership.GivenReplicatedTopic("orders", 2, 1, 2);
        _leadership.Given(new TopicConfigured("orders", new() { ["key.index"] = "true", ["key.partitioner"] = "crc32" }));

        _topics.Configure(
            new ConfigureTopic(Id, "orders", [new(name, SettingOperation.Set, value)], IsWhole: true, ValidateOnly: false),
            FakeMetadataLeader.Sender);
        _leadership.Commit();

        var configs = _leadership.OneReply<TopicReady>().Topic.Configs;
        Assert.Equal((value, staysOn), (configs[name], KeySettings.IsIndexedIn(configs)));
        Assert.Equal(staysOn ? "crc32" : null, KeySettings.PartitionerIn(configs));
    }

    [Fact]
    public void New_partitions_have_as_many_replicas_as_the_old_ones()
    {
        _leadership.GivenReplicatedTopic("orders", 1, 1, 2);

        _topics.CreatePartitions(More("orders", 3), FakeMetadataLeader.Sender);
        _leadership.Commit();
        Assert.All(_leadership.OneReply<TopicReady>().Topic.Partitions, partition => Assert.Equal(2, partition.Replicas.Length));

        Assert.Equal(ControllerError.InvalidAssignment, Refusal(More("orders", 4) with { Assignment = [[new NodeId(1)]] }));
        _leadership.Given(new NodeStatusChanged(1, false, false, false), new NodeStatusChanged(2, false, false, false));
        Assert.Equal(ControllerError.InvalidReplicationFactor, Refusal(More("orders", 4)));
    }

    [Fact]
    public void Unresponsive_node_leads_no_new_partition()
    {
        _leadership.Silent.Add(new NodeId(2));

        _topics.Create(Topic("orders") with { Partitions = 6, ReplicationFactor = 3 }, FakeMetadataLeader.Sender);
        _leadership.Commit();

        Assert.Equal(
            [1, 1, 1, 3, 3, 3], _leadership.OneReply<TopicReady>().Topic.Partitions.Select(partition => partition.Leader.Value).Order());
    }

    [Fact]
    public void New_partitions_have_leaders_from_the_beginning_and_the_old_ones_keep_theirs()
    {
        var topic = _leadership.GivenTopic("orders", 1);
        _leadership.Given(new LeadersElected(1, [new LedTopic(topic, [0], [4])]));
        _topics.CreatePartitions(More("orders", 3), FakeMetadataLeader.Sender);
        Assert.IsType<PartitionsAdded>(Assert.Single(_leadership.Commit()));

        var ready = _leadership.OneReply<TopicReady>().Topic;

        Assert.Equal([4, 1, 1], ready.Partitions.Select(partition => partition.Epoch.Value));
        AssertLed(ready);
    }

    [Fact]
    public void Topic_can_be_deleted_before_its_creation_is_committed()
    {
        _topics.Create(Topic("orders"), FakeMetadataLeader.Sender);
        _topics.Delete(new DeleteTopic(Id, "orders"), FakeMetadataLeader.Sender);

        _leadership.Commit();

        Assert.Collection(_leadership.Replies, reply => Assert.IsType<TopicReady>(reply), reply => Assert.IsType<TopicGone>(reply));
    }

    [Fact]
    public void Producer_ids_are_unique_across_leaders()
    {
        var seen = new HashSet<long>();
        for (var term = 0; term < 3; term++)
        {
            var topics = new TopicCommands(_leadership);
            for (var call = 0; call < 1500; call++)
            {
                topics.ReserveProducerId(new ReserveProducerId(new RequestId(call, 0)), FakeMetadataLeader.Sender);
                if (call % 100 == 0)
                {
                    _leadership.Commit();
                }
            }

            _leadership.Commit();
            Assert.Equal(1500, _leadership.Replies.Count);
            Assert.All(_leadership.Replies.Cast<ProducerIdReserved>(), reserved => Assert.True(seen.Add(reserved.ProducerId)));
            Assert.Equal(Enumerable.Range(0, 1500).Select(call => (long)call), _leadership.Replies.Select(reply => reply.Id.Call));
            _leadership.Replies.Clear();
            topics.ReserveProducerId(new ReserveProducerId(Id), FakeMetadataLeader.Sender);
            _leadership.Commit();
            _leadership.Replies.Clear();
            topics.Abandon();
        }
    }

    private ControllerError Refusal(IControllerCommand command)
    {
        if (command is CreateTopic create)
        {
            _topics.Create(create, FakeMetadataLeader.Sender);
        }
        else
        {
            _topics.CreatePartitions((CreatePartitions)command, FakeMetadataLeader.Sender);
        }

        Assert.Empty(_leadership.Proposed);
        return _leadership.OneReply<ControllerRefused>().Error;
    }

    private void AssertLed(TopicImage topic)
    {
        Assert.All(topic.Partitions, partition => Assert.Equal(partition.Replicas[0], partition.Leader));
        Assert.Equal(_leadership.Committed.Topic(topic.Id)!.Partitions.Select(Led), topic.Partitions.Select(Led));

        static (NodeId, int) Led(PartitionImage partition) => (partition.Leader, partition.Epoch.Value);
    }

    private static CreateTopic Topic(string name) =>
        new(Id, name, -1, -1, [], ImmutableDictionary<string, string>.Empty, ValidateOnly: false, IsInternal: false);

    private static CreatePartitions More(string name, int total) => new(Id, name, total, [], false);
}
