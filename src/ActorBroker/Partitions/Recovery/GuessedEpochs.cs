using ActorBroker.Log;
using ActorBroker.Raft;

namespace ActorBroker.Partitions.Recovery;

/// <summary>Reconciles Raft's hard state with a recovered log. Recovery has to guess the leader epochs of a damaged range that the epoch
/// file does not cover, and Raft must not take such a guess for a fact.</summary>
internal static class GuessedEpochs
{
    /// <summary>Whether the log ends in an epoch that the replica has never reached, or a control entry's epoch is out of order with those
    /// of the records beside it. Raft cannot use such a log.</summary>
    public static bool Contradict(HardState state, PartitionLog log) => log.LastEpoch.Value > state.Epoch
        || (state.Controls.Entries.Any(entry => IsOutOfOrder(entry, log)) && IsDamaged(log));

    /// <summary>Lowers the commit index to the start of the damage at the end of the log. If the leader has another epoch there, the
    /// replica then fetches those records again, instead of stopping over a conflict with committed data.</summary>
    public static HardState WithoutCommitOfDamagedTail(HardState state, PartitionLog log)
    {
        var intactEnd = IntactEndOf(log);
        if (intactEnd == log.Offsets.End)
        {
            return state;
        }

        var from = Math.Max(intactEnd.Value, state.Controls.StartOffset);
        return state with { CommitHint = Math.Min(state.CommitHint, state.Controls.RecordIndexAt(from)) };
    }

    /// <summary>The offset after the last intact batch. A damaged range ends with its segment, so several may follow that batch.</summary>
    private static Offset IntactEndOf(PartitionLog log)
    {
        var end = log.Offsets.End;
        while (end > log.Offsets.Start)
        {
            log.Damage.Verify(end + -1, end);
            if (log.Damage.Find(end + -1, end) is not { } damaged) break;
            end = Offset.Max(damaged.From, log.Offsets.Start);
        }

        return end;
    }

    /// <summary>A log that was closed cleanly has not been read yet. If it has only one batch, an older epoch file shows only as damage of
    /// that batch.</summary>
    private static bool IsDamaged(PartitionLog log)
    {
        log.Damage.Verify(log.Offsets.End + -1, log.Offsets.End);
        return log.Damage.Ranges.Count > 0;
    }

    private static bool IsOutOfOrder(ControlEntry entry, PartitionLog log)
    {
        var (start, next, end) = (log.Offsets.Start, new Offset(entry.Offset), log.Offsets.End);
        var before = start < next && next <= end ? log.EpochAt(next + -1) : LeaderEpoch.None;
        var after = start <= next && next < end ? log.EpochAt(next) : LeaderEpoch.None;
        return before.Value > entry.Epoch || (after != LeaderEpoch.None && after.Value < entry.Epoch);
    }
}
