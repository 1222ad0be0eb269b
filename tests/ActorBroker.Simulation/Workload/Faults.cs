using ActorBroker.Messages;
using ActorBroker.Simulation.Network;
using ActorBroker.Simulation.World;

namespace ActorBroker.Simulation.Workload;

/// <summary>Injects the faults of a run: one after another, or two at a time if the cluster has several nodes.</summary>
/// <param name="isFlushed">Records are flushed before they are acknowledged: a power cut loses none, however many nodes it hits.</param>
/// <param name="mayLoseFolder">Whether a node may lose a folder or its disk, which requires three replicas of every partition. With only
/// two, the survivor is no majority and cannot replace the lost replica.</param>
/// <param name="countVotes">Returns the number of metadata voters, or 0 if it is unknown.</param>
/// <param name="remove">Decommissions a node, and gives up if the cluster does not respond.</param>
internal sealed class Faults(VirtualWorld world, VirtualNetwork network, IReadOnlyList<Node> nodes, bool isFlushed, bool mayLoseFolder,
    Func<Task<int>> countVotes, Func<NodeId, Task> remove)
{
    /// <summary>Small, because each node fills 1% of its disk with reserve files.</summary>
    private const int DiskBytes = 64 << 20;

    private const int ChangesBeforeCutMax = 40;

    /// <summary>A long fault outlasts every timeout. It runs under light load, which makes it cheap.</summary>
    private const int LongFaultOneIn = 4, LongFaultSlowdown = 40;
    private static readonly TimeSpan LongMin = TimeSpan.FromSeconds(20), LongMax = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan BetweenMax = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan LengthMax = TimeSpan.FromSeconds(4);

    private DataLosses _losses = null!;
    private bool _mayLastLong;
    private bool _mayLoseData;
    private TimeSpan _end;
    private TimeSpan _betweenMax = BetweenMax;

    /// <summary>Adds faults that a node must recover from by itself, long faults, and an operator who causes the next data loss as soon as
    /// the ISRs are full.</summary>
    public bool IsMixed { get; init; }

    /// <summary>Null if no data is damaged. Otherwise no node loses data, because that might be the last good copy.</summary>
    public DiskDamage? Damage { get; init; }

    public int Count { get; private set; }

    public int ActiveCount { get; private set; }

    /// <summary>Injects faults for this long, not counting a long fault. All but damage are healed on return.</summary>
    public async Task InjectAsync(TimeSpan length)
    {
        _losses = new DataLosses(world, nodes, this, countVotes, remove)
        {
            MayLoseFolder = mayLoseFolder && nodes.Count >= 3,
            HasOperator = IsMixed,
            IsFlushed = isFlushed,
        };
        foreach (var node in nodes)
        {
            node.SparesFlushes = () => !isFlushed && _losses.IsRebuilding;
        }

        (_end, _mayLoseData) = (world.Now + length, Damage is null && nodes.Count > 1);
        _mayLastLong = IsMixed && world.Random.Next(LongFaultOneIn) == 0;
        await Task.WhenAll(Enumerable.Range(0, Math.Min(nodes.Count, 2)).Select(_ => InjectInSequenceAsync()).Append(DamageAsync()));
        foreach (var node in nodes)
        {
            node.Start();
        }
    }

    public async Task CutPowerAsync(Node node)
    {
        node.CutPower(PowerFailure.AnyKind(world.Random));
        await RestartAsync(node);
    }

    /// <summary>Restarts a node, and sometimes kills it again during start-up.</summary>
    public async Task RestartAsync(Node node)
    {
        await world.Pause(world.UpTo(LengthMax));
        node.Start();
        if (world.Random.Next(4) == 0)
        {
            await world.Pause(world.UpTo(TimeSpan.FromMilliseconds(100)));
            await KillAsync(node);
        }
    }

    private Node AnyNode() => nodes[world.Random.Next(nodes.Count)];

    private async Task InjectInSequenceAsync()
    {
        for (; world.Now < _end; Count++)
        {
            await world.Pause(world.UpTo(_betweenMax));
            await _losses.Replacing;
            var (node, (name, fault)) = (AnyNode(), Choose());
            world.AddTrace("fault", $"{name} {node.Host}");
            ActiveCount++;
            await fault(node);
            ActiveCount--;
        }
    }

    /// <summary>Damage takes no time and stays, so it comes on top of the other faults.</summary>
    private async Task DamageAsync()
    {
        while (Damage is { } damage && world.Now < _end)
        {
            await world.Pause(world.UpTo(_betweenMax));
            Action<Node>[] hits = nodes.Count < 3
                ? [damage.HitHardStates, damage.HitDerivedFile]
                : [damage.HitHardStates, damage.HitDerivedFile, damage.HitMetadata, damage.HitRecords, damage.HitRecords];
            hits[world.Random.Next(hits.Length)](AnyNode());
        }
    }

    /// <summary>The faults that last for a given time.</summary>
    private List<Func<Node, TimeSpan, Task>> TimedFaults() =>
    [
        CutInboundAsync, CutOutboundAsync, CutOffAsync, SlowDiskAsync, FullDiskAsync, PauseAsync,
        .. nodes.Count > 1 ? [CutLinkAsync, CutOneWayAsync, RefuseAsync] : Array.Empty<Func<Node, TimeSpan, Task>>(),
        .. !IsMixed ? Array.Empty<Func<Node, TimeSpan, Task>>() : [IoErrorsAsync, IoErrorsAsync, JumpClockAsync],
    ];

    private (string Name, Func<Node, Task> Run) Choose()
    {
        if (_mayLastLong && world.Random.Next(4) == 0)
        {
            _mayLastLong = false;
            return (nameof(LongFaultAsync), LongFaultAsync);
        }

        List<Func<Node, Task>> all = [KillAsync, KillAsync, StopAsync];
        AddIf(nodes.Count > 1, KillAllAsync, ResetAsync);
        AddIf(isFlushed, CutPowerAsync, CutPowerAsync, CutPowerOfAllAsync);
        AddIf(_mayLoseData, LoseDataAsync, LoseDataAsync, LoseDataAsync);
        AddIf(IsMixed && nodes.Count > 1, SwapAddressesAsync);
        AddIf(IsMixed, ThrowAsync, ThrowAsync);
        var lasting = TimedFaults();
        var chosen = world.Random.Next(all.Count + lasting.Count);
        return chosen < all.Count ? (all[chosen].Method.Name, all[chosen])
            : (lasting[chosen - all.Count].Method.Name, node => lasting[chosen - all.Count](node, world.UpTo(LengthMax)));

        void AddIf(bool isPossible, params Func<Node, Task>[] faults) => all.AddRange(isPossible ? faults : []);
    }

    private async Task LongFaultAsync(Node node)
    {
        Func<Node, TimeSpan, Task>[] all = [.. TimedFaults(), StayDownAsync, StayDownAsync];
        var (fault, length) = (all[world.Random.Next(all.Length)], LongMin * Math.Pow(LongMax / LongMin, world.Random.NextDouble()));
        world.Coverage.Reach(RareState.LongFault);
        world.AddTrace("fault", $"{fault.Method.Name} {node.Host} for {length}");
        _end += length;
        var usual = world.Slowdown;
        (world.Slowdown, _betweenMax) = (LongFaultSlowdown, length / 3);
        await fault(node, length);
        (world.Slowdown, _betweenMax) = (usual, BetweenMax);
    }

    private Task LoseDataAsync(Node node)
    {
        _mayLoseData = false;
        return _losses.LoseAsync(node);
    }

    private Task ThrowAsync(Node node)
    {
        ActorFaults.ThrowInAny(world, node);
        world.Coverage.Reach(RareState.ActorFailure);
        return Task.CompletedTask;
    }

    private async Task KillAsync(Node node)
    {
        node.Kill();
        await RestartAsync(node);
    }

    private Task KillAllAsync(Node node) => Task.WhenAll(nodes.Select(KillAsync));

    /// <summary>Cuts the power in the middle of a disk's work, and sometimes again while the nodes start.</summary>
    private async Task CutPowerOfAllAsync(Node node)
    {
        var failure = new PowerFailure(
            world, nodes, world.Random.Next(ChangesBeforeCutMax), each => each.CutPower(PowerFailure.AnyKind(world.Random)));
        await Task.WhenAny(failure.Struck, world.Pause(LengthMax));
        failure.Strike();
        await Task.WhenAll(nodes.Select(RestartAsync).Append(world.Random.Next(3) == 0 ? CutPowerOfAllAsync(node) : Task.CompletedTask));
    }

    private async Task StopAsync(Node node)
    {
        await node.StopAsync();
        await RestartAsync(node);
    }

    private async Task StayDownAsync(Node node, TimeSpan length)
    {
        if (!node.IsKeptDown)
        {
            node.IsKeptDown = true;
            node.Kill();
            await world.Pause(length);
            node.IsKeptDown = false;
            node.Start();
        }
    }

    /// <summary>Two nodes restart, and each gets the other's address.</summary>
    private Task SwapAddressesAsync(Node node)
    {
        var other = Next(node);
        node.Kill();
        other.Kill();
        (node.Host.Name, other.Host.Name) = (other.Host.Name, node.Host.Name);
        world.Coverage.Reach(RareState.AddressSwap);
        return Task.WhenAll(RestartAsync(node), RestartAsync(other));
    }

    private Task CutInboundAsync(Node node, TimeSpan length) => CutAsync(OthersOf(node).Select(other => (other, node.Host)), length);

    private Task CutOutboundAsync(Node node, TimeSpan length) => CutAsync(OthersOf(node).Select(other => (node.Host, other)), length);

    private Task CutOffAsync(Node node, TimeSpan length) => Task.WhenAll(CutInboundAsync(node, length), CutOutboundAsync(node, length));

    /// <summary>Cuts the link between two nodes. Clients still reach both.</summary>
    private Task CutLinkAsync(Node node, TimeSpan length) => CutAsync([(node.Host, Next(node).Host), (Next(node).Host, node.Host)], length);

    private Task CutOneWayAsync(Node node, TimeSpan length) => CutAsync([(node.Host, Next(node).Host)], length);

    /// <summary>Resets the connections between a node and its peers.</summary>
    private Task ResetAsync(Node node)
    {
        network.Reset(node.Host, nodes.Select(peer => peer.Host));
        nodes.ToList().ForEach(peer => network.Reset(peer.Host, [node.Host]));
        return Task.CompletedTask;
    }

    /// <summary>The node's Kafka port refuses one peer or all of them, which take its running process for ended.</summary>
    private async Task RefuseAsync(Node node, TimeSpan length)
    {
        var peers = world.Random.Next(2) == 0 ? [Next(node)] : nodes.Where(peer => peer != node).ToList();
        peers.ForEach(peer => network.Refuse(peer.Host, node.Host));
        await world.Pause(length);
        peers.ForEach(peer => network.Heal(peer.Host, node.Host));
    }

    private Node Next(Node node) => nodes[node.Id.Value % nodes.Count];

    private IEnumerable<Host> OthersOf(Node node) => network.Hosts.Where(host => host != node.Host);

    private async Task CutAsync(IEnumerable<(Host From, Host To)> links, TimeSpan length)
    {
        var ways = links.ToList();
        ways.ForEach(way => network.Cut(way.From, way.To));
        await world.Pause(length);
        ways.ForEach(way => network.Heal(way.From, way.To));
    }

    private async Task PauseAsync(Node node, TimeSpan length)
    {
        var machine = node.Machine;
        machine?.Pause();
        await world.Pause(length);
        machine?.Resume();
    }

    /// <summary>Simulates another program that fills the disk. It leaves no space, or so little that the node's own writes use it up, or
    /// less than the node's free-space threshold. The node has to recover without a restart.</summary>
    private async Task FullDiskAsync(Node node, TimeSpan length)
    {
        node.Disk.Size = DiskBytes;
        node.Disk.BytesMax = node.Disk.BytesUsed + world.Random.Next(world.Random.GetItems([0, 16 << 10, DiskBytes / 50], 1)[0]);
        await world.Pause(length);
        node.Disk.BytesMax = long.MaxValue;
    }

    private async Task SlowDiskAsync(Node node, TimeSpan length)
    {
        if (node.Machine is { } machine)
        {
            machine.FlushTimeMax = TimeSpan.FromSeconds(1);
            await world.Pause(length);
            machine.FlushTimeMax = Machine.FlushTimeUsual;    // also when another such fault has begun meanwhile
        }
    }

    /// <summary>Some or all disk operations fail. The node has to recover without a restart.</summary>
    private async Task IoErrorsAsync(Node node, TimeSpan length)
    {
        node.IoErrorsOneIn = world.Random.GetItems([1, 10, 100], 1)[0];
        await world.Pause(length);
        node.IoErrorsOneIn = 0;
    }

    /// <summary>Sets one node's clock wrong by years. Does nothing if another clock is already wrong or there are fewer than three nodes,
    /// because the cluster needs a majority of correct clocks.</summary>
    private async Task JumpClockAsync(Node node, TimeSpan length)
    {
        if (nodes.Count >= 3 && nodes.All(each => each.ClockStep == TimeSpan.Zero))
        {
            node.ClockStep = TimeSpan.FromDays(365 * world.Random.Next(1, 20) * ((world.Random.Next(2) * 2) - 1));
            await world.Pause(length);
            node.ClockStep = TimeSpan.Zero;
        }
    }
}
