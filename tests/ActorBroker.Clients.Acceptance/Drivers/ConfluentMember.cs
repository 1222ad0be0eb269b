using System.Collections.Concurrent;
using ActorBroker.Clients.Acceptance.Records;
using Confluent.Kafka;

namespace ActorBroker.Clients.Acceptance.Drivers;

/// <summary>A group member that reads until it is disposed, and commits its offsets when partitions are revoked.</summary>
internal sealed class ConfluentMember : IAsyncDisposable
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(50);
    private readonly CancellationTokenSource _end = new();
    private readonly ConcurrentDictionary<TopicPartition, bool> _assigned = new();
    private readonly IConsumer<byte[]?, byte[]?> _consumer;
    private readonly Task _reading;
    private int _lost;

    /// <param name="topic">A name, or a pattern that begins with ^.</param>
    /// <param name="classic">The assignment strategy of the classic protocol, or null for the consumer protocol.</param>
    /// <param name="instance">The instance ID of a static member, or null.</param>
    public ConfluentMember(string broker, string group, string topic, PartitionAssignmentStrategy? classic = null, string? instance = null)
        : this(new Dictionary<string, string> { ["bootstrap.servers"] = broker }, group, topic, classic, instance)
    {
    }

    /// <param name="settings">The bootstrap and authentication settings, which the member now owns.</param>
    public ConfluentMember(
        Dictionary<string, string> settings, string group, string topic, PartitionAssignmentStrategy? classic = null,
        string? instance = null)
    {
        var config = new ConsumerConfig(settings)
        {
            GroupId = group,
            GroupProtocol = classic is null ? GroupProtocol.Consumer : GroupProtocol.Classic,
            PartitionAssignmentStrategy = classic,
            HeartbeatIntervalMs = classic is null ? null : 500,    // each step of a rebalance waits for a heartbeat
            GroupInstanceId = instance,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            TopicMetadataRefreshIntervalMs = 500,
        };
        _consumer = new ConsumerBuilder<byte[]?, byte[]?>(config)
            .SetLogHandler((_, _) => { })
            .SetPartitionsAssignedHandler((_, partitions) => partitions.ForEach(partition => _assigned[partition] = true))
            .SetPartitionsRevokedHandler((_, partitions) => partitions.ForEach(partition => Lose(partition.TopicPartition)))
            .SetPartitionsLostHandler((_, partitions) => partitions.ForEach(partition => Lose(partition.TopicPartition)))
            .Build();
        _consumer.Subscribe(topic);
        _reading = Task.Factory.StartNew(Read, TaskCreationOptions.LongRunning);
    }

    public ConcurrentQueue<KafkaRecord> Records { get; } = new();

    public int Assigned => _assigned.Count;

    /// <summary>The number of partitions revoked so far.</summary>
    public int Lost => Volatile.Read(ref _lost);

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _reading;
        _consumer.Dispose();
        _end.Dispose();
    }

    private void Read()
    {
        while (!_end.IsCancellationRequested)
        {
            try
            {
                if (_consumer.Consume(Poll) is { Message: not null } read)
                {
                    Records.Enqueue(
                        new KafkaRecord(
                            read.Topic, read.Partition.Value, read.Offset.Value, read.Message.Timestamp.UnixTimestampMs, read.Message.Key,
                            read.Message.Value, []));
                }
            }
            catch (ConsumeException e) when (!e.Error.IsFatal)
            {
                // The topic does not exist yet, or a node is down. The consumer recovers by itself.
            }
        }

        _consumer.Close();
    }

    private void Lose(TopicPartition partition)
    {
        _assigned.TryRemove(partition, out _);
        Interlocked.Increment(ref _lost);
    }
}
