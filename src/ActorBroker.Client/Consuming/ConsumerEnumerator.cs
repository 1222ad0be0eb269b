using ActorBroker.Client.Retrying;
using ActorBroker.Log;
using Akka.Actor;

namespace ActorBroker.Client.Consuming;

/// <summary>One enumeration of a consumer: takes chunks from the <c>ConsumerEngineActor</c>, and decodes their records. A chunk holds the
/// fetched batches of one partition, <c>chunk.Of</c>.</summary>
/// <param name="forwarder">Sends failed records to the retry or dead-letter topic; a record's <c>Receipt</c> tells whether it failed. Null
/// if the consumer has no retries.</param>
internal sealed class ConsumerEnumerator<TKey, TValue>(
    IActorRef engine, ConsumerSharedState shared, RecordCursor<TKey, TValue> cursor, Delivery delivery, RetryForwarder? forwarder,
    Action ended, CancellationToken ct)
    : IAsyncEnumerator<ConsumeResult<TKey, TValue>>
{
    private readonly ChunkSource _chunks = new(engine, shared, ct);
    private ReturnedChunk? _returned;
    private ConsumeResult<TKey, TValue>? _current;
    private bool _isFinished;

    public ConsumeResult<TKey, TValue> Current => _current ?? throw new InvalidOperationException("There is no current record.");

    /// <summary>The partition of the current record.</summary>
    public AssignedPartition? CurrentOf => cursor.Chunk?.Of;

    public ValueTask<bool> MoveNextAsync() => forwarder is null ? Next() : NextAfterForwarding(forwarder);

    /// <summary>After a <see cref="RecordFormatException"/>, counts its record as processed.</summary>
    /// <returns>The record's offset in <see cref="CurrentOf"/>; null if there is none to skip.</returns>
    public Offset? SkipUnreadable()
    {
        var skipped = cursor.SkipUnreadable();
        if (skipped is { } offset)
        {
            CurrentOf!.MoveTo(offset + 1);
        }

        return skipped;
    }

    public ValueTask DisposeAsync()
    {
        if (!_isFinished)
        {
            _isFinished = true;
            SetAside(ChunkState.Unfinished);
            engine.Tell(new EndEnumeration(_returned), ActorRefs.NoSender);
            ended();
        }

        return ValueTask.CompletedTask;
    }

    private ValueTask<bool> Next()
    {
        CountCurrent();
        ct.ThrowIfCancellationRequested();
        return TryNext() ? new ValueTask<bool>(true) : Fetch();
    }

    /// <summary>Forwards the current record if it failed. Records that cannot be deserialized are forwarded without being
    /// delivered.</summary>
    private async ValueTask<bool> NextAfterForwarding(RetryForwarder to)
    {
        do
        {
            if (_current?.Receipt is { } receipt)
            {
                await to.AwaitResultAsync(receipt, ct).ConfigureAwait(false);
            }

            if (!await Next().ConfigureAwait(false))
            {
                return false;
            }
        }
        while (Current.Receipt!.HasFailed);

        return true;
    }

    /// <summary>Counts the current record as processed.</summary>
    private void CountCurrent()
    {
        if (_current is { } current)
        {
            cursor.Chunk?.Of.MoveTo(current.Offset + 1);
            _current = null;
        }
    }

    private bool TryNext()
    {
        if (cursor.Chunk is not { } chunk)
        {
            return false;
        }

        if (chunk.Of.IsRevoked || chunk.Of.IsPaused)
        {
            SetAside(ChunkState.Unfinished);
            return false;
        }

        var record = NextOf(chunk);
        if (record is null && cursor.IsPreparing)
        {
            SetAside(ChunkState.Unfinished);
            return false;
        }

        if (record is null || record.Offset >= chunk.Of.End)
        {
            chunk.Of.MoveTo(chunk.Next);
            SetAside(ChunkState.Consumed);
            return false;
        }

        _current = record;
        if (forwarder is not null)
        {
            chunk.Of.LastReceipt = record.Receipt;
        }

        chunk.Of.MarkDelivered(record.Offset + 1);
        if (delivery == Delivery.AtMostOnce)
        {
            chunk.Of.MoveTo(record.Offset + 1);
        }

        return true;
    }

    private ConsumeResult<TKey, TValue>? NextOf(Chunk chunk)
    {
        try
        {
            return cursor.Next();
        }
        catch (BrokerException damaged) when (damaged is not RecordFormatException)
        {
            _returned = new ReturnedChunk(chunk, ChunkState.Damaged);
            cursor.Load(null);
            throw;
        }
    }

    private async ValueTask<bool> Fetch()
    {
        while (true)
        {
            if (cursor.IsPreparing)
            {
                await cursor.AwaitPreparationAsync(shared.Ended).ConfigureAwait(false);
            }

            var returned = _returned;
            _returned = null;
            if (await _chunks.TakeAsync(returned).ConfigureAwait(false) is not { } chunk)
            {
                return false;
            }

            cursor.Load(chunk);
            if (TryNext())
            {
                return true;
            }
        }
    }

    private void SetAside(ChunkState state)
    {
        if (cursor.Chunk is { } chunk)
        {
            _returned = new ReturnedChunk(chunk, state);
            cursor.Load(null);
        }
    }
}
