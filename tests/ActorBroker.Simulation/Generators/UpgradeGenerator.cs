using ActorBroker.Simulation.Scripts;

namespace ActorBroker.Simulation.Generators;

/// <summary>Cuts the power of one node or of all, before each change that a finalization or a migration makes to their disks.</summary>
internal static class UpgradeGenerator
{
    /// <summary>Above the changes that one node makes, so that the last scripts cut the power afterwards.</summary>
    private const int ChangesPerFinalization = 5, ChangesPerMigration = 24;

    /// <summary>Earlier releases do not flush by default.</summary>
    private const string Durable = "broker.log.flush-policy=before-ack";

    public static IEnumerable<Script> Generate(int seed) => [.. Finalizations(seed), .. Migrations(seed), Mixed(seed)];

    /// <summary>One node then returns with the previous release, which is too late in some scripts.</summary>
    private static IEnumerable<Script> Finalizations(int seed) =>
        from cut in new (int Nodes, string Victims)[] { (1, "1"), (3, "1"), (3, "2"), (3, "3"), (3, "1,2,3") }
        let victims = cut.Victims.Split(',')
        from changes in Enumerable.Range(0, (ChangesPerFinalization * victims.Length) + 1)
        select Script.Of($"upgrade of {cut.Nodes}: {cut.Victims} after {changes}", seed,
        [
            $"cluster {cut.Nodes} release=previous {Durable}; topic a; write a",
            "install *; start *; wait 12; write a; commit a; wait 1",
            $"interrupt-finalize {cut.Victims} {changes}",
            $"install {victims[(int)((uint)(seed + changes) % victims.Length)]} release=previous; start *; wait 5",
        ]);

    private static IEnumerable<Script> Migrations(int seed) =>
        from cut in new (int Nodes, string Victims)[] { (1, "1"), (3, "1,2,3") }
        from step in Enumerable.Range(0, ChangesPerMigration + 1)
        let changes = step * cut.Nodes
        select Script.Of($"migration of {cut.Nodes} after {changes}", seed,
        [
            $"cluster {cut.Nodes} release=older {Durable}; topic a; write a; commit a; wait 1",
            $"install *; interrupt-start {cut.Victims} {changes}; start *; wait 12; write a",
        ]);

    /// <summary>One node is migrated too early, as if its peers had not answered its probe.</summary>
    private static Script Mixed(int seed) => Script.Of("migration of one node", seed,
    [
        "cluster 3 release=older; topic a; write a",
        "install 1; start 1; expect-refusal 1; write a",
        "install *; start *; wait 12; write a",
    ]);
}
