using System.Text;
using ActorBroker.Cli.Migration;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Client.Links;
using ActorBroker.Log;
using ActorBroker.Messages;
using static ActorBroker.Cli.Tests.Links.LinkFixture;

namespace ActorBroker.Cli.Tests.Links;

/// <summary>Tests how a cluster link handles changes made at the source while the link was down, and the state that an interrupted link or
/// promotion leaves behind. A promotion makes the copy of a topic writable.</summary>
public sealed class LinkRecoveryTests(LinkFixture fixture) : IClassFixture<LinkFixture>
{
    [Fact]
    public async Task Transaction_whose_abort_marker_was_cleaned_stops_the_topic_before_its_records_become_visible()
    {
        await SeedCompactedAsync(
            "marker", source: [Batch(0, "a"), InTransaction(3, "committed"), Commit(4)], copy: [Batch(0, "a"), InTransaction(1, "wrong")]);

        var topic = (await fixture.LinkAsync("marker"))["marker"];

        Assert.Equal(LinkState.Stopped, topic.State);
        Assert.Contains("the outcome of the transaction at offset 1 is lost", topic.Detail);
        Assert.Equal(2, await OffsetAsync(fixture.Target, "marker", OffsetSpec.Latest));
    }

    [Fact]
    public async Task Cleaned_tombstone_stops_the_topic_in_every_run_and_fails_the_promotion_until_it_is_copied_again()
    {
        await SeedCompactedAsync("tombstone", source: [Batch(1, "b"), Batch(3, "c")], copy: [Batch(0, "a"), Batch(1, "b")]);
        var link = new ClusterLink(fixture.Source, fixture.Target, Options("tombstone"));

        var first = await RunAsync(link);
        var second = await RunAsync(link, previous: first);
        var promotion = new Promotion(fixture.Source, fixture.Target, Options("tombstone"))
        {
            QuietPeriod = TimeSpan.Zero,
            VerifiedOffsets = 1,
            Status = second,
        };

        Assert.All([first, second], status => Assert.Contains(
            "tombstone is stopped: tombstone-0: the source's cleaner has overtaken the link, and the key of the record at offset 0",
            Assert.Single(ClusterLink.ProblemsIn(status))));
        Assert.Contains("has overtaken", Assert.Single(await promotion.RunAsync(Options("tombstone").Selects, default)).Failure);
        await fixture.Target.DeleteTopicAsync("tombstone");
        await RunAsync(link, now => Task.FromResult(!ClusterLink.ProblemsIn(now).Any()), second);
        Assert.Equal(["1:b", "3:c"], await ReadAsync(fixture.TargetNode, "tombstone"));
    }

    [Fact]
    public async Task Cleaning_that_removed_only_replaced_records_is_checked_and_raises_no_alarm()
    {
        await SeedCompactedAsync(
            "replaced",
            source: [InTransaction(2, "c"), Commit(4), Batch(5, "a3"), Tombstone(6, "b")],
            copy: [Batch(0, "a1"), Batch(1, "b"), InTransaction(2, "c")]);

        var status = await RunAsync(new ClusterLink(fixture.Source, fixture.Target, Options("replaced")));

        Assert.Empty(ClusterLink.ProblemsIn(status));
        Assert.EndsWith(" 7", status["checked replaced"]);
        Assert.Equal("2", status["records"]);
    }

    [Fact]
    public async Task Check_with_little_memory_finds_the_one_key_that_differs()
    {
        var all = Enumerable.Range(0, 20).Select(number => $"{(char)('a' + number)}").ToArray();
        byte[][] later = [.. all.Select((key, number) => Batch(21 + number, key)).Where((_, number) => number != 13)];
        await SeedCompactedAsync("many", source: later, copy: [.. all.Select((key, number) => Batch(number, key)), .. later]);
        var original = (await ClusterSnapshot.ReadAsync(fixture.Source, name => name == "many", default)).Topics["many"];
        var check = new CompactionCheck(fixture.Source, fixture.Target, original, new("many", 0)) { KeysMax = 3 };

        Assert.Equal(13, await check.RunAsync(0, 13, default));
        Assert.Contains("at offset 13 ", (await Assert.ThrowsAsync<LinkException>(() => check.RunAsync(0, 41, default))).Message);
    }

    [Fact]
    public async Task Records_that_retention_deleted_first_stay_an_alarm_after_a_restart()
    {
        await fixture.Source.CreateTopicAsync(new NewTopic("expired", 1));
        var link = new ClusterLink(fixture.Source, fixture.Target, Options("expired"));
        var status = await RunAsync(link);
        await AppendAsync(fixture.Source, "expired", "a", "b", "c");
        await fixture.Source.DeleteRecordsAsync(new("expired", 0), new Offset(2));

        status = await RunAsync(link, previous: await RunAsync(link, previous: status));

        Assert.Contains("deleted offsets 0 to 1 of expired-0", Assert.Single(ClusterLink.ProblemsIn(status)));
        Assert.Contains("deleted offsets 0 to 1", status["topic expired"]);
    }

    [Fact]
    public async Task Rewind_is_copied_after_a_restart_and_by_the_promotion_and_a_group_that_is_ahead_here_is_named()
    {
        TopicPartition partition = new("rewound", 0);
        await SeedAsync(fixture.Source, "rewound", "seed", Batch(199, "a"));
        var link = new ClusterLink(fixture.Source, fixture.Target, Options("rewound"));
        IReadOnlyDictionary<string, string>? status = null;
        foreach (var offset in (long[])[100, 30])
        {
            await CommitAsync(fixture.Source, "replay", offset);
            status = await RunAsync(
                link,
                async now => now.GetValueOrDefault("offsets rewound replay") == $"0:{offset}" && await CommittedAsync("replay") == offset,
                status);
        }

        await Task.WhenAll(
            CommitAsync(fixture.Source, "replay", 5), CommitAsync(fixture.Source, "moved", 7), CommitAsync(fixture.Target, "moved", 9));
        List<string> lines = [];
        var options = Options("rewound");
        await new Promotion(fixture.Source, fixture.Target, options) { QuietPeriod = TimeSpan.Zero, Status = status!, Report = lines.Add }
            .RunAsync(options.Selects, default);

        Assert.Equal((5, 9), (await CommittedAsync("replay"), await CommittedAsync("moved")));
        Assert.Contains("group moved is not copied: it is at offset 9 of rewound-0 here, and at 7", string.Concat(lines));

        Task CommitAsync(BrokerAdmin admin, string group, long offset) =>
            admin.AlterGroupOffsetsAsync(group, new Dictionary<TopicPartition, Offset> { [partition] = new(offset) });

        async Task<long> CommittedAsync(string group) => (await fixture.Target.GroupOffsetsAsync(group))[partition].Offset.Value;
    }

    [Fact]
    public async Task Link_removes_only_the_ACLs_and_quotas_that_it_created_also_across_a_crash()
    {
        var own = new AccessRule(ResourceKind.Topic, "owned", false, "User:both", "*", AccessOperation.Read, false);
        var (theirs, old) = (own with { Principal = "User:theirs" }, own with { Principal = "User:old" });
        await fixture.Source.CreateTopicAsync(new NewTopic("owned", 1));
        await Task.WhenAll(fixture.Source.CreateAclsAsync([own, theirs, old]), fixture.Target.CreateAclsAsync([own, old]));
        await Task.WhenAll(SetQuotaAsync(fixture.Source, 1000), SetQuotaAsync(fixture.Target, 2000));
        var link = new ClusterLink(fixture.Source, fixture.Target, Options("owned"));

        // The initial status is in the format of release 1.1. The second run's status is discarded, as if the link had crashed
        // before storing it.
        var announced = await link.RunAsync(new Dictionary<string, string> { [$"acl {old}"] = "copied" })
            .FirstAsync(now => now.ContainsKey($"acl {theirs}"));
        Assert.DoesNotContain(theirs, await fixture.Target.ListAclsAsync());
        Assert.Contains("has its own value, 2000", Assert.Single(ClusterLink.ProblemsIn(announced)));
        await RunAsync(link, async _ => (await fixture.Target.ListAclsAsync()).Contains(theirs), announced);
        await fixture.Source.DeleteAclsAsync([own, theirs, old]);
        await fixture.Source.AlterQuotaAsync([new("user", "both")], remove: ["producer_byte_rate"]);
        var status = await RunAsync(link, now => Task.FromResult(!now.ContainsKey($"acl {theirs}")), announced);

        Assert.Equal([own, old], (await fixture.Target.ListAclsAsync()).OrderBy(rule => rule.Principal, StringComparer.Ordinal));
        Assert.Equal(2000, Assert.Single(await fixture.Target.ListQuotasAsync()).Limits["producer_byte_rate"]);
        Assert.StartsWith($"acl {old} is not copied: the source has removed it", Assert.Single(ClusterLink.ProblemsIn(status)));

        static Task SetQuotaAsync(BrokerAdmin admin, double rate) =>
            admin.AlterQuotaAsync([new("user", "both")], new Dictionary<string, double> { ["producer_byte_rate"] = rate });
    }

    [Fact]
    public async Task Promotion_that_cannot_copy_the_last_offsets_hands_the_topic_back_to_the_link()
    {
        await using var cluster = new FakeCluster { Missing = { Kafka.ApiKey.ListGroups }, Records = (Batch(0, "a"), 1) };
        cluster.Partitions[("undone", 0)] = 1;
        using var source = new BrokerAdmin(cluster.Bootstrap);
        var link = new ClusterLink(source, fixture.Target, Options("undone"));
        await RunAsync(link);
        var promotion = new Promotion(source, fixture.Target, Options("undone")) { QuietPeriod = TimeSpan.Zero };

        var failure = await Assert.ThrowsAsync<LinkException>(() => promotion.RunAsync(Options("undone").Selects, default));

        Assert.Contains("nothing was promoted, because the last committed offsets were not copied", failure.Message);
        Assert.StartsWith("Following", (await RunAsync(link))["topic undone"]);
    }

    [Fact]
    public async Task Killed_promotion_is_an_alarm_with_a_lag_until_it_is_undone()
    {
        await fixture.Source.CreateTopicAsync(new NewTopic("killed", 1));
        await SeedAsync(fixture.Target, "killed", await fixture.TokenAsync("killed") + "/promoting");
        await AppendAsync(fixture.Source, "killed", "a");
        var link = new ClusterLink(fixture.Source, fixture.Target, Options("killed"));
        var status = await link.RunAsync(new Dictionary<string, string>()).FirstAsync();
        Assert.StartsWith("killed is being promoted", Assert.Single(ClusterLink.ProblemsIn(status)));
        Assert.Equal(1, await link.MeasureLagAsync(status));

        (await CliRun.OfAsync("migrate", "promote", "--undo", "--topics", "killed", "-b", fixture.TargetNode.Bootstrap)).Ok();

        await RunAsync(link);
        Assert.Equal(["0:a"], await ReadAsync(fixture.TargetNode, "killed"));
    }

    [Theory]
    [InlineData(1, 3, 1)]
    [InlineData(2, 3, 3)]
    [InlineData(2, 2, 2)]
    [InlineData(5, 3, 3)]
    public async Task Copy_tolerates_a_failure_if_its_source_does(int replicas, int nodes, int expected)
    {
        await using var cluster = new FakeCluster();
        cluster.Partitions[("replicas", 0)] = 1;
        using var source = new BrokerAdmin(cluster.Bootstrap);
        var (described, topics) = await ClusterSnapshot.ReadAsync(source, _ => true, default);
        var (topic, partition) = (topics["replicas"].Description, topics["replicas"].Description.Partitions[0]);
        topic = topic with { Partitions = [partition with { Replicas = [.. Enumerable.Repeat(partition.Leader, replicas)] }] };

        Assert.Equal(expected, TopicSync.ReplicasFor(
            topics["replicas"] with { Description = topic }, described with { Nodes = [.. Enumerable.Repeat(described.Nodes[0], nodes)] }));
    }

    [Fact]
    public async Task Apache_Kafka_is_refused_as_a_target_before_anything_is_created()
    {
        await using var kafka = new FakeCluster { IsApacheKafka = true };

        var run = await kafka.RunAsync($"migrate start --reverse --from {fixture.SourceNode.Bootstrap}");

        Assert.Contains("only ActorBroker can be the target of a link", run.FailedWith(1).Error);
    }

    [Fact]
    public async Task Plan_names_what_will_not_work_after_the_move()
    {
        await fixture.Source.CreateTopicAsync(new NewTopic("__mine", 1));
        await fixture.Source.CreateTopicAsync(new NewTopic("planned", 1));
        await fixture.Source.AlterShareGroupOffsetsAsync(
            "workers", new Dictionary<TopicPartition, Offset> { [new("planned", 0)] = new(0) });
        var token = new AccessRule((ResourceKind)7, "User:ann", false, "User:bob", "*", (AccessOperation)13, true);

        var plan = await CliRun.OfAsync(
            "migrate", "plan", "--topics", "planned", "--from", fixture.SourceNode.Bootstrap, "-b", fixture.TargetNode.Bootstrap);

        Assert.Contains("topics whose names begin with __: __mine", plan.Ok().Output);
        Assert.Contains("not copied: share groups workers", plan.Output);
        Assert.Contains("(KIP-1071): app.", Assert.Single(MigrationObstacles.OfGroups([new("app", "streams", "Stable", "Streams")])));
        Assert.EndsWith("may create-tokens user User:ann", Assert.Single(MigrationObstacles.OfAcls([token], [])));
        Assert.Contains("transaction.max.timeout.ms is 900000 here, and 3600000", Assert.Single(MigrationObstacles.OfNodeSettings(
            new() { ["transaction.max.timeout.ms"] = "3600000" }, new() { ["transaction.max.timeout.ms"] = "900000" })));
    }

    private static byte[] InTransaction(long offset, string value) => Batch(
        offset, value, batch => (batch.ProducerId, batch.ProducerEpoch, batch.BaseSequence, batch.IsTransactional) = (7, 0, 0, true));

    private static byte[] Commit(long offset)
    {
        var marker = ControlRecord.EndMarker(ControlType.Commit, 7, 0, 0, 0);
        BatchView.Stamp(marker, new Offset(offset), LeaderEpoch.None);
        return marker;
    }

    private static byte[] Tombstone(long offset, string key)
    {
        var batch = new BatchWriter { BaseOffset = new Offset(offset) };
        batch.Add(0, Encoding.UTF8.GetBytes(key), NullableBytes.Null);
        return batch.ToArray();
    }

    /// <param name="source">The source's log as its cleaner has left it.</param>
    /// <param name="copy">What the link had copied before it stopped.</param>
    private async Task SeedCompactedAsync(string topic, byte[][] source, byte[][] copy)
    {
        await SeedAsync(fixture.Source, topic, "seed", source);
        await fixture.Source.AlterConfigsAsync(
            topic, new Dictionary<string, string> { ["cleanup.policy"] = "compact", ["delete.retention.ms"] = "0" });
        await SeedAsync(fixture.Target, topic, await fixture.TokenAsync(topic), copy);
    }
}
