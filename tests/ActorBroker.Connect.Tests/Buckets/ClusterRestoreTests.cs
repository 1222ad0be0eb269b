using System.Text;
using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Connect.Schemas;
using ActorBroker.Objects;
using ActorBroker.Registry.Schemas;

namespace ActorBroker.Connect.Tests.Buckets;

public sealed class ClusterRestoreTests : IAsyncLifetime, IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private ObjectStoreHarness _harness = null!;

    public Task InitializeAsync() => Task.FromResult(_harness = new(new(_folder.Path)));

    [Fact]
    public Task One_node_is_restored() => RestoreAsync(_harness, nodes: 1);

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public Task Three_nodes_are_restored() => RestoreAsync(_harness, nodes: 3);

    /// <summary>A snapshot of 1.5.0 with default settings is the same as that of a node which names <c>os</c>.</summary>
    [Fact]
    public async Task Flush_policy_of_the_old_nodes_does_not_weaken_the_new_ones()
    {
        var lost = await _harness.StartAsync(config: "broker.log.flush-policy = os");
        await _harness.RunAsync(lost, $"topics create orders {ObjectStoreHarness.Tiered}");
        await _harness.SnapshotsHaveAsync(lost, "orders", "/heartbeat");
        await _harness.StopAllAsync();
        var node = await _harness.StartAsync();

        await _harness.RunAsync(node, "cluster restore URL --force");

        using var admin = new BrokerAdmin(node.Bootstrap);
        Assert.Equal("before-ack", (await admin.DescribeConfigsAsync("orders")).Single(each => each.Name == "flush.policy").Value);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task Running_owner_is_replaced_only_by_force_and_by_an_empty_cluster_and_is_then_fenced()
    {
        var owner = await StartWithOrdersAsync();
        var second = await _harness.StartAsync();
        await DoctorReportsAsync(second, $"cluster {owner.Health().ClusterId} owns it");
        await RefusedAsync(owner, "cluster restore URL", "this cluster's own data");
        await RefusedAsync(second, "cluster restore URL", "may be running");
        await _harness.RunAsync(second, "topics create own");
        await RefusedAsync(second, "cluster restore URL --force", "it has topic own");
        await _harness.RunAsync(second, "topics delete own");

        await _harness.RunAsync(second, "cluster restore URL --force");

        await _harness.RunAsync(owner, "produce orders", "late\n");
        await _harness.RunAsync(owner, "topics delete orders");
        await DoctorReportsAsync(owner, $"cluster {second.Health().ClusterId} owns it");
        Assert.Equal(["a"], (await _harness.RunAsync(second, "consume orders")).Lines);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task Damaged_snapshot_is_named_before_the_prefix_is_taken_over()
    {
        var names = new ClusterObjects((await StartWithOrdersAsync()).Health().ClusterId);
        await _harness.Store.PutAsync($"{names.Offsets}/0/9", "ABJSON1 00000000\n[]"u8.ToArray(), default);

        await RefusedAsync(await _harness.StartAsync(), "cluster restore URL --force", "offsets/0/9 is damaged");

        Assert.Equal([new(0, names.ClusterId)], await PrefixOwner.FindAsync(_harness.Store, default));
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task Restore_resumes_after_its_node_restarts_halfway()
    {
        var lost = await StartWithOrdersAsync();
        await _harness.RunAsync(lost, "consume orders --group billing");
        await _harness.SnapshotsHaveAsync(lost, "billing");
        await lost.StopAsync();
        using var data = new TemporaryFolder();
        var config = $"broker.data-dir = {JsonSerializer.Serialize(data.Path)}";
        var node = await _harness.StartAsync(config: config);
        var names = new ClusterObjects(node.Health().ClusterId);
        await _harness.Store.PutAsync(names.Offsets, new byte[1], default);    // a file in the place of a folder stalls the last step
        await _harness.Store.PutJsonAsync(names.Request, new(IsForced: true), RestoreJson.Default.RestoreRequest, default);
        await Eventually.TrueAsync(() => node.Topics.ContainsKey("orders"), ConnectHarness.TimeLimit);
        await node.StopAsync();
        await _harness.Store.DeleteAsync([names.Offsets], default);

        await using var restarted = await _harness.StartAsync(config: config);
        await _harness.RunAsync(restarted, "cluster restore URL");

        Assert.Equal(1, await restarted.CommittedAsync("billing", "orders"));
        Assert.Equal(["a"], (await _harness.RunAsync(restarted, "consume orders")).Lines);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task Versions_of_keys_continue_after_a_restore_also_without_their_records()
    {
        var (gone, kept, value) = ("gone"u8.ToArray(), "kept"u8.ToArray(), new KeyValue("v"u8.ToArray()));
        var lost = await _harness.StartAsync();
        await _harness.RunAsync(lost, $"topics create accounts --partitions 1 --config key.index=true {ObjectStoreHarness.Tiered}");
        using (var admin = new BrokerAdmin(lost.Bootstrap))
        {
            await admin.Keys("accounts").AppendAsync(gone, 0, [value, value]);
            await admin.Keys("accounts").AppendAsync(kept, 0, [value]);
            await admin.DeleteRecordsAsync(new("accounts", 0), new Log.Offset(3));
            var last = await admin.Keys("accounts").AppendAsync(kept, 1, [value]);
            await _harness.UploadedAsync("accounts", 0, last.Offset + 1);
        }

        await _harness.SnapshotsHaveAsync(lost, "accounts", "/heartbeat");
        await _harness.StopAllAsync();
        var node = await _harness.StartAsync();

        await _harness.RunAsync(node, "cluster restore URL --force");

        using var restored = new BrokerAdmin(node.Bootstrap);
        var keys = restored.Keys("accounts");
        var conflict = await Assert.ThrowsAsync<VersionConflictException>(() => keys.AppendAsync(gone, 0, [value]));
        Assert.Equal(2, conflict.CurrentVersion);
        Assert.Equal(2, (await keys.GetAsync(kept))!.Version);
        Assert.Equal(3, (await keys.AppendAsync(kept, 2, [value])).Version);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task Erasure_of_a_tiered_topic_names_soft_delete()
    {
        var node = await _harness.StartAsync();
        await _harness.RunAsync(node, $"topics create accounts --partitions 1 --config key.index=true {ObjectStoreHarness.Tiered}");
        await _harness.RunAsync(node, "produce accounts --key-separator :", "alice:1\n");

        var erased = await _harness.RunAsync(node, "erase accounts alice --wait");

        Assert.Contains("soft delete", erased.Output + erased.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Deleted_topic_loses_its_objects_including_late_uploads_and_nothing_else_is_deleted()
    {
        var node = await StartWithOrdersAsync();
        var late = (await _harness.NamesAsync("topics"))[0];
        var folder = string.Join('/', late.Split('/')[..2]);
        await _harness.Store.PutAsync("topics/notes/readme", new byte[1], default);
        await _harness.RunAsync(node, $"topics create kept --partitions 1 {ObjectStoreHarness.Tiered}");
        await _harness.RunAsync(node, "produce kept", "k\n");
        await _harness.UploadedAsync("kept", 0, 1);

        await _harness.RunAsync(node, "topics delete orders");
        await Eventually.GetAsync(() => _harness.NamesAsync(folder), names => names.Length == 0, ConnectHarness.TimeLimit);
        await _harness.Store.PutAsync(late, new byte[1], default);
        await Eventually.GetAsync(() => _harness.NamesAsync(folder), names => names.Length == 0, ConnectHarness.TimeLimit);

        Assert.Equal(2, (await _harness.NamesAsync("topics")).DistinctBy(name => name.Split('/')[1]).Count());
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task Default_folder_serves_a_single_node_only()
    {
        const string NoStore = "broker.object-store.url = \"\"";
        var node = await _harness.StartAsync(config: NoStore);
        var snapshots = Path.Combine(node.DataFolder, "objects", new ClusterObjects(node.Health().ClusterId).Heartbeat);
        Assert.False(Directory.Exists(Path.Combine(node.DataFolder, "objects")));
        await _harness.RunAsync(node, $"topics create orders {ObjectStoreHarness.Tiered}");
        await _harness.RunAsync(node, "produce orders", "a\n");
        await Eventually.TrueAsync(() => File.Exists(snapshots), ConnectHarness.TimeLimit);
        await RefusedAsync(node, "topics alter orders --config remote.storage.enable=false", "remote.log.delete.on.disable");

        var refused = await Assert.ThrowsAsync<NodeStartException>(() => _harness.StartAsync(2, node, NoStore));

        Assert.Contains("topic orders has objects", refused.Message, StringComparison.Ordinal);
        await RefusedAsync(
            await _harness.StartClusterAsync(2, NoStore), $"topics create orders {ObjectStoreHarness.Tiered}", "broker.object-store.url");
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task Doctor_reports_a_node_that_joined_without_the_store()
    {
        var node = await _harness.StartAsync();
        await _harness.RunAsync(node, $"topics create orders {ObjectStoreHarness.Tiered}");
        await _harness.SnapshotsHaveAsync(node, "orders");

        await _harness.StartAsync(2, node, "broker.object-store.url = \"\"");

        await DoctorReportsAsync(node, "it has none, but topic orders uses it");
    }

    public async Task DisposeAsync() => await _harness.DisposeAsync();

    public void Dispose() => _folder.Dispose();

    internal static async Task RestoreAsync(ObjectStoreHarness harness, int nodes)
    {
        var lost = await harness.StartClusterAsync(nodes, "broker.log.retention-age = 100d");
        await FillAsync(harness, lost);
        await harness.StopAllAsync();
        var node = await harness.StartClusterAsync(nodes);

        var restored = await harness.RunAsync(node, "cluster restore URL --force --json");

        Assert.Equal(
            ["cache-0 0 False", "orders-0 3 True", "orders-1 0 False"],
            restored.Json.Select(each => $"{each.GetProperty("topic")}-{each.GetProperty("partition")} {each.GetProperty("end")} "
                + (each.GetProperty("end").GetInt32() > 0 && each.GetProperty("completeUntil").TryGetDateTimeOffset(out _))));
        Assert.Matches("(?s)retention.ms=8640000000.*are empty: cache.*restored end: warm.*2 topics, 3 groups, 1 user", restored.Error);
        Assert.Contains("not restored: records and delayed records that were not uploaded", restored.Error, StringComparison.Ordinal);
        await harness.RunAsync(node, "produce orders --partition 0", "d\n");
        await harness.RunAsync(node, "produce cache", "new\n");
        Assert.Equal(["0=a", "1=b", "2=c", "3=d"], (await harness.RunAsync(node, "consume orders --format %o=%v\\n")).Lines);
        Assert.Equal(["c", "d"], (await harness.RunAsync(node, "consume orders --group billing")).Lines);
        Assert.Equal(["new"], (await harness.RunAsync(node, "consume cache --group warm")).Lines);
        await ShowsAsync("groups describe workers", @"orders\s+0\s+1\s");
        await ShowsAsync("topics describe orders", "max.message.bytes.*123456");
        await ShowsAsync("users list", "alice");
        await ShowsAsync("acls list", "orders");
        await ShowsAsync("quotas list", "producer_byte_rate");
        Assert.Matches("\"id\":2", await RegisterAsync(node, "other-value", "long"));
        Assert.Matches("\"id\":1", await RegisterAsync(node, "orders-value", "string"));
        Assert.Equal(restored.Output, (await harness.RunAsync(node, "cluster restore URL --json")).Output);
        await harness.UploadedAsync("orders", 0, 4);
        await harness.SnapshotsHaveAsync(node, "alice", "billing", "/schemas/");

        Task ShowsAsync(string command, string pattern) => Eventually.GetAsync(
            () => harness.TryAsync(node, command), run => System.Text.RegularExpressions.Regex.IsMatch(run.Output, pattern));
    }

    private static async Task FillAsync(ObjectStoreHarness harness, BrokerNode node)
    {
        await RegisterAsync(node, "orders-value", "string");
        await harness.RunAsync(node, $"topics create orders --partitions 2 --config max.message.bytes=123456 {ObjectStoreHarness.Tiered}");
        await harness.RunAsync(node, "topics create cache --partitions 1");
        await harness.RunAsync(node, "produce orders --partition 0", "a\nb\nc\n");
        await harness.RunAsync(node, "produce cache", "x\n");
        await harness.RunAsync(node, "groups reset-offsets billing --topic orders --to 2 --execute");
        await harness.RunAsync(node, "groups reset-offsets workers --topic orders --to 1 --share --execute");
        await harness.RunAsync(node, "groups reset-offsets warm --topic cache --to end --execute");
        await harness.RunAsync(node, "users set alice", "a long password");
        await harness.RunAsync(node, "acls allow alice reader --topic orders");
        await harness.RunAsync(node, "quotas set user=alice producer_byte_rate=1000000");
        await harness.UploadedAsync("orders", 0, 3);
        var change = Convert.ToBase64String(Encoding.UTF8.GetBytes(RegistryState.ChangeKey))[..8];
        await harness.SnapshotsHaveAsync(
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
        var node = await _harness.StartAsync();
        await _harness.RunAsync(node, $"topics create orders --partitions 1 {ObjectStoreHarness.Tiered}");
        await _harness.RunAsync(node, "produce orders", "a\n");
        await _harness.UploadedAsync("orders", 0, 1);
        await _harness.SnapshotsHaveAsync(node, "orders", "/heartbeat");
        return node;
    }

    private async Task RefusedAsync(BrokerNode node, string command, string reason) =>
        Assert.Contains(reason, (await _harness.TryAsync(node, command)).FailedWith(1).Error, StringComparison.Ordinal);

    private async Task DoctorReportsAsync(BrokerNode node, string text) =>
        await Eventually.GetAsync(
            () => _harness.TryAsync(node, "doctor --json"), run => run.Output.Contains(text, StringComparison.Ordinal));
}
