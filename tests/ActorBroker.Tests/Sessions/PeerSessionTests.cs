using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Replication;
using ActorBroker.Tests.Support;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Tests.Sessions;

/// <summary>A client that sends peer requests to the Kafka port.</summary>
public sealed class PeerSessionTests : IAsyncLifetime
{
    private BrokerNode _node = null!;
    private Inbox _log = null!;

    public async Task InitializeAsync()
    {
        _node = await BrokerNode.StartAsync(
            new BrokerNodeOptions { Config = "akka { loglevel = WARNING, stdout-loglevel = OFF, loggers = [] }" });
        _log = Inbox.Create(_node.System);
        _node.System.EventStream.Subscribe(_log.Receiver, typeof(Warning));
    }

    public async Task DisposeAsync()
    {
        _log.Dispose();
        await _node.DisposeAsync();
    }

    [Fact]
    public async Task Peer_APIs_are_not_advertised_to_clients()
    {
        await using var client = await KafkaClient.ConnectAsync(_node);

        var versions = await client.AskAsync<ApiVersionsResponse>(
            new ApiVersionsRequest { ClientSoftwareName = "test", ClientSoftwareVersion = "1" }, 3);

        Assert.DoesNotContain(versions.ApiKeys, api => api.ApiKey >= (short)ApiKey.PeerHello);
    }

    [Fact]
    public async Task Peer_messages_before_authentication_close_the_connection()
    {
        await using var client = await KafkaClient.ConnectAsync(_node);

        await client.SendAsync(new PeerMessagesRequest { Messages = [new() { Kind = "rejected", Body = new byte[4] }] }, 0);

        await client.ExpectClosedAsync();
        await AssertLoggedAsync("peer messages from a connection that has not authenticated as a node");
    }

    [Fact]
    public async Task A_wrong_proof_ends_the_connection()
    {
        await using var client = await KafkaClient.ConnectAsync(_node);

        var hello = await client.AskAsync<PeerHelloResponse>(
            new PeerHelloRequest { From = _node.NodeId + 1, To = _node.NodeId, Nonce = new byte[PeerKey.Bytes] }, 0);
        await client.SendAsync(new PeerProofRequest { Proof = hello.Proof }, 0);

        await client.ExpectClosedAsync();
        await AssertLoggedAsync("it failed to authenticate as a node of this cluster");
    }

    [Fact]
    public async Task A_link_to_another_node_ends_the_connection()
    {
        await using var client = await KafkaClient.ConnectAsync(_node);

        await client.SendAsync(new PeerHelloRequest { From = 3, To = _node.NodeId + 1, Nonce = new byte[PeerKey.Bytes] }, 0);

        await client.ExpectClosedAsync();
        await AssertLoggedAsync($"a link to node {_node.NodeId + 1}, and this is node {_node.NodeId}");
    }

    private async Task AssertLoggedAsync(string why) =>
        Assert.EndsWith(
            $"connection closed: {why}", ((Warning)await _log.ReceiveAsync(TimeSpan.FromSeconds(30))).Message.ToString(),
            StringComparison.Ordinal);
}
