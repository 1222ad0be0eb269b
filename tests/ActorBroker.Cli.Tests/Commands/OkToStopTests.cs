using ActorBroker.Administration;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Tests.Commands;

/// <summary>Checks whether node 1 can be stopped without making a partition or the metadata quorum unavailable. A string such as "123"
/// lists node IDs, one digit each.</summary>
public sealed class OkToStopTests
{
    private static readonly NodeId One = new(1);

    [Theory]
    [InlineData("123", "123", 2)]
    [InlineData("123", "23", 1)]
    [InlineData("234", "2", 1)]
    [InlineData("12345", "1234", 3)]
    public void Partition_that_keeps_its_majority_is_no_obstacle(string replicas, string inSync, int minInSync) =>
        Assert.Null(StopCheck.OfPartition(One, Partition(replicas, inSync, minInSync)));

    [Theory]
    [InlineData("123", "12", 1, false, "it would lose its majority: of 3 replicas, only node 2 would be in sync")]
    [InlineData("12", "12", 1, true, "it would lose its majority: of 2 replicas, only node 2 would be in sync")]
    [InlineData("12", "1", 1, false, "it would lose its majority: of 2 replicas, none would be in sync")]
    [InlineData("1", "1", 1, true, "it would lose its majority: of 1 replica, none would be in sync")]
    [InlineData("123", "123", 3, true, "it would refuse acks=all: min.insync.replicas is 3, and only nodes 2, 3 would be in sync")]
    public void Partition_that_would_be_unavailable_is_named(
        string replicas, string inSync, int minInSync, bool isByDesign, string reason) =>
        Assert.Equal(new StopBlocker("orders-0", reason, isByDesign), StopCheck.OfPartition(One, Partition(replicas, inSync, minInSync)));

    [Fact]
    public void Reassignment_needs_a_majority_with_the_target_and_without_the_source()
    {
        var healthy = Partition("123", "123", 1);

        Assert.NotNull(StopCheck.OfPartition(One, healthy with { Adding = Nodes("4") }));
        Assert.NotNull(StopCheck.OfPartition(One, healthy with { Removing = Nodes("3") }));
        Assert.Null(StopCheck.OfPartition(One, Partition("234", "234", 1) with { Removing = Nodes("1") }));
    }

    [Fact]
    public void Partition_without_a_leader_is_an_obstacle() =>
        Assert.Equal("it has no leader", StopCheck.OfPartition(One, Partition("123", "23", 1) with { HasLeader = false })!.Reason);

    [Theory]
    [InlineData("123", "123", 3, null)]
    [InlineData("123", "12", 3, false)]
    [InlineData("12", "12", 3, false)]
    [InlineData("1233", "1233", 3, false)]
    [InlineData("12", "12", 2, true)]
    [InlineData("1", "1", 1, true)]
    public void Quorum_needs_a_majority_of_its_voters(string voters, string healthy, int nodeCount, bool? isByDesign) =>
        Assert.Equal(isByDesign, StopCheck.OfQuorum(One, Nodes(voters), Nodes(healthy), nodeCount)?.IsByDesign);

    [Fact]
    public async Task Single_node_may_be_stopped_only_with_downtime_and_wait_does_not_hang()
    {
        await using var node = await BrokerNode.StartAsync();
        (await RunAsync("topics create orders --partitions 1")).Ok();

        var refused = await RunAsync("cluster ok-to-stop 1 --wait --json");
        var allowed = await RunAsync("cluster ok-to-stop 1 --allow-downtime");
        var unknown = await RunAsync("cluster ok-to-stop 7");

        Assert.Equal((1, false), (refused.ExitCode, refused.Json[0].GetProperty("okToStop").GetBoolean()));
        Assert.Superset(
            new HashSet<string?> { StopCheck.Quorum, "orders-0" },
            refused.Json[0].GetProperty("obstacles").EnumerateArray().Select(each => each.GetProperty("subject").GetString()).ToHashSet());
        Assert.Equal(["node 1 may be stopped"], allowed.Ok().Lines);
        Assert.Contains("there is no node 7: the cluster has node 1", unknown.FailedWith(1).Error, StringComparison.Ordinal);

        Task<CliRun> RunAsync(string command) => CliRun.OfAsync([.. command.Split(' '), "-b", node.Bootstrap]);
    }

    [Fact]
    public async Task Deleted_partition_directory_is_reported_by_doctor_until_the_loss_is_accepted()
    {
        using var folder = new TemporaryFolder();
        var options = new BrokerNodeOptions { DataFolder = folder.Name };
        await using (var first = await BrokerNode.StartAsync(options))
        {
            (await CliRun.OfAsync("topics", "create", "orders", "--partitions", "1", "-b", first.Bootstrap)).Ok();
            (await CliRun.WithInputAsync("one\n", "produce", "orders", "-b", first.Bootstrap)).Ok();
        }

        Directory.Delete(folder["partitions", "orders-0"], recursive: true);
        await using var node = await BrokerNode.StartAsync(options);

        var doctor = await CliRun.OfAsync("doctor", "-b", node.Bootstrap);
        Assert.Equal((1, "degraded"), (doctor.ExitCode, node.Health().Status));
        Assert.Contains("orders may have lost committed records with the data of node 1", doctor.Output, StringComparison.Ordinal);
        Assert.Contains("topics elect orders --accept-loss", doctor.Output, StringComparison.Ordinal);

        var preferred = await CliRun.OfAsync("topics", "elect", "orders", "-b", node.Bootstrap);
        Assert.Contains("stays offline until the loss is accepted", preferred.FailedWith(1).Error, StringComparison.Ordinal);
        var accepted = await CliRun.OfAsync("topics", "elect", "orders", "--accept-loss", "-b", node.Bootstrap);
        Assert.Contains("which may be none: orders-0", accepted.Ok().Output, StringComparison.Ordinal);
        (await CliRun.WithInputAsync("two\n", "produce", "orders", "-b", node.Bootstrap)).Ok();
        Assert.Equal(["two"], (await CliRun.OfAsync("consume", "orders", "-b", node.Bootstrap)).Ok().Lines);
    }

    private static ReplicaSet Partition(string replicas, string inSync, int minInSync) =>
        new(new TopicPartition("orders", 0), HasLeader: true, Nodes(replicas), Nodes(inSync), minInSync);

    private static NodeId[] Nodes(string digits) => [.. digits.Select(digit => new NodeId(digit - '0'))];
}
