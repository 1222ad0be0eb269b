using System.Text.Json;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Scan;

namespace ActorBroker.Connect.Tests.Scan;

/// <summary>A scan connector as its operator and the consumers of its topics see it.</summary>
internal sealed class ScanConnector(ConnectHarness harness, string name)
{
    public string Name => name;

    public RemedyDriver Operator { get; } = new(harness, name);

    public HashTopic Hashes { get; } = new(harness.Client, $"{harness.Catalog.GroupId}.state.{name}");

    public Task<CliRun> ToolAsync(params string[] words) => CliRun.OfAsync([.. words, "-b", harness.Node.Bootstrap, "--timeout", "90"]);

    /// <param name="settings">Each as <c>name=value</c>.</param>
    public Task<CliRun> TryCreateAsync(string from, params string[] settings) => ToolAsync(
    [
        "connect", "scan", "--name", name, "--from", TestSecrets.Referenced(from),
        .. settings.Prepend("heartbeat=200ms").Prepend("interval=100ms").SelectMany(each => (string[])["--set", each]),
    ]);

    public Task SetAsync(params string[] settings) =>
        Operator.RunAsync("restart", [.. settings.SelectMany(each => (string[])["--set", each])]);

    /// <summary>Waits for the end of one scan of each table that begins after now.</summary>
    public async Task ScanAsync(params string[] tables)
    {
        await Hashes.EnsureAsync(default);
        foreach (var (table, request) in tables.Zip(await Task.WhenAll(tables.Select(table => Hashes.RequestScanAsync(table, default)))))
        {
            try
            {
                await Eventually.GetAsync(() => PositionAsync(table), at => at.Request >= request, ConnectHarness.TimeLimit, table);
            }
            catch (TimeoutException late)
            {
                throw new TimeoutException($"{late.Message} {(await harness.Catalog.ReadStatusesAsync()).GetValueOrDefault(name)}");
            }
        }
    }

    public async Task<IReadOnlyDictionary<string, string>> OffsetsAsync() =>
        await harness.Catalog.ReadPositionsAsync((await harness.Catalog.ListAsync())[name]);

    public async Task DeleteOffsetAsync(string offset) =>
        await harness.Catalog.PositionsOf((await harness.Catalog.ListAsync())[name]).WriteAsync(offset, null, default);

    public async Task<ScanPosition> PositionAsync(string table) => new StateView(await OffsetsAsync())[ScanPosition.All[table]];

    /// <returns>The events of a table, each as its operation and its row, or its key for a delete. Tombstones are left out.</returns>
    public async Task<List<string>> EventsAsync(string table, int countMin = 0) =>
        [.. (await ReadAsync(table, countMin)).Select(each => $"{each.Operation} {each.Row}".TrimEnd())];

    /// <summary>The rows that a consumer has after reading a table's topic. Checks that no change is published twice, or out of
    /// order.</summary>
    public async Task<List<string>> CopyAsync(string table)
    {
        Dictionary<(int Partition, string Key), string> rows = [];
        foreach (var (record, operation, row) in await ReadAsync(table, 0))
        {
            var key = (record.Partition, record.Key);
            var isExpected = operation switch
            {
                "c" => !rows.ContainsKey(key),
                "u" => rows.TryGetValue(key, out var before) && before != row,
                "d" => rows.ContainsKey(key),
                _ => true,
            };
            Assert.True(isExpected, $"{record.TopicPartition}@{record.Offset}: {operation} {row} follows {rows.GetValueOrDefault(key)}");
            if (operation == "t") rows = rows.Where(each => each.Key.Partition != record.Partition).ToDictionary();
            else if (operation == "d") rows.Remove(key);
            else rows[key] = row;
        }

        return [.. rows.Values.Order(StringComparer.Ordinal)];
    }

    public async Task DeleteAsync()
    {
        if ((await harness.Catalog.ListAsync()).GetValueOrDefault(name) is { } connector)
        {
            await harness.Catalog.PutAsync(connector with { Goal = ConnectorGoal.Delete });
        }
    }

    private static string RowOf(JsonElement row) => row.ValueKind != JsonValueKind.Object ? "" : ScanDatabase.TextOf(
        row.EnumerateObject().Select(field => (field.Name, field.Value.ValueKind == JsonValueKind.Null ? null : $"{field.Value}")));

    private async Task<IEnumerable<(ConsumeResult<string, string> Record, string Operation, string Row)>> ReadAsync(
        string table, int countMin) =>
        from record in await harness.ReadAsync($"{name}.{table}", countMin)
        where record.Value is not null
        let change = JsonElement.Parse(record.Value)
        let operation = change.GetProperty("op").GetString()!
        select (record, operation, RowOf(change.GetProperty(operation == "d" ? "before" : "after")));
}
