using ActorBroker.Client;
using ActorBroker.Simulation.Checks;
using ActorBroker.Simulation.Scripts;
using ActorBroker.Simulation.Workload;
using ActorBroker.Versions;

namespace ActorBroker.Simulation.Steps;

/// <summary>Upgrades, migrations, rollbacks and finalization, and the check that each directory's format agrees with the cluster's
/// version.</summary>
internal sealed class UpgradeSteps(ScriptContext run, FaultSteps faults)
{
    /// <summary>This code with the numbers of a release that is too old for a rolling upgrade. The fixtures have its real files.</summary>
    public static readonly BrokerRelease Older = new("older", BrokerRelease.Previous.Version - 1, BrokerRelease.Previous.Format - 1);

    private bool _wasRequested, _wasAcknowledged;

    private Node[] Nodes => run.Cluster.Nodes;

    public void AddTo(Verbs verbs)
    {
        verbs.AddForNodes("install NODES [release=previous|older]", (node, step) =>
        {
            faults.Kill(node);
            node.Release = SimulatedCluster.ReleaseOf(step);
        });
        verbs.Add("finalize", _ => FinalizeAsync());
        verbs.Add("interrupt-finalize NODES CALLS", step => InterruptAsync(step, FinalizeAsync));
        verbs.Add("interrupt-start NODES CALLS", step => InterruptAsync(step, StartAllAsync));
        verbs.Add("expect-refusal NODES", ExpectRefusalAsync);
    }

    /// <summary>Call it when all faults have ended. A node that was rolled back too late is upgraded again, as its error advises.</summary>
    public async Task CheckAsync()
    {
        if (run.Cluster.FirstRelease == Older)
        {
            await CheckMigrationAsync();
            return;
        }

        if (_wasRequested)
        {
            // A finalization whose outcome was unknown is decided once all nodes have registered or were refused.
            await run.UntilAsync(run.World.Now + ClusterCheck.RecoveryMax, () => Nodes.Any(IsRaised) || Nodes.All(IsServing));
            foreach (var node in Nodes.Where(node => node.Release != BrokerRelease.Current && (Nodes.Any(IsRaised) || IsTooOld(node))))
            {
                if (IsServing(node) && IsFinalized(node)) Report($"node {node.Id} serves a finalized cluster with an earlier release");
                node.Kill();
                (node.Release, node.Refusal) = (BrokerRelease.Current, null);
                node.Start();
            }

            await run.UntilAsync(run.World.Now + ClusterCheck.RecoveryMax, () => Nodes.All(IsServing));

            // An earlier release has to stop at a finalization that may be committed. If a new leader drops it, the node must serve again.
            foreach (var node in Nodes.Where(node => node.Release != BrokerRelease.Current && !_wasAcknowledged && IsServing(node)))
            {
                node.Refusal = null;
            }
        }

        if (run.Budget.IsExceeded || run.Budget.HasLostMetadata || run.Cluster.FirstRelease == BrokerRelease.Current) return;
        var isFinalized = Nodes.Any(IsFinalized);
        if (isFinalized ? !_wasRequested : _wasAcknowledged) Report($"the upgrade is {(isFinalized ? "" : "not ")}finalized");
        if (!isFinalized && Nodes.Any(node => node.Format > run.Cluster.FirstRelease.Format))
        {
            Report("a directory has the new format, although the upgrade is not finalized");
        }
    }

    private static bool IsServing(Node node) => node.Machine is not null && node.Metadata.Current.Version > 0;

    private static bool IsFinalized(Node node) => node.Metadata.Current.ClusterVersion == BrokerRelease.Current.Version;

    /// <summary>Its log had the finalization before its directory had the format, and the previous release never raises that.</summary>
    private static bool IsTooOld(Node node) => !IsServing(node) && node.Refusal?.Contains("is too old", StringComparison.Ordinal) == true;

    private static bool IsRaised(Node node) => node.Format == BrokerRelease.Current.Format;

    private void Report(string text) => run.Report(SymptomKind.Wrong, "", text);

    private async Task CheckMigrationAsync()
    {
        await run.UntilAsync(run.World.Now + ClusterCheck.RecoveryMax, () => Nodes.All(IsServing));
        foreach (var node in Nodes.Where(node => !IsFinalized(node) || !IsRaised(node))) Report($"node {node.Id} is not migrated");
    }

    /// <summary>Leaves the nodes stopped.</summary>
    private async Task ExpectRefusalAsync(Step step)
    {
        var refusing = run.NodesOf(step);
        await run.UntilAsync(run.World.Now + TimeSpan.FromMinutes(1), () => refusing.All(node => node.Refusal is not null));
        foreach (var node in refusing)
        {
            if (node.Refusal?.Contains("older release", StringComparison.Ordinal) != true) Report($"node {node.Id} accepts older peers");
            faults.Kill(node);
            node.Refusal = null;
        }

        if (Nodes.Any(IsFinalized)) Report("the nodes of the older release are locked out");
    }

    private Task StartAllAsync()
    {
        Array.ForEach(Nodes, faults.Start);
        return run.PauseAsync(4);
    }

    private async Task FinalizeAsync()
    {
        _wasRequested = true;
        var asked = Array.FindLast(Nodes, node => node.Release == BrokerRelease.Current && node.Machine is not null) ?? Nodes[0];
        _wasAcknowledged |= await run.TryAsync(
            ScriptContext.StepTimeout, () =>
                run.Cluster.Admin.FinalizeUpgradeAsync(asked.Id, BrokerRelease.Current.Version, default)) is null;
    }

    /// <summary>Cuts the power of these nodes after they have made this many changes to their disks, or else at the end.</summary>
    private async Task InterruptAsync(Step step, Func<Task> act)
    {
        var failure = new PowerFailure(run.World, run.NodesOf(step), (int)step.Number(1), node =>
        {
            faults.CutPower(node, PowerFailure.AnyKind(run.World.Random));
            if (IsFinalized(node) && !IsRaised(node)) Report($"node {node.Id} used the new version before its format was durable");
        });
        await act();
        await run.PauseAsync(0.5);
        failure.Strike();
    }
}
