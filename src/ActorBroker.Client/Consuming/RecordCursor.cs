using System.Runtime.CompilerServices;
using ActorBroker.Client.Retrying;
using ActorBroker.Client.Wire;
using ActorBroker.Log;

namespace ActorBroker.Client.Consuming;

/// <summary>Decodes a chunk into results, one batch at a time. Skips control batches, aborted transactions and records before the
/// position.</summary>
/// <remarks>Owner: one enumeration.</remarks>
/// <param name="retryTopic">Set if the consumer has retries. Each result then has a receipt, and a deserialization error is a final failure
/// of that record.</param>
internal sealed class RecordCursor<TKey, TValue>(IDeserializer<TKey> keys, IDeserializer<TValue> values, string? retryTopic = null)
{
    private const int KeptMax = 64 * 1024;    // the list's array is released after a batch with more records

    private readonly List<ConsumeResult<TKey, TValue>> _decoded = [];
    private int _next;
    private int _at;
    private BrokerException? _failure;
    private AbortedTransactions? _aborted;

    /// <summary>Null: none, or it is at its end.</summary>
    public Chunk? Chunk { get; private set; }

    public void Load(Chunk? chunk)
    {
        Chunk = chunk;
        _at = 0;
        _aborted = chunk is { Aborted: [_, ..] some } ? new AbortedTransactions(some) : null;
        ForgetDecoded();
    }

    /// <summary>Null at the end of the chunk.</summary>
    /// <exception cref="RecordFormatException">Deserialization failed. Every further call throws at the same record.</exception>
    /// <exception cref="BrokerException">InvalidBatch: the batch is corrupt, or its producer wrote malformed records.</exception>
    public ConsumeResult<TKey, TValue>? Next()
    {
        while (Chunk is { } chunk)
        {
            if (_next < _decoded.Count)
            {
                return _decoded[_next++];
            }

            if (_failure is not null)
            {
                throw _failure;
            }

            if (_at >= chunk.Batches.Length)
            {
                return null;
            }

            Decode(chunk);
        }

        return null;
    }

    private void ForgetDecoded()
    {
        _failure = null;
        _next = 0;
        _decoded.Clear();
        if (_decoded.Capacity > KeptMax)
        {
            _decoded.Capacity = 0;
        }
    }

    private void Decode(Chunk chunk)
    {
        ForgetDecoded();
        var error = BatchView.Read(chunk.Batches.Span[_at..], int.MaxValue, out var batch);
        if (error != BatchError.None)
        {
            throw Damaged(chunk, error);
        }

        _at += batch.SizeInBytes;
        var position = chunk.Of.Position ?? Offset.Zero;
        if (_aborted?.IsAborted(batch) == true || batch.IsControl || batch.LastOffset < position)
        {
            return;
        }

        using var records = new RecordReader(batch);
        while (_failure is null && records.MoveNext())
        {
            if (records.Current.Offset >= position)
            {
                Add(chunk, records.Current, batch.Epoch);
            }
        }

        if (records.Error != BatchError.None)
        {
            _failure ??= new BrokerException(
                SessionError.InvalidBatch,
                false,
                $"{chunk.Of.Partition}: the records of offsets {batch.BaseOffset} to {batch.LastOffset} cannot be read, as their producer "
                    + $"wrote them: {records.Error}. Seek to {batch.NextOffset} to skip them.");
        }
    }

    private void Add(Chunk chunk, Record record, LeaderEpoch epoch)
    {
        var what = "key";
        IReadOnlyList<RecordHeader> headers = record.HeaderCount == 0 ? [] : record.Headers.ToList();
        var (partition, offset, time) = (chunk.Of.Partition, record.Offset, record.Timestamp);
        var receipt = retryTopic is null ? null
            : Receipt.Of(new RawRecord(partition, offset, time, record.Key.ToArray(), record.Value.ToArray(), headers, epoch), retryTopic);
        try
        {
            var key = Read(keys, record.Key, chunk);
            what = "value";
            var value = Read(values, record.Value, chunk);
            _decoded.Add(new ConsumeResult<TKey, TValue>(partition, offset, time, key, value, headers, epoch) { Receipt = receipt });
        }
        catch (Exception cause) when (receipt is not null)
        {
            receipt.Fail(RecordFailure.OfUnreadable(what, cause));
            _decoded.Add(
                new ConsumeResult<TKey, TValue>(partition, offset, time, default!, default!, headers, epoch) { Receipt = receipt });
        }
        catch (Exception cause)
        {
            // Deserializers may throw anything. Defer it, so that the earlier records are delivered first.
            _failure = new RecordFormatException(
                $"{chunk.Of.Partition}, offset {record.Offset}: the {what} cannot be read: {cause.Message}", cause);
        }
    }

    /// <exception cref="RecordFormatException">The type has no null.</exception>
    public static T NullOf<T>() =>
        default(T) is null
            ? default!
            : throw new RecordFormatException(
                $"it is null, and {typeof(T)} is not nullable: read it as a type that can be null, such as int?");

    private static T Read<T>(IDeserializer<T> deserializer, NullableBytes bytes, Chunk chunk)
    {
        if (bytes.IsNull)
        {
            return NullOf<T>();
        }

        if (typeof(T) == typeof(ReadOnlyMemory<byte>) && ReferenceEquals(deserializer, Deserializers.Memory)
            && chunk.Batches.Span.Overlaps(bytes.Span, out var at))
        {
            // The chunk is garbage collected and never reused, so a slice of it needs no copy.
            var slice = chunk.Batches.Slice(at, bytes.Span.Length);
            return Unsafe.As<ReadOnlyMemory<byte>, T>(ref slice);
        }

        return deserializer.Deserialize(bytes.Span);
    }

    private static BrokerException Damaged(Chunk chunk, BatchError error) => new(
        SessionError.InvalidBatch, false, $"{chunk.Of.Partition}: the bytes of a batch before offset {chunk.Next} are damaged: {error}.");
}
