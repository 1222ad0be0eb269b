using ActorBroker.Log;
using ActorBroker.Partitions.Appends;
using ActorBroker.Partitions.Reads;
using ActorBroker.Partitions.Replicas;
using ActorBroker.Partitions.Tiering;
using ActorBroker.Raft;
using ActorBroker.Replication;
using Akka.Actor;

namespace ActorBroker.Partitions.Maintenance;

/// <summary>Moves the log start on the leader: for DeleteRecords, for retention, and to follow the log start of a cluster link's
/// source.</summary>
/// <remarks>Owner: <see cref="States.LeaderState"/>, which writes its buffered appends before each deletion.</remarks>
internal sealed class LogStartManager(PartitionActor actor, Replica replica, LeaderReads reads)
{
    private PendingDeletions? _pending;

    /// <summary>A DeleteRecords request waits for followers, so the group must not quiesce.</summary>
    public bool IsPending => _pending is { Count: > 0 };

    private ReplicatedLog Raft => replica.Raft;

    private PartitionLog Log => replica.Log;

    private TieredLog Tier => replica.Tier;

    private PartitionSettings Settings => actor.PartitionContext.Settings;

    /// <param name="tiering">Null unless the log is tiered.</param>
    public void OnDeleteRecords(DeleteRecords command, IActorRef client, TieringLeader? tiering)
    {
        if (_pending?.Count >= Settings.AppendsPendingMax)
        {
            reads.Refuse(command.Id, FetchError.Overloaded, client);
            return;
        }

        var before = command.Before == Offset.None ? Log.Offsets.HighWatermark : command.Before;
        if (before > Log.Offsets.HighWatermark || before < Offset.Zero)
        {
            reads.Refuse(command.Id, FetchError.OffsetOutOfRange, client);
            return;
        }

        before = LimitByDelayedRecords(before);
        if (Tier.Active is not null)
        {
            tiering!.DeleteBefore(before, command.Id, client);
            return;
        }

        if (before > Tier.Start)
        {
            replica.Deferred.DeleteBefore(before);
        }

        _pending ??= new PendingDeletions(Raft, actor.ActorContext.Self, Settings.Timing.Partitions.ElectionTicksMin);
        _pending.Add(client, command.Id, Offset.Max(before, Tier.Start));
        Advance();
        if (IsPending && !Raft.IsBusy)
        {
            Raft.Unquiesce();
            Raft.BroadcastCommit();
        }
    }

    public void ApplyRetention() => LocalRetention.Apply(replica, actor.Topic, actor.PartitionContext);

    /// <summary>Adopts the log start of a cluster link's source.</summary>
    public void FollowSource(Offset sourceStart, TieringLeader? tiering)
    {
        var start = Offset.Min(sourceStart, Log.Offsets.HighWatermark);
        if (start > Tier.Start && LimitByDelayedRecords(start) is var allowed && allowed > Tier.Start)
        {
            if (Tier.Active is null)
            {
                replica.Deferred.DeleteBefore(allowed);
            }
            else
            {
                tiering?.DeleteBefore(allowed);
            }
        }
    }

    public void OnFollowerStart(ReplicaId follower, long logStart) => _pending?.OnFollowerStart(follower, logStart);

    /// <summary>Completes the requests whose log start this replica and the followers have adopted.</summary>
    public void Advance() => _pending?.ReleaseReplicated(Log.Offsets.Start);

    public void RefuseAll(FetchError error) => _pending?.RefuseAll(error);

    /// <summary>Limits a deletion so that it keeps the delayed records that are not delivered yet.</summary>
    private Offset LimitByDelayedRecords(Offset before)
    {
        if (Log.DelayedRecords is { } waiting && Log.DelayedFrom < before)
        {
            // BeginLetGo and TryLetGo unpin the part of the log whose delayed records have all been delivered.
            waiting.BeginLetGo();
            Log.Flush();
            waiting.TryLetGo();
        }

        return Offset.Min(before, Log.DelayedFrom ?? before);
    }
}
