using System.Globalization;
using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.Connect.Tests.Tables;

namespace ActorBroker.Connect.Tests.Upgrades;

/// <summary>A current-state table of change events, and an append table of the file source's lines.</summary>
internal sealed class IcebergTables(UpgradedNode node, Items items) : Scenario
{
    private const string Script = """
        print(*(table.metadata.table_uuid for table in tables))
        for table in tables:
            print(*sorted(f"{row['id']}|{row['name']}" for row in rows(table)))
        """;

    private static readonly string[] Topics = [DatabaseSources.PostgresTopic, FeedSources.FilesTopic];
    private string? _uuids;

    public override async Task CreateAsync()
    {
        await ClientPrograms.PyIceberg.RequireAsync();
        foreach (var topic in Topics)
        {
            await node.RunToolAsync("topics", "alter", topic, "--config", "table.enable=true", "table.commit.interval.ms=500");
            await node.Harness.TableOfAsync(topic);
        }
    }

    public override async Task CheckAsync()
    {
        var printed = await TableHarness.PyIcebergAsync(Script, await Task.WhenAll(Topics.Select(AwaitMetadataAsync)));

        // A table that was rebuilt has the same rows, but a new UUID.
        Assert.Equal([_uuids ??= printed[0], LineOf(items.Rows), LineOf(items.Versions)], printed);
    }

    private static string LineOf(IEnumerable<Item> rows) => string.Join(' ', rows.Select(row => $"{row}").Order(StringComparer.Ordinal));

    /// <returns>The URL of a version that has the topic's last record.</returns>
    private async Task<string> AwaitMetadataAsync(string topic)
    {
        var connector = await node.Harness.TableOfAsync(topic);
        var last = (await node.Harness.ReadAsync(topic, countMin: 1))[^1].Offset;
        var entries = await Eventually.GetAsync(
            () => node.Harness.Catalog.ReadPositionsAsync(connector),
            found => long.Parse(found.GetValueOrDefault("offsets", "0"), CultureInfo.InvariantCulture) > last.Value,
            UpgradedNode.TimeLimit, $"{connector}");
        return entries["metadata"];
    }
}
