using ActorBroker.Client.Tests.Support;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Client.Tests.Admin;

/// <summary>Tests the admin client against a real node, over the network.</summary>
public sealed class BrokerAdminNodeTests(RemoteNode remote) : IClassFixture<RemoteNode>
{
    private BrokerAdmin Admin => remote.Client.Admin;

    [Fact]
    public async Task Topic_is_created_described_expanded_and_deleted()
    {
        await Outcome(
            Admin.CreateTopicAsync(new NewTopic("life", 2, Configs: new Dictionary<string, string> { ["retention.ms"] = "1000" })));
        var created = Assert.Single(await Outcome(Admin.DescribeTopicsAsync(["life"])));
        Assert.Equal([0, 1], created.Partitions.Select(partition => partition.Number));
        Assert.All(created.Partitions, partition => Assert.Equal(remote.Node.NodeId, partition.Leader.Value));

        await Outcome(Admin.AddPartitionsAsync("life", 5));
        Assert.Equal(5, (await Outcome(Admin.DescribeTopicsAsync(["life"])))[0].Partitions.Length);
        Assert.Contains("life", (await Outcome(Admin.ListTopicsAsync())).Select(topic => topic.Name));

        await Outcome(Admin.DeleteTopicAsync("life"));
        await Assert.ThrowsAsync<UnknownTopicOrPartitionException>(() => Outcome(Admin.DescribeTopicsAsync(["life"])));
        await Assert.ThrowsAsync<UnknownTopicOrPartitionException>(() => Outcome(Admin.DeleteTopicAsync("life")));
    }

    [Fact]
    public async Task Invalid_topic_changes_fail_with_their_error_and_validate_only_creates_nothing()
    {
        await Outcome(Admin.CreateTopicAsync(new NewTopic("trial"), isValidateOnly: true));
        Assert.DoesNotContain("trial", (await Outcome(Admin.ListTopicsAsync())).Select(topic => topic.Name));
        await Outcome(Admin.CreateTopicAsync(new NewTopic("twice", 1)));

        await Assert.ThrowsAsync<TopicExistsException>(() => Outcome(Admin.CreateTopicAsync(new NewTopic("twice"))));
        Assert.Equal(SessionError.InvalidTopicName, await ErrorOf(Admin.CreateTopicAsync(new NewTopic("a b"))));
        Assert.Equal(SessionError.InvalidPartitions, await ErrorOf(Admin.CreateTopicAsync(new NewTopic("none", 0))));
        Assert.Equal(SessionError.InvalidReplicationFactor, await ErrorOf(Admin.CreateTopicAsync(new NewTopic("many", 1, 9))));
        Assert.Equal(SessionError.InvalidPartitions, await ErrorOf(Admin.AddPartitionsAsync("twice", 1)));
        Assert.Equal(
            SessionError.InvalidConfig,
            await ErrorOf(Admin.AlterConfigsAsync("twice", new Dictionary<string, string> { ["retention.ms"] = "soon" })));
    }

    [Fact]
    public async Task Settings_are_changed_and_go_back_to_the_defaults()
    {
        await Outcome(Admin.CreateTopicAsync(new NewTopic("settings", 1)));
        await Outcome(Admin.AlterConfigsAsync("settings", new Dictionary<string, string> { ["retention.ms"] = "12345" }));
        var set = (await Outcome(Admin.DescribeConfigsAsync("settings"))).Single(config => config.Name == "retention.ms");
        Assert.Equal(new ConfigEntry("retention.ms", "12345", ConfigSource.Topic), set);

        await Outcome(Admin.AlterConfigsAsync("settings", reset: ["retention.ms"]));

        Assert.True((await Outcome(Admin.DescribeConfigsAsync("settings"))).Single(config => config.Name == "retention.ms").IsDefault);
        await Assert.ThrowsAsync<UnknownTopicOrPartitionException>(() => Outcome(Admin.DescribeConfigsAsync("gone")));
    }

    [Fact]
    public async Task Quotas_are_set_listed_and_removed()
    {
        QuotaEntity client = new("client-id", "nobody");
        await Outcome(
            Admin.AlterQuotaAsync(
                [client], new Dictionary<string, double> { ["producer_byte_rate"] = 1000, ["consumer_byte_rate"] = 0.5 }));
        await Outcome(Admin.AlterQuotaAsync([client], remove: ["producer_byte_rate"], isValidateOnly: true));
        var quota = Assert.Single(await Outcome(Admin.ListQuotasAsync()));
        Assert.Equal([client], quota.Client);
        Assert.Equal(new Dictionary<string, double> { ["producer_byte_rate"] = 1000, ["consumer_byte_rate"] = 0.5 }, quota.Limits);

        await Outcome(Admin.AlterQuotaAsync([client], remove: ["producer_byte_rate", "consumer_byte_rate"]));
        Assert.Empty(await Outcome(Admin.ListQuotasAsync()));
        Assert.Equal(
            SessionError.InvalidRequest, await ErrorOf(
                Admin.AlterQuotaAsync([new("planet", "mars")], new Dictionary<string, double> { ["producer_byte_rate"] = 1000 })));
    }

    [Fact]
    public async Task Offsets_are_listed_by_position_and_time_and_records_are_deleted_before_an_offset()
    {
        var partition = new TopicPartition("offsets", 0);
        await Outcome(Admin.CreateTopicAsync(new NewTopic("offsets", 1)));
        await using (var producer = remote.Client.CreateProducer<string, string>())
        {
            for (var i = 0; i < 10; i++)
            {
                await Outcome(
                    producer.SendAsync(new("offsets", "k", "v") { Timestamp = DateTimeOffset.FromUnixTimeMilliseconds(1000 + i) }));
            }
        }

        Assert.Equal(new FoundOffset(new Offset(10), null), await Found(OffsetSpec.Latest));
        Assert.Equal(new FoundOffset(new Offset(0), null), await Found(OffsetSpec.Earliest));
        Assert.Equal(
            new FoundOffset(new Offset(7), DateTimeOffset.FromUnixTimeMilliseconds(1007)),
            await Found(OffsetSpec.AtTimestamp(DateTimeOffset.FromUnixTimeMilliseconds(1007))));
        Assert.Equal(Offset.None, (await Found(OffsetSpec.AtTimestamp(DateTimeOffset.FromUnixTimeMilliseconds(9999)))).Offset);
        Assert.Equal(new Offset(4), await Outcome(Admin.DeleteRecordsAsync(partition, new Offset(4))));
        Assert.Equal(new Offset(4), (await Found(OffsetSpec.Earliest)).Offset);
        await Assert.ThrowsAsync<OffsetOutOfRangeException>(() => Outcome(Admin.DeleteRecordsAsync(partition, new Offset(11))));
        Assert.Equal(new Offset(10), await Outcome(Admin.DeleteRecordsAsync(partition, Offset.None)));
        await Assert.ThrowsAsync<UnknownTopicOrPartitionException>(
            () => Outcome(Admin.OffsetsAsync([new TopicPartition("offsets", 1)], OffsetSpec.Latest)));

        async Task<FoundOffset> Found(OffsetSpec spec) => (await Outcome(Admin.OffsetsAsync([partition], spec)))[partition];
    }

    [Fact]
    public async Task Group_offsets_are_altered_listed_and_deleted()
    {
        var partitions = new[] { new TopicPartition("grouped", 0), new TopicPartition("grouped", 1) };
        await Outcome(Admin.CreateTopicAsync(new NewTopic("grouped", 2)));
        await Outcome(
            Admin.AlterGroupOffsetsAsync(
                "keeps", partitions.ToDictionary(partition => partition, partition => new Offset(partition.Partition + 5))));

        Assert.Equal(
            [5, 6],
            (await Outcome(Admin.GroupOffsetsAsync("keeps"))).OrderBy(pair => pair.Key.Partition).Select(pair => pair.Value.Offset.Value));
        Assert.Equal(
            new GroupSummary("keeps", "", "Empty", "classic"),
            (await Outcome(Admin.ListGroupsAsync())).Single(group => group.GroupId == "keeps") with { ProtocolType = "" });
        await Outcome(Admin.DeleteGroupOffsetsAsync("keeps", [partitions[0]]));
        Assert.Equal([partitions[1]], (await Outcome(Admin.GroupOffsetsAsync("keeps", partitions))).Keys);
        await Outcome(Admin.DeleteGroupAsync("keeps"));
        Assert.Equal("Dead", (await Outcome(Admin.DescribeGroupAsync("keeps"))).State);
        Assert.Equal(SessionError.GroupNotFound, await ErrorOf(Admin.DeleteGroupAsync("keeps")));
    }

    [Fact]
    public async Task Group_with_members_is_described_and_cannot_be_deleted()
    {
        await Outcome(Admin.CreateTopicAsync(new NewTopic("shared", 2)));
        var assigned = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var consumer = remote.Client.CreateConsumer<string, string>(new()
        {
            GroupId = "lives",
            ClientId = "reader",
            OnAssigned = _ =>
            {
                assigned.TrySetResult();
                return Task.CompletedTask;
            },
        });
        consumer.Subscribe("shared");
        await using var records = consumer.GetAsyncEnumerator();
        var next = records.MoveNextAsync().AsTask();
        await Outcome(assigned.Task);

        var group = await Outcome(Admin.DescribeGroupAsync("lives"));

        Assert.Equal(("Stable", "consumer", "uniform"), (group.State, group.ProtocolType, group.ProtocolName));
        var member = Assert.Single(group.Members);
        Assert.Equal("reader", member.ClientId);
        Assert.Equal(["shared"], member.Topics.ToArray());
        Assert.Equal(
            [new TopicPartition("shared", 0), new TopicPartition("shared", 1)],
            member.Partitions.OrderBy(partition => partition.Partition));
        Assert.Equal(SessionError.NonEmptyGroup, await ErrorOf(Admin.DeleteGroupAsync("lives")));
        Assert.Equal(SessionError.UnknownMember, await ErrorOf(Admin.AlterGroupOffsetsAsync(
            "lives", new Dictionary<TopicPartition, Offset> { [new TopicPartition("shared", 0)] = new Offset(0) })));

        await using var producer = remote.Client.CreateProducer<string, string>();
        await Outcome(producer.SendAsync(new("shared", "k", "last")));
        Assert.True(await Outcome(next));
    }

    [Fact]
    public async Task Cluster_description_lists_its_nodes()
    {
        var cluster = await Outcome(Admin.DescribeClusterAsync());

        Assert.Equal(22, cluster.ClusterId.Length);
        var node = Assert.Single(cluster.Nodes);
        Assert.Equal((remote.Node.NodeId, remote.Node.KafkaHost, remote.Node.KafkaPort), (node.Id.Value, node.Host, node.Port));
        Assert.Equal(node.Id, cluster.Controller);
    }

    [Fact]
    public async Task Standard_and_earlier_method_names_give_the_same_results()
    {
        var node = new NodeId(remote.Node.NodeId);
        AccessRule[] acls = [new(ResourceKind.Topic, "named", IsPrefix: false, "User:alice", "*", AccessOperation.Read, IsAllowed: true)];
        await Outcome(Admin.CreateTopicAsync(new NewTopic("named", 1)));

        await Outcome(Admin.CreateAclsAsync(acls));
        Assert.Equal(acls, await Outcome(Admin.ListAccessAsync()));
        Assert.Equal(1, await Outcome(Admin.RemoveAccessAsync(acls)));
        await Outcome(Admin.AddAccessAsync(acls));
        Assert.Equal(acls, await Outcome(Admin.ListAclsAsync()));
        Assert.Equal(1, await Outcome(Admin.DeleteAclsAsync(acls)));

        Assert.Empty(await Outcome(Admin.ListReassignmentsAsync()));
        Assert.Empty(await Outcome(Admin.ListMovesAsync()));
        Assert.Contains((await Outcome(Admin.DescribeMetricsAsync(node)))!.Topics, topic => topic.Name == "named");
        Assert.Contains((await Outcome(Admin.DescribeFiguresAsync(node)))!.Topics, topic => topic.Name == "named");
    }

    [Fact]
    public async Task Unreachable_contact_point_is_skipped()
    {
        using var system = Applications.Remote("", "127.0.0.1:1", remote.Node.Bootstrap);

        var cluster = await Outcome(BrokerClient.Get(system).Admin.DescribeClusterAsync());

        Assert.NotEmpty(cluster.Nodes);
        await Outcome(system.Terminate());
    }

    [Fact]
    public async Task Without_any_node_the_error_names_what_was_tried()
    {
        using var system = Applications.Remote("", "127.0.0.1:1");

        var error = await Assert.ThrowsAsync<BrokerUnavailableException>(
            () => Outcome(BrokerClient.Get(system).Admin.DescribeClusterAsync(TimeSpan.FromSeconds(3))));

        Assert.Contains("127.0.0.1:1", error.Message, StringComparison.Ordinal);
        Assert.Contains("connection refused", error.Message, StringComparison.Ordinal);
        await Outcome(system.Terminate());
    }

    private static async Task<SessionError> ErrorOf(Task task) => (await Assert.ThrowsAnyAsync<BrokerException>(() => Outcome(task))).Error;

    private static Task Outcome(Task task) => FakeCluster.Outcome(task);

    private static Task<T> Outcome<T>(Task<T> task) => FakeCluster.Outcome(task);
}
