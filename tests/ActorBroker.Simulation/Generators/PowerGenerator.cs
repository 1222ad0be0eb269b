using ActorBroker.Simulation.Scripts;

namespace ActorBroker.Simulation.Generators;

/// <summary>With the default flush policy, the power of all nodes fails several times, each time in the middle of some work on their
/// disks, and often again while they start. None of that exceeds the fault budget.</summary>
internal static class PowerGenerator
{
    private const int Rounds = 4;
    private const string Ring = "shared.log", Tokens = "*/shared-log.checkpoint";
    private const string ErasureEnds = "await-erasure erased; await-power; cut-power *; expect-erased erased; start *";

    private static readonly string[] Topics =
    [
        "topic plain", "topic rolled leader=2 segment.bytes=600", "topic erased key.index=true",
        "topic compacted leader=3 cleanup.policy=compact min.cleanable.dirty.ratio=0 segment.ms=1000 delete.retention.ms=1000",
    ];

    private static readonly string[] Losses = ["", "loses=tear-writes", "loses=lose-sectors"];

    /// <summary>In the steps, <c>$F</c> arms the failure, and <c>$W</c> is a write to all topics. Its change is one of the first
    /// <c>Changes</c> that each node makes to one of the <c>Files</c>, where an empty path means any.</summary>
    private static readonly (string Steps, int Changes, string[] Files)[] Situations =
    [
        // The shared log is written, reclaimed and used again.
        ("$F; $W; write * shape=binary; $W; commit plain; $W; write * shape=many; $W", 40, [Ring]),
        ("$F; write rolled; write rolled shape=many; write rolled via=transaction", 16, ["partitions/rolled-0", Tokens]),
        ("write compacted shape=many; wait 1; $F; write compacted shape=tombstone; wait 3", 24, ["partitions/compacted-0"]),
        ($"write erased shape=many; $F; erase erased key=$K; {ErasureEnds}", 20, ["partitions/erased-0", Ring, ""]),

        // On three nodes, a leader is deposed with records that only it has.
        ("elect; $I; write plain acks=1; write plain; wait 3; write plain; $F; heal *; wait 4", 4, ["partitions/plain-0", Tokens]),
        ("topic new; write new; $F; delete-topic new; topic new; write new; wait 2", 24, ["partitions", Ring, ""]),

        // Idle replicas are passivated and opened again, and the shared log is wiped.
        ("$W; $F; wait 6; $W", 24, ["partitions", Tokens]),
        ("$W; $F; wait 65", 4, [Ring]),
        ("$W; $F; stop *", 24, ["partitions", Ring, ""]),

        // The new processes find records that only the page cache has.
        ("$W; kill *; $F; start *; $W", 40, ["partitions", Ring, ""]),
        ("write * acks=1; $W; write * acks=1; $F; write * acks=1; $W", 12, [Ring, ""]),
        ("write * via=open; $F; commit plain; write * via=transaction; write * via=aborted; delete-records rolled", 40, [""]),
    ];

    /// <summary>Any six consecutive seeds have each situation on one node and on three.</summary>
    public static Script Generate(int seed)
    {
        var (random, nodes, isUpgraded) = (Draws.From(seed), seed % 2 == 0 ? 1 : 3, seed % 5 == 0);
        var release = isUpgraded ? "release=previous broker.log.flush-policy=before-ack" : "";
        var situations = Enumerable.Range(seed / 2 % (Situations.Length / Rounds) * Rounds, Rounds).Select(at => Situations[at]);
        List<string> steps = [$"cluster {nodes} {release} broker.partition.idle-timeout=2s"];
        if (random.OneIn(4)) steps.Add($"workload {random.OneOf("events", "state", "accounts ledger=on", "reminders", "group")}");
        steps.AddRange([.. Topics, Write(), "commit plain"]);
        if (isUpgraded) Add("install *; start *; wait 12; $W; $F; finalize; $W; $W; await-power; finalize", 8, [Ring, Tokens, ""]);
        foreach (var (work, changes, files) in random.Shuffled(situations)) Add(work, changes, files);

        // A majority is enough to continue, after the metadata and then the partitions have waited 10 s for the missing node.
        if (nodes > 1 && random.OneIn(3))
        {
            steps.Add($"check; fail-power * {random.Next(12)} file={Ring} without={random.Next(nodes) + 1}; write *; await-power");
            steps.Add("wait 10; probe");
        }

        return Script.Of("power", seed, steps);

        string Write() => $"write * via={random.OneOf(TopicChoices.Ways)} codec={random.OneOf(TopicChoices.Codecs)}";

        void Add(string work, int changes, string[] files)
        {
            var file = random.OneOf(files) is { Length: > 0 } path ? $"file={path}" : "";
            var again = random.OneIn(2) ? $"again={random.Next(random.OneOf(12, 60))}" : "";
            var (failure, key) = ($"fail-power * {random.Next(changes * nodes)} {file} {random.OneOf(Losses)} {again}", random.Next(5));
            steps.AddRange($"$W; {work}; await-power".Split("; ").Select(step => step switch
            {
                "$F" => failure,
                "$W" => Write(),
                "$I" => nodes > 1 ? "cut-link 1 2,3" : "",
                _ => step.Replace("$K", $"k{key}", StringComparison.Ordinal),
            }));
        }
    }
}
