using ActorBroker.Simulation.Scripts;

namespace ActorBroker.Simulation.Generators;

/// <summary>Keys or records of topics with random settings are erased, while a node is away, crashes, or is repaired.</summary>
internal static class ErasureGenerator
{
    private const int Topics = 5, IndexedAtFirst = 3;

    /// <summary>What happens before and after the erasure, on any number of nodes.</summary>
    private static readonly (string Before, string After)[] Situations =
    [
        ("", ""), ("", "kill *; start *"), ("", "stop *; start *"), ("fail-bucket", ""), ("", "alter * key.index=false"),
        ("", "alter t4 key.index=true"),
        ("", "kill 1; delete 1 partitions/t0-0/erased.checkpoint; delete 1 partitions/t1-0/keys; start 1"),
        ("", "delete-records *"), ("", "mistake t0; mistake t1 kind=retention; undo"),
    ];

    private static readonly (string Before, string After)[] ReplicatedSituations =
    [
        ("kill 2", "wait 5"), ("isolate 1; write *; kill 1; wait 6", ""), ("", "cut-power 1"), ("", "kill 3; delete 3 ."),
        ("snapshot 2", "wait 5; kill 2; age 2 ."), ("flip 2 partitions/t0-0", "flip 2 partitions/t1-0; scrub"),
    ];

    public static Script Generate(int seed)
    {
        var random = Draws.From(seed);
        var (nodes, shapes) = (random.OneOf(1, 3, 3), TopicChoices.Shapes.Except(["large", "limit", "oversized"]).ToArray());
        var policy = seed % 3 == 0 ? "broker.log.flush-policy=os" : "";
        List<string> steps = [$"cluster {nodes} {policy} {random.OneOf("", "broker.partition.idle-timeout=1s")}"];
        for (var topic = 0; topic < Topics; topic++)
        {
            var subjects = TopicChoices.Settings.Keys.Except(["flush", "size", "table", "keys"]).Where(_ => random.OneIn(2));
            var settings = subjects.Select(subject => random.OneOf(TopicChoices.Settings[subject]));
            steps.Add($"topic t{topic} key.index={(topic < IndexedAtFirst ? "true" : "false")} reads=all {string.Join(' ', settings)}");
        }

        steps.AddRange(["write * shape=many", Write(), "alter t3 key.index=true", "wait 2", Write(), random.OneOf("", "", "check")]);
        var (before, after) = random.OneOf(nodes > 1 ? [.. Situations, .. ReplicatedSituations] : Situations);
        var isAwaited = random.OneIn(2);
        steps.AddRange([before, Write(), Erase(), $"wait {random.OneOf("0", "0", "1", "1.02", "2")}", after, Write()]);
        if (isAwaited) steps.AddRange([random.OneOf("", "check"), Erase()]);
        return Script.Of("erase", seed, steps);

        string Erase() =>
            $"erase * key=k{random.Next(5)} {random.OneOf("by=key", "by=key", "by=offset", "keep=2")} {(isAwaited ? "" : "wait=off")}";

        string Write() =>
            $"write * via={random.OneOf(TopicChoices.Ways)} shape={random.OneOf(shapes)} codec={random.OneOf(TopicChoices.Codecs)}";
    }
}
