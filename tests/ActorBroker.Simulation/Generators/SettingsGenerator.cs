using ActorBroker.Simulation.Scripts;

namespace ActorBroker.Simulation.Generators;

/// <summary>Topics with every pair of settings, ways in and record shapes. Each changes a setting midway, and its cluster restarts.
/// </summary>
internal static class SettingsGenerator
{
    private const int TopicsPerScript = 10;

    public static IReadOnlyDictionary<string, string[]> Subjects { get; } = new Dictionary<string, string[]>(TopicChoices.Settings)
    {
        ["way"] = [.. TopicChoices.Ways, "link", "restore"],
        ["shape"] = TopicChoices.Shapes,
        ["codec"] = TopicChoices.Codecs,
        ["change"] = [.. TopicChoices.Settings.Keys],
        ["cluster"] = ["1 stop", "1 kill", "3 kill"],
    };

    public static IEnumerable<Script> Generate(int seed)
    {
        var random = Draws.From(seed);
        return Pairwise.Cover(Subjects, random).GroupBy(row => row["cluster"]).SelectMany(rows => rows.Chunk(TopicsPerScript))
            .Select((rows, number) => Script.Of($"settings {number}", seed, StepsOf(rows, random)));
    }

    private static IEnumerable<string> StepsOf(Dictionary<string, string>[] rows, Random random)
    {
        var cluster = rows[0]["cluster"].Split(' ');
        var topics = rows.Select((row, number) => PhasesOf($"t{number}", row, random)).ToArray();
        return
        [
            $"cluster {cluster[0]}", .. topics.Select(each => each.First), "wait 2", .. topics.Select(each => each.Change), "wait 2",
            .. topics.Select(each => each.Last), $"{cluster[1]} *",
        ];
    }

    private static (string First, string Change, string Last) PhasesOf(string name, Dictionary<string, string> row, Random random)
    {
        var (way, subject) = (row["way"], row["change"]);
        var isCopied = way is "link" or "restore";
        var changed = random.OneOf([.. TopicChoices.Settings[subject].Except([row[subject]])]);

        // A link does not copy a table's settings.
        var settings = string.Join(' ', TopicChoices.Settings.Keys.Where(each => !isCopied || each != "table").Select(each => row[each]));
        var (change, table) = isCopied && subject == "table" ? ("", changed) : ($"alter {name} {changed}", row["table"]);
        var arrival = isCopied ? $"{(way == "link" ? "promote" : way)} {name}; alter {name} {table}" : "";
        return (
            $"topic {name} reads=all {(isCopied ? "cluster=other" : "")} {settings}; {Writes()}; {(way == "link" ? $"link {name}" : "")}",
            $"{change}; {Writes()}",
            $"{arrival}; {Write(random.OneOf(TopicChoices.Shapes))}");

        string Writes() => $"{Write(row["shape"])}; {Write(random.OneOf("small", "tombstone", "delayed"))}";

        string Write(string shape) =>
            $"write {name} via={(isCopied ? random.OneOf("idempotent", "transaction") : way)} shape={shape} codec={row["codec"]}";
    }
}
