using System.Net;
using System.Net.Sockets;
using ActorBroker.Cli.Security;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.MultiNode.Support;
using ActorBroker.Tests.Support;
using Akka.Actor;

namespace ActorBroker.Cli.Tests.Commands;

/// <summary>Nodes that use TLS among each other, and trust one CA.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class SecuredClusterTests : IAsyncLifetime, IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly List<BrokerNode> _nodes = [];
    private IReadOnlyList<string> _files = [];
    private string _client = "";

    public async Task InitializeAsync()
    {
        var made =
            (await CliRun.OfAsync(
                "security", "init", _folder["closed"], "--node", "127.0.0.1", "--node", "127.0.0.1", "--node", "127.0.0.1", "--json"))
                    .Ok().Json[0];
        _files = [.. made.GetProperty("nodes").EnumerateArray().Select(file => file.GetString()!)];
        _client = made.GetProperty("client").GetString()!;
    }

    /// <summary>A node with an expired certificate cannot join, and does not disturb the others. It joins by itself once it has a new
    /// one.</summary>
    [Fact]
    public async Task Three_nodes_keep_their_records_and_an_expired_certificate_affects_only_its_node()
    {
        await StartAsync(0);
        await StartAsync(1);
        var place = Path.GetDirectoryName(_files[2])!;
        var good = (File.ReadAllText(Path.Combine(place, "node.crt")), File.ReadAllText(Path.Combine(place, "node.key")));
        using (var authority = PrivateCertificateAuthority.Read(
            File.ReadAllText(_folder["closed/authority.crt"]), File.ReadAllText(_folder["closed/authority.key"]), DateTimeOffset.UtcNow))
        {
            Write(authority.Issue("node-3", TimeSpan.FromHours(-1), "127.0.0.1"));
        }

        var late = StartAsync(2);
        (await RunAsync("", "topics", "create", "t", "--replication-factor", "2")).Ok();
        (await RunAsync("before\n", "produce", "t")).Ok();
        Assert.False(late.IsCompletedSuccessfully);

        Write(good);
        if (late.IsFaulted) late = StartAsync(2);
        await late;
        (await RunAsync("", "topics", "alter", "t", "--replication-factor", "3", "--wait")).Ok();
        (await RunAsync("", "topics", "alter", "__audit", "--replication-factor", "3", "--wait")).Ok();
        await _nodes[0].StopAsync();
        (await RunAsync("after\n", "produce", "t")).Ok();
        Assert.Equal(["before", "after"], (await RunAsync("", "consume", "t")).Ok().Lines);

        // All nodes write to the audit topic, whichever one leads it. So far, a node that leads nothing has had no client to audit.
        foreach (var node in _nodes.Skip(1))
        {
            (await CliRun.OfAsync("topics", "list", "-b", node.Bootstrap, "-F", _client)).Ok();
        }

        await Eventually.TrueAsync(async () =>
        {
            var entries = (await RunAsync("", "consume", "__audit")).Ok().Output;
            return entries.Contains("\"node\":2", StringComparison.Ordinal) && entries.Contains("\"node\":3", StringComparison.Ordinal);
        });

        void Write((string Certificate, string Key) pair)
        {
            File.WriteAllText(Path.Combine(place, "node.key"), pair.Key);
            File.WriteAllText(Path.Combine(place, "node.crt"), pair.Certificate);
        }
    }

    /// <summary>A connection closes during the TLS handshake when the peer is killed just then, or when a container host maps a port for a
    /// node that is down.</summary>
    [Fact]
    public async Task Node_survives_a_peer_that_disconnects_during_the_handshake()
    {
        await StartAsync(0);
        using var other = new TcpListener(IPAddress.Loopback, 0);
        other.Start();
        var peer = _nodes[0].System.ActorSelection($"akka.ssl.tcp://ActorBroker@{other.LocalEndpoint}/user/broker");

        // The node reconnects once it has handled the first failure.
        for (var call = 0; call < 2; call++)
        {
            await Eventually.TrueAsync(() =>
            {
                peer.Tell("anybody there?", ActorRefs.NoSender);
                return other.Pending();
            });
            using var dialled = await other.AcceptSocketAsync();
            await dialled.ReceiveAsync(new byte[1]);
        }

        Assert.Null(CoordinatedShutdown.Get(_nodes[0].System).ShutdownReason);
        (await RunAsync("", "topics", "create", "t")).Ok();
    }

    /// <summary>The nodes must find each other over TLS, although their stored peer addresses and their seeds are still addresses without
    /// TLS.</summary>
    [Fact]
    public async Task Unsecured_cluster_is_secured_with_one_full_restart()
    {
        var open = new List<BrokerNodeOptions>();
        for (var i = 0; i < 2; i++)
        {
            var options = new BrokerNodeOptions
            {
                NodeId = i + 1,
                DataFolder = _folder[$"data-{i}"],
                KafkaPort = 0,
                AkkaPort = FreePorts.Take(),
                HttpPort = -1,
                Seeds = i == 0 ? [] : [_nodes[0].AkkaAddress],
            };
            _nodes.Add(await BrokerNode.StartAsync(options));
            open.Add(options);
        }

        (await CliRun.OfAsync("topics", "create", "t", "--replication-factor", "2", "-b", _nodes[0].Bootstrap)).Ok();
        (await CliRun.WithInputAsync("open\n", "produce", "t", "-b", _nodes[0].Bootstrap)).Ok();
        await Task.WhenAll(_nodes.Select(node => node.StopAsync()));

        _nodes.AddRange(
            await Task.WhenAll(
                open.Select(
                    (options, i) =>
                        BrokerNode.StartAsync(options with { ConfigFile = _files[i], Config = "akka.cluster.seed-nodes = []" }))));

        (await RunAsync("closed\n", "produce", "t")).Ok();
        Assert.Equal(["open", "closed"], (await RunAsync("", "consume", "t")).Ok().Lines);
    }

    public async Task DisposeAsync()
    {
        foreach (var node in _nodes) await node.DisposeAsync();
    }

    public void Dispose() => _folder.Dispose();

    private async Task StartAsync(int index)
    {
        var node = await BrokerNode.StartAsync(new BrokerNodeOptions
        {
            ConfigFile = _files[index],
            Config = "akka.cluster.seed-nodes = []",
            DataFolder = _folder[$"data-{index}"],
            KafkaPort = 0,
            AkkaPort = 0,
            HttpPort = -1,
            Seeds = _nodes.Count == 0 ? [] : [_nodes[0].AkkaAddress],
        });
        _nodes.Add(node);
    }

    private Task<CliRun> RunAsync(string input, params string[] args) =>
        CliRun.WithInputAsync(
            input,
            [.. args, "-b", string.Join(',', _nodes.Where(node => !node.Ended.IsCompleted).Select(node => node.Bootstrap)), "-F", _client]);
}
