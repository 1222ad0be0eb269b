using ActorBroker.Client.Wire;
using ActorBroker.Log;
using ActorBroker.Messages;
using Akka.Actor;

namespace ActorBroker.Client.Consuming;

/// <summary>Delivers all buffered records as one batch, in order per partition. They are redelivered unless <see cref="Finish"/> is called.
/// The batch is made of chunks, each the fetched data of one partition, <c>chunk.Of</c>.</summary>
/// <param name="ended">Called when the enumerator is disposed.</param>
internal sealed class BatchEnumerator<TKey, TValue>(
    IActorRef engine, ConsumerSharedState shared, ConsumerSettings settings, RecordCursor<TKey, TValue> cursor, Action ended,
    CancellationToken ct) : IAsyncDisposable
{
    /// <summary>Stop adding chunks at this size: a larger batch adds latency without saving work.</summary>
    private const int EnoughBytes = 1 << 20;

    private readonly ChunkSource _chunks = new(engine, shared, ct);
    private readonly List<BatchChunk> _parts = [];

    private bool _isFinished;

    /// <summary>The decoding error that cut the current batch short. It is thrown after that batch is finished.</summary>
    private BrokerException? _failure;

    /// <summary>The maximum number of records in a batch.</summary>
    public int RecordsMax { get; set; } = int.MaxValue;

    /// <summary>Empty if the chunks hold only markers and aborted records.</summary>
    public IReadOnlyList<ConsumeResult<TKey, TValue>> Current { get; private set; } = [];

    /// <summary>The offsets after the current batch.</summary>
    public GroupProgress Progress
    {
        get
        {
            var member = shared.Member;    // read first: partitions still assigned afterwards belong to this generation
            var positions = new Dictionary<TopicPartition, GroupOffset>();
            foreach (var (chunk, next, _) in _parts.Where(part => part.Next is not null))
            {
                positions[chunk.Of.Partition] = chunk.Of.ToCommit(next!.Value);
            }

            AssignedPartition[] of = [.. _parts.Select(part => part.Chunk.Of).Distinct()];
            return new GroupProgress(settings.GroupId, settings.InstanceId, member, [.. positions.Values])
            {
                IsLost = () => Array.Exists(of, partition => partition.IsRevoked),
            };
        }
    }

    /// <returns>False if there are no more records.</returns>
    /// <exception cref="RecordFormatException">The next record cannot be deserialized.</exception>
    /// <exception cref="BrokerException">InvalidBatch: the next records are damaged.</exception>
    public async Task<bool> MoveNextAsync()
    {
        var failure = _isFinished ? _failure : null;    // otherwise the records before the failure are redelivered
        ReturnChunks();
        if (failure is not null)
        {
            throw failure;
        }

        if (cursor.IsPreparing)
        {
            await cursor.AwaitPreparationAsync(shared.Ended).ConfigureAwait(false);
        }

        var records = new List<ConsumeResult<TKey, TValue>>();
        Current = records;
        if (await _chunks.TakeAsync(null).ConfigureAwait(false) is not { } first)
        {
            return false;
        }

        var bytes = first.Batches.Length;
        for (var isWhole = Decode(first, records);
            isWhole && bytes < EnoughBytes && await _chunks.TakeMoreAsync().ConfigureAwait(false) is { } more;)
        {
            bytes += more.Batches.Length;
            isWhole = Decode(more, records);
        }

        return true;
    }

    /// <summary>Marks the current batch as processed and committed.</summary>
    public void Finish()
    {
        _isFinished = true;
        foreach (var (chunk, next, _) in _parts)
        {
            chunk.Of.MoveTo(next ?? Offset.Zero);
        }
    }

    /// <summary>Seeks to the committed offsets, after a commit with an unknown outcome.</summary>
    public void SeekToCommitted()
    {
        foreach (var partition in _parts.Select(part => part.Chunk.Of.Partition).Distinct())
        {
            engine.Tell(new SeekCommand(new TopicPartitionStart(partition, Start.Committed), null), ActorRefs.NoSender);
        }

        _parts.Clear();
    }

    public ValueTask DisposeAsync()
    {
        ReturnChunks();
        engine.Tell(new EndEnumeration(null), ActorRefs.NoSender);
        ended();
        return ValueTask.CompletedTask;
    }

    /// <summary>Returns the chunks in reverse order, because each is put at the front of its partition's queue.</summary>
    private void ReturnChunks()
    {
        foreach (var (chunk, _, end) in Enumerable.Reverse(_parts))
        {
            engine.Tell(
                new ReturnChunkCommand(new ReturnedChunk(chunk, _isFinished || end == ChunkState.Damaged ? end : ChunkState.Unfinished)),
                ActorRefs.NoSender);
        }

        _parts.Clear();
        (_isFinished, _failure) = (false, null);
    }

    /// <returns>False: the batch ends within this chunk.</returns>
    private bool Decode(Chunk chunk, List<ConsumeResult<TKey, TValue>> records)
    {
        Offset? next = null;
        cursor.Load(chunk);
        try
        {
            while (cursor.Next() is { } record && !(record.Offset >= chunk.Of.End))
            {
                records.Add(record);
                next = record.Offset + 1;
                if (records.Count == RecordsMax)
                {
                    _parts.Add(new BatchChunk(chunk, next, ChunkState.Unfinished));
                    return false;
                }
            }
        }
        catch (BrokerException unreadable)
        {
            _parts.Add(new BatchChunk(chunk, next, unreadable is RecordFormatException ? ChunkState.Unfinished : ChunkState.Damaged));
            if (records.Count == 0)
            {
                throw;
            }

            _failure = unreadable;    // deliver the records before it first
            return false;
        }

        if (cursor.IsPreparing)
        {
            _parts.Add(new BatchChunk(chunk, next, ChunkState.Unfinished));
            return false;
        }

        _parts.Add(new BatchChunk(chunk, chunk.Next > chunk.Of.End ? chunk.Of.End : chunk.Next, ChunkState.Consumed));
        return true;
    }

    /// <summary>A chunk of the current batch.</summary>
    /// <param name="Next">The offset after the chunk's last record in the batch; null if it has none.</param>
    /// <param name="End">The chunk's state once the batch is finished.</param>
    private sealed record BatchChunk(Chunk Chunk, Offset? Next, ChunkState End);
}
