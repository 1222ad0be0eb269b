using System.Text;
using System.Text.RegularExpressions;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Messages;
using ActorBroker.Tests.Support;

namespace ActorBroker.Cli.Tests.Commands;

[Trait(Tier.Name, Tier.Integration)]
public sealed class RepairCommandTests
{
    private static readonly string[] Values = ["first record", "second record", "third record", "fourth record"];

    [Fact]
    public async Task Three_nodes_repair_each_other_and_lose_only_what_is_damaged_on_all()
    {
        await using var first = await BrokerNode.StartAsync(new BrokerNodeOptions { NodeId = 1 });
        await using var second = await BrokerNode.StartAsync(new BrokerNodeOptions { NodeId = 2, Seeds = [first.AkkaAddress] });
        await using var third = await BrokerNode.StartAsync(new BrokerNodeOptions { NodeId = 3, Seeds = [first.AkkaAddress] });
        BrokerNode[] nodes = [first, second, third];
        using var admin = new BrokerAdmin(first.Bootstrap);
        await admin.CreateTopicAsync(new NewTopic("orders", 1, 3));
        await ProduceAsync(first);
        await Eventually.TrueAsync(() => nodes.All(node => File.Exists(SegmentOf(node)) && PositionOf(node, Values[^1]) >= 0));
        var leader = (await admin.FindTopicAsync("orders"))!.Partitions[0].Leader;
        var damaged = nodes.Single(node => new NodeId(node.NodeId) == leader);

        Flip(damaged, Values[1]);

        Assert.Equal(Values, (await RunAsync(first, "consume", "orders")).Ok().Lines);
        Assert.True(PositionOf(damaged, Values[1]) >= 0);

        Array.ForEach(nodes, node => Flip(node, Values[2]));

        Assert.NotEqual(0, (await RunAsync(first, "consume", "orders")).ExitCode);
        var kept = (await RunAsync(first, "topics", "repair", "orders")).FailedWith(1);
        Assert.Contains("offsets 2..2 of orders-0 are still damaged", kept.Error, StringComparison.Ordinal);
        Assert.Contains("node 2 has it damaged too, node 3 has it damaged too", kept.Lines[1], StringComparison.Ordinal);
        var lost = (await RunAsync(first, "topics", "repair", "orders", "--partition", "0", "--accept-loss", "--json")).Ok();
        Assert.Equal(["1 2 lost", "2 2 lost", "3 2 lost"], lost.Json.Select(
            row => $"{row.GetProperty("node")} {row.GetProperty("firstOffset")} {row.GetProperty("result")}"));
        Assert.Equal([Values[0], Values[1], Values[3]], (await RunAsync(first, "consume", "orders")).Ok().Lines);
        Assert.StartsWith("no damage", (await RunAsync(first, "topics", "repair", "orders")).Ok().Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Records_that_a_returning_replica_sets_aside_can_be_restored()
    {
        using var folder = new TemporaryFolder();
        await using var first = await BrokerNode.StartAsync(new BrokerNodeOptions { NodeId = 1 });
        await using var second = await BrokerNode.StartAsync(new BrokerNodeOptions { NodeId = 2, Seeds = [first.AkkaAddress] });
        var options = new BrokerNodeOptions { NodeId = 3, Seeds = [first.AkkaAddress], DataFolder = folder["data"] };
        await using (var away = await BrokerNode.StartAsync(options))
        {
            (await RunAsync(first, "topics", "create", "orders", "--partitions", "1", "--replication-factor", "3")).Ok();
            await ProduceAsync(first);
            BrokerNode[] nodes = [first, second, away];
            await Eventually.TrueAsync(() => nodes.All(node => File.Exists(SegmentOf(node)) && PositionOf(node, Values[^1]) >= 0));
        }

        Array.ForEach([first, second], node => Flip(node, Values[1]));
        Assert.Equal(1, (await RunAsync(first, "cluster", "scrub", "orders", "--wait")).ExitCode);
        await RunAsync(first, "topics", "repair", "orders", "--accept-loss", "--force");
        await using var third = await BrokerNode.StartAsync(options);
        await Eventually.TrueAsync(() => PositionOf(third, Values[1]) < 0);

        var entry = Regex.Match((await RunAsync(third, "trash", "list")).Ok().Output, @"records-\d+-3").Value;
        (await RunAsync(third, "trash", "restore", entry, "--as", "kept")).Ok();
        Assert.Equal($"1={Values[1]}", (await RunAsync(third, "consume", "kept", "--format", "%o=%v")).Ok().Output);
    }

    [Fact]
    public async Task A_key_whose_last_record_is_given_up_keeps_its_version_and_has_no_value()
    {
        using var folder = new TemporaryFolder();
        var options = new BrokerNodeOptions { DataFolder = folder["data"] };
        await using (var before = await BrokerNode.StartAsync(options))
        {
            (await RunAsync(before, "topics", "create", "orders", "--partitions", "1", "--config", "key.index=true")).Ok();
            await ProduceAsync(before, key: "ann");
            Flip(before, Values[^1]);
            Assert.Equal(1, (await RunAsync(before, "cluster", "scrub", "--wait")).ExitCode);
            (await RunAsync(before, "topics", "repair", "orders", "--accept-loss")).Ok();
            await CheckAsync(before);
        }

        Directory.GetDirectories(folder["data"], "keys", SearchOption.AllDirectories).ToList().ForEach(it => Directory.Delete(it, true));
        await using var node = await BrokerNode.StartAsync(options);
        await CheckAsync(node);

        static async Task CheckAsync(BrokerNode node) =>
            Assert.Contains("version is 4", (await RunAsync(node, "get", "orders", "ann")).FailedWith(1).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_key_keeps_its_version_also_if_the_damage_is_found_after_a_restart()
    {
        using var folder = new TemporaryFolder();
        var options = new BrokerNodeOptions { DataFolder = folder["data"] };
        await using (var before = await BrokerNode.StartAsync(options))
        {
            (await RunAsync(before, "topics", "create", "orders", "--partitions", "1", "--config", "key.index=true")).Ok();
            await ProduceAsync(before, key: "ann");
            Flip(before, Values[^1]);
        }

        await using var node = await BrokerNode.StartAsync(options);
        Assert.Equal(1, (await RunAsync(node, "cluster", "scrub", "--wait")).ExitCode);
        (await RunAsync(node, "topics", "repair", "orders", "--accept-loss")).Ok();

        Assert.Contains("version is 4", (await RunAsync(node, "get", "orders", "ann")).FailedWith(1).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_single_node_remembers_its_damage_across_a_restart()
    {
        using var folder = new TemporaryFolder();
        var options = new BrokerNodeOptions { DataFolder = folder["data"] };
        await using (var before = await BrokerNode.StartAsync(options))
        {
            (await RunAsync(before, "topics", "create", "orders", "--partitions", "1")).Ok();
            await ProduceAsync(before);
            Flip(before, Values[0]);
            Assert.NotEqual(0, (await RunAsync(before, "consume", "orders")).ExitCode);
        }

        await using var node = await BrokerNode.StartAsync(options);

        (await RunAsync(node, "topics", "repair", "orders", "--force")).FailedWith(2);
        (await RunAsync(node, "topics", "repair", "orders", "--partition", "1")).FailedWith(1);
        var lost = (await RunAsync(node, "topics", "repair", "orders", "--accept-loss")).Ok();
        Assert.Matches(@"orders-0 +\d+ +0\.\.0 +lost +no copy was left", lost.Lines[1]);
        Assert.Equal(Values[1..], (await RunAsync(node, "consume", "orders")).Ok().Lines);
    }

    private static Task<CliRun> RunAsync(BrokerNode node, params string[] args) => CliRun.OfAsync([.. args, "--bootstrap", node.Bootstrap]);

    /// <summary>One batch for each value.</summary>
    private static async Task ProduceAsync(BrokerNode node, string? key = null)
    {
        string[] options = key is null ? [] : ["--key-separator", ":"];
        foreach (var value in Values)
        {
            var line = key is null ? value : $"{key}:{value}";
            (await CliRun.WithInputAsync(line, ["produce", "orders", "--bootstrap", node.Bootstrap, .. options])).Ok();
        }
    }

    private static string SegmentOf(BrokerNode node) => Path.Combine(node.DataFolder, "partitions", "orders-0", $"{0:D20}.log");

    private static FileStream Open(BrokerNode node) =>
        new(SegmentOf(node), FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);

    private static int PositionOf(BrokerNode node, string value)
    {
        using var file = Open(node);
        using var bytes = new MemoryStream();
        file.CopyTo(bytes);
        return bytes.ToArray().AsSpan().IndexOf(Encoding.UTF8.GetBytes(value));
    }

    private static void Flip(BrokerNode node, string value)
    {
        using var file = Open(node);
        file.Position = PositionOf(node, value);
        file.WriteByte((byte)'?');
    }
}
