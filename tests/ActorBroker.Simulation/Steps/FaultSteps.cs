using ActorBroker.Simulation.Checks;
using ActorBroker.Simulation.Model;
using ActorBroker.Simulation.Network;
using ActorBroker.Simulation.Scripts;
using ActorBroker.Simulation.Workload;
using ActorBroker.Simulation.World;
using ActorBroker.Testing;

namespace ActorBroker.Simulation.Steps;

/// <summary>The faults of processes, the network, disks and clocks. Each lasts until <c>heal</c> or the next check.</summary>
internal sealed class FaultSteps(ScriptContext run, ServedBatchChecker served)
{
    private readonly List<(Node Node, Action Undo)> _active = [];

    private enum Direction
    {
        Both,
        In,
        Out,
    }

    private Node[] Nodes => run.Cluster.Nodes;

    public void AddTo(Verbs verbs)
    {
        AddProcessFaults(verbs);
        AddDiskFaults(verbs);
        AddLasting(verbs, "isolate NODES [way=in|out]", (node, step) => Cut(node, run.Network.Hosts, step.Choice<Direction>("way")));
        AddLasting(verbs, "cut-link NODES PEERS [way=in|out]", (node, step) =>
            Cut(node, run.NodesOf(step, 1).Select(peer => peer.Host), step.Choice<Direction>("way")));
        AddLasting(verbs, "refuse-peers NODES", (node, _) =>
        {
            Array.ForEach(Nodes, peer => run.Network.Refuse(peer.Host, node.Host));
            return () => Array.ForEach(Nodes, peer => run.Network.Heal(peer.Host, node.Host));
        });
        AddLasting(verbs, "jump-clock NODES [way=back]", (node, step) =>
        {
            // The cluster needs a majority of correct clocks.
            var mayJump = Nodes.Length >= 3 && run.Budget.Faulty.All(each => each == node);
            run.SkipIf(!mayJump, step, "it needs three nodes, and no fault on the others");
            node.ClockStep = TimeSpan.FromDays(!mayJump ? 0 : step.Text("way") is null ? 4000 : -4000);
            return () => node.ClockStep = TimeSpan.Zero;
        });
        verbs.Add("fail-bucket", _ => Task.FromResult(run.Cluster.Bucket.IsFaulty = true));
        verbs.AddForNodes("heal NODES", (node, _) => Heal(node));
        verbs.Add("random-faults SECONDS [data=damage]", RandomFaultsAsync);
    }

    /// <summary>Ends all faults, and starts the nodes that are down.</summary>
    public void HealAll()
    {
        run.Cluster.Bucket.IsFaulty = false;
        Array.ForEach(Nodes, Heal);
        Array.ForEach(Nodes, Start);
    }

    public void Heal(Node node)
    {
        _active.FindAll(each => each.Node == node).ForEach(each => each.Undo());
        _active.RemoveAll(each => each.Node == node);
        if (!node.IsKeptDown) run.Budget.Faulty.Remove(node);
    }

    public void Kill(Node node)
    {
        KeepDown(node);
        node.Kill();
    }

    public void CutPower(Node node, CrashKind kind)
    {
        KeepDown(node);
        run.Budget.LoseUnflushed(node);
        if (node.HasAlwaysFlushed) node.CutPower(kind);
        else StoredCopies.Inject(run, () => node.CutPower(kind));
    }

    private void KeepDown(Node node)
    {
        run.Budget.Disturb(node);
        node.IsKeptDown = true;
    }

    public void Start(Node node)
    {
        node.IsKeptDown = false;
        node.Start();
        if (!_active.Exists(each => each.Node == node)) run.Budget.Faulty.Remove(node);
    }

    private void AddProcessFaults(Verbs verbs)
    {
        verbs.AddForNodes("start NODES", (node, _) => Start(node));
        verbs.AddForNodes("kill NODES", (node, _) => Kill(node));
        verbs.Add("stop NODES", step => Task.WhenAll(run.NodesOf(step).Select(async node =>
        {
            KeepDown(node);
            run.Budget.OnStopping(run.NodesOf(step));
            await run.TryAsync(Readers.Timeout, node.StopAsync);
            node.Kill();
        })));
        verbs.AddForNodes("cut-power NODES [loses=tear-writes|lose-sectors]", (node, step) =>
            CutPower(node, step.Text("loses") is null ? CrashKind.LoseUnflushed : step.Choice<CrashKind>("loses")));
        verbs.AddForNodes("throw NODES", (node, _) =>
        {
            run.Budget.Disturb(node);
            ActorFaults.ThrowInAny(run.World, node);
        });
        AddLasting(verbs, "pause NODES", (node, _) =>
        {
            var machine = node.Machine;
            machine?.Pause();
            return () => machine?.Resume();
        });
    }

    private void AddDiskFaults(Verbs verbs)
    {
        AddLasting(verbs, "slow-disk NODES", (node, _) =>
        {
            node.Machine?.FlushTimeMax = TimeSpan.FromMilliseconds(400);
            return () => node.Machine?.FlushTimeMax = Machine.FlushTimeUsual;
        });
        AddLasting(verbs, "hang-disk NODES [only=flushes]", (node, step) =>
        {
            node.Machine?.HangDisk(onlyFlushes: step.Text("only") is not null);
            return () => node.Machine?.Block(null);
        });
        AddLasting(verbs, "fill-disk NODES [leave=MEGABYTES]", (node, step) =>
        {
            run.Budget.HadFullDisk |= step.Text("leave") is null;
            (node.Disk.Size, node.Disk.BytesMax) = (64 << 20, node.Disk.BytesUsed + (step.Number("leave", 0) << 20));
            return () => node.Disk.BytesMax = long.MaxValue;
        });
        AddLasting(verbs, "fail-disk NODES [only=shared-log]", (node, step) =>
        {
            run.Budget.LoseUnflushed(node);
            node.IoErrorsOneIn = 1;
            if (step.Text("only") is not null)
            {
                node.Disk.Fails = (call, path) =>
                    node.Machine is not null && call == DiskOperation.Flush && path == SharedLogBytes.FilePath;
            }

            return () => node.IoErrorsOneIn = 0;
        });
        AddLasting(verbs, "exhaust-descriptors NODES", (node, _) =>
        {
            // Open files and connections keep working.
            node.Disk.Fails = (call, _) =>
                node.Machine is not null && call is DiskOperation.Open or DiskOperation.Replace or DiskOperation.FlushFolder;
            return () => node.Disk.Fails = null;
        });
    }

    /// <param name="begin">Returns the action that ends the fault.</param>
    private void AddLasting(Verbs verbs, string usage, Func<Node, Step, Action> begin) => verbs.AddForNodes(usage, (node, step) =>
    {
        run.Budget.Disturb(node);
        _active.Add((node, begin(node, step)));
    });

    private Action Cut(Node node, IEnumerable<Host> others, Direction way)
    {
        var links = others.Where(other => other != node.Host)
            .SelectMany(other => new (Host From, Host To)[] { (other, node.Host), (node.Host, other) })
            .Where(link => way == Direction.Both || (link.To == node.Host) == (way == Direction.In)).ToList();
        links.ForEach(link => run.Network.Cut(link.From, link.To));
        return () => links.ForEach(link => run.Network.Heal(link.From, link.To));
    }

    /// <summary>Many short faults that overlap at random moments. They keep within what a healthy cluster must survive.</summary>
    private async Task RandomFaultsAsync(Step step)
    {
        run.Budget.HadFullDisk = true;
        if (run.SkipIf(!run.Budget.IsCalm, step, "there was a fault since the last check")) return;
        var (admin, isFlushed) = (new ClusterOperator(run.World, run.Cluster.Admin), Nodes.All(node => node.HasAlwaysFlushed));
        var isDamaged = step.Text("data") is not null;
        run.Budget.Disturb(null);
        run.Budget.HasDamage |= isDamaged;
        await new Faults(run.World, run.Network, Nodes, isFlushed, !run.Budget.HasPairs, admin.CountVotesAsync, admin.RemoveAsync)
        {
            IsMixed = run.Cluster.Bug == InjectedBug.None,    // self-healing could hide an injected bug
            Damage = isDamaged ? new DiskDamage(run.World, Nodes, served, losesUnflushed: isFlushed) : null,
        }.InjectAsync(TimeSpan.FromSeconds(step.Number(0)));

        // The faults include power failures and failed flushes, which one or two replicas cannot always rule out as a loss.
        // An alarm outlasts its topic, which a workload may have deleted.
        var hasNoSpare = run.Budget.HasPairs || Nodes.Length == 1;
        if (hasNoSpare && !isFlushed) run.Budget.TopicsWithoutSpare.UnionWith([.. run.Cluster.Image.Topics.Keys, .. Changes.OtherTopics]);
    }
}
