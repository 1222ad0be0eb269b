using System.Globalization;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages.Door;
using ActorBroker.Tests.Observability;
using ActorBroker.Tests.Support;
using ActorBroker.Tests.Transactions;
using Akka.Actor;

namespace ActorBroker.Tests.Delays;

/// <summary>Records that become visible when their delay ends.</summary>
[Collection(nameof(DeliveryNode))]
public sealed class DelayTests(DeliveryNode fixture)
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Fact]
    public async Task Records_are_delivered_unchanged_in_due_order_without_their_delay_headers()
    {
        await fixture.Client.CreateTopicAsync("times");
        var sentMs = fixture.NowMs;
        var iso = DateTimeOffset.FromUnixTimeMilliseconds(sentMs + 20_000).ToOffset(TimeSpan.FromHours(2))
            .ToString("yyyy-MM-dd'T'HH:mm:ss.fffzzz", CultureInfo.InvariantCulture);

        Assert.Equal(
            -1,
            await fixture.SendAsync(
                "times", "a:third x=1 deliver-after=30s y", $"second deliver-at={iso}",
                $"first deliver-at={sentMs + 10_000} deliver-after=5"));
        fixture.Pass((10 * Second) - TimeSpan.FromMilliseconds(1));
        Assert.Empty(await fixture.TextsAsync("times"));
        fixture.Pass(TimeSpan.FromMilliseconds(1));
        Assert.Equal(["first"], await fixture.TextsAsync("times"));
        fixture.Pass(20 * Second);

        Assert.Equal(["first", "second", "a:third x=1 y"], await fixture.TextsAsync("times"));
        Assert.All(await fixture.DueAsync("times"), record => Assert.Equal(sentMs, record.TimestampMs));
    }

    [Theory]
    [InlineData(CompressionCodec.None)]
    [InlineData(CompressionCodec.Gzip)]
    [InlineData(CompressionCodec.Zstd)]
    public async Task Undelayed_records_keep_their_order_and_a_retried_batch_is_written_once(CompressionCodec codec)
    {
        var topic = $"mixed-{codec}";
        await fixture.Client.CreateTopicAsync(topic);
        string[][] sent =
        [
            ["a", "late-1 deliver-after=1s", "b"], ["late-2 deliver-after=1s"], ["c"], ["d", "late-3 deliver-after=1s"],
            ["late-4 deliver-after=1s"],
        ];
        var batches = sent.Select((records, i) =>
            fixture.Batch(
                new BatchWriter { Codec = codec, ProducerId = 7, ProducerEpoch = 0, BaseSequence = sent[..i].Sum(before => before.Length) },
                records)).ToArray();

        foreach (var (batch, i) in batches.Concat(batches).Select((batch, i) => (batch, i % sent.Length)))
        {
            var response = await fixture.Client.ProduceBatchAsync(topic, 0, batch);
            Assert.Equal((0, i != 2), (response.ErrorCode, response.BaseOffset == -1));
        }

        var gap = await fixture.Client.ProduceBatchAsync(
            topic, 0, fixture.Batch(new BatchWriter { ProducerId = 7, ProducerEpoch = 0, BaseSequence = 9 }, "never deliver-after=0"));
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, (ErrorCode)gap.ErrorCode);
        fixture.Pass(Second);
        Assert.Equal(["a", "b", "c", "d", "late-1", "late-2", "late-3", "late-4"], await fixture.TextsAsync(topic));
    }

    [Fact]
    public async Task Delay_header_is_found_across_decompression_chunks_and_a_lookalike_is_ignored()
    {
        await fixture.Client.CreateTopicAsync("cut");
        Assert.Equal(0, await fixture.SendAsync("cut", "deliver-at deliver-to=me note=deliver-after"));
        for (var length = (128 * 1024) - 30; length < 128 * 1024; length++)
        {
            var batch = fixture.Batch(new BatchWriter { Codec = CompressionCodec.Gzip }, $"{new string('v', length)} deliver-after=1d");
            Assert.Equal(-1, (await fixture.Client.ProduceBatchAsync("cut", 0, batch)).BaseOffset);
        }
    }

    [Fact]
    public async Task Topic_delay_applies_to_all_records_and_a_header_can_only_extend_it()
    {
        await fixture.Client.CreateTopicAsync("slow", 1, ("delivery.delay.ms", "5s"), ("message.timestamp.type", "LogAppendTime"));
        await fixture.SendAsync("slow", "last deliver-after=6s", "plain", "hasty deliver-after=0");
        fixture.Pass(5 * Second);

        Assert.Equal(["plain", "hasty"], await fixture.AwaitAsync("slow", 2));
        Assert.All(await fixture.Node.ReadAsync("slow"), record => Assert.Equal(fixture.NowMs, record.TimestampMs));
        fixture.Pass(Second);
        Assert.Equal(["plain", "hasty", "last"], await fixture.AwaitAsync("slow", 3));
    }

    [Fact]
    public async Task Cancellation_removes_only_earlier_records_of_its_key_and_is_counted()
    {
        using var meter = new MeterReading(DeliveryNode.Id);
        await fixture.Client.CreateTopicAsync("timeouts");
        await fixture.SendAsync("timeouts", "a:1 deliver-after=1s", "b:1 deliver-after=1s", "c:1 deliver-after=1s", "a:2 deliver-after=2s");
        await fixture.SendAsync(
            "timeouts", "a:- deliver-cancel", "a:3 deliver-after=3s", "c:2 deliver-cancel deliver-after=4s", "d:1 deliver-after=1s",
            "d:- deliver-cancel=yes");
        await Eventually.GetAsync(meter.Read, seen => seen.GetValueOrDefault("delivery.waiting timeouts 0") == 7);
        fixture.Pass(4 * Second);

        Assert.Equal(["b:1", "a:3", "c:2"], await fixture.AwaitAsync("timeouts", 3));
        var seen = await Eventually.GetAsync(meter.Read, seen => !seen.ContainsKey("delivery.waiting timeouts 0"));
        Assert.Equal(
            (9, 3, 4), (seen["produce.records timeouts"], seen["delivery.released timeouts"], seen["delivery.cancelled timeouts"]));
    }

    [Fact]
    public async Task Transactional_delay_starts_at_commit_and_aborted_records_neither_deliver_nor_cancel()
    {
        await fixture.Client.CreateTopicAsync("deals");
        await fixture.SendAsync("deals", "k:plain deliver-after=25s");
        var producer = new TransactionalClient(fixture.Client, "dealer");
        await producer.BeginAsync();
        await SendAsync(0, "aborted deliver-after=1s", "k:- deliver-cancel");
        Assert.Equal(ErrorCode.None, await producer.EndAsync(isCommitted: false));
        await SendAsync(2, "committed deliver-after=10s");

        fixture.Pass(20 * Second);
        Assert.Empty(await fixture.TextsAsync("deals"));
        Assert.Equal(ErrorCode.None, await producer.EndAsync(isCommitted: true));
        await Eventually.TrueAsync(async () => await producer.AddAsync("deals") == ErrorCode.None);    // the partition knows of the commit
        fixture.Pass(9 * Second);
        Assert.Equal(["k:plain"], await fixture.TextsAsync("deals"));
        fixture.Pass(Second);
        Assert.Equal(["k:plain", "committed"], await fixture.TextsAsync("deals"));

        async Task SendAsync(int sequence, params string[] records)
        {
            await Eventually.TrueAsync(async () => await producer.AddAsync("deals") == ErrorCode.None);
            var batch = new BatchWriter
            {
                IsTransactional = true,
                ProducerId = producer.ProducerId,
                ProducerEpoch = producer.Epoch,
                BaseSequence = sequence,
            };
            var request = KafkaRequests.Produce("deals", 0, fixture.Batch(batch, records));
            request.TransactionalId = "dealer";
            Assert.Equal(0, (await fixture.Client.AskAsync<ProduceResponse>(request, 9)).Responses[0].PartitionResponses[0].ErrorCode);
        }
    }

    [Fact]
    public async Task Pending_records_hold_back_retention_and_deletion_until_they_are_released()
    {
        await fixture.Client.CreateTopicAsync("short", 1, ("retention.ms", "60000"), ("segment.ms", "1000"));
        await fixture.SendAsync("short", "old");
        await fixture.DueAsync("short");
        fixture.Pass(2 * Second);
        await fixture.SendAsync("short", "waits deliver-after=1h");
        fixture.Pass(2 * Second);
        await fixture.SendAsync("short", "behind");
        fixture.Pass(TimeSpan.FromMinutes(59));
        await Eventually.GetAsync(() => fixture.Node.ReadAsync("short"), records => records is [{ ValueText: "behind" }]);

        var delete = new DeleteRecordsRequest
        {
            TimeoutMs = 10_000,
            Topics = [new() { Name = "short", Partitions = [new() { PartitionIndex = 0, Offset = -1 }] }],
        };
        var deleted = (await fixture.Client.AskAsync<DeleteRecordsResponse>(delete, 2)).Topics[0].Partitions[0];
        Assert.Equal((0, (await fixture.Node.ReadAsync("short"))[0].Offset - 1), (deleted.ErrorCode, deleted.LowWatermark));

        fixture.Pass(TimeSpan.FromMinutes(1));
        await Eventually.GetAsync(() => fixture.Node.ReadAsync("short"), records => records is [{ ValueText: "waits" }]);
        fixture.Pass(TimeSpan.FromMinutes(2));
        await Eventually.GetAsync(() => fixture.Node.ReadAsync("short"), records => records.Count == 0);
    }

    [Fact]
    public async Task Startup_releases_due_records_without_a_client_request()
    {
        using var meter = new MeterReading(DeliveryNode.Id);
        await fixture.Client.CreateTopicAsync("overnight");
        await fixture.SendAsync("overnight", "before deliver-after=0", "after deliver-after=1h");
        await fixture.AwaitAsync("overnight", 1);
        await fixture.StopAsync();
        fixture.Pass(TimeSpan.FromHours(1));
        await fixture.InitializeAsync();

        await Eventually.GetAsync(meter.Read, seen => seen.GetValueOrDefault("delivery.released overnight") == 1);
        Assert.Equal(["before", "after"], await fixture.TextsAsync("overnight"));
    }

    [Fact]
    public async Task Gateway_delays_records_like_the_Kafka_listener()
    {
        await fixture.Client.CreateTopicAsync("door");

        var produce = new Produce("door", null, "later"u8.ToArray()) { Headers = [new GatewayHeader("deliver-after", "1s"u8.ToArray())] };
        var gateway = fixture.Node.System.ActorSelection(BrokerGateway.Path);

        Assert.Equal(-1, (await gateway.Ask<Produced>(produce, TimeSpan.FromSeconds(30))).Offset);
        Assert.Empty(await fixture.TextsAsync("door"));
        fixture.Pass(Second);
        Assert.Equal(["later"], await fixture.TextsAsync("door"));
    }

    [Theory]
    [InlineData("v deliver-after=soon", "deliver-after='soon': it must be milliseconds")]
    [InlineData("v deliver-after=-5", "deliver-after='-5': it must be")]
    [InlineData("v deliver-after", "deliver-after='': it must be")]
    [InlineData("v deliver-after=9223372036854775807d", "it must be")]
    [InlineData("v deliver-after=9223372036854775807", "may wait 7d at most (delivery.delay.max.ms)")]
    [InlineData("v deliver-after=8d", "may wait 7d at most")]
    [InlineData("v deliver-at=2099-01-01T00:00:00Z", "may wait 7d at most")]
    [InlineData("v deliver-at=2030-01-01T00:00:00", "a time with its zone")]
    [InlineData("v deliver-at=1798200000", "and not seconds")]
    [InlineData("v deliver-cancel", "and no key")]
    public async Task Invalid_delay_rejects_its_batch_with_the_reason(string record, string reason)
    {
        var topic = $"absurd-{Convert.ToHexString(System.Text.Encoding.UTF8.GetBytes(record))}";
        await fixture.Client.CreateTopicAsync(topic);

        var response = await fixture.TrySendAsync(topic, "good", record);

        Assert.Equal((ErrorCode.InvalidRecord, 1), ((ErrorCode)response.ErrorCode, Assert.Single(response.RecordErrors).BatchIndex));
        Assert.Contains(reason, response.ErrorMessage, StringComparison.Ordinal);
        Assert.Empty(await fixture.Node.ReadAsync(topic));
    }
}

[CollectionDefinition(nameof(DeliveryNode))]
public sealed class SharedDeliveryNode : ICollectionFixture<DeliveryNode>;
