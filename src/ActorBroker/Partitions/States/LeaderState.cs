using ActorBroker.Cluster;
using ActorBroker.Limits;
using ActorBroker.Messages;
using ActorBroker.Partitions.Hosting;
using ActorBroker.Partitions.Passivation;
using ActorBroker.Partitions.Replicas;
using ActorBroker.Partitions.Tiering;
using ActorBroker.Raft;
using ActorBroker.Replication;
using Akka.Actor;

namespace ActorBroker.Partitions.States;

/// <summary>The replica leads, for one epoch. It serves clients through <see cref="LeaderRequestHandler"/>, tracks the ISR and carries out
/// reassignments.</summary>
internal sealed class LeaderState(PartitionActor actor, Replica replica) : IActiveState
{
    private const int ReassignmentReportTicks = 5;

    public Replica Replica => replica;

    public LeaderRequestHandler Role { get; } =
        new(replica.Raft, replica.Log, replica.Tier, replica.Flushes, actor.Identity, actor.Topic, actor.ActorContext.Self);

    public InSyncReplicas InSync { get; } = new(replica.Raft, actor.Identity.Metrics);

    public bool NeedsTicks => !InSync.IsSettled || Assignment.Move is not null || CouldPreferredLead;

    public bool IsIdle => Role.IsIdle && !Role.HasPendingDeletions && Role.Tiering?.IsIdle != false && !replica.Tier.IsReading;

    private ReplicatedLog Raft => replica.Raft;

    private ReplicaAssignment Assignment => replica.Assignment;

    private PartitionContext Identity => actor.Identity;

    /// <summary>Another replica is the preferred leader, and is in sync.</summary>
    private bool CouldPreferredLead =>
        Assignment is { Move: null, PreferredLeader: var preferred } && preferred != Identity.Node && !InSync.OutOfSync.Contains(preferred);

    public bool Handle(object message, IActorRef sender) =>
        RefuseWhileRestoring(message, sender)
        || HandleWrite(message, sender) || HandleRead(message, sender) || (!actor.HasPeers && HandleWithoutPeers(message))
        || (message is Passivate && TryPassivateAlone()) || replica.Handle(message, sender);

    public bool HandleRead(object message, IActorRef sender)
    {
        switch (message)
        {
            case Fetch fetch:
                Role.OnFetch(fetch, sender);
                return true;
            case CompleteFetch complete:
                Role.Readers.OnCompleteFetch(complete, sender);
                return true;
            case AbandonFetch abandon:
                Role.Readers.OnAbandonFetch(abandon, sender);
                return true;
            case MemoryAvailable:
                Role.Readers.OnMemoryAvailable();
                return true;
            case FindOffset find:
                Role.OnFindOffset(find, sender);
                return true;
            case FindEpochEnd find:
                Role.OnFindEpochEnd(find, sender);
                return true;
            default:
                return false;
        }
    }

    public void AfterMessage(object message)
    {
        replica.Upkeep.AfterMessage(message, Role);
        Role.Tiering?.AfterMessage(message);
    }

    public void UpdateTiering()
    {
        if (TierLeader.IsNeeded(actor.Topic, replica.Tier.Root))
        {
            Role.Tiering ??= new TierLeader(actor, replica, Role);
        }
    }

    public void Abandon(AppendError append, FetchError fetch)
    {
        Role.StepDown(append, fetch);
        replica.Release();
    }

    public void BeforeRaftInput() => Role.WriteCollected();

    public void AfterRaftInput()
    {
        if (Raft.IsLeader && Raft.Epoch == Role.Epoch.Value)
        {
            Role.Advance();
        }
        else
        {
            StepDown().AfterRaftInput();
        }
    }

    public FollowerState StepDown()
    {
        Role.StepDown();
        return actor.Enter(new FollowerState(actor, replica, lastLeader: Identity.Node));
    }

    public void OnPeerMessage(ReplicaEnvelope received)
    {
        Role.OnFollowerStart(received.Message.From, received.LogStart);
        if (received.Message is AppendResponse response)
        {
            InSync.OnResponse(response, actor.Peers);
        }
    }

    /// <summary>Continues with the ISR that this leader had while it was passivated.</summary>
    public void Resume(SuspendedRole role)
    {
        InSync.Resume(role.OutOfSync, role.Confirmed, role.ConfirmedIn);
        Role.OutOfSync = role.OutOfSync.Length;
    }

    public SuspendedRole WithIsr(SuspendedRole role) =>
        role with { OutOfSync = InSync.OutOfSync, Confirmed = InSync.Confirmations.Nodes, ConfirmedIn = InSync.Confirmations.Peers };

    public void OnTick()
    {
        if (InSync.OnTick(actor.Peers))
        {
            Role.OutOfSync = InSync.Lagging.Length;
            replica.Settle();
            actor.TellHost(new FollowersLag(Identity.Name, Identity.TopicId, Role.Epoch, InSync.OutOfSync)
            {
                Confirmed = InSync.Confirmations.Nodes,
                Peers = InSync.Confirmations.Peers,
            });
        }

        if (Raft.IsBusy)
        {
            return;
        }

        AdvanceReassignment();
        if (replica.IsPreferredLeaderDue(CouldPreferredLead) || (CouldPreferredLead && Assignment.IsDrained))
        {
            replica.TransferLeadership(Assignment.PreferredLeader);
        }
    }

    private bool RefuseWhileRestoring(object message, IActorRef sender) =>
        Role.Tiering is { ServesClients: false } && message is not ReplicaEnvelope
        && Refusals.Refuse(message, sender, actor.ActorContext.Self, AppendError.NotLeader, FetchError.NotLeader);

    private bool HandleWrite(object message, IActorRef sender)
    {
        switch (message)
        {
            case Append append:
                Role.OnAppend(append, sender);
                return true;
            case DrainTick:
                Role.WriteCollected();
                return true;
            case TransactionChecked response:
                Role.OnTransactionChecked(response);
                return true;
            case EndTransaction end:
                Role.OnEndTransaction(end, sender);
                return true;
            case DeleteRecords delete:
                Role.OnDeleteRecords(delete, sender);
                return true;
            case ApplyRetention:
                Role.OnApplyRetention();
                return true;
            case Reconfigure reconfigure:
                replica.Reconfigure(reconfigure.Settings);
                Role.OnReconfigure(reconfigure.Settings);
                UpdateTiering();
                return true;
            default:
                return false;
        }
    }

    /// <summary>A group of one can commit its whole log at any time, so closing acknowledges every written append.</summary>
    private bool HandleWithoutPeers(object message)
    {
        switch (message)
        {
            case ClosePartition:
                actor.TryClose(CloseForResume);
                actor.Stop();
                return true;
            case ReplicaAssignment { IsGroup: true } assignment:
                // Followers cannot confirm leadership in a term that may have been resumed, so the group grows in a new one.
                Role.Close();
                actor.Reopen(assignment, replica.Encode(Raft.HardState));
                return true;
            case ReplicaAssignment { IsLeftAlone: true } assignment when assignment.EpochMin >= Role.Epoch:
                // An unclean election has chosen this replica before it knew of any peers. The metadata waits for a higher epoch.
                Role.Close();
                actor.Reopen(assignment);
                return true;
            default:
                return false;
        }
    }

    /// <summary>Also after a reassignment has removed the last peer: the replica is then activated as a single one.</summary>
    private bool TryPassivateAlone()
    {
        if (Raft.Followers.Count > 0 || Assignment.Move is not null || !IsIdle || replica.Upkeep.IsCompactionPending)
        {
            return false;
        }

        CloseForResume();
        actor.Stop();
        return true;
    }

    private void CloseForResume() => actor.TellHost(new LogClosed(Role.Close()));

    /// <summary>The target joins the ISR when its reassignment ends, so it must be confirmed by then.</summary>
    private bool HasArrived(PartitionMove move) =>
        move.To == NodeId.None || move.To == Identity.Node || InSync.Confirmations.IsConfirmed(MembershipPlanner.IdOf(move));

    /// <summary>Takes one step towards the membership in the metadata. A step is repeated on each tick until it has taken effect.</summary>
    private void AdvanceReassignment()
    {
        if (Assignment.Move is not { } move)
        {
            return;
        }

        var (kind, change) = MembershipPlanner.Next(Raft.Membership, Raft.Self, Assignment.Replicas, move);
        switch (kind)
        {
            case MembershipPlanner.StepKind.Change:
                replica.Drive(change, static (raft, change) => raft.Change(change));
                break;
            case MembershipPlanner.StepKind.Transfer:
                replica.TransferLeadership(to: null);
                break;
            case MembershipPlanner.StepKind.Done
                when Raft.IsMembershipCommitted && replica.Ticks % ReassignmentReportTicks == 0 && HasArrived(move):
                actor.TellHost(new GroupChanged(move.Number, Identity.TopicId, Identity.Name.Partition, Raft.Epoch));
                break;
            default:
                break;
        }
    }
}
