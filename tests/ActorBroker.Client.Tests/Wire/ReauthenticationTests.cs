using System.Text;
using ActorBroker.Client.Tests.Support;
using ActorBroker.Client.Tests.Tokens;
using ActorBroker.Client.Wire;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Sasl;
using ActorBroker.Tests.Support;
using Microsoft.Extensions.Time.Testing;

namespace ActorBroker.Client.Tests.Wire;

/// <summary>The node's sessions appear to last 100 s, as with Kafka's <c>connections.max.reauth.ms</c>.</summary>
public sealed class ReauthenticationTests
{
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Requests_wait_while_the_session_is_renewed_and_fail_as_retriable_if_it_is_refused()
    {
        var verifier = Scram.Keep(ScramMechanism.Sha256, "pencil", [1, 2, 3, 4]);
        await using var node = await BrokerNode.StartAsync(new BrokerNodeOptions
        {
            Config = $"broker.kafka.protocol = sasl_plaintext\nbroker.security.administrators.admin = \"{verifier}\"",
        });
        var (clock, network) = (new FakeTimeProvider(), new InterceptingNetwork { Intercept = (_, response) => WithLifetime(response) });
        var security = new ClientSecurity { Mechanism = "SCRAM-SHA-256", User = "admin", Password = "pencil" };
        using var connection = await KafkaConnection.OpenAsync(
            network, BrokerAddress.Parse(node.Bootstrap)!, "app", security, CancellationToken.None, clock);
        var buffersTaken = 0;
        connection.ResponseBuffer = bytes => new byte[bytes + ++buffersTaken];

        await RequestDuringRenewalAsync(ErrorCode.None);
        Assert.Equal([ApiKey.SaslHandshake, ApiKey.SaslAuthenticate, ApiKey.SaslAuthenticate, ApiKey.Metadata], Sent().Take(4));
        Assert.Equal(1, buffersTaken);

        var lost = await Assert.ThrowsAsync<ConnectionLostException>(() => RequestDuringRenewalAsync(ErrorCode.IllegalSaslState));
        Assert.False(lost.IsPermanent);

        IEnumerable<ApiKey> Sent() => network.Requests.Select(each => each.Request.Api);

        async Task RequestDuringRenewalAsync(ErrorCode error)
        {
            var sent = new TaskCompletionSource<Task>();
            network.Requests.Clear();
            network.Intercept = (_, response) =>
            {
                if (response is not SaslHandshakeResponse handshake) return WithLifetime(response);
                sent.SetResult(connection.RequestAsync<MetadataResponse>(new MetadataRequest()));
                handshake.ErrorCode = (short)error;
                return handshake;
            };
            await Eventually.TrueAsync(() =>
            {
                clock.Advance(TimeSpan.FromSeconds(10));
                return Sent().Any();
            });
            await sent.Task.Unwrap().WaitAsync(TimeLimit);
        }
    }

    [Fact]
    public async Task Extensions_follow_the_token_and_a_challenge_is_a_refusal()
    {
        var security = TokenProviderTests.SecurityWith(ClientSecurity.ExtensionsName, "logicalCluster=lkc-1, pool=a=b");
        var sent = "";

        var refused = await Assert.ThrowsAsync<ConnectionLostException>(() => SaslClient.RunAsync(RespondAsync, security, "abc"));

        Assert.Equal("n,,|auth=Bearer abc|logicalCluster=lkc-1|pool=a=b||", sent.Replace('\u0001', '|'));
        Assert.Contains("invalid_token", refused.Message, StringComparison.Ordinal);

        Task<IResponse> RespondAsync(IRequest request)
        {
            if (request is not SaslAuthenticateRequest message) return Task.FromResult<IResponse>(new SaslHandshakeResponse());
            sent = Encoding.UTF8.GetString(message.AuthBytes.Span);
            return Task.FromResult<IResponse>(new SaslAuthenticateResponse { AuthBytes = """{"status":"invalid_token"}"""u8.ToArray() });
        }
    }

    private static IResponse WithLifetime(IResponse response)
    {
        (response as SaslAuthenticateResponse)?.SessionLifetimeMs = 100_000;
        return response;
    }
}
