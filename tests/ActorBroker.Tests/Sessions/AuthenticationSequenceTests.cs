using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Text;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Frames;
using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Sasl;
using ActorBroker.Log;
using ActorBroker.Partitions;
using ActorBroker.Security.Access;
using ActorBroker.Security.Sasl;
using ActorBroker.Security.Tls;
using ActorBroker.Sessions;
using ActorBroker.Tests.Support;
using Akka.Actor;

namespace ActorBroker.Tests.Sessions;

/// <summary>What a client may send before authentication, and in which order.</summary>
public sealed class AuthenticationSequenceTests : KafkaKit
{
    private static readonly ImmutableArray<ScramCredential> Known = [ScramCredential.Of(ScramMechanism.Sha256, "pencil", [1, 2, 3, 4])];
    private static readonly string[] Mechanisms = ["PLAIN", "SCRAM-SHA-256"];
    private static readonly ImmutableArray<ScramCredential> Another = [ScramCredential.Of(ScramMechanism.Sha256, "crayon", [5, 6, 7, 8])];
    private readonly Dictionary<string, ImmutableArray<ScramCredential>> _users = new() { ["alice"] = Known, ["bob"] = Known };

    [Fact]
    public async Task Only_authentication_requests_are_served_before_authentication()
    {
        var client = Open();
        Assert.Equal(
            ErrorCode.None,
            Error(
                (await client.AskAsync<ApiVersionsResponse>(
                    new ApiVersionsRequest { ClientSoftwareName = "x", ClientSoftwareVersion = "1" }, 3)).ErrorCode));
        await Assert.ThrowsAsync<EndOfStreamException>(() => client.AskAsync<MetadataResponse>(new MetadataRequest(), 9));
    }

    [Fact]
    public async Task Authenticated_client_is_served_and_may_reauthenticate_as_the_same_user()
    {
        var client = Open();
        await LogInAsync(client, "alice", "pencil");
        Assert.NotEmpty((await client.AskAsync<MetadataResponse>(new MetadataRequest(), 9)).Brokers);
        await LogInAsync(client, "alice", "pencil");
        var large =
            new DeleteAclsRequest
            {
                Filters =
                    [.. Enumerable.Repeat(
                        new DeleteAclsRequest.DeleteAclsFilter
                        {
                            ResourceTypeFilter = 1,
                            PatternTypeFilter = 3,
                            PrincipalFilter = new string('x', 100),
                            Operation = 1,
                            PermissionType = 1,
                        }, 1000)],
            };
        Assert.Equal(1000, (await client.AskAsync<DeleteAclsResponse>(large, 2)).FilterResults.Count);    // 100 KB

        Assert.Equal(
            ErrorCode.None,
            Error((await client.AskAsync<SaslHandshakeResponse>(new SaslHandshakeRequest { Mechanism = "PLAIN" }, 1)).ErrorCode));
        Assert.Contains("now authenticates as bob", (await RefusedAsync(client, "\0bob\0pencil")).ErrorMessage, StringComparison.Ordinal);
    }

    /// <summary>The connection closes after the error.</summary>
    [Fact]
    public async Task A_wrong_password_is_refused_after_a_moment_and_ends_the_connection()
    {
        var client = Open();
        await client.AskAsync<SaslHandshakeResponse>(new SaslHandshakeRequest { Mechanism = "PLAIN" }, 1);
        Assert.Equal(ErrorCode.SaslAuthenticationFailed, Error((await RefusedAsync(client, "\0alice\0guess")).ErrorCode));
        await ExpectEndAsync(client, new SaslHandshakeRequest { Mechanism = "PLAIN" });
    }

    [Fact]
    public async Task Steps_out_of_order_are_refused()
    {
        var (late, twice, unknown) = (Open(), Open(), Open());
        Assert.Equal(
            ErrorCode.IllegalSaslState, Error((await late.AskAsync<SaslAuthenticateResponse>(new SaslAuthenticateRequest(), 1)).ErrorCode));
        await twice.AskAsync<SaslHandshakeResponse>(new SaslHandshakeRequest { Mechanism = "PLAIN" }, 1);
        Assert.Equal(
            ErrorCode.IllegalSaslState,
            Error((await twice.AskAsync<SaslHandshakeResponse>(new SaslHandshakeRequest { Mechanism = "PLAIN" }, 1)).ErrorCode));
        var refused = await unknown.AskAsync<SaslHandshakeResponse>(new SaslHandshakeRequest { Mechanism = "GSSAPI" }, 1);
        Assert.Equal((ErrorCode.UnsupportedSaslMechanism, 2), (Error(refused.ErrorCode), refused.Mechanisms.Count));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Removed_user_is_disconnected_immediately_even_if_the_name_is_reused(bool isMadeAgain)
    {
        var client = Open();
        await LogInAsync(client, "alice", "pencil");
        _users["alice"] = isMadeAgain ? Another : [];
        Image = Image with { Users = Image.Users.Add("x", new("x", Known)) };
        await Assert.ThrowsAsync<EndOfStreamException>(() => client.AskAsync<MetadataResponse>(new MetadataRequest(), 9));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Waiting_fetch_is_disconnected_after_a_password_change_or_a_removal(bool isRemoved)
    {
        var partition = Topic("t", 1);
        SetCredentials(Known);
        var client = Open();
        await LogInAsync(client, "alice", "pencil");
        var response = client.AskAsync<FetchResponse>(KafkaRequests.Fetch("t", 0, 0), 11);
        var fetch = partition.ExpectMsg<Fetch>();

        SetCredentials(isRemoved ? [] : Another);
        partition.Reply(new Fetched(fetch.Id, BatchLease.CopyOf(KafkaRequests.Batch("a")), new Offset(1), new Offset(1), Offset.Zero));

        await Assert.ThrowsAsync<EndOfStreamException>(() => response);
    }

    [Fact]
    public void Exchange_fails_when_the_password_has_changed_meanwhile()
    {
        var authentication = new SessionAuthentication(Secured(AuthenticationSettings.None), new ProbedConnection());
        _users["alice"] = Another;

        Assert.Contains(
            "was changed", authentication.ApplyStep(new SaslStep([], "alice") { Password = Known[0] }, TimeSpan.MaxValue),
            StringComparison.Ordinal);
        Assert.True(authentication.IsRequired);
    }

    /// <summary>A node's memory is reserved for authenticated clients.</summary>
    [Fact]
    public async Task Large_request_before_authentication_closes_the_connection()
    {
        var client = Open();
        var frame = new byte[FrameReader.LengthBytes + 2];
        BinaryPrimitives.WriteInt32BigEndian(frame, 1_000_000);
        client.Send(frame);
        await Eventually.TrueAsync(() => Task.FromResult(client.IsClosed));
    }

    /// <summary>For any requests in any order: no client authenticates without the password, and no actor fails.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task No_request_sequence_bypasses_authentication(int seed)
    {
        var random = new Random(seed);
        string[] messages =
        [
            "", "\0alice\0guess", "n,,n=alice,r=x", "c=biws,r=x,p=AAAA", "n,a=b,n=alice,r=x", "\0\0\0", "n,,\x01" + "auth=Bearer x\x01\x01",
            "p=x,,n=alice,r=x",
        ];
        for (var round = 0; round < 100; round++)
        {
            var client = Open();
            for (var step = 0; step < 6 && !client.IsClosed; step++)
            {
                _ = random.Next(2) == 0
                    ? await OutcomeAsync(client.AskAsync<IResponse>(new SaslHandshakeRequest { Mechanism = Mechanisms[random.Next(2)] }, 1))
                    : await OutcomeAsync(
                        client.AskAsync<IResponse>(
                            new SaslAuthenticateRequest { AuthBytes = Encoding.UTF8.GetBytes(messages[random.Next(messages.Length)]) }, 1));
            }

            await ExpectEndAsync(client, new MetadataRequest());
        }
    }

    /// <summary>Checks that the connection is closed, or closes now.</summary>
    private async Task ExpectEndAsync(ProbedConnection client, IRequest request)
    {
        if (!client.IsClosed)
        {
            Assert.Null(await OutcomeAsync(client.AskAsync<IResponse>(request, 1)));
        }
    }

    /// <summary>The response that arrives as time advances; null if the connection closed.</summary>
    private async Task<IResponse?> OutcomeAsync(Task<IResponse> response)
    {
        await Eventually.TrueAsync(() =>
        {
            Clock.Advance(TimeSpan.FromMilliseconds(50));
            return Task.FromResult(response.IsCompleted);
        });
        return response.Exception?.InnerException is EndOfStreamException ? null : await response;
    }

    private async Task LogInAsync(ProbedConnection client, string user, string password)
    {
        Assert.Equal(
            ErrorCode.None,
            Error((await client.AskAsync<SaslHandshakeResponse>(new SaslHandshakeRequest { Mechanism = "PLAIN" }, 1)).ErrorCode));
        Assert.Equal(
            ErrorCode.None,
            Error(
                (await client.AskAsync<SaslAuthenticateResponse>(
                    new SaslAuthenticateRequest { AuthBytes = Encoding.UTF8.GetBytes($"\0{user}\0{password}") }, 1)).ErrorCode));
    }

    private async Task<SaslAuthenticateResponse> RefusedAsync(ProbedConnection client, string message) =>
        (SaslAuthenticateResponse)(await OutcomeAsync(
            client.AskAsync<IResponse>(new SaslAuthenticateRequest { AuthBytes = Encoding.UTF8.GetBytes(message) }, 1)))!;

    private void SetCredentials(ImmutableArray<ScramCredential> credentials)
    {
        _users["alice"] = credentials;
        Image = Image with { Users = credentials.IsEmpty ? Image.Users.Clear() : Image.Users.SetItem("alice", new("alice", credentials)) };
    }

    private ProbedConnection Open()
    {
        var connection = new ProbedConnection();
        var node = Secured(AuthenticationSettings.None);
        var table = RequestTable.Default();
        Sys.ActorOf(Props.Create(() => new ClientSessionActor(connection, node, table, new SessionClock(node.Settings))));
        return connection;
    }

    private NodeServices Secured(AuthenticationSettings settings)
    {
        var mechanisms = new SaslMechanisms(
            settings, user => _users.GetValueOrDefault(user, []), count => new byte[count], _ => Task.FromResult(""), TimeProvider.System);
        var node = Node();
        return node with
        {
            Security = new ClientSecurity(AccessSettings.Off, CertificateUser.Cn, mechanisms),
            Listener = node.Settings.Listeners[0] with { Mechanisms = Mechanisms },
        };
    }
}
