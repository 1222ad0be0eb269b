using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Messages;
using ActorBroker.Tests.Support;
using Akka.Actor;

namespace ActorBroker.Cli.Tests.Remedies;

/// <summary>A cluster for one test, on disks that the test controls, and its operator.</summary>
public abstract class RemedyFixture : IAsyncLifetime
{
    /// <summary>What <see cref="TrashCluster.CreateOrdersAsync"/> writes.</summary>
    private protected const string Orders = "0=a 1=b 2=c ";

    private ActorSystem? _application;

    private protected RemedyFixture(bool isUpgraded = false) =>
        Cluster = new() { IsUpgraded = isUpgraded, Options = new() { Files = Files }, Adjust = (node, options) => Adjust(node, options) };

    private protected FailingFiles Files { get; } = new(isDurable: false) { DiskSpace = (1L << 40, 1L << 39) };

    private protected TrashCluster Cluster { get; }

    /// <summary>Changes the options of a node, whenever it starts.</summary>
    private protected Func<int, BrokerNodeOptions, BrokerNodeOptions> Adjust { get; set; } = (_, options) => options;

    private protected DoctorUser User => field ??= new("--bootstrap", Cluster.Node.Bootstrap);

    private protected BrokerClient Client => BrokerClient.Get(_application ??= ActorSystem.Create(
        "application", $"akka.loglevel = OFF\nactorbroker.client.contact-points = [\"{Cluster.Node.Bootstrap}\"]"));

    public Task InitializeAsync() => Task.CompletedTask;

    public virtual async Task DisposeAsync()
    {
        await StopApplicationAsync();
        await Cluster.DisposeAsync();
    }

    private protected static BrokerNodeOptions With(BrokerNodeOptions options, params string[] settings) =>
        options with { Set = [.. options.Set, .. settings] };

    /// <summary>Ends the clients of <see cref="Client"/>, without closing them.</summary>
    private protected Task StopApplicationAsync() => _application?.Terminate() ?? Task.CompletedTask;

    /// <summary>Starts nodes, and creates <c>orders</c> with its records.</summary>
    private protected async Task StartAsync(int nodes = 1, string topicOptions = "")
    {
        await Cluster.FoundAsync(nodes);
        if (nodes >= 3) await Cluster.SucceedAsync("cluster ok-to-stop 1 --wait");
        await Cluster.CreateOrdersAsync(topicOptions);
    }

    /// <summary>Gives <c>orders</c> these replicas, and has the first one lead.</summary>
    private protected async Task PlaceOrdersAsync(params int[] nodes)
    {
        NodeId[] replicas = [.. nodes.Select(node => new NodeId(node))];
        await Cluster.SucceedAsync($"topics reassign orders --partition 0 --to {string.Join(',', nodes)} --wait");
        await Eventually.TrueAsync(async () =>
        {
            await Cluster.RunAsync("topics elect orders");
            return await PartitionAsync() is var partition && partition.Leader == replicas[0] && partition.InSync.Length == nodes.Length;
        });
    }

    private protected async Task<PartitionDescription> PartitionAsync() => (await Cluster.Admin.FindTopicAsync("orders"))!.Partitions[0];

    /// <summary>Waits until <c>doctor</c> is quiet, and checks that <c>orders</c> has these records.</summary>
    private protected async Task ExpectRecoveredAsync(string records = Orders)
    {
        await User.ExpectQuietAsync();
        Assert.Equal(records, await ReadCommittedAsync());
    }

    private protected Task<string> ReadCommittedAsync() => Cluster.ReadAsync("orders --isolation committed");
}
