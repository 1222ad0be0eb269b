using System.Buffers.Binary;
using System.Text.Json;
using ActorBroker.Benchmarks.Cluster;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Tests.Support;

namespace ActorBroker.Cli.Tests.Commands;

[Trait(Tier.Name, Tier.Integration)]
public sealed class ClusterScrubTests : IAsyncLifetime, IDisposable
{
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(90);

    private readonly CancellationTokenSource _timeout = new(TimeLimit);
    private readonly Support.TemporaryFolder _folder = new();
    private readonly SortedDictionary<int, BrokerNode> _nodes = [];

    private string[] Folders => [.. _nodes.Values.Select(node => node.DataFolder)];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await Task.WhenAll(_nodes.Values.Select(node => node.System.Terminate()));
        await Task.WhenAll(_nodes.Values.Select(node => node.StopAsync()));
    }

    public void Dispose()
    {
        _timeout.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task Random_flips_over_three_replicas_are_all_repaired_and_no_wrong_byte_is_served()
    {
        await StartAsync(1);
        await Task.WhenAll(StartAsync(2), StartAsync(3));
        var log = await WriteAsync(600, "--replication-factor 3 --config segment.bytes=200000");
        Assert.Equal(0, await log.CountWrongAsync(0, log.Count, _timeout.Token));
        var intact = log.HashOf(Folders[0]);

        log.FlipAtRandom(Folders, 150, new Random(1));
        var reading = log.CountWrongAsync(0, log.Count / 2, _timeout.Token);
        var results = (await RunAsync("cluster scrub --wait --json")).Ok().Json;

        Assert.Equal(0, await reading);
        Assert.All(Folders, folder => Assert.Equal(intact, log.HashOf(folder)));
        Assert.All(results, result => Assert.InRange(Number(result, "repaired"), 1, Number(result, "found")));
        Assert.Equal(0, await log.CountWrongAsync(0, log.Count, _timeout.Token));
        Assert.Contains("damage-repaired", (await RunAsync("doctor --json")).Output, StringComparison.Ordinal);
        await ShowsAsync("why partition t-0 --kind damage", "repaired offsets");
        await ShowsAsync("why node 2 --kind scrub", "node 2 scrubbed all its replicas");

        // Without a good copy, the damage remains.
        Array.ForEach(Folders, folder => log.Flip(folder, 7, 100, 1));
        var failed = await FailsAsync("cluster scrub t --wait");
        Assert.Contains("damaged: t-0, offsets 7..7", failed.Output, StringComparison.Ordinal);
        var doctor = await FailsAsync("doctor");
        Assert.Contains("actorbroker topics repair t --partition 0", doctor.Output, StringComparison.Ordinal);

        await _nodes[3].StopAsync();
        Assert.Contains("not checked", (await FailsAsync("cluster scrub t")).Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_valid_batch_that_only_one_replica_has_fails_the_scrub()
    {
        await StartAsync(1);
        await Task.WhenAll(StartAsync(2), StartAsync(3));
        var log = await WriteAsync(100, "--replication-factor 3 --config segment.bytes=20000");
        (await RunAsync("cluster scrub t --wait")).Ok();

        // The CRC does not cover a batch's offset, so the first batch can take the content of the second.
        using (var file = File.OpenHandle(
            _folder["2", "partitions", "t-0", $"{0:D20}.log"], FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete))
        {
            var second = new byte[log.BatchBytes];
            Assert.Equal(second.Length, await RandomAccess.ReadAsync(file, second, second.Length));
            await RandomAccess.WriteAsync(file, second.AsMemory(sizeof(long)), sizeof(long));
        }

        Assert.Matches(@"t-0, offsets 0\.\.\d+: node 2 has other records", (await FailsAsync("cluster scrub t --wait")).Output);
    }

    [Fact]
    public async Task A_first_segment_that_is_deleted_on_the_leader_is_restored_and_stays_on_the_followers()
    {
        await StartAsync(1);
        await Task.WhenAll(StartAsync(2), StartAsync(3));
        var log = await WriteAsync(100, "--replication-factor 3 --config segment.bytes=20000");
        using var admin = new BrokerAdmin(new AdminOptions([_nodes[1].Bootstrap]));
        var leader = (await admin.DescribeTopicsAsync(["t"]))[0].Partitions[0].Leader;
        var intact = log.HashOf(Folders[0]);

        File.Delete(_folder[$"{leader}", "partitions", "t-0", $"{0:D20}.log"]);
        await Eventually.TrueAsync(async () => (await RunAsync("cluster scrub t --wait")).ExitCode == CommandLine.Ok);

        Assert.All(Folders, folder => Assert.Equal(intact, log.HashOf(folder)));
        Assert.Equal(0, await log.CountWrongAsync(0, log.Count, _timeout.Token));
    }

    [Fact]
    public async Task A_passivated_replica_is_checked_and_activated_only_if_it_is_damaged()
    {
        await StartAsync(1);
        var log = await WriteAsync(100, "--config segment.bytes=20000");
        await RestartAsync("broker.partition.idle-timeout=1h");
        var marker = _folder["1", "partitions", "t-0", "clean-close.checkpoint"];

        var clean = Assert.Single((await RunAsync("cluster scrub t --wait --json")).Ok().Json);

        Assert.Equal(100 * log.BatchBytes, Number(clean, "bytesChecked"));
        Assert.True(File.Exists(marker));
        Assert.False(await IsActiveAsync());

        log.Flip(Folders[0], 50, 100, 1);
        var damaged = Assert.Single((await FailsAsync("cluster scrub t --wait --json")).Json);
        Assert.Equal((1, 0, 1), (Number(damaged, "found"), Number(damaged, "repaired"), Number(damaged, "remaining")));
        Assert.True(await IsActiveAsync());
    }

    [Fact]
    public async Task A_slow_scrub_continues_after_a_restart_and_can_be_cancelled()
    {
        await StartAsync(1);
        var log = await WriteAsync(500, "--config segment.bytes=20000");
        using var admin = new BrokerAdmin(new AdminOptions([_nodes[1].Bootstrap]));
        var (id, node) = (Guid.NewGuid(), new NodeId(1));
        await admin.StartScrubAsync(node, id, "t", 256 << 10, default);
        var before = await Eventually.GetAsync(() => admin.DescribeScrubAsync(node, id, default), scrub => scrub!.BytesChecked > 100_000);

        await RestartAsync();

        Assert.InRange((await admin.DescribeScrubAsync(node, id, default))!.BytesChecked, before!.BytesChecked, long.MaxValue);
        var after = await Eventually.GetAsync(() => admin.DescribeScrubAsync(node, id, default), scrub => !scrub!.IsRunning);
        Assert.InRange(after!.BytesChecked, 500 * log.BatchBytes, 520 * log.BatchBytes);

        (await RunAsync("cluster scrub t --rate 64k")).Ok();
        Assert.Equal(["cancelled the scrubs of node 1"], (await RunAsync("cluster scrub --cancel")).Ok().Lines);
        Assert.Contains("there is no topic", (await RunAsync("cluster scrub u")).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_background_scrub_finds_damage_that_no_client_reads_even_with_a_damaged_checkpoint()
    {
        await StartAsync(1);
        var log = await WriteAsync(20, "");
        log.Flip(Folders[0], 3, 100, 1);
        await File.WriteAllTextAsync(_folder["1", "scrub.checkpoint"], "not a checkpoint");

        await RestartAsync("broker.storage.scrub-interval=1s");

        await ShowsAsync("doctor", "t-0 is damaged on node 1");
        using var admin = new BrokerAdmin(new AdminOptions([_nodes[1].Bootstrap]));
        await Eventually.TrueAsync(async () => (await admin.DescribeMetricsAsync(new NodeId(1)))!.LastScrub is not null);
    }

    [Fact]
    public async Task A_missing_object_is_uploaded_again_while_the_leader_has_its_records()
    {
        await StartAsync(1, $"broker.object-store.url=\"{Directory.CreateDirectory(_folder["store"]).FullName}\"");
        await WriteAsync(20, "--config remote.storage.enable=true --config remote.log.upload.interval.ms=100");
        using var admin = new BrokerAdmin(new AdminOptions([_nodes[1].Bootstrap]));
        await Eventually.TrueAsync(async () => (await admin.DescribeMetricsAsync(new NodeId(1)))!.Topics.Single(each => each.Name == "t")
            .Replicas is [{ RemoteBytes: > 0, UploadPendingBytes: 0 }]);
        Assert.Equal(0, Number((await RunAsync("cluster scrub t --wait --json")).Ok().Json[0], "found"));

        File.Delete(Directory.GetFiles(Directory.GetDirectories(_folder["store"], "segments", SearchOption.AllDirectories).Single())[0]);

        var result = (await RunAsync("cluster scrub t --wait --json")).Ok().Json[0];
        Assert.Equal((1, 1), (Number(result, "found"), Number(result, "repaired")));
        Assert.Equal(0, Number((await RunAsync("cluster scrub t --wait --json")).Ok().Json[0], "found"));
    }

    [Theory]
    [InlineData("segments")]
    [InlineData("manifests")]
    public async Task A_missing_object_without_a_copy_fails_the_scrub(string kind)
    {
        var store = $"broker.object-store.url=\"{Directory.CreateDirectory(_folder["store"]).FullName}\"";
        await StartAsync(1, store, "broker.storage.retention-check-interval=100ms");
        (await RunAsync("topics create t --partitions 1 --config remote.storage.enable=true --config remote.log.upload.interval.ms=100 "
            + "--config local.retention.bytes=0")).Ok();
        await new KnownLog("t", _nodes[1].KafkaPort, 1000).AppendAsync(1, _timeout.Token);
        using var admin = new BrokerAdmin(new AdminOptions([_nodes[1].Bootstrap]));
        await Eventually.TrueAsync(async () => (await admin.DescribeMetricsAsync(new NodeId(1)))!.Topics.Single(each => each.Name == "t")
            .Replicas is [{ RemoteBytes: > 0, Bytes: 0 }]);
        await _nodes[1].StopAsync();
        Directory.Delete(Directory.GetDirectories(_folder["store"], kind, SearchOption.AllDirectories).Single(), recursive: true);
        Directory.GetDirectories(Folders[0], "*cache*").ToList().ForEach(cache => Directory.Delete(cache, recursive: true));
        await StartAsync(1, store);

        var failed = await FailsAsync("cluster scrub t --wait");

        Assert.Contains("t-0, offsets 0..0: objects are missing", failed.Output, StringComparison.Ordinal);
    }

    /// <param name="localBytes">The local retention; null for a topic that is not tiered.</param>
    [Theory]
    [Trait(Tier.Name, Tier.Gate)]
    [InlineData(3, false, null)]
    [InlineData(3, true, null)]
    [InlineData(3, true, 1 << 30)]
    [InlineData(1, false, 0)]
    [InlineData(3, true, 0)]
    public async Task Undecodable_batches_are_found_withheld_and_given_up_wherever_they_are(int nodes, bool isIndexed, int? localBytes)
    {
        await WriteUndecodableAsync(nodes, isIndexed, localBytes);
        if (!isIndexed) (await RunAsync("cluster scrub t --wait")).Ok();

        var scrub = await FailsAsync("cluster scrub t --decode");

        Assert.Contains("damaged: t-0, offsets 1..2", scrub.Output, StringComparison.Ordinal);
        await ShowsAsync("doctor", "actorbroker topics repair t --partition 0");
        Assert.Contains("CorruptMessage", (await FailsAsync("consume t")).Error, StringComparison.Ordinal);
        Assert.Contains("--accept-loss", (await FailsAsync("topics repair t")).Error, StringComparison.Ordinal);

        var lost = (await RunAsync("topics repair t --accept-loss --json")).Ok().Json;

        Assert.Equal(
            ["1..2 lost", "4..4 lost"],
            lost.Select(each => $"{Number(each, "firstOffset")}..{Number(each, "lastOffset")} {each.GetProperty("result")}").Distinct());
        (await RunAsync("cluster scrub t --decode")).Ok();
        Assert.Equal(["v0", "v3", "v5"], (await RunAsync("consume t")).Ok().Lines);
        Assert.DoesNotContain("damage-repaired", (await RunAsync("doctor --json")).Output, StringComparison.Ordinal);
        if (!isIndexed) return;
        Assert.Equal(["v0"], (await RunAsync("get t k0")).Ok().Lines);

        // Every replica had indexed the records, as their leader does in version 1.3.0.
        using var admin = new BrokerAdmin(new AdminOptions([_nodes[1].Bootstrap]));
        var leader = (await admin.DescribeTopicsAsync(["t"]))[0].Partitions[0].Leader.Value;
        await _nodes[leader].StopAsync();
        Assert.Equal(["v0"], (await CliRun.OfAsync("get", "t", "k0", "--bootstrap", _nodes[(leader % 3) + 1].Bootstrap)).Ok().Lines);
    }

    [Theory]
    [Trait(Tier.Name, Tier.Gate)]
    [InlineData(null, false)]
    [InlineData(null, true)]
    [InlineData(0, false)]
    [InlineData(0, true)]
    public async Task A_read_by_key_that_depends_on_an_undecodable_batch_fails_and_raises_an_alarm(int? localBytes, bool rebuildsIndex)
    {
        await WriteUndecodableAsync(1, isIndexed: !rebuildsIndex, localBytes);
        if (rebuildsIndex) (await RunAsync("topics alter t --config key.index=true")).Ok();

        var error = (await FailsAsync("get t k0")).Error;

        Assert.Contains("cannot be decoded", error, StringComparison.Ordinal);
        Assert.DoesNotContain("--timeout", error, StringComparison.Ordinal);
        await ShowsAsync("doctor", "actorbroker topics repair t --partition 0");
    }

    [Fact]
    public async Task A_scrub_does_not_vouch_for_the_objects_of_a_partition_whose_leader_has_changed()
    {
        var store = $"broker.object-store.url=\"{Directory.CreateDirectory(_folder["store"]).FullName}\"";
        await StartAsync(1, store);
        await Task.WhenAll(StartAsync(2, store), StartAsync(3, store));
        await WriteAsync(500, "--replication-factor 3 --config remote.storage.enable=true --config remote.log.upload.interval.ms=100");
        using var admin = new BrokerAdmin(new AdminOptions([_nodes[1].Bootstrap]));

        var scrub = FailsAsync("cluster scrub t --wait --rate 64k");
        for (var turn = 0; !scrub.IsCompleted; turn++)
        {
            NodeId[] replicas = [.. Enumerable.Range(turn, 3).Select(each => new NodeId((each % 3) + 1))];
            await admin.ReassignPartitionsAsync([new("t", 0)], replicas);
            await admin.ElectLeadersAsync([new("t", 0)]);
        }

        Assert.Contains("the leader of t-0 changed during the scrub", (await scrub).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_scrub_needs_Alter_on_the_cluster_a_valid_rate_and_room_in_the_queue()
    {
        var hash = (await CliRun.WithInputAsync("secret\n", "users", "hash")).Ok().Output.Trim();
        await StartAsync(
            1, "broker.security.authorization=on", $"broker.security.administrators.root={hash}",
            "broker.kafka.listeners.secured={ host = \"127.0.0.1\", protocol = sasl_plaintext }");
        using var root = new BrokerAdmin(new AdminOptions([$"127.0.0.1:{_nodes[1].Advertised[1].Port}"])
        {
            Security = new ClientSecurity { Mechanism = "SCRAM-SHA-256", User = "root", Password = "secret" },
        });
        await root.CreateAclsAsync(
            [new(ResourceKind.Cluster, AccessRule.ClusterName, false, "User:*", "*", AccessOperation.Describe, IsAllowed: true)]);
        await root.CreateTopicAsync(new NewTopic("t", 200));

        Assert.Contains("Alter", (await FailsAsync("cluster scrub")).Error, StringComparison.Ordinal);
        Assert.Contains("Alter", (await FailsAsync("cluster scrub --cancel")).Error, StringComparison.Ordinal);
        Assert.Contains("is not between", await RefusalAsync(0), StringComparison.Ordinal);
        for (var queued = 0; queued < 16; queued++)
        {
            await StartAtAsync(64 << 10);
        }

        Assert.Contains("16 scrubs are queued", await RefusalAsync(64 << 10), StringComparison.Ordinal);

        Task StartAtAsync(long rate) => root.StartScrubAsync(new NodeId(1), Guid.NewGuid(), "t", rate, default);

        async Task<string> RefusalAsync(long rate) => (await Assert.ThrowsAnyAsync<BrokerException>(() => StartAtAsync(rate))).Message;
    }

    private static int Number(JsonElement result, string name) => result.GetProperty(name).GetInt32();

    private Task<CliRun> RunAsync(string command) =>
        CliRun.OfAsync([.. command.Split(' ', StringSplitOptions.RemoveEmptyEntries), "--bootstrap", _nodes[1].Bootstrap]);

    private async Task<CliRun> FailsAsync(string command)
    {
        var run = await RunAsync(command);
        Assert.True(run.ExitCode == CommandLine.Failed, $"{run}");
        return run;
    }

    private Task<string> ShowsAsync(string command, string text) =>
        Eventually.GetAsync(async () => (await RunAsync(command)).Output, output => output.Contains(text, StringComparison.Ordinal));

    /// <summary>Whether the replica of t-0 is active (not passivated), which means that an actor with the partition's name
    /// exists.</summary>
    private async Task<bool> IsActiveAsync()
    {
        var found = _nodes[1].System.ActorSelection("/user/broker/partitions/*/t-0").ResolveOne(TimeSpan.FromMilliseconds(500));
        return await Xunit.Record.ExceptionAsync(() => found) is null;
    }

    private async Task<KnownLog> WriteAsync(int batches, string options)
    {
        (await RunAsync($"topics create t --partitions 1 {options}")).Ok();
        var log = new KnownLog("t", _nodes[1].KafkaPort, 1000);
        await log.AppendAsync(batches, _timeout.Token);
        await Eventually.TrueAsync(() => Folders.All(log.IsStoredIn));
        return log;
    }

    /// <summary>Writes the values v0 to v5 to the keys k0 and k1 in turns, and garbles v1, v2 and v4 on every replica.</summary>
    private async Task WriteUndecodableAsync(int nodes, bool isIndexed, int? localBytes)
    {
        var store = $"broker.object-store.url=\"{Directory.CreateDirectory(_folder["store"]).FullName}\"";
        await StartAsync(1, store);
        await Task.WhenAll(Enumerable.Range(2, nodes - 1).Select(id => StartAsync(id, store)));
        var index = isIndexed ? "--config key.index=true" : "";
        (await RunAsync($"topics create t --partitions 1 --replication-factor {nodes} --config compression.type=zstd {index}")).Ok();
        for (var i = 0; i < 6; i++)
        {
            (await CliRun.WithInputAsync(
                $"k{i % 2}:v{i}\n", "produce", "t", "--key-separator", ":", "--bootstrap", _nodes[1].Bootstrap)).Ok();
        }

        using var admin = new BrokerAdmin(new AdminOptions([_nodes[1].Bootstrap]));
        await AllReplicasAsync(replica => replica.HighWatermark == 6);
        Array.ForEach(Folders, folder => Garble(Path.Combine(folder, "partitions", "t-0", $"{0:D20}.log"), [1, 2, 4]));
        if (localBytes is not null)
        {
            (await RunAsync("topics alter t --config remote.storage.enable=true --config remote.log.upload.interval.ms=100 "
                + $"--config local.retention.bytes={localBytes}")).Ok();
            await AllReplicasAsync(replica => replica.RemoteBytes > 0 && replica.Bytes <= localBytes);
        }

        Task AllReplicasAsync(Func<ReplicaMetrics, bool> holds) => Task.WhenAll(_nodes.Keys.Select(id => Eventually.TrueAsync(async () =>
            (await admin.DescribeMetricsAsync(new NodeId(id)))!.Topics.Any(each => each.Name == "t" && each.Replicas.Any(holds)))));
    }

    /// <summary>Zeroes the records of some batches, and gives them a valid CRC.</summary>
    private static void Garble(string segment, long[] offsets)
    {
        const int CrcAt = 17, CrcFrom = 21;
        using var file = File.OpenHandle(segment, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
        var bytes = new byte[RandomAccess.GetLength(file)];
        RandomAccess.Read(file, bytes, 0);
        for (var at = 0; BatchView.Read(bytes.AsSpan(at), int.MaxValue, out var view) == BatchError.None; at += view.SizeInBytes)
        {
            if (!offsets.Contains(view.BaseOffset.Value)) continue;
            var batch = bytes.AsSpan(at, view.SizeInBytes);
            batch[BatchView.HeaderBytes..].Clear();
            BinaryPrimitives.WriteUInt32BigEndian(batch[CrcAt..], Crc32C.Of(batch[CrcFrom..]));
            RandomAccess.Write(file, batch, at);
        }
    }

    private async Task RestartAsync(params string[] settings)
    {
        await _nodes[1].StopAsync();
        await StartAsync(1, settings);
    }

    private async Task StartAsync(int id, params string[] settings)
    {
        var node = await BrokerNode.StartAsync(new BrokerNodeOptions
        {
            NodeId = id,
            DataFolder = _folder[$"{id}"],
            KafkaPort = _nodes.GetValueOrDefault(id)?.KafkaPort,
            Seeds = id == 1 ? [] : [_nodes[1].AkkaAddress],
            Set = [.. settings, "broker.events.enabled=on", "akka.loglevel=OFF"],
        });
        lock (_nodes)
        {
            _nodes[id] = node;
        }
    }
}
