using System.Runtime.CompilerServices;
using ActorBroker.Tests.Support;
using Akka.Actor;

namespace ActorBroker.Tests;

/// <summary>Runs alone: the metrics listener of another test would keep the node alive.</summary>
[CollectionDefinition(nameof(NodeCollectionTests), DisableParallelization = true)]
[Collection(nameof(NodeCollectionTests))]
public sealed class NodeCollectionTests
{
    [Fact]
    public async Task A_stopped_node_that_has_resolved_remote_paths_can_be_collected()
    {
        var system = await RunAndStopAsync();

        await Eventually.TrueAsync(() =>
        {
            GC.Collect();
            return !system.IsAlive;
        });
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static async Task<WeakReference> RunAndStopAsync()
    {
        await using var node = await BrokerNode.StartAsync();
        await Task.Run(() => ((ExtendedActorSystem)node.System).Provider.ResolveActorRef($"{node.AkkaAddress}/user/broker"));
        return new WeakReference(node.System);
    }
}
