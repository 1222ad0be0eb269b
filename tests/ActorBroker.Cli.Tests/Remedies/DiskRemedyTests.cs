using System.Text;
using ActorBroker.Client;
using ActorBroker.Tests.Support;

namespace ActorBroker.Cli.Tests.Remedies;

/// <summary>Disks that are slow, hang, fail or corrupt records. <c>TrashSpaceTests</c> has those that fill.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class DiskRemedyTests : RemedyFixture, IDisposable
{
    private const string Record = "a record to damage";

    private readonly ManualResetEventSlim _repaired = new();

    public override Task DisposeAsync()
    {
        _repaired.Set();
        return base.DisposeAsync();
    }

    public void Dispose() => _repaired.Dispose();

    [Fact]
    [Trait("Remedy", "slow-disk")]
    public async Task A_slow_disk_is_drained_and_replaced()
    {
        await StartAsync(nodes: 3);
        DelayDisk(3, TimeSpan.FromMilliseconds(300));
        await Cluster.SucceedAsync("topics create load --partitions 1");
        var reported = User.ExpectAsync("slow-disk", "3", "cluster drain 3 --wait");
        await Eventually.TrueAsync(async () =>
        {
            await Cluster.ProduceAsync("load", ["x"]);
            return reported.IsCompleted;
        }, TimeSpan.FromMinutes(2));

        await (await reported).RunAsync();
        _repaired.Set();
        await Cluster.ReplaceDiskAsync(3);
        await User.FollowAsync("node-draining", "3", "cluster drain 3 --undo");

        await ExpectRecoveredAsync();
    }

    [Fact]
    [Trait("Remedy", "hung-disk")]
    public async Task A_node_continues_once_its_disk_responds()
    {
        await StartAsync(nodes: 3);
        DelayDisk(3, Timeout.InfiniteTimeSpan);
        var finding = await User.ExpectAsync("hung-disk", "3", "doctor");
        await Cluster.WriteAsync("d");

        _repaired.Set();

        await ExpectRecoveredAsync($"{Orders}3=d ");
        await finding.RunAsync();
    }

    [Fact]
    [Trait("Remedy", "storage-error")]
    public async Task A_node_with_a_broken_disk_is_drained()
    {
        await StartAsync(nodes: 3);
        await Cluster.StartAsync(4);
        await PlaceOrdersAsync(1, 2, 3);
        Files.Broken = Path.Combine("3", "partitions", "orders-0");
        await Cluster.WriteAsync("d");

        await User.FollowAsync("storage-error", "3", "cluster drain 3 --wait");

        Assert.Equal([1, 2, 4], (await PartitionAsync()).Replicas.Select(node => node.Value).Order());
        await ExpectRecoveredAsync($"{Orders}3=d ");
    }

    [Fact]
    [Trait("Remedy", "storage-error")]
    public async Task A_single_node_is_not_told_to_drain_and_recovers_once_its_disk_works()
    {
        await StartAsync();
        Files.Broken = "orders-0";
        var writing = Cluster.WriteAsync("d");
        var finding = await User.ExpectAsync("storage-error", "1", "doctor");

        Files.Broken = null;

        await writing;
        await ExpectRecoveredAsync($"{Orders}3=d ");
        await finding.RunAsync();
    }

    [Fact]
    [Trait("Remedy", "storage-error")]
    public async Task A_node_catches_up_once_it_can_write_its_metadata()
    {
        await StartAsync(nodes: 3);
        var follower = (await Cluster.Admin.DescribeClusterAsync()).Controller.Value == 3 ? 2 : 3;
        Files.Broken = Path.Combine($"{follower}", "metadata");
        await Cluster.SucceedAsync("topics create later");
        var finding = await User.ExpectAsync("storage-error", $"{follower}", "doctor");

        Files.Broken = null;

        await ExpectRecoveredAsync();
        await finding.RunAsync();
        Assert.Contains("later", Cluster[follower].Topics.Keys);
    }

    [Fact]
    [Trait("Remedy", "disk-full")]
    public async Task A_single_node_is_not_told_to_drain_and_takes_records_once_there_is_room()
    {
        await StartAsync();
        var roomy = Files.DiskSpace;
        Files.DiskSpace = (1L << 40, 1L << 20);
        var finding = await User.ExpectAsync("disk-full", "1", "doctor");

        Files.DiskSpace = roomy;

        await Cluster.WriteAsync("d");
        await ExpectRecoveredAsync($"{Orders}3=d ");
        await finding.RunAsync();
    }

    [Fact]
    [Trait("Remedy", "damage")]
    [Trait("Remedy", "damage-repaired")]
    public async Task Damage_is_repaired_from_the_replica_that_was_down()
    {
        await StartAsync(nodes: 3);
        await WriteRecordAsync(1, 2, 3);
        await Cluster.StopAsync(3);
        Damage(1, 2);
        await Cluster.RunAsync("cluster scrub orders --wait");

        var damage = await User.ExpectAsync("damage", "orders", "topics repair orders --partition 0");
        await Cluster.StartAsync(3);
        await Eventually.GetAsync(() => Cluster.Admin.FindTopicAsync("orders"), topic => topic!.Partitions[0].InSync.Length == 3);
        await damage.RunAsync();
        await User.ExpectAsync("damage-repaired", "2", "cluster scrub --wait");
        await User.FollowAsync("damage-repaired", "1", "cluster scrub --wait");

        await ExpectRecoveredAsync($"{Orders}3={Record} ");
    }

    [Fact]
    [Trait("Remedy", "damage")]
    public async Task Damage_without_a_copy_is_given_up()
    {
        await StartAsync();
        await WriteRecordAsync(1);
        await Cluster.WriteAsync("e");
        Damage(1);
        await Cluster.RunAsync("cluster scrub orders --wait");

        var damage = await User.ExpectAsync("damage", "orders", "topics repair orders --partition 0");
        (await damage.TryAsync()).FailedWith(1);
        await (damage with { Command = $"{damage.Command} --accept-loss" }).RunAsync();

        await ExpectRecoveredAsync($"{Orders}4=e ");
    }

    private void DelayDisk(int node, TimeSpan delay) => Files.WaitingForDisk = path =>
    {
        if (path.StartsWith(Cluster[node].DataFolder, StringComparison.Ordinal)) _repaired.Wait(delay);
    };

    private async Task WriteRecordAsync(params int[] replicas)
    {
        await Cluster.WriteAsync(Record);
        await Eventually.TrueAsync(() => replicas.All(node => File.Exists(SegmentOf(node)) && PositionOfRecord(node) >= 0));
    }

    private void Damage(params int[] nodes)
    {
        foreach (var node in nodes)
        {
            using var segment = OpenSegment(node);
            segment.Position = PositionOfRecord(node);
            segment.WriteByte((byte)'?');
        }
    }

    private int PositionOfRecord(int node)
    {
        using var segment = OpenSegment(node);
        var bytes = new byte[segment.Length];
        segment.ReadExactly(bytes);
        return bytes.AsSpan().IndexOf(Encoding.UTF8.GetBytes(Record));
    }

    private string SegmentOf(int node) => Path.Combine(Cluster[node].DataFolder, "partitions", "orders-0", $"{0:D20}.log");

    private FileStream OpenSegment(int node) =>
        new(SegmentOf(node), FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
}
