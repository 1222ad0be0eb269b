using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Tests.Support;

namespace ActorBroker.Cli.Tests.Commands;

/// <summary>Restores that copy on three nodes, after an operator has changed them.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class TrashClusterTests
{
    [Theory]
    [InlineData("orders")]
    [InlineData("copy")]
    public async Task A_topic_returns_with_three_replicas_while_a_node_is_drained(string name)
    {
        await using var cluster = new TrashCluster();
        await CreateOrdersAsync(cluster);
        await cluster.SucceedAsync("topics delete orders");
        await cluster.SucceedAsync("cluster drain 3");

        await cluster.SucceedAsync($"trash restore orders --as {name}");

        Assert.All((await cluster.Admin.FindTopicAsync(name))!.Partitions, partition => Assert.Equal(3, partition.Replicas.Length));
        Assert.Equal("0=a ", await cluster.ReadAsync(name));
    }

    [Fact]
    public async Task A_restore_names_the_loss_after_all_disks_were_replaced_in_turn()
    {
        await using var cluster = new TrashCluster();
        await CreateOrdersAsync(cluster);
        await cluster.SucceedAsync("topics alter orders --config retention.ms=1 --config segment.ms=1 --yes");
        await Eventually.TrueAsync(async () => await cluster.ReadAsync("orders") == "");
        await cluster.ReplaceDisksInTurnAsync();

        var refusal = await cluster.RefusalAsync("trash restore orders --as copy");

        Assert.Contains("records of partition 0 may be missing", refusal, StringComparison.Ordinal);
        Assert.Contains("node 3: its disk was emptied or replaced since", refusal, StringComparison.Ordinal);
        Assert.DoesNotContain("copy", cluster.Node.Topics.Keys);
        await cluster.SucceedAsync("trash restore orders --as copy --accept-loss");
    }

    private static async Task CreateOrdersAsync(TrashCluster cluster)
    {
        await cluster.FoundAsync(nodes: 3);
        await cluster.SucceedAsync("topics create orders --partitions 2 --replication-factor 3");
        await cluster.WriteAsync("a");
    }
}
