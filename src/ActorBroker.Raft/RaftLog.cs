using System.Collections.Immutable;

namespace ActorBroker.Raft;

/// <summary>The caller's recovered log, all of which is durable.</summary>
/// <param name="Start">The log start offset.</param>
/// <param name="End">The log end offset, which the next record gets.</param>
/// <param name="Epochs">Covers every record from <paramref name="Start"/> on, and the preceding record, if any.</param>
/// <param name="MayLackTail">The machine lost power without a clean shutdown of this log, so records that were reported as durable may be
/// lost. Set it at every start until a <see cref="PersistHardState"/> has completed.</param>
internal sealed record LogState(long Start, long End, ImmutableArray<EpochStart> Epochs, bool MayLackTail = false)
{
    public static LogState Empty { get; } = new(0, 0, []);
}

/// <summary>The Raft log: the caller's records and, between them, the control entries (no-ops and membership changes, which take a Raft
/// index but no offset).</summary>
/// <remarks>All positions are Raft indexes, not offsets, and all ends are exclusive. Whenever a position moves, the log checks that the
/// positions are still in order.</remarks>
internal sealed class RaftLog
{
    public RaftLog(LogState recovered, ControlEntries controls, long commitHint)
    {
        // Compaction can merge the first batch with deleted records, whose indexes are no longer known.
        var start = Math.Max(recovered.Start, controls.StartOffset);
        Controls = controls.DropBefore(start);
        Start = Controls.FirstIndexAt(start);
        Durable = End = Controls.RecordIndexAt(recovered.End);
        Commit = Math.Max(Start, Math.Min(commitHint, End));
        Epochs = Controls.MergeEpochs(recovered.Epochs, start, recovered.End);
        Check.That(Epochs.LastEpoch == Epochs.EpochBefore(End));
        Verify();
    }

    public long Start { get; private set; }

    /// <summary>The entries before this index are committed.</summary>
    public long Commit { get; private set; }

    /// <summary>The entries before this index survive a crash.</summary>
    public long Durable { get; private set; }

    public long End { get; private set; }

    public EpochHistory Epochs { get; }

    public int LastEpoch => Epochs.LastEpoch;

    public ControlEntries Controls { get; private set; }

    public long OffsetAt(long index) => Controls.OffsetAt(index);

    /// <summary>Marks an entry that was just appended as taking no offset. It is durable as soon as the entries before it are, because no
    /// later effect runs until the hard state that contains it is persisted.</summary>
    public void MarkControl(long index)
    {
        Check.That(Durable <= index && index < End);
        Controls = Controls.Append(index, LastEpoch);
        if (Durable == index)
        {
            Durable++;
        }
    }

    public void Append(int epoch, long end)
    {
        Check.That(end > End);
        Epochs.Append(epoch, End);
        End = end;
        Verify();
    }

    public void DurableTo(long end)
    {
        Check.AtMost(end, End);
        Durable = Math.Max(Durable, end);
        Verify();
    }

    public void CommitTo(long end)
    {
        Check.That(Commit < end);
        Commit = end;
        Verify();
    }

    /// <summary>Resets the commit index after committed entries may have been lost elsewhere, so that this log may be truncated.</summary>
    public void ForgetCommit() => Commit = Start;

    public void TruncateTo(long end)
    {
        Check.That(Commit <= end);
        Check.That(end < End);
        (End, Durable) = (end, Math.Min(Durable, end));
        Epochs.TruncateTo(end);
        Controls = Controls.TruncateTo(end);
        Verify();
    }

    public void StartMovedTo(long start)
    {
        Check.That(Start <= start);
        Start = start;
        Controls = Controls.DropBefore(OffsetAt(start));
        Durable = Math.Max(Durable, Controls.RecordIndexAt(OffsetAt(start)));
        Epochs.DropBefore(start);
        Verify();
    }

    public void ResetTo(StartOverPoint point, IEnumerable<EpochStart> epochs)
    {
        var start = point.StartOffset;
        Check.That(Commit < start);
        (Start, Commit, Durable, End) = (start, start, start, start);
        Controls = ControlEntries.At(point);
        Epochs.Replace(epochs);
        Verify();
    }

    private void Verify()
    {
        Check.That(0 <= Start);
        Check.That(Start <= Commit);
        Check.That(Commit <= End);
        Check.That(Start <= Durable);
        Check.That(Durable <= End);
        Check.That(Start == 0 || Epochs.EpochBefore(Start) != EpochHistory.None);
    }
}
