using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.Simulation.World;
using ActorBroker.Storage;

namespace ActorBroker.Simulation.Workload;

/// <summary>No reassignment harms a node: it starts only if its replica fits, and no node refuses producers or purges a deleted topic.
/// It reads the disks themselves, and not what the nodes report.</summary>
/// <param name="bytesOf">The records that a partition is known to have.</param>
internal sealed class SpaceChecker(VirtualWorld world, Node[] nodes, Func<ClusterImage> image, Func<TopicPartition, long> bytesOf)
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(20);

    /// <summary>The longest time until the metadata leader knows of a change that a node has not made itself.</summary>
    private static readonly TimeSpan ReportDelay = TimeSpan.FromSeconds(12);

    private readonly HashSet<long> _moves = [];
    private readonly HashSet<Guid> _deleted = [];
    private readonly long[] _roomBefore = new long[nodes.Length];
    private TimeSpan _uninformedUntil;

    public SortedSet<string> Problems { get; } = new(StringComparer.Ordinal);

    public int Moves => _moves.Count;

    /// <summary>The bytes that a node can take before it purges its trash.</summary>
    public static long RoomOf(Node node) =>
        node.Disk.MeasureDisk("/").Usable - node.Settings.Space.EvictionMarkOf(node.Disk.Size);

    /// <summary>Another program takes space.</summary>
    public void LeaveRoom(Node node, long bytes)
    {
        node.Disk.BytesMax = node.Disk.BytesUsed + node.Settings.Space.EvictionMarkOf(node.Disk.Size) + bytes;
        OnSpaceTaken();
    }

    /// <summary>For a while, a move may start on an outdated report. It must still do no harm.</summary>
    public void OnSpaceTaken() => _uninformedUntil = world.Now + ReportDelay;

    public async Task WatchAsync()
    {
        while (true)
        {
            CheckMoves(image());
            CheckTrash(image());
            foreach (var node in nodes.Where(node => node.Machine is not null))
            {
                _roomBefore[node.Id.Value - 1] = RoomOf(node);
                if (NodeStorage.Of(node.Machine!.System).Space.Shortage is not null) Problems.Add($"node {node.Id} refused producers");
            }

            await world.Pause(Poll);
        }
    }

    private void CheckMoves(ClusterImage now)
    {
        var started = from topic in now.Topics.Values
                      from partition in topic.Partitions
                      where partition.Move is { HasTarget: true } move && _moves.Add(move.Number)
                      select (partition.Move!.To, Bytes: bytesOf(new(topic.Name, partition.Number)));
        foreach (var (node, bytes) in started.AggregateBy(each => each.To, 0L, (sum, each) => sum + each.Bytes))
        {
            if (bytes > 0 && bytes > _roomBefore[node.Value - 1] && world.Now >= _uninformedUntil)
            {
                Problems.Add($"moves of {bytes} bytes began to node {node}, which had room for {_roomBefore[node.Value - 1]}");
            }
        }
    }

    private void CheckTrash(ClusterImage now)
    {
        _deleted.UnionWith(now.HiddenTopics.Select(topic => topic.Id));
        if (!_deleted.All(now.IsHidden)) Problems.Add("a deleted topic was purged early");
    }
}
