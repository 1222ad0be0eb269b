using System.Collections.Concurrent;
using ActorBroker.Client.Tests.Support;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Tests.Support;
using static ActorBroker.Client.Tests.Transactions.TransactionNode;

namespace ActorBroker.Client.Tests.Transactions;

/// <summary>Reading, transforming and writing, exactly once.</summary>
public sealed class TransformTests
{
    [Fact]
    public async Task The_example_of_the_README_runs()
    {
        await using var node = await StartAsync(topics: [("orders", 2), ("invoices", 2)]);
        var client = node.Client;
        using var stop = new CancellationTokenSource();
        var stopping = stop.Token;
        await FillAsync(node, "orders", 20);

        var running = RunAsync();
        await Eventually.TrueAsync(async () => (await node.ReadAsync("invoices")).Length == 20);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Outcome(running));

        async Task RunAsync()
        {
            await using var consumer = client.CreateConsumer<string, string>(new() { GroupId = "billing", CommitMode = CommitMode.Manual });
            consumer.Subscribe("orders");
            await using var producer = client.CreateProducer<string, string>(new() { TransactionalId = "billing-1" });
            await producer.TransformAsync(consumer, order => [new("invoices", order.Key, $"invoice for {order.Value}")], stopping);
        }
    }

    [Fact]
    public async Task Default_consumer_transforms_neither_aborted_records_nor_those_of_an_open_transaction()
    {
        await using var node = await StartAsync(topics: [("in", 1), ("out", 1)]);
        await using var writer = node.Producer(id: "writer");
        await using (await Outcome(writer.BeginTransactionAsync())) await Outcome(writer.SendAsync(new("in", "k", "aborted")));
        await using var plain = node.Client.CreateProducer<string, string>();
        await Outcome(plain.SendAsync(new("in", "k", "kept")));
        await using var open = await Outcome(writer.BeginTransactionAsync());
        var undecided = await Outcome(writer.SendAsync(new("in", "k", "open")));
        await using var consumer = node.Client.CreateConsumer<string, string>(new() { GroupId = "g", CommitMode = CommitMode.Manual });
        TopicPartition input = new("in", 0);

        // The abort's marker is written in the background.
        await Eventually.TrueAsync(async () => (await consumer.EndOffsetsAsync([input]))[input] >= undecided.Offset);
        consumer.Assign(new TopicPartitionStart(input, Start.Earliest) { End = (await consumer.EndOffsetsAsync([input]))[input] });
        await using var producer = node.Producer();
        await Outcome(producer.TransformAsync(consumer, record => [new("out", record.Key, record.Value)]));

        Assert.Equal(["kept"], await Eventually.GetAsync(() => node.ReadAsync("out"), values => values.Contains("kept")));
    }

    [Fact]
    public async Task Open_transaction_of_a_killed_instance_does_not_block_its_successor()
    {
        await using var node = await StartAsync(topics: [("in", 1), ("out", 1)]);
        await FillAsync(node, "in", 3);
        await using var killed = node.Producer(transactionTimeout: TimeSpan.FromMinutes(5));
        await using var open = await Outcome(killed.BeginTransactionAsync());
        await Outcome(open.SendOffsetsAsync("g", new Dictionary<TopicPartition, Offset> { [new TopicPartition("in", 0)] = new Offset(2) }));

        await using var consumer = node.Member();
        consumer.Subscribe("in");
        await using var producer = node.Producer();
        using var stop = new CancellationTokenSource();
        var running = producer.TransformAsync(consumer, record => [new("out", record.Key, record.Value)], stop.Token);
        await Eventually.TrueAsync(async () => (await node.ReadAsync("out")).Length == 3);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Outcome(running));
    }

    [Fact]
    public async Task Each_record_has_one_result_despite_failures_and_rebalances()
    {
        const int Count = 400;
        await using var node = await StartAsync(topics: [("in", 4), ("out", 3)]);
        using var stop = new CancellationTokenSource();
        var failed = new ConcurrentDictionary<string, bool>();
        var first = WorkAsync("worker-1");
        var filling = FillAsync(node, "in", Count);
        var second = WorkAsync("worker-2");
        await Outcome(filling);

        await Eventually.TrueAsync(async () => (await node.ReadAsync("out")).Length >= Count);
        await stop.CancelAsync();
        await Outcome(Task.WhenAll(first, second));

        Assert.Equal(Enumerable.Range(0, Count).Select(i => $"{i}").Order(), (await node.ReadAsync("out")).Order());

        async Task WorkAsync(string id)
        {
            await using var producer = node.Producer(id: id);
            while (!stop.IsCancellationRequested)
            {
                await using var consumer = node.Member();
                consumer.Subscribe("in");
                try
                {
                    await producer.TransformAsync(
                        consumer,
                        record => record.Value.EndsWith("50", StringComparison.Ordinal) && failed.TryAdd(record.Value, true)
                            ? throw new FormatException("not now")
                            : [new("out", record.Key, record.Value)],
                        stop.Token);
                }
                catch (Exception failure) when (failure is FormatException or OperationCanceledException)
                {
                    // The next consumer of the loop reads the uncommitted records again.
                }
            }
        }
    }

    /// <summary>The backlog takes longer than one transaction timeout.</summary>
    [Fact]
    public async Task A_slow_function_gets_through_a_backlog_in_transactions_that_end_in_time()
    {
        const int Count = 60;
        var clock = new ManualWallClock();
        await using var node = await StartOnAsync(clock, isOld: false, ("in", 1), ("out", 1));
        await FillAsync(node, "in", Count);
        await using var consumer = node.Member();
        consumer.Subscribe("in");
        var timeout = TimeSpan.FromSeconds(2);
        await using var producer = node.Producer(timeout);
        using var stop = new CancellationTokenSource();
        var perRecord = TimeSpan.FromMilliseconds(50);    // all records together exceed the timeout
        var running = producer.TransformAsync(
            consumer,
            async (records, ct) =>
            {
                Assert.InRange(perRecord * records.Count, TimeSpan.Zero, timeout);
                clock.Advance(perRecord * records.Count);
                var startedAt = TimeProvider.System.GetTimestamp();
                await Eventually.TrueAsync(
                    () => ct.IsCancellationRequested || TimeProvider.System.GetElapsedTime(startedAt) >= perRecord * records.Count);
                return records.Select(record => new ProducerRecord<string, string>("out", record.Key, record.Value));
            },
            stop.Token);
        await Eventually.TrueAsync(async () => running.IsCompleted || (await node.ReadAsync("out")).Length == Count);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Outcome(running));
    }

    [Fact]
    public async Task Null_result_fails_with_the_location_of_the_record()
    {
        await using var node = await StartAsync(topics: [("in", 1)]);
        await FillAsync(node, "in", 1);
        await using var consumer = node.Member();
        consumer.Subscribe("in");
        await using var producer = node.Producer();
        var wrong = await Assert.ThrowsAsync<InvalidOperationException>(() => Outcome(producer.TransformAsync(consumer, _ => null!)));
        Assert.Contains("null for in-0 at offset 0", wrong.Message, StringComparison.Ordinal);
    }

    /// <summary>The input is written one record at a time, so the consumer buffers many small batches. The transform function must still
    /// get them together.</summary>
    [Fact]
    public async Task Buffered_records_of_all_partitions_form_one_batch()
    {
        const int Count = 200;
        await using var node = await StartAsync(topics: [("in", 4), ("out", 1)]);
        await FillAsync(node, "in", 1);
        await using var consumer = node.Member();
        consumer.Subscribe("in");
        await using var producer = node.Producer();
        using var stop = new CancellationTokenSource();
        var (started, mayContinue) = (new TaskCompletionSource(), new TaskCompletionSource());
        var calls = new ConcurrentQueue<int[]>();
        var running = producer.TransformAsync(
            consumer,
            async (records, _) =>
            {
                calls.Enqueue([.. records.Select(record => record.Partition).Distinct()]);
                started.TrySetResult();
                await mayContinue.Task;
                return records.Select(record => new ProducerRecord<string, string>("out", record.Key, record.Value));
            },
            stop.Token);
        await Outcome(started.Task);
        await FillAsync(node, "in", Count);
        mayContinue.SetResult();
        await Eventually.TrueAsync(async () => (await node.ReadAsync("out")).Length == Count + 1);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Outcome(running));

        Assert.InRange(calls.Count, 2, Count / 4);
        Assert.Contains(calls, partitions => partitions.Length > 1);
    }

    [Fact]
    public async Task Unreadable_record_fails_after_the_earlier_ones_are_committed_and_blocks_no_other_partition()
    {
        await using var node = await StartAsync(topics: [("in", 2), ("out", 1)]);
        await using (var filler = node.Client.CreateProducer<string, string>())
        {
            foreach (var (partition, value) in ((int, string)[])[(0, "1"), (0, "2"), (0, "three"), (0, "4"), (1, "5"), (1, "6")])
            {
                await filler.SendAsync(new("in", "", value) { Partition = partition });
            }
        }

        await using var consumer = node.Client.CreateConsumer(
            new ConsumerOptions<string, int>
            {
                GroupId = "g",
                CommitMode = CommitMode.Manual,
                ValueDeserializer = Deserializers.Json<int>(),
            });
        consumer.Assign(new TopicPartition("in", 0), new TopicPartition("in", 1));
        await using var producer = node.Producer();
        var wrong = await Assert.ThrowsAsync<RecordFormatException>(() => Outcome(RunAsync()));
        Assert.Contains("in-0, offset 2", wrong.Message, StringComparison.Ordinal);
        Assert.Equal(2, await node.CommittedOffsetAsync("in"));
        Assert.Equal(["1", "2"], (await node.ReadAsync("out")).Where(value => value is "1" or "2"));

        await Outcome(consumer.SeekAsync(new TopicPartition("in", 0), new Offset(3)));
        using var stop = new CancellationTokenSource();
        var running = RunAsync(stop.Token);
        await Eventually.TrueAsync(async () => (await node.ReadAsync("out")).Order().SequenceEqual(["1", "2", "4", "5", "6"]));
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Outcome(running));

        Task RunAsync(CancellationToken ct = default) =>
            producer.TransformAsync(consumer, record => [new("out", record.Key, $"{record.Value}")], ct);
    }

    private static async Task FillAsync(TransactionNode node, string topic, int count)
    {
        await using var producer = node.Client.CreateProducer<string, string>();
        for (var i = 0; i < count; i++)
        {
            await producer.SendAsync(new(topic, $"{i}", $"{i}"));
        }
    }
}
