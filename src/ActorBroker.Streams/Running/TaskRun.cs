using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Streams.Tasks;

namespace ActorBroker.Streams.Running;

/// <summary>A task that this process runs, and the records that wait for it.</summary>
/// <remarks>Owner: the <see cref="StreamWorker"/>.</remarks>
internal sealed class TaskRun : IDisposable
{
    /// <summary>For events that another partition may have, whose leader may be changing. It may also be the transaction of somebody who is in no hurry.</summary>
    private const long WaitMaxMs = 10_000;

    private readonly CancellationTokenSource _ended = new();
    private long _waitsSinceMs;

    public TaskRun(StreamTask task, IEnumerable<TopicPartition> partitions) =>
        (Task, Inboxes, Ended) = (task, [.. partitions.Select(partition => new Inbox(partition))], _ended.Token);

    public StreamTask Task { get; }

    /// <summary>One for each partition that it reads.</summary>
    public Inbox[] Inboxes { get; }

    public IdleClock Clock { get; } = new();

    /// <summary>Of each store, what was sent since the last commit.</summary>
    public Dictionary<StoreNode, SentChanges> Changed { get; } = [];

    /// <summary>Fills its stores.</summary>
    public Task Loading { get; set; } = System.Threading.Tasks.Task.CompletedTask;

    /// <summary>Its stores are filled.</summary>
    public bool IsReady { get; set; }

    /// <summary>Its partitions are somebody else's.</summary>
    public CancellationToken Ended { get; }

    public TopicPartition[] Partitions => [.. Inboxes.Select(inbox => inbox.Partition)];

    public bool IsIdle => Array.TrueForAll(Inboxes, inbox => inbox.Records.Count == 0);

    /// <summary>Where the oldest event waits. Null: nothing does, or an older one may be on its way in another partition.</summary>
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

        _waitsSinceMs = !mayBeOlder ? 0 : _waitsSinceMs == 0 ? nowMs : _waitsSinceMs;
        return mayBeOlder && nowMs - _waitsSinceMs < WaitMaxMs ? null : next;
    }

    /// <summary>All since the last commit has happened.</summary>
    public void Commit()
    {
        Task.Commit(node => node.IsSource ? Array.Find(Inboxes, inbox => inbox.Partition.Topic == node.Topic)?.Next : Changed.TryGetValue(node, out var last) ? last.Next : null);
        Changed.Clear();
        foreach (var inbox in Inboxes)
        {
            (inbox.Committed, inbox.Next) = (inbox.Next ?? inbox.Committed, null);
        }
    }

    /// <summary>Goes back to the last commit, as if nothing had come since.</summary>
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

/// <summary>What has come of one partition.</summary>
internal sealed class Inbox(TopicPartition partition)
{
    public TopicPartition Partition { get; } = partition;

    public Queue<Arrived> Records { get; } = [];

    /// <summary>It has enough for now.</summary>
    public bool IsPaused { get; set; }

    /// <summary>Offset behind the last record that was processed since the last commit; null: none was.</summary>
    public Offset? Next { get; set; }

    /// <summary>Last position that was committed here; null: none was.</summary>
    public Offset? Committed { get; set; }
}
