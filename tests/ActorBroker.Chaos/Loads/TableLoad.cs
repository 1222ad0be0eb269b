using System.Globalization;
using ActorBroker.Benchmarks.Cluster;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Tests.Support;

namespace ActorBroker.Chaos.Loads;

/// <summary>Numbered JSON records in a tiered topic, which the nodes write to an Iceberg table.</summary>
/// <param name="client">An administrator's client.</param>
/// <param name="brokers">The bootstrap addresses for the query tool, which connects without authentication.</param>
internal sealed class TableLoad(BrokerClient client, string brokers, int slowdown) : IChaosLoad
{
    public const string Topic = "clicks";
    public const int Partitions = 2;

    public static readonly IReadOnlyDictionary<string, string> Settings =
        Tiering.With([new("table.enable", "true"), new("table.commit.interval.ms", "5000"), new("table.cleanup.delay.ms", "60000")]);

    private static readonly TimeSpan SendInterval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan TimeLimit = TimeSpan.FromMinutes(3);

    private int _written;

    public async Task RunAsync(CancellationToken stopLoad)
    {
        await using var producer = client.CreateProducer<int, string>();
        for (; !stopLoad.IsCancellationRequested; _written++)
        {
            var click = string.Create(CultureInfo.InvariantCulture, $"{{\"number\":{_written}}}");
            await producer.SendAsync(new ProducerRecord<int, string>(Topic, _written, click), CancellationToken.None);
            await Pause.ForAsync(SendInterval * slowdown, CancellationToken.None);
        }
    }

    public async Task<string> VerifyAsync(CancellationToken end)
    {
        // Wait for the table's own row count, because a query reads the rows that the table still lacks from the log.
        var catalog = new ConnectorCatalog(client);
        var writer = (await catalog.ListAsync(ct: end)).Values.Single(each => each.Kind == "table");
        await Eventually.TrueAsync(async () => await CountRowsAsync() >= _written, TimeLimit, "the table has all records");
        Assert.Equal(Enumerable.Range(0, _written), await QueryNumbersAsync(end));
        return string.Create(CultureInfo.InvariantCulture, $"{Topic}: {_written:N0} records, each once in an Iceberg table");

        async Task<long> CountRowsAsync() =>
            long.Parse((await catalog.ReadPositionsAsync(writer, ct: end)).GetValueOrDefault("rows", "0"), CultureInfo.InvariantCulture);
    }

    private async Task<IEnumerable<int>> QueryNumbersAsync(CancellationToken end)
    {
        // This directory lacks the tool's dependencies that ASP.NET Core provides, so the tool needs this program's frameworks.
        var own = Path.Combine(AppContext.BaseDirectory, "ActorBroker.Chaos");
        string[] arguments =
        [
            "exec", "--runtimeconfig", $"{own}.runtimeconfig.json", "--depsfile", $"{own}.deps.json",
            Path.Combine(AppContext.BaseDirectory, "actorbroker-query.dll"),
            $"select number from {Topic} order by 1", "--format", "csv", "--bootstrap", brokers,
        ];
        var csv = await TestProcess.OutputOfAsync("dotnet", arguments, end);
        return csv.Split('\n', StringSplitOptions.RemoveEmptyEntries).Skip(1).Select(line => int.Parse(line, CultureInfo.InvariantCulture));
    }
}
