using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Tests.Support;

namespace ActorBroker.Cli.Tests.Commands;

/// <summary>Undeletes after an operator has changed the nodes.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class UndeleteClusterTests : IAsyncLifetime
{
    private const string All = "0=a 1=b 2=c ";

    private readonly TrashCluster _cluster = new();

    public Task InitializeAsync() => _cluster.FoundAsync(nodes: 3);

    public Task DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task All_records_and_offsets_return_after_all_disks_were_replaced_in_turn()
    {
        var id = await _cluster.CreateOrdersAsync("--replication-factor 3");
        await _cluster.CommitAsync("billing", 2);
        await _cluster.SucceedAsync("topics delete orders");
        await _cluster.ReplaceDisksInTurnAsync();

        await _cluster.SucceedAsync("trash restore orders");

        Assert.Equal((id, All), (await _cluster.IdOfAsync("orders"), await _cluster.ReadAsync("orders")));
        Assert.Equal(2, (await _cluster.Admin.GroupOffsetsAsync("billing")).Single().Value.Offset.Value);
    }

    [Fact]
    public async Task A_scale_down_moves_the_only_replica_of_a_hidden_topic()
    {
        await _cluster.StartAsync(4);
        await HideOnNodeAsync(4);

        await _cluster.SucceedAsync("cluster scale-down 4");
        await _cluster.StopAsync(4);

        await _cluster.SucceedAsync("trash restore orders");
        Assert.Equal(All, await _cluster.ReadAsync("orders"));
    }

    [Fact]
    public async Task A_hidden_topic_is_reassigned_and_gets_more_replicas()
    {
        var hidden = await HideOnNodeAsync(3);

        await _cluster.SucceedAsync($"topics reassign {hidden} --to 2 --wait");
        Assert.Equal([2], await ReplicasAsync());
        await _cluster.SucceedAsync($"topics alter {hidden} --replication-factor 3 --wait");
        Assert.Equal([1, 2, 3], await ReplicasAsync());

        await _cluster.SucceedAsync("cluster ok-to-stop 2 --wait");
        await _cluster.StopAsync(2);
        await _cluster.SucceedAsync("trash restore orders");
        Assert.Equal(All, await _cluster.ReadAsync("orders"));

        async Task<IEnumerable<int>> ReplicasAsync() =>
            (await _cluster.Admin.FindTopicAsync(hidden))!.Partitions[0].InSync.Select(node => node.Value).Order();
    }

    [Fact]
    public async Task A_scale_down_below_the_replicas_of_a_hidden_topic_names_the_purge_that_allows_it()
    {
        await _cluster.StartAsync(4);
        await _cluster.CreateOrdersAsync("--replication-factor 4");
        await _cluster.SucceedAsync("topics delete orders");

        var refusal = await _cluster.RefusalAsync("cluster scale-down 4");

        await _cluster.SucceedAsync(Assert.Single(TrashCluster.CommandsIn(refusal)));
        await _cluster.SucceedAsync("cluster scale-down 4");
    }

    [Fact]
    public async Task A_single_replica_whose_disk_was_replaced_is_refused_until_the_loss_is_accepted()
    {
        var hidden = await HideOnNodeAsync(3);
        Assert.Contains($"trash purge {hidden}", $"{await _cluster.RunAsync("cluster ok-to-stop 3")}", StringComparison.Ordinal);
        await _cluster.ReplaceDiskAsync(3);

        await AssertRefusedAsync(hidden, "partition 0 (node 3 has lost its log)");
    }

    [Fact]
    public async Task A_single_replica_whose_node_was_decommissioned_is_refused_until_the_loss_is_accepted()
    {
        await _cluster.StartAsync(4);
        var hidden = await HideOnNodeAsync(4);
        await _cluster.StopAsync(4);
        await Eventually.TrueAsync(async () => (await _cluster.Admin.DescribeClusterAsync()).Nodes.Any(node => node.IsFenced));
        Assert.Contains("orders", await _cluster.RefusalAsync("cluster decommission 4"), StringComparison.Ordinal);
        await _cluster.SucceedAsync("cluster decommission 4 --accept-loss --wait");

        await AssertRefusedAsync(hidden, "the loss of replicas was accepted after the deletion");
    }

    private async Task<string> HideOnNodeAsync(int node)
    {
        await _cluster.CreateOrdersAsync("--replication-factor 1");
        await _cluster.SucceedAsync($"topics reassign orders --to {node} --wait");
        return await _cluster.HideOrdersAsync();
    }

    private async Task AssertRefusedAsync(string hidden, string reason)
    {
        Assert.Contains(reason, await _cluster.RefusalAsync("trash restore orders"), StringComparison.Ordinal);
        Assert.Null(await _cluster.Admin.FindTopicAsync("orders"));
        Assert.Equal([hidden], await _cluster.EntriesAsync());

        Assert.Contains(reason, (await _cluster.SucceedAsync("trash restore orders --accept-loss")).Error, StringComparison.Ordinal);
        Assert.NotNull(await _cluster.Admin.FindTopicAsync("orders"));
    }
}
