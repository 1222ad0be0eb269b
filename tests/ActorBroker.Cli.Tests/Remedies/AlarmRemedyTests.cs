using System.Security.Cryptography;
using System.Text.Json;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Tests.Support;

namespace ActorBroker.Cli.Tests.Remedies;

/// <summary>The lasting alarms, and what ends them.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class AlarmRemedyTests : IAsyncLifetime, IDisposable
{
    private const string Tiered = "--partitions 1 --config remote.storage.enable=true --config remote.log.upload.interval.ms=100";
    private const string Unflushed = "--config flush.policy=os";

    private readonly FailingFiles _files = new(isDurable: false) { DiskBytes = 100L * 1024 * ByteSizes.MiB };
    private readonly TemporaryFolder _outside = new();
    private readonly TrashCluster _cluster;

    public AlarmRemedyTests() => _cluster = new()
    {
        Options = new() { Files = _files, Set = [$"broker.object-store.url=\"{Directory.CreateDirectory(Store).FullName}\""] },
    };

    private string Store => _outside["store"];

    private string Data => _cluster.Node.DataFolder;

    public Task InitializeAsync() => _cluster.FoundAsync();

    public Task DisposeAsync() => _cluster.DisposeAsync();

    public void Dispose() => _outside.Dispose();

    [Fact]
    [Trait(Tier.Name, Tier.Gate)]
    [Trait("Remedy", "possible-loss")]
    public async Task A_power_failure_is_one_alarm_with_the_offsets_of_all_partitions_and_its_acceptance_lasts()
    {
        await LosePowerAsync();

        var alarm = Assert.Single(await AlarmsAsync());
        Assert.Equal(["carts-0 from 1", "orders-0 from 3"], RangesOf(alarm));
        await _cluster.RestartAsync();
        Assert.Equal(alarm.GetRawText(), Assert.Single(await AlarmsAsync()).GetRawText());
        await _cluster.FollowRemedyAsync("possible-loss", $"alarms accept {IdOf(alarm)}");

        await _cluster.RestartAsync();
        Assert.Equal("0=a 1=b 2=c ", await _cluster.ReadAsync("orders"));
        await AssertQuietAsync();
    }

    [Fact]
    [Trait("Remedy", "offset-past-end")]
    public async Task A_group_that_had_read_the_lost_records_reads_those_that_took_their_offsets()
    {
        await LosePowerAsync();
        await _cluster.CommitAsync("billing", 6);
        await _cluster.WriteAsync("d");
        var user = new DoctorUser("--bootstrap", _cluster.Node.Bootstrap);

        await user.FollowAsync("offset-past-end", "billing", "groups reset-offsets billing --before-loss");
        await user.FollowAsync("possible-loss", null, "alarms accept");

        Assert.Equal(["d"], (await _cluster.SucceedAsync("consume orders --group billing")).Lines);
        await user.ExpectQuietAsync();
    }

    [Fact]
    public async Task The_alarm_names_a_group_that_the_log_has_overtaken_and_the_rewind_is_exact_in_each_partition()
    {
        await LosePowerAsync();
        await _cluster.SucceedAsync("topics create intact --partitions 1");
        await _cluster.ProduceAsync("intact", ["read"]);
        await _cluster.Admin.AlterGroupOffsetsAsync("billing", new Dictionary<TopicPartition, Offset>
        {
            [new("orders", 0)] = new(4),
            [new("carts", 0)] = new(3),
            [new("intact", 0)] = new(1),
        });
        await _cluster.WriteAsync("d", "e");
        await _cluster.ProduceAsync("carts", ["b", "c", "d"]);

        var remedy = (await _cluster.RunAsync("doctor --json")).Json.Single(each => each.GetProperty("check").ValueEquals("possible-loss"))
            .GetProperty("remedy").GetString()!;
        Assert.Contains("may skip new records: billing.", remedy, StringComparison.Ordinal);
        await _cluster.SucceedAsync(TrashCluster.CommandsIn(remedy)[0].Replace("GROUP", "billing", StringComparison.Ordinal));
        await _cluster.FollowRemedyAsync("possible-loss", "alarms accept");

        Assert.Equal(["d", "e"], (await _cluster.SucceedAsync("consume orders --group billing")).Lines);
        Assert.Equal(["b", "c", "d"], (await _cluster.SucceedAsync("consume carts --group billing")).Lines);
        Assert.Empty((await _cluster.SucceedAsync("consume intact --group billing")).Lines);
        var tooLate = await _cluster.RefusalAsync("groups reset-offsets billing --before-loss");
        Assert.Contains("no open alarm", tooLate, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_absence_of_alarms_is_not_claimed_while_a_node_is_down()
    {
        await _cluster.StartAsync(2);
        await _cluster.StartAsync(3);
        await _cluster.CreateOrdersAsync("--replication-factor 3");
        await _cluster.SucceedAsync("cluster ok-to-stop 3 --wait");
        await _cluster.StopAsync(3);

        foreach (var command in (string[])["alarms list", "alarms accept possible-loss", "alarms accept possible-loss-3f2a9c"])
        {
            var run = await _cluster.RunAsync($"{command} --timeout 6");
            Assert.Equal((1, ""), (run.ExitCode, run.Output));
            Assert.Contains("start node 3 to see the rest", run.Error, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task An_alarm_that_has_changed_is_not_accepted_by_its_former_id()
    {
        await LosePowerAsync();
        var before = IdOf(Assert.Single(await AlarmsAsync()));

        await _cluster.SucceedAsync($"alarms accept {before} --topic carts");

        Assert.Contains("a new ID", await _cluster.RefusalAsync($"alarms accept {before}"), StringComparison.Ordinal);
        var refusal = await _cluster.RefusalAsync("alarms accept possible-loss --topic carts");
        Assert.Contains("concerns topic 'carts'", refusal, StringComparison.Ordinal);
        Assert.Contains("nor one of the kinds", await _cluster.RefusalAsync("alarms accept loss"), StringComparison.Ordinal);
        Assert.Equal(["orders-0 from 3"], RangesOf(Assert.Single(await AlarmsAsync())));
        await _cluster.SucceedAsync("trash purge orders --kind possible-loss");
        await AssertQuietAsync();
    }

    [Fact]
    [Trait("Remedy", "damage")]
    public async Task A_lost_tail_is_ended_like_any_other_alarm()
    {
        await _cluster.CreateOrdersAsync(Unflushed);
        var segment = Assert.Single(_cluster.SegmentsIn("partitions/orders-0"));
        var flushed = await File.ReadAllBytesAsync(segment);
        await _cluster.WriteAsync("lost");
        await SnapshotRunningNodeAsync();
        await RebootFromRunningNodeAsync(() => File.WriteAllBytes(segment, flushed));
        Assert.Equal("0=a 1=b 2=c ", await _cluster.ReadAsync("orders"));

        Assert.Equal(["orders-0 from 3"], RangesOf(Assert.Single(await AlarmsAsync())));
        await _cluster.FollowRemedyAsync("damage", "alarms accept damage-");

        await _cluster.RestartAsync();
        await _cluster.WriteAsync("d");
        Assert.Equal("0=a 1=b 2=c 3=d ", await _cluster.ReadAsync("orders"));
        await AssertQuietAsync();
    }

    [Fact]
    [Trait("Remedy", "set-aside")]
    public async Task Records_that_were_set_aside_outlive_the_acceptance_of_their_alarm()
    {
        await _cluster.StopAsync();
        var other = new TrashCluster();
        await other.FoundAsync();
        await other.CreateOrdersAsync();
        await other.StopAsync();
        Copy(Path.Combine(other.Node.DataFolder, "partitions", "orders-0"), Path.Combine(Data, "partitions", "orders-0"));
        await other.DisposeAsync();
        await _cluster.StartAsync();
        await Eventually.TrueAsync(async () => await _cluster.RemedyAsync("set-aside") is not null);

        await _cluster.FollowRemedyAsync("set-aside", "alarms accept set-aside-");

        await _cluster.RestartAsync();
        await AssertQuietAsync();
        var entry = Assert.Single(await _cluster.EntriesAsync());
        await _cluster.SucceedAsync($"trash restore {entry} --as saved");
        Assert.Equal("0=a 1=b 2=c ", await _cluster.ReadAsync("saved"));
        await _cluster.SucceedAsync($"trash purge {entry}");
        Assert.Empty(_cluster.FilesIn("trash"));
    }

    [Fact]
    [Trait("Remedy", "rollback")]
    public async Task An_accepted_rollback_does_not_return_after_a_restart_but_another_rollback_is_noticed()
    {
        await _cluster.SucceedAsync($"topics create idle {Tiered}");
        await UploadAsync("idle", "a");
        await GoBackAsync("first", () => UploadAsync("idle", "newer"));
        Assert.Contains("cannot be accepted", await _cluster.RefusalAsync("alarms accept rollback"), StringComparison.Ordinal);

        // The store's newer records of this topic are still there when the node restarts.
        var manifests = ObjectsIn("manifests").ToDictionary(file => file, file => (File.ReadAllBytes(file), File.GetLastWriteTime(file)));
        await _cluster.FollowRemedyAsync("rollback", "trash purge --kind rollback");
        await _cluster.StopAsync();
        foreach (var (file, (bytes, time)) in manifests)
        {
            await File.WriteAllBytesAsync(file, bytes);
            File.SetLastWriteTime(file, time);
        }

        await _cluster.StartAsync();
        await UploadAsync("idle", "b");
        Assert.Equal("0=a 1=b ", await _cluster.ReadAsync("idle"));
        await AssertQuietAsync();
        await GoBackAsync("second", () => UploadAsync("idle", "c"));
    }

    [Fact]
    [Trait("Remedy", "unknown-objects")]
    public async Task Unknown_objects_outlive_the_acceptance_of_their_alarm()
    {
        await _cluster.SucceedAsync($"topics create known {Tiered}");
        await GoBackAsync("older", async () =>
        {
            await _cluster.SucceedAsync($"topics create later {Tiered}");
            await UploadAsync("later", "a");
        });
        var objects = ObjectsIn("segments");
        await _cluster.FollowRemedyAsync("rollback", "trash purge");
        await _cluster.RestartAsync();
        await Eventually.TrueAsync(async () => await _cluster.RemedyAsync("unknown-objects") is not null);

        await _cluster.FollowRemedyAsync("unknown-objects", "alarms accept unknown-objects-");

        await _cluster.RestartAsync();
        await Eventually.TrueAsync(async () => await _cluster.EntriesAsync() is [_]);
        await AssertQuietAsync();
        Assert.NotEmpty(objects);
        Assert.Equal(objects, ObjectsIn("segments"));
    }

    private static string IdOf(JsonElement alarm) => alarm.GetProperty("id").GetString()!;

    private static string[] RangesOf(JsonElement alarm) =>
    [
        .. alarm.GetProperty("entries").EnumerateArray()
            .Select(entry => $"{entry.GetProperty("topic")}-{entry.GetProperty("partition")} from {entry.GetProperty("firstOffset")}")
            .Where(range => !range.StartsWith("__", StringComparison.Ordinal)).Order(StringComparer.Ordinal),
    ];

    private static bool IsCopiedAsEmpty(string file) => new FileInfo(file).Length == 0 || file.EndsWith("lock", StringComparison.Ordinal);

    private static string[] FingerprintOf(params string[] folders) =>
    [
        .. folders.SelectMany(folder => Directory.GetFiles(folder, "*", SearchOption.AllDirectories)).Order(StringComparer.Ordinal)
            .Select(file => $"{file} {Convert.ToHexString(SHA256.HashData(IsCopiedAsEmpty(file) ? [] : File.ReadAllBytes(file)))}"),
    ];

    /// <summary>Replaces the folder <paramref name="to"/>.</summary>
    private static void Copy(string from, string to)
    {
        if (Directory.Exists(to)) Directory.Delete(to, recursive: true);
        Directory.CreateDirectory(to);
        foreach (var file in Directory.GetFiles(from, "*", SearchOption.AllDirectories))
        {
            var target = Path.Combine(to, Path.GetRelativePath(from, file));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            if (IsCopiedAsEmpty(file)) File.WriteAllBytes(target, []);
            else File.Copy(file, target);
        }
    }

    private string[] ObjectsIn(string folder) =>
    [
        .. Directory.GetFiles(Store, "*", SearchOption.AllDirectories)
            .Where(file => Path.GetFileName(Path.GetDirectoryName(file)) == folder).Order(StringComparer.Ordinal),
    ];

    private async Task UploadAsync(string topic, string value)
    {
        var before = ObjectsIn("segments");
        await _cluster.ProduceAsync(topic, [value]);
        await Eventually.TrueAsync(() => ObjectsIn("segments").Except(before).Any());
        await Eventually.TrueAsync(async () => (await _cluster.Admin.DescribeMetricsAsync(new(1)))!.Topics
            .All(each => each.Replicas.All(replica => replica.UploadPendingBytes == 0)));
    }

    /// <summary>Copies what a power failure would leave now. The node writes in the background, so a copy counts only if no file has
    /// changed meanwhile. It includes the object store, which would otherwise show later metadata, and thus a rollback.</summary>
    private Task SnapshotRunningNodeAsync() => Eventually.TrueAsync(() =>
    {
        try
        {
            var before = FingerprintOf(Data, Store);
            Copy(Data, _outside["running"]);
            Copy(Store, _outside["running-store"]);
            return before.SequenceEqual(FingerprintOf(Data, Store));
        }
        catch (IOException)
        {
            return false;    // the node is replacing a file
        }
    });

    private Task RebootFromRunningNodeAsync(Action? change = null) => RebootFromAsync(_outside["running"], () =>
    {
        Copy(_outside["running-store"], Store);
        change?.Invoke();
    });

    private async Task RebootFromAsync(string snapshot, Action? change = null)
    {
        await _cluster.StopAsync();
        Copy(snapshot, Data);
        change?.Invoke();
        _files.Boot += " and a reboot";
        await _cluster.StartAsync();
    }

    private async Task LosePowerAsync()
    {
        await _cluster.CreateOrdersAsync(Unflushed);
        await _cluster.SucceedAsync($"topics create carts --partitions 1 {Unflushed}");
        await _cluster.ProduceAsync("carts", ["a"]);
        await SnapshotRunningNodeAsync();
        await _cluster.WriteAsync("unflushed");
        await RebootFromRunningNodeAsync();
        await Eventually.GetAsync(AlarmsAsync, alarms => alarms is [var alarm] && RangesOf(alarm).Length == 2);
    }

    /// <summary>Returns the node to its present state after a change, and waits for the alarm.</summary>
    private async Task GoBackAsync(string name, Func<Task> change)
    {
        await _cluster.StopAsync();
        var older = _outside[name];
        Copy(Data, older);
        await _cluster.StartAsync();
        await change();
        await RebootFromAsync(older);
        await Eventually.TrueAsync(async () => await _cluster.RemedyAsync("rollback") is not null);
    }

    private async Task<IReadOnlyList<JsonElement>> AlarmsAsync() => (await _cluster.SucceedAsync("alarms list --json")).Json;

    private async Task AssertQuietAsync()
    {
        Assert.Empty(await AlarmsAsync());
        var doctor = await _cluster.RunAsync("doctor --strict");
        Assert.True(doctor.ExitCode == 0, doctor.Output);
    }
}
