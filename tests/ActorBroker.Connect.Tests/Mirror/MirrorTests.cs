using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Mirror;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Connect.Tests.Mirror;

public sealed class MirrorTests(TwoClusters clusters) : IClassFixture<TwoClusters>, IAsyncLifetime
{
    private readonly ConnectHarness _source = clusters.Source;
    private readonly ConnectHarness _target = clusters.Target;
    private readonly Dictionary<ConnectHarness, ConnectorDescription> _running = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() =>
        Task.WhenAll(_running.Select(each => each.Key.Catalog.PutAsync(each.Value with { Goal = ConnectorGoal.Delete })));

    [Fact]
    public async Task Committed_records_are_copied_once_and_unchanged_across_restarts_and_new_partitions()
    {
        await _source.Client.Admin.EnsureTopicAsync(new NewTopic("shop", 2));
        await using var producer = _source.Client.CreateProducer<string, string>(new() { TransactionalId = "shop" });
        for (var round = 0; round < 6; round++)
        {
            if (round == 4) await _source.Client.Admin.AddPartitionsAsync("shop", 3);
            if (round != 4) await MirrorAsync("shop", $"exclude=shop.secret,restart-{round}");
            await using var transaction = await producer.BeginTransactionAsync();
            await Task.WhenAll(
                Enumerable.Range(round * 100, 100).Select(
                    number => producer.SendAsync(new("shop", number % 5 == 0 ? null : $"{number}", number % 7 == 0 ? null : $"{number}")
                    {
                        Partition = number % (round < 4 ? 2 : 3),
                        Timestamp = DateTimeOffset.UtcNow.AddMinutes(-number),
                        Headers = [new("twice", [(byte)number]), new("twice", null)],
                    })));
            await (round == 1 ? transaction.AbortAsync() : transaction.CommitAsync());
            if (round % 2 == 0) await _target.ReadAsync("shop", Math.Max(1, round) * 100);
        }

        await _source.ProduceAsync("shop.secret", ("1", "secret"));
        await _source.ProduceAsync("shop.new", ("1", "new"));
        Assert.Single(await _target.ReadAsync("shop.new", 1));
        Assert.Equal(await ContentAsync(_source), await ContentAsync(_target));
        Assert.Null(await _target.Client.Admin.FindTopicAsync("shop.secret"));
        await _target.StatusAsync(_running[_target], status => status.Lag is { Amount: 0, Alarm: null });

        static async Task<IEnumerable<string>> ContentAsync(ConnectHarness harness) =>
            (await harness.ReadAsync("shop", 500)).OrderBy(record => record.Partition).Select(record =>
            $"{record.Partition} {record.Key ?? "null"} {record.Value ?? "null"} {record.TimestampMs} "
                + string.Concat(
                    record.Headers.Where(each => each.Key != ProvenanceHeader.Header).Select(each => (each.Key, each.Value?[0]))));
    }

    [Fact]
    public async Task Settings_are_copied_except_those_that_would_change_timestamps()
    {
        await _source.Client.Admin.EnsureTopicAsync(
            new NewTopic(
                "set", 1,
                Configs: ConnectHarness.Settings("cleanup.policy=compact", "segment.ms=777777", "message.timestamp.type=LogAppendTime")));
        await _source.ProduceAsync("set", ("1", "one"));
        await MirrorAsync("set");
        Assert.Equal((await _source.ReadAsync("set", 1))[0].TimestampMs, (await _target.ReadAsync("set", 1))[0].TimestampMs);
        Assert.Equal(("compact", "777777"), (await SettingAsync("set", "cleanup.policy"), await SettingAsync("set", "segment.ms")));
        await _source.Client.Admin.AlterConfigsAsync(
            "set", ConnectHarness.Settings("retention.ms=-1", "delivery.delay.ms=1000"), ["segment.ms"]);
        await Eventually.TrueAsync(
            async () => await SettingAsync("set", "retention.ms") == "-1" && await SettingAsync("set", "segment.ms") != "777777",
            ConnectHarness.TimeLimit);
        Assert.Equal("0", await SettingAsync("set", "delivery.delay.ms"));    // the source has already applied the delay
    }

    [Fact]
    public async Task Topic_named_like_the_audit_log_is_skipped_with_an_alarm()
    {
        await using var audited = await BrokerNode.StartAsync(new BrokerNodeOptions
        {
            Set = ["broker.security.audit=on", "broker.security.audit-topic=audit"],
        });
        using var target = new BrokerAdmin(new AdminOptions([audited.Bootstrap]));
        await _source.Client.Admin.EnsureTopicAsync(new NewTopic("audit", 3));
        await _source.Client.Admin.EnsureTopicAsync(new NewTopic("auditors", 1));
        var settings = new MirrorSettings(_target.Context("audit", $"from={_source.Node.Bootstrap}", "topics=audit*"));
        var positions = new MirrorOffsets(StoredState.Empty);

        var mirrored = await new TopicMirror(_source.Client.Admin, target, settings, positions).AlignAsync(default);

        Assert.Equal("auditors", Assert.Single(mirrored.Keys).Topic);
        Assert.StartsWith("audit is not mirrored", Assert.Single(positions.Alarms));
    }

    [Fact]
    public async Task Unknown_setting_raises_an_alarm_and_a_setting_of_the_target_is_kept()
    {
        await _target.Client.Admin.EnsureTopicAsync(new NewTopic("odd", 1, Configs: ConnectHarness.Settings("retention.ms=-1")));
        var positions = new MirrorOffsets(StoredState.Empty);
        var settings = new SettingsMirror(_target.Client.Admin, positions);
        settings.Begin("odd", isFollowed: true);
        await settings.SyncAsync(
            "odd", "odd",
            [new("vendor.magic", "on", ConfigSource.Topic), new("retention.ms", "5", ConfigSource.Topic),
                new("cleanup.policy", "compact", ConfigSource.NodeFile)], default);
        Assert.StartsWith("vendor.magic is not mirrored", Assert.Single(positions.Alarms));
        await Eventually.TrueAsync(async () => await SettingAsync("odd", "cleanup.policy") == "compact");
        Assert.Equal("-1", await SettingAsync("odd", "retention.ms"));
    }

    [Fact]
    public async Task Committed_offsets_are_translated_exactly_unless_the_group_is_active_or_ahead_on_the_target()
    {
        await _source.ProduceAsync("jobs", (null, "0"), (null, "1"), (null, "2"), (null, "3"));
        await _source.Client.Admin.DeleteRecordsAsync(new("jobs", 0), new(2));
        await MirrorAsync("jobs", "route=old.{topic}");
        await _target.ReadAsync("old.jobs", 2);
        await _source.ProduceAsync("jobs", (null, "4"), (null, "5"));
        await _target.ReadAsync("old.jobs", 4);
        await _target.ProduceAsync("old.jobs", (null, "local"));
        await _source.ProduceAsync("jobs", (null, "6"));
        var offsets = (await _target.ReadAsync("old.jobs", 6)).ToDictionary(record => record.Value, record => record.Offset.Value);
        await using var member = _target.Client.CreateConsumer<string, string>(
            new() { GroupId = "active", CommitMode = CommitMode.Manual });
        member.Subscribe("old.jobs");
        await member.FirstAsync();
        await CommitAsync(_target, "further", "old.jobs", offsets["5"]);
        await CommitAsync(_source, "further", "jobs", 3);
        await CommitAsync(_source, "active", "jobs", 5);

        foreach (var (committed, next) in new[] { (0, "2"), (3, "3"), (4, "4"), (5, "5"), (7, "local") })
        {
            await CommitAsync(_source, "moving", "jobs", committed);
            await Eventually.GetAsync(
                () => _target.Node.CommittedAsync("moving", "old.jobs"), offset => offset == offsets[next], ConnectHarness.TimeLimit);
        }

        Assert.Equal(offsets["5"], await _target.Node.CommittedAsync("further", "old.jobs"));
        Assert.Null(await _target.Node.CommittedAsync("active", "old.jobs"));
    }

    [Fact]
    public async Task Rewind_at_the_source_is_mirrored_after_a_restart()
    {
        await _source.ProduceAsync("replay", (null, "0"), (null, "1"), (null, "2"));
        await CommitAsync(_source, "replayers", "replay", 2);
        var mirror = await MirrorAsync("replay");
        var copies = await _target.ReadAsync("replay", 3);
        await Eventually.TrueAsync(
            async () => (await _target.Catalog.ReadPositionsAsync(mirror)).ContainsKey("group replay-0 replayers")
                && await _target.Node.CommittedAsync("replayers", "replay") == copies[2].Offset.Value,
            ConnectHarness.TimeLimit);
        await _target.PauseAsync(mirror);
        await CommitAsync(_source, "replayers", "replay", 1);
        await MirrorAsync("replay");

        await Eventually.GetAsync(
            () => _target.Node.CommittedAsync("replayers", "replay"), offset => offset == copies[1].Offset.Value, ConnectHarness.TimeLimit);
    }

    [Theory]
    [InlineData(10, true, false)]
    [InlineData(100, false, false)]
    [InlineData(100, true, true)]
    public async Task Holes_that_are_reached_later_than_the_tombstone_retention_are_an_alarm(int pauseSeconds, bool hasHole, bool isAlarm)
    {
        TopicPartition name = new($"cleaned-{pauseSeconds}-{hasHole}", 0);
        await _source.ProduceAsync(name.Topic, ("a", "1"), ("b", "1"));
        await _source.Client.Admin.DeleteRecordsAsync(name, new(hasHole ? 2 : 0));
        var batches = new PartitionBatches(_source.Client.Admin, name);
        var partition = new MirroredPartition(batches, batches, null!, null!) { TombstoneRetentionMs = 60_000 };
        var positions = new MirrorOffsets(StoredState.Empty.With(MirrorOffsets.Next[name], 1));
        await new TombstoneLossDetector(positions, new FixedClock(0)).FollowAsync(partition, new(1), default);

        await new TombstoneLossDetector(positions, new FixedClock(pauseSeconds)).FollowAsync(partition, new(2), default);

        Assert.Equal(isAlarm, positions.Alarms.Any(alarm => alarm.Contains("may keep keys", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Clusters_that_mirror_each_other_have_each_record_once()
    {
        await _source.ProduceAsync("chat", (null, "there"));
        await MirrorAsync("chat");
        _running[_source] = await _source.CreateAsync("back", "mirror", $"from={_target.Node.Bootstrap}", "topics=chat*", "interval=200ms");
        var copy = (await _target.ReadAsync("chat", 1))[0];
        await using var producer = _target.Client.CreateProducer<string, string>();
        await producer.SendAsync(new("chat", null, "here"));
        await producer.SendAsync(new("chat.answers", null, "with its headers") { Headers = copy.Headers });
        Assert.Equal(["there", "here"], (await _source.ReadAsync("chat", 2)).Select(record => record.Value));
        await _source.ProduceAsync("chat", (null, "last"));
        Assert.Equal(["there", "here", "last"], (await _target.ReadAsync("chat", 3)).Select(record => record.Value));
        Assert.Single(await _source.ReadAsync("chat.answers", 1));
    }

    [Fact]
    public async Task Records_lost_at_the_source_are_reported_with_a_remedy()
    {
        await _source.ProduceAsync("lost", (null, "0"));
        var mirror = await MirrorAsync("lost");
        await _target.ReadAsync("lost", 1);
        await _target.PauseAsync(mirror);
        await _source.ProduceAsync("lost", (null, "1"), (null, "2"));
        await _source.Client.Admin.DeleteRecordsAsync(new("lost", 0), new(2));
        Assert.Contains("offsets 1 to 1 of lost-0", await _target.ErrorAsync(await MirrorAsync("lost")));
        mirror = await MirrorAsync("lost", "gaps=skip");
        Assert.Equal(["0", "2"], (await _target.ReadAsync("lost", 2)).Select(record => record.Value));

        await _source.Client.Admin.DeleteTopicAsync("lost");
        await _source.ProduceAsync("lost", (null, "anew"));
        await _target.StatusAsync(mirror, status => status.Error?.Contains("created again", StringComparison.Ordinal) == true);
        await _target.Client.Admin.DeleteTopicAsync("lost");
        Assert.Equal("anew", Assert.Single(await _target.ReadAsync("lost", 1)).Value);
    }

    [Fact]
    public async Task Delay_headers_are_data_and_a_record_that_the_copy_refuses_becomes_a_dead_letter()
    {
        await _source.ProduceAsync("history", (null, "keyless"));
        await _source.Client.Admin.AlterConfigsAsync("history", ConnectHarness.Settings("cleanup.policy=compact"));

        // Kafka stores the delay headers deliver-at and deliver-after as plain data. This broker does so only for a mirror's records, so
        // the producer poses as a mirror.
        await using var producer = _source.Client.CreateProducer<string, string>(new() { TransactionalId = "__connect.kafka" });
        await using var transaction = await producer.BeginTransactionAsync();
        foreach (var name in new[] { "deliver-at", "deliver-after" })
        {
            await producer.SendAsync(
                new("history", name, name) { Headers = [new(name, "1h"u8.ToArray()), new(ProvenanceHeader.Header, [])] });
        }

        await transaction.CommitAsync();
        await MirrorAsync("history");

        Assert.Equal(["deliver-at", "deliver-after"], (await _target.ReadAsync("history", 2)).Select(record => record.Headers[0].Key));
        Assert.Equal("keyless", Assert.Single(await _target.ReadAsync("history-dead-letters", 1)).Value);
    }

    [Fact]
    public async Task A_cluster_is_not_mirrored_into_itself() =>
        Assert.Contains(
            "this cluster itself",
            await _target.ErrorAsync(_running[_target] = await _target.CreateAsync("self", "mirror", $"from={_target.Node.Bootstrap}")));

    [Fact]
    public async Task Mirror_authenticates_to_the_source()
    {
        const string Hashed =
            "SCRAM-SHA-256$4096:AAECAwQFBgcICQoLDA0ODw==$OSTazgL6R+hQ03IvFVeLfeU+JB2xPmoY7liQuSXN/OU=:"
                + "NdqaHc/sWlZIWLdjALgs9iMzMA+8+TWRmqKrk01+rBc=";
        await using var node = await BrokerNode.StartAsync(
            new() { Set = ["broker.kafka.protocol=sasl_plaintext", $"broker.security.administrators.ada={Hashed}"] });
        using var admin = new BrokerAdmin(
            new AdminOptions(
                node.Bootstrap)
            { Security = new() { Mechanism = "SCRAM-SHA-256", User = "ada", Password = "open-sesame-please" } });
        await admin.CreateTopicAsync(new NewTopic("guarded", 1));
        File.WriteAllText(Path.Combine(_target.Folder, "password"), "open-sesame-please\n");
        _running[_target] = await _target.CreateAsync(
            "guarded", "mirror", $"from={node.Bootstrap}", "security.protocol=sasl_plaintext", "sasl.username=ada",
            "sasl.password={file:password}");
        await Eventually.TrueAsync(() => _target.Node.Topics.ContainsKey("guarded"), ConnectHarness.TimeLimit);
    }

    private static Task CommitAsync(ConnectHarness harness, string group, string topic, long offset) =>
        harness.Client.Admin.AlterGroupOffsetsAsync(group, new Dictionary<TopicPartition, Offset> { [new(topic, 0)] = new(offset) });

    private async Task<string?> SettingAsync(string topic, string name) =>
        (await _target.Client.Admin.DescribeConfigsAsync(topic)).Single(entry => entry.Name == name).Value;

    /// <summary>Starts the test's mirror, or starts it again with other settings.</summary>
    private async Task<ConnectorDescription> MirrorAsync(string name, params string[] settings) =>
        _running[_target] = await _target.Catalog.PutAsync(
        new(name, "mirror",
            ConnectHarness.Settings([$"from={_source.Node.Bootstrap}", $"topics={name}*", "interval=200ms", .. settings]))
        {
            // Lineage is the ID of the connector's stored offsets, which changes when they are reset.
            Lineage = _running.GetValueOrDefault(_target)?.Lineage ?? "",
        });

    private sealed class FixedClock(long seconds) : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => DateTimeOffset.FromUnixTimeSeconds(seconds);
    }
}
