using System.Runtime.InteropServices;
using ActorBroker.Log;
using ActorBroker.Partitions.Keys.Index;
using ActorBroker.Partitions.States;
using ActorBroker.Partitions.Tiering;
using ActorBroker.Replication;
using Akka.Actor;

namespace ActorBroker.Partitions.Keys;

/// <summary>Before a key's last record is deleted, appends its version to the log. So the log alone determines every version, also for a
/// new replica, a linked cluster or a restore.</summary>
/// <remarks>A pass goes through the index in slices, and its last batch states what may be deleted. A new leader begins the pass again.
/// Owner: <see cref="KeyLeader"/>.</remarks>
internal sealed class VersionCarrier(IPartitionView actor, LeaderState leader, KeyedLog keys)
{
    private const int SliceEntries = 8192;

    /// <summary>A pass for retention covers at least this fraction of the log, because it reads the whole index.</summary>
    private const int AheadDivisor = 8;

    private readonly List<(DeleteRecords Command, IActorRef Client)> _deletions = [];
    private Pass? _pass;
    private LostRange[] _losses = [], _carriedLosses = [];
    private long _expiredEnd;
    private bool _isRetentionHeld;

    public bool IsIdle => _pass is null && _deletions.Count == 0 && !IsDue;

    private PartitionLog Log => leader.Replica.Log;

    private TieredLog Tier => leader.Replica.Tier;

    private IndexState State => keys.Index.State;

    /// <summary>The end of what retention, DeleteRecords and turning tiering off are about to delete.</summary>
    private long WantedStart => Math.Max(
        _deletions.Count == 0 ? _expiredEnd : Math.Max(_expiredEnd, _deletions.Max(each => each.Command.Before.Value)),
        actor.Topic.Tiering.DeletesAll ? Tier.Active?.End.Value ?? 0 : 0);

    private bool IsDue => !actor.Topic.Link.IsLinked && State is var state && state.Carried is var (start, finalEnd)
        && (_losses.Length > 0 || WantedStart > Math.Max(start, Tier.Start.Value) || (state.CountedEnd > finalEnd && keys.FinalizesCounts)
            || (actor.Topic.IsCompacted && Math.Min(state.ExpiringEnd, keys.CleanedTo) > finalEnd));

    /// <summary>Holds a deletion until the versions that it would lose are carried, and then sends it again.</summary>
    /// <returns>False if it may proceed now.</returns>
    public bool TryHold(DeleteRecords command, IActorRef client)
    {
        var before = command.Before == Offset.None ? Log.Offsets.HighWatermark : command.Before;
        if (before <= keys.StartMax || before > Log.Offsets.HighWatermark || actor.Topic.Link.IsLinked)
        {
            return false;
        }

        if (_deletions.Count < actor.PartitionContext.Settings.AppendsPendingMax)
        {
            _deletions.Add((command with { Before = before }, client));
        }
        else
        {
            leader.Reads.Refuse(command.Id, FetchError.Overloaded, client);
        }

        return true;
    }

    /// <summary>Keeps the versions of the keys whose last record is lost, as far as the index has seen those records.</summary>
    /// <returns>The losses for which that is done. Ask again for the others.</returns>
    public LostRange[] CarryVersionsOf(LostRange[] losses)
    {
        _losses = [.. losses.Except(_carriedLosses)];
        return [.. losses.Intersect(_carriedLosses)];
    }

    /// <summary>Continues the deletions that have waited.</summary>
    public void OnCarried()
    {
        _deletions.ForEach(each => actor.ActorContext.Self.Tell(each.Command, each.Client));
        _deletions.Clear();
        if (_isRetentionHeld && leader.CanPropose)
        {
            _isRetentionHeld = false;
            leader.OnApplyRetention();
        }
    }

    public void RefuseAll(FetchError error)
    {
        _deletions.ForEach(each => Refusals.Refuse(each.Command, each.Client, actor.ActorContext.Self, AppendError.NotLeader, error));
        _deletions.Clear();
    }

    public void AfterMessage(object message)
    {
        // Carried versions expire like records, and are carried again. Only the periodic check does that, or it might never end.
        if (message is ApplyRetention || (message is TierTick && State.RecordsEnd > State.Carried.Start))
        {
            FindExpired();
        }

        _pass = _pass?.Generation == keys.Generation ? _pass : null;
        if ((_pass is null && !IsDue) || !keys.IsComplete || !leader.CanCarryVersions || _pass?.WrittenEnd > Log.Offsets.HighWatermark)
        {
            return;
        }

        _pass ??= new Pass(
            new CarriedRange(WantedStart, State.End), (keys.Index.StoredEntries / SliceEntries) + 1, keys.Generation, _losses);
        Advance(_pass);
    }

    private void FindExpired()
    {
        var (topic, start, end) = (actor.Topic, Tier.Start.Value, Log.Offsets.HighWatermark.Value);
        var nowMs = RetentionTime.Of(actor.PartitionContext.Storage.Clock).DeletionMs;
        var expired = !Tier.IsRemote(Tier.Start) ? Log.RetentionStart(topic.AgeMax, topic.BytesMax, Log.Offsets.HighWatermark).Value : 0;
        if (Tier.Active is { Summary: { OldestBytes: > 0 } remote } root)
        {
            var pendingBytes = root.End < Log.Offsets.End ? Log.BytesFrom(Offset.Max(root.End, Log.Offsets.Start)) : 0;
            expired = Math.Max(expired, RemoteSummary.IsExpired(topic, remote.MaxTimestamp, pendingBytes, nowMs) ? remote.End
                : RemoteSummary.IsExpired(topic, remote.OldestMs, remote.Bytes + pendingBytes - remote.OldestBytes, nowMs)
                    ? remote.OldestEnd
                : 0);
        }

        if (expired > keys.StartMax.Value)
        {
            _isRetentionHeld = true;
            if (expired > Log.ActiveSegmentStart.Value && Log.StagedEnd == Log.Offsets.End && leader.CanCarryVersions)
            {
                Log.Roll();    // or the carried versions would renew the segment that has expired
            }

            _expiredEnd = expired <= _expiredEnd ? _expiredEnd : Math.Min(end, Math.Max(expired, start + ((end - start) / AheadDivisor)));
        }
    }

    private void Advance(Pass pass)
    {
        HashSet<KeyHash> candidates = [];
        if (pass.Slice < pass.Slices)
        {
            var stored = keys.Index.ScanStored(pass.FirstOf(pass.Slice), pass.FirstOf(pass.Slice + 1) - 1);
            foreach (var entry in pass.Slice++ == 0 ? keys.Index.ScanUnstored().Concat(stored) : stored)
            {
                if (pass.Needs(entry) || !State.IsCommitted(entry))
                {
                    candidates.Add(entry.Hash);
                }
            }
        }
        else if (pass.BlockedAt != State.ExpiringEnd)    // a transaction may have ended
        {
            (candidates, pass.Blocked, pass.BlockedAt) = (pass.Blocked, [], State.ExpiringEnd);
        }
        else if (pass.Blocked.Count > 0)
        {
            return;
        }

        Write(pass, Select(pass, candidates), isLast: pass.Slice == pass.Slices && pass.Blocked.Count == 0);
        keys.Wake();
    }

    /// <summary>A version must not be carried past a record of an open transaction, which may yet raise it.</summary>
    private List<KeyEntry> Select(Pass pass, HashSet<KeyHash> candidates)
    {
        List<KeyEntry> selected = [];
        foreach (var key in candidates)
        {
            if (!keys.Index.TryFindLast(key, EntryFilter.Written, out var last))
            {
                continue;
            }

            if (!State.IsOpen(last))
            {
                if (pass.Needs(last))
                {
                    selected.Add(last);
                }
            }
            else if (pass.Needs(last) || (keys.Index.TryFindLast(key, EntryFilter.Committed, out var committed) && pass.Needs(committed)))
            {
                pass.Blocked.Add(key);
            }
        }

        return selected;
    }

    private void Write(Pass pass, List<KeyEntry> entries, bool isLast)
    {
        var nowMs = RetentionTime.Of(actor.PartitionContext.Storage.Clock).NowMs;
        for (var at = 0; at < entries.Count || (isLast && at == 0); at += CarriedVersions.CountMax)
        {
            var count = Math.Min(entries.Count - at, CarriedVersions.CountMax);
            var range = isLast && at + count == entries.Count ? pass.Range : default;
            Check.That(leader.TryRelease(CarriedVersions.Batch(CollectionsMarshal.AsSpan(entries).Slice(at, count), range, nowMs), null));
            pass.WrittenEnd = Log.Offsets.End;
        }

        if (isLast)
        {
            (_pass, _losses, _carriedLosses) = (null, [.. _losses.Except(pass.Losses)], pass.Losses);
        }

        keys.CatchUp(leader);
    }

    private sealed record Pass(CarriedRange Range, long Slices, int Generation, LostRange[] Losses)
    {
        public long Slice { get; set; }

        public Offset WrittenEnd { get; set; }

        /// <summary>The keys that wait for a transaction.</summary>
        public HashSet<KeyHash> Blocked { get; set; } = [];

        public long BlockedAt { get; set; } = -1;

        /// <summary>The first hash of a slice. It wraps to 0 after the last slice.</summary>
        public ulong FirstOf(long slice) => unchecked((ulong)(((UInt128)(ulong)slice << 64) / (ulong)Slices));

        public bool Needs(in KeyEntry last) =>
            last.Offset < Range.Start || (last.Offset < Range.FinalEnd && last.Is(KeyEntryKind.Tombstone | KeyEntryKind.Counted))
            || (Losses.Length > 0 && IsLost(last.Offset));

        private bool IsLost(long offset) => Array.Exists(Losses, loss => loss.Contains(offset));
    }
}
