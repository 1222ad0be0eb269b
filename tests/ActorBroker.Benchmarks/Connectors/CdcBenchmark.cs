using System.Diagnostics;
using System.Globalization;
using ActorBroker.Benchmarks.Cluster;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Messages;
using Akka.Actor;

namespace ActorBroker.Benchmarks.Connectors;

/// <summary>Change data capture into one node: a snapshot, a backlog of small transactions, and one large transaction.</summary>
/// <remarks>Each phase is timed from the start of the connector until a read_committed consumer could read its last record.</remarks>
internal sealed class CdcBenchmark(CdcDatabase database, BrokerClient client, NodeProcess node)
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(10);
    private readonly ConnectorCatalog _catalog = new(client);
    private readonly TopicPartition _partition = new($"benchmark.{database.Schema}.{CdcDatabase.Table}", 0);

    /// <param name="kind"><c>postgres</c> or <c>mysql</c>.</param>
    /// <param name="address">The connection string of a database with the settings that its connector needs.</param>
    public static async Task<int> RunAsync(string kind, string address, string[] args)
    {
        using var fleet = new NodeFleet(1, [], null);
        await fleet.StartAsync(CancellationToken.None);
        var id = fleet.Ids[0];
        using var system = ActorSystem.Create(
            "bench", $"akka.loglevel = WARNING, actorbroker.client.contact-points = [\"127.0.0.1:{fleet.KafkaPort(id)}\"]");
        var database = kind == "mysql" ? CdcDatabase.MySql(address) : CdcDatabase.Postgres(address);
        await using var source = database.Source;
        var encoding = Option("--encoding", "avro");
        var settings = new Dictionary<string, string> { ["from"] = address, ["tables"] = CdcDatabase.Table, ["encoding"] = encoding };

        // Lineage is the ID of the connector's stored offsets, which changes when they are reset.
        await new CdcBenchmark(database, BrokerClient.Get(system), fleet[id]).RunAsync(
            new("benchmark", kind, settings) { Lineage = "first" },
            int.Parse(Option("--rows", "1000000"), CultureInfo.InvariantCulture),
            int.Parse(Option("--transaction", "5000000"), CultureInfo.InvariantCulture));
        await system.Terminate();
        return 0;

        string Option(string name, string byDefault) => args.SkipWhile(word => word != name).ElementAtOrDefault(1) ?? byDefault;
    }

    public static async Task UntilAsync(Func<Task<bool>> isOver)
    {
        using var limit = new CancellationTokenSource(WaitTimeout);
        using var poll = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        while (await poll.WaitForNextTickAsync(limit.Token))
        {
            if (await isOver()) return;
        }
    }

    private async Task RunAsync(ConnectorDescription connector, int rows, int transactionRows)
    {
        await client.Admin.EnsureTopicAsync(new(_partition.Topic, 1));
        await ExecuteAsync(database.Create);
        try
        {
            await ExecuteAsync(database.Insert(0, rows));
            await ExecuteAsync(database.Analyze);
            await MeasureAsync(connector, "snapshot", rows);
            var transactions = rows / 40;
            await ExecuteAsync(database.Update(transactions));
            await MeasureAsync(connector, "transactions of 10 updates", transactions * 10);
            await ExecuteAsync(database.Insert(rows, transactionRows));
            await MeasureAsync(connector, "one transaction", transactionRows);
        }
        finally
        {
            await _catalog.PutAsync(connector with { Goal = ConnectorGoal.Delete });
            await UntilAsync(async () => (await _catalog.ListAsync()).Count == 0);
            await ExecuteAsync(database.Drop);
        }
    }

    private async Task MeasureAsync(ConnectorDescription connector, string phase, int count)
    {
        var (start, cpu, watch, peaks, polls) = (await EndAsync(), node.Cpu, Stopwatch.StartNew(), new long[5], 0);
        var running = await _catalog.PutAsync(connector);
        await UntilAsync(async () =>
        {
            if (++polls % 50 == 0) await StatusAsync(running);
            var done = await EndAsync() - start;
            var fifth = Math.Min(peaks.Length - 1, done * peaks.Length / count);
            peaks[fifth] = Math.Max(peaks[fifth], node.ResidentBytes / 1_000_000);
            return done >= count;
        });
        Console.WriteLine($"  {phase}: {count:N0} rows at {count / watch.Elapsed.TotalSeconds:N0} /s, "
            + $"{(node.Cpu - cpu).TotalMicroseconds / count:0.0} µs of the node's CPU each; "
            + $"resident MB by fifth: {string.Join(", ", peaks)}");

        // Offsets include transaction markers; the status has the exact count.
        await UntilAsync(async () => (await StatusAsync(running))?.Records == count);
        var paused = await _catalog.PutAsync(connector with { Goal = ConnectorGoal.Pause });
        await UntilAsync(async () => await StatusAsync(paused) is not null);
    }

    private async Task<ConnectorStatus?> StatusAsync(ConnectorDescription connector)
    {
        var status = (await _catalog.ReadStatusesAsync()).Values.FirstOrDefault(each => each?.Revision == connector.Revision);
        return status?.State == ConnectorState.Failing ? throw new InvalidOperationException(status.Error) : status;
    }

    private async Task<long> EndAsync()
    {
        var ends = await client.Admin.OffsetsAsync([_partition], OffsetSpec.Latest with { IsolationLevel = IsolationLevel.ReadCommitted });
        return ends[_partition].Offset.Value;
    }

    private async Task ExecuteAsync(string sql)
    {
        await using var command = database.Source.CreateCommand(sql);
        await command.ExecuteNonQueryAsync();
    }
}
