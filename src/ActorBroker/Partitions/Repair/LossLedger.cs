using ActorBroker.Log;
using ActorBroker.Partitions.Replicas;
using ActorBroker.Replication;
using Akka.Actor;

namespace ActorBroker.Partitions.Repair;

/// <summary>Takes accepted losses through Raft, so that all replicas and their key indexes agree.</summary>
/// <remarks>The replica that gives records up tells its leader. The leader appends the versions of their keys, and then the loss. When
/// that is committed, each replica drops what it still has of the range, and indexes it again. Owner: <see cref="ReplicaRepair"/>.
/// </remarks>
internal sealed class LossLedger(IReplicaView actor, Replica replica)
{
    public const string Reason = "an operator has accepted their loss on another replica";

    public const string MarkersDiffer =
        "read_committed consumers may get other records from other replicas. Follow docs/repair.md first";

    /// <summary>How often a pending loss is looked at.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    private static readonly TimeSpan ResendInterval = TimeSpan.FromSeconds(5);

    private long? _sentAt;

    /// <summary>Null if there are none. A change replaces the array.</summary>
    public LostRange[]? Pending { get; private set; }

    private PartitionLog Log => replica.Log;

    private PartitionContext Context => actor.PartitionContext;

    /// <summary>The offsets of a linked topic belong to its source, so its replicas cannot announce anything.</summary>
    public void OnGivenUp(Offset from, Offset end)
    {
        if (!actor.Topic.Link.IsLinked && CommittedEndAt(from) is null)
        {
            Add(new LostRange(from.Value, end.Value, Log.EpochAt(end + -1).Value, Markers: CountMarkers(from, end)));
        }
    }

    public void Add(LostRange loss)
    {
        var known = Pending?.FirstOrDefault(each => (each.From, each.End, each.Epoch) == (loss.From, loss.End, loss.Epoch));
        if (known is null || loss.At >= 0)
        {
            Pending = [.. Pending?.Where(each => each != known) ?? [], loss];
            actor.ActorContext.Self.Tell(RepairTick.Instance, ActorRefs.NoSender);
        }
    }

    /// <returns>The end of the committed loss that covers an offset; null if there is none.</returns>
    public Offset? CommittedEndAt(Offset offset) =>
        Pending?.FirstOrDefault(loss => loss.Contains(offset.Value) && IsCommitted(loss)) is { } found ? new Offset(found.End) : null;

    /// <summary>Requires that no repair is under way.</summary>
    public void Advance()
    {
        Remove(loss => loss.End <= Log.Offsets.Start.Value || !Has(loss.End - 1, loss.Epoch));
        if (Pending?.Where(loss => !Has(loss.At, loss.AtEpoch)).ToArray() is [_, ..] unannounced)
        {
            Announce(unannounced);
        }

        if (Pending?.FirstOrDefault(IsCommitted) is { } committed && TryApply(new Offset(committed.From), new Offset(committed.End)))
        {
            CompareMarkers(committed);
            Remove(loss => loss == committed);
            actor.ActorContext.Self.Tell(RepairTick.Instance, ActorRefs.NoSender);
        }
    }

    private bool Has(long offset, int epoch) =>
        offset >= 0 && offset < Log.Offsets.End.Value && Log.EpochAt(new Offset(offset)).Value == epoch;

    private bool IsCommitted(LostRange loss) => loss.At < Log.Offsets.HighWatermark.Value && Has(loss.At, loss.AtEpoch);

    private void Remove(Func<LostRange, bool> isDone)
    {
        if (Pending?.Any(isDone) == true)
        {
            Pending = Pending.All(isDone) ? null : [.. Pending.Where(loss => !isDone(loss))];
        }
    }

    private void Announce(LostRange[] losses)
    {
        var clock = Context.Storage.Clock;
        if (actor.Leader is { CanCarryVersions: true } leader)
        {
            foreach (var loss in replica.Keys?.LeaderOf(leader).CarryVersionsOf(losses) ?? losses)
            {
                // A sole voter has no follower to tell, so it spends no offset.
                Check.That(!actor.HasPeers || leader.TryRelease(loss.ToBatch(Context.TopicId, RetentionTime.Of(clock).NowMs), null));
                Add(loss with { At = Log.Offsets.End.Value - 1, AtEpoch = Log.LastEpoch.Value });
            }
        }
        else if (replica.Raft is { IsLeader: false, Leader: { } other }
            && (_sentAt is not { } sentAt || clock.GetElapsedTime(sentAt) >= ResendInterval))
        {
            _sentAt = clock.GetTimestamp();
            Context.Peers.Send(other.Node, new AnnounceLosses(Context.TopicId, Context.Name.Partition, losses));
        }
    }

    /// <summary>A marker decides about records outside the range, which clients may have read, so it is never dropped.</summary>
    private void CompareMarkers(LostRange loss)
    {
        if (CountMarkers(new Offset(loss.From), new Offset(loss.End)) > loss.Markers)
        {
            // The transaction that a marker ends began at an unknown offset before it.
            Context.Storage.Disposal.RaisePossibleLoss(Context.Name, from: -1,
                $"offsets {loss.From} to {loss.End - 1} of {Context.Name} were given up, but node {Context.Node} still has transaction "
                + $"markers there, so {MarkersDiffer}");
        }
    }

    private int CountMarkers(Offset from, Offset end)
    {
        var count = 0;
        try
        {
            for (from = Offset.Max(from, Log.Offsets.Start); from < end;)
            {
                using var lease = Log.ReadBatch(from);
                if (lease is null || BatchView.ReadHeader(lease.Bytes.Span, lease.Length, out var batch) != BatchError.None) break;
                count += batch is { IsControl: true, IsTransactional: true, RecordCount: > 0 } && batch.BaseOffset == from ? 1 : 0;
                from = batch.NextOffset;
            }
        }
        catch (LogCorruptException damage) when (damage.Range is not null)
        {
            // New damage raises its own alarm.
        }

        return count;
    }

    /// <returns>False while a repair has yet to write the gap.</returns>
    private bool TryApply(Offset from, Offset end)
    {
        if (Log.Damage.Find(from, end) is null)
        {
            Log.Damage.Verify(from, end);    // undecodable records are not worth setting aside
        }

        if (Log.Damage.Find(from, end) is null && Log.Damage.FindRecords(from, end, Reason) is { } intact)
        {
            Context.Storage.Disposal.GiveUp(Log, intact);
        }

        if (Log.Damage.Find(from, end) is not null)
        {
            return false;
        }

        replica.Keys?.ReindexFrom(from);
        return true;
    }
}
