using ActorBroker.Simulation.Scripts;

namespace ActorBroker.Simulation.Generators;

/// <summary>Topics with random settings and records, whose settings may have changed before, lose their records to a mistake. Any one
/// ordinary event follows, and then the undo, with an interruption.</summary>
internal static class UndoGenerator
{
    public static readonly string[] Mistakes = ["delete", "retention", "both", "recreate", "copy"];

    /// <summary>More of them would exceed the gateway's limit of requests.</summary>
    private const int Topics = 4;

    private const string Upgrade = "install *; start *; wait 8; finalize";

    /// <summary>By the least number of nodes that each needs.</summary>
    private static readonly (int Nodes, string Steps)[] Events =
    [
        (1, "wait 0"), (1, "wait 5"), (1, "kill *; start *"), (1, "stop *; start *"), (1, Upgrade),
        (1, "fill-disk $N leave=12; wait 12"), (1, "fill-disk $N; wait 12; heal *"),
        (3, "kill $N; wait 6"), (3, "cut-power $N; start $N"), (3, "replace $N"), (3, "replace *"), (3, "drain $N; wait 10"),
        (4, "scale-down $N"), (4, "drain $N; wait 10"),
    ];

    public static Script Generate(int seed)
    {
        var random = Draws.From(seed);
        var (nodesMin, between) = random.OneOf(Events);
        var nodes = nodesMin > 1 ? nodesMin : random.OneOf(1, 3);
        var (release, idle) = (between == Upgrade ? "release=previous" : "", random.OneOf("", "broker.partition.idle-timeout=1s"));
        var shapes = TopicChoices.Shapes.Except(["large", "limit", "oversized"]).ToArray();
        List<string> steps = [$"cluster {nodes} {release} {idle} {(seed % 3 == 0 ? "broker.log.flush-policy=os" : "")}"];
        for (var topic = 0; topic < Topics; topic++)
        {
            steps.Add($"topic t{topic} leader={(topic % nodes) + 1} {SomeSettings(oneIn: 3)}");
        }

        for (var round = 0; round < 4; round++)
        {
            steps.AddRange(Enumerable.Range(0, Topics).Where(_ => random.OneIn(2))
                .Select(topic => $"alter t{topic} {SomeSettings(oneIn: 6)} {random.OneOf(TopicChoices.Settings["retention"])}"));
            steps.Add(
                $"write * via={random.OneOf(TopicChoices.Ways)} shape={random.OneOf(shapes)} codec={random.OneOf(TopicChoices.Codecs)}");
            steps.Add(random.OneOf("wait 0", "wait 2", $"commit t{round}", $"commit t{round}", $"delete-records t{round}"));
        }

        // What a shortened retention removes is not replicated again, so it survives the loss of one disk, but not of all.
        var mistakes = between == "replace *" ? [.. Mistakes.Except(["retention", "both"])] : Mistakes;
        for (var topic = 0; topic < Topics; topic++)
        {
            steps.Add($"mistake t{topic} kind={random.OneOf(mistakes)} {random.OneOf("", "transactions=commit")}");
        }

        steps.Add(between.Replace("$N", $"{random.Next(nodes) + 1}", StringComparison.Ordinal));
        steps.AddRange([$"undo interrupt={random.Next(100)}", between.StartsWith("drain", StringComparison.Ordinal) ? "undrain *" : ""]);
        return Script.Of("undo", seed, steps);

        string SomeSettings(int oneIn) => string.Join(' ', TopicChoices.Settings
            .Where(subject => subject.Key != "retention" && random.OneIn(oneIn)).Select(subject => random.OneOf(subject.Value)));
    }
}
