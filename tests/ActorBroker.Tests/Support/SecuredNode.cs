using System.Text;
using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Sasl;

namespace ActorBroker.Tests.Support;

/// <summary>A node with SASL/PLAIN, authorization and the administrator <c>admin</c>. Every user's password is the same.</summary>
public sealed class SecuredNode : IAsyncLifetime
{
    public const string Password = "pencil";

    public BrokerNode Node { get; private set; } = null!;

    internal KafkaClient Admin { get; private set; } = null!;

    public static Task<BrokerNode> StartAsync(string? folder = null, params string[] settings) =>
        BrokerNode.StartAsync(new BrokerNodeOptions
        {
            NodeId = 1,
            DataFolder = folder,
            Set = [.. settings],
            Config = $$"""
            broker.kafka { protocol = sasl_plaintext, mechanisms = PLAIN }
            broker.security { authorization = on, administrators.admin = "{{Scram.Keep(ScramMechanism.Sha256, Password, [1, 2, 3, 4])}}" }
            """,
        });

    public async Task InitializeAsync()
    {
        Node = await StartAsync();
        Admin = await ConnectAsync(Node);
    }

    public async Task DisposeAsync()
    {
        await Admin.DisposeAsync();
        await Node.DisposeAsync();
    }

    internal static async Task<KafkaClient> ConnectAsync(BrokerNode node, string user = "admin")
    {
        var client = await KafkaClient.ConnectAsync(node);
        await client.AskAsync<SaslHandshakeResponse>(new SaslHandshakeRequest { Mechanism = "PLAIN" }, 1);
        var request = new SaslAuthenticateRequest { AuthBytes = Encoding.UTF8.GetBytes($"\0{user}\0{Password}") };
        Assert.Equal(0, (await client.AskAsync<SaslAuthenticateResponse>(request, 1)).ErrorCode);
        return client;
    }
}
