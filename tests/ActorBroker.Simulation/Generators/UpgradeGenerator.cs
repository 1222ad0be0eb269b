using ActorBroker.Simulation.Scripts;

namespace ActorBroker.Simulation.Generators;

/// <summary>Cuts the power of one node or of all, before each change that the finalization of an upgrade makes to their disks. One node
/// then returns with the release that founded the cluster, which is too late in some scripts.</summary>
internal static class UpgradeGenerator
{
    /// <summary>Above the changes that one node makes, so that the last scripts cut the power afterwards.</summary>
    private const int ChangesPerNode = 5;

    public static IEnumerable<Script> Generate(int seed) =>
        from cut in new (int Nodes, string Victims)[] { (1, "1"), (3, "1"), (3, "2"), (3, "3"), (3, "1,2,3") }
        let victims = cut.Victims.Split(',')
        from changes in Enumerable.Range(0, (ChangesPerNode * victims.Length) + 1)
        from release in (string[])["previous", "1.4.0"]
        select Script.Of($"upgrade of {cut.Nodes} from {release}: {cut.Victims} after {changes}", seed,
        [
            $"cluster {cut.Nodes} release={release} broker.log.flush-policy=before-ack; topic a; write a",
            "install *; start *; wait 12; write a; commit a; wait 1",
            $"interrupt-finalize {cut.Victims} {changes}",
            $"install {victims[(int)((uint)(seed + changes) % victims.Length)]} release={release}; start *; wait 5",
        ]);
}
