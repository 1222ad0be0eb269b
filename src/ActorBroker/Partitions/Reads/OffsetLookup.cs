using ActorBroker.Log;
using ActorBroker.Partitions.Tiering;

namespace ActorBroker.Partitions.Reads;

/// <summary>Serves offset and epoch lookups from a leader's log.</summary>
/// <remarks>Called by the log's owner. A lookup by timestamp requires that all buffered batches have been written.</remarks>
internal static class OffsetLookup
{
    /// <param name="unreadable">Set if the result comes from the header of a batch whose records cannot be read.</param>
    public static OffsetFound Find(FindOffset command, PartitionLog log, TieredLog tier, LeaderEpoch epoch, out UnreadableBatch? unreadable)
    {
        var end = command.IsCommittedOnly ? log.LastStable : log.Offsets.HighWatermark;
        var localStart = Offset.Min(tier.LocalStart, log.Offsets.End);
        var startEpoch = tier.Start < localStart ? LeaderEpoch.None : log.EpochAt(localStart);
        unreadable = null;
        return command.Query switch
        {
            OffsetQuery.Latest => new OffsetFound(command.Id, end, -1, epoch),
            OffsetQuery.Earliest => new OffsetFound(command.Id, tier.Start, -1, startEpoch),
            OffsetQuery.EarliestLocal => new OffsetFound(command.Id, localStart, -1, log.EpochAt(localStart)),
            OffsetQuery.LastTiered or OffsetQuery.EarliestPendingUpload => FindTiered(command, tier.Root),
            OffsetQuery.ErasuresEnd =>
                new OffsetFound(command.Id, Offset.Max(log.Erasures.End, new(tier.Root?.Erasure.Wanted ?? 0)), -1, LeaderEpoch.None),
            OffsetQuery.AtTimestamp => Hit(command, log.FindByTimestamp(command.Timestamp, localStart, end), out unreadable),
            OffsetQuery.MaxTimestamp => Hit(command, log.FindMaxTimestamp(localStart, end), out unreadable),
        };
    }

    /// <summary>The last uploaded offset, or the next one to upload; −1 if there is none.</summary>
    public static OffsetFound FindTiered(FindOffset command, RemoteRoot? root)
    {
        var offset = root is not { IsDisabled: false } ? Offset.None
            : command.Query == OffsetQuery.EarliestPendingUpload ? root.End
            : root.Summary.End > root.Start ? root.End + -1
            : Offset.None;
        return new OffsetFound(command.Id, offset, -1, LeaderEpoch.None);
    }

    /// <summary>The current epoch starts at the log end even before its first batch, so all epochs from that of the log's last batch to the
    /// current one end at the log end.</summary>
    public static EpochEndFound Find(FindEpochEnd command, PartitionLog log, LeaderEpoch epoch)
    {
        var (wanted, last) = (command.Epoch, log.LastEpoch);
        return new EpochEndFound(
            command.Id,
            wanted <= last || wanted > epoch ? log.EndOfEpoch(wanted)
            : new EpochEnd(wanted == epoch || last == LeaderEpoch.None ? wanted : last, log.Offsets.End));
    }

    private static OffsetFound Hit(FindOffset command, TimestampHit? hit, out UnreadableBatch? unreadable)
    {
        unreadable = hit?.Unreadable;
        return hit is { } found
            ? new OffsetFound(command.Id, found.Offset, found.Timestamp, found.Epoch)
            : new OffsetFound(command.Id, Offset.None, -1, LeaderEpoch.None);
    }
}
