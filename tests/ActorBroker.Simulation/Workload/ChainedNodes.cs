using ActorBroker.Client;
using ActorBroker.Simulation.World;

namespace ActorBroker.Simulation.Workload;

/// <summary>Links are cut until four voters form a chain, and the node at one end is killed at any moment of the rerouting. The metadata
/// quorum then needs all three survivors, two of which reach each other only through a relay.</summary>
internal sealed class ChainedNodes(int seed, Trace trace) : ClusterScenario(seed, nodeCount: 4, trace)
{
    private static readonly TimeSpan KilledWithin = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RecoveryMax = TimeSpan.FromSeconds(20);

    private Node[] _chain = [];
    private TimeSpan _recovery;

    protected override string Summary =>
        $"chain {string.Join('-', _chain.Select(node => node.Id))}, waited {_recovery.TotalSeconds:0.0} s after the kill";

    protected override async Task RunAsync()
    {
        while ((await Client.Admin.DescribeQuorumAsync()).Members.Count(member => member.IsVoter) < Nodes.Length)
        {
            await World.Pause(TimeSpan.FromMilliseconds(100));
        }

        _chain = [.. Nodes.OrderBy(_ => World.Random.Next())];
        foreach (var (one, other) in new[] { (0, 2), (0, 3), (1, 3) })
        {
            Network.Cut(_chain[one].Host, _chain[other].Host);
            Network.Cut(_chain[other].Host, _chain[one].Host);
        }

        await World.Pause(World.UpTo(KilledWithin));
        _chain[0].Kill();
        var (survivors, killedAt) = (_chain[1..], World.Now);
        var ids = survivors.Select(node => node.Id).ToHashSet();
        var hasRecovered = await WithinAsync(RecoveryMax, () => survivors.All(
            node => ids.Contains(node.Metadata.Leader) && ids.SetEquals(node.Metadata.Current.OnlineNodes.Select(online => online.Id))));
        _recovery = World.Now - killedAt;
        if (!hasRecovered)
        {
            Report($"{Summary}: the survivors have no metadata leader, or do not list exactly themselves as online");
        }
    }
}
