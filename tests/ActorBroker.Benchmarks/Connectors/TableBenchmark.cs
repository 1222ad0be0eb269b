using System.Diagnostics;
using System.Globalization;
using System.Text;
using ActorBroker.Benchmarks.Cluster;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect;
using ActorBroker.Registry.Rows;
using Akka.Actor;

namespace ActorBroker.Benchmarks.Connectors;

/// <summary>Measures how fast one node writes a topic's existing records to a table in its local folder, and then how long a single new
/// record takes to appear in the table.</summary>
/// <remarks>CPU time is that of the whole node: the broker's reads, the writer and its merges. Byte counts include only keys and
/// values.</remarks>
internal sealed class TableBenchmark(BrokerClient client, NodeProcess node, long bytesMin)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private static readonly DataType Order = DataType.Row(
        "Order", new("id", TypeWidening.Long), new("customer", TypeWidening.Text), new("item", TypeWidening.Text),
        new("quantity", DataType.Of(DataKind.Int32)), new("price", TypeWidening.Double), new("paid", TypeWidening.Boolean),
        new("created", DataType.Of(DataKind.TimestampTz)), new("country", TypeWidening.Text), new("session", TypeWidening.Text),
        new("address", TypeWidening.Text));

    private readonly ConnectorCatalog _catalog = new(client);
    private readonly Random _random = new(1);

    public static async Task<int> RunAsync(string[] args)
    {
        using var fleet = new NodeFleet(1, [], null);
        await fleet.StartAsync(CancellationToken.None);
        var id = fleet.Ids[0];
        using var system = ActorSystem.Create(
            "bench", $"akka.loglevel = WARNING, actorbroker.client.contact-points = [\"127.0.0.1:{fleet.KafkaPort(id)}\"]");
        var megabytes = args is ["--megabytes", var given] ? long.Parse(given, CultureInfo.InvariantCulture) : 300;
        var client = BrokerClient.Get(system);
        var benchmark = new TableBenchmark(client, fleet[id], megabytes * 1_000_000);
        var avro = await new RecordCodecs(client).RegisterAsync("orders-value", SchemaFormat.Avro, Order, default);
        await benchmark.MeasureAsync("avro-with-jit", 4, avro.Encode);
        await benchmark.MeasureAsync("avro", 4, avro.Encode);
        await benchmark.MeasureAsync("json", 1000, row => RowJson.ToBytes(Order, row));
        await system.Terminate();
        return 0;
    }

    private async Task MeasureAsync(string topic, int partitions, Func<object, byte[]> encode)
    {
        var name = TableNames.ConnectorOf(topic, (await client.Admin.EnsureTopicAsync(new(topic, partitions))).Id);
        await using var producer = client.CreateProducer<byte[], byte[]>();
        var (rows, bytes) = (0L, 0L);
        for (; bytes < bytesMin; await producer.FlushAsync())
        {
            await Task.WhenAll(Enumerable.Range(0, 20_000).Select(_ => SendAsync()));
        }

        var (cpu, before, watch) = (node.Cpu, node.ResidentBytes, Stopwatch.StartNew());
        await client.Admin.AlterConfigsAsync(topic, new Dictionary<string, string>
        {
            [TableNames.Enable] = "true",
            [TableNames.CommitInterval] = $"{Interval.TotalMilliseconds}",
        });
        var peak = await AwaitRowsAsync(name, rows);
        Console.WriteLine($"{topic}, {partitions} partitions, {rows:N0} records of {bytes / rows} bytes: "
            + $"{bytes / 1e6 / (node.Cpu - cpu).TotalSeconds:0.0} MB per CPU second, {bytes / 1e6 / watch.Elapsed.TotalSeconds:0.0} MB/s; "
            + $"resident {before / 1_000_000} MB before, {peak / 1_000_000} MB at most");

        // A record that follows a commit waits longest.
        await SendAsync();
        watch.Restart();
        await AwaitRowsAsync(name, rows);
        Console.WriteLine($"  the next record is visible after {watch.Elapsed.TotalSeconds:0.0} s, at an interval of {Interval.Seconds} s");

        Task SendAsync()
        {
            var (key, value) = (Encoding.ASCII.GetBytes($"{rows}"), encode(RowOf(rows++)));
            bytes += key.Length + value.Length;
            return producer.SendAsync(new(topic, key, value) { Partition = (int)(rows / 100 % partitions) });
        }
    }

    private object?[] RowOf(long id) =>
    [
        id, $"customer-{_random.Next(100_000)}@example.com", $"item-{_random.Next(5000)}", _random.NextInt64(1, 10),
        _random.Next(100_000) / 100.0, _random.Next(2) == 0, DateTime.UtcNow, $"C{_random.Next(50)}", _random.GetHexString(32),
        $"{_random.Next(1000)} Market Street, Apartment {_random.Next(100)}, {_random.Next(100_000)} Springfield",
    ];

    /// <returns>The node's peak resident memory meanwhile.</returns>
    private async Task<long> AwaitRowsAsync(string name, long rows)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(10));
        using var poll = new PeriodicTimer(TimeSpan.FromMilliseconds(200));

        // Lineage is the ID of the connector's stored offsets, which changes when they are reset.
        var connector = new ConnectorDescription(name, TableNames.Kind, new Dictionary<string, string>()) { Lineage = "first" };
        for (var peak = 0L; ; await poll.WaitForNextTickAsync(limit.Token))
        {
            peak = Math.Max(peak, node.ResidentBytes);
            if ((await _catalog.ReadPositionsAsync(connector)).GetValueOrDefault(TableNames.RowsEntry) == $"{rows}") return peak;
        }
    }
}
