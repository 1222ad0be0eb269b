using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Simulation.World;

namespace ActorBroker.Simulation.Workload;

/// <summary>Idempotent producers write to three partitions, and consumers read them from leaders and followers. No acknowledged record may
/// be lost, moved, duplicated or reordered.</summary>
internal sealed class OrderedEvents(VirtualWorld world, BrokerClient client, int nodeCount)
{
    private const string Topic = "events";
    private const int Partitions = 3, Writers = 3, Readers = 2, OpenSendsMax = 20;
    private static readonly TimeSpan SendPauseMax = TimeSpan.FromMilliseconds(100), ReplayPauseMax = TimeSpan.FromSeconds(15);

    private readonly History _history = new();
    private readonly List<string> _problems = [];
    private readonly List<Task> _writing = [];
    private RackAwareReader _rackAwareReader = null!;
    private bool _isEnding;

    /// <param name="isChanged">Whether an operator makes <see cref="Changes"/> meanwhile.</param>
    public async Task StartAsync(NodeRequests calls, int replicas, TimeSpan timeout, bool isChanged)
    {
        var topic = await client.Admin.EnsureTopicAsync(new NewTopic(Topic, Partitions, replicas));
        for (var reader = 0; reader < Readers; reader++)
        {
            _ = FollowAsync();
        }

        _rackAwareReader = new RackAwareReader(world, calls, nodeCount, Topic, Partitions, _history.NewReader());
        _rackAwareReader.Start();
        _writing.AddRange(Enumerable.Range(0, Writers).Select(writer => WriteAsync(writer, timeout)));
        _writing.Add(isChanged ? new Changes(world, client, topic, nodeCount, _history).RunAsync(() => _isEnding) : Task.CompletedTask);
    }

    /// <summary>Starts readers during the faults. They begin in the object store, and must cross over to the local log.</summary>
    public async Task ReplayAsync()
    {
        for (var reader = 0; reader < Readers; reader++)
        {
            await world.Pause(world.UpTo(ReplayPauseMax));
            _ = FollowAsync();
        }
    }

    /// <summary>Stops writing, waits for the consumers, and returns the violations.</summary>
    public async Task<IEnumerable<string>> ProblemsAsync()
    {
        _isEnding = true;
        await Task.WhenAll(_writing);
        var ends = await EndsAsync();
        var stored = ends.Select(_ => new SortedList<long, Item>()).ToArray();
        await using var reader = client.CreateConsumer<string, string>();
        await ReadAsync(reader, ends, (partition, offset, item) => stored[partition].Add(offset, item));
        while (!_history.HaveAllRead(stored) && _problems.Count == 0 && !_history.Problems(stored).Any())
        {
            await world.Pause(SendPauseMax);
        }

        return _problems.Concat(_history.Problems(stored)).Append(_rackAwareReader.Problem).OfType<string>();
    }

    private async Task FollowAsync()
    {
        try
        {
            // As Kafka's Java consumer does by default, so that both limits of a fetch are tested.
            var options = new ConsumerOptions<string, string> { IsolationLevel = IsolationLevel.ReadUncommitted };
            await ReadAsync(client.CreateConsumer(options), null, _history.NewReader());
        }
        catch (BrokerException failure)
        {
            _problems.Add($"a consumer was told: {failure.Message}");
        }
    }

    private async Task WriteAsync(int writer, TimeSpan timeout)
    {
        await using var producer = client.CreateProducer(new ProducerOptions<string, string> { DeliveryTimeout = timeout });
        using var room = new SemaphoreSlim(OpenSendsMax);
        var open = new List<Task>();
        for (var number = 0; !_isEnding; number++)
        {
            await room.WaitAsync();
            open.RemoveAll(send => send.IsCompleted);
            open.Add(SendAsync(producer, world.Random.Next(Partitions), new Item(writer, number), room));
            if (world.Random.Next(4) == 0)
            {
                await world.Think(SendPauseMax);
            }
        }

        await Task.WhenAll(open);
    }

    private async Task SendAsync(Producer<string, string> producer, int partition, Item item, SemaphoreSlim room)
    {
        _history.Sent(partition, item);
        try
        {
            var written = await producer.SendAsync(RecordOf(partition, item));
            _history.SendAcknowledged(partition, item, written.Offset.Value);
        }
        catch (BrokerException)
        {
            _history.SendFailed();
        }

        room.Release();
    }

    private static ProducerRecord<string, string> RecordOf(int partition, Item item) =>
        new(Topic, null, item.ToString()) { Partition = partition };

    /// <summary>Finds the end of each partition by writing one more record.</summary>
    private async Task<long[]> EndsAsync()
    {
        await using var producer = client.CreateProducer<string, string>();
        var ends = new long[Partitions];
        for (var partition = 0; partition < Partitions; partition++)
        {
            var item = new Item(Writers, partition);
            _history.Sent(partition, item);
            var written = await producer.SendAsync(RecordOf(partition, item));
            ends[partition] = written.Offset.Value + 1;
        }

        return ends;
    }

    /// <param name="ends">Null reads forever.</param>
    private static async Task ReadAsync(Consumer<string, string> consumer, long[]? ends, Action<int, long, Item> take)
    {
        consumer.Assign(
            Enumerable.Range(0, Partitions)
                .Select(partition => new TopicPartitionStart(new TopicPartition(Topic, partition), Start.Earliest)
                {
                    End = ends is null ? null : new Offset(ends[partition]),
                }));
        await foreach (var record in consumer)
        {
            take(record.Partition, record.Offset.Value, Item.Parse(record.Value));
        }
    }
}
