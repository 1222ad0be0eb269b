using System.IO.Compression;
using System.Net;
using System.Net.Sockets;
using System.Text;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Messages.Door;

namespace ActorBroker.Node.Tests.Compatibility;

/// <summary>Data, settings and nodes of commit 2652e0e.</summary>
/// <remarks><c>format-0.zip</c> was written by that commit's node, with kcat: <c>data</c> has topic orders (five codecs,
/// headers, idempotent producers, three segments), the offsets of group billing and a deleted topic. <c>records.txt</c> is what kcat read
/// from that node.</remarks>
public sealed class FirstReleaseNodeTests : IDisposable
{
    private static readonly string Inputs = Path.Combine(AppContext.BaseDirectory, "Compatibility");
    private readonly TemporaryFolder _folder = new();

    public FirstReleaseNodeTests() => ZipFile.ExtractToDirectory(Path.Combine(Inputs, "format-0.zip"), _folder.Path);

    private string Data => Path.Combine(_folder.Path, "data");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Its_data_opens_whole_and_again_after_the_migration()
    {
        for (var start = 0; start < 2; start++)
        {
            var options = new BrokerNodeOptions { DataFolder = Data, Set = ["broker.groups.offsets-retention=3650d"] };
            await using var node = await BrokerNode.StartAsync(options);
            using var admin = new BrokerAdmin(node.Bootstrap);

            Assert.Equal(["orders"], (await admin.ListTopicsAsync()).Select(topic => topic.Name));
            string[] records = [.. Lines(0, await node.ReadAsync("orders", 0)), .. Lines(1, await node.ReadAsync("orders", 1))];
            Assert.Equal(await File.ReadAllLinesAsync(Path.Combine(_folder.Path, "records.txt")), records);
            Assert.Equal("1048576", (await admin.DescribeConfigsAsync("orders")).Single(config => config.Name == "segment.bytes").Value);
            var offsets = await admin.GroupOffsetsAsync("billing");
            Assert.Equal([8, 12], offsets.OrderBy(each => each.Key.Partition).Select(each => each.Value.Offset.Value));
        }

        static IEnumerable<string> Lines(int partition, IEnumerable<GatewayRecord> records) =>
            from record in records
            let headers = record.Headers.Select(header => $"{header.Name}={Encoding.UTF8.GetString(header.Value!.Value.Span)}")
            select $"{partition}/{record.Offset} {record.TimestampMs} {record.KeyText} {string.Join(',', headers)} {record.ValueText}";
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task The_README_command_serves_its_data()
    {
        File.Copy(Path.Combine(Inputs, "broker.hocon"), Path.Combine(_folder.Path, "broker.hocon"));
        using var node = Start();

        var ready = await node.ReadyAsync();

        Assert.Contains("orders", (await CliRun.OfAsync("topics", "list", "-b", ready["kafka"])).Ok().Output, StringComparison.Ordinal);
        await node.AwaitLineAsync($"holds no data of node 1, but {Data} does: the node serves that folder");
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task The_README_node_has_its_topics_after_security_init()
    {
        Directory.Move(Data, $"{Data}-1");
        Directory.Move($"{Data}-1", Path.Combine(Directory.CreateDirectory(Data).FullName, "node-1"));
        var secured = Path.Combine(_folder.Path, "secured");
        (await CliRun.OfAsync("security", "init", secured)).Ok();
        using var node = Start("--config", Path.Combine(secured, "node-1", "node.hocon"));

        var address = (await node.ReadyAsync())["kafka"];
        var topics = await CliRun.OfAsync(
            "topics", "list", "-b", address, "-F", Path.Combine(secured, "client.properties"), "--timeout", "60");

        Assert.Contains("orders", topics.Ok().Output, StringComparison.Ordinal);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task A_node_that_meets_one_of_its_nodes_refuses_to_start_and_leaves_its_data_unchanged()
    {
        using var peer = new TcpListener(IPAddress.Loopback, 0);
        peer.Start();
        var before = Files();
        var starting = BrokerNode.StartAsync(new BrokerNodeOptions
        {
            DataFolder = Data,
            Seeds = [$"akka.tcp://ActorBroker@{peer.LocalEndpoint}"],
        });
        using var connection = await peer.AcceptTcpClientAsync();
        await connection.GetStream().WriteAsync(Convert.FromHexString(RecordedFrames.Handshake));
        await connection.GetStream().WriteAsync(Convert.FromHexString(RecordedFrames.Join));

        var refusal = await Assert.ThrowsAsync<NodeStartException>(() => starting);

        Assert.Contains($"still runs at {peer.LocalEndpoint}.", refusal.Message, StringComparison.Ordinal);
        Assert.Contains("stop all nodes", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(before, Files());

        string[] Files() =>
            [.. Directory.GetFiles(_folder.Path, "*", SearchOption.AllDirectories).Order()
                .Select(file => $"{file} {new FileInfo(file).Length}")];
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task A_running_node_that_one_of_its_nodes_wants_to_join_logs_one_line()
    {
        using var node = Start("--data", "{folder}/data");
        var akka = new Uri((await node.ReadyAsync())["akka"]);

        using var peer = new TcpClient(akka.Host, akka.Port);
        await peer.GetStream().WriteAsync(Convert.FromHexString(RecordedFrames.Handshake));
        await peer.GetStream().ReadExactlyAsync(new byte[4]);
        await peer.GetStream().WriteAsync(Convert.FromHexString(RecordedFrames.Join));
        await node.AwaitLineAsync("sent a message that is not Akka.Remote's");
        node.Signal("TERM");
        await node.EndAsync();

        Assert.Single(node.Lines, line => line.Contains(" ERROR ", StringComparison.Ordinal));
        Assert.DoesNotContain(node.Lines, line => line.Contains("PDU", StringComparison.Ordinal));
    }

    private NodeProcess Start(params string[] options) =>
        NodeProcess.StartIn(_folder.Path, ["--kafka-port", "0", "--akka-port", "0", "--http-port", "-1", .. options]);
}
