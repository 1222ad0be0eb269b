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
        await WithTimeout(
            Admin.CreateTopicAsync(new NewTopic("life", 2, Configs: new Dictionary<string, string> { ["retention.ms"] = "1000" })));
        var created = Assert.Single(await WithTimeout(Admin.DescribeTopicsAsync(["life"])));
        Assert.Equal([0, 1], created.Partitions.Select(partition => partition.Number));
        Assert.All(created.Partitions, partition => Assert.Equal(remote.Node.NodeId, partition.Leader.Value));

        await WithTimeout(Admin.AddPartitionsAsync("life", 5));
        Assert.Equal(5, (await WithTimeout(Admin.DescribeTopicsAsync(["life"])))[0].Partitions.Length);
        Assert.Contains("life", (await WithTimeout(Admin.ListTopicsAsync())).Select(topic => topic.Name));

        await WithTimeout(Admin.DeleteTopicAsync("life"));
        await Assert.ThrowsAsync<UnknownTopicOrPartitionException>(() => WithTimeout(Admin.DescribeTopicsAsync(["life"])));
        await Assert.ThrowsAsync<UnknownTopicOrPartitionException>(() => WithTimeout(Admin.DeleteTopicAsync("life")));
    }

    [Fact]
    public async Task Invalid_topic_changes_fail_with_their_error_and_validate_only_creates_nothing()
    {
        await WithTimeout(Admin.CreateTopicAsync(new NewTopic("trial"), isValidateOnly: true));
        Assert.DoesNotContain("trial", (await WithTimeout(Admin.ListTopicsAsync())).Select(topic => topic.Name));
        await WithTimeout(Admin.CreateTopicAsync(new NewTopic("twice", 1)));

        await Assert.ThrowsAsync<TopicExistsException>(() => WithTimeout(Admin.CreateTopicAsync(new NewTopic("twice"))));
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
        await WithTimeout(Admin.CreateTopicAsync(new NewTopic("settings", 1)));
        await WithTimeout(Admin.AlterConfigsAsync("settings", new Dictionary<string, string> { ["retention.ms"] = "12345" }));
        var set = (await WithTimeout(Admin.DescribeConfigsAsync("settings"))).Single(config => config.Name == "retention.ms");
        Assert.Equal(new ConfigEntry("retention.ms", "12345", ConfigSource.Topic), set);

        await WithTimeout(Admin.AlterConfigsAsync("settings", reset: ["retention.ms"]));

        Assert.True((await WithTimeout(Admin.DescribeConfigsAsync("settings"))).Single(config => config.Name == "retention.ms").IsDefault);
        await Assert.ThrowsAsync<UnknownTopicOrPartitionException>(() => WithTimeout(Admin.DescribeConfigsAsync("gone")));
    }

    [Fact]
    public async Task Quotas_are_set_listed_and_removed()
    {
        QuotaEntity client = new("client-id", "unused");
        await WithTimeout(
            Admin.AlterQuotaAsync(
                [client], new Dictionary<string, double> { ["producer_byte_rate"] = 1000, ["consumer_byte_rate"] = 0.5 }));
        await WithTimeout(Admin.AlterQuotaAsync([client], remove: ["producer_byte_rate"], isValidateOnly: true));
        var quota = Assert.Single(await WithTimeout(Admin.ListQuotasAsync()));
        Assert.Equal([client], quota.Client);
        Assert.Equal(new Dictionary<string, double> { ["producer_byte_rate"] = 1000, ["consumer_byte_rate"] = 0.5 }, quota.Limits);

        await WithTimeout(Admin.AlterQuotaAsync([client], remove: ["producer_byte_rate", "consumer_byte_rate"]));
        Assert.Empty(await WithTimeout(Admin.ListQuotasAsync()));
        Assert.Equal(
            SessionError.InvalidRequest, await ErrorOf(
                Admin.AlterQuotaAsync([new("planet", "mars")], new Dictionary<string, double> { ["producer_byte_rate"] = 1000 })));
    }

    [Fact]
    public async Task Offsets_are_listed_by_position_and_time_and_records_are_deleted_before_an_offset()
    {
        var partition = new TopicPartition("offsets", 0);
        await WithTimeout(Admin.CreateTopicAsync(new NewTopic("offsets", 1)));
        await using (var producer = remote.Client.CreateProducer<string, string>())
        {
            for (var i = 0; i < 10; i++)
            {
                await WithTimeout(
                    producer.SendAsync(new("offsets", "k", "v") { Timestamp = DateTimeOffset.FromUnixTimeMilliseconds(1000 + i) }));
            }
        }

        Assert.Equal(new FoundOffset(new Offset(10), null), await Found(OffsetSpec.Latest));
        Assert.Equal(new FoundOffset(new Offset(0), null), await Found(OffsetSpec.Earliest));
        Assert.Equal(
            new FoundOffset(new Offset(7), DateTimeOffset.FromUnixTimeMilliseconds(1007)),
            await Found(OffsetSpec.AtTimestamp(DateTimeOffset.FromUnixTimeMilliseconds(1007))));
        Assert.Equal(Offset.None, (await Found(OffsetSpec.AtTimestamp(DateTimeOffset.FromUnixTimeMilliseconds(9999)))).Offset);
        Assert.Equal(new Offset(4), await WithTimeout(Admin.DeleteRecordsAsync(partition, new Offset(4))));
        Assert.Equal(new Offset(4), (await Found(OffsetSpec.Earliest)).Offset);
        await Assert.ThrowsAsync<OffsetOutOfRangeException>(() => WithTimeout(Admin.DeleteRecordsAsync(partition, new Offset(11))));
        Assert.Equal(new Offset(10), await WithTimeout(Admin.DeleteRecordsAsync(partition, Offset.None)));
        await Assert.ThrowsAsync<UnknownTopicOrPartitionException>(
            () => WithTimeout(Admin.OffsetsAsync([new TopicPartition("offsets", 1)], OffsetSpec.Latest)));

        async Task<FoundOffset> Found(OffsetSpec spec) => (await WithTimeout(Admin.OffsetsAsync([partition], spec)))[partition];
    }

    [Fact]
    public async Task Group_offsets_are_altered_listed_and_deleted()
    {
        var partitions = new[] { new TopicPartition("grouped", 0), new TopicPartition("grouped", 1) };
        await WithTimeout(Admin.CreateTopicAsync(new NewTopic("grouped", 2)));
        await WithTimeout(
            Admin.AlterGroupOffsetsAsync(
                "keeps", partitions.ToDictionary(partition => partition, partition => new Offset(partition.Partition + 5))));

        Assert.Equal(
            [5, 6],
            (await WithTimeout(Admin.GroupOffsetsAsync("keeps"))).OrderBy(pair => pair.Key.Partition)
                .Select(pair => pair.Value.Offset.Value));
        Assert.Equal(
            new GroupSummary("keeps", "", "Empty", "classic"),
            (await WithTimeout(Admin.ListGroupsAsync())).Single(group => group.GroupId == "keeps") with { ProtocolType = "" });
        await WithTimeout(Admin.DeleteGroupOffsetsAsync("keeps", [partitions[0]]));
        Assert.Equal([partitions[1]], (await WithTimeout(Admin.GroupOffsetsAsync("keeps", partitions))).Keys);
        await WithTimeout(Admin.DeleteGroupAsync("keeps"));
        Assert.Equal("Dead", (await WithTimeout(Admin.DescribeGroupAsync("keeps"))).State);
        Assert.Equal(SessionError.GroupNotFound, await ErrorOf(Admin.DeleteGroupAsync("keeps")));
    }

    [Fact]
    public async Task Group_with_members_is_described_and_cannot_be_deleted()
    {
        await WithTimeout(Admin.CreateTopicAsync(new NewTopic("shared", 2)));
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
        await WithTimeout(assigned.Task);

        var group = await WithTimeout(Admin.DescribeGroupAsync("lives"));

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
        await WithTimeout(producer.SendAsync(new("shared", "k", "last")));
        Assert.True(await WithTimeout(next));
    }

    [Fact]
    public async Task Cluster_description_lists_its_nodes()
    {
        var cluster = await WithTimeout(Admin.DescribeClusterAsync());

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
        await WithTimeout(Admin.CreateTopicAsync(new NewTopic("named", 1)));

        await WithTimeout(Admin.CreateAclsAsync(acls));
        Assert.Equal(acls, await WithTimeout(Admin.ListAclsAsync()));
        Assert.Equal(1, await WithTimeout(Admin.DeleteAclsAsync(acls)));
        await WithTimeout(Admin.CreateAclsAsync(acls));
        Assert.Equal(acls, await WithTimeout(Admin.ListAclsAsync()));
        Assert.Equal(1, await WithTimeout(Admin.DeleteAclsAsync(acls)));

        Assert.Empty(await WithTimeout(Admin.ListReassignmentsAsync()));
        Assert.Empty(await WithTimeout(Admin.ListReassignmentsAsync()));
        Assert.Contains((await WithTimeout(Admin.DescribeMetricsAsync(node)))!.Topics, topic => topic.Name == "named");
        Assert.Contains((await WithTimeout(Admin.DescribeMetricsAsync(node)))!.Topics, topic => topic.Name == "named");
    }

    [Fact]
    public async Task Unreachable_contact_point_is_skipped()
    {
        using var system = Applications.Remote("", "127.0.0.1:1", remote.Node.Bootstrap);

        var cluster = await WithTimeout(BrokerClient.Get(system).Admin.DescribeClusterAsync());

        Assert.NotEmpty(cluster.Nodes);
        await WithTimeout(system.Terminate());
    }

    [Fact]
    public async Task Without_any_node_the_error_names_what_was_tried()
    {
        using var system = Applications.Remote("", "127.0.0.1:1");

        var error = await Assert.ThrowsAsync<BrokerUnavailableException>(
            () => WithTimeout(BrokerClient.Get(system).Admin.DescribeClusterAsync(TimeSpan.FromSeconds(3))));

        Assert.Contains("127.0.0.1:1", error.Message, StringComparison.Ordinal);
        Assert.Contains("connection refused", error.Message, StringComparison.Ordinal);
        await WithTimeout(system.Terminate());
    }

    private static async Task<SessionError> ErrorOf(Task task) =>
        (await Assert.ThrowsAnyAsync<BrokerException>(() => WithTimeout(task))).Error;

    private static Task WithTimeout(Task task) => FakeCluster.Outcome(task);

    private static Task<T> WithTimeout<T>(Task<T> task) => FakeCluster.Outcome(task);
}
