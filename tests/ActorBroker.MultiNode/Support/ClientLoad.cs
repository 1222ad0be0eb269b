using System.Diagnostics;
using Confluent.Kafka;
using Xunit.Abstractions;

namespace ActorBroker.MultiNode.Support;

/// <summary>A librdkafka application: an idempotent producer writes numbered records to all partitions of a topic, and a consumer reads
/// them. Each partition must hold 0, 1, 2, … exactly once.</summary>
internal sealed class ClientLoad : IAsyncDisposable
{
    private static readonly TimeSpan SendInterval = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100);

    private readonly string _topic;
    private readonly IProducer<Null, long> _producer;
    private readonly IConsumer<Ignore, long> _consumer;
    private readonly CancellationTokenSource _stop = new();
    private readonly CancellationTokenSource _stopReading = new();
    private readonly PartitionTraffic[] _partitions;
    private readonly Task _producing;
    private readonly Task _consuming;
    private long _sent;

    private ClientLoad(Cluster cluster, string topic, int partitions)
    {
        _topic = topic;
        _partitions = [.. Enumerable.Range(0, partitions).Select(partition => new PartitionTraffic(partition))];
        var nodes = string.Join(',', cluster.Nodes.Select(node => $"127.0.0.1:{node.KafkaPort}"));
        _producer = new ProducerBuilder<Null, long>(
            new ProducerConfig { BootstrapServers = nodes, EnableIdempotence = true, ReconnectBackoffMaxMs = 500 })
            .SetLogHandler(Drop).Build();
        _consumer = new ConsumerBuilder<Ignore, long>(
            new ConsumerConfig
            {
                BootstrapServers = nodes,
                GroupId = "unused",
                AutoOffsetReset = AutoOffsetReset.Error,
                EnableAutoCommit = false,
                ReconnectBackoffMaxMs = 500,
            })
            .SetLogHandler(Drop).Build();
        _consumer.Assign(_partitions.Select(traffic => new TopicPartitionOffset(topic, traffic.Partition, Offset.Beginning)));
        _producing = Task.Run(ProduceAsync);
        _consuming = Task.Factory.StartNew(Consume, TaskCreationOptions.LongRunning);

        static void Drop(object client, LogMessage message)
        {
            // Expected while nodes fail.
        }
    }

    /// <summary>The longest time between two acknowledgements in any partition, since <see cref="ForgetGaps"/>.</summary>
    public TimeSpan LongestGap => _partitions.Max(traffic => traffic.LongestGap);

    /// <param name="partitions">The topic's partition count. No other producer may write to it.</param>
    public static ClientLoad Start(Cluster cluster, string topic, int partitions) => new(cluster, topic, partitions);

    public override string ToString() =>
        string.Join(
            ", ", _partitions.Select(
                traffic => $"{_topic}-{traffic.Partition}: {_sent} sent, {traffic.Acknowledged} acknowledged, {traffic.Read} read"))
                + (_consuming.Exception is { } failure ? $"; {failure.Message}" : "");

    /// <summary>Resets the gap measurement.</summary>
    public void ForgetGaps() => Array.ForEach(_partitions, traffic => traffic.LongestGap = TimeSpan.Zero);

    /// <summary>Waits until the consumer has read every record sent so far.</summary>
    /// <returns>False on a timeout.</returns>
    public Task<bool> ReadAsync() => AwaitSentAsync(traffic => traffic.Read);

    /// <summary>Waits until a count of every partition has reached the number of records sent so far.</summary>
    private async Task<bool> AwaitSentAsync(Func<PartitionTraffic, int> count)
    {
        var sent = Volatile.Read(ref _sent);
        var startedAt = Stopwatch.GetTimestamp();
        using var timer = new PeriodicTimer(Poll);
        while (_partitions.Any(traffic => count(traffic) < sent) && Stopwatch.GetElapsedTime(startedAt) < Cluster.TimeLimit
            && !_consuming.IsCompleted)
        {
            await timer.WaitForNextTickAsync();
        }

        return _partitions.All(traffic => count(traffic) >= sent);
    }

    /// <summary>Stops the producer once all records are acknowledged, and the consumer once it has read them. Asserts that each record was
    /// read once, in order, at its acknowledged offset.</summary>
    public async Task VerifyAsync(ITestOutputHelper output)
    {
        await _stop.CancelAsync();
        await _producing;

        // Flush would deliver outstanding reports on this thread, beside the producer's own, and so record them out of order.
        await AwaitSentAsync(traffic => traffic.Acknowledged);
        Assert.Equal(0, _producer.Flush(Cluster.TimeLimit));
        await ReadAsync();
        await _stopReading.CancelAsync();
        await _consuming;
        foreach (var traffic in _partitions)
        {
            output.WriteLine($"{_topic}-{traffic.Partition}, librdkafka: {_sent} sent, {traffic.Read} read");
            traffic.Verify(_sent);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _stopReading.CancelAsync();

        // VerifyAsync reports failures. librdkafka can deadlock when a node shuts down, which must not hang the other specs.
        await Task.WhenAny(Task.WhenAll(_producing, _consuming)).WaitAsync(TimeSpan.FromMinutes(1));
        _consumer.Dispose();
        _producer.Dispose();
        _stop.Dispose();
        _stopReading.Dispose();
    }

    private async Task ProduceAsync()
    {
        using var timer = new PeriodicTimer(SendInterval);
        while (!_stop.IsCancellationRequested)
        {
            foreach (var traffic in _partitions)
            {
                _producer.Produce(
                    new TopicPartition(_topic, traffic.Partition), new Message<Null, long> { Value = _sent }, traffic.OnDelivered);
            }

            _sent++;
            await timer.WaitForNextTickAsync(CancellationToken.None);
        }
    }

    private void Consume()
    {
        while (!_stopReading.IsCancellationRequested)
        {
            if (_consumer.Consume(Poll) is { Message: not null } record)
            {
                _partitions[record.Partition.Value].OnRead(record);
            }
        }
    }

    /// <summary>The records of one partition that the application has seen acknowledged, and those that it has read.</summary>
    private sealed class PartitionTraffic(int partition)
    {
        private readonly List<string> _failures = [];
        private readonly List<(long Offset, long Value)> _acknowledged = [];
        private readonly List<(long Offset, long Value)> _read = [];
        private long _lastAt;

        public int Partition => partition;

        public TimeSpan LongestGap { get; set; }

        /// <summary>Thread-safe.</summary>
        public int Read => _read.Count;

        /// <inheritdoc cref="Read"/>
        public int Acknowledged => _acknowledged.Count;

        public void OnDelivered(DeliveryReport<Null, long> report)
        {
            if (report.Error.IsError)
            {
                _failures.Add($"{report.Value}: {report.Error}");
                return;
            }

            var now = Stopwatch.GetTimestamp();
            if (_acknowledged.Count > 0 && Stopwatch.GetElapsedTime(_lastAt, now) is var gap && gap > LongestGap)
            {
                LongestGap = gap;
            }

            _lastAt = now;
            _acknowledged.Add((report.Offset.Value, report.Value));
        }

        public void OnRead(ConsumeResult<Ignore, long> record) => _read.Add((record.Offset.Value, record.Message.Value));

        public void Verify(long sent)
        {
            Assert.Empty(_failures);
            Assert.Equal(Enumerable.Range(0, (int)sent).Select(number => (long)number), _acknowledged.Select(record => record.Value));
            Assert.Equal(_acknowledged.Select(record => record.Value), _read.Select(record => record.Value));

            // When a later batch succeeds, librdkafka also acknowledges those that await a retry, but it knows no offset for them.
            // They are still pinned between their neighbours, so the last record must have an offset.
            Assert.NotEqual(Offset.Unset.Value, _acknowledged[^1].Offset);
            var placed = _acknowledged.Zip(_read).Where(pair => pair.First.Offset != Offset.Unset.Value).ToArray();
            Assert.Equal(placed.Select(pair => pair.First), placed.Select(pair => pair.Second));
        }
    }
}
