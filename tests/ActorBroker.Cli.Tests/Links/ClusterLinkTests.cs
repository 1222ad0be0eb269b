using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Client.Links;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Tests.Support;
using static ActorBroker.Cli.Tests.Links.LinkFixture;

namespace ActorBroker.Cli.Tests.Links;

public sealed class ClusterLinkTests(LinkFixture fixture) : IClassFixture<LinkFixture>
{
    [Fact]
    public async Task History_keeps_its_offsets_and_bytes_and_no_rule_for_new_writes_applies()
    {
        const long Far = 5_000_000_000;
        var packed = Batch(Far, new string('p', 5000), batch => batch.Codec = CompressionCodec.Gzip, new RecordHeader("deliver-at", [1]));
        await SeedAsync(
            fixture.Source, "history", "seed", Batch(7, "a", null, new RecordHeader("deliver-after", "1h"u8.ToArray())), packed);
        Dictionary<string, string> rules = new() { ["max.message.bytes"] = "70", ["compression.type"] = "lz4" };
        await fixture.Source.AlterConfigsAsync("history", rules);

        Assert.Equal(LinkState.Following, (await fixture.LinkAsync("history"))["history"].State);

        var copied = await new PartitionBatches(fixture.Target, new("history", 0)).ReadAsync(new Offset(Far), 1);
        Assert.Equal(packed[16..], copied.Pieces[0].ToArray()[16..]);    // everything after the leader epoch
        Assert.Equal(["7:a", $"{Far}:{new string('p', 5000)}"], await ReadAsync(fixture.TargetNode, "history"));
        var settings = (await fixture.Target.DescribeConfigsAsync("history")).ToDictionary(entry => entry.Name, entry => entry.Value);
        Assert.Equal(("70", "-1"), (settings["max.message.bytes"], settings["retention.ms"]));
    }

    [Fact]
    public async Task Transaction_that_compaction_has_emptied_is_copied_and_is_not_open()
    {
        // Kafka's compaction keeps the empty headers of a producer's last batches, including transaction markers. A promotion, which makes
        // the copied topic writable, must not take them for an open transaction.
        await SeedAsync(fixture.Source, "emptied", "seed", Empty(0, false), Empty(1, true), Empty(2, true), Batch(3, "a"));
        await fixture.LinkAsync("emptied");

        var promoted = Assert.Single(await fixture.PromoteAsync("emptied"));

        Assert.Equal((null, 0), (promoted.Failure, promoted.AbortedTransactions));
        Assert.Equal(["3:a"], await ReadAsync(fixture.SourceNode, "emptied"));
        Assert.Equal(["3:a"], await ReadAsync(fixture.TargetNode, "emptied"));

        static byte[] Empty(long offset, bool isControl) => new BatchWriter
        {
            BaseOffset = new Offset(offset),
            LastOffsetDelta = 0,
            ProducerId = offset / 2,
            ProducerEpoch = 0,
            IsTransactional = true,
            IsControl = isControl,
        }.ToArray();
    }

    [Fact]
    public async Task Promotion_says_if_it_has_compared_only_the_last_records()
    {
        await CreateAsync("tail.long", "a", "b", "c");
        await CreateAsync("tail.short", "a", "b");
        await fixture.LinkAsync("tail.*");

        var run = await CliRun.OfAsync(
            "migrate", "promote", "--topics", "tail.*", "--verify", "2", "--quiet-period", "0",
            "--from", fixture.SourceNode.Bootstrap, "-b", fixture.TargetNode.Bootstrap);

        Assert.Matches(@"tail.long +promoted +checksums compared for only the last 2 of 3 offsets \(--verify\)", run.Ok().Output);
        Assert.Matches("tail.short +promoted +all checksums match", run.Output);
    }

    [Fact]
    public async Task Plan_fails_for_a_named_topic_that_the_source_lacks()
    {
        var run = await CliRun.OfAsync(
            "migrate", "plan", "--topics", "misspelt", "--from", fixture.SourceNode.Bootstrap, "-b", fixture.TargetNode.Bootstrap);

        Assert.Equal(1, run.ExitCode);
        Assert.Matches("misspelt .* blocked", run.Output);
    }

    [Fact]
    public async Task Records_of_many_fetches_arrive_intact()
    {
        await CreateAsync("bulk");
        for (var letter = 'a'; letter < 'm'; letter++)
        {
            await AppendAsync(fixture.Source, "bulk", new string(letter, 900_000), $"{letter}");
        }

        await fixture.LinkAsync("bulk");

        Assert.Null(Assert.Single(await fixture.PromoteAsync("bulk")).Failure);
    }

    [Fact]
    public async Task Linked_topic_is_read_only_and_a_promoted_one_is_closed_to_the_link()
    {
        await CreateAsync("closed", "a");
        await fixture.LinkAsync("closed");
        await AskAsync<AlterConfigsResponse>(new AlterConfigsRequest { Resources = [new() { ResourceType = 2, ResourceName = "closed" }] });

        Assert.Contains(
            "read-only", (await Assert.ThrowsAnyAsync<BrokerException>(() => AppendAsync(fixture.Target, "closed", "x"))).Message);
        await Assert.ThrowsAnyAsync<BrokerException>(() => fixture.Target.DeleteRecordsAsync(new("closed", 0), new Offset(1)));
        await fixture.Target.AbortInPartitionAsync(new ActiveProducer(new("closed", 0), 5, 0, null, Offset.Zero));
        Assert.Null(Assert.Single(await fixture.PromoteAsync("closed")).Failure);
        Assert.Equal(
            ErrorCode.NotLeaderOrFollower, await CopyAsync("closed", await fixture.TokenAsync("closed"), new(Batch(1, "z"), 1, 2)));
        await AppendAsync(fixture.Target, "closed", "b");

        Assert.Equal(["0:a", "1:b"], await ReadAsync(fixture.TargetNode, "closed"));
        Assert.Equal(LinkState.Promoted, (await fixture.LinkAsync("closed"))["closed"].State);
    }

    [Fact]
    public async Task Malformed_and_repeated_copies_write_nothing()
    {
        var target = await SeedAsync(fixture.Target, "guarded", "seed", Batch(0, "a"));

        // A Held control batch stores delayed records until they are due.
        var held = ControlRecord.Batch(ControlType.Held, new byte[40], 0);
        BatchView.Stamp(held, new Offset(1), LeaderEpoch.None);
        CopySlice[] malformed =
        [
            new(Batch(0, "overlap"), 1, 2), new(Batch(2, "beyond"), 1, 2), new(Batch(1, "cut").AsMemory(..^1), 1, 2), new(held, 1, 2),
            new(Batch(long.MaxValue, "overflow"), 1, 2), new(default, 1, 1L << 40),
            new(Batch(1, "t", batch => batch.IsTransactional = true), 1, 2),
        ];

        foreach (var slice in malformed)
        {
            Assert.Equal(ErrorCode.InvalidRecord, await CopyAsync("guarded", "seed", slice));
        }

        Assert.Equal(1, await target.WriteAsync(new(Batch(0, "again"), 0, 1), 0, default));
        Assert.Equal(["0:a"], await ReadAsync(fixture.TargetNode, "guarded"));
    }

    [Fact]
    public async Task Promotion_aborts_open_transactions_and_forgets_the_producer_ids_of_the_source()
    {
        var commit = ControlRecord.EndMarker(ControlType.Commit, 1, 9, 0, 0);
        BatchView.Stamp(commit, new Offset(2), LeaderEpoch.None);
        await SeedAsync(
            fixture.Source, "ids", "seed", Of(0, "plain", 0, 0), Of(1, "committed", 1, 9, true), commit, Of(3, "open", 2, 0, true));
        await fixture.LinkAsync("ids");

        var promoted = Assert.Single(await fixture.PromoteAsync("ids"));
        await new PartitionBatches(fixture.Target, new("ids", 0))
            .AppendAsync([Of(0, "same", 0, 0), Of(0, "same", 0, 0), Of(0, "older", 1, 0)]);

        Assert.Equal((null, 1), (promoted.Failure, promoted.AbortedTransactions));
        Assert.Equal(["0:plain", "1:committed", "5:same", "6:older"], await ReadAsync(fixture.TargetNode, "ids"));

        static byte[] Of(long offset, string value, long id, short epoch, bool isTransactional = false) => Batch(offset, value, batch =>
            (batch.ProducerId, batch.ProducerEpoch, batch.BaseSequence, batch.IsTransactional) = (id, epoch, 0, isTransactional));
    }

    [Fact]
    public async Task Consumer_that_switches_over_finds_a_higher_epoch_and_no_truncation()
    {
        await SeedAsync(fixture.Source, "epochs", "seed", Batch(0, "a"), Batch(1, "b"));
        await new CopyTarget(fixture.Source, new("epochs", 0), "seed") { EpochMin = 500 }.WriteAsync(CopySlice.None, 0, default);
        await fixture.LinkAsync("epochs");
        await fixture.PromoteAsync("epochs");
        await AppendAsync(fixture.Target, "epochs", "c");

        var request = new OffsetForLeaderEpochRequest { Topics = [new() { Topic = "epochs", Partitions = [new() { LeaderEpoch = 400 }] }] };
        var found = (await AskAsync<OffsetForLeaderEpochResponse>(request)).Topics[0].Partitions[0];

        Assert.Equal((400, 2), (found.LeaderEpoch, found.EndOffset));
        Assert.InRange((await fixture.Target.FindTopicAsync("epochs"))!.Partitions[0].Epoch.Value, 501, 510);
    }

    [Fact]
    public async Task Truncated_rewritten_recreated_and_taken_topics_stop_with_the_reason_and_the_others_continue()
    {
        foreach (var topic in new[] { "short", "rewritten", "again", "taken", "fine", "lagging" })
        {
            await CreateAsync($"s.{topic}", "a");
        }

        await SeedAsync(fixture.Target, "s.short", await fixture.TokenAsync("s.short"), Batch(0, "a"), Batch(1, "b"));
        await SeedAsync(fixture.Target, "s.rewritten", await fixture.TokenAsync("s.rewritten"), Batch(0, "another"));
        await SeedAsync(fixture.Target, "s.again", await fixture.TokenAsync("s.again"), Batch(0, "a"));
        await fixture.Source.DeleteTopicAsync("s.again");
        await CreateAsync("s.again", "a");
        await fixture.Target.CreateTopicAsync(new NewTopic("s.taken", 1));
        await AppendAsync(fixture.Target, "s.taken", "own");

        var topics = await fixture.LinkAsync("s.*");
        await AppendAsync(fixture.Source, "s.lagging", "b");
        var failures = (await fixture.PromoteAsync("s.*")).ToDictionary(topic => topic.Name, topic => topic.Failure);

        Assert.Contains("truncated to offset 1, and the copy ends at 2", topics["s.short"].Detail);
        Assert.Contains("record at offset 0 differs", topics["s.rewritten"].Detail);
        Assert.Contains("re-created", topics["s.again"].Detail);
        Assert.Contains("already has a topic", topics["s.taken"].Detail);
        Assert.Contains("ends at offset 2 here, and at 1", failures["s.short"]);
        Assert.Contains("differs from the source's", failures["s.rewritten"]);
        Assert.Contains("no longer has the topic", failures["s.again"]);
        Assert.Contains("lags by 1 offset", failures["s.lagging"]);
        Assert.Null(failures["s.fine"]);
    }

    [Fact]
    public async Task Write_at_the_source_during_a_promotion_hands_the_topic_back_to_the_link()
    {
        await CreateAsync("busy", "a");
        await fixture.LinkAsync("busy");
        var (there, here) = await new ClusterLink(fixture.Source, fixture.Target, Options("busy")).ReadClustersAsync(default);
        var promotion = new TopicPromotion(fixture.Source, fixture.Target, there.Topics["busy"], here.Topics["busy"]);
        await promotion.ReadSourceEndsAsync(default);
        await promotion.FenceAsync(default);
        await AppendAsync(fixture.Source, "busy", "b");

        Assert.Contains(
            "still writing", (await Assert.ThrowsAsync<LinkException>(() => promotion.RequireIdleSourceAsync(default))).Message);

        await fixture.LinkAsync("busy");
        Assert.Equal(["0:a", "1:b"], await ReadAsync(fixture.TargetNode, "busy"));
    }

    [Fact]
    public async Task A_record_that_was_erased_without_an_index_is_no_difference_and_leaves_the_copy_too()
    {
        await CreateAsync("forgotten", "a", "b", "c");
        await fixture.LinkAsync("forgotten");
        await (await fixture.Source.Keys("forgotten").Eraser.EraseFoundAsync([], [new(0, 1, 0, null)], default)).WaitAsync();
        var (there, _) = await new ClusterLink(fixture.Source, fixture.Target, Options("forgotten")).ReadClustersAsync(default);
        var erased = new ErasedRecords(fixture.Source, fixture.Target, there.Topics["forgotten"], new("forgotten", 0));

        Assert.Null(await erased.FirstOtherAsync([1], default));
        Assert.Equal(0, await erased.FirstOtherAsync([0, 1], default));
        await fixture.LinkAsync("forgotten");
        await Eventually.GetAsync(() => ReadAsync(fixture.TargetNode, "forgotten"), records => records is ["0:a", "2:c"]);
    }

    [Fact]
    public async Task Comparison_accepts_compaction_but_not_a_key_that_only_one_side_has()
    {
        await SeedAsync(fixture.Source, "keys", "seed", Batch(1, "a2"), Batch(3, "c"));
        await SeedAsync(fixture.Target, "keys", "seed", Batch(0, "a1"), Batch(1, "a2"), Batch(2, "b"), Batch(3, "c"));
        var comparison = new LogComparison(fixture.Source, fixture.Target, new("keys", 0));

        Assert.Null(await comparison.FindDifferenceAsync(2, long.MaxValue, MissingRecords.MayBeCompacted, default));
        Assert.Equal(2, await comparison.FindDifferenceAsync(4, long.MaxValue, MissingRecords.MayBeCompacted, default));
        Assert.Equal(0, await comparison.FindDifferenceAsync(2, long.MaxValue, MissingRecords.Differ, default));
    }

    [Fact]
    public async Task Deleted_records_offsets_ACLs_and_quotas_follow_the_source()
    {
        TopicPartition partition = new("rest", 0);
        var theirs = new AccessRule(ResourceKind.Topic, "rest", false, "User:theirs", "*", AccessOperation.Read, true);
        var ours = theirs with { Principal = "User:ours" };
        await CreateAsync("rest", "a", "b");
        await fixture.Source.CreateAclsAsync([theirs]);
        await fixture.Target.CreateAclsAsync([ours]);
        await fixture.Source.AlterQuotaAsync([new("user", "theirs")], new Dictionary<string, double> { ["producer_byte_rate"] = 5000 });
        await fixture.Source.AlterGroupOffsetsAsync("readers", new Dictionary<TopicPartition, Offset> { [partition] = new(4) });
        var link = new ClusterLink(fixture.Source, fixture.Target, Options("rest"));

        var status = await RunAsync(
            link, async status => status.Values.Count(value => value == "copied") == 2 && await CommittedAsync() == 2);
        Assert.Contains(theirs, await fixture.Target.ListAclsAsync());
        Assert.Equal(5000, Assert.Single(await fixture.Target.ListQuotasAsync()).Limits["producer_byte_rate"]);

        await fixture.Source.DeleteAclsAsync([theirs]);
        await fixture.Source.AlterQuotaAsync([new("user", "theirs")], remove: ["producer_byte_rate"]);
        await AppendAsync(fixture.Source, "rest", "c", "d", "e");
        await fixture.Source.DeleteRecordsAsync(partition, new Offset(3));
        status = await RunAsync(link, IsSyncedAsync, status);

        Assert.Contains("deleted offsets 2 to 2", status["topic rest"]);
        Assert.Equal(["3:d", "4:e"], await ReadAsync(fixture.TargetNode, "rest"));
        Assert.Equal([ours], await fixture.Target.ListAclsAsync());
        Assert.Empty(await fixture.Target.ListQuotasAsync());

        async Task<long?> CommittedAsync() =>
            (await fixture.Target.GroupOffsetsAsync("readers")).GetValueOrDefault(partition)?.Offset.Value;

        async Task<bool> IsSyncedAsync(IReadOnlyDictionary<string, string> now) => !now.Values.Contains("copied")
            && await CommittedAsync() == 4 && await OffsetAsync(fixture.Target, "rest", OffsetSpec.Earliest) == 3;
    }

    [Fact]
    public async Task After_a_forced_promotion_the_link_reverses_and_deletes_diverged_records_only_on_request()
    {
        await CreateAsync("dr.whole", "a");
        await CreateAsync("dr.diverged", "a");
        await fixture.LinkAsync("dr.*");
        await AppendAsync(fixture.Source, "dr.diverged", "lost");
        Assert.All(await fixture.PromoteAsync("dr.*", isForced: true), topic => Assert.Null(topic.Failure));
        await AppendAsync(fixture.Target, "dr.whole", "b");
        await AppendAsync(fixture.Target, "dr.diverged", "b");

        Assert.Contains("add --reverse", (await ReverseAsync(false, false))["topic dr.whole"]);
        Assert.Contains("offsets 1 to 1 of dr.diverged-0 were not copied", (await ReverseAsync(true, false))["topic dr.diverged"]);
        Assert.Equal(["0:a", "1:b"], await ReadAsync(fixture.SourceNode, "dr.whole"));
        Assert.Equal(["0:a", "1:lost"], await ReadAsync(fixture.SourceNode, "dr.diverged"));
        await ReverseAsync(true, true);
        Assert.Equal(["0:a", "1:b"], await ReadAsync(fixture.SourceNode, "dr.diverged"));

        // After the failback, the reversed link must not take the topic again.
        await new Promotion(fixture.Target, fixture.Source, Options("dr.*")) { QuietPeriod = TimeSpan.Zero }.RunAsync(_ => true, default);
        await AppendAsync(fixture.Source, "dr.whole", "c");
        Assert.StartsWith("Promoted", (await ReverseAsync(true, true))["topic dr.whole"]);

        Task<IReadOnlyDictionary<string, string>> ReverseAsync(bool reverses, bool discards) =>
            RunAsync(new ClusterLink(fixture.Target, fixture.Source, Options("dr.*", reverses, discards)));
    }

    [Fact]
    public async Task Pending_delayed_records_are_delivered_once_after_a_promotion_and_after_a_restore()
    {
        await CreateAsync("delayed");
        var log = new PartitionBatches(fixture.Source, new("delayed", 0));
        await log.AppendAsync([Batch(0, "early", null, new RecordHeader("deliver-after", "1ms"u8.ToArray()))]);
        await Eventually.GetAsync(() => ReadAsync(fixture.SourceNode, "delayed"), records => records.Length == 1);

        // A topic with link.source is a read-only copy and delivers no delayed records, so the next record stays pending at the source
        // although it is due.
        await fixture.Source.AlterConfigsAsync("delayed", new Dictionary<string, string> { ["link.source"] = "seed" });
        await new CopyTarget(fixture.Source, log.Partition, "seed").WriteAsync(new(HeldInTransaction(), 3, 10), 0, default);
        using var folder = new TemporaryFolder();

        await fixture.LinkAsync("delayed");
        Assert.Null(Assert.Single(await fixture.PromoteAsync("delayed")).Failure);
        (await CliRun.OfAsync("backup", folder["b"], "--topics", "delayed", "-b", fixture.SourceNode.Bootstrap)).Ok();
        (await CliRun.OfAsync("restore", folder["b"], "--prefix", "re-", "-b", fixture.TargetNode.Bootstrap)).Ok();

        foreach (var topic in new[] { "delayed", "re-delayed" })
        {
            Assert.Equal(
                ["2:early", "11:late"], await Eventually.GetAsync(() => ReadAsync(fixture.TargetNode, topic), all => all.Length > 1));
        }

        static byte[] HeldInTransaction()
        {
            _ = BatchView.Read(
                Batch(0, "late", batch => (batch.ProducerId, batch.IsTransactional) = (7, true)), int.MaxValue, out var sent);
            using var records = new RecordReader(sent);
            Assert.True(records.MoveNext());
            var writer = new HeldBatchWriter(sent);
            writer.Add(new Hold(Destination.Partition, 0, 1, false), records.Current, new HeaderChange(_ => false));
            var (held, commit) = (writer.ToArray(isFollowed: false, 1), ControlRecord.EndMarker(ControlType.Commit, 7, 0, 0, 1));
            BatchView.Stamp(held, new Offset(3), LeaderEpoch.None);
            BatchView.Stamp(commit, new Offset(9), LeaderEpoch.None);
            return [.. held, .. commit];
        }
    }

    [Fact]
    public async Task Restore_keeps_offsets_and_the_default_retention_deletes_nothing()
    {
        var seeded = await SeedAsync(fixture.Source, "kept", "seed", Batch(2, "deleted"), Batch(9, "a"), Batch(20, "b"));
        await seeded.WriteAsync(new(default, 21, 25), 5, default);
        await fixture.Source.AlterGroupOffsetsAsync("keepers", new Dictionary<TopicPartition, Offset> { [new("kept", 0)] = new(10) });
        using var folder = new TemporaryFolder();

        (await CliRun.OfAsync("backup", folder["b"], "--topics", "kept", "-b", fixture.SourceNode.Bootstrap)).Ok();
        (await CliRun.OfAsync("restore", folder["b"], "-b", fixture.TargetNode.Bootstrap)).Ok();
        await AppendAsync(fixture.Target, "kept", "c");

        Assert.Equal(["9:a", "20:b", "25:c"], await ReadAsync(fixture.TargetNode, "kept"));
        Assert.Equal(5, await OffsetAsync(fixture.Target, "kept", OffsetSpec.Earliest));
        Assert.Equal(10, Assert.Single(await fixture.Target.GroupOffsetsAsync("keepers")).Value.Offset.Value);
        var own = Assert.Single(await fixture.Target.DescribeConfigsAsync("kept"), entry => !entry.IsDefault);
        Assert.Equal(("retention.ms", "-1"), (own.Name, own.Value));
    }

    private async Task CreateAsync(string topic, params string[] values)
    {
        await fixture.Source.CreateTopicAsync(new NewTopic(topic, 1));
        await AppendAsync(fixture.Source, topic, values);
    }

    private async Task<T> AskAsync<T>(IRequest request)
        where T : IResponse => await (await fixture.Target.Brokers.ConnectToAnyAsync(default)).RequestAsync<T>(request);

    private async Task<ErrorCode> CopyAsync(string topic, string token, CopySlice slice)
    {
        var data = new CopyTarget(fixture.Target, new(topic, 0), token).RequestFor(slice, 0);
        var request = new ProduceRequest { Acks = -1, TimeoutMs = 30_000, TopicData = [new() { Name = topic, PartitionData = [data] }] };
        return (ErrorCode)(await AskAsync<ProduceResponse>(request)).Responses[0].PartitionResponses[0].ErrorCode;
    }
}
