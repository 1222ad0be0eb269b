using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Messages;
using Akka.Actor;

namespace ActorBroker.Connect.Tests.Support;

/// <summary>A node, a worker and a folder, for one test.</summary>
internal sealed class ConnectHarness : IAsyncDisposable
{
    public static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(90);
    private readonly TemporaryFolder _folder = new();
    private BrokerNode? _node;
    private ConnectWorker? _worker;

    /// <summary>For a node and workers that run elsewhere.</summary>
    public ConnectHarness(string bootstrap)
    {
        System = ActorSystem.Create("connect", $$"""
            akka.loglevel = ERROR
            actorbroker.client { contact-points = ["{{bootstrap}}"], first-contact-timeout = 60s }
            """);
        Client = BrokerClient.Get(System);
        Catalog = new ConnectorCatalog(Client);
        Options = new ConnectOptions
        {
            Folders = [Folder],
            SecretsFolder = Folder,
            MeasureInterval = TimeSpan.FromMilliseconds(300),
            BackoffMin = TimeSpan.FromMilliseconds(50),
            BackoffMax = TimeSpan.FromSeconds(1),
        };
    }

    public BrokerNode Node => _node!;

    public ActorSystem System { get; }

    public BrokerClient Client { get; }

    public ConnectorCatalog Catalog { get; }

    public ConnectOptions Options { get; private set; }

    public string Folder => _folder.Path;

    public static async Task<ConnectHarness> StartAsync(Func<ConnectOptions, ConnectOptions>? change = null)
    {
        var node = await BrokerNode.StartAsync();
        var bed = new ConnectHarness(node.Bootstrap) { _node = node };
        bed.Options = change?.Invoke(bed.Options) ?? bed.Options;
        bed._worker = ConnectWorker.Start(bed.System, bed.Options);
        return bed;
    }

    /// <param name="settings">Each as <c>name=value</c>.</param>
    public static Dictionary<string, string> Settings(params string[] settings) =>
        settings.Select(each => each.Split('=', 2)).ToDictionary(pair => pair[0], pair => pair[1]);

    /// <summary>For a connector that the test calls itself.</summary>
    public ConnectorContext Context(string name, params string[] settings) =>
        new(name, "first", new ConnectorSettings(Settings(settings), Options), Client, Options.Clock);

    public Task<ConnectorDescription> CreateAsync(string name, string kind, params string[] settings) =>
        Catalog.PutAsync(new(name, kind, Settings(settings)));

    /// <summary>Waits for a status of this revision.</summary>
    public async Task<ConnectorStatus> StatusAsync(ConnectorDescription connector, Func<ConnectorStatus, bool> isWanted) =>
        (await Eventually.GetAsync(
        async () => (await Catalog.ReadStatusesAsync()).GetValueOrDefault(connector.Name),
        status => status?.Revision == connector.Revision && isWanted(status), TimeLimit))!;

    /// <summary>Waits until the connector fails, and returns its error.</summary>
    public async Task<string> ErrorAsync(ConnectorDescription connector) =>
        (await StatusAsync(connector, status => status.State == ConnectorState.Failing)).Error!;

    public async Task<ConnectorDescription> PauseAsync(ConnectorDescription connector)
    {
        var paused = await Catalog.PutAsync(connector with { Goal = ConnectorGoal.Pause });
        await StatusAsync(paused, status => status.State == ConnectorState.Paused);
        return paused;
    }

    public async Task ProduceAsync(string topic, params (string? Key, string? Value)[] records)
    {
        await Client.Admin.EnsureTopicAsync(new NewTopic(topic, 1));
        await using var producer = Client.CreateProducer<string, string>();
        await Task.WhenAll(records.Select(record => producer.SendAsync(new(topic, record.Key, record.Value))));
    }

    /// <summary>Returns all committed records of a topic, once it has at least <paramref name="countMin"/>.</summary>
    public async Task<List<ConsumeResult<string, string>>> ReadAsync(string topic, int countMin)
    {
        List<ConsumeResult<string, string>> records = [];
        try
        {
            await Eventually.GetAsync(
                async () => (records = await ReadAsync(topic)).Count, count => count >= countMin, TimeLimit, $"records of {topic}",
                $"{countMin}");
            return records;
        }
        catch (TimeoutException late)
        {
            throw new TimeoutException($"{late.Message} {string.Join(", ", await Catalog.ReadStatusesAsync())}");
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_worker is not null) await _worker.DisposeAsync();
        await System.Terminate();
        if (_node is not null) await _node.DisposeAsync();
        _folder.Dispose();
    }

    private async Task<List<ConsumeResult<string, string>>> ReadAsync(string topic)
    {
        if (await Client.Admin.FindTopicAsync(topic) is not { } found) return [];
        await using var consumer = Client.CreateConsumer<string, string>(new() { IsolationLevel = IsolationLevel.ReadCommitted });
        var ends = await consumer.EndOffsetsAsync(found.Partitions.Select(partition => new TopicPartition(topic, partition.Number)));
        consumer.Assign(ends.Select(end => new TopicPartitionStart(end.Key, Start.Earliest) { End = end.Value }));
        return await consumer.ToListAsync();
    }
}
