using System.Buffers.Binary;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Frames;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;
using ActorBroker.Security.Access;
using ActorBroker.Security.Tls;
using ActorBroker.Sessions;
using ActorBroker.Tests.Support;
using Akka.Actor;

namespace ActorBroker.Tests.Sessions;

/// <summary>A client that is unauthenticated or has no permissions holds no resource that others wait for.</summary>
public sealed class UnauthorizedClientTests : KafkaKit
{
    [Fact]
    public async Task Client_without_permissions_is_disconnected_at_the_length_prefix_of_a_large_request()
    {
        var (client, _) = Open(WithPermissions());

        client.Send(Begin(ApiKey.Produce, claimed: 1_000_000, sent: 100));

        await Eventually.TrueAsync(() => Task.FromResult(client.IsClosed));
    }

    [Fact]
    public async Task Client_may_send_large_requests_until_its_permission_is_revoked()
    {
        Image = Image with
        {
            Access = new AclTable([new AccessRule(ResourceKind.Topic, "other", false, "User:*", "*", AccessOperation.Write, true)]),
        };
        var (client, _) = Open(WithPermissions());
        var large = new ProduceRequest
        {
            Acks = -1,
            TopicData = [new() { Name = "t", PartitionData = [new() { Records = new byte[100_000] }] }],
        };
        Assert.Equal(
            ErrorCode.TopicAuthorizationFailed,
            Error((await client.AskAsync<ProduceResponse>(large, 9)).Responses[0].PartitionResponses[0].ErrorCode));

        Image = Image with { Access = AclTable.Empty };

        await Assert.ThrowsAsync<EndOfStreamException>(() => client.AskAsync<ProduceResponse>(large, 9));
    }

    /// <summary>When request memory is exhausted, clients take turns to exceed the limit. A client keeps its turn until its request is
    /// complete, so an unauthorized client could block all others with an unfinished request.</summary>
    [Theory, InlineData(false), InlineData(true)]
    public async Task Unauthorized_client_gets_no_turn_when_memory_is_short(bool mustLogIn)
    {
        var node = mustLogIn ? WithAuthentication() : WithPermissions();
        node.Limits.Requests.ForceAcquire(node.Limits.Requests.Max);
        var (client, _) = Open(node);

        client.Send(Begin(ApiKey.ApiVersions, claimed: 60_000, sent: 50_000));

        await Eventually.TrueAsync(() => Task.FromResult(client.IsClosed));
        Assert.Equal(0, node.Limits.Requests.Waiting);
    }

    [Fact]
    public async Task Client_that_only_sends_ApiVersions_is_closed_at_the_authentication_timeout()
    {
        var (client, session) = Open(WithAuthentication());
        var versions = new ApiVersionsRequest { ClientSoftwareName = "x", ClientSoftwareVersion = "1" };
        await client.AskAsync<ApiVersionsResponse>(versions, 3);
        Clock.Advance(TimeSpan.FromSeconds(59));
        session.Tell(new SessionCheck());
        await client.AskAsync<ApiVersionsResponse>(versions, 3);

        Clock.Advance(TimeSpan.FromSeconds(1));
        session.Tell(new SessionCheck());

        await Eventually.TrueAsync(() => Task.FromResult(client.IsClosed));
    }

    private static byte[] Begin(ApiKey key, int claimed, int sent)
    {
        var frame = new byte[sent];
        BinaryPrimitives.WriteInt32BigEndian(frame, claimed);
        BinaryPrimitives.WriteInt16BigEndian(frame.AsSpan(FrameReader.LengthBytes), (short)key);
        return frame;
    }

    private NodeServices WithPermissions() =>
        Node() with { Security = new ClientSecurity(new AccessSettings(true, ["User:root"]), CertificateUser.Cn, null) };

    private NodeServices WithAuthentication()
    {
        var node = Node();
        return node with { Listener = node.Settings.Listeners[0] with { Mechanisms = ["PLAIN"] } };
    }

    private (ProbedConnection Client, IActorRef Session) Open(NodeServices node)
    {
        var (connection, table) = (new ProbedConnection(), RequestTable.Default());
        return (connection,
            Sys.ActorOf(Props.Create(() => new ClientSessionActor(connection, node, table, new SessionClock(node.Settings)))));
    }
}
