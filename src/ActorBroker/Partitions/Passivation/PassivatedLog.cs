using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions.Maintenance;
using ActorBroker.Partitions.Reads;
using ActorBroker.Partitions.Repair;
using ActorBroker.Partitions.Tiering;
using ActorBroker.Topics;

namespace ActorBroker.Partitions.Passivation;

/// <summary>The summary of a cleanly closed log. It suffices to resume leading, serve common offset requests and schedule retention without
/// opening the log.</summary>
/// <param name="Epoch">The epoch that the replica leads; <see cref="LeaderEpoch.None"/> on a follower.</param>
/// <param name="StartEpoch">The epoch of the batch at <paramref name="Start"/>.</param>
/// <param name="End">The log end, which is also the high watermark.</param>
/// <param name="OldestMs">Largest timestamp of the oldest segment that holds records.</param>
/// <param name="OldestBytes">The size of that segment; 0 if the log is empty.</param>
/// <param name="Bytes">The size of all segments.</param>
/// <param name="IsNew">The partition is unused and has no folder yet. Its first term starts with its first message.</param>
internal sealed record PassivatedLog(
    LeaderEpoch Epoch, Offset Start, LeaderEpoch StartEpoch, Offset End, long OldestMs, long OldestBytes, long Bytes, bool IsNew)
{
    /// <summary>The log has delayed records. Nothing would activate a passivated partition when they are due, so such a log is closed only
    /// at shutdown or while its topic is hidden, and opened at startup and by the undelete.</summary>
    public bool HasWaiting { get; init; }

    /// <summary>The replica has peers, so it needs them to confirm that it still leads.</summary>
    public bool HasPeers { get; init; }

    /// <summary>The pointer to the manifest in the object store; null if the log was never tiered.</summary>
    public RemoteRoot? Remote { get; init; }

    /// <summary>All that is left to compact. Null if only the open log can tell: closed segments await compaction, the topic was not
    /// compacted when the log was closed, or an older version closed it.</summary>
    public UncompactedTail? Uncompacted { get; init; }

    /// <summary>The log start that clients see; <see cref="Start"/> is the local one.</summary>
    public Offset TieredLogStart => Remote?.StartWith(Start) ?? Start;

    /// <summary>An unused partition.</summary>
    public static PassivatedLog New(LeaderEpoch epoch) => new(epoch, Offset.Zero, LeaderEpoch.None, Offset.Zero, -1, 0, 0, IsNew: true);

    /// <summary>Summarizes a log before it is closed. All of its batches must be written and committed.</summary>
    public static PassivatedLog Of(PartitionLog log, LeaderEpoch epoch, RemoteRoot? remote, TopicSettings topic)
    {
        var oldest = log.Oldest;
        return new PassivatedLog(
            epoch, log.Offsets.Start, log.EpochAt(log.Offsets.Start), log.Offsets.End, oldest?.NewestMs ?? -1, oldest?.Bytes ?? 0,
            log.SizeInBytes, IsNew: false)
        {
            HasWaiting = log.DelayedRecords is not null,
            Remote = remote,
            Uncompacted = topic.IsCompacted && !UncompactedTail.HasClosedSegments(log) ? UncompactedTail.Of(log) : null,
        };
    }

    /// <summary>Whether retention might delete the oldest segment. Only the open log can decide.</summary>
    public bool IsRetentionDue(TopicSettings topic, long nowMs) =>
        OldestBytes > 0 && Epoch != LeaderEpoch.None && TieringSettings.LocalRetention(topic) is var (age, bytes)
        && (nowMs - OldestMs > age?.TotalMilliseconds || Bytes - OldestBytes >= bytes);

    public bool AwaitsDelivery(TopicSettings topic) => HasWaiting && !topic.IsHidden;

    public bool MayAwaitCompaction(TopicSettings topic) =>
        topic is { IsCompacted: true, IsHidden: false } && Bytes > 0 && Uncompacted is null;

    /// <summary>Compaction can be due on a follower too, because every replica compacts its own log.</summary>
    public bool IsCompactionDue(TopicSettings topic, long nowMs) =>
        MayAwaitCompaction(topic) || (topic.IsCompacted && Uncompacted?.IsRollDue(topic, Bytes, nowMs) == true);

    /// <summary>Whether this leader has work in the object store, or might have.</summary>
    /// <param name="unread">See <see cref="PartitionContext.FirstUnreadVersion"/>.</param>
    public bool IsTieringDue(TopicSettings topic, Offset unread, long nowMs) => Epoch != LeaderEpoch.None && Remote switch
    {
        { } any when any.HasGarbage || any.Sweep.IsDue(nowMs) => true,
        { IsDisabled: false } root => (topic.Tiering.Uploads && root.End < End) || topic.Tiering.DeletesAll
            || root.IsExpiryDue(topic, root.End < End ? Bytes : 0, End.Value, nowMs)
            || root.Summary.IsCompactionDue(topic, Offset.Min(End, unread).Value, nowMs, awaitsSinks: unread < root.End)
            || RemoteErasure.MayHold(root, topic, new(root.Erasure.Wanted)),
        _ => topic.Tiering.Uploads && End > Offset.Zero,
    };

    public bool AwaitsRestore(TopicSettings topic) =>
        topic.Tiering.Restores && (Remote is null ? End == Offset.Zero : !Remote.IsDisabled && Remote.End > End);

    /// <summary>Whether a fetch has nothing to read from this leader. False for a single replica that has been used, because it may have an
    /// open transaction, which the summary does not show.</summary>
    public bool IsCaughtUp(Fetch fetch) =>
        (HasPeers || IsNew) && !HasWaiting && Epoch != LeaderEpoch.None && fetch.From == End && fetch.ReadReplica == NodeId.None
        && (fetch.CurrentEpoch == LeaderEpoch.None || fetch.CurrentEpoch == Epoch);

    /// <summary>The reply to a request that the summary can serve; null for any other message.</summary>
    public IReply? Respond(object message) => message switch
    {
        FindOffset request when Epoch == LeaderEpoch.None => new FetchRefused(request.Id, FetchError.NotLeader, Offset.None, Offset.None),
        FindOffset { ConfirmsLeader: true, Query: OffsetQuery.Latest } when HasPeers => null,
        FindOffset request => Respond(request),
        ListProducers request when End == Offset.Zero && Epoch != LeaderEpoch.None => new ProducersListed(request.Id, []),
        FindScrubTarget request => ScrubTarget.Of(request, this),
        MeasureLog request => new LogMeasured(request.Id, Bytes),
        _ => null,
    };

    private OffsetFound? Respond(FindOffset request)
    {
        if (request.CurrentEpoch != LeaderEpoch.None && request.CurrentEpoch != Epoch)
        {
            return null;
        }

        var mayHideOpenTransaction = !HasPeers && !IsNew;
        return request.Query switch
        {
            OffsetQuery.Latest when request.IsCommittedOnly && mayHideOpenTransaction => null,
            OffsetQuery.Latest => new OffsetFound(request.Id, End, -1, Epoch),
            OffsetQuery.Earliest when TieredLogStart != Start => new OffsetFound(request.Id, TieredLogStart, -1, LeaderEpoch.None),
            OffsetQuery.Earliest or OffsetQuery.EarliestLocal => new OffsetFound(request.Id, Start, -1, StartEpoch),
            OffsetQuery.LastTiered or OffsetQuery.EarliestPendingUpload => OffsetLookup.FindTiered(request, Remote),
            OffsetQuery.ErasuresEnd => End == Offset.Zero ? new OffsetFound(request.Id, End, -1, LeaderEpoch.None) : null,
            _ => TieredLogStart == End ? new OffsetFound(request.Id, Offset.None, -1, LeaderEpoch.None) : null,
        };
    }
}
