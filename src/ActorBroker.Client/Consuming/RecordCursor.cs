using System.Runtime.CompilerServices;
using ActorBroker.Client.Retrying;
using ActorBroker.Client.Wire;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Client.Consuming;

/// <summary>Decodes a chunk (a run of fetched batches) into results, one batch at a time. Skips control batches, aborted transactions and
/// records before the position.</summary>
/// <remarks>Not thread-safe: each enumeration has its own cursor.</remarks>
/// <param name="retryTopic">Set if the consumer has retries. Each result then has a <c>Receipt</c>, which records whether processing
/// failed, and a deserialization error is a final failure of that record.</param>
internal sealed class RecordCursor<TKey, TValue>(RecordDecoder<TKey, TValue> decoder, string? retryTopic, CancellationToken ct)
{
    private const int RetainedCapacityMax = 64 * 1024;    // the list's array is released after a batch with more records

    private readonly List<ConsumeResult<TKey, TValue>> _decoded = [];

    /// <summary>Each partition's last awaited preparation, which is not repeated when its record is decoded again.</summary>
    private readonly Dictionary<TopicPartition, (Offset Offset, Task Preparation)> _prepared = [];

    /// <summary>The batch's records that could not be deserialized, each with the number of results before it.</summary>
    private readonly Queue<(int Index, Offset Offset, RecordFormatException Error)> _unreadable = [];
    private (TopicPartition Partition, Offset Offset, Task Preparation)? _preparing;
    private int _next;
    private int _at;
    private BrokerException? _failure;
    private AbortedTransactions? _aborted;

    public RecordCursor(IDeserializer<TKey> keys, IDeserializer<TValue> values, string? retryTopic = null)
        : this(new RecordDecoder<TKey, TValue>(keys, values), retryTopic, CancellationToken.None)
    {
    }

    /// <summary>Whether decoding has stopped at a record whose deserializer is not ready. The caller returns the chunk as unfinished, and
    /// awaits <see cref="AwaitPreparationAsync"/> before it loads another.</summary>
    public bool IsPreparing => _preparing is not null;

    /// <summary>Whether decoding goes on behind an unreadable record, so that <see cref="SkipUnreadable"/> can be used.</summary>
    public bool MaySkip { get; init; }

    /// <summary>Null if there is no chunk, or it is fully read.</summary>
    public Chunk? Chunk { get; private set; }

    public void Load(Chunk? chunk)
    {
        Chunk = chunk;
        _at = 0;
        _aborted = chunk is { Aborted: [_, ..] some } ? new AbortedTransactions(some) : null;
        ForgetDecoded();
    }

    /// <param name="ended">Ends the wait, because the consumer is closed.</param>
    /// <exception cref="BrokerException">The deserializer's service failed permanently.</exception>
    public async Task AwaitPreparationAsync(Task ended)
    {
        var (partition, offset, preparation) = _preparing!.Value;
        _preparing = null;
        var waiting = decoder.WaitAsync(preparation, ct);
        if (await Task.WhenAny(waiting, ended).ConfigureAwait(false) == waiting && await waiting.ConfigureAwait(false))
        {
            _prepared[partition] = (offset, preparation);
        }
    }

    /// <summary>Null at the end of the chunk, or if <see cref="IsPreparing"/>.</summary>
    /// <exception cref="RecordFormatException">Deserialization failed. Every further call throws at the same record.</exception>
    /// <exception cref="BrokerException">InvalidBatch: the batch is corrupt, or its producer wrote malformed records.</exception>
    public ConsumeResult<TKey, TValue>? Next()
    {
        while (Chunk is { } chunk)
        {
            if (_unreadable.TryPeek(out var unreadable) && unreadable.Index == _next)
            {
                throw unreadable.Error;
            }

            if (_next < _decoded.Count)
            {
                return _decoded[_next++];
            }

            if (_failure is not null)
            {
                throw _failure;
            }

            if (_at >= chunk.Batches.Length || IsPreparing)
            {
                return null;
            }

            Decode(chunk);
        }

        return null;
    }

    /// <summary>Passes the record at which <see cref="Next"/> has thrown.</summary>
    /// <returns>Its offset; null if no record was the cause.</returns>
    public Offset? SkipUnreadable() =>
        MaySkip && _unreadable.TryPeek(out var first) && first.Index == _next ? _unreadable.Dequeue().Offset : null;

    private void ForgetDecoded()
    {
        _unreadable.Clear();
        _failure = null;
        _next = 0;
        _decoded.Clear();
        if (_decoded.Capacity > RetainedCapacityMax)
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
        while ((MaySkip || _unreadable.Count == 0) && !IsPreparing && records.MoveNext())
        {
            // Records beyond the end are never delivered, so their schemas need not be loaded.
            if (records.Current.Offset >= position && !(decoder.NeedsPreparation && records.Current.Offset >= chunk.Of.End))
            {
                Add(chunk, records.Current, batch.Epoch);
            }
        }

        if (records.Error != BatchError.None)
        {
            _failure = new BrokerException(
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
        var topic = receipt?.Origin.Topic ?? partition.Topic;
        Task? preparation = null;
        if (decoder.NeedsPreparation)
        {
            if (_prepared.TryGetValue(partition, out var prepared) && prepared.Offset == offset)
            {
                preparation = prepared.Preparation;
            }
            else if (decoder.Prepare(topic, headers, record.Key, record.Value, ct) is { } started)
            {
                _preparing = (partition, offset, started);
                return;
            }
        }

        try
        {
            if (preparation is not null && RecordDecoder<TKey, TValue>.FormatErrorOf(preparation) is { } unreadable)
            {
                what = "record";
                throw unreadable;
            }

            var key = TrySlice(decoder.Keys, record.Key, chunk, out var keySlice) ? keySlice : decoder.ReadKey(record.Key, topic, headers);
            what = "value";
            var value = TrySlice(decoder.Values, record.Value, chunk, out var valueSlice)
                ? valueSlice
                : decoder.ReadValue(record.Value, topic, headers);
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
            var error = new RecordFormatException($"{partition}, offset {offset}: the {what} cannot be read: {cause.Message}", cause);
            _unreadable.Enqueue((_decoded.Count, offset, error));
        }
    }

    /// <summary>The chunk is garbage collected and never reused, so a slice of it needs no copy.</summary>
    private static bool TrySlice<T>(IDeserializer<T> deserializer, NullableBytes bytes, Chunk chunk, out T value)
    {
        if (typeof(T) == typeof(ReadOnlyMemory<byte>) && !bytes.IsNull && ReferenceEquals(deserializer, Deserializers.Memory)
            && chunk.Batches.Span.Overlaps(bytes.Span, out var at))
        {
            var slice = chunk.Batches.Slice(at, bytes.Span.Length);
            value = Unsafe.As<ReadOnlyMemory<byte>, T>(ref slice);
            return true;
        }

        value = default!;
        return false;
    }

    private static BrokerException Damaged(Chunk chunk, BatchError error) => new(
        SessionError.InvalidBatch, false, $"{chunk.Of.Partition}: the bytes of a batch before offset {chunk.Next} are damaged: {error}.");
}
