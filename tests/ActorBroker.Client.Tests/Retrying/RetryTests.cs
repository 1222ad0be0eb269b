using System.Text;
using ActorBroker.Kafka;
using ActorBroker.Log;
using ActorBroker.Tests.Support;
using Akka.Actor;

namespace ActorBroker.Client.Tests.Retrying;

[Collection(nameof(RetryNode))]
public sealed class RetryTests(RetryNode node)
{
    [Fact]
    public async Task Record_is_retried_after_each_delay_then_dead_lettered_and_can_be_replayed()
    {
        await node.WriteAsync("billing", ["a1", "a2"], partitions: 1);
        await using var consumer = Subscribed("billing", RetrySettings.After("1ms,2ms,3ms"));
        await using var records = Records(consumer);
        List<string> seen = [];
        long written = 0;
        while (seen.Count < 5 && await records.MoveNextAsync())
        {
            var record = records.Current;
            seen.Add($"{record.Value}/{record.Retries} from {record.Origin}");
            written = seen.Count == 1 ? record.TimestampMs : written;
            if (record.Value == "a1") record.Nack(new InvalidDataException($"no stock {record.Retries}"));
        }

        await consumer.CommitAsync();

        Assert.Equal(
            ["a1/0 from billing-0@0", "a1/1 from billing-0@0", "a1/2 from billing-0@0", "a1/3 from billing-0@0", "a2/0 from billing-0@1"],
            seen.Order());
        var letter = Assert.Single(await node.DeadLettersAsync("billing", 1));
        Assert.Equal(
            ("no stock 3", "System.IO.InvalidDataException: no stock 3", "billing", 4),
            (letter.Reason, letter.Exception, letter.Group, letter.Attempts));
        Assert.Equal(
            (new RecordOrigin(new("billing", 0), Offset.Zero), written, "trace"),
            (letter.Source, letter.TimestampMs, Assert.Single(letter.Headers).Key));

        await node.Client.Admin.ReplayDeadLetterAsync(letter with { Value = "a1 mended"u8.ToArray() });

        Assert.True(await records.MoveNextAsync());
        Assert.Equal(
            ("a1 mended", "billing.retry", "billing"), (records.Current.Value, records.Current.Topic, records.Current.Origin.Topic));
        Assert.Equal(2, (await node.Node.ReadAsync("billing")).Count);
    }

    [Fact]
    public async Task Commit_never_passes_a_record_whose_retry_is_not_stored()
    {
        await node.WriteAsync("held", ["a1", "a2"]);
        await using var consumer = Subscribed("held", RetrySettings.After("1h"));
        await using var records = Records(consumer);
        Assert.True(await records.MoveNextAsync());
        var first = records.Current;
        first.Nack("later");

        using (node.Node.Faults.Refuse(ApiKey.Produce, ErrorCode.InvalidRecord, topic: "held.retry"))
        {
            await Assert.ThrowsAsync<ProduceException>(async () => await records.MoveNextAsync());
            await Assert.ThrowsAsync<ProduceException>(consumer.CommitAsync);
            await Assert.ThrowsAsync<ProduceException>(() => consumer.CommitAsync([new(first.TopicPartition, first.Offset + 1)]));
            Assert.Equal(Offset.Zero, consumer.Position(first.TopicPartition));
        }

        Assert.True(await records.MoveNextAsync());
        var second = records.Current;
        await consumer.CommitAsync();
        Assert.Equal(("a2", 2), (second.Value, await node.CommittedOffsetAsync("held")));
        Assert.Contains(
            "counts as processed", Assert.Throws<InvalidOperationException>(() => second.Nack()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Unreadable_and_rejected_records_are_dead_lettered_at_once()
    {
        await node.WriteAsync("poison", ["{no json", "7"]);
        await using var consumer = node.Client.CreateConsumer<string, int>(new()
        {
            GroupId = "poison",
            Retry = RetrySettings.After("1h"),
            ValueDeserializer = Deserializers.Json<int>(),
        });
        consumer.Subscribe("poison");
        await using var records = Records(consumer);

        Assert.True(await records.MoveNextAsync());
        records.Current.Reject($"{records.Current.Value} is odd");
        await consumer.CommitAsync();

        var letters = await node.DeadLettersAsync("poison", 2);
        Assert.Equal(["{no json", "7"], letters.Select(letter => Encoding.UTF8.GetString(letter.Value!)));
        Assert.StartsWith("the value cannot be read", letters[0].Reason, StringComparison.Ordinal);
        Assert.Equal(("7 is odd", 1), (letters[1].Reason, letters[1].Attempts));
    }

    [Fact]
    public async Task Consumer_that_starts_at_latest_still_gets_earlier_retries()
    {
        await node.Client.Admin.SetRetriesAsync("late", RetrySettings.After("1ms"));
        await node.WriteAsync("late", ["a1"]);
        await node.WriteAsync("late.retry", ["b1"]);
        await Eventually.TrueAsync(async () => (await node.Node.ReadAsync("late.retry")).Count > 0);
        await using var consumer = node.Client.CreateConsumer<string, string>(
            new() { GroupId = "late", Retry = RetrySettings.OfGroup, OffsetReset = OffsetReset.Latest });
        consumer.Subscribe("late");
        await using var records = Records(consumer);

        Assert.True(await records.MoveNextAsync());
        Assert.Equal(("b1", 1), (records.Current.Value, records.Current.Retries));
    }

    [Fact]
    public async Task Retry_topics_fit_the_source_topics_and_new_settings_replace_old_ones()
    {
        var admin = node.Client.Admin;
        await admin.CreateTopicAsync(
            new NewTopic(
                "large", 3, Configs: new Dictionary<string, string> { ["max.message.bytes"] = "2000000", ["retention.ms"] = "-1" }));
        var other = RetrySettings.After("1s,90s") with { Attempts = 9, Backoff = 1.5 };

        await admin.SetRetriesAsync("large", RetrySettings.After("5m"), ["large"]);
        await admin.SetRetriesAsync("large", other);

        Assert.Equal(other, (await admin.FindRetriesAsync("large"))!.Settings);
        Assert.Equal(3, (await admin.FindTopicAsync("large.retry"))!.Partitions.Length);
        foreach (var configs in (await admin.DescribeConfigsAsync(["large.retry", "large.dead-letters"])).Values)
        {
            Assert.Equal(
                ["2065536", "-1"],
                configs.Where(entry => entry.Name is "max.message.bytes" or "retention.ms").Select(entry => entry.Value));
        }

        Assert.Equal(
            [1, 90, 135, 200], Enumerable.Range(1, 4).Select(retry => other.DelayOf(retry, TimeSpan.FromSeconds(200)).TotalSeconds));
    }

    [Theory]
    [InlineData("none", null, "has no retries: set them")]
    [InlineData("absurd", "400d", "retries of group absurd (400d, 1 attempt)")]
    public async Task Retries_that_a_group_cannot_have_end_the_enumeration_with_the_reason(string name, string? delays, string words)
    {
        await using var consumer = Subscribed(name, delays is null ? RetrySettings.OfGroup : RetrySettings.After(delays));
        await using var records = Records(consumer);

        Assert.Contains(
            words, (await Assert.ThrowsAsync<GroupException>(async () => await records.MoveNextAsync())).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Actor_requests_a_retry_with_Nack()
    {
        await node.WriteAsync("actor", ["a1"]);
        var inbox = Inbox.Create(node.System);
        var consumer = node.System.ActorOf(ConsumerActor.Props(node.Client, new ConsumerActorOptions<string, string>
        {
            Target = inbox.Receiver.Path,
            Topics = ["actor"],
            CommitInterval = TimeSpan.FromMilliseconds(20),
            Consumer = new() { GroupId = "actor", Retry = RetrySettings.After("1ms") },
        }));

        foreach (var retries in new[] { 0, 1 })
        {
            var delivered = Assert.IsType<Delivered<string, string>>(await inbox.ReceiveAsync(RetryNode.TimeLimit));
            Assert.Equal(retries, delivered.Record.Retries);
            consumer.Tell(new Nack(delivered.DeliveryId, "no stock"));
        }

        Assert.Equal("no stock", Assert.Single(await node.DeadLettersAsync("actor", 1)).Reason);
        await node.UntilCommittedAsync("actor", 1);
        await consumer.GracefulStop(RetryNode.TimeLimit);
    }

    [Fact]
    public async Task A_producer_delays_cancels_and_reschedules()
    {
        await node.WriteAsync("timers", []);
        await using var producer = node.Client.CreateProducer<string, string>();

        ProducerRecord<string, string> timeout = new("timers", "a", "first");
        Assert.Equal(Offset.None, (await producer.SendAsync(timeout.DeliverAfter(TimeSpan.FromHours(1)))).Offset);
        await producer.CancelDelayedAsync("timers", "a");
        await producer.SendAsync((timeout with { Value = "second" }).RescheduleAt(DateTimeOffset.UnixEpoch));

        await using var consumer = Subscribed("timers", null);
        await using var records = Records(consumer);
        Assert.True(await records.MoveNextAsync());
        Assert.Equal("second", records.Current.Value);
        Assert.Equal(
            ["deliver-after=1500", "deliver-cancel=true"],
            timeout.DeliverAfter(TimeSpan.Zero).RescheduleAfter(TimeSpan.FromSeconds(1.5)).Headers!.Select(
                header => $"{header.Key}={Encoding.UTF8.GetString(header.Value!)}"));
        Assert.Contains(
            "set Retry", Assert.Throws<InvalidOperationException>(() => records.Current.Nack()).Message, StringComparison.Ordinal);
    }

    private static IAsyncEnumerator<ConsumeResult<string, T>> Records<T>(Consumer<string, T> consumer) =>
        consumer.GetAsyncEnumerator(new CancellationTokenSource(RetryNode.TimeLimit).Token);

    private Consumer<string, string> Subscribed(string name, RetrySettings? retry)
    {
        var consumer = node.Client.CreateConsumer<string, string>(new() { GroupId = name, Retry = retry });
        consumer.Subscribe(name);
        return consumer;
    }
}
