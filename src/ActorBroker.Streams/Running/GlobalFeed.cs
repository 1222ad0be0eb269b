using ActorBroker.Client;
using ActorBroker.Messages;
using ActorBroker.Streams.State;
using ActorBroker.Streams.Tasks;

namespace ActorBroker.Streams.Running;

/// <summary>Loads a topology's global tables before processing starts, and then keeps them up to date.</summary>
/// <remarks>The worker's loop owns the tables and applies the updates. Every instance reads all records, so each one produces a dead letter
/// for an invalid record.</remarks>
internal sealed class GlobalFeed(BrokerClient client, Topology topology, TimeProvider clock) : IAsyncDisposable
{
    private const string Recreated = "its topic was deleted and created again";

    private static readonly TimeSpan TopicCheckInterval = TimeSpan.FromSeconds(2);

    private readonly Dictionary<string, (StoreNode Node, StateStore Store)> _stores =
        topology.Globals.ToDictionary(
            node => node.Topic, node => (node, new StateStore(node.Name, new MemoryTable(isOrdered: false), isOrdered: false)));

    private readonly CancellationTokenSource _end = new();
    private Producer<byte[], byte[]>? _deadLetters;
    private Task _following = Task.CompletedTask;
    private Task _watching = Task.CompletedTask;

    /// <summary>The store in which tasks look up keys.</summary>
    public StateStore Store(StoreNode node) => _stores[node.Topic].Store;

    /// <summary>Fails when a table no longer follows its topic. After a retriable error, a new feed loads the tables again.</summary>
    /// <remarks>Call it after <see cref="BeginAsync"/>.</remarks>
    public Task WaitForFailureAsync() => Task.WhenAny(_following, _watching).Unwrap();

    /// <summary>Loads the topics up to their current end offsets, and starts following them.</summary>
    /// <param name="apply">Runs an action on the worker's loop.</param>
    public async Task BeginAsync(Func<Func<Task>, Task> apply, CancellationToken ct)
    {
        if (_stores.Count == 0)
        {
            return;
        }

        var topics = await client.Admin.DescribeTopicsAsync([.. _stores.Keys], ct: ct).ConfigureAwait(false);
        TopicPartition[] partitions =
            [.. topics.SelectMany(topic => topic.Partitions, (topic, partition) => new TopicPartition(topic.Name, partition.Number))];
        var ends = await client.Admin.OffsetsAsync(
            partitions, OffsetSpec.ConfirmedLatest with { IsolationLevel = IsolationLevel.ReadCommitted }, ct: ct).ConfigureAwait(false);
        var present = partitions.Select(partition => new TopicPartitionStart(partition, Start.Earliest) { End = ends[partition].Offset });
        var orders = topics.Where(topic => topic.Partitions.Length > 1).ToDictionary(topic => topic.Name, _ => new CrossPartitionOrder());
        await foreach (var record in BoundedReader.ReadAsync(client, [.. present], ct).ConfigureAwait(false))
        {
            if (!orders.TryGetValue(record.Topic, out var order) || order.TryAdvance(InputRecords.Of(record)))
            {
                await ApplyAsync(record).ConfigureAwait(false);
            }
        }

        _watching = WatchTopicsAsync(topics);
        _following = FollowAsync(
            [.. partitions.Select(partition => new TopicPartitionStart(partition, Start.At(ends[partition].Offset)))], apply);
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(_following, _watching).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_deadLetters is not null)
        {
            await _deadLetters.DisposeAsync().ConfigureAwait(false);
        }

        _end.Dispose();
    }

    private static BrokerException NeedsReload(string? topic, string cause) =>
        new(SessionError.None, isRetriable: true, $"global table '{topic}' must be loaded again, because {cause}");

    private async Task FollowAsync(TopicPartitionStart[] from, Func<Func<Task>, Task> apply)
    {
        await using var consumer = client.CreateConsumer(new ConsumerOptions<byte[], byte[]>
        {
            IsolationLevel = IsolationLevel.ReadCommitted,
            OffsetReset = OffsetReset.Error,
            IsTraced = false,
        });
        consumer.Assign(from);
        try
        {
            await foreach (var record in consumer.WithCancellation(_end.Token).ConfigureAwait(false))
            {
                await apply(() => ApplyAsync(record)).WaitAsync(_end.Token).ConfigureAwait(false);
            }
        }
        catch (OffsetOutOfRangeException gone)
        {
            var cause = gone.Offset is { } offset ? $"offset {offset} is no longer in {gone.Partition}" : Recreated;
            throw NeedsReload(gone.Partition?.Topic, cause);
        }
    }

    /// <summary>A consumer with assigned partitions notices no new partition, and a recreated topic only once it has been served
    /// from the old one.</summary>
    private async Task WatchTopicsAsync(IReadOnlyList<TopicDescription> loaded)
    {
        while (true)
        {
            await Task.Delay(TopicCheckInterval, clock, _end.Token).ConfigureAwait(false);
            foreach (var topic in loaded)
            {
                if (await FindChangeAsync(topic).ConfigureAwait(false) is { } change)
                {
                    throw NeedsReload(topic.Name, change);
                }
            }
        }
    }

    private async Task<string?> FindChangeAsync(TopicDescription loaded)
    {
        try
        {
            var current = (await client.Admin.DescribeTopicsAsync([loaded.Name], ct: _end.Token).ConfigureAwait(false))[0];
            return current.Id != loaded.Id ? Recreated
                : current.Partitions.Length > loaded.Partitions.Length ? $"its topic now has {current.Partitions.Length} partitions"
                : null;
        }
        catch (BrokerException)
        {
            return null;    // the consumer reports a deleted or forbidden topic, and waits for brokers that are down
        }
    }

    /// <summary>Puts a record into its table.</summary>
    /// <returns>The dead letter for an invalid record; otherwise null.</returns>
    /// <exception cref="StreamException">The record is invalid, and the topology has no dead-letter topic.</exception>
    public static OutputRecord? Load(Topology topology, StoreNode node, StateStore store, in InputRecord record, DateTimeOffset now)
    {
        if (record.Key is null)
        {
            TopologyMeter.CountSkipped(topology, $"global table {node.Name}", SkipReason.NullKey);
            return null;
        }

        if (node.Load(store, record.Key, record.Value, record.TimestampMs))
        {
            store.Commit(null);
            return null;
        }

        var what = $"global table {node.Name}";
        var cause = new RecordFormatException("its value is not of the table's type");
        return topology.DeadLetterTopic is { } topic
            ? new OutputRecord(
                topic, record.Key, record.Value, record.TimestampMs,
                DeadLetter.HeadersFor(record.Headers, $"{what}: {cause.Message}", $"{record.From}@{record.Offset}", now))
            : throw new StreamException(what, record.From, record.Offset, cause);
    }

    private Task ApplyAsync(ConsumeResult<byte[], byte[]> record)
    {
        var (node, store) = _stores[record.Topic];
        var arrived = InputRecords.Of(record);
        return Load(topology, node, store, arrived, clock.GetUtcNow()) is { } deadLetter
            ? (_deadLetters ??= client.CreateProducer(new ProducerOptions<byte[], byte[]> { IsTraced = false }))
                .SendAsync(new(deadLetter.Topic, deadLetter.Key, deadLetter.Value) { Headers = deadLetter.Headers }, _end.Token)
            : Task.CompletedTask;
    }
}
