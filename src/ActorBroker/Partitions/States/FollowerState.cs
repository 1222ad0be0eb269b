using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions.Maintenance;
using ActorBroker.Partitions.Replicas;
using ActorBroker.Raft;
using ActorBroker.Replication;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Partitions.States;

/// <summary>The replica takes part in Raft but accepts no appends: a follower, learner or candidate, or a newly elected leader that
/// has not committed its log yet.</summary>
/// <param name="lastLeader">The last known leader, or <see cref="NodeId.None"/>.</param>
internal sealed class FollowerState(PartitionActor actor, Replica replica, NodeId lastLeader) : IActiveState
{
    /// <summary>How long a learner waits for its promotion after its reassignment has ended.</summary>
    private static readonly int LearnerTicksMax = (int)(TimeSpan.FromSeconds(15) / RaftTiming.Tick);

    private NodeId _lastLeader = lastLeader;
    private (int Epoch, ReplicaId? Leader) _reported = (-1, null);
    private (int Epoch, long LogEnd) _elected = (-1, 0);
    private (int Epoch, long LogStart) _votersStart;
    private int _transferEpoch = -1;
    private int _excludedTicks;

    /// <summary>The leader's last request was for a later member on this node.</summary>
    private bool _isReplaced;

    /// <summary>Null while no leader is known.</summary>
    private FollowerFetchReader? _reads;

    public Replica Replica => replica;

    public bool NeedsTicks => false;

    public bool IsIdle => !Raft.IsLeader && _reads is { IsIdle: true };

    private ReplicatedLog Raft => replica.Raft;

    private PartitionContext PartitionContext => actor.PartitionContext;

    public bool Handle(object message, IActorRef sender)
    {
        if (message is ReplicaEnvelope received && actor.HasPeers)
        {
            OnPeerMessage(received);
            return true;
        }

        if (message is ApplyRetention && Raft.IsLeader)
        {
            // Its followers may have no space for the inherited log until they have deleted older records.
            LocalRetention.Apply(replica, actor.Topic, PartitionContext);
        }

        return replica.Handle(message, sender) || _reads?.Serve(message, sender) == true;
    }

    public void AfterMessage(object message) => replica.Maintenance.AfterMessage(message, leader: null);

    public void Abandon(AppendError append, FetchError fetch)
    {
        _reads?.End(fetch);
        replica.Release();
    }

    public void BeforeRaftInput()
    {
    }

    public void AfterRaftInput()
    {
        if (Raft.IsLeader && _elected.Epoch != Raft.Epoch)
        {
            _elected = (Raft.Epoch, Raft.End);
        }

        // Until its inherited log is committed, a new leader could show clients less than they have already seen.
        if (Raft.IsLeader && Raft.Commit >= _elected.LogEnd && !replica.AwaitsRepair)
        {
            BecomeLeader();
            return;
        }

        if (!Raft.IsLeader && _reported != (Raft.Epoch, Raft.Leader))
        {
            OnLeaderChanged();
        }

        _reads?.Advance();
    }

    /// <summary>A replica stays outside its group if the reassignment that was to add it is cancelled. It then requests another.</summary>
    /// <remarks>A learner that was offline has missed its removal, and still takes itself for a member. But it may as well have missed its
    /// promotion, so it waits longer, and keeps its log until a majority is in sync without it. So does a voter that was rebuilt after
    /// this copy of it was made.</remarks>
    public void OnTick()
    {
        if (replica.Assignment.Move is not null || (Raft.Membership.IsVoter(Raft.Self) && !_isReplaced))
        {
            _excludedTicks = 0;
            return;
        }

        _excludedTicks++;
        var isMember = Raft.Membership.Contains(Raft.Self);
        var hasWaited = !isMember || _excludedTicks >= LearnerTicksMax;
        if (hasWaited && _excludedTicks % Replica.LostReportTicks == 0)
        {
            actor.TellHost(new ReplicaLost(PartitionContext.Name, PartitionContext.TopicId) { HasUnusableLog = isMember });
        }
    }

    /// <summary>Produce path 6/8 (c): processes a peer's message, and then follows Raft's new role and commit offset. Next:
    /// <see cref="Replicas.Replica.TryReceive"/>.</summary>
    private void OnPeerMessage(ReplicaEnvelope received)
    {
        if (received.Message is AppendRequest or InstallRequest)
        {
            _isReplaced = received.Message.To.Incarnation > Raft.Self.Incarnation;
        }

        if (replica.Maintenance.HasMissedTombstones(received) && !Raft.IsBusy)
        {
            received.Records?.Dispose();
            actor.RecoverWithoutLog(replica.Assignment, replica.Maintenance.IsCompacting);
            return;
        }

        if (!replica.TryReceive(received))
        {
            return;
        }

        if (received.Message is TimeoutNow transfer)
        {
            _transferEpoch = transfer.Epoch + 1;
        }
        else if (received.Message is VoteResponse { IsGranted: true, IsPreVote: false } vote
            && (vote.ForEpoch, received.LogStart).CompareTo(_votersStart) > 0)
        {
            _votersStart = (vote.ForEpoch, received.LogStart);
        }

        if (replica.TryCompleteStep())
        {
            AfterRaftInput();
        }
    }

    private void OnLeaderChanged()
    {
        _reported = (Raft.Epoch, Raft.Leader);
        var (epoch, leader) = (new LeaderEpoch(Raft.Epoch), Raft.Leader is { } known ? new NodeId(known.Node) : NodeId.None);
        _reads?.End();
        _reads = null;
        if (leader != NodeId.None)
        {
            _lastLeader = leader;
            _reads = new FollowerFetchReader(Raft, replica.Log, replica.Tier, epoch, PartitionContext, actor.ActorContext.Self);
        }

        actor.TellHost(new BecameFollower(epoch, leader));
    }

    private void BecomeLeader()
    {
        var (offsets, epoch) = (replica.Log.Offsets, new LeaderEpoch(Raft.Epoch));
        replica.Deferred.FinishDeletion();
        var votersStart = replica.Tier.LimitDeletion(new Offset(Math.Min(_votersStart.LogStart, _elected.LogEnd)));
        if (_votersStart.Epoch == Raft.Epoch && votersStart > offsets.Start)
        {
            Raft.DeleteBefore(votersStart);    // this replica has missed a deletion
        }

        replica.LostTail.OnElected();
        _reads?.End();
        actor.Enter(new LeaderState(actor, replica)).UpdateTiering();
        actor.Logger.Debug("{0}: leader of epoch {1}, log {2}..{3}", PartitionContext.Name, epoch, offsets.Start, offsets.End);
        actor.TellHost(new LeaderElected(PartitionContext.Name, PartitionContext.TopicId, PartitionContext.Node, epoch)
        {
            ElectionContext = actor.HasPeers ? new ElectionContext(_lastLeader, _transferEpoch == Raft.Epoch, actor.Peers) : null,
        });
    }
}
