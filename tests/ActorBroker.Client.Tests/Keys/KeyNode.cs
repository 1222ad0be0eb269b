using System.Text;
using ActorBroker.Client.Tests.Support;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages;
using Akka.Actor;

namespace ActorBroker.Client.Tests.Keys;

/// <summary>A node whose key indexes have so little memory that a few hundred records make them write and merge runs.</summary>
public sealed class KeyNode : IAsyncLifetime
{
    private const string Settings = """
        broker.partition.key-index-memory = 256 KiB
        broker.storage.retention-check-interval = 200ms
        broker.cluster.trash-retention = 1h
        broker.security { audit = on, audit-topic = "" }
        """;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorbroker-keys-");
    private BrokerNode _node = null!;
    private ActorSystem _system = null!;

    public BrokerClient Client { get; private set; } = null!;

    public BrokerAdmin Admin => Client.Admin;

    public string Folder => _folder.FullName;

    public BrokerNode Node => _node;

    public NodeId Id => new(_node.NodeId);

    public static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    public static string? Text(KeyRecord? record) => record?.Value is { } value ? Encoding.UTF8.GetString(value.Span) : null;

    public static KeyValue[] Values(params string?[] texts) =>
        [.. texts.Select(text => new KeyValue(text is null ? default(ReadOnlyMemory<byte>?) : Bytes(text)))];

    public static Dictionary<string, string> Configs(params string[] settings) =>
        settings.Select(each => each.Split('=')).ToDictionary(each => each[0], each => each[1]);

    internal static BatchWriter Batch(params (string? Key, string? Expected)[] records)
    {
        var batch = new BatchWriter();
        foreach (var (key, expected) in records)
        {
            batch.Add(
                TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds(), key is null ? null : Bytes(key), Bytes("raw"),
                expected is null ? null : [new RecordHeader("expected-version", Bytes(expected))]);
        }

        return batch;
    }

    public string IndexFolderOf(string topic) =>
        Path.Combine(Directory.GetDirectories(Path.Combine(_folder.FullName, "partitions"), $"{topic}-*").Single(), "keys");

    public async Task<KeyStore> CreateAsync(string topic, int partitions, params string[] settings)
    {
        await Admin.CreateTopicAsync(new NewTopic(topic, partitions, Configs: Configs(settings)));
        return Client.Keys(topic);
    }

    /// <summary>Sends a batch as any Kafka client would, and retries it after retriable errors.</summary>
    internal Task<ProduceResponse.PartitionProduceResponse> ProduceAsync(
        string topic, int partition, BatchWriter batch, string? transactionalId = null)
    {
        var request = new ProduceRequest
        {
            Acks = -1,
            TimeoutMs = 30_000,
            TransactionalId = transactionalId,
            TopicData = [new() { Name = topic, PartitionData = [new() { Index = partition, Records = batch.ToArray() }] }],
        };
        return new PartitionBatches(Admin, new(topic, partition)).AskLeaderAsync("Could not produce", async (leader, end) =>
        {
            var response = (await Admin.Brokers.RequestAsync<ProduceResponse>(leader, request, end)).Responses[0].PartitionResponses[0];
            PartitionBatches.ThrowIf(Kafka.ErrorCodes.IsRetriable((Kafka.ErrorCode)response.ErrorCode) ? response.ErrorCode : (short)0, "");
            return response;
        }, null, default);
    }

    public async Task RestartAsync(Action whileStopped)
    {
        await StopAsync();
        whileStopped();
        await InitializeAsync();
    }

    public async Task InitializeAsync()
    {
        _node = await BrokerNode.StartAsync(new BrokerNodeOptions { Config = Settings, DataFolder = _folder.FullName });
        _system = Applications.Remote("", _node.Bootstrap);
        Client = BrokerClient.Get(_system);
    }

    public async Task DisposeAsync()
    {
        await StopAsync();
        _folder.Delete(recursive: true);
    }

    private async Task StopAsync()
    {
        await _system.Terminate();
        await _node.DisposeAsync();
    }
}
