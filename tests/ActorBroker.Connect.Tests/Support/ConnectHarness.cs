using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Verification;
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

    /// <summary>Creates only the client and the folder, for a node and workers that are started elsewhere.</summary>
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

    public static async Task<ConnectHarness> StartAsync(
        Func<ConnectOptions, ConnectOptions>? change = null, BrokerNodeOptions? broker = null)
    {
        var node = await BrokerNode.StartAsync(broker);
        var harness = new ConnectHarness(node.Bootstrap) { _node = node };
        harness.Options = change?.Invoke(harness.Options) ?? harness.Options;
        harness._worker = ConnectWorker.Start(harness.System, harness.Options);
        return harness;
    }

    /// <param name="settings">Each as <c>name=value</c>.</param>
    public static Dictionary<string, string> Settings(params string[] settings) =>
        settings.Select(each => each.Split('=', 2)).ToDictionary(pair => pair[0], pair => pair[1]);

    /// <summary>Compares a connector's result with its source, as <c>connect verify</c> does.</summary>
    public async Task<List<VerifyResult>> VerifyAsync(string name, CancellationToken ct)
    {
        List<VerifyResult> results = [];
        var connector = (await Catalog.ListAsync(ct: ct))[name];
        await VerifyJob.VerifyAsync(new(new(Client, Catalog, Options, Meter: null!), connector, (_, _) => Task.CompletedTask), result =>
        {
            results.Add(result);
            return Task.CompletedTask;
        }, ct);
        return results;
    }

    /// <summary>Stops the harness's worker, so that a test can start its own.</summary>
    public async Task StopWorkerAsync()
    {
        if (_worker is not null) await _worker.DisposeAsync();
        _worker = null;
    }

    /// <summary>Creates the context for a connector that the test calls directly, without a worker.</summary>
    public ConnectorContext Context(string name, params string[] settings) =>
        new(name, "first", new ConnectorSettings(Settings(settings), Options), Client, Options.Clock);

    public Task<ConnectorDescription> CreateAsync(string name, string kind, params string[] settings) =>
        Catalog.PutAsync(new(name, kind, Settings(settings)));

    /// <summary>Waits for a status that satisfies <paramref name="isWanted"/> and belongs to the given revision of the connector's
    /// configuration.</summary>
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

    /// <summary>Creates a compacted topic, whose records sinks take for rows.</summary>
    public Task CompactAsync(string topic) =>
        Client.Admin.EnsureTopicAsync(new NewTopic(topic, 1, Configs: Settings("cleanup.policy=compact")));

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
        await StopWorkerAsync();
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
