using ActorBroker.Simulation.Scripts;
using ActorBroker.Simulation.World;

namespace ActorBroker.Simulation.Generators;

/// <summary>With the default flush policy, the power of all nodes fails several times, each time in the middle of some work on their
/// disks, and often again while they start. None of that exceeds the fault budget. Some scripts end with damage to one node's
/// shared log, which exceeds it on a single node.</summary>
internal static class PowerGenerator
{
    public static readonly string[] Losses = ["", "loses=tear-writes", "loses=lose-sectors"];

    private const int Rounds = 4;
    private const string Staged = "partitions/*/cleaned", Closed = "partitions/*/clean-close.checkpoint";
    private const string Ring = "shared.log", Tokens = "*/shared-log.checkpoint", PlainToken = "partitions/plain-0/shared-log.checkpoint";

    /// <summary>A replica flushes its own segment a few times before it uses the shared log.</summary>
    private const string Enroll = "write *; write *; write *; $W";
    private const string Upgrade = "install *; start *; wait 12; $W; $F; finalize; $W; $W; await-power; finalize";
    private const string ErasureEnds = "await-erasure erased; await-power; cut-power *; expect-erased erased; start *";

    private static readonly string[] Topics =
    [
        "topic plain", "topic rolled leader=2 segment.bytes=600", "topic erased key.index=true",
        "topic compacted leader=3 cleanup.policy=compact min.cleanable.dirty.ratio=0 segment.ms=1000 delete.retention.ms=1000",
    ];

    /// <summary>In the steps, <c>$W</c> is a write to all topics, <c>$K</c> a key and <c>$M</c> a majority. <c>$I</c> cuts node 1 off from
    /// its peers, and <c>$S</c> has the shared log wiped. <c>$F</c> arms the failure, for one of the first changes that each node makes to
    /// one of the targets. An empty path means any file.</summary>
    private static readonly (string Steps, (string Path, int Changes)[] Targets)[] Situations =
    [
        // The shared log is written, reclaimed and used again.
        ("$W; $W; $W; $W; $W; $W; $F; $W; write * shape=binary; $W; commit plain; $W; write * shape=many; $W", [(Ring, 40)]),
        ("$F; write rolled; write rolled shape=many; write rolled via=transaction", [("partitions/rolled-0", 16), (Tokens, 3)]),
        ("write compacted shape=many; wait 1; $F; write compacted shape=tombstone; wait 3", [("partitions/compacted-0", 24), (Staged, 8)]),
        ($"write erased shape=many; $F; erase erased key=$K; {ErasureEnds}", [("partitions/erased-0", 24), (Staged, 8), (Ring, 8)]),

        // On three nodes, a leader is deposed with records that only it has.
        ("elect; $I; write plain acks=1; write plain; wait 3; write plain; $F; heal *; wait 4", [("partitions/plain-0", 2)]),
        (
            "topic new; write new; write new; write new; write new; $F; delete-topic new; topic new; write new; wait 2",
            [("partitions/new*", 8), ("", 40)]
        ),

        // Idle replicas are passivated and opened again.
        ("$W; $F; wait 6; $W", [("partitions", 40), (Closed, 8)]),
        ("$W; $F; $S", [(Ring, 4)]),
        ("$W; $F; stop *", [("", 60), (Ring, 1), (Closed, 4)]),

        // The new processes find records that only the page cache has.
        ("$W; kill *; $F; start *; $W", [("partitions", 24), (Ring, 6), ("", 60)]),
        ("write * acks=1; $W; write * acks=1; $F; write * acks=1; $W", [(Ring, 6), ("", 24)]),
        ("write * via=open; $F; commit plain; write * via=transaction; write * via=aborted; delete-records rolled", [("", 80)]),

        // What a disk has not flushed must not be acknowledged.
        ("$W; fail-disk * only=shared-log; $F; $W; $W; await-power; heal *", [("partitions", 12), (Ring, 4)]),
        ("$W; hang-disk $M only=flushes; write *; $F; await-power; heal *", [("", 1)]),
        ("$W; fill-disk *; $F; $W; await-power; wait 3; heal *; wait 5", [(Ring, 4), ("", 12)]),

        // After a start, the shared log is created again, and the replicas begin to use it.
        ("$W; $F; await-power; $F; $W; $W; $W; $W", [($"{Ring}*", 10), (Tokens, 6)]),
    ];

    /// <summary>What so many runs must have reached.</summary>
    public static IEnumerable<RareState> StatesOf(int runs) => runs switch
    {
        >= 200 => Enum.GetValues<RareState>().Where(state => state >= RareState.Replay),
        >= 8 => [RareState.Replay, RareState.ReplayAfterWrap],
        _ => [],
    };

    /// <summary>Any eight consecutive seeds have each situation on one node and on three.</summary>
    public static Script Generate(int seed)
    {
        var (random, nodes, isUpgraded) = (Draws.From(seed), seed % 2 == 0 ? 1 : 3, seed % 5 == 0);
        var release = isUpgraded ? "release=previous broker.log.flush-policy=before-ack" : "";
        var situations = Enumerable.Range(seed / 2 % (Situations.Length / Rounds) * Rounds, Rounds).Select(at => Situations[at]);
        var trash = random.OneOf("", "broker.cluster.trash-retention=0s");
        List<string> steps = [$"cluster {nodes} {release} broker.partition.idle-timeout=2s {trash}"];
        if (random.OneIn(4)) steps.Add($"workload {random.OneOf("events", "state", "accounts ledger=on", "reminders", "group")}");
        steps.AddRange([.. Topics, Write(), "commit plain"]);
        if (isUpgraded) Add(Upgrade, [("", 24), ($"{Ring}*", 10)]);
        foreach (var (work, targets) in random.Shuffled(situations)) Add(work, targets);

        // A majority is enough to continue, after the metadata and then the partitions have waited 10 s for the missing node.
        if (nodes > 1 && random.OneIn(5))
        {
            steps.Add($"check; fail-power * {random.Next(12)} file={Ring} without={random.Next(nodes) + 1}; write *; await-power");
            steps.Add("wait 10; probe");
        }
        else if (random.OneIn(2))
        {
            var (edit, file) = (random.OneOf("flip", "shorten", "empty", "age", "delete"), random.OneOf(Ring, Ring, PlainToken));
            steps.Add("check; snapshot 1; write *; write *; write *; write *; write *");
            steps.Add($"{random.OneOf("kill", "cut-power", "cut-power")} *; {edit} 1 {file}");
        }

        return Script.Of("power", seed, steps);

        string Write() => $"write * via={random.OneOf(TopicChoices.Ways)} codec={random.OneOf(TopicChoices.Codecs)}";

        void Add(string work, (string Path, int Changes)[] targets)
        {
            var (path, changes) = random.OneOf(targets);
            var file = path.Length > 0 ? $"file={path}" : "";
            var again = random.OneIn(2) ? $"again={random.Next(random.OneOf(12, 60))}" : "";
            var (failure, key) = ($"fail-power * {random.Next(changes * nodes)} {file} {random.OneOf(Losses)} {again}", random.Next(5));
            steps.AddRange($"{Enroll}; {work}; await-power".Split("; ").Select(step => step switch
            {
                "$F" => failure,
                "$W" => Write(),
                "$S" => nodes > 1 ? $"erase erased key=k{key}; await-erasure erased" : "wait 65",
                "$I" => nodes > 1 ? "cut-link 1 2,3" : "",
                _ => step.Replace("$K", $"k{key}", StringComparison.Ordinal)
                    .Replace("$M", nodes > 1 ? "2,3" : "1", StringComparison.Ordinal),
            }));
        }
    }
}
