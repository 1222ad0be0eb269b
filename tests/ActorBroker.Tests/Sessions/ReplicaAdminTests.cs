using ActorBroker.Cluster;
using ActorBroker.Controller;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Tests.Support;

namespace ActorBroker.Tests.Sessions;

/// <summary>Admin requests about replicas: leader elections and log sizes.</summary>
public sealed class ReplicaAdminTests : KafkaKit
{
    private const sbyte Preferred = 0;
    private const sbyte Unclean = 1;

    [Fact]
    public async Task No_election_runs_if_the_preferred_leader_leads_or_is_unavailable()
    {
        Lead("t", 1, 3);
        var request = new ElectLeadersRequest
        {
            ElectionType = Preferred,
            TopicPartitions = [new() { Topic = "t", Partitions = [0, 1, 2] }, new() { Topic = "none", Partitions = [0] }],
        };
        Assert.Equal(
            ["t-0 ElectionNotNeeded", "t-1 PreferredLeaderNotAvailable", "t-2 UnknownTopicOrPartition", "none-0 UnknownTopicOrPartition"],
            Results(await AskAsync<ElectLeadersResponse>(request, 2)));
    }

    [Fact]
    public async Task Election_for_all_partitions_reports_those_with_a_non_preferred_leader()
    {
        Lead("a", 1, 2);
        Lead("b", 1, 3);
        Assert.Equal(
            ["b-1 PreferredLeaderNotAvailable"],
            Results(await AskAsync<ElectLeadersResponse>(new ElectLeadersRequest { TopicPartitions = null }, 0)));
    }

    [Fact]
    public async Task Eligible_preferred_leaders_are_elected()
    {
        Lead("t", 1, 1, 1);
        Change("t", 0, partition => partition with { Replicas = [new(2), new(1)] });
        Change("t", 1, partition => partition with { Replicas = [new(2), new(1)], OutOfSync = [new(2)] });
        var asked = AskAsync<ElectLeadersResponse>(new ElectLeadersRequest { TopicPartitions = null }, 2);

        var command = Controller.ExpectMsg<ElectPreferred>();
        Assert.Equal(new TopicPartition("t", 0), Assert.Single(command.Partitions));

        Controller.Reply(new MovesPlanned(command.Id, [null]));

        Assert.Equal(["t-0 None", "t-1 PreferredLeaderNotAvailable"], Results(await asked));
    }

    [Theory]
    [InlineData("1,2,3", null)]
    [InlineData("1,3", ErrorCode.None)]
    [InlineData("3", ErrorCode.EligibleLeadersNotAvailable)]
    public async Task Unclean_election_recovers_a_partition_without_a_majority(string replicas, ErrorCode? response)
    {
        Lead("t", 1);
        Change("t", 0, partition => partition with { Replicas = [.. replicas.Split(',').Select(node => new NodeId(int.Parse(node)))] });
        var asked = AskAsync<ElectLeadersResponse>(
            new ElectLeadersRequest { ElectionType = Unclean, TopicPartitions = [new() { Topic = "t", Partitions = [0] }] }, 2);
        if (response is { } error)
        {
            var command = Controller.ExpectMsg<ElectRemaining>();
            Controller.Reply(
                new MovesPlanned(
                    command.Id, [error == ErrorCode.None ? null : new MoveRefusal(ControllerError.NoReplicaLeft, "none is there")]));
        }

        Assert.Equal([$"t-0 {response ?? ErrorCode.ElectionNotNeeded}"], Results(await asked));
    }

    [Fact]
    public async Task Unregistering_a_node_drops_its_data_only_if_requested()
    {
        var asked = AskAsync<UnregisterBrokerResponse>(new UnregisterBrokerRequest { BrokerId = 3 }, 0);
        var command = Controller.ExpectMsg<RemoveNode>();
        Assert.Equal((3, false), (command.Node.Value, command.MayLoseData));
        Controller.Reply(new ControllerRefused(command.Id, ControllerError.DataWouldBeLost, "t-0 would be lost"));
        var refused = await asked;
        Assert.Equal((ErrorCode.InvalidRequest, "t-0 would be lost"), (Error(refused.ErrorCode), refused.ErrorMessage));

        asked = AskAsync<UnregisterBrokerResponse>(new UnregisterBrokerRequest { BrokerId = 3, MayLoseData = true }, 0);
        command = Controller.ExpectMsg<RemoveNode>();
        Assert.True(command.MayLoseData);
        Controller.Reply(new NodeChanged(command.Id, command.Node, NodeStatus.Offline));
        Assert.Equal(ErrorCode.None, Error((await asked).ErrorCode));
    }

    [Fact]
    public async Task Without_a_metadata_leader_election_not_needed_is_never_returned()
    {
        Lead("t", 1);
        MetadataLeader = NodeId.None;

        var request = new ElectLeadersRequest { ElectionType = Unclean, TopicPartitions = [new() { Topic = "t", Partitions = [0] }] };
        var asked = AskAsync<ElectLeadersResponse>(request, 2);
        Controller.Reply(new ControllerRefused(Controller.ExpectMsg<DescribeQuorum>().Id, ControllerError.TimedOut, "no leader"));
        Assert.Equal(ErrorCode.RequestTimedOut, Error((await asked).ErrorCode));

        asked = AskAsync<ElectLeadersResponse>(request, 2);
        Controller.Reply(new QuorumDescribed(Controller.ExpectMsg<DescribeQuorum>().Id, new NodeId(1), 2, 9, [], []));
        Assert.Equal(ErrorCode.ElectionNotNeeded, Error((await asked).ReplicaElectionResults[0].PartitionResult[0].ErrorCode));
    }

    [Fact]
    public async Task An_election_of_an_unknown_type_is_refused() =>
        Assert.Equal(
            ErrorCode.InvalidRequest, Error(
                (await AskAsync<ElectLeadersResponse>(new ElectLeadersRequest { ElectionType = 2, TopicPartitions = null }, 2)).ErrorCode));

    [Fact]
    public async Task Local_partition_sizes_and_disk_space_are_reported()
    {
        var partition = Topic("t");
        Topic("broken");
        FailPartition("broken");
        Lead("elsewhere", 2);
        var asked = AskAsync<DescribeLogDirsResponse>(new DescribeLogDirsRequest { Topics = null }, 4);
        Host.Reply(new DiskMeasured(Host.ExpectMsg<MeasureDisk>().Id, 1000, 600, HasFailed: false));
        partition.Reply(new LogMeasured(partition.ExpectMsg<MeasureLog>().Id, 123));
        var response = await asked;

        var folder = response.Results[0];
        Assert.Equal((ErrorCode.None, "data", 1000, 600), (Error(folder.ErrorCode), folder.LogDir, folder.TotalBytes, folder.UsableBytes));
        var size = Assert.Single(Assert.Single(folder.Topics).Partitions);
        Assert.Equal(
            ("t", 0, 123, 0, false), (folder.Topics[0].Name, size.PartitionIndex, size.PartitionSize, size.OffsetLag, size.IsFutureKey));
        var failed = Assert.Single(response.Results.Skip(1));
        Assert.Equal(ErrorCode.KafkaStorageError, Error(failed.ErrorCode));
        Assert.EndsWith("broken-0", failed.LogDir, StringComparison.Ordinal);
        Assert.Empty(failed.Topics);
    }

    [Fact]
    public async Task Only_requested_partitions_are_measured_and_an_unreadable_disk_is_reported_as_failed()
    {
        var first = Topic("t", partitions: 2);
        var other = Topic("u");
        var asked = AskAsync<DescribeLogDirsResponse>(
            new DescribeLogDirsRequest
            {
                Topics = [new() { Topic = "t", Partitions = [0, 0, 7] }, new() { Topic = "none", Partitions = [0] }],
            }, 1);
        Host.Reply(new DiskMeasured(Host.ExpectMsg<MeasureDisk>().Id, -1, -1, HasFailed: true));
        first.Reply(new LogMeasured(first.ExpectMsg<MeasureLog>().Id, 5));
        var folder = Assert.Single((await asked).Results);
        Assert.Equal(ErrorCode.KafkaStorageError, Error(folder.ErrorCode));
        Assert.Equal(5, Assert.Single(Assert.Single(folder.Topics).Partitions).PartitionSize);
        ExpectNothing(other);
    }

    [Fact]
    public async Task Sizes_are_reported_for_used_and_unused_partitions()
    {
        await using var node = await BrokerNode.StartAsync();
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.CreateTopicAsync("t", partitions: 200);
        await client.ProduceAsync("t", 7, "something");
        var folder = Assert.Single(
            (await client.AskAsync<DescribeLogDirsResponse>(new DescribeLogDirsRequest { Topics = null }, 4)).Results);
        Assert.InRange(folder.UsableBytes, 1, folder.TotalBytes);
        var sizes = Assert.Single(folder.Topics).Partitions;
        Assert.Equal(Enumerable.Range(0, 200), sizes.Select(size => size.PartitionIndex));
        Assert.Equal([7], sizes.Where(size => size.PartitionSize > 0).Select(size => size.PartitionIndex));
    }

    private static IEnumerable<string> Results(ElectLeadersResponse response) => response.ReplicaElectionResults.SelectMany(
        topic => topic.PartitionResult.Select(result => $"{topic.Topic}-{result.PartitionId} {Error(result.ErrorCode)}"));
}
