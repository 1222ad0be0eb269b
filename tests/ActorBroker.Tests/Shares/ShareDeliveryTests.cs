using System.Text;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages.Delivery;
using ActorBroker.Shares;
using ActorBroker.Tests.Support;
using ActorBroker.Tests.Transactions;

namespace ActorBroker.Tests.Shares;

public sealed class ShareDeliveryTests(ShareNode node) : IClassFixture<ShareNode>
{
    [Fact]
    public async Task Members_share_a_partition_and_only_released_records_return()
    {
        await node.CreateAsync("basic", ["a", "b", "c", "d"]);
        using ShareSession one = await node.ConnectAsync("basic"), two = await node.ConnectAsync("basic", "two");
        Assert.Equal("a1 b1 c1", await one.FetchAsync(3));
        Assert.Equal("d1", await two.FetchAsync());

        Assert.Equal(ErrorCode.None, await one.TryAsync(false, (0, 2, [1, 2, 3])));

        Assert.Equal("b2", await two.FetchAsync());
        await node.UntilOffsetAsync("basic", 1, 2);
    }

    [Fact]
    public async Task Batch_optimized_mode_ends_with_a_batch_and_a_first_batch_may_exceed_MaxBytes()
    {
        await node.CreateAsync("modes", ["a", "b", "c"]);
        await node.Client.ProduceAsync("modes", 0, "d");
        await node.Client.ProduceAsync("modes", 0, "e");
        using var member = await node.ConnectAsync("modes");
        Assert.Equal("a1 b1 c1", ShareSession.TextOf(await member.Client.AskAsync<ShareFetchResponse>(member.Request(1), 1)));

        var small = member.Request();
        small.MaxBytes = 1;
        Assert.Equal("d1", ShareSession.TextOf(await member.SendAsync(small)));
    }

    [Theory]
    [InlineData(2, "c1 d1 e1")]
    [InlineData(1, "b1 c1 d1 e1")]
    public async Task A_fetch_gets_all_batches_that_were_written_since_the_last_one(int fetchedBefore, string expected)
    {
        var name = $"pause-{fetchedBefore}";
        await node.CreateAsync(name, ["a", "b"]);
        using var member = await node.ConnectAsync(name);
        await member.FetchAsync(fetchedBefore);
        foreach (var value in (string[])["c", "d", "e"])
        {
            await node.Client.ProduceAsync(name, 0, value);
        }

        await member.AcknowledgeAsync(0, fetchedBefore - 1, AcknowledgeType.Accept);

        Assert.Equal(expected, await member.FetchAsync());
    }

    [Fact]
    public async Task The_first_member_gets_epoch_2()
    {
        await node.CreateAsync("epoch", []);
        Assert.Equal(2, (await node.HeartbeatAsync("epoch", "m", 0)).MemberEpoch);
    }

    [Fact]
    public async Task A_refused_request_has_no_lock_timeout()
    {
        var fetch = await node.Client.AskAsync<ShareFetchResponse>(new ShareFetchRequest(), 2);
        var acknowledge = await node.Client.AskAsync<ShareAcknowledgeResponse>(new ShareAcknowledgeRequest(), 2);

        Assert.Equal((ErrorCode.InvalidRequest, 0), ((ErrorCode)fetch.ErrorCode, fetch.AcquisitionLockTimeoutMs));
        Assert.Equal((ErrorCode.InvalidRequest, 0), ((ErrorCode)acknowledge.ErrorCode, acknowledge.AcquisitionLockTimeoutMs));
    }

    [Fact]
    public async Task The_record_limit_holds_across_partitions()
    {
        await node.CreateAsync("limit", ["a", "b", "c"]);
        await node.Client.ProduceAsync("limit", 1, "d", "e", "f");
        using var member = await node.ConnectAsync("limit");
        List<string> seen = [];
        for (var i = 0; i < 6; i++)
        {
            var request = member.Request(1);
            request.Topics[0].Partitions.Add(new() { PartitionIndex = 1 });
            seen.Add(ShareSession.TextOf(await member.SendAsync(request)));
        }

        Assert.Equal(["a1", "b1", "c1", "d1", "e1", "f1"], seen.Order());
    }

    [Fact]
    public async Task A_lock_expires_with_the_clock_unless_it_is_renewed()
    {
        await node.CreateAsync("locks", ["a", "b"], (ShareSettingNames.LockDuration, "60000"));
        using var member = await node.ConnectAsync("locks");
        await member.FetchAsync();
        node.Clock.Advance(TimeSpan.FromSeconds(31));
        await member.AcknowledgeAsync(0, 0, AcknowledgeType.Renew);
        node.Clock.Advance(TimeSpan.FromSeconds(31));

        Assert.Equal(ErrorCode.InvalidRecordState, await member.TryAsync(false, (1, 1, [1])));
        Assert.Equal("b2", await member.FetchAsync());
    }

    [Fact]
    public async Task Poison_record_is_finally_delivered_alone_and_not_again()
    {
        await node.CreateAsync("poison", ["a", "b", "c", "d"]);
        foreach (var (i, expected) in "a1 b1 c1 d1,a2 b2 c2 d2,a3 b3 c3 d3,a4 b4,a5,b5,c4 d4".Split(',').Index())
        {
            using var member = await node.ConnectAsync("poison", $"m{i}");
            Assert.Equal(expected, await member.FetchAsync());
            if (i >= 3)
            {
                // Closes the session explicitly to release its records. A disconnect releases them asynchronously, and the next fetch could
                // return other available records first.
                member.Epoch = -1;
                Assert.Equal(ErrorCode.None, await member.TryAsync(false));
            }
        }
    }

    [Fact]
    public async Task Failing_records_come_in_halves_of_their_fetch_whatever_the_batches_in_the_log_are()
    {
        await node.CreateAsync("halves", [.. Enumerable.Repeat("x", 8)], (ShareSettingNames.DeliveryLimit, "6"));
        await node.Client.ProduceAsync("halves", 0, [.. Enumerable.Repeat("x", 92)]);
        using var member = await node.ConnectAsync("halves");
        foreach (var (i, count) in ((int[])[100, 100, 100, 50, 25, 1]).Index())
        {
            Assert.Equal(Enumerable.Repeat($"x{i + 1}", count), (await member.FetchAsync(500)).Split(' '));
            await member.AcknowledgeAsync(0, count - 1, AcknowledgeType.Release);
        }
    }

    [Fact]
    public async Task A_full_window_opens_for_the_fetch_that_acknowledges_its_first_record()
    {
        await node.CreateAsync("window", [.. Enumerable.Repeat("x", 100), "y"], (ShareSettingNames.LocksMax, "100"));
        using var member = await node.ConnectAsync("window");
        Assert.Equal(100, (await member.FetchAsync(500)).Split(' ').Length);
        await member.AcknowledgeAsync(1, 99, AcknowledgeType.Accept);
        Assert.Equal("", await member.FetchAsync(waitMs: 0));

        var request = member.Request();
        request.Topics[0].Partitions[0].AcknowledgementBatches.Add(new() { AcknowledgeTypes = [1] });
        Assert.Equal("y1", ShareSession.TextOf(await member.SendAsync(request)));
    }

    [Fact]
    public async Task A_fetch_leaves_room_in_the_window_for_the_other_members_of_its_partition()
    {
        await node.CreateAsync("fair", [.. Enumerable.Repeat("x", 200)], (ShareSettingNames.LocksMax, "100"));
        using ShareSession other = await node.ConnectAsync("fair", "other"), greedy = await node.ConnectAsync("fair");
        await other.FetchAsync(1);

        Assert.Equal(25, (await greedy.FetchAsync(500)).Split(' ').Length);
        var batchOptimized = await greedy.Client.AskAsync<ShareFetchResponse>(greedy.Request(1), 1);
        Assert.Equal(25, ShareSession.TextOf(batchOptimized).Split(' ').Length);

        var forget = other.Request();
        (forget.ForgottenTopicsData, forget.Topics) = ([new() { TopicId = forget.Topics[0].TopicId, Partitions = [0] }], []);
        await other.SendAsync(forget);
        Assert.Equal(49, (await greedy.FetchAsync(500)).Split(' ').Length);
    }

    [Theory]
    [InlineData(CompressionCodec.None)]
    [InlineData(CompressionCodec.Zstd)]
    public async Task Key_waits_for_its_earlier_record_during_the_backoff_while_other_keys_continue(CompressionCodec codec)
    {
        var name = $"keys-{codec}";
        await node.CreateAsync(name, [], (ShareSettingNames.Ordering, "key"), (ShareSettingNames.Backoff, "60000"));
        var batch = new BatchWriter { Codec = codec };
        foreach (var value in "ax ay bx by".Split(' '))
        {
            batch.Add(1_700_000_000_000, Encoding.UTF8.GetBytes(value[..1]), Encoding.UTF8.GetBytes(value));
        }

        await node.Client.ProduceBatchAsync(name, 0, batch.ToArray());
        using var member = await node.ConnectAsync(name);
        Assert.Equal("ax1 bx1", await member.FetchAsync());
        Assert.Equal(ErrorCode.None, await member.TryAsync(false, (0, 0, [2]), (2, 2, [1])));
        Assert.Equal("by1", await member.FetchAsync());
        await member.AcknowledgeAsync(3, 3, AcknowledgeType.Accept);

        node.Clock.Advance(TimeSpan.FromSeconds(60));

        Assert.Equal("ax2", await member.FetchAsync());
        await member.AcknowledgeAsync(0, 0, AcknowledgeType.Accept);
        Assert.Equal("ay1", await member.FetchAsync());
    }

    [Fact]
    public async Task A_group_waits_for_open_transactions_and_skips_aborted_ones()
    {
        await node.CreateAsync("txn", ["a"]);
        var producer = new TransactionalClient(node.Client, "txn");
        Assert.Equal(ErrorCode.None, await producer.BeginAsync());
        await producer.AddAsync("txn");
        Assert.Equal(ErrorCode.None, await producer.ProduceAsync("txn", "aborted"));
        await node.Client.ProduceAsync("txn", 0, "b");
        using var member = await node.ConnectAsync("txn");
        Assert.Equal("a1", await member.FetchAsync());

        await producer.EndAsync(isCommitted: false);

        Assert.Equal("b1", await member.FetchAsync());
    }

    [Fact]
    public async Task Deleted_records_are_not_served_from_the_cache_and_a_held_one_can_still_be_acknowledged()
    {
        await node.CreateAsync("cut", ["a", "b", "c", "d"]);
        using var member = await node.ConnectAsync("cut");
        await member.FetchAsync(1);
        await node.Client.AskAsync<DeleteRecordsResponse>(
            new DeleteRecordsRequest { TimeoutMs = 30_000, Topics = [new() { Name = "cut", Partitions = [new() { Offset = 3 }] }] }, 2);

        Assert.Equal("d1", await member.FetchAsync());
        await member.AcknowledgeAsync(0, 0, AcknowledgeType.Accept);
        Assert.Equal((3, 1), await node.OffsetAsync("cut"));
    }

    [Fact]
    public async Task A_dead_letter_omits_a_copy_that_exceeds_the_limit_that_its_topic_was_given()
    {
        await node.Client.CreateTopicAsync("dlq.own", 1, (ShareSettingNames.AcceptsDeadLetters, "true"), ("max.message.bytes", "2000"));
        await node.CreateAsync("dead", ["a", new('b', 3000)], (ShareSettingNames.DeadLetterTopic, "dlq.own"));
        using var member = await node.ConnectAsync("dead");
        await member.FetchAsync();
        await member.AcknowledgeAsync(0, 1, AcknowledgeType.Reject);

        await node.UntilOffsetAsync("dead", 2, 0);
        Assert.Equal(["a", ""], await node.Client.ConsumeAsync("dlq.own", 0));
    }

    [Fact]
    public async Task A_restart_keeps_members_acknowledgements_and_delivery_counts()
    {
        using var folder = new TemporaryFolder();
        var own = new ShareNode { Options = new() { DataFolder = folder.Path, Set = ["broker.groups.share.cache-bytes-max=0"] } };
        await own.InitializeAsync();
        try
        {
            await own.CreateAsync("g", ["a", "b", "c", "d"]);
            var epoch = (await own.HeartbeatAsync("g", "m", 0)).MemberEpoch;
            using var before = await own.ConnectAsync("g");
            await before.FetchAsync(3);
            Assert.Equal(ErrorCode.None, await before.TryAsync(false, (0, 2, [1, 2, 1])));

            await own.DisposeAsync();
            await own.InitializeAsync();

            using var after = await own.ConnectAsync("g");
            Assert.Equal("b2", await after.FetchAsync(1));
            Assert.Equal("d1", await after.FetchAsync());
            Assert.Equal([0, 1], (await own.HeartbeatAsync("g", "m", epoch)).Assignment!.TopicPartitions[0].Partitions);
        }
        finally
        {
            await own.DisposeAsync();
        }
    }
}
