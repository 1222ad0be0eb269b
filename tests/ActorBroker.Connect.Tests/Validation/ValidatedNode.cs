using System.Text;
using System.Text.Json.Nodes;
using System.Web;
using ActorBroker.Client;
using ActorBroker.Connect.Schemas;
using ActorBroker.Connect.Tests.Http;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Registry.Schemas;
using Outcome = ActorBroker.Kafka.Messages.ProduceResponse.PartitionProduceResponse;

namespace ActorBroker.Connect.Tests.Validation;

/// <summary>An embedded node, with a registry that is served beside it.</summary>
public sealed class ValidatedNode : IAsyncLifetime
{
    public const string Full = "schema.validation.value=full", Id = "schema.validation.value=id";
    public const string Counted = """{"type":"object","title":"Counted","properties":{"n":{"type":"integer"}},"required":["n"]}""";
    private WebServer _server = null!;
    private SchemaRegistry _registry = null!;
    private int _topics;

    public string RegistryUrl => _server.Address;

    internal ConnectHarness Harness { get; private set; } = null!;

    public static byte[] Utf8(string text) => Encoding.UTF8.GetBytes(text);

    public static byte[] Tagged(int id, params byte[] data) => [0, 0, 0, (byte)(id >> 8), (byte)id, .. data];

    public static byte[] Batch(params byte[]?[] values) => BatchOf(new(), [], values);

    internal static byte[] BatchOf(BatchWriter batch, RecordHeader[] headers, params byte[]?[] values)
    {
        foreach (var value in values) batch.Add(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), "key"u8, value, headers);
        return batch.ToArray();
    }

    internal static ProduceRequest Request(string topic, byte[] batch, short acks = -1) => new()
    {
        Acks = acks,
        TimeoutMs = 60_000,
        TopicData = [new() { Name = topic, PartitionData = [new() { Index = 0, Records = batch }] }],
    };

    /// <summary>Sends one batch, again while its partition has no leader.</summary>
    internal static Task<Outcome> ProduceAsync(BrokerNode node, string topic, byte[] batch) => Eventually.GetAsync(
        async () => (await KafkaClient.AskOnceAsync<ProduceResponse>(node.KafkaPort, Request(topic, batch), default))
            .Responses[0].PartitionResponses[0],
        outcome => (ErrorCode)outcome.ErrorCode is not (ErrorCode.NotLeaderOrFollower or ErrorCode.UnknownTopicOrPartition),
        ConnectHarness.TimeLimit);

    internal static async Task<(int Id, Guid Guid)> RegisterAsync(SchemaRegistry registry, string subject, string type, string schema)
    {
        var body = RegistryJson.Write(new { schemaType = type, schema });
        var response = await registry.AnswerAsync(new("POST", ["subjects", subject, "versions"], _ => null, body), default);
        Assert.True(response.Status == 200, response.Body);
        var json = JsonNode.Parse(response.Body)!;
        return ((int)json["id"]!, (Guid)json["guid"]!);
    }

    public async Task InitializeAsync()
    {
        Harness = await ConnectHarness.StartAsync();
        _registry = new(Harness.System);
        _server = await WebServer.StartAsync(request =>
        {
            var response = RequestAsync(request.Method, request.Target[1..], request.Body);
            return new(response.Result.Status, response.Result.Body);
        });
    }

    public async Task DisposeAsync()
    {
        await _server.DisposeAsync();
        await Harness.DisposeAsync();
    }

    public Task<RegistryAnswer> RequestAsync(string method, string target, string body = "")
    {
        var parts = $"{target}?".Split('?');
        return _registry.AnswerAsync(new(method, parts[0].Split('/'), HttpUtility.ParseQueryString(parts[1]).Get, Utf8(body)), default);
    }

    public Task<(int Id, Guid Guid)> RegisterAsync(string subject, string type, string schema) =>
        RegisterAsync(_registry, subject, type, schema);

    /// <summary>Creates a topic with one partition, and returns its name when the partition has these settings.</summary>
    public async Task<string> TopicAsync(params string[] settings)
    {
        var name = $"validated{Interlocked.Increment(ref _topics)}";
        await Harness.Client.Admin.EnsureTopicAsync(new NewTopic(name, 1) { Configs = ConnectHarness.Settings(settings) });
        await ProduceAsync(name, []);
        return name;
    }

    /// <summary>Creates a topic whose values must match <see cref="Counted"/>.</summary>
    public async Task<string> JsonTopicAsync(params string[] settings)
    {
        var topic = await TopicAsync([Full, .. settings]);
        await RegisterAsync($"{topic}-value", "JSON", Counted);
        return topic;
    }

    public async Task<string?[]> StoredAsync(string topic) => [.. (await Harness.Node.ReadAsync(topic)).Select(record => record.ValueText)];

    internal Task<Outcome> ProduceAsync(string topic, byte[] batch) => ProduceAsync(Harness.Node, topic, batch);
}
