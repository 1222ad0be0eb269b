using ActorBroker.Simulation.Checks;
using ActorBroker.Simulation.Scripts;
using ActorBroker.Simulation.Workload;

namespace ActorBroker.Simulation.Steps;

/// <summary>A late mount. After <c>unmount</c>, a node has the directory beneath its mount point, which is empty the first time.
/// <c>mount</c> gives it its volume again. Both kill a running node first.</summary>
internal sealed class MountSteps(ScriptContext run, FaultSteps faults)
{
    /// <summary>Far above the number of disks that a run replaces, so that no other directory gets the ID of a mount point.</summary>
    private const int MountPointNumber = 10_000;

    private readonly Dictionary<Node, Directory> _volumes = [], _mountPoints = [];

    public void AddTo(Verbs verbs)
    {
        verbs.AddForNodes("unmount NODES", (node, step) =>
        {
            if (run.SkipIf(_volumes.ContainsKey(node), step, $"node {node.Id} has no volume")) return;
            _volumes[node] = Swap(node, _mountPoints.GetValueOrDefault(node) ?? new(MountPointNumber, []));
        });
        verbs.AddForNodes("mount NODES", (node, step) =>
        {
            if (run.SkipIf(!_volumes.Remove(node, out var volume), step, $"node {node.Id} has its volume")) return;
            FileSteps.NoteSingleReplicas(run, node);
            StoredCopies.Inject(run, () => _mountPoints[node] = Swap(node, volume!));
        });
    }

    private Directory Swap(Node node, Directory next)
    {
        faults.Kill(node);
        faults.Heal(node);
        run.Budget.LoseData(node, isRollback: false);
        run.Budget.HasLostMetadata = true;
        var current = new Directory(node.DirectoryNumber, node.Disk.Contents());
        node.Replace();
        node.DirectoryNumber = next.Number;
        FileSteps.Write(node, next.Files);
        return current;
    }

    private sealed record Directory(int Number, SortedDictionary<string, byte[]> Files);
}
