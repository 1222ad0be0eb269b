using ActorBroker.Messages;
using ActorBroker.Simulation.World;
using ActorBroker.Storage;

namespace ActorBroker.Simulation.Workload;

/// <summary>The faults that take a node's data: a power cut without flushes, shortened logs, a deleted folder, lost hard states, or a new
/// disk. The first loss happens at any time. A simulated operator causes each further loss, as soon as the ISRs show that the cluster has
/// recovered.</summary>
/// <param name="countVotes">Returns the number of metadata voters, or 0 if it is unknown.</param>
/// <param name="remove">Decommissions a node, and gives up if the cluster does not respond.</param>
internal sealed class DataLosses(
    VirtualWorld world, IReadOnlyList<Node> nodes, Faults faults, Func<Task<int>> countVotes, Func<NodeId, Task> remove)
{
    private static readonly TimeSpan SignalWait = TimeSpan.FromSeconds(20), Reaction = TimeSpan.FromMilliseconds(20);

    /// <summary>After this time, the ISRs show a node's failure.</summary>
    private static readonly TimeSpan DetectionTime = TimeSpan.FromSeconds(10);

    private TimeSpan? _lostAt;

    /// <summary>Whether a node has lost data that is not rebuilt yet. A failed flush may lose records too, and with two of three replicas
    /// in doubt only an operator can elect a leader. So no flush is made to fail while this is true, unless records are flushed
    /// before they are acknowledged.</summary>
    public bool IsRebuilding => !IsRecoveredFrom(_lostAt);

    /// <summary>Records are flushed before they are acknowledged.</summary>
    public required bool IsFlushed { get; init; }

    /// <summary>Whether a node may lose a folder or its disk, which requires three replicas of every partition. With only two, the survivor
    /// is no majority and cannot replace the lost replica.</summary>
    public required bool MayLoseFolder { get; init; }

    /// <summary>Whether an operator may follow the first loss with more.</summary>
    public required bool HasOperator { get; init; }

    /// <summary>No other fault may begin while a new machine waits to join.</summary>
    public Task Replacing { get; private set; } = Task.CompletedTask;

    public async Task LoseAsync(Node node)
    {
        await LoseOneAsync(node);
        for (var steps = HasOperator ? world.Random.Next(nodes.Count) : 0; steps > 0 && await AwaitFullIsrsAsync(); steps--)
        {
            node = nodes[node.Id.Value % nodes.Count];
            world.Coverage.Reach(RareState.OperatorStep);
            world.AddTrace("fault", $"the operator goes on with {node.Host}");
            await LoseOneAsync(node);
        }
    }

    private async Task LoseOneAsync(Node node)
    {
        if (!IsFlushed && !nodes.All(other => other == node || IsRecoveredFrom(other.FlushFailedAt)))
        {
            return;
        }

        _lostAt = TimeSpan.MaxValue;
        await ((MayLoseFolder ? world.Random.Next(HasOperator ? 6 : 4) : 0) switch
        {
            0 => faults.CutPowerAsync(node),
            1 => DeleteFolderAsync(node),
            2 => ShortenLogsAsync(node),
            3 or 4 => ReplaceAsync(node, keepsDisk: false),
            _ => ReplaceAsync(node, keepsDisk: true),
        });
        _lostAt = world.Now;
    }

    private bool IsRecoveredFrom(TimeSpan? faultAt) =>
        faultAt is not { } at || (at < world.Now - DetectionTime && nodes.All(node => node.Machine is not null && HasFullIsrs(node)));

    private Task ShortenLogsAsync(Node node)
    {
        node.Kill();
        world.AddTrace("fault", $"{node.Host} loses the ends of its logs");
        DiskDamage.ShortenLogs(node, world.Random);
        return faults.RestartAsync(node);
    }

    private async Task DeleteFolderAsync(Node node)
    {
        node.Kill();
        if (node.Folders is { Count: > 0 } folders)
        {
            node.Disk.DeleteFolder(Path.Combine(Node.PartitionsFolder, folders[world.Random.Next(folders.Count)]));
            node.Disk.FlushFolder(Node.PartitionsFolder);
        }

        await faults.RestartAsync(node);
    }

    /// <summary>Destroys a node's stored Raft vote, by replacing its disk or damaging its hard states. Does nothing if only two voters
    /// remain, as after two nodes stopped together: both are needed then, and only the operator could recover. The same holds while another
    /// voter may have lost metadata in a power cut.</summary>
    /// <param name="keepsDisk">Only its hard states are lost.</param>
    private async Task ReplaceAsync(Node node, bool keepsDisk)
    {
        if (await countVotes() < 3 || node.IsKeptDown || nodes.Any(other => other != node && other.MayLackMetadata)
            || (keepsDisk && HasUncreatedPeer(node)))
        {
            return;
        }

        node.Kill();
        node.IsKeptDown = true;
        world.AddTrace("fault", $"{node.Host} loses its {(keepsDisk ? "hard states" : "disk")}");
        if (keepsDisk)
        {
            DiskDamage.LoseHardState(node, world.Random);
        }
        else
        {
            node.Replace();
        }

        await (Replacing = JoinAsync(node, isRemoved: !keepsDisk && world.Random.Next(2) == 0));
    }

    /// <summary>Whether another node has yet to create its replica of one of this node's partitions. That replica will not know that it
    /// never had records, so it counts as a second loss.</summary>
    private bool HasUncreatedPeer(Node node) => node.Metadata.Current.Topics.Values.Any(topic => topic.Partitions.Any(partition =>
        PartitionFolder.NameOf(new TopicPartition(topic.Name, partition.Number)) is var folder && node.Folders.Contains(folder)
        && nodes.Any(other => partition.Replicas.Contains(other.Id) && !other.Folders.Contains(folder))));

    /// <summary>Starts a new machine once the others run. Alone, it would form a separate cluster.</summary>
    private async Task JoinAsync(Node node, bool isRemoved)
    {
        await (isRemoved ? remove(node.Id) : Task.CompletedTask);
        while (faults.ActiveCount > 1 || nodes.Any(other => other != node && other.Machine is null))
        {
            await world.Pause(TimeSpan.FromSeconds(1));
        }

        node.IsKeptDown = false;
        node.Start();
        await Task.WhenAny(node.ReadyAsync(), world.Pause(TimeSpan.FromMinutes(1)));
    }

    private async Task<bool> AwaitFullIsrsAsync()
    {
        for (var end = world.Now + SignalWait; world.Now < end; await world.Pause(Reaction))
        {
            if (nodes.All(node => node.Machine is not null && HasFullIsrs(node)))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>After a decommission, a partition has a full ISR of two until its third replica is added.</summary>
    private bool HasFullIsrs(Node node) => node.Metadata.Current is { Version: > 0 } image
        && image.Topics.Values.SelectMany(topic => topic.Partitions).All(partition =>
            image.LeaderOf(partition) != NodeId.None && (!MayLoseFolder || partition is { IsReassigning: false, Replicas.Length: >= 3 })
            && partition.Replicas.All(replica => image.IsInSync(partition, replica)));
}
