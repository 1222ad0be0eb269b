using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using Akka.Actor;

namespace ActorBroker.Samples.Bookshop;

/// <summary>The whole sample on one machine: a database, three nodes and the shop's services. Disposing it deletes all data.</summary>
public sealed class Shop : IAsyncDisposable
{
    /// <summary>Three for each node, and one for the database.</summary>
    public const int PortCount = 10;

    private const int Partitions = 3;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("bookshop-");
    private readonly CancellationTokenSource _end = new();
    private readonly List<Task> _services = [];
    private readonly List<Order> _sold = [];
    private readonly TextWriter _output;
    private readonly Database _database;
    private readonly NodeProcess[] _nodes;
    private readonly ActorSystem _system;

    private Shop(int[] ports, TextWriter output)
    {
        _output = output;
        _database = new Database(ports[^1]);
        _nodes = [.. Enumerable.Range(0, 3)
            .Select(i => new NodeProcess(i + 1, _folder.FullName, kafkaPort: ports[3 + i], httpPort: ports[i], akkaPort: ports[6 + i]))];
        _system = ActorSystem.Create("bookshop", $$"""
            akka { loglevel = ERROR, coordinated-shutdown.run-by-clr-shutdown-hook = off }
            actorbroker.client.contact-points = [{{string.Join(", ", _nodes.Select(node => $"\"{node.Kafka}\""))}}]
            """);
    }

    /// <summary>Whether PostgreSQL is installed, which the shop requires.</summary>
    public static bool HasDatabaseServer => Database.Programs is not null;

    /// <summary>The web console of a node that is never killed.</summary>
    public Uri ConsoleAddress => new(_nodes[0].Http, "console/");

    private BrokerClient Client => BrokerClient.Get(_system);

    /// <param name="ports"><see cref="PortCount"/> free ports.</param>
    /// <param name="output">Receives progress messages.</param>
    /// <exception cref="ShopException">The database or a node cannot start.</exception>
    public static async Task<Shop> OpenAsync(int[] ports, TextWriter output, CancellationToken ct)
    {
        var shop = new Shop(ports, output);
        try
        {
            await shop.StartAsync(ct);
            return shop;
        }
        catch
        {
            await shop.DisposeAsync();
            throw;
        }
    }

    /// <summary>Places orders. One node is killed after a third of them, and restarted after the last one.</summary>
    /// <param name="pause">The time between two orders.</param>
    public async Task SellAsync(int orders, TimeSpan pause, CancellationToken ct)
    {
        await using var customers = new Customers(_database, _nodes, Client);
        var victim = _nodes[1];
        for (var i = 0; i < orders; i++)
        {
            if (i == orders / 3)
            {
                victim.Kill();
                await _output.WriteLineAsync($"{i} orders so far. Node {victim.Id} is killed, and the shop goes on.", ct);
            }

            _sold.Add(Customers.OrderOf(_sold.Count + 1));
            await customers.BuyAsync(_sold[^1], ct);
            await Task.Delay(pause, TimeProvider.System, ct);
        }

        await victim.StartAsync(_nodes, ct);
        await _output.WriteLineAsync($"{orders} orders for {_sold.Sum(order => order.Total)} in all. Node {victim.Id} is back.", ct);
    }

    /// <summary>Waits until all results of the orders have arrived, and prints their counts.</summary>
    /// <exception cref="ShopException">A result is wrong.</exception>
    public async Task AuditAsync(CancellationToken ct)
    {
        var lake = Path.Combine(_folder.FullName, "connect", "lake");
        var audit = new Audit(_sold, Client, _database, lake, new Uri(_nodes[1].Http, "iceberg/"), _output).RunAsync(ct);
        await await Task.WhenAny([audit, .. _services]);    // a service ends only if it fails
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _system.Terminate();
        // The audit has reported any earlier failure.
        await Task.WhenAll(_services).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Array.ForEach(_nodes, node => node.Dispose());
        await _database.DisposeAsync();
        _folder.Delete(recursive: true);
        _end.Dispose();
    }

    private async Task StartAsync(CancellationToken ct)
    {
        _folder.CreateSubdirectory("bucket");
        await _database.StartAsync(ct);
        await foreach (var start in Task.WhenEach([.. _nodes.Select(node => node.StartAsync(_nodes, ct))]))
        {
            await start;    // fail fast, because the other nodes would wait for a failed one
        }

        // Wait until all three nodes are voters, so that the cluster survives the loss of any one.
        while ((await Client.Admin.DescribeQuorumAsync(ct: ct)).Members.Count(member => member.IsVoter) < _nodes.Length)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(100), TimeProvider.System, ct);
        }

        foreach (var topic in (string[])[Names.Orders, Names.Authentications, Names.Metrics, Names.Sales, Names.Alarms, Names.Parcels])
        {
            var settings = topic == Names.Orders ? Pipelines.TableSettings() : null;
            await Client.Admin.EnsureTopicAsync(new NewTopic(topic, Partitions, ReplicationFactor: 3, settings), ct);
        }

        var catalog = new ConnectorCatalog(Client);
        foreach (var connector in Pipelines.Connectors(_database.Address))
        {
            await catalog.PutAsync(connector, ct);
        }

        _services.Add(Pipelines.SalesPerMinute().RunAsync(_system, ct: _end.Token));
        _services.Add(Pipelines.FraudAlarm().RunAsync(_system, ct: _end.Token));
        _services.Add(Shipping.RunAsync(Client, _end.Token));
        await _output.WriteLineAsync($"The shop is open. Watch it at {ConsoleAddress} or with: actorbroker top -b {_nodes[0].Kafka}", ct);
        await _output.WriteLineAsync(
            $"Query it: actorbroker query -b {_nodes[0].Kafka} \"select country, sum(total) from {Names.Orders} group by 1\"", ct);
    }
}
