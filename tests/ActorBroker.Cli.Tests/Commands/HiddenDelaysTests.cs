using ActorBroker.Cli.Tests.Remedies;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Tests.Support;

namespace ActorBroker.Cli.Tests.Commands;

/// <summary>A deleted topic with a pending delayed record. The tests look at its routes, because a read would activate it.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class HiddenDelaysTests : IAsyncLifetime
{
    private readonly ShiftedClock _clock = new();
    private readonly TrashCluster _cluster;

    public HiddenDelaysTests() => _cluster = new() { Options = new() { Clock = _clock } };

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _cluster.DisposeAsync();

    [Theory]
    [InlineData(1, false)]
    [InlineData(1, true)]
    [InlineData(3, false)]
    [InlineData(3, true)]
    public async Task It_is_passivated_and_the_undelete_delivers_the_record_once(int nodes, bool restarts)
    {
        await _cluster.FoundAsync(nodes);
        await _cluster.SucceedAsync("cluster upgrade finalize");
        await _cluster.SucceedAsync($"topics create orders --partitions 1 --replication-factor {nodes}");
        await _cluster.ProduceAsync("orders --header deliver-after=10m", ["due"]);
        var hidden = await _cluster.HideOrdersAsync();
        await AwaitAllAsync(nodes, hidden, route => route.IsPassivated);
        var end = RouteOn(1, hidden)!.Metrics.End;
        for (var id = 1; restarts && id <= nodes; id++)
        {
            await _cluster.StopAsync(id);
            await _cluster.StartAsync(id);
            await AwaitAllAsync(nodes, hidden, route => route.IsPassivated);
        }

        _clock.SetError(TimeSpan.FromMinutes(11));
        await _cluster.SucceedAsync("trash restore orders");

        await AwaitAllAsync(nodes, "orders", route => route.Metrics.HighWatermark > end);
        Assert.Equal(["due"], (await _cluster.SucceedAsync("consume orders")).Lines);
    }

    private PartitionRef? RouteOn(int node, string topic) =>
        _cluster[node].Services.Partitions.FindAny(new TopicPartition(topic, 0))?.Actor as PartitionRef;

    private Task AwaitAllAsync(int nodes, string topic, Func<PartitionRef, bool> isWanted) =>
        Eventually.TrueAsync(() => Enumerable.Range(1, nodes).All(node => RouteOn(node, topic) is { } route && isWanted(route)));
}
