using System.Globalization;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Messages;
using Npgsql;
using Parquet.Serialization;

namespace ActorBroker.Samples.Bookshop;

/// <summary>Checks all outputs against a direct computation from the orders sold.</summary>
/// <param name="lake">The folder with the Parquet files.</param>
/// <param name="catalog">A node's Iceberg catalog.</param>
internal sealed class Audit(IReadOnlyList<Order> sold, BrokerClient client, Database database, string lake, Uri catalog, TextWriter output)
{
    /// <summary>How long to wait for results that are still in flight.</summary>
    private static readonly TimeSpan ResultTimeout = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    /// <exception cref="ShopException">A result is still wrong after the timeout.</exception>
    public async Task RunAsync(CancellationToken ct)
    {
        await ExpectAsync(
            "orders in the log, each once", sold, async () => (await ReadAsync<Order>(Names.Orders, ct)).Select(record => record.Value),
            ct);
        await ExpectAsync("sums of a country's minute", await SalesAsync(ct), async () =>
            (await ReadAsync<Sales>(Names.Sales, ct)).Select(record => record.Value)
                .GroupBy(sum => (sum.Country, sum.Minute), (_, sums) => sums.Last()), ct);

        // The HTTP logins and the shipping service are at-least-once, so their results may have duplicates.
        await ExpectAsync(
            "fraud alarms", Ids(Customers.IsFraudster),
            async () => (await ReadAsync<Alarm>(Names.Alarms, ct)).Select(record => record.Value.Order).Distinct(), ct);
        await ExpectAsync("parcels", Ids(order => !Shipping.HasNoAddress(order)), () => OrdersInAsync(Names.Parcels, ct), ct);
        await ExpectAsync("dead letters", Ids(Shipping.HasNoAddress), () => OrdersInAsync(Names.DeadLetters, ct), ct);

        var seas = Ids(order => order.Title.EndsWith(" Sea", StringComparison.Ordinal));
        await ExpectAsync(
            "rows of the search table", Ids(_ => true),
            () => FindAsync("(id, visit, title, country, total::numeric) IN (TABLE orders)", ct), ct);
        await ExpectAsync("of them found by the word sea", seas, () => FindAsync("_search @@ 'sea'", ct), ct);
        await ExpectAsync("orders in Parquet files", Ids(_ => true), () => LakeAsync(Names.Orders, "id", ct), ct);
        await ExpectAsync("metrics in Parquet files", Ids(_ => true), () => LakeAsync(Names.Metrics, nameof(Metric.Order), ct), ct);
        await ExpectAsync("rows in the Iceberg table", Ids(_ => true), async () => Enumerable.Range(1, await TableRowsAsync(ct)), ct);
    }

    private int[] Ids(Func<Order, bool> predicate) => [.. sold.Where(predicate).Select(order => order.Id)];

    /// <summary>An order counts toward the minute of its record's timestamp.</summary>
    private async Task<IReadOnlyList<Sales>> SalesAsync(CancellationToken ct) => [.. (await ReadAsync<Order>(Names.Orders, ct)).GroupBy(
        record => (record.Value.Country, Minute: DateTimeOffset.FromUnixTimeMilliseconds(record.TimestampMs / 60_000 * 60_000)),
        (of, records) => new Sales(of.Country, of.Minute, records.Sum(record => record.Value.Total)))];

    /// <summary>Waits until exactly the expected items are found, in any order.</summary>
    private async Task ExpectAsync<T>(string what, IReadOnlyList<T> expected, Func<Task<IEnumerable<T>>> find, CancellationToken ct)
    {
        for (var startedAt = TimeProvider.System.GetTimestamp(); ; await Task.Delay(PollInterval, TimeProvider.System, ct))
        {
            T[] found = [.. await find()], missing = [.. expected.Except(found)];
            if (missing.Length == 0 && found.Length == expected.Count)
            {
                await output.WriteLineAsync($"{found.Length,8} {what}", ct);
                return;
            }

            if (TimeProvider.System.GetElapsedTime(startedAt) > ResultTimeout)
            {
                throw new ShopException(
                    $"WRONG: {found.Length} {what}, and there should be {expected.Count}. Missing: {string.Join(", ", missing.Take(10))}");
            }
        }
    }

    private async Task<IEnumerable<int>> OrdersInAsync(string topic, CancellationToken ct) =>
        (await ReadAsync<Order>(topic, ct)).Select(record => record.Value.Id).Distinct();

    private async Task<List<ConsumeResult<byte[], T>>> ReadAsync<T>(string topic, CancellationToken ct)
    {
        if (await client.Admin.FindTopicAsync(topic, ct) is not { } found)
        {
            return [];
        }

        var committed = OffsetSpec.Latest with { IsolationLevel = IsolationLevel.ReadCommitted };
        var ends = await client.Admin.OffsetsAsync(
            [.. found.Partitions.Select(partition => new TopicPartition(topic, partition.Number))], committed, ct: ct);
        await using var consumer = client.CreateConsumer<byte[], T>(new() { ValueDeserializer = Deserializers.Json<T>() });
        consumer.Assign(ends.Select(end => new TopicPartitionStart(end.Key, Start.Earliest) { End = end.Value.Offset }));
        return await consumer.ToListAsync(ct);
    }

    private async Task<IEnumerable<int>> FindAsync(string condition, CancellationToken ct)
    {
        try
        {
            return await database.ExecuteAsync($"SELECT array_agg(id::int) FROM search WHERE {condition}", [], ct) as int[] ?? [];
        }
        catch (PostgresException refused) when (refused.SqlState == PostgresErrorCodes.UndefinedTable)
        {
            return [];
        }
    }

    /// <summary>The number of rows, by the summary of the table's current snapshot.</summary>
    private async Task<int> TableRowsAsync(CancellationToken ct)
    {
        using var http = new HttpClient();
        using var response = await http.GetAsync(new Uri(catalog, $"v1/namespaces/default/tables/{Names.Orders}"), ct);
        var snapshots = JsonNode.Parse(await response.Content.ReadAsStringAsync(ct))?["metadata"]?["snapshots"]?.AsArray();
        var summary = snapshots?.MaxBy(snapshot => (long)snapshot!["sequence-number"]!)?["summary"];
        return Count("total-records") - Count("total-position-deletes");

        int Count(string name) => int.Parse((string?)summary?[name] ?? "0", CultureInfo.InvariantCulture);
    }

    private async Task<IEnumerable<int>> LakeAsync(string topic, string column, CancellationToken ct)
    {
        List<int> ids = [];
        var folder = Directory.CreateDirectory(Path.Combine(lake, topic));
        foreach (var file in folder.EnumerateFiles("*.parquet", SearchOption.AllDirectories))
        {
            await using var stream = file.OpenRead();
            ids.AddRange(
                (await ParquetSerializer.DeserializeUntypedAsync(stream, cancellationToken: ct)).Data.Select(
                    row => (int)(long)row[column]));
        }

        return ids;
    }
}
