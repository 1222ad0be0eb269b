using System.Text.RegularExpressions;

namespace ActorBroker.Tests.Conventions;

/// <summary>Dependency order: an entry of a list may use earlier entries, never later ones.</summary>
public static class Layers
{
    private const string Broker = "src/ActorBroker/";

    /// <summary>Namespaces, named after the folders below src. Those before Akka use no actors.</summary>
    private static readonly string[] Order =
    [
        "ActorBroker.Log", "ActorBroker.Raft", "ActorBroker.Kafka", "ActorBroker.Objects",
        "Akka",
        "ActorBroker.Messages", "ActorBroker.Workarounds", "ActorBroker.Scheduling", "ActorBroker.Ranking",
        "ActorBroker.Versions",
        "ActorBroker.Configuration", "ActorBroker.Limits", "ActorBroker.Security", "ActorBroker.Observability", "ActorBroker.History",
        "ActorBroker.Topics", "ActorBroker.Storage", "ActorBroker.Replication", "ActorBroker.Migration", "ActorBroker.Cluster",
        "ActorBroker.Partitions", "ActorBroker.Membership", "ActorBroker.Controller", "ActorBroker.Alarms",
        "ActorBroker.Coordination", "ActorBroker.Groups", "ActorBroker.Transactions", "ActorBroker.Delays", "ActorBroker.Shares",
        "ActorBroker.Restore", "ActorBroker.Holds",
        "ActorBroker.Undo", "ActorBroker.Scrubbing", "ActorBroker.Validation",
        "ActorBroker.Sessions", "ActorBroker.Gateway", "ActorBroker.Testing",
    ];

    /// <summary>The folders of other projects. Files in a project's root are its entry point: they may use every folder, and every folder
    /// may use them.</summary>
    private static readonly Dictionary<string, string[]> FoldersOf = new()
    {
        ["ActorBroker.Administration"] = ["Alarms", "Doctor", "Lineage"],
        ["ActorBroker.Cli"] = ["Output", "Input", "Administration", "Security", "Bench", "Commands", "Connectors", "Migration",
            "DeadLetters", "Doctor", "Top", "Lineage", "Erasure", "Completion"],
        ["ActorBroker.Client"] = ["Errors", "Serialization", "Telemetry", "Groups", "Tokens", "Wire", "Cluster", "Admin", "Keys",
            "Links", "DeadLetters", "Retrying", "Consuming", "Producing", "Processing", "Sharing", "Connectors"],
        ["ActorBroker.Connect"] =
            ["Columnar", "Text", "Running", "Verification", "Capture", "Files", "Http", "Postgres", "MySql", "Lake", "Mirror",
                "Search", "Sql", "Stores", "Redis", "MongoDb", "Scan", "Testing"],
        ["ActorBroker.SchemaRegistry"] = ["Schemas", "Rows", "Codecs", "Validation"],
        ["ActorBroker.Persistence"] = ["Storage", "Journal", "Snapshots", "Queries", "Import"],
        ["ActorBroker.Tables"] = ["Forgetting", "Catalogs"],
        ["ActorBroker.Streams"] = ["State", "Tasks", "Windows", "Processors", "Queries", "Topologies", "Running", "Testing"],
        ["ActorBroker.WebConsole"] = ["Metrics", "Http", "Records", "Api"],
    };

    /// <summary>Further names that a layer must not use.</summary>
    private static readonly (string Layer, string Names, string Reason)[] Without =
    [
        ("ActorBroker.Log", @"Microsoft\.Extensions|System\.Diagnostics\.Tracing", "the log returns facts, the owning actor logs them"),
        ("ActorBroker.Raft", @"Microsoft\.Extensions|System\.(IO|Net|Threading)",
            "the core is a pure state machine: its caller carries out what it says"),
        ("ActorBroker.Kafka", @"Microsoft\.Extensions|System\.(IO|Net)", "the protocol is bytes and values: no I/O, no logging"),
        ("ActorBroker.Messages", @"Akka\.(?!Actor|Serialization|Configuration)\w",
            "messages know no actor but its reference, and how they are serialized"),
    ];

    public static IEnumerable<Finding> Find(SourceFile file)
    {
        if (file.Path.Split('/') is [_, var project, var folder, _, ..] && FoldersOf.TryGetValue(project, out var folders))
        {
            return InProject(file, RootNamespaceOf(project), folders, Array.IndexOf(folders, folder));
        }

        var space = Path.GetDirectoryName(file.Path["src/".Length..])!.Replace('/', '.').Replace('\\', '.');
        var layer = Array.FindIndex(Order, each => $"{space}.".StartsWith($"{each}.", StringComparison.Ordinal));
        if (layer < 0)
        {
            return file.IsIn(Broker) && space != "ActorBroker"
                ? [new Finding(file.Path, 1, $"{space} has no place in {nameof(Layers)}.{nameof(Order)}: give it one.")]
                : [];
        }

        var findings = Names(file, @"(?<![\w.])(ActorBroker\.\w+|Akka)\b[\w.]*")
            .Where(name => Array.IndexOf(Order, name.Groups[1].Value) > layer)
            .Select(name => Wrong(file, name, $"{Order[layer]} uses what is before it in {nameof(Layers)}.{nameof(Order)}"));
        foreach (var (_, names, reason) in Without.Where(each => each.Layer == Order[layer]))
        {
            findings = findings.Concat(Names(file, $@"(?<![\w.])({names})\b[\w.]*").Select(name => Wrong(file, name, reason)));
        }

        return file.IsIn(Broker) ? findings.Concat(Misplaced(file, space)) : findings;
    }

    private static IEnumerable<Finding> InProject(SourceFile file, string project, string[] folders, int place) => place < 0
        ? [new Finding(file.Path, 1, $"its folder has no place in {nameof(Layers)}.{nameof(FoldersOf)}: give it one.")]
        : Names(file, $@"(?<![\w.]){Regex.Escape(project)}\.(\w+)[\w.]*")
            .Where(name => Array.IndexOf(folders, name.Groups[1].Value) > place)
            .Select(name => Wrong(file, name, $"{folders[place]} uses what is before it in {nameof(Layers)}.{nameof(FoldersOf)}"));

    private static string RootNamespaceOf(string project) => project == "ActorBroker.SchemaRegistry" ? "ActorBroker.Registry" : project;

    private static MatchCollection Names(SourceFile file, string pattern) => Regex.Matches(file.Code, pattern);

    private static Finding Wrong(SourceFile file, Match name, string reason) =>
        new(file.Path, file.LineAt(name.Index), $"`{name.Value}` points the wrong way: {reason}.");

    private static IEnumerable<Finding> Misplaced(SourceFile file, string space) => Names(file, @"(?m)^namespace\s+([\w.]+)")
        .Where(name => name.Groups[1].Value != space)
        .Select(
            name => new Finding(
                file.Path, file.LineAt(name.Index), $"namespace {name.Groups[1].Value} in the folder of {space}: they have one name."));
}
