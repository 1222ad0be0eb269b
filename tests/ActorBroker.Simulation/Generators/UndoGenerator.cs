using ActorBroker.Simulation.Scripts;

namespace ActorBroker.Simulation.Generators;

/// <summary>Topics with random settings and records lose them to a mistake, and are restored, with an interruption and with a node down.
/// </summary>
internal static class UndoGenerator
{
    public static readonly string[] Mistakes = ["delete", "retention", "both"];

    /// <summary>More of them would exceed the gateway's limit of requests.</summary>
    private const int Topics = 4;

    public static Script Generate(int seed)
    {
        var random = Draws.From(seed);
        var (nodes, shapes) = (random.OneOf(1, 3, 3), TopicChoices.Shapes.Except(["large", "limit", "oversized"]).ToArray());
        List<string> steps = [$"cluster {nodes} {random.OneOf("", "broker.partition.idle-timeout=1s")}"];
        for (var topic = 0; topic < Topics; topic++)
        {
            var subjects = TopicChoices.Settings.Keys.Except(["flush", "size", "table"]).Where(_ => random.OneIn(3));
            steps.Add($"topic t{topic} {string.Join(' ', subjects.Select(subject => random.OneOf(TopicChoices.Settings[subject])))}");
        }

        for (var round = 0; round < 4; round++)
        {
            steps.Add(
                $"write * via={random.OneOf(TopicChoices.Ways)} shape={random.OneOf(shapes)} codec={random.OneOf(TopicChoices.Codecs)}");
            steps.Add(random.OneOf("wait 0", "wait 2", $"commit t{round}", $"delete-records t{round}"));
        }

        steps.AddRange(Enumerable.Range(0, Topics).Select(topic => $"mistake t{topic} kind={random.OneOf(Mistakes)}"));
        steps.Add(random.OneOf("wait 0", "kill *; start *", nodes > 1 ? $"kill {random.Next(nodes) + 1}; wait 6" : "stop 1; start 1"));
        steps.Add($"undo interrupt={random.Next(100)}");
        return Script.Of("undo", seed, steps);
    }
}
