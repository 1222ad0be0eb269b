using System.Globalization;
using ActorBroker.Connect.Tests.Capture;

namespace ActorBroker.Connect.Tests.Scan;

/// <summary>Runs the <see cref="ScanModel"/> on each engine, or only on the one that <see cref="ScanDatabase.OwnVariable"/> names.
/// ACTORBROKER_SCAN_SEEDS has other seeds, like 7 or 10-30.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class ScanModelTests
{
    private static readonly string? Own = Environment.GetEnvironmentVariable(ScanDatabase.OwnVariable) is [_, ..] from ? from : null;

    public static TheoryData<string> Engines => Own is not null ? [ScanDatabase.Of(Own).Engine]
        : [ScanDatabase.Sqlite, ScanDatabase.Postgres, ScanDatabase.MariaDb, ScanDatabase.Firebird];

    [SkippableTheory]
    [MemberData(nameof(Engines))]
    public Task After_one_quiet_scan_the_copy_equals_the_table(string engine) =>
        RunAsync(engine, Environment.GetEnvironmentVariable("ACTORBROKER_SCAN_SEEDS") ?? "2-3");

    [SkippableFact]
    [Trait(Tier.Name, Tier.Gate)]
    public Task One_history_holds_on_Postgres() => RunAsync(ScanDatabase.Postgres, "1");

    private static async Task RunAsync(string engine, string seeds)
    {
        var range = Array.ConvertAll(seeds.Split('-'), text => int.Parse(text, CultureInfo.InvariantCulture));
        await using var harness = await ConnectHarness.StartAsync();
        await harness.StopWorkerAsync();
        await using var database = Own is null ? await ScanDatabase.CreateAsync(engine, harness.Folder) : ScanDatabase.Of(Own);
        await using var process = database.NeedsTemplate ? new TemplateWorker(harness) : null;
        await using var hosted = process is not null ? null : new KillableWorker(harness, () => harness.Options, () => Task.CompletedTask);
        if (process is not null) await process.StartAsync(database.Engine);
        for (var seed = range[0]; seed <= range[^1]; seed++)
        {
            await new ScanModel(harness, database, () => process?.KillAsync(default) ?? hosted!.KillAsync(default), seed).RunAsync();
        }
    }
}
