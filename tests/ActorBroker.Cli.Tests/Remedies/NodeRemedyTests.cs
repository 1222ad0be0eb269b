
namespace ActorBroker.Cli.Tests.Remedies;

/// <summary>Nodes that are missing, drained or set up wrongly.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class NodeRemedyTests : RemedyFixture
{
    [Fact]
    [Trait("Remedy", "node-away")]
    [Trait("Remedy", "under-replicated")]
    [Trait("Remedy", "leader-not-preferred")]
    public async Task A_node_that_is_started_again_catches_up_and_leads()
    {
        await StartAsync(nodes: 3);
        await PlaceOrdersAsync(3, 1, 2);
        await Cluster.StopAsync(3);
        await Cluster.WriteAsync("d");

        await User.ExpectAsync("node-away", "3", "cluster decommission 3");
        Assert.Matches(@"3,1,2 +(1,2|2,1)\b", await User.FollowAsync("under-replicated", "orders", "topics describe"));
        await Cluster.StartAsync(3);
        await User.FollowAsync("leader-not-preferred", "orders", "topics elect");

        Assert.Equal(3, (await PartitionAsync()).Leader.Value);
        await ExpectRecoveredAsync($"{Orders}3=d ");
    }

    [Fact]
    [Trait("Remedy", "node-away")]
    [Trait("Remedy", "two-nodes")]
    [Trait("Remedy", "too-few-nodes")]
    public async Task A_node_that_does_not_return_is_decommissioned_and_replaced()
    {
        await StartAsync(nodes: 3);
        await Cluster.StopAsync(3);

        await User.FollowAsync("node-away", "3", "cluster decommission 3");
        var (twoNodes, tooFew) =
            (await User.ExpectAsync("two-nodes", null, "cluster nodes"), await User.ExpectAsync("too-few-nodes", null, "cluster describe"));
        await Cluster.StartAsync(4);

        Assert.Contains(Cluster[4].Bootstrap, await twoNodes.RunAsync(), StringComparison.Ordinal);
        await tooFew.RunAsync();
        await ExpectRecoveredAsync();
        Assert.Equal([1, 2, 4], (await PartitionAsync()).InSync.Select(node => node.Value).Order());
    }

    [Fact]
    [Trait("Remedy", "no-metadata-leader")]
    [Trait("Remedy", "offline")]
    public async Task Starting_the_nodes_that_are_named_restores_the_quorum()
    {
        await StartAsync(nodes: 3);

        // Nodes that stop gracefully would give up their votes.
        await Task.WhenAll(Cluster[2].System.Terminate(), Cluster[3].System.Terminate());
        await Cluster.StopAsync(2);
        await Cluster.StopAsync(3);

        var noLeader = await User.ExpectAsync("no-metadata-leader", null, "doctor");
        var offline = await User.ExpectAsync("offline", "orders", "topics describe");
        Assert.All([noLeader, offline], finding => Assert.StartsWith("start nodes 2, 3", finding.Remedy, StringComparison.Ordinal));
        await offline.RunAsync();
        await Cluster.StartAsync(2);
        await Cluster.StartAsync(3);

        await ExpectRecoveredAsync();
        await noLeader.RunAsync();
    }

    [Fact]
    [Trait("Remedy", "node-draining")]
    [Trait("Remedy", "node-drained")]
    public async Task A_drain_is_undone_without_a_spare_node_and_completes_with_one()
    {
        await StartAsync(nodes: 3);
        await Cluster.SucceedAsync("cluster drain 3");
        await User.FollowAsync("node-draining", "3", "cluster drain 3 --undo");
        await User.ExpectQuietAsync();

        // The drain lasts until the new node can write the replica.
        Files.Broken = Path.Combine("4", "partitions", "orders-0");
        await Cluster.StartAsync(4);
        await Cluster.SucceedAsync("cluster drain 3");
        var draining = await User.ExpectAsync("node-draining", "3", "cluster drain 3 --wait");
        Files.Broken = null;
        await draining.RunAsync();

        Assert.Equal([1, 2, 4], (await PartitionAsync()).Replicas.Select(node => node.Value).Order());
        await User.FollowAsync("node-drained", "3", "cluster drain 3 --undo");
        await ExpectRecoveredAsync();
    }

    [Fact]
    [Trait("Remedy", "settings-differ")]
    public async Task Nodes_agree_after_a_restart_with_the_same_value()
    {
        Adjust = (node, options) => With(options, $"broker.log.retention-age={node}d");
        await StartAsync(nodes: 2);
        var finding = await User.ExpectAsync("settings-differ", null, "doctor");

        Adjust = (_, options) => With(options, "broker.log.retention-age=1d");
        await Cluster.StopAsync(2);
        await Cluster.StartAsync(2);

        await ExpectRecoveredAsync();
        await finding.RunAsync();
        Assert.Equal("86400000", await Cluster.SettingAsync("orders", "retention.ms"));
    }

    [Fact]
    [Trait("Remedy", "clock")]
    public async Task A_corrected_clock_has_expired_no_record()
    {
        var clock = new ShiftedClock();
        Adjust = (_, options) => options with { Clock = clock, ChecksClock = true };
        await StartAsync();
        clock.SetError(TimeSpan.FromDays(365));
        var finding = await User.ExpectAsync("clock", "1", "doctor");

        clock.SetError(TimeSpan.Zero);

        await ExpectRecoveredAsync();
        await finding.RunAsync();
    }

    [Trait(Tier.Name, Tier.Integration)]
    public sealed class AfterUpgrade() : RemedyFixture(isUpgraded: true)
    {
        [Fact]
        [Trait("Remedy", "upgrade-pending")]
        public async Task The_upgrade_is_finalized()
        {
            await StartAsync();

            await User.FollowAsync("upgrade-pending", null, "cluster upgrade finalize");

            await ExpectRecoveredAsync();
        }
    }
}
