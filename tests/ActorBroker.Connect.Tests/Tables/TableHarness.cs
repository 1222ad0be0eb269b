using System.Collections.Immutable;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Clients.Acceptance.Programs;

namespace ActorBroker.Connect.Tests.Tables;

/// <summary>Finds tables in a cluster, and reads them with PyIceberg.</summary>
internal static class TableHarness
{
    public static Task<TopicDescription> CreateTableTopicAsync(
        this ConnectHarness harness, string topic, int partitions, params string[] settings) =>
        harness.Client.Admin.EnsureTopicAsync(new NewTopic(
            topic, partitions, Configs: ConnectHarness.Settings(["table.enable=true", "table.commit.interval.ms=100", .. settings])));

    public static async Task<ConnectorDescription> TableOfAsync(this ConnectHarness harness, string topic) => (await Eventually.GetAsync(
        async () => (await harness.Catalog.ListAsync()).Values
            .FirstOrDefault(each => each.Kind == TableNames.Kind && each.Settings.GetValueOrDefault("topic") == topic),
        found => found is not null, ConnectHarness.TimeLimit))!;

    /// <summary>Waits until the entry <paramref name="name"/> in the table connector's stored offsets equals <paramref name="value"/>, and
    /// returns all entries. The connector stores them with each table commit: for example, "offsets", "rows" and "metadata".</summary>
    public static async Task<ImmutableDictionary<string, string>> AwaitEntryAsync(
        this ConnectHarness harness, string topic, string name, string value)
    {
        var connector = await harness.TableOfAsync(topic);
        try
        {
            return await Eventually.GetAsync(
                () => harness.Catalog.ReadPositionsAsync(connector), entries => entries.GetValueOrDefault(name) == value,
                ConnectHarness.TimeLimit);
        }
        catch (TimeoutException late)
        {
            throw new TimeoutException($"{name} is not {value}: {string.Join(", ", await harness.Catalog.ReadStatusesAsync())}", late);
        }
    }

    /// <param name="script">Python that has <c>tables</c> and <c>rows(table, filter)</c>.</param>
    /// <returns>The lines that it prints.</returns>
    public static async Task<string[]> PyIcebergAsync(string script, params string[] metadataUrls)
    {
        const string Prelude = """
            import sys
            from pyiceberg.table import StaticTable
            tables = [StaticTable.from_metadata(url) for url in sys.argv[1:]]
            def rows(table, condition='true', **options):
                return sorted(table.scan(condition, **options).to_arrow().to_pylist(), key=lambda row: (row['_partition'], row['_offset']))

            """;
        using var folder = new TemporaryFolder();
        var printed = Path.Combine(folder.Path, "printed");
        var program = $"{Prelude}sys.stdout = open(r'{printed}', 'w', encoding='utf-8')\n{script}\nsys.stdout.flush()";
        var (exitCode, output) = await ChildProcess.RunAsync(
            ClientPrograms.IcebergPython, ["-X", "utf8", "-c", program, .. metadataUrls], ConnectHarness.TimeLimit);
        Assert.True(exitCode == 0, output);
        return await File.ReadAllLinesAsync(printed);
    }
}
