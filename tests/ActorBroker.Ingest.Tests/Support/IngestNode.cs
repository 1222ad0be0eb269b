using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Kafka.Sasl;
using ActorBroker.Log.Files;
using ActorBroker.Node;

namespace ActorBroker.Ingest.Tests.Support;

/// <summary>A node in this process, with the ports and services of the node program.</summary>
internal sealed class IngestNode : IAsyncDisposable
{
    public const string Password = "pencil";

    public static readonly string Secured = $$"""
        broker.kafka.protocol = sasl_plaintext
        broker.security { authorization = on, administrators.admin = "{{Scram.Keep(ScramMechanism.Sha256, Password, [1, 2, 3, 4])}}" }
        actorbroker.client.security { protocol = sasl_plaintext, user = admin, password = {{Password}} }
        """;

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false });
    private EmbeddedServices? _services;
    private InternalClient _client = null!;

    public BrokerNode Broker { get; private set; } = null!;

    public NodePorts Ports { get; private set; } = null!;

    public BrokerClient Client => _client.Client;

    public BrokerAdmin Admin => Client.Admin;

    public string Url => $"http://{Ports.Ingest!.HttpAddress}";

    public string GrpcUrl => $"http://{Ports.Ingest!.GrpcAddress}";

    /// <param name="isOpen">False: it stays as it is while the broker starts.</param>
    public static async Task<IngestNode> StartAsync(string settings = "", bool isOpen = true, ILogFiles? files = null)
    {
        var node = new IngestNode();
        node.Broker = await BrokerNode.StartAsync(new BrokerNodeOptions
        {
            Config = $"akka.loglevel = ERROR\nbroker.ingest {{ port = 0, grpc-port = 0 }}\n{settings}",
            HttpPort = 0,
            Files = files,
            Prepare = async settings => node.Ports = await NodePorts.StartAsync(settings),
        });
        node._client = new(node.Broker.System.Settings.Config, node.Broker.Bootstrap, "application");
        if (isOpen) node._services = new(node.Broker, node.Ports.Http, new(), node.Ports.Ingest);
        return node;
    }

    public static (string, string) Basic(string user, string password = Password) =>
        ("Authorization", $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{password}"))}");

    public async Task CreateAsync(string topic, params (string Name, string Value)[] settings)
    {
        await Admin.CreateTopicAsync(new NewTopic(topic, Configs: settings.ToDictionary()));
        await Broker.AwaitTopicAsync(topic, CancellationToken.None);
    }

    public Task<Response> PostAsync(string path, string body, params (string Name, string Value)[] headers) =>
        PostAsync(path, Encoding.UTF8.GetBytes(body), headers);

    public Task<Response> PostAsync(string path, byte[] body, params (string Name, string Value)[] headers) =>
        SendAsync(new(HttpMethod.Post, Url + path) { Content = new ByteArrayContent(body) }, headers);

    public async Task<Response> SendAsync(HttpRequestMessage request, params (string Name, string Value)[] headers)
    {
        foreach (var (name, value) in headers)
        {
            if (!request.Headers.TryAddWithoutValidation(name, value)) request.Content!.Headers.TryAddWithoutValidation(name, value);
        }

        using var sent = request;
        using var response = await _http.SendAsync(request);
        var all = response.Headers.NonValidated.Concat(response.TrailingHeaders.NonValidated);
        return new(
            (int)response.StatusCode, await response.Content.ReadAsByteArrayAsync(),
            all.ToDictionary(header => header.Key, header => header.Value.ToString(), StringComparer.OrdinalIgnoreCase));
    }

    /// <summary>A unary call. A message that begins like gzip is marked as compressed.</summary>
    public Task<Response> CallAsync(string service, byte[] message, params (string Name, string Value)[] headers)
    {
        byte[] frame = [(byte)(message is [0x1f, ..] ? 1 : 0), .. BitConverter.GetBytes(IPAddress.HostToNetworkOrder(message.Length))];
        return SendAsync(
            new(HttpMethod.Post, $"{GrpcUrl}/{service}/Export")
            {
                Version = HttpVersion.Version20,
                VersionPolicy = HttpVersionPolicy.RequestVersionExact,
                Content = new ByteArrayContent([.. frame, .. message]),
            },
            [("Content-Type", "application/grpc"), ("grpc-encoding", "gzip"), .. headers]);
    }

    /// <summary>A request to the node's ordinary HTTP port.</summary>
    public Task<Response> GetAsync(string path, params (string Name, string Value)[] headers) =>
        SendAsync(new(HttpMethod.Get, $"http://{Ports.Http!.Address}{path}"), headers);

    public async Task<JsonNode[]> EventsAsync(string topic) =>
        [.. (await Broker.ReadAsync(topic)).Select(record => JsonNode.Parse(record.Value!.Value.Span)!)];

    public async Task<List<string?>> KeysAsync(string topic) =>
        [.. (await Broker.ReadAsync(topic)).Select(record => record.Key is { } key ? Encoding.UTF8.GetString(key.Span) : null)];

    /// <summary>Decodes a topic's Avro with the schema that the registry has.</summary>
    public async Task<Dictionary<string, string>[]> RowsAsync(string topic, params (string Name, string Value)[] headers)
    {
        var registered = (await GetAsync($"/subjects/{topic}-value/versions/latest", headers)).Json;
        var records = await Broker.ReadAsync(topic);
        Assert.All(records, record => Assert.Equal((int)registered["id"]!, SchemaTag.PrefixIdOf(record.Value!.Value.Span)));
        return AvroRows.Of((string)registered["schema"]!, records.Select(record => record.Value!.Value[5..]));
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await _client.DisposeAsync();
        if (_services is not null) await _services.DisposeAsync();
        await Broker.StopAsync();
        await Ports.DisposeAsync();
    }
}

/// <param name="Headers">With the trailers.</param>
internal sealed record Response(int Status, byte[] Body, Dictionary<string, string> Headers)
{
    public string Text => Encoding.UTF8.GetString(Body);

    public JsonNode Json => JsonNode.Parse(Body)!;

    public string GrpcStatus => Headers["grpc-status"];

    public Response Is(int status, string text = "")
    {
        Assert.True(Status == status && Text.Contains(text, StringComparison.Ordinal), $"{Status} {Text}");
        return this;
    }

    public override string ToString() => $"{Status} {Text}";
}
