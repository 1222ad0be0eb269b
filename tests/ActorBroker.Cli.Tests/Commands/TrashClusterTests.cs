using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;

namespace ActorBroker.Cli.Tests.Commands;

/// <summary>Restores on three nodes, after an operator has changed them.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class TrashClusterTests : IAsyncLifetime, IDisposable
{
    private readonly Support.TemporaryFolder _folder = new();
    private readonly Dictionary<int, BrokerNode> _nodes = [];

    public async Task InitializeAsync()
    {
        for (var id = 1; id <= 3; id++) await StartAsync(id);
        await SucceedAsync("topics create orders --partitions 2 --replication-factor 3");
        (await CliRun.WithInputAsync("a\n", "produce", "orders", "--partition", "0", "--bootstrap", _nodes[1].Bootstrap)).Ok();
        await SucceedAsync("topics delete orders");
    }

    public Task DisposeAsync() => Task.WhenAll(_nodes.Values.Select(node => node.StopAsync()));

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_topic_returns_with_three_replicas_while_a_node_is_drained()
    {
        await SucceedAsync("cluster drain 3");

        await SucceedAsync("trash restore orders");

        using var admin = new BrokerAdmin(_nodes[1].Bootstrap);
        Assert.All((await admin.FindTopicAsync("orders"))!.Partitions, partition => Assert.Equal(3, partition.Replicas.Length));
        Assert.Equal("a\n", (await RunAsync("consume orders")).Ok().Output);
    }

    [Fact]
    public async Task A_restore_names_the_loss_after_all_disks_were_replaced_in_turn()
    {
        for (var id = 1; id <= 3; id++)
        {
            await SucceedAsync($"cluster ok-to-stop {id} --wait");
            await _nodes[id].StopAsync();
            Directory.Delete(_folder[$"{id}"], recursive: true);
            await StartAsync(id);
        }

        await SucceedAsync("cluster ok-to-stop 1 --wait");
        var refusal = (await RunAsync("trash restore orders")).FailedWith(1).Error;

        Assert.Contains("records of partition 0 may be missing", refusal, StringComparison.Ordinal);
        Assert.Contains("node 3: its data directory is newer than the entry", refusal, StringComparison.Ordinal);
        Assert.DoesNotContain("orders", _nodes[1].Topics.Keys);
        await SucceedAsync("trash restore orders --accept-loss");
    }

    private async Task StartAsync(int id) => _nodes[id] = await BrokerNode.StartAsync(new BrokerNodeOptions
    {
        NodeId = id,
        DataFolder = _folder[$"{id}"],
        KafkaPort = _nodes.GetValueOrDefault(id)?.KafkaPort,
        Seeds = [.. _nodes.Where(other => other.Key != id).Select(other => other.Value.AkkaAddress)],
        Set = ["broker.cluster.trash-retention=1h", "broker.groups.offsets-partitions=2", "akka.loglevel=OFF"],
    });

    private async Task SucceedAsync(string command) => (await RunAsync(command)).Ok();

    private Task<CliRun> RunAsync(string command) => CliRun.OfAsync([.. command.Split(' '), "--bootstrap", _nodes[1].Bootstrap]);
}
