using System.Net;
using System.Net.Sockets;
using ActorBroker.Cli.Tests.Support;

namespace ActorBroker.Cli.Tests.Commands;

public sealed class NoBrokerTests
{
    [Theory]
    [InlineData("topics list")]
    [InlineData("topics create t")]
    [InlineData("produce t")]
    [InlineData("consume t")]
    [InlineData("backup nowhere")]
    [InlineData("restore nowhere")]
    [InlineData("groups list")]
    [InlineData("cluster describe")]
    [InlineData("bench produce")]
    [InlineData("bench connections")]
    public async Task Without_a_broker_the_error_names_the_address_and_the_remedy(string line)
    {
        using var taken = new Socket(SocketType.Stream, ProtocolType.Tcp);
        taken.Bind(new IPEndPoint(IPAddress.Loopback, 0));    // bound, but not listening
        var bootstrap = $"127.0.0.1:{((IPEndPoint)taken.LocalEndPoint!).Port}";

        var run = (await CliRun.OfAsync([.. line.Split(' '), "--bootstrap", bootstrap])).FailedWith(1);

        Assert.Contains(
            $"no broker answers at {bootstrap} (connection refused): start the node, or name one", run.Error, StringComparison.Ordinal);
        Assert.Contains("--bootstrap", run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("topics delete -- --odd")]
    [InlineData("groups delete -odd")]
    [InlineData("produce t --key-separator --- --null-value -x")]
    [InlineData("groups reset-offsets g --by -1 --topic=--odd")]
    public async Task Names_and_values_with_dashes_are_parsed(string line)
    {
        var run = (await CliRun.OfAsync(["--bootstrap", "127.0.0.1:1", .. line.Split(' ')])).FailedWith(1);

        Assert.Contains("no broker answers", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Silent_listener_suggests_a_non_Kafka_or_TLS_port()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();

        var run = (await CliRun.OfAsync("topics", "list", "--bootstrap", $"127.0.0.1:{((IPEndPoint)listener.LocalEndpoint).Port}"))
            .FailedWith(1);

        Assert.Contains("is it a Kafka broker, without TLS?", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Listener_with_another_protocol_is_reported()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var greeting = GreetAsync(listener);

        var run = (await CliRun.OfAsync("topics", "list", "--bootstrap", $"127.0.0.1:{((IPEndPoint)listener.LocalEndpoint).Port}"))
            .FailedWith(1);

        Assert.Contains("is it a Kafka listener?", run.Error, StringComparison.Ordinal);
        (await greeting).Dispose();
    }

    private static async Task<TcpClient> GreetAsync(TcpListener listener)
    {
        var client = await listener.AcceptTcpClientAsync();
        await client.GetStream().WriteAsync("HTTP/1.1 400 Bad Request\r\n\r\n"u8.ToArray());
        return client;
    }
}
