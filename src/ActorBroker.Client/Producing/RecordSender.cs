using System.Collections.Concurrent;
using ActorBroker.Client.Telemetry;
using ActorBroker.Log;

namespace ActorBroker.Client.Producing;

/// <summary>The calling half of a producer: serializes records, chooses their partitions, and buffers them.</summary>
/// <remarks>Thread-safe, and never blocks.</remarks>
internal sealed class RecordSender<TKey, TValue>(
    ProducerShared shared, ISerializer<TKey> keySerializer, ISerializer<TValue> valueSerializer, TimeProvider clock, bool isTraced)
{
    private static readonly bool IsKeyPlain = typeof(TKey) == typeof(byte[]);
    private static readonly bool IsValuePlain = typeof(TValue) == typeof(byte[]);

    private readonly ConcurrentDictionary<string, TopicSendQueue<TKey, TValue>> _topics = new(StringComparer.Ordinal);
    private readonly bool _isKeyPassThrough = IsKeyPlain && ReferenceEquals(keySerializer, Serializers.Bytes);
    private readonly bool _isValuePassThrough = IsValuePlain && ReferenceEquals(valueSerializer, Serializers.Bytes);
    private readonly IRecordSerializer<TKey>? _recordKeys = keySerializer as IRecordSerializer<TKey>;
    private readonly IRecordSerializer<TValue>? _recordValues = valueSerializer as IRecordSerializer<TValue>;
    private TopicSendQueue<TKey, TValue>? _last;

    public ProducerShared Shared => shared;

    /// <summary>Buffers the record at once, or queues it behind its topic's waiting sends.</summary>
    public void Send(in ProducerRecord<TKey, TValue> record, ISendOutcome outcome, CancellationToken ct)
    {
        if (shared.IsClosed)
        {
            outcome.Fail(ProducerShared.Closed());
            return;
        }

        var queue = QueueOf(record.Topic);
        if (ObservedSend.HasListeners(isTraced))
        {
            SendObserved(queue, record, outcome, ct);
        }
        else
        {
            Send(queue, record, outcome, ct);
        }
    }

    /// <summary>Completes when the currently waiting sends have been buffered or have failed.</summary>
    public Task WaitForBlockedSends()
    {
        var waits = new List<Task>();
        foreach (var queue in _topics.Values)
        {
            waits.Add(queue.WhenEmptied());
        }

        return Task.WhenAll(waits);
    }

    /// <param name="taken">Budget bytes that the caller has already reserved. They are used or released, and then set to 0.</param>
    /// <param name="bytes">The size that the record needs, with <see cref="Acceptance.NeedsRoom"/>.</param>
    public Acceptance TryAccept(
        TopicSendQueue<TKey, TValue> queue, in ProducerRecord<TKey, TValue> record, ISendOutcome outcome, ref long taken, out int bytes)
    {
        bytes = 0;
        if (shared.Transactions?.Refusal() is { } refusal)
        {
            ReleaseBudget(ref taken);
            outcome.Fail(refusal);
            return Acceptance.Done;
        }

        var (buffers, routing) = queue.Layout;
        if (buffers.Length == 0 || record.Partition >= buffers.Length)
        {
            return Acceptance.NeedsTopic;
        }

        if (!queue.Barrier.Admits(routing))
        {
            ReleaseBudget(ref taken);
            return Acceptance.NeedsFlush;
        }

        var scratch = ScratchWriter.Rent();
        try
        {
            return Serialize(queue, buffers, routing, record, outcome, scratch, ref taken, out bytes);
        }
        catch (Exception error)
        {
            // From the application's serializer or partitioner, or a record too large for any batch.
            outcome.Fail(
                error is BrokerException
                    ? error
                    : new RecordFormatException($"A record for topic {record.Topic} cannot be written: {error.Message}", error));
            return Acceptance.Done;
        }
        finally
        {
            scratch.Return();
            ReleaseBudget(ref taken);
        }
    }

    private static SerializationContext ContextOf(in ProducerRecord<TKey, TValue> record, bool isKey) =>
        new(record.Topic, isKey, record.Headers ?? []);

    private void SendObserved(
        TopicSendQueue<TKey, TValue> queue, ProducerRecord<TKey, TValue> record, ISendOutcome outcome, CancellationToken ct)
    {
        var observed = ObservedSend.Begin(ref record, outcome, isTraced);
        Send(queue, record, observed, ct);
    }

    private void Send(
        TopicSendQueue<TKey, TValue> queue, in ProducerRecord<TKey, TValue> record, ISendOutcome outcome, CancellationToken ct)
    {
        var preparation = _recordKeys is null && _recordValues is null ? null : Prepare(record, ct);
        var taken = 0L;
        if (preparation is null && queue.IsEmpty && TryAccept(queue, record, outcome, ref taken, out _) == Acceptance.Done)
        {
            return;
        }

        queue.Enqueue(record, outcome, preparation, ct);
    }

    /// <returns>Null if the record can be serialized now.</returns>
    private Task? Prepare(in ProducerRecord<TKey, TValue> record, CancellationToken ct)
    {
        try
        {
            return Preparation.Both(
                record.Key is null || _recordKeys is null ? null : Preparation.Of(_recordKeys.PrepareAsync(ContextOf(record, true), ct)),
                record.Value is null || _recordValues is null
                    ? null
                    : Preparation.Of(_recordValues.PrepareAsync(ContextOf(record, false), ct)));
        }
        catch (Exception error)
        {
            return Task.FromException(error);
        }
    }

    private void ReleaseBudget(ref long taken)
    {
        if (taken > 0)
        {
            shared.Accumulator.Budget.Release(taken);
            taken = 0;
        }
    }

    private Acceptance Serialize(
        TopicSendQueue<TKey, TValue> queue,
        PartitionBuffer?[] buffers,
        KeyRouting routing,
        in ProducerRecord<TKey, TValue> record,
        ISendOutcome outcome,
        ScratchWriter scratch,
        ref long taken,
        out int bytes)
    {
        var hasKey = record.Key is not null;
        if (hasKey && _recordKeys is not null)
        {
            _recordKeys.Serialize(record.Key!, scratch, ContextOf(record, true));
        }
        else if (hasKey && !_isKeyPassThrough)
        {
            keySerializer.Serialize(record.Key!, scratch);
        }

        var keyEnd = scratch.Count;
        var hasValue = record.Value is not null;
        if (hasValue && _recordValues is not null)
        {
            _recordValues.Serialize(record.Value!, scratch, ContextOf(record, false));
        }
        else if (hasValue && !_isValuePassThrough)
        {
            valueSerializer.Serialize(record.Value!, scratch);
        }

        var key = !hasKey ? NullableBytes.Null : _isKeyPassThrough ? (NullableBytes)(byte[])(object)record.Key! : scratch.Slice(0, keyEnd);
        var value = !hasValue ? NullableBytes.Null : _isValuePassThrough ? (NullableBytes)(byte[])(object)record.Value!
            : scratch.Slice(keyEnd, scratch.Count);
        var serialized = new SerializedRecord(key, value, record.Headers) { IsPinned = record.Partition is not null };
        bytes = serialized.BytesMax;
        var budget = shared.Accumulator.Budget;
        if (bytes > budget.Total)
        {
            throw new RecordFormatException(
                $"A record of {bytes} bytes for topic {record.Topic} is larger than the producer's buffer of {budget.Total} bytes "
                    + "(buffer-bytes).");
        }

        if (taken == bytes)
        {
            taken = 0;
        }
        else if (!budget.TryTake(bytes))
        {
            return Acceptance.NeedsRoom;
        }

        var partition = record.Partition ?? routing.PartitionOf(key)
            ?? shared.Accumulator.Partitioner.Choose(record.Topic, key, buffers.Length);
        var timestamp = (record.Timestamp ?? clock.GetUtcNow()).ToUnixTimeMilliseconds();
        if (!queue.BufferOf(buffers, partition).TryAdd(timestamp, serialized, outcome))
        {
            budget.Release(bytes);
            outcome.Fail(ProducerShared.Closed());
        }

        queue.Barrier.OnBuffered(routing);
        return Acceptance.Done;
    }

    private TopicSendQueue<TKey, TValue> QueueOf(string topic)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        var last = _last;
        if (last is not null && (ReferenceEquals(last.Topic, topic) || last.Topic == topic))
        {
            return last;
        }

        return _last = _topics.GetOrAdd(topic, static (name, sender) => new TopicSendQueue<TKey, TValue>(name, sender), this);
    }
}

internal enum Acceptance
{
    /// <summary>It is in a batch, or has failed.</summary>
    Done,

    /// <summary>The topic, or its partition, is not known.</summary>
    NeedsTopic,

    /// <summary>The buffer is full.</summary>
    NeedsRoom,

    /// <summary>The topic's keys go to other partitions now, and the record must not overtake those that are buffered.</summary>
    NeedsFlush,
}
