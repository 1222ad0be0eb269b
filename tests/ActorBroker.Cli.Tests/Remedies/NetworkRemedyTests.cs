namespace ActorBroker.Cli.Tests.Remedies;

/// <summary>Nodes that run, but that clients or other nodes cannot reach.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class NetworkRemedyTests : RemedyFixture, IDisposable
{
    private readonly Dictionary<int, Firewall> _firewalls = new() { [2] = new(), [3] = new() };

    public void Dispose() => _firewalls.Values.ToList().ForEach(firewall => firewall.Dispose());

    [Fact]
    [Trait("Remedy", "node-silent")]
    [Trait("Remedy", "not-checked")]
    public async Task A_node_responds_once_it_advertises_an_address_that_clients_can_reach()
    {
        await StartAsync();
        var firewall = _firewalls[2];
        firewall.Block();
        Adjust = (_, options) => With(options, $"broker.kafka.advertised-port={firewall.Port}");
        await Cluster.StartAsync(2);

        Assert.Contains($":{firewall.Port}", await User.FollowAsync("node-silent", "2", "cluster nodes"), StringComparison.Ordinal);
        var notChecked = await User.ExpectAsync("not-checked", "transactions", "doctor");
        Adjust = (_, options) => options;
        await Cluster.StopAsync(2);
        await Cluster.StartAsync(2);

        await ExpectRecoveredAsync();
        await notChecked.RunAsync();
    }

    [Fact]
    [Trait("Remedy", "kafka-link-broken")]
    public async Task Nodes_return_to_their_direct_Kafka_link()
    {
        const string Peers = "broker.kafka.listeners.peers";
        var firewall = _firewalls[3];
        Adjust = (node, options) =>
            node == 3 ? With(options, $"{Peers}.port={firewall.NodePort}", $"{Peers}.advertised-port={firewall.Port}") : options;
        await StartAsync(nodes: 3);

        await BlockAndOpenAsync("kafka-link-broken", firewall);
    }

    /// <summary>Akka uses a connection in both directions, so node 1 still reaches the nodes that have connected to it.</summary>
    [Fact]
    [Trait("Remedy", "akka-link-broken")]
    public async Task Nodes_return_to_their_direct_Akka_link()
    {
        Adjust = (node, options) => _firewalls.TryGetValue(node, out var firewall)
            ? With(options with { AkkaPort = firewall.NodePort }, $"akka.remote.dot-netty.tcp.public-port={firewall.Port}")
            : options;
        await StartAsync(nodes: 3);

        await BlockAndOpenAsync("akka-link-broken", _firewalls[2], _firewalls[3]);
    }

    private async Task BlockAndOpenAsync(string check, params Firewall[] blocked)
    {
        Array.ForEach(blocked, firewall => firewall.Block());

        var finding = await User.ExpectAsync(check, null, "doctor");
        Assert.Contains(blocked, firewall => finding.Finding.Contains($":{firewall.Port}", StringComparison.Ordinal));
        Array.ForEach(blocked, firewall => firewall.Open());

        await User.ExpectQuietAsync();
        await finding.RunAsync();
        await Cluster.WriteAsync("d");
        await ExpectRecoveredAsync($"{Orders}3=d ");
    }
}
