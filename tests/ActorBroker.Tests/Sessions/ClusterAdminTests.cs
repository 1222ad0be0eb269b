using ActorBroker.Cluster;
using ActorBroker.Controller;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;

namespace ActorBroker.Tests.Sessions;

/// <summary>Requests that change the cluster or describe its metadata quorum.</summary>
public sealed class ClusterAdminTests : KafkaKit
{
    [Fact]
    public async Task A_reassignment_can_forbid_a_change_of_the_replication_factor()
    {
        Lead("t", 1, 1, 1, 1);
        Change("t", 2, partition => partition with { Placed = [new(1), new(2)] });
        var request = new AlterPartitionReassignmentsRequest { AllowReplicationFactorChange = false, Topics = [new() { Name = "t" }] };
        foreach (var (number, replicas) in ((List<int>?[])[[2], [1, 2], [2, 3], null, [1]]).Index())
        {
            request.Topics[0].Partitions.Add(new() { PartitionIndex = number, Replicas = replicas });
        }

        var asked = AskAsync<AlterPartitionReassignmentsResponse>(request, 1);
        var command = Controller.ExpectMsg<MovePartitions>();
        Assert.Equal([0, 2, 3], command.Targets.Select(target => target.Partition.Partition));
        Controller.Reply(new MovesPlanned(command.Id, [null, null, null]));

        var response = await asked;
        Assert.False(response.AllowReplicationFactorChange);
        Assert.Equal(
            [ErrorCode.None, ErrorCode.InvalidReplicationFactor, ErrorCode.None, ErrorCode.None, ErrorCode.UnknownTopicOrPartition],
            response.Responses[0].Partitions.Select(partition => Error(partition.ErrorCode)));
    }

    [Fact]
    public async Task Reassignments_are_submitted_together_and_get_individual_results()
    {
        Lead("t", 1, 1);
        var asked = AskAsync<AlterPartitionReassignmentsResponse>(
            new AlterPartitionReassignmentsRequest
            {
                TimeoutMs = 10_000,
                Topics =
                [
                    new()
                    {
                        Name = "t",
                        Partitions =
                        [
                            new() { PartitionIndex = 0, Replicas = [2] },
                            new() { PartitionIndex = 1, Replicas = [] },
                            new() { PartitionIndex = 1, Replicas = null },
                            new() { PartitionIndex = 0, Replicas = [3] },
                        ],
                    },
                    new() { Name = "u", Partitions = [new() { PartitionIndex = 7, Replicas = [9] }] },
                ],
            },
            0);

        var command = Controller.ExpectMsg<MovePartitions>();
        Assert.Equal(
            ["t-0 to 2", "t-1 to ", "u-7 to 9"],
            command.Targets.Select(target => $"{target.Partition} to {string.Join(',', target.Replicas)}"));
        Controller.Reply(new MovesPlanned(
            command.Id,
            [null, new MoveRefusal(ControllerError.NoMoveUnderWay, "stays"), new MoveRefusal(ControllerError.UnknownPartition, "where?")]));
        var response = await asked;

        Assert.Equal(ErrorCode.None, Error(response.ErrorCode));
        Assert.Equal(
            [ErrorCode.None, ErrorCode.InvalidReplicaAssignment, ErrorCode.NoReassignmentInProgress, ErrorCode.InvalidRequest],
            response.Responses[0].Partitions.Select(partition => Error(partition.ErrorCode)));
        Assert.Equal(
            (ErrorCode.UnknownTopicOrPartition, "where?"),
            (Error(response.Responses[1].Partitions[0].ErrorCode), response.Responses[1].Partitions[0].ErrorMessage));
    }

    [Fact]
    public async Task Reassignments_fail_as_a_whole_without_a_controller()
    {
        var asked = AskAsync<AlterPartitionReassignmentsResponse>(
            new AlterPartitionReassignmentsRequest
            {
                TimeoutMs = 10_000,
                Topics = [new() { Name = "t", Partitions = [new() { PartitionIndex = 0, Replicas = [2] }] }],
            }, 0);
        Controller.Reply(new ControllerRefused(Controller.ExpectMsg<MovePartitions>().Id, ControllerError.NotAvailable, "no leader"));
        var response = await asked;
        Assert.Equal((ErrorCode.NotController, "no leader"), (Error(response.ErrorCode), response.ErrorMessage));
        Assert.Equal(ErrorCode.NotController, Error(response.Responses[0].Partitions[0].ErrorCode));
    }

    [Fact]
    public async Task Empty_reassignment_request_sends_no_command()
    {
        Assert.Empty(
            (await AskAsync<AlterPartitionReassignmentsResponse>(
                new AlterPartitionReassignmentsRequest { TimeoutMs = 10_000 }, 0)).Responses);
        ExpectNothing(Controller);
    }

    [Fact]
    public async Task Ongoing_reassignments_are_listed_for_all_or_selected_topics()
    {
        Lead("a", 1, 1);
        Lead("b", 2);
        Change("a", 1, partition => partition with { Move = new PartitionMove(1, new NodeId(1), new NodeId(2)) });
        Change("b", 0, partition => partition with { Move = new PartitionMove(2, new NodeId(2), new NodeId(1)) });

        Assert.Equal(["a-1: 1,2 +2 -1", "b-0: 2,1 +1 -2"], await MovesAsync(null));
        Assert.Equal(
            ["b-0: 2,1 +1 -2"],
            await MovesAsync([new() { Name = "b", PartitionIndexes = [0, 0, 5, -1] }, new() { Name = "none", PartitionIndexes = [0] }]));
        Assert.Empty(await MovesAsync([new() { Name = "a", PartitionIndexes = [0] }]));
    }

    [Fact]
    public async Task The_metadata_logs_replicas_are_described()
    {
        var asked = AskAsync<DescribeQuorumResponse>(Quorum("__cluster_metadata"), 1);
        Controller.Reply(new QuorumDescribed(
            Controller.ExpectMsg<DescribeQuorum>().Id, new NodeId(2), 7, 41, [new(new NodeId(1), 40), new(new NodeId(2), 42)],
            [new(new NodeId(3), 5)]));
        var response = (await asked).Topics[0].Partitions[0];
        Assert.Equal(
            (ErrorCode.None, 2, 7, 41), (Error(response.ErrorCode), response.LeaderId, response.LeaderEpoch, response.HighWatermark));
        Assert.Equal([(1, 40), (2, 42)], response.CurrentVoters.Select(replica => (replica.ReplicaId, replica.LogEndOffset)));
        Assert.Equal([(3, 5)], response.Observers.Select(replica => (replica.ReplicaId, replica.LogEndOffset)));
    }

    [Fact]
    public async Task A_quorum_without_leader_and_that_of_another_topic_are_not_described()
    {
        var asked = AskAsync<DescribeQuorumResponse>(Quorum("__cluster_metadata"), 0);
        Controller.Reply(new ControllerRefused(Controller.ExpectMsg<DescribeQuorum>().Id, ControllerError.NotAvailable, "no leader"));
        Assert.Equal(ErrorCode.NotController, Error((await asked).Topics[0].Partitions[0].ErrorCode));
        Assert.Equal(
            ErrorCode.UnknownTopicOrPartition,
            Error((await AskAsync<DescribeQuorumResponse>(Quorum("t"), 0)).Topics[0].Partitions[0].ErrorCode));
    }

    [Theory]
    [InlineData("true", 0, true)]
    [InlineData("false", 0, false)]
    [InlineData(null, 1, false)]
    public async Task A_node_is_drained_by_a_setting(string? value, sbyte operation, bool isDraining)
    {
        var asked = AskAsync<IncrementalAlterConfigsResponse>(Setting("2", "broker.drain", value, operation), 1);
        var command = Controller.ExpectMsg<DrainNode>();
        Assert.Equal((2, isDraining), (command.Node.Value, command.IsDraining));
        Controller.Reply(new NodeChanged(command.Id, command.Node, NodeStatus.Draining));
        Assert.Equal(ErrorCode.None, Error((await asked).Responses[0].ErrorCode));
    }

    [Theory]
    [InlineData("7", "broker.drain", "true", 0, ErrorCode.InvalidRequest, "there are 1, 2, 3")]
    [InlineData("", "broker.drain", "true", 0, ErrorCode.InvalidConfig, "is for one node: name it")]
    [InlineData("2", "node.id", "4", 0, ErrorCode.InvalidRequest, "node.id cannot be changed")]
    [InlineData("2", "broker.drain", "soon", 0, ErrorCode.InvalidConfig, "'soon'")]
    [InlineData("2", "broker.drain", "true", 2, ErrorCode.InvalidConfig, "broker.drain is not a list")]
    [InlineData("2", "leader.replication.throttled.rate", "1k", 0, ErrorCode.InvalidConfig, "'1k' is not a whole number")]
    [InlineData("2", "leader.replication.throttled.rate", "0", 0, ErrorCode.InvalidConfig, "above 0")]
    [InlineData("2", "leader.replication.throttled.rate", "5", 3, ErrorCode.InvalidConfig, "is not a list")]
    [InlineData("2", "leader.replication.throttled.rate", null, 0, ErrorCode.InvalidRequest, "needs a value")]
    public async Task Read_only_node_setting_is_rejected_by_name(
        string node, string name, string? value, sbyte operation, ErrorCode error, string named)
    {
        var response = (await AskAsync<IncrementalAlterConfigsResponse>(Setting(node, name, value, operation), 1)).Responses[0];
        Assert.Equal(error, Error(response.ErrorCode));
        Assert.Contains(named, response.ErrorMessage, StringComparison.Ordinal);
        ExpectNothing(Controller);
    }

    [Fact]
    public async Task Validate_only_drain_changes_nothing_and_a_rejected_drain_gives_the_reason()
    {
        var check = Setting("2", "broker.drain", "true", 0);
        check.ValidateOnly = true;
        Assert.Equal(ErrorCode.None, Error((await AskAsync<IncrementalAlterConfigsResponse>(check, 1)).Responses[0].ErrorCode));
        ExpectNothing(Controller);

        var asked = AskAsync<IncrementalAlterConfigsResponse>(Setting("2", "broker.drain", "true", 0), 0);
        Controller.Reply(new ControllerRefused(Controller.ExpectMsg<DrainNode>().Id, ControllerError.NoOtherNode, "no other node"));
        var response = (await asked).Responses[0];
        Assert.Equal((ErrorCode.InvalidRequest, "no other node"), (Error(response.ErrorCode), response.ErrorMessage));
    }

    [Fact]
    public async Task Any_node_describes_node_settings_and_only_drain_is_writable()
    {
        Image = Image with { Nodes = Image.Nodes.SetItem(new NodeId(2), Image.Nodes[new NodeId(2)] with { Status = NodeStatus.Draining }) };

        var other = await SettingsAsync("2");
        Assert.Equal(("true", false), other["broker.drain"]);
        Assert.Equal(("PLAINTEXT://host-2:9093", true), other["advertised.listeners"]);
        Assert.Equal(("draining", true), other["node.status"]);
        Assert.DoesNotContain("message.max.bytes", other);
        var own = await SettingsAsync("1");
        Assert.Equal((("false", false), ("1", true)), (own["broker.drain"], own["node.id"]));
        Assert.Contains("message.max.bytes", own);
        Assert.Equal(("offline", true), (await SettingsAsync("3"))["node.status"]);
        Assert.DoesNotContain("node.id", await SettingsAsync(""));

        var unknown = (await DescribeAsync("9")).Results[0];
        Assert.Equal(
            (ErrorCode.InvalidRequest, true), (Error(unknown.ErrorCode), unknown.ErrorMessage!.Contains("'9'", StringComparison.Ordinal)));
    }

    private static DescribeQuorumRequest Quorum(string topic) =>
        new() { Topics = [new() { TopicName = topic, Partitions = [new() { PartitionIndex = 0 }] }] };

    private static IncrementalAlterConfigsRequest Setting(string node, string name, string? value, sbyte operation) => new()
    {
        Resources =
            [new()
            {
                ResourceType = 4,
                ResourceName = node,
                Configs = [new() { Name = name, Value = value, ConfigOperation = operation }],
            }],
    };

    private Task<DescribeConfigsResponse> DescribeAsync(string node) =>
        AskAsync<DescribeConfigsResponse>(
            new DescribeConfigsRequest { Resources = [new() { ResourceType = 4, ResourceName = node, ConfigurationKeys = null }] }, 4);

    private async Task<Dictionary<string, (string? Value, bool IsReadOnly)>> SettingsAsync(string node)
    {
        var response = (await DescribeAsync(node)).Results[0];
        Assert.Equal(ErrorCode.None, Error(response.ErrorCode));
        return response.Configs.ToDictionary(config => config.Name, config => (config.Value, config.ReadOnly));
    }

    private async Task<IEnumerable<string>> MovesAsync(List<ListPartitionReassignmentsRequest.ListPartitionReassignmentsTopics>? topics)
    {
        var response = await AskAsync<ListPartitionReassignmentsResponse>(
            new ListPartitionReassignmentsRequest { TimeoutMs = 1000, Topics = topics }, 0);
        return response.Topics.SelectMany(topic => topic.Partitions.Select(partition =>
            $"{topic.Name}-{partition.PartitionIndex}: {string.Join(',', partition.Replicas)} "
                + $"+{string.Join(',', partition.AddingReplicas)} -{string.Join(',', partition.RemovingReplicas)}"));
    }
}
