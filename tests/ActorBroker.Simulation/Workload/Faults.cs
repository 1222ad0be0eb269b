using ActorBroker.Messages;
using ActorBroker.Simulation.Network;
using ActorBroker.Simulation.World;
using ActorBroker.Testing;

namespace ActorBroker.Simulation.Workload;

/// <summary>Injects the faults of a run: one after another, or two at a time if the cluster has several nodes.</summary>
/// <param name="isFlushed">Records are flushed before they are acknowledged: a power cut loses none, however many nodes it hits.</param>
/// <param name="mayLoseFolder">Whether every partition has three replicas. With two, replacing one needs both.</param>
/// <param name="countVotes">Returns the number of metadata voters, or 0 if it is unknown.</param>
/// <param name="remove">Decommissions a node, and gives up if the cluster does not respond.</param>
internal sealed class Faults(VirtualWorld world, VirtualNetwork network, IReadOnlyList<Node> nodes, bool isFlushed, bool mayLoseFolder,
    Func<Task<int>> countVotes, Func<NodeId, Task> remove)
{
    private const int DiskBytes = 1 << 30;
    private static readonly TimeSpan BetweenMax = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan LengthMax = TimeSpan.FromSeconds(4);

    /// <summary>Only one replica may lose its data, because a second might hold the last copy.</summary>
    private bool _mayLoseReplica = nodes.Count > 1;
    private int _underWay;
    private Task _replacing = Task.CompletedTask;

    public int Count { get; private set; }

    /// <summary>Injects faults for this long. All are healed on return.</summary>
    public async Task InjectAsync(TimeSpan length)
    {
        var end = world.Now + length;
        await Task.WhenAll(Enumerable.Range(0, Math.Min(nodes.Count, 2)).Select(_ => HappenUntilAsync(end)));
        foreach (var node in nodes)
        {
            node.Start();
        }
    }

    private async Task HappenUntilAsync(TimeSpan end)
    {
        for (; world.Now < end; Count++)
        {
            await world.Pause(world.UpTo(BetweenMax));
            await _replacing;
            var node = nodes[world.Random.Next(nodes.Count)];
            var fault = Choose();
            world.Note("fault", $"{fault.Method.Name} {node.Host}");
            _underWay++;
            await fault(node);
            _underWay--;
        }
    }

    private Func<Node, Task> Choose()
    {
        List<Func<Node, Task>> all =
            [KillAsync, KillAsync, StopAsync, DeafAsync, MuteAsync, CutOffAsync, SlowDiskAsync, FullDiskAsync, PauseAsync];
        if (nodes.Count > 1)
        {
            all.AddRange([KillAllAsync, CutLinkAsync, CutWayAsync]);
        }

        if (isFlushed)
        {
            all.AddRange([CutPowerAsync, CutPowerAsync, CutPowerOfAllAsync]);
        }

        if (_mayLoseReplica)
        {
            all.AddRange([LoseReplicasAsync, LoseReplicasAsync]);
            if (mayLoseFolder && nodes.Count >= 3)
            {
                all.Add(ReplaceAsync);
            }
        }

        return all[world.Random.Next(all.Count)];
    }

    private async Task KillAsync(Node node)
    {
        node.Kill();
        await RestartAsync(node);
    }

    private Task KillAllAsync(Node node) => Task.WhenAll(nodes.Select(KillAsync));

    private async Task CutPowerAsync(Node node)
    {
        node.CutPower((CrashKind)world.Random.Next((int)CrashKind.LoseUnflushed, (int)CrashKind.LoseSectors + 1));
        await RestartAsync(node);
    }

    private Task CutPowerOfAllAsync(Node node) => Task.WhenAll(nodes.Select(CutPowerAsync));

    /// <summary>Loses replicas by a power cut or a deleted folder.</summary>
    private async Task LoseReplicasAsync(Node node)
    {
        _mayLoseReplica = false;
        if (!mayLoseFolder || nodes.Count < 3 || world.Random.Next(2) == 0)
        {
            await CutPowerAsync(node);
            return;
        }

        node.Kill();
        if (node.Folders is { Count: > 0 } folders)
        {
            node.Disk.DeleteFolder(Path.Combine(Node.PartitionsFolder, folders[world.Random.Next(folders.Count)]));
            node.Disk.FlushFolder(Node.PartitionsFolder);
        }

        await RestartAsync(node);
    }

    /// <summary>Replaces a node, unless only two voters remain, as after two nodes stopped together. Both are needed then, and only the
    /// operator could recover.</summary>
    private async Task ReplaceAsync(Node node)
    {
        _mayLoseReplica = false;
        if (await countVotes() < 3)
        {
            return;
        }

        node.Replace();
        if (world.Random.Next(2) == 0)
        {
            await remove(node.Id);
        }

        _replacing = JoinAsync(node);
        await _replacing;
    }

    /// <summary>Starts a new machine once the others run. Alone, it would form a separate cluster.</summary>
    private async Task JoinAsync(Node node)
    {
        while (_underWay > 1 || nodes.Any(other => other != node && other.Machine is null))
        {
            await world.Pause(LengthMax);
        }

        node.IsAwaited = false;
        node.Start();
        await Task.WhenAny(node.ReadyAsync(), world.Pause(TimeSpan.FromMinutes(1)));
    }

    private async Task StopAsync(Node node)
    {
        await node.StopAsync();
        await RestartAsync(node);
    }

    /// <summary>Restarts a node, and sometimes kills it again during start-up.</summary>
    private async Task RestartAsync(Node node)
    {
        await world.Pause(world.UpTo(LengthMax));
        node.Start();
        if (world.Random.Next(4) == 0)
        {
            await world.Pause(world.UpTo(TimeSpan.FromMilliseconds(100)));
            await KillAsync(node);
        }
    }

    private Task DeafAsync(Node node) => CutAsync(others => others.Select(other => (other, node.Host)), node);

    private Task MuteAsync(Node node) => CutAsync(others => others.Select(other => (node.Host, other)), node);

    private Task CutOffAsync(Node node) =>
        CutAsync(others => others.SelectMany(other => new[] { (node.Host, other), (other, node.Host) }), node);

    /// <summary>Cuts the link between two nodes. Clients still reach both.</summary>
    private Task CutLinkAsync(Node node) => CutAsync(_ => [(node.Host, Next(node)), (Next(node), node.Host)], node);

    private Task CutWayAsync(Node node) => CutAsync(_ => [(node.Host, Next(node))], node);

    private Host Next(Node node) => nodes[(node.Id.Value % nodes.Count)].Host;

    private async Task CutAsync(Func<IEnumerable<Host>, IEnumerable<(Host From, Host To)>> choose, Node node)
    {
        var ways = choose(network.Hosts.Where(host => host != node.Host)).ToArray();
        foreach (var (from, to) in ways)
        {
            network.Cut(from, to);
        }

        await world.Pause(world.UpTo(LengthMax));
        foreach (var (from, to) in ways)
        {
            network.Mend(from, to);
        }
    }

    private async Task PauseAsync(Node node)
    {
        var machine = node.Machine;
        machine?.Pause();
        await world.Pause(world.UpTo(LengthMax));
        machine?.Resume();
    }

    /// <summary>Another program takes all free space for a while. The node has to recover without a restart.</summary>
    private async Task FullDiskAsync(Node node)
    {
        node.Disk.Size = DiskBytes;
        node.Disk.BytesMax = node.Disk.BytesUsed + (world.Random.Next(2) * world.Random.Next(DiskBytes / 50));
        await world.Pause(world.UpTo(LengthMax));
        node.Disk.BytesMax = long.MaxValue;
    }

    private async Task SlowDiskAsync(Node node)
    {
        if (node.Machine is { } machine)
        {
            machine.FlushTimeMax = TimeSpan.FromSeconds(1);
            await world.Pause(world.UpTo(LengthMax));
            machine.FlushTimeMax = Machine.FlushTimeUsual;    // also when another such fault has begun meanwhile
        }
    }
}
