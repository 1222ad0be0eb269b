using System.Text.RegularExpressions;
using ActorBroker.Simulation.Scripts;
using ActorBroker.Simulation.Steps;
using ActorBroker.Simulation.World;

namespace ActorBroker.Simulation.Generators;

/// <summary>Uses every feature, stops the cluster, and then deletes, empties, shortens or ages whatever node 1 has on its disk.</summary>
/// <remarks>The partitions of users are independent of each other, so one script changes one file in each of them.</remarks>
internal static partial class FileGenerator
{
    private const string Settings =
        "broker.cluster.records-per-snapshot=10 broker.partition.key-index-memory=16k broker.events.enabled=on";

    private const string Tiered = "remote.storage.enable=true remote.log.upload.interval.ms=700 local.retention.bytes=0";

    private static readonly string[] Edits = ["delete", "empty", "shorten", "age"];

    /// <summary>The restart and the second round make the files differ from their snapshot.</summary>
    private static readonly string[] Use =
    [
        "topic plain segment.bytes=600 schema.validation.value=full",
        "topic compacted key.index=true cleanup.policy=compact segment.ms=1000 min.cleanable.dirty.ratio=0",
        $"topic tiered key.index=true segment.ms=1000 {Tiered}",
        "write * shape=old; write tiered shape=many; write compacted shape=many",
        "write * via=aborted; write * shape=delayed; delete-records plain; commit plain; erase compacted key=k2; wait 2",
        "stop 1; snapshot 1; start 1; wait 4; elect",
        "alter plain retention.ms=-1; write tiered shape=many",
        "write * via=aborted; write * via=transaction; write * shape=tombstone; write * via=retried",
        "commit plain; scrub; wait 3; write plain via=open; write compacted shape=delayed; write plain shape=delayed",
        "erase tiered",
    ];

    /// <summary>Retention empties the logs while node 3 is down, so only node 1's side files can show that node 3 must not lead.</summary>
    private static readonly string[] EmptiedLog =
    [
        "topic a leader=2 segment.bytes=600 segment.ms=1000; write a shape=many; write a; stop 1; snapshot 1; start 1; wait 3",
        "stop 2; wait 4; write a; start 2; wait 3; elect; write a; wait 2",
        "stop 3; write a; write a; wait 2; alter a retention.ms=1000; wait 12",
    ];

    public static IEnumerable<Script> Generate(int seed)
    {
        var number = 0;
        foreach (var (nodes, end) in new[] { (3, "kill"), (3, "stop"), (1, "kill"), (1, "stop") })
        {
            string[] before = [$"cluster {nodes} {Settings}", .. Use, $"{end} *"];
            var directories = EditsAfter(before, seed)
                .GroupBy(each => IndependentPartitionOf(each.Path, nodes), each => each.Step).ToList();
            var together = directories.Where(each => each.Key.Length > 0).SelectMany(steps => steps.Index())
                .GroupBy(step => step.Index, step => step.Item, (_, steps) => string.Join("; ", steps));
            foreach (var edits in together.Concat(directories.Single(each => each.Key.Length == 0)))
            {
                yield return Script.Of($"files {number++} ({nodes} nodes, {end})", seed, [.. before, edits]);
            }
        }

        foreach (var (policy, end) in new[] { ("before-ack", "stop"), ("before-ack", "cut-power"), ("os", "cut-power") })
        {
            string[] before = [$"cluster 3 broker.log.flush-policy={policy}", .. EmptiedLog, $"stop 2; {end} 1"];
            foreach (var (_, step) in EditsAfter(before, seed).Where(each => IndependentPartitionOf(each.Path, nodes: 3) == "a-0"))
            {
                var name = $"files {number++} (emptied log, {policy}, {end})";
                yield return Script.Of(name, seed, [.. before, step, "start 1,3; wait 12; write a"]);
            }
        }
    }

    private static IEnumerable<(string Path, string Step)> EditsAfter(string[] steps, int seed) =>
        PathsAfter(Script.Of("survey", seed, steps)).SelectMany(
            each => Edits.Where(edit => each.Bytes > 0 || edit is "delete" or "age"), (each, edit) => (each.Path, $"{edit} 1 {each.Path}"));

    /// <summary>Each file, each group of numbered files, and each directory.</summary>
    private static IEnumerable<(string Path, int Bytes)> PathsAfter(Script use)
    {
        using var trace = new Trace(null);
        var survey = new ScriptRun(use, trace) { EndsWithCheck = false };
        survey.Run(TimeSpan.FromMinutes(5));
        var files = survey.Cluster.Nodes[0].Disk.Contents().Where(file => FileSteps.IsData(file.Key))
            .Select(file => (Path: FileSteps.RelativePathOf(file.Key), file.Value.Length));
        if (survey.Problems is [var problem, ..]) throw new InvalidOperationException(problem);
        var groups = files.GroupBy(file => FileNumber().Replace(file.Path, "*"), file => file.Length).ToList();
        return
        [
            .. groups.Select(group => (group.Key, group.Sum())),
            .. groups.Where(group => group.Count() > 1).SelectMany(group => group.Reverse().Select((it, at) => ($"{group.Key}@{at}", it))),
            .. groups.SelectMany(group => group.Key.Index().Where(letter => letter.Item == '/'), (group, slash) => group.Key[..slash.Index])
                .Append(".").Distinct().Select(directory => (directory, 1)),
        ];
    }

    /// <returns>Empty if an alarm about this path could excuse the symptoms of another. With three nodes, nothing is excused.</returns>
    private static string IndependentPartitionOf(string path, int nodes) =>
        path.Split('/') is ["partitions", var name, ..] && (nodes > 1 || name[0] != '_') ? name : "";

    /// <summary>Offsets and IDs, which change with every step that a shrunk script leaves out.</summary>
    [GeneratedRegex("[0-9a-f]{8,}([-_][0-9a-f]+)*")]
    private static partial Regex FileNumber();
}
