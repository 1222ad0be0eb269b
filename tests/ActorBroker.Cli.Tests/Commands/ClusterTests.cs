using ActorBroker.Cli.Tests.Support;
using ActorBroker.Kafka;

namespace ActorBroker.Cli.Tests.Commands;

public sealed class ClusterTests
{
    [Fact]
    public async Task Nodes_are_listed_with_their_state_and_what_they_lead()
    {
        await using var cluster = Orders();
        cluster.Draining.Add(2);

        var lines = (await cluster.RunAsync("cluster nodes")).Ok().Lines;
        var json = (await cluster.RunAsync("cluster nodes --json")).Ok().Json;

        Assert.Equal(["NODE", "ADDRESS", "RACK", "STATUS", "LEADS"], Words(lines[0]));
        Assert.Equal(["1", cluster.Bootstrap, "-", "online", "1"], Words(lines[1]));
        Assert.Equal(["2", "host-2:9092", "r2", "draining", "2"], Words(lines[2]));
        Assert.Equal(["3", "host-3:9093", "-", "offline", "0"], Words(lines[3]));
        Assert.Equal(["1 online 1", "2 draining 2", "3 offline 0"], json.Select(node =>
            $"{node.GetProperty("node")} {node.GetProperty("status")} {node.GetProperty("leads")}"));
    }

    [Theory]
    [InlineData("cluster nodes")]
    [InlineData("cluster describe")]
    public async Task Without_a_quorum_the_cluster_is_shown_with_a_staleness_warning(string command)
    {
        await using var cluster = Orders();
        Assert.Empty((await cluster.RunAsync(command)).Ok().Error);

        cluster.HasMajority = false;

        Assert.StartsWith("warning: no metadata leader", (await cluster.RunAsync(command)).Ok().Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_majority_that_is_lost_while_the_cluster_is_described_is_not_shown()
    {
        await using var cluster = Orders();
        cluster.LosesMajority = true;

        var run = (await cluster.RunAsync("cluster describe --timeout 3")).Ok();

        Assert.Equal("cluster fake: 3 nodes, no metadata leader", run.Lines[0]);
        Assert.Contains("\nstart the nodes that are down", run.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("--accept-loss", run.Output, StringComparison.Ordinal);
        Assert.StartsWith("warning: no metadata leader", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Describe_shows_the_quorum_offline_partitions_and_reassignments()
    {
        await using var cluster = Orders();
        cluster.Reassignments[("orders", 1)] = 1;
        cluster.Lagging[("orders", 0)] = 2;

        var text = (await cluster.RunAsync("cluster describe")).Ok().Output;

        Assert.StartsWith(
            "cluster fake: 3 nodes, metadata leader 1\n2 topics, 4 partitions: 1 offline, 1 under-replicated, 1 moving\n", text,
            StringComparison.Ordinal);
        Assert.Contains("metadata log: epoch 7, committed before 41\n", text, StringComparison.Ordinal);
        Assert.Contains(
            "   1  leader         42    0\n   2  voter          40    2\n   3  observer       12   30\n", text, StringComparison.Ordinal);
        Assert.Contains("\norders-2                  3\n", text, StringComparison.Ordinal);
        Assert.Contains("\norders-0                         1  1,2             1\n", text, StringComparison.Ordinal);
        Assert.Contains("\norders-1             2   1\n", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Describe_gives_the_operator_advice()
    {
        await using var cluster = Orders();
        cluster.Replicated[("orders", 0)] = [1, 2];
        cluster.Reassignments[("orders", 0)] = -1;

        var text = (await cluster.RunAsync("cluster describe")).Ok().Output;
        var json = (await cluster.RunAsync("cluster describe --json")).Ok().Json.Single();

        Assert.Contains(
            " 0 moving\n1 partition cannot reach the replication factor with the available nodes: start another node\n3 partitions with "
                + "one replica: offline while its node is down\n", text, StringComparison.Ordinal);
        Assert.Contains(
            $"\nstart node 3; if one does not come back, `actorbroker cluster decommission 3 --bootstrap {cluster.Bootstrap}` reassigns "
            + "its replicas, and discards data only with --accept-loss\n", text, StringComparison.Ordinal);
        Assert.Equal(
            (1, 3, 0),
            (json.GetProperty("lackingNodes").GetArrayLength(), json.GetProperty("singleReplicas").GetInt32(),
                json.GetProperty("moves").GetArrayLength()));
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    [Trait(Tier.Name, Tier.Gate)]
    public async Task Topic_is_described_when_a_partition_does_not_respond()
    {
        await using var cluster = new FakeCluster
        {
            Partitions = { [("orders", 0)] = 1, [("orders", 1)] = 1, [("orders", 2)] = 3 },
            Silent = { ("orders", 1) },
            Records = ([], 5),
        };

        var run = (await cluster.RunAsync("topics describe orders")).Ok();

        Assert.Contains("5 offsets in use (and 2 partitions that did not respond)", run.Lines[0], StringComparison.Ordinal);
        Assert.StartsWith("warning: some leaders do not respond", run.Error, StringComparison.Ordinal);
        Assert.Equal(["0", "1", "4", "0", "5", "1", "1", "-"], Words(run.Lines[2]));
        Assert.Equal(["1", "1", "4", "-", "-", "1", "1", "-"], Words(run.Lines[3]));
    }

    [Fact]
    public async Task Accepted_data_loss_is_reported()
    {
        await using var cluster = Orders();
        var run = (await cluster.RunAsync("topics elect --accept-loss")).FailedWith(1);
        Assert.Equal("1 partition continues from one surviving replica, which may lack the latest records: orders-0\n", run.Output);
        Assert.Contains("orders-2 has no new leader", run.Error, StringComparison.Ordinal);

        cluster.Loss = "1 partition restarts empty (orders-2)";
        Assert.Equal(
            "removing node 3; without it, 1 partition restarts empty (orders-2)\n",
            (await cluster.RunAsync("cluster decommission 3 --accept-loss")).Ok().Output);
    }

    [Fact]
    public async Task The_description_is_one_object_for_scripts()
    {
        await using var cluster = Orders();
        cluster.Reassignments[("orders", 1)] = 1;
        cluster.Lagging[("orders", 0)] = 2;

        var json = (await cluster.RunAsync("cluster describe --json")).Ok().Json.Single();

        Assert.Equal(("fake", 1, 2, 4), (
            json.GetProperty("clusterId").GetString(), json.GetProperty("controller").GetInt32(), json.GetProperty("topics").GetInt32(),
                json.GetProperty("partitions").GetInt32()));
        Assert.Equal(
            ["1 0", "2 2"],
            json.GetProperty("voters").EnumerateArray().Select(voter => $"{voter.GetProperty("node")} {voter.GetProperty("lag")}"));
        Assert.Equal(30, json.GetProperty("observers")[0].GetProperty("lag").GetInt64());
        Assert.Equal(2, json.GetProperty("offline")[0].GetProperty("partition").GetInt32());
        Assert.Equal("[1,2]", json.GetProperty("underReplicated").EnumerateArray().Single().GetProperty("replicas").ToString());
        Assert.Equal(1, json.GetProperty("moves")[0].GetProperty("to")[0].GetInt32());
        Assert.Equal(3, json.GetProperty("brokers").GetArrayLength());
    }

    [Fact]
    public async Task Broker_without_quorum_reassignment_and_cluster_APIs_is_still_described()
    {
        await using var cluster = Orders();
        cluster.Missing.UnionWith(
            [ApiKey.DescribeQuorum, ApiKey.ListPartitionReassignments, ApiKey.AlterPartitionReassignments, ApiKey.DescribeCluster,
                ApiKey.DescribeConfigs]);

        Assert.StartsWith("cluster fake: 2 nodes", (await cluster.RunAsync("cluster describe")).Ok().Output, StringComparison.Ordinal);
        Assert.Contains(
            "does not support partition reassignment", (await cluster.RunAsync("topics reassign orders --to 1")).FailedWith(1).Error,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_image_has_everything()
    {
        await using var cluster = Orders();
        cluster.Reassignments[("orders", 0)] = 2;

        var text = (await cluster.RunAsync("cluster image")).Ok().Output;
        var json = (await cluster.RunAsync("cluster image --json")).Ok().Json.Single();

        Assert.Contains("retention.ms=5", text, StringComparison.Ordinal);
        Assert.Contains(text.Split('\n'), line => Words(line).SequenceEqual(["orders-0", "1", "4", "1", "1", "2"]));
        Assert.DoesNotContain("segment.bytes", text, StringComparison.Ordinal);
        var orders = json.GetProperty("topics")[0];
        Assert.Equal("5", orders.GetProperty("configs").GetProperty("retention.ms").GetString());
        Assert.Equal(
            ["1", "2", "-1"],
            orders.GetProperty("partitions").EnumerateArray().Select(partition => partition.GetProperty("leader").ToString()));
        Assert.Equal("[2]", orders.GetProperty("partitions")[0].GetProperty("movesTo").ToString());
        Assert.Equal("offline", json.GetProperty("nodes")[2].GetProperty("status").GetString());
    }

    [Fact]
    public async Task Node_is_drained_and_returned_to_service()
    {
        await using var cluster = Orders();
        Assert.Equal("draining node 1\n", (await cluster.RunAsync("cluster drain 1")).Ok().Output);
        Assert.Contains(1, cluster.Draining);
        Assert.Equal("node 1 is back in service\n", (await cluster.RunAsync("cluster drain 1 --undo")).Ok().Output);
        Assert.Empty(cluster.Draining);
    }

    [Fact]
    public async Task Draining_can_wait_until_the_node_is_empty()
    {
        await using var cluster = Orders();
        Assert.Equal("drained node 2: it holds no partition\n", (await cluster.RunAsync("cluster drain 2 --wait")).Ok().Output);
        Assert.DoesNotContain(2, cluster.Partitions.Values);
    }

    [Fact]
    public async Task Scaling_down_empties_all_nodes_from_the_given_ID()
    {
        await using var cluster = Orders();
        Assert.Equal("drained 2 nodes, now safe to stop: 2, 3\n", (await cluster.RunAsync("cluster scale-down 2")).Ok().Output);
        Assert.All(cluster.Partitions.Values, node => Assert.Equal(1, node));
    }

    [Fact]
    public async Task Scaling_down_by_no_node_or_by_all_drains_nothing()
    {
        await using var cluster = Orders();
        Assert.Equal("no node has an ID of 4 or above\n", (await cluster.RunAsync("cluster scale-down 4")).Ok().Output);
        var refused = (await cluster.RunAsync("cluster scale-down 1")).FailedWith(1);
        Assert.Contains("no node in service would stay", refused.Error, StringComparison.Ordinal);
        Assert.Empty(cluster.Draining);
    }

    [Fact]
    public async Task A_drain_that_is_refused_says_why()
    {
        await using var cluster = Orders();
        cluster.Refusal = (ErrorCode.InvalidRequest, "there is no other node");
        Assert.Contains(
            "could not drain node 2: there is no other node", (await cluster.RunAsync("cluster drain 2")).FailedWith(1).Error,
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("cluster decommission 3 --wait", "removed node 3\n", false)]
    [InlineData("cluster decommission 3 --accept-loss", "removing node 3\n", true)]
    public async Task A_node_that_does_not_come_back_is_removed(string line, string expected, bool mayLoseData)
    {
        await using var cluster = Orders();
        Assert.Equal(expected, (await cluster.RunAsync(line)).Ok().Output);
        Assert.Equal(mayLoseData, cluster.Removed[3]);
    }

    [Fact]
    public async Task Decommission_that_would_lose_data_is_refused_with_the_loss()
    {
        await using var cluster = Orders();
        cluster.Refusal = (ErrorCode.InvalidRequest, "Without node 3, 1 partition restarts empty (orders-2)");
        Assert.Contains(
            "could not remove node 3: Without node 3, 1 partition restarts empty",
            (await cluster.RunAsync("cluster decommission 3")).FailedWith(1).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Preferred_leaders_are_elected_and_those_that_cannot_be_are_named()
    {
        await using var cluster = Orders();
        Assert.Contains(
            "orders-2 has no new leader: node 3 is offline", (await cluster.RunAsync("topics elect")).FailedWith(1).Error,
            StringComparison.Ordinal);
        cluster.Partitions[("orders", 2)] = 2;
        Assert.Equal("elected: orders-0\n", (await cluster.RunAsync("topics elect orders")).Ok().Output);
        cluster.Partitions[("orders", 0)] = 2;
        Assert.Equal("all have their leaders\n", (await cluster.RunAsync("topics elect orders")).Ok().Output);
    }

    [Fact]
    public async Task Reassigning_a_topic_skips_partitions_that_are_already_in_place()
    {
        await using var cluster = Orders();
        Assert.Equal("moving to node 1: orders-1, orders-2\n", (await cluster.RunAsync("topics reassign orders --to 1")).Ok().Output);
        Assert.Equal([("orders", 1), ("orders", 2)], cluster.Reassignments.Keys.Order());
    }

    [Fact]
    public async Task Reassignment_of_one_partition_can_be_awaited()
    {
        await using var cluster = Orders();
        Assert.Equal("moved to node 2: orders-0\n", (await cluster.RunAsync("topics reassign orders-0 --to 2 --wait")).Ok().Output);
        Assert.Equal(2, cluster.Partitions[("orders", 0)]);
        Assert.Equal("all of it is on node 2 already\n", (await cluster.RunAsync("topics reassign orders-0 --to 2 --wait")).Ok().Output);
    }

    [Fact]
    public async Task Replication_factor_changes_and_a_reassignment_must_name_all_replicas()
    {
        await using var cluster = Orders();
        Assert.Equal(
            "changed topic orders: replication factor 2\n",
            (await cluster.RunAsync("topics alter orders --replication-factor 2 --wait")).Ok().Output);
        Assert.Equal([[-1, -1], [-1, -1], [-1, -1]], cluster.Replicated.Values);

        Assert.Contains(
            "orders-0 has 2 replicas, and --to names 1 node", (await cluster.RunAsync("topics reassign orders --to 1")).FailedWith(1).Error,
            StringComparison.Ordinal);
        Assert.Equal("moved to nodes 2, 1: orders-0\n", (await cluster.RunAsync("topics reassign orders-0 --to 2,1 --wait")).Ok().Output);
        Assert.Equal([2, 1], cluster.Replicated[("orders", 0)]);
        Assert.Contains(
            "--to 1,x is not a node ID", (await cluster.RunAsync("topics reassign orders --to 1,x")).FailedWith(2).Error,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Drained_node_keeps_partitions_that_all_other_nodes_have()
    {
        await using var cluster = new FakeCluster { Partitions = { [("orders", 0)] = 2 }, Replicated = { [("orders", 0)] = [2, 1] } };
        Assert.Equal(
            "drained node 2: it leads nothing, and keeps 1 partition that every other node has as well\n",
            (await cluster.RunAsync("cluster drain 2 --wait")).Ok().Output);
    }

    [Fact]
    public async Task Topic_name_takes_precedence_over_a_partition_name()
    {
        await using var cluster = Orders();
        var json = (await cluster.RunAsync("topics reassign orders-1 --to 1 --json")).Ok().Json.Single();
        Assert.Equal(
            ("orders-1", "[0]", 1),
            (json.GetProperty("topic").GetString(), json.GetProperty("partitions").ToString(), json.GetProperty("to").GetInt32()));
    }

    [Fact]
    public async Task A_partition_can_be_named_where_a_topic_is_called_like_it()
    {
        await using var cluster = Orders();
        Assert.Equal(
            "all of it is on node 2 already; for partition 1 of topic orders say `orders --partition 1`\n",
            (await cluster.RunAsync("topics reassign orders-1 --to 2")).Ok().Output);
        Assert.Equal("moving to node 3: orders-1\n", (await cluster.RunAsync("topics reassign orders --partition 1 --to 3")).Ok().Output);
        Assert.Equal([("orders", 1)], cluster.Reassignments.Keys);
        Assert.Equal(
            "returned to automatic placement: orders-1\n",
            (await cluster.RunAsync("topics reassign orders --partition 1 --cancel")).Ok().Output);
        Assert.Contains(
            "'orders-1' has no partition 1: it has 1",
            (await cluster.RunAsync("topics reassign orders-1 --partition 1 --to 1")).FailedWith(1).Error, StringComparison.Ordinal);
        Assert.Contains(
            "topic 'orders-2' does not exist",
            (await cluster.RunAsync("topics reassign orders-2 --partition 1 --to 1")).FailedWith(1).Error,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Cancelled_reassignment_is_not_reported_as_complete()
    {
        await using var cluster = Orders();
        cluster.LosesReassignments = true;
        Assert.Contains(
            "not moved to node 2: orders-0", (await cluster.RunAsync("topics reassign orders-0 --to 2 --wait")).FailedWith(1).Error,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Reassignments_are_cancelled()
    {
        await using var cluster = Orders();
        cluster.Reassignments[("orders", 2)] = 1;
        Assert.Equal(
            "returned to automatic placement: orders-2\n", (await cluster.RunAsync("topics reassign orders --cancel")).Ok().Output);
        Assert.Empty(cluster.Reassignments);
        Assert.Contains(
            "topic 'orders' has no reassignment in progress",
            (await cluster.RunAsync("topics reassign orders --cancel")).FailedWith(1).Error,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Invalid_reassignment_is_reported()
    {
        await using var cluster = Orders();
        Assert.Contains(
            "topic 'nowhere' does not exist", (await cluster.RunAsync("topics reassign nowhere --to 1")).FailedWith(1).Error,
            StringComparison.Ordinal);
        Assert.Contains(
            "'nowhere-3' does not exist", (await cluster.RunAsync("topics reassign nowhere-3 --to 1")).FailedWith(1).Error,
            StringComparison.Ordinal);
        Assert.Contains(
            "'orders' has no partition 9", (await cluster.RunAsync("topics reassign orders-9 --to 1")).FailedWith(1).Error,
            StringComparison.Ordinal);
        cluster.Refusal = (ErrorCode.InvalidReplicaAssignment, "there is no node 7");
        Assert.Contains(
            "orders-0 was not started, nor that of orders-1, orders-2: there is no node 7",
            (await cluster.RunAsync("topics reassign orders --to 7")).FailedWith(1).Error, StringComparison.Ordinal);
    }

    private static FakeCluster Orders() =>
        new() { Partitions = { [("orders", 0)] = 1, [("orders", 1)] = 2, [("orders", 2)] = 3, [("orders-1", 0)] = 2 } };

    private static string[] Words(string line) => line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
}
