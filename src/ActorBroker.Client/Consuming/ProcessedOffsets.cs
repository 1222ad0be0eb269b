using ActorBroker.Log;

namespace ActorBroker.Client.Consuming;

/// <summary>The commit rule for one assignment whose records are processed in any order: an offset may be committed when every earlier
/// record is complete.</summary>
/// <remarks>Not thread-safe. It keeps only the pending records, so it stays small while one of them is stuck.</remarks>
internal sealed class ProcessedOffsets(AssignedPartition of)
{
    private readonly LinkedList<PendingRecord> _pending = [];
    private Offset _committed = Offset.None;

    public AssignedPartition Of => of;

    public int PendingCount => _pending.Count;

    /// <summary>The record that holds the commit back, or null.</summary>
    public Offset? FirstPending => _pending.First?.Value.Offset;

    /// <summary>The offset after the last delivered record; <see cref="Offset.None"/> before the first, as for the following.</summary>
    public Offset DeliveredEnd { get; private set; } = Offset.None;

    /// <summary>The offset after the highest complete record.</summary>
    public Offset CompletedEnd { get; private set; } = Offset.None;

    /// <summary>The offset to commit.</summary>
    public Offset Committable => _pending.First?.Value.PreviousEnd ?? CompletedEnd;

    /// <summary>Whether a complete record is not committed, and so would be delivered again.</summary>
    public bool HasUncommitted => CompletedEnd > _committed;

    /// <summary>Whether a commit would move the group's offset.</summary>
    public bool IsCommitDue => Committable > _committed && !of.IsReleased;

    /// <summary>Adds a record that no commit may pass before it is complete.</summary>
    /// <returns>The argument for <see cref="Complete"/>.</returns>
    public LinkedListNode<PendingRecord> AddPending(Offset offset)
    {
        var added = _pending.AddLast(new PendingRecord(offset, DeliveredEnd));
        DeliveredEnd = offset + 1;
        return added;
    }

    /// <summary>Repeating it changes nothing.</summary>
    public void Complete(LinkedListNode<PendingRecord> record)
    {
        record.List?.Remove(record);
        CompletedEnd = Offset.Max(CompletedEnd, record.Value.Offset + 1);
    }

    public void OnCommitted(Offset offset) => _committed = Offset.Max(_committed, offset);
}

/// <param name="PreviousEnd">The offset after the record that was delivered before it.</param>
internal readonly record struct PendingRecord(Offset Offset, Offset PreviousEnd);
