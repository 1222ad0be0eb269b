using ActorBroker.Log;
using ActorBroker.Messages;
using Akka.Actor;

namespace ActorBroker.Client.Consuming;

/// <summary>An enumeration by the batch: records that wait are given out together, those of each partition in order. They come again unless <see cref="Finish"/> says that they are processed.</summary>
/// <param name="ended">Called once.</param>
internal sealed class BatchEnumerator<TKey, TValue>(
    IActorRef engine, ConsumerBoard board, ConsumerSettings settings, RecordCursor<TKey, TValue> cursor, Action ended, CancellationToken ct) : IAsyncDisposable
{
    /// <summary>Of chunks that go together, in bytes: more in one batch makes it later, not cheaper.</summary>
    private const int EnoughBytes = 1 << 20;

    private readonly ChunkSource _chunks = new(engine, board, ct);
    private readonly List<Part> _parts = [];

    private bool _isFinished;

    /// <summary>To be told once the batch before it is finished.</summary>
    private BrokerException? _failure;

    /// <summary>A larger batch comes in parts.</summary>
    public int RecordsMax { get; set; } = int.MaxValue;

    /// <summary>None: there are only records that nobody is to see.</summary>
    public IReadOnlyList<ConsumeResult<TKey, TValue>> Current { get; private set; } = [];

    /// <summary>After the batch in hand.</summary>
    public GroupProgress Progress
    {
        get
        {
            var member = board.Member;    // first: partitions that are still there afterwards are its own
            var positions = new Dictionary<TopicPartition, Offset>();
            foreach (var (chunk, next, _) in _parts.Where(part => part.Next is not null))
            {
                positions[chunk.Of.Partition] = next!.Value;
            }

            AssignedPartition[] of = [.. _parts.Select(part => part.Chunk.Of).Distinct()];
            return new GroupProgress(settings.GroupId, settings.InstanceId, member, [.. positions.Select(each => (each.Key, each.Value))])
            {
                IsLost = () => Array.Exists(of, partition => partition.IsGone),
            };
        }
    }

    /// <returns>False: there is nothing more.</returns>
    /// <exception cref="RecordFormatException">A deserializer does not take the next record.</exception>
    /// <exception cref="BrokerException">InvalidBatch: the next records are damaged.</exception>
    public async Task<bool> MoveNextAsync()
    {
        var failure = _isFinished ? _failure : null;    // otherwise the records before it come again
        GiveBack();
        if (failure is not null)
        {
            throw failure;
        }

        var records = new List<ConsumeResult<TKey, TValue>>();
        Current = records;
        if (await _chunks.TakeAsync(null).ConfigureAwait(false) is not { } first)
        {
            return false;
        }

        var bytes = first.Batches.Length;
        for (var isWhole = Decode(first, records); isWhole && bytes < EnoughBytes && await _chunks.TakeMoreAsync().ConfigureAwait(false) is { } more;)
        {
            bytes += more.Batches.Length;
            isWhole = Decode(more, records);
        }

        return true;
    }

    /// <summary>The batch in hand is processed, and its positions are committed.</summary>
    public void Finish()
    {
        _isFinished = true;
        foreach (var (chunk, next, _) in _parts)
        {
            chunk.Of.MoveTo(next ?? Offset.Zero);
        }
    }

    /// <summary>Nobody knows whether its positions are committed: the group is asked where to go on.</summary>
    public void AskGroup()
    {
        foreach (var partition in _parts.Select(part => part.Chunk.Of.Partition).Distinct())
        {
            engine.Tell(new SeekCommand(new TopicPartitionStart(partition, Start.Committed), null), ActorRefs.NoSender);
        }

        _parts.Clear();
    }

    public ValueTask DisposeAsync()
    {
        GiveBack();
        engine.Tell(new EndEnumeration(null), ActorRefs.NoSender);
        ended();
        return ValueTask.CompletedTask;
    }

    /// <summary>The last one first, as each goes before what its partition has.</summary>
    private void GiveBack()
    {
        foreach (var (chunk, _, end) in Enumerable.Reverse(_parts))
        {
            engine.Tell(new GiveBackCommand(new ReturnedChunk(chunk, _isFinished || end == ChunkState.Damaged ? end : ChunkState.Unfinished)), ActorRefs.NoSender);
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
                    _parts.Add(new Part(chunk, next, ChunkState.Unfinished));
                    return false;
                }
            }
        }
        catch (BrokerException unreadable)
        {
            _parts.Add(new Part(chunk, next, unreadable is RecordFormatException ? ChunkState.Unfinished : ChunkState.Damaged));
            if (records.Count == 0)
            {
                throw;
            }

            _failure = unreadable;    // those before it first
            return false;
        }

        _parts.Add(new Part(chunk, chunk.Next > chunk.Of.End ? chunk.Of.End : chunk.Next, ChunkState.Consumed));
        return true;
    }

    /// <summary>A chunk in hand.</summary>
    /// <param name="Next">After the batch, where the chunk has anything of it.</param>
    /// <param name="End">What becomes of it when the batch is finished.</param>
    private sealed record Part(Chunk Chunk, Offset? Next, ChunkState End);
}
