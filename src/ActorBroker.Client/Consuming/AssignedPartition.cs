using ActorBroker.Client.Retrying;
using ActorBroker.Client.Wire;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Client.Consuming;

/// <summary>A partition's state from its assignment or last seek until its revocation or next seek. A seek creates a new instance, and late
/// data for the old one is dropped.</summary>
/// <remarks>The members up to "the engine's part" are thread-safe; only the engine (<c>ConsumerEngineActor</c>) uses the rest.</remarks>
internal sealed class AssignedPartition(TopicPartition partition, Start start, int shareBytes)
{
    private long _position = -1;
    private long _deliveredEnd = -1;
    private long _sentEnd = -1;
    private long _highWatermark = -1;
    private volatile bool _isRevoked;
    private volatile bool _isReleased;
    private volatile bool _isPositionInvalid;
    private volatile bool _isPaused;
    private volatile Receipt? _lastReceipt;

    public TopicPartition Partition { get; } = partition;

    /// <summary>The exclusive end offset; null to read forever.</summary>
    public Offset? End { get; init; }

    public bool IsAtEnd => Position >= End;

    /// <summary>Whether it was revoked or replaced, so that no more records are delivered. Never reset.</summary>
    public bool IsRevoked => _isRevoked;

    /// <summary>Whether its revocation is complete, or it was replaced, so that its offsets must not be committed. Never reset.</summary>
    public bool IsReleased => _isReleased;

    /// <summary>The topic to which its offsets belong. Set before the first fetch, and empty if the broker has no topic IDs.</summary>
    public Guid TopicId { get; set; }

    /// <summary>The offset after all that was delivered or skipped.</summary>
    public Offset ReadEnd => new(Math.Max(Volatile.Read(ref _position), Volatile.Read(ref _deliveredEnd)));

    public bool IsPaused
    {
        get => _isPaused;
        set => _isPaused = value;
    }

    /// <summary>Offset of the first record that does not count as processed; null until it is known, and after
    /// <see cref="InvalidatePosition"/>.</summary>
    public Offset? Position => Volatile.Read(ref _position) is var position and >= 0 && !_isPositionInvalid ? new Offset(position) : null;

    /// <summary>Null until the broker has reported it.</summary>
    public Offset? HighWatermark
    {
        get => Volatile.Read(ref _highWatermark) is var end and >= 0 ? new Offset(end) : null;
        set => Volatile.Write(ref _highWatermark, value?.Value ?? -1);
    }

    /// <summary>Tracks whether the last delivered record failed and must be retried. Null if the consumer has no retries.</summary>
    public Receipt? LastReceipt
    {
        get => _lastReceipt;
        set => _lastReceipt = value;
    }

    /// <summary>The committed offset found at assignment, if requested. Set before the first record is delivered.</summary>
    public CommittedOffset? FoundCommit { get; set; }

    public long? Lag => Position is { } position && HighWatermark is { } end ? Math.Max(0, end - position) : null;

    /// <summary>Records the offset after the last record that was delivered to the application.</summary>
    public void MarkDelivered(Offset end) => Volatile.Write(ref _deliveredEnd, end.Value);

    /// <summary>Returns the offset after all delivered records, and marks it as sent to a transaction; null if unknown.</summary>
    public Offset? Send()
    {
        MarkDeliveredAsProcessed();
        Volatile.Write(ref _sentEnd, Volatile.Read(ref _deliveredEnd));
        return Position;
    }

    /// <summary>Whether records were delivered whose offsets no transaction has received.</summary>
    public bool HasUnsentOffsets => Volatile.Read(ref _deliveredEnd) > Volatile.Read(ref _sentEnd);

    /// <summary>Counts all delivered records as processed.</summary>
    public void MarkDeliveredAsProcessed() => MoveTo(new Offset(Volatile.Read(ref _deliveredEnd)));

    /// <summary>Advances the position, but not beyond the end offset.</summary>
    public void MoveTo(Offset position)
    {
        position = position > End ? End.Value : position;
        for (var seen = Volatile.Read(ref _position); position.Value > seen;)
        {
            var before = Interlocked.CompareExchange(ref _position, position.Value, seen);
            if (before == seen)
            {
                return;
            }

            seen = before;
        }
    }

    public GroupOffset ToCommit(Offset next) => new(Partition, next, LeaderEpoch.None, "") { TopicId = TopicId };

    public void MarkRevoked() => _isRevoked = true;

    public void MarkReleased() => (_isRevoked, _isReleased) = (true, true);

    /// <summary>Discards the position after a seek on a revoked partition, so that the delivered records are not committed as
    /// processed.</summary>
    public void InvalidatePosition() => _isPositionInvalid = true;

    // ---- the engine's part

    /// <summary>How the start offset is resolved.</summary>
    public Start Start { get; set; } = start;

    /// <summary>Completed when the start offset is resolved.</summary>
    public TaskCompletionSource? SeekDone { get; set; }

    /// <summary>Whether a start offset lookup is running.</summary>
    public bool IsBeingResolved { get; set; }

    /// <summary>The offset at which the next fetch stream starts.</summary>
    public Offset NextFetch { get; set; } = Offset.None;

    /// <summary>Whether it has records left to fetch, and no stream for them.</summary>
    public bool NeedsStream => !IsRevoked && !IsFaulted && Stream == 0 && NextFetch != Offset.None && !(NextFetch >= End);

    /// <summary>Whether a broker has served it with its <see cref="TopicId"/>.</summary>
    public bool IsTopicConfirmed { get; set; }

    /// <summary>Whether the application is told that its topic is gone, so that a seek means the next topic of that name.</summary>
    public bool IsTopicDeleted { get; set; }

    /// <summary>The last offset committed.</summary>
    public Offset Committed { get; set; } = Offset.None;

    /// <summary>The ID of its open fetch stream, over which batches arrive as far as <c>Credit</c> allows; 0 for none.</summary>
    public int Stream { get; set; }

    /// <summary>The node that serves the stream.</summary>
    public NodeId Node { get; set; } = NodeId.None;

    public StreamCredit Credit { get; } = new(shareBytes);

    /// <summary>The received chunks, oldest first.</summary>
    public LinkedList<Chunk> Chunks { get; } = new();

    /// <summary>Whether it is in the round-robin queue of partitions with buffered data.</summary>
    public bool IsQueued { get; set; }

    /// <summary>Whether fetching is suspended until the error has been reported to the application.</summary>
    public bool IsFaulted { get; set; }

    /// <summary>Whether the error was reported. Fetching resumes if the application polls again.</summary>
    public bool IsFaultReported { get; set; }

    /// <summary>Delays the start offset lookup until the OnAssigned callback has completed.</summary>
    public bool AwaitsOnAssigned { get; set; }

    /// <summary>The backoff before the stream is reopened.</summary>
    public TimeSpan Pause { get; set; }
}

/// <summary>Whole batches of one partition, as fetched.</summary>
/// <param name="Next">Offset after the last one.</param>
internal sealed record Chunk(AssignedPartition Of, ReadOnlyMemory<byte> Batches, Offset Next)
{
    public IReadOnlyList<FetchResponse.AbortedTransaction> Aborted { get; init; } = [];
}
