using System.Text;
using System.Text.Json;
using ActorBroker.Connect.Schemas;
using ActorBroker.Objects;

namespace ActorBroker.Connect.Tests.Buckets;

public sealed class ClusterRestoreTests : IAsyncLifetime, IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private ObjectStoreHarness _bed = null!;

    public Task InitializeAsync() => Task.FromResult(_bed = new(new(_folder.Path)));

    [Fact]
    public Task One_node_is_restored() => RestoreAsync(_bed, nodes: 1);

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public Task Three_nodes_are_restored() => RestoreAsync(_bed, nodes: 3);

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task Running_owner_is_replaced_only_by_force_and_by_an_empty_cluster_and_is_then_fenced()
    {
        var owner = await StartWithOrdersAsync();
        var second = await _bed.StartAsync();
        await DoctorReportsAsync(second, $"cluster {owner.Health().ClusterId} owns it");
        await RefusedAsync(owner, "cluster restore URL", "this cluster's own data");
        await RefusedAsync(second, "cluster restore URL", "may be running");
        await _bed.RunAsync(second, "topics create own");
        await RefusedAsync(second, "cluster restore URL --force", "it has topic own");
        await _bed.RunAsync(second, "topics delete own");

        await _bed.RunAsync(second, "cluster restore URL --force");

        await _bed.RunAsync(owner, "produce orders", "late\n");
        await _bed.RunAsync(owner, "topics delete orders");
        await DoctorReportsAsync(owner, $"cluster {second.Health().ClusterId} owns it");
        Assert.Equal(["a"], (await _bed.RunAsync(second, "consume orders")).Lines);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task Damaged_snapshot_is_named_before_the_prefix_is_taken_over()
    {
        var names = new ClusterObjects((await StartWithOrdersAsync()).Health().ClusterId);
        await _bed.Store.PutAsync($"{names.Offsets}/0/9", "ABJSON1 00000000\n[]"u8.ToArray(), default);

        await RefusedAsync(await _bed.StartAsync(), "cluster restore URL --force", "offsets/0/9 is damaged");

        Assert.Equal([new(0, names.ClusterId)], await PrefixOwner.FindAsync(_bed.Store, default));
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task Restore_resumes_after_its_node_restarts_halfway()
    {
        var lost = await StartWithOrdersAsync();
        await _bed.RunAsync(lost, "consume orders --group billing");
        await _bed.SnapshotsHaveAsync(lost, "billing");
        await lost.StopAsync();
        using var data = new TemporaryFolder();
        var config = $"broker.data-dir = {JsonSerializer.Serialize(data.Path)}";
        var node = await _bed.StartAsync(config: config);
        var names = new ClusterObjects(node.Health().ClusterId);
        await _bed.Store.PutAsync(names.Offsets, new byte[1], default);    // a file in the place of a folder stalls the last step
        await _bed.Store.PutJsonAsync(names.Request, new(IsForced: true), RestoreJson.Default.RestoreRequest, default);
        await Eventually.TrueAsync(() => node.Topics.ContainsKey("orders"), ConnectHarness.TimeLimit);
        await node.StopAsync();
        await _bed.Store.DeleteAsync([names.Offsets], default);

        await using var restarted = await _bed.StartAsync(config: config);
        await _bed.RunAsync(restarted, "cluster restore URL");

        Assert.Equal(1, await restarted.CommittedAsync("billing", "orders"));
        Assert.Equal(["a"], (await _bed.RunAsync(restarted, "consume orders")).Lines);
    }

    [Fact]
    public async Task Deleted_topic_loses_its_objects_including_late_uploads_and_nothing_else_is_deleted()
    {
        var node = await StartWithOrdersAsync();
        var late = (await _bed.NamesAsync("topics"))[0];
        var folder = string.Join('/', late.Split('/')[..2]);
        await _bed.Store.PutAsync("topics/notes/readme", new byte[1], default);
        await _bed.RunAsync(node, $"topics create kept --partitions 1 {ObjectStoreHarness.Tiered}");
        await _bed.RunAsync(node, "produce kept", "k\n");
        await _bed.UploadedAsync("kept", 0, 1);

        await _bed.RunAsync(node, "topics delete orders");
        await Eventually.GetAsync(() => _bed.NamesAsync(folder), names => names.Length == 0, ConnectHarness.TimeLimit);
        await _bed.Store.PutAsync(late, new byte[1], default);
        await Eventually.GetAsync(() => _bed.NamesAsync(folder), names => names.Length == 0, ConnectHarness.TimeLimit);

        Assert.Equal(2, (await _bed.NamesAsync("topics")).DistinctBy(name => name.Split('/')[1]).Count());
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task Default_folder_serves_a_single_node_only()
    {
        const string NoStore = "broker.object-store.url = \"\"";
        var node = await _bed.StartAsync(config: NoStore);
        var snapshots = Path.Combine(node.DataFolder, "objects", new ClusterObjects(node.Health().ClusterId).Heartbeat);
        Assert.False(Directory.Exists(Path.Combine(node.DataFolder, "objects")));
        await _bed.RunAsync(node, $"topics create orders {ObjectStoreHarness.Tiered}");
        await _bed.RunAsync(node, "produce orders", "a\n");
        await Eventually.TrueAsync(() => File.Exists(snapshots), ConnectHarness.TimeLimit);
        await RefusedAsync(node, "topics alter orders --config remote.storage.enable=false", "remote.log.delete.on.disable");

        var refused = await Assert.ThrowsAsync<NodeStartException>(() => _bed.StartAsync(2, node, NoStore));

        Assert.Contains("topic orders has objects", refused.Message, StringComparison.Ordinal);
        await RefusedAsync(
            await _bed.StartClusterAsync(2, NoStore), $"topics create orders {ObjectStoreHarness.Tiered}", "broker.object-store.url");
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task Doctor_reports_a_node_that_joined_without_the_store()
    {
        var node = await _bed.StartAsync();
        await _bed.RunAsync(node, $"topics create orders {ObjectStoreHarness.Tiered}");
        await _bed.SnapshotsHaveAsync(node, "orders");

        await _bed.StartAsync(2, node, "broker.object-store.url = \"\"");

        await DoctorReportsAsync(node, "it has none, but topic orders uses it");
    }

    public async Task DisposeAsync() => await _bed.DisposeAsync();

    public void Dispose() => _folder.Dispose();

    internal static async Task RestoreAsync(ObjectStoreHarness bed, int nodes)
    {
        var lost = await bed.StartClusterAsync(nodes, "broker.log.retention-age = 100d");
        await FillAsync(bed, lost);
        await bed.StopAllAsync();
        var node = await bed.StartClusterAsync(nodes);

        var restored = await bed.RunAsync(node, "cluster restore URL --force --json");

        Assert.Equal(
            ["cache-0 0 False", "orders-0 3 True", "orders-1 0 False"],
            restored.Json.Select(each => $"{each.GetProperty("topic")}-{each.GetProperty("partition")} {each.GetProperty("end")} "
                + (each.GetProperty("end").GetInt32() > 0 && each.GetProperty("completeUntil").TryGetDateTimeOffset(out _))));
        Assert.Matches("(?s)retention.ms=8640000000.*are empty: cache.*restored end: warm.*2 topics, 3 groups, 1 user", restored.Error);
        Assert.Contains("not restored: pending delayed records, open transactions, connectors", restored.Error, StringComparison.Ordinal);
        Assert.Contains("--set truncate-first=on", restored.Error, StringComparison.Ordinal);
        await bed.RunAsync(node, "produce orders --partition 0", "d\n");
        await bed.RunAsync(node, "produce cache", "new\n");
        Assert.Equal(["0=a", "1=b", "2=c", "3=d"], (await bed.RunAsync(node, "consume orders --format %o=%v\\n")).Lines);
        Assert.Equal(["c", "d"], (await bed.RunAsync(node, "consume orders --group billing")).Lines);
        Assert.Equal(["new"], (await bed.RunAsync(node, "consume cache --group warm")).Lines);
        await ShowsAsync("groups describe workers", @"orders\s+0\s+1\s");
        await ShowsAsync("topics describe orders", "max.message.bytes.*123456");
        await ShowsAsync("users list", "alice");
        await ShowsAsync("access list", "orders");
        await ShowsAsync("quotas list", "producer_byte_rate");
        Assert.Matches("\"id\":2", await RegisterAsync(node, "other-value", "long"));
        Assert.Matches("\"id\":1", await RegisterAsync(node, "orders-value", "string"));
        Assert.Equal(restored.Output, (await bed.RunAsync(node, "cluster restore URL --json")).Output);
        await bed.UploadedAsync("orders", 0, 4);
        await bed.SnapshotsHaveAsync(node, "alice", "billing", "/schemas/");

        Task ShowsAsync(string command, string pattern) => Eventually.GetAsync(
            () => bed.TryAsync(node, command), run => System.Text.RegularExpressions.Regex.IsMatch(run.Output, pattern));
    }

    private static async Task FillAsync(ObjectStoreHarness bed, BrokerNode node)
    {
        await RegisterAsync(node, "orders-value", "string");
        await bed.RunAsync(node, $"topics create orders --partitions 2 --config max.message.bytes=123456 {ObjectStoreHarness.Tiered}");
        await bed.RunAsync(node, "topics create cache --partitions 1");
        await bed.RunAsync(node, "produce orders --partition 0", "a\nb\nc\n");
        await bed.RunAsync(node, "produce cache", "x\n");
        await bed.RunAsync(node, "groups reset-offsets billing --topic orders --to 2 --execute");
        await bed.RunAsync(node, "groups reset-offsets workers --topic orders --to 1 --share --execute");
        await bed.RunAsync(node, "groups reset-offsets warm --topic cache --to end --execute");
        await bed.RunAsync(node, "users set alice", "a long password");
        await bed.RunAsync(node, "access allow alice reader --topic orders");
        await bed.RunAsync(node, "quotas set user=alice producer_byte_rate=1000000");
        await bed.UploadedAsync("orders", 0, 3);
        var change = Convert.ToBase64String(Encoding.UTF8.GetBytes(RegistryState.ChangeKey))[..8];
        await bed.SnapshotsHaveAsync(
            node, "producer_byte_rate", "warm", "\"Offset\":2", "\"Offset\":1,\"Metadata\":\"\",\"IsShare\":true", $"\"Key\":\"{change}");
    }

    private static async Task<string> RegisterAsync(BrokerNode node, string subject, string type)
    {
        await using var client = new ConnectHarness(node.Bootstrap);
        var body = JsonSerializer.SerializeToUtf8Bytes(new { schema = $"\"{type}\"" });
        var request = new RegistryRequest("POST", ["subjects", subject, "versions"], _ => null, body);
        var registry = new SchemaRegistry(client.Client);
        return (await Eventually.GetAsync(() => registry.AnswerAsync(request, default), response => response.Status == 200)).Body;
    }

    private async Task<BrokerNode> StartWithOrdersAsync()
    {
        var node = await _bed.StartAsync();
        await _bed.RunAsync(node, $"topics create orders --partitions 1 {ObjectStoreHarness.Tiered}");
        await _bed.RunAsync(node, "produce orders", "a\n");
        await _bed.UploadedAsync("orders", 0, 1);
        await _bed.SnapshotsHaveAsync(node, "orders", "/heartbeat");
        return node;
    }

    private async Task RefusedAsync(BrokerNode node, string command, string reason) =>
        Assert.Contains(reason, (await _bed.TryAsync(node, command)).FailedWith(1).Error, StringComparison.Ordinal);

    private async Task DoctorReportsAsync(BrokerNode node, string text) =>
        await Eventually.GetAsync(() => _bed.TryAsync(node, "doctor --json"), run => run.Output.Contains(text, StringComparison.Ordinal));
}
