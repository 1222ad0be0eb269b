using System.Net;
using System.Net.Sockets;
using ActorBroker.Client.Tests.Support;
using ActorBroker.Client.Tokens;
using ActorBroker.Client.Wire;
using Akka.Actor;

namespace ActorBroker.Client.Tests.Wire;

/// <summary>Tests the errors for an address at which no Kafka broker listens.</summary>
public sealed class WrongAddressTests : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);

    public WrongAddressTests() => _listener.Start();

    private string Address => $"127.0.0.1:{((IPEndPoint)_listener.LocalEndpoint).Port}";

    public void Dispose() => _listener.Dispose();

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task A_token_endpoint_that_does_not_respond_is_named()
    {
        var endpoint = new TokenEndpoint(new Uri($"http://{Address}/token"), "shop", "pencil", null, null);

        var failure = await Assert.ThrowsAsync<TokenException>(endpoint.RequestAsync);

        Assert.Equal($"no token for client shop at {endpoint.Url}: no response within 10 s", failure.Message);
    }

    [Theory]
    [InlineData("HTTP/1.1 400 Bad Request\r\n\r\n", "is it a Kafka listener?")]
    [InlineData("SSH-2.0-OpenSSH_9.9\r\n", "is it a Kafka listener?")]
    [InlineData("\u0015\u0003\u0003\u0000\u0002\u0002\u0046", "without TLS")]    // a TLS alert
    public async Task A_port_that_speaks_another_protocol_is_named_at_once(string response, string message)
    {
        var serving = ServeAsync(socket => socket.SendAsync(response.Select(c => (byte)c).ToArray()));
        using var system = Applications.Remote("actorbroker.client.first-contact-timeout = 1h", Address);

        await AssertNamedAsync(system, message);

        _listener.Stop();
        await serving;
    }

    [Theory]
    [Trait(Tier.Name, Tier.Integration)]
    [Trait(Tier.Name, Tier.Gate)]
    [InlineData(true, false, "does it want TLS, or do connections from here come faster than a quota allows")]
    [InlineData(true, true, "does it want TLS, ")]    // closed with bytes unread: a reset
    [InlineData(false, false, "is it a Kafka broker, without TLS?")]
    public async Task Unresponsive_port_is_named_with_its_behaviour(bool closes, bool waits, string message)
    {
        var serving = ServeAsync(async socket =>
        {
            if (waits)
            {
                await socket.ReceiveAsync(Memory<byte>.Empty);
            }

            if (closes)
            {
                socket.Dispose();
            }
        });
        using var system = Applications.Remote(
            $"actorbroker.client {{ request-timeout = 1h, connect-timeout = {(closes ? "1h" : "3s")}, first-contact-timeout = 200ms }}",
            Address);

        await AssertNamedAsync(system, message);

        _listener.Stop();
        await serving;
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    [Trait(Tier.Name, Tier.Gate)]
    public async Task Error_of_a_TLS_client_suggests_a_broker_with_TLS()
    {
        var serving = ServeAsync(_ => Task.CompletedTask);
        using var system = Applications.Remote(
            "actorbroker.client { request-timeout = 1h, connect-timeout = 3s, first-contact-timeout = 200ms, security.protocol = ssl }",
            Address);

        await AssertNamedAsync(system, "is it a Kafka broker, with TLS?");

        _listener.Stop();
        await serving;
    }

    [Fact]
    public async Task Cancellation_that_disposes_the_socket_is_reported_as_no_response()
    {
        var lost = await Assert.ThrowsAsync<ConnectionLostException>(
            () => KafkaConnection.OpenAsync(
                new DisposingNetwork(), BrokerAddress.Parse(Address)!, "app", ClientSecurity.None, new CancellationToken(canceled: true)));

        Assert.Equal("no response", lost.Message);
    }

    private async Task AssertNamedAsync(ActorSystem system, string message)
    {
        foreach (var error in await Callers.FailAsync(system))
        {
            Assert.StartsWith($"No broker answers at {Address} (", error.Message, StringComparison.Ordinal);
            Assert.Contains(message, error.Message, StringComparison.Ordinal);
        }

        await FakeCluster.Outcome(system.Terminate());
    }

    private async Task ServeAsync(Func<Socket, Task> serve)
    {
        List<Socket> clients = [];
        try
        {
            while (true)
            {
                clients.Add(await _listener.AcceptSocketAsync());
                await serve(clients[^1]);
            }
        }
        // The listener was stopped. If no accept was pending at that time, the next one throws InvalidOperationException.
        catch (Exception cause) when (cause is SocketException or InvalidOperationException)
        {
            clients.ForEach(client => client.Dispose());
        }
    }

    private sealed class DisposingNetwork : IBrokerNetwork
    {
        public Task<IBrokerSocket> ConnectAsync(BrokerAddress address, CancellationToken cancellationToken) =>
            throw new ObjectDisposedException(nameof(Socket));
    }
}
