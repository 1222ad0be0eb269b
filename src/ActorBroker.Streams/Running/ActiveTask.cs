using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Streams.Tasks;

namespace ActorBroker.Streams.Running;

/// <summary>An active task of this instance, with its buffered records.</summary>
/// <remarks>Owner: the <see cref="StreamWorker"/>.</remarks>
internal sealed class ActiveTask : IDisposable
{
    /// <summary>The longest wait for possibly older events in another partition, which may be failing over or blocked by a long
    /// transaction.</summary>
    private const long WaitMaxMs = 10_000;

    private readonly CancellationTokenSource _ended = new();
    private long _waitsSinceMs;

    public ActiveTask(StreamTask task, IEnumerable<TopicPartition> partitions) =>
        (Task, Inboxes, Ended) = (task, [.. partitions.Select(partition => new Inbox(partition))], _ended.Token);

    public StreamTask Task { get; }

    /// <summary>One for each partition that it reads.</summary>
    public Inbox[] Inboxes { get; }

    public IdleClock Clock { get; } = new();

    /// <summary>Each store's changelog records sent since the last commit.</summary>
    public Dictionary<StoreNode, SentChanges> Changed { get; } = [];

    /// <summary>The restoration of its stores.</summary>
    public Task Loading { get; set; } = System.Threading.Tasks.Task.CompletedTask;

    /// <summary>Whether its stores are restored.</summary>
    public bool IsReady { get; set; }

    /// <summary>Cancelled when its partitions are revoked.</summary>
    public CancellationToken Ended { get; }

    public TopicPartition[] Partitions => [.. Inboxes.Select(inbox => inbox.Partition)];

    public bool IsIdle => Array.TrueForAll(Inboxes, inbox => inbox.Records.Count == 0);

    /// <summary>The inbox with the oldest event. Null if all are empty, or if another partition may still deliver an older event.</summary>
    public Inbox? Next(Func<TopicPartition, bool> isAtEnd, long nowMs)
    {
        var (next, mayBeOlder) = (default(Inbox), false);
        foreach (var inbox in Inboxes)
        {
            if (inbox.Records.Count == 0)
            {
                mayBeOlder |= Inboxes.Length > 1 && !isAtEnd(inbox.Partition);
            }
            else if (next is null || inbox.Records.Peek().TimestampMs < next.Records.Peek().TimestampMs)
            {
                next = inbox;
            }
        }

        if (!mayBeOlder) _waitsSinceMs = 0;
        else if (_waitsSinceMs == 0) _waitsSinceMs = nowMs;
        return mayBeOlder && nowMs - _waitsSinceMs < WaitMaxMs ? null : next;
    }

    /// <summary>Applies the pending changes to the local stores, after a successful commit.</summary>
    public void Commit()
    {
        Task.Commit(node => node.IsSource
            ? Array.Find(Inboxes, inbox => inbox.Partition.Topic == node.Topic)?.Next
            : Changed.GetValueOrDefault(node)?.Next);
        Changed.Clear();
        foreach (var inbox in Inboxes)
        {
            (inbox.Committed, inbox.Next) = (inbox.Next ?? inbox.Committed, null);
        }
    }

    /// <summary>Discards all records and changes since the last commit.</summary>
    public void Rollback()
    {
        foreach (var inbox in Inboxes)
        {
            inbox.Records.Clear();
            inbox.Next = null;
        }

        Changed.Clear();
        Task.Rollback();
    }

    public void Dispose()
    {
        _ended.Cancel();
        _ended.Dispose();
    }
}

/// <summary>The buffered records and the offsets of one partition.</summary>
internal sealed class Inbox(TopicPartition partition)
{
    public TopicPartition Partition { get; } = partition;

    public Queue<InputRecord> Records { get; } = [];

    /// <summary>Whether the partition is paused because the buffer is full.</summary>
    public bool IsPaused { get; set; }

    /// <summary>The offset after the last record processed since the last commit, or null if there is none.</summary>
    public Offset? Next { get; set; }

    /// <summary>The last offset that this task committed, or null.</summary>
    public Offset? Committed { get; set; }
}
