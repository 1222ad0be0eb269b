using ActorBroker.Connect.Sql;

namespace ActorBroker.Connect.Tests.Upgrades;

/// <summary>The manual's first recipe: a file with a key, which a sink copies without options.</summary>
internal sealed class KeyedFileCopy(UpgradedNode node, Items items) : Scenario
{
    private const string Sink = "export-copy";

    /// <summary>Until the source has converted its topic, the sink takes the rows for merged events.</summary>
    public override string[] ConnectorsWithAlarms => [Sink];

    private string Export => Path.Combine(node.Folder, "export.csv");

    public override async Task CreateAsync()
    {
        await File.WriteAllLinesAsync(Export, ["id,name", .. Items.Initial.Select(LineOf)]);
        await node.CreateAsync(["export", "files", "from=export.csv", "topic=export", "key=id"]);
        await node.CreateAsync([Sink, "sql", "topics=export", "to=sqlite:export.db"]);
        await node.StatusAsync(Sink, status => status.Records > 0);
    }

    public override Task ChangeAsync(Round round) => File.AppendAllLinesAsync(Export, [LineOf(round.Updated), LineOf(round.Inserted)]);

    public override async Task CheckAsync()
    {
        await Arrivals.AwaitRowsAsync(Sink, items.Versions.Reverse().DistinctBy(row => row.Id), ReadRowsAsync);
        await node.StatusAsync(Sink, status => status.Lag is { Amount: 0, Alarm: null });
    }

    private static string LineOf(Item row) => $"{row.Id},{row.Name}";

    private async Task<IEnumerable<string>> ReadRowsAsync()
    {
        await using var file = new SqliteTarget(Path.Combine(node.Folder, "export.db"));
        return (await file.QueryAsync("SELECT id, name FROM export", default)).Select(row => string.Join('|', row));
    }
}
