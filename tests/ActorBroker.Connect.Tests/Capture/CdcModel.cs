using System.Collections.Concurrent;
using System.Globalization;
using ActorBroker.Connect.Schemas;
using ActorBroker.Connect.Tests.Capture.Copies;
using ActorBroker.Tables;

namespace ActorBroker.Connect.Tests.Capture;

/// <summary>The model test of change data capture. ACTORBROKER_CDC_SEEDS=1-300 runs other seeds; a seed's remainder by five chooses the
/// encoding.</summary>
internal static class CdcModel
{
    private const int SeedsAtOnce = 8, FailuresMax = 10;
    private static readonly string[] Encodings = ["json", "typed-json", "avro", "protobuf", "json-schema"];

    /// <summary>Keeps the names of tests apart that share a node.</summary>
    private static int _runs;

    /// <summary>After random DML, DDL and faults, a topic and its Iceberg table equal the database.</summary>
    /// <param name="disconnect">Ends the database sessions of a worker that was killed.</param>
    /// <param name="isHarmless">Whether to use only events that need no alarm and no snapshot, and to fail at either.</param>
    public static async Task RunAsync(
        TablesHarness shared, Func<ModelSeed, IModelTable> create, Func<Task> disconnect, bool isHarmless = false)
    {
        var (harness, run) = (shared.Harness, Interlocked.Increment(ref _runs));
        await AllowAllSchemaChangesAsync(harness);
        await harness.StopWorkerAsync();
        await using var worker = new KillableWorker(
            harness, () => TableConnector.AddTo(harness.Options, new(shared.Store, concurrencyMax: 2)), disconnect);
        ConcurrentQueue<string> failures = [];

        await Parallel.ForEachAsync(Seeds(), new ParallelOptions { MaxDegreeOfParallelism = SeedsAtOnce }, async (seed, _) =>
        {
            if (failures.Count >= FailuresMax) return;
            var name = $"m{run}s{seed}";
            if (await new ModelRun(shared, create, worker, name, seed, isHarmless).RunAsync() is { } failure)
            {
                failures.Enqueue(Save(name, failure));
            }
        });

        Assert.True(failures.IsEmpty, string.Join("\n\n", failures));
    }

    /// <summary>Through faults of the servers, a sink's tables equal the source's, or a status has a remedy that makes them so.</summary>
    public static async Task RunCopiesAsync(Func<ModelServers> create)
    {
        ConcurrentQueue<string> failures = [];
        foreach (var seeds in Seeds().GroupBy(seed => (seed - 1) / SeedsAtOnce).TakeWhile(_ => failures.Count < FailuresMax))
        {
            await using var servers = create();
            await servers.StartAsync();

            // Every reader of a status reads all earlier ones too, so a new node costs less than a shared one.
            await using var harness = await ConnectHarness.StartAsync(all => all with { MeasureInterval = TimeSpan.FromSeconds(1) });
            await AllowAllSchemaChangesAsync(harness);
            await harness.StopWorkerAsync();
            await using var worker = new KillableWorker(harness, () => harness.Options, () => Task.CompletedTask);
            var group = new SeedGroup(worker, seeds.Key, (seed, failure) => failures.Enqueue(Save($"{servers.Kind}-{seed}", failure)));
            var statuses = new RecentStatuses(harness.Catalog);
            await group.RunAsync(servers, seeds.Select(seed => new CopyRun(harness, statuses, servers, seed)));
        }

        Assert.True(failures.IsEmpty, string.Join("\n\n", failures));
    }

    public static string EncodingOf(int seed) => Encodings[seed % Encodings.Length];

    public static T Pick<T>(this Random random, params T[] items) => items[random.Next(items.Length)];

    public static Task PauseAsync(int milliseconds)
    {
        var since = TimeProvider.System.GetTimestamp();
        return Eventually.TrueAsync(() => TimeProvider.System.GetElapsedTime(since).TotalMilliseconds >= milliseconds);
    }

    public static IEnumerable<int> Seeds()
    {
        var range = (Environment.GetEnvironmentVariable("ACTORBROKER_CDC_SEEDS") ?? "1-5").Split('-')
            .Select(text => int.Parse(text, CultureInfo.InvariantCulture)).ToArray();
        return Enumerable.Range(range[0], range[^1] - range[0] + 1);
    }

    /// <returns>The failure's first lines, and the file that has the rest.</returns>
    private static string Save(string name, string failure)
    {
        var path = Path.Combine(Path.GetTempPath(), $"actorbroker-cdc-{name}.sql");
        File.WriteAllText(path, failure);
        return $"{string.Join('\n', failure.Split('\n').Take(4))}\nIts statements are in {path}";
    }

    /// <summary>Turns off the schema registry's compatibility check. With the check, the connector stops at the first column that changes
    /// its type, which would end most runs early.</summary>
    public static async Task AllowAllSchemaChangesAsync(ConnectHarness harness)
    {
        var request = new RegistryRequest("PUT", ["config"], _ => null, """{"compatibility":"NONE"}"""u8.ToArray());
        var response = await new SchemaRegistry(harness.Client).AnswerAsync(request, default);
        Assert.Equal(200, response.Status);
    }
}
