using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Streams.State;
using ActorBroker.Streams.Tasks;

namespace ActorBroker.Streams.Running;

/// <summary>An active task of this instance, with its buffered records.</summary>
/// <remarks>Owner: the <see cref="StreamWorker"/>.</remarks>
internal sealed class ActiveTask : IDisposable
{
    /// <summary>With <see cref="Topology.IdleAfter"/>, the longest wait for possibly older events in another partition, which may be
    /// failing over or blocked by a long transaction.</summary>
    private const long WaitMaxMs = 10_000;

    private readonly CancellationTokenSource _ended = new();
    private readonly int _merged;
    private long _waitsSinceMs;

    public ActiveTask(Topology topology, StreamTask task, IEnumerable<TopicPartition> partitions)
    {
        (Task, Ended) = (task, _ended.Token);
        Inboxes = [.. partitions.Select(partition => new Inbox(partition, task.LeadOf(partition.Topic), task.IsMoved(partition.Topic)))];
        _merged = Inboxes.Count(inbox => !inbox.IsMoved);
        Barrier = Array.Exists(Inboxes, inbox => inbox.LeadMs != Inboxes[0].LeadMs) ? new TableBarrier(topology, Inboxes) : null;
    }

    /// <summary>Null unless a stream joins a table.</summary>
    public TableBarrier? Barrier { get; }

    public StreamTask Task { get; }

    /// <summary>The buffered records of each partition that the task reads.</summary>
    public Inbox[] Inboxes { get; }

    public IdleClock Clock { get; } = new();

    /// <summary>Each store's changelog records sent since the last commit.</summary>
    public Dictionary<StoreNode, SentChanges> Changed { get; } = [];

    /// <summary>Its time at the last commit.</summary>
    public TaskTime CommittedTime { get; private set; }

    /// <summary>The restoration of its stores.</summary>
    public Task Loading { get; set; } = System.Threading.Tasks.Task.CompletedTask;

    /// <summary>Whether its stores are restored.</summary>
    public bool IsReady { get; set; }

    /// <summary>Set while a <see cref="TableSeeder"/> commits rows, before the task is ready.</summary>
    public bool IsSeeding { get; set; }

    /// <summary>Whether it takes part in commits and rollbacks.</summary>
    public bool IsCommitting => IsReady || IsSeeding;

    /// <summary>Cancelled when its partitions are revoked.</summary>
    public CancellationToken Ended { get; }

    public TopicPartition[] Partitions => [.. Inboxes.Select(inbox => inbox.Partition)];

    public bool IsIdle => Array.TrueForAll(Inboxes, inbox => inbox.Records.Count == 0);

    /// <summary>The inbox with the oldest event. Null if all are empty, or if another partition may still deliver an older event.</summary>
    public Inbox? Next(Func<TopicPartition, bool> isAtEnd, Func<TopicPartition, Offset?> positionOf, long nowMs)
    {
        var (next, mayGetOlderEvent) = (default(Inbox), false);
        foreach (var inbox in Inboxes)
        {
            if (inbox.Records.Count == 0)
            {
                // Moved records come from several tasks, in no order of time, so the watermark waits for them instead.
                mayGetOlderEvent |= _merged > 1 && !inbox.IsMoved && !isAtEnd(inbox.Partition);
            }
            else if (next is null || inbox.TurnMs < next.TurnMs)
            {
                next = inbox;
            }
        }

        if (!mayGetOlderEvent) _waitsSinceMs = 0;
        else if (_waitsSinceMs == 0) _waitsSinceMs = nowMs;

        // A moved event must not take the task's time past the records of its only input either.
        mayGetOlderEvent |= next is { IsMoved: true } && _merged == 1 && Inboxes[0] is { Records.Count: 0 } own && !isAtEnd(own.Partition);
        var waits = mayGetOlderEvent && (Task.IsTimedByEvents || _merged == 1 || nowMs - _waitsSinceMs < WaitMaxMs);
        if (next is null || waits || Barrier?.Allows(next, positionOf) == false)
        {
            return null;
        }

        Task.HasLaterRows = Barrier is not null && HasRowsAheadOf(next);
        Task.AreRowsMovedIn = Barrier?.AreRowsMovedIn(positionOf) != false;
        return next;
    }

    /// <summary>Records in each changed table how far it has read its source topic. Call before taking the task's changes.</summary>
    public void MarkSourcePositions()
    {
        foreach (var (node, store) in Task.Stores)
        {
            if (node.SourceTopic is { } topic && InboxOf(topic).Next is { } next)
            {
                SourcePosition.Write(store, next, Task.NewestMs);
            }
        }
    }

    public Inbox InboxOf(string topic) => Array.Find(Inboxes, inbox => inbox.Partition.Topic == topic)!;

    /// <summary>Applies the pending changes to the local stores, after a successful commit.</summary>
    public void Commit()
    {
        Task.Commit(node => Changed.GetValueOrDefault(node)?.Next);
        Changed.Clear();
        CommittedTime = Task.Time;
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

    private bool HasRowsAheadOf(Inbox next)
    {
        foreach (var inbox in Inboxes)
        {
            if (inbox.LeadMs > next.LeadMs && inbox.Records.Count > 0)
            {
                return true;
            }
        }

        return false;
    }
}

/// <summary>The buffered records and the offsets of one partition.</summary>
/// <param name="leadMs">See <see cref="StreamTask.LeadOf"/>.</param>
internal sealed class Inbox(TopicPartition partition, long leadMs, bool isMoved)
{
    /// <inheritdoc cref="StreamTask.IsMoved"/>
    public bool IsMoved => isMoved;

    public long LeadMs => leadMs;

    /// <summary>The stream time at which the first record is processed. Moved rows do not wait, because older ones may be behind
    /// them.</summary>
    public long TurnMs => isMoved && leadMs > 0 ? long.MinValue : Records.Peek().TimestampMs - leadMs;

    /// <summary>The offset after the last record that was buffered.</summary>
    public Offset Received { get; set; } = Offset.Zero;

    public TopicPartition Partition { get; } = partition;

    public Queue<InputRecord> Records { get; } = [];

    /// <summary>Whether the partition is paused because the buffer is full.</summary>
    public bool IsPaused { get; set; }

    /// <summary>The offset after the last record processed since the last commit, or null if there is none.</summary>
    public Offset? Next { get; set; }

    /// <summary>The last offset that this task committed, or null.</summary>
    public Offset? Committed { get; set; }
}
