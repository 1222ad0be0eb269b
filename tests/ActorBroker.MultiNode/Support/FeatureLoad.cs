using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Log;
using ActorBroker.Messages;
using Akka.Actor;

namespace ActorBroker.MultiNode.Support;

/// <summary>Writes one numbered round at a time to every kind of stored state. A transaction stays open and a record stays delayed from
/// each round to the next.</summary>
internal sealed class FeatureLoad(Cluster cluster) : IAsyncDisposable
{
    private static readonly TopicPartition Tiered = new("tiered", 0);

    private readonly string _folder = Directory.CreateDirectory(Path.Combine(cluster[1].Folder, "shared")).FullName;
    private readonly HttpClient _http = new();
    private readonly ActorSystem _system = ActorSystem.Create("application", $"""
        akka.loglevel = ERROR
        actorbroker.client.contact-points = [{string.Join(", ", cluster.Nodes.Select(node => $"\"127.0.0.1:{node.KafkaPort}\""))}]
        """);

    private readonly List<string> _rounds = [];
    private Func<Task>? _commit;

    /// <summary>A node without authorization rightly warns of each new ACL.</summary>
    public bool WritesAcls { get; init; } = true;

    private BrokerClient Client => BrokerClient.Get(_system);

    private string SourceFile => Path.Combine(_folder, "source.log");

    /// <summary>Snapshots, passivation, compaction and uploads happen within seconds.</summary>
    public string ConfigOf(ClusterNode node) => $$"""
        broker {
          http.port = {{node.SparePort}}
          object-store { url = "{{Directory.CreateDirectory(Path.Combine(_folder, "bucket")).FullName}}", snapshot-interval = 2s }
          cluster.records-per-snapshot = 20, partition.idle-timeout = 2s, storage.retention-check-interval = 500ms
          log.retention-age = infinite, groups.offsets-partitions = 1, transactions.state-partitions = 1
        }
        actorbroker.connect.folders = ["{{_folder}}"]
        """;

    public async Task BeginAsync()
    {
        await CreateAsync("transfers");
        await CreateAsync("delayed");
        await CreateAsync("lines");
        await CreateAsync("compacted", "cleanup.policy=compact", "segment.ms=500", "min.cleanable.dirty.ratio=0.01", "key.index=true");
        await CreateAsync(Tiered.Topic, "remote.storage.enable=true", "remote.log.upload.interval.ms=500", "local.retention.bytes=0");
        await WriteAsync(cluster[1]);
        await new ConnectorCatalog(Client).PutAsync(
            new ConnectorDescription("lines", "files", new Dictionary<string, string> { ["from"] = SourceFile, ["topic"] = "lines" }));

        Task CreateAsync(string name, params string[] settings) => Client.Admin.CreateTopicAsync(
            new NewTopic(name, 1, 3, settings.Select(each => each.Split('=')).ToDictionary(each => each[0], each => each[1])));
    }

    public async Task WriteAsync(ClusterNode registry)
    {
        await CommitAsync();
        var round = $"round-{_rounds.Count:00}";
        _rounds.Add(round);
        await using var producer = Client.CreateProducer<string, string>();
        await producer.SendAsync(new(Tiered.Topic, round, round));
        await producer.SendAsync(new("compacted", round, "overwritten"));
        await producer.SendAsync(new("compacted", round, round));
        await File.AppendAllLinesAsync(SourceFile, [round]);
        await Client.Admin.AlterGroupOffsetsAsync(round, new Dictionary<TopicPartition, Offset> { [Tiered] = new(_rounds.Count) });
        if (WritesAcls)
        {
            await Client.Admin.CreateAclsAsync([new(ResourceKind.Topic, round, false, "User:shop", "*", AccessOperation.Write, true)]);
        }

        await cluster.AwaitAllAsync(async node => node != registry || await TryRegisterAsync(node, round), "the schema is registered");
        await BeginTransactionAsync(round);
        await producer.SendAsync(new ProducerRecord<string, string>("delayed", round, round).DeliverAfter(TimeSpan.FromSeconds(3)));
    }

    public Task AwaitInSyncAsync() => cluster.AwaitAllAsync(async node =>
    {
        using var admin = node.Admin();
        return (await admin.ListTopicsAsync(withInternal: true)).SelectMany(topic => topic.Partitions)
            .All(partition => partition.Leader != NodeId.None && partition.InSync.Length == 3);
    }, "all replicas are in sync");

    /// <summary>Waits until the running release has compacted, uploaded and read the source file.</summary>
    public async Task AwaitMaintenanceAsync()
    {
        await AwaitRoundsAsync("compacted");
        await AwaitRoundsAsync("lines");
        await cluster.AwaitAllAsync(
            async node => (await Client.Admin.DescribeMetricsAsync(new NodeId(node.Id)))!.Topics.Single(topic => topic.Name == Tiered.Topic)
                .Replicas.All(replica => replica.Bytes == 0),
            "only the bucket has the tiered records");
    }

    /// <summary>Asserts that every round is there, once and in order.</summary>
    public async Task VerifyAsync()
    {
        await CommitAsync();
        await Task.WhenAll(((string[])["transfers", "delayed", "lines", "compacted", Tiered.Topic]).Select(AwaitRoundsAsync));
        var acls = await Client.Admin.ListAclsAsync();
        Assert.Equal(WritesAcls ? _rounds : [], acls.Select(rule => rule.Name).Order(StringComparer.Ordinal));
        Assert.Equal(_rounds, await _http.GetFromJsonAsync<string[]>($"http://127.0.0.1:{cluster[1].SparePort}/subjects"));
        foreach (var (index, round) in _rounds.Index())
        {
            Assert.Equal(index + 1, (await Client.Admin.GroupOffsetsAsync(round))[Tiered].Offset.Value);
        }
    }

    /// <summary>Commits the last round's transaction, unless that is done.</summary>
    public Task CommitAsync() => Interlocked.Exchange(ref _commit, null)?.Invoke() ?? Task.CompletedTask;

    public Task AwaitRoundsAsync(string topic) => cluster.AwaitAllAsync(
        async _ => (await ReadAsync(new(topic, 0))).SequenceEqual(_rounds), $"{topic} holds the record of each round, once");

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await _system.Terminate();
        _system.Dispose();
    }

    private async Task<bool> TryRegisterAsync(ClusterNode node, string subject)
    {
        try
        {
            using var response = await _http.PostAsJsonAsync(
                $"http://127.0.0.1:{node.SparePort}/subjects/{subject}/versions", new { schema = "\"long\"" });
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;    // the port opens after the Kafka listener
        }
    }

    private async Task BeginTransactionAsync(string round)
    {
        var producer = Client.CreateProducer(
            new ProducerOptions<string, string> { TransactionalId = "transfers", TransactionTimeout = 5 * Cluster.TimeLimit });
        await using (await producer.BeginTransactionAsync())
        {
            await producer.SendAsync(new("transfers", round, "aborted"));
        }

        var transaction = await producer.BeginTransactionAsync();
        await producer.SendAsync(new("transfers", round, round));
        _commit = async () =>
        {
            await transaction.CommitAsync();
            await producer.DisposeAsync();
        };
    }

    private async Task<List<string>> ReadAsync(TopicPartition partition)
    {
        await using var consumer = Client.CreateConsumer(
            new ConsumerOptions<string, string> { IsolationLevel = IsolationLevel.ReadCommitted });
        var ends = await consumer.EndOffsetsAsync([partition]);
        consumer.Assign([new TopicPartitionStart(partition, Start.Earliest) { End = ends[partition] }]);
        return await consumer.Select(record => record.Value).ToListAsync();
    }
}
