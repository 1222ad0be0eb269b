namespace ActorBroker.Benchmarks.Core;

/// <summary>The core figures of docs/performance.md, for one or more published nodes and the floor. Processes of one build differ in
/// speed, so each part runs on several sets of fresh ones, between which the runs alternate.</summary>
internal static class CoreBenchmark
{
    private static readonly Dictionary<string, Func<ProcessSet, Task>> Parts = new()
    {
        ["replicated"] = set => new ReplicatedLoads(set).MeasureAsync(),
        ["flushed"] = set => new DurableLoads(set).MeasureFlushedClientsAsync(),
        ["durable"] = set => new DurableLoads(set).MeasureAsync(),
        ["single"] = SingleNodeLoads.MeasureAsync,
    };

    public static async Task<int> RunAsync(string[] args)
    {
        var options = args.Chunk(2).ToLookup(pair => pair[0], pair => pair.ElementAtOrDefault(1) ?? "");
        string[] builds = [.. options["--node"].Select(Path.TrimEndingDirectorySeparator)];
        if (FindProblem(options, builds, out var sets) is { } problem)
        {
            await Console.Error.WriteLineAsync($"error: {problem}");
            return 2;
        }

        using var end = new Interruption();
        try
        {
            foreach (var (name, measure) in Parts.Where(part => options["--only"].DefaultIfEmpty(part.Key).Contains(part.Key)))
            {
                var metrics = new Metrics();
                for (; metrics.Set < sets; metrics.Set++)
                {
                    await Console.Error.WriteLineAsync($"{name}: set {metrics.Set + 1} of {sets}");
                    using var set = new ProcessSet(builds, new Tool(options["--tool"].Last(), end.Token), metrics, end.Token);
                    await measure(set);
                }

                metrics.Print(name);
            }

            return 0;
        }
        catch (Exception) when (end.Token.IsCancellationRequested)
        {
            return 130;    // the signal has also ended the child processes
        }
    }

    private static string? FindProblem(ILookup<string, string> options, string[] builds, out int sets) =>
        !int.TryParse(options["--sets"].LastOrDefault("3"), out sets) || sets < 1
            ? $"--sets '{options["--sets"].Last()}' is not a number from 1"
        : options.FirstOrDefault(option => option.Key is not ("--tool" or "--node" or "--only" or "--sets")) is { } unknown
            ? $"'{unknown.Key}' is not one of --tool, --node, --only and --sets"
        : options["--only"].Except(Parts.Keys).FirstOrDefault() is { } part
            ? $"--only '{part}' is not one of {string.Join(", ", Parts.Keys)}"
        : !File.Exists(options["--tool"].LastOrDefault())
            ? $"--tool '{options["--tool"].LastOrDefault()}' does not exist: name the published actorbroker tool"
        : builds.DefaultIfEmpty("").FirstOrDefault(folder => !File.Exists($"{folder}/actorbroker-node.dll")) is { } missing
            ? $"--node '{missing}' is not the folder of a published node"
        : builds.DistinctBy(Path.GetFileName).Count() < builds.Length ? "two --node folders have the same name, which heads their column"
        : null;
}
