using ActorBroker.Cli.Tests.Support;
using ActorBroker.Tests.Support;

namespace ActorBroker.Cli.Tests.Remedies;

/// <summary>Replicas and the disks of real nodes, with default settings. Each disk has 100 MiB, of which a copy must leave 7.5.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class SpaceRemedyTests : RemedyFixture
{
    public SpaceRemedyTests() => Files.DiskBytes = 100 * ByteSizes.MiB;

    [Fact]
    [Trait("Remedy", "no-room")]
    public async Task A_drain_that_does_not_fit_waits_and_ends_when_there_is_space()
    {
        await StartAsync(nodes: 1, "--replication-factor 1");
        await Cluster.ProduceAsync("orders --compression none", Enumerable.Repeat(new string('x', 64 * ByteSizes.KiB), 16 * 16));
        await Cluster.StartAsync(2);
        await Cluster.StopAsync(2);
        var ballast = Path.Combine(Cluster[2].DataFolder, "ballast");
        await using (var file = File.Create(ballast)) file.SetLength(80 * ByteSizes.MiB);
        await Cluster.StartAsync(2);

        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        await using var error = new WatchedStream();
        using var io = new CliIo(Stream.Null, Stream.Null, new StreamWriter(error) { AutoFlush = true }, false, TimeProvider.System);
        var drain = CommandLine.RunAsync(["cluster", "drain", "1", "--wait", "--bootstrap", Cluster.Node.Bootstrap], io, limit.Token);
        var finding = await User.ExpectAsync("no-room", null, "");
        await finding.RunAsync();
        await error.WaitForAsync("1 replica waits for disk space: it needs 16.5 MiB, and node 2 has room for");
        Assert.Contains("free disk space there", await Cluster.RefusalAsync("topics reassign orders-0 --to 2"), StringComparison.Ordinal);
        Assert.Equal(1, Assert.Single((await PartitionAsync()).Replicas).Value);

        File.Delete(ballast);

        Assert.Equal(0, await drain);
        Assert.Equal(2, Assert.Single((await PartitionAsync()).Replicas).Value);
        await Eventually.TrueAsync(async () => await Cluster.RemedyAsync("no-room") is null);
    }

    [Fact]
    public async Task A_topic_of_a_single_node_gets_three_replicas_with_the_third_node()
    {
        await StartAsync();
        await Cluster.StartAsync(2);
        await Cluster.StartAsync(3);

        await Eventually.TrueAsync(async () => (await PartitionAsync()).InSync.Length == 3, TimeSpan.FromMinutes(1));

        await ExpectRecoveredAsync();
    }
}
