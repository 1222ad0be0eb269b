using System.Collections;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Client.Producing;

/// <summary>One record batch, with the outcome callback of each record.</summary>
/// <remarks>An open batch belongs to its <see cref="PartitionBuffer"/>. A closed batch belongs to the <c>ProducerEngineActor</c>, which
/// sends it.</remarks>
internal sealed class ProducerBatch(TopicPartition partition, BatchBuffer records, TimeSpan openedAt, int outcomesExpected) : QueuedBatch
{
    private ISendOutcome[] _outcomes = new ISendOutcome[Math.Max(outcomesExpected, 4)];
    private BitArray? _pinned;

    public TopicPartition Partition { get; } = partition;

    public TimeSpan OpenedAt { get; } = openedAt;

    public override int RecordCount => records.Count;

    public int SizeInBytes => records.SizeInBytes;

    /// <summary>The bytes that it has reserved in the buffer budget.</summary>
    public long BytesTaken { get; private set; }

    /// <summary>The encoded batch.</summary>
    public ReadOnlyMemory<byte> Sealed { get; private set; }

    /// <summary>The flushes that wait for this batch.</summary>
    public List<FlushCount>? Flushes { get; set; }

    /// <summary>Its records were routed again, by the partitioner that the broker has demanded.</summary>
    public bool IsRerouted { get; init; }

    /// <inheritdoc cref="SerializedRecord.IsPinned"/>
    public bool IsPinned(int index) => index < _pinned?.Length && _pinned[index];

    public ISendOutcome OutcomeOf(int index) => _outcomes[index];

    public bool TryAdd(long timestampMs, in SerializedRecord record, ISendOutcome outcome)
    {
        if (!records.TryAdd(timestampMs, record.Key, record.Value, record.Headers, record.HeaderBytes))
        {
            return false;
        }

        outcome.TimestampMs = timestampMs;
        var index = records.Count - 1;
        if (index == _outcomes.Length)
        {
            Array.Resize(ref _outcomes, index * 2);
        }

        if (record.IsPinned)
        {
            (_pinned ??= new BitArray(_outcomes.Length)).Length = _outcomes.Length;
            _pinned[index] = true;
        }

        _outcomes[index] = outcome;
        BytesTaken += record.BytesMax;
        return true;
    }

    /// <summary>Encodes the batch with its current producer ID, epoch and sequence.</summary>
    public void Seal(CompressionCodec codec, bool isTransactional) =>
        Sealed = records.Seal(codec, ProducerId, ProducerEpoch, BaseSequence, isTransactional);

    /// <param name="logAppendTime">−1: records keep their own timestamps.</param>
    public void Succeed(Offset baseOffset, long logAppendTime)
    {
        for (var i = 0; i < records.Count; i++)
        {
            var outcome = _outcomes[i];
            outcome.Succeed(
                new RecordMetadata(
                    Partition, baseOffset == Offset.None ? Offset.None : baseOffset + i,
                    logAppendTime >= 0 ? logAppendTime : outcome.TimestampMs));
        }
    }

    public void Fail(Exception error)
    {
        for (var i = 0; i < records.Count; i++)
        {
            _outcomes[i].Fail(error);
        }
    }

    /// <summary>Builds the exception for a failed batch.</summary>
    public ProduceException ErrorAt(TimeSpan now, TimeSpan deliveryTimeout)
    {
        var isLate = Deadline <= now;
        var error = LastError == SessionError.None && isLate ? SessionError.TimedOut : LastError;
        var why = isLate ? $"not written within {deliveryTimeout} (delivery-timeout)" : "not written";
        var lastError = LastMessage.StartsWith(LastError.ToString(), StringComparison.Ordinal) ? LastMessage : $"{LastError} {LastMessage}";
        var last = (Attempts, LastError) switch
        {
            (0, SessionError.NotAllowed) => $"the producer is not allowed: {LastMessage}",
            (0, _) => "no node that leads the partition could be reached",
            _ => $"{MessageFormat.Count(Attempts, "attempt")}, the last one: {lastError}",
        };
        var maybe = MayBeWritten ? " They may be in the log all the same." : "";
        return new ProduceException(
            Partition, error, isLate || SessionErrors.IsRetriable(error),
            $"{MessageFormat.Count(RecordCount, "record")} for {Partition} {(RecordCount == 1 ? "was" : "were")} {why}; {last}.{maybe}")
        { Reason = LastMessage, MayBeCollateral = IsRefusedAsWhole(LastError) || (MayBeWritten && !isLate) };
    }

    /// <summary>Whether this error may be the fault of only some of its records, or of their number.</summary>
    public bool IsRefusedAsWhole(SessionError error) => RecordCount > 1 && error is SessionError.BatchTooLarge or SessionError.InvalidBatch;

    /// <summary>Returns the buffer to the pool, unless an earlier attempt may still be sending from it.</summary>
    public void Release(BatchPool pool)
    {
        if (Attempts == 0 || (Attempts == 1 && !MayBeWritten))
        {
            pool.Return(records.Bytes);
        }
    }
}

/// <summary>Counts the batches that a flush waits for, and completes the flush when all of them have an outcome.</summary>
internal sealed class FlushCount(TaskCompletionSource done)
{
    private int _left = 1;

    public void Add() => _left++;

    public void Remove()
    {
        if (--_left == 0)
        {
            done.TrySetResult();
        }
    }
}

/// <summary>A serialized record, on the stack of the send call.</summary>
internal readonly ref struct SerializedRecord(NullableBytes key, NullableBytes value, IReadOnlyList<RecordHeader>? headers)
{
    public NullableBytes Key { get; } = key;

    public NullableBytes Value { get; } = value;

    public IReadOnlyList<RecordHeader>? Headers { get; } = headers;

    /// <summary>The application has named its partition, so it is never moved to another one.</summary>
    public bool IsPinned { get; init; }

    public int HeaderBytes { get; } = BatchBuffer.SizeOfHeaders(headers);

    /// <summary>An upper bound on its size in a batch.</summary>
    public int BytesMax => BatchBuffer.RecordBytesMax(checked(Key.Span.Length + Value.Span.Length + HeaderBytes));
}
