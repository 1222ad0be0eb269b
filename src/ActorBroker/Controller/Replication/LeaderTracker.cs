using ActorBroker.Membership;
using ActorBroker.Messages;
using ActorBroker.Raft;
using ActorBroker.Replication;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Controller.Replication;

/// <summary>Knows which node leads the metadata, and holds the <see cref="MetadataLeader"/> while this node does.</summary>
/// <param name="onChanged">Called when there is another leader, or none.</param>
internal sealed class LeaderTracker(ControllerContext context, MetadataReplica replica, Action onChanged)
{
    private ReplicaId? _leader;
    private int _epoch;
    private TimeSpan _lastContact;

    /// <summary>Null unless this node leads.</summary>
    public MetadataLeader? Local { get; private set; }

    /// <summary>Null unless another member leads.</summary>
    public PeerLink? Remote => _leader is { } leader ? context.Links.Find(leader.Node) : null;

    public bool IsKnown => _leader is not null;

    /// <summary>There has been no leader for so long that an election seems impossible.</summary>
    public bool IsQuorumLost => !IsKnown && context.Now - _lastContact > context.Settings.Timing.MetadataLeaderAbsence;

    public IActorRef? Find() => Local is not null ? context.Self : Remote?.Actor;

    /// <summary>Drops the message if no leader is known.</summary>
    public void Send(IPeerMessage message) => Find()?.Tell(message, context.Self);

    public void OnContact(ReplicaId leader)
    {
        _lastContact = context.Now;
        if (_leader is null)
        {
            Set(leader);
            onChanged();
        }
    }

    public void ForgetSilentLeader()
    {
        var limit = context.Settings.Timing.MetadataLeaderSilence;
        if (_leader is { } leader && Local is null && context.Now - _lastContact > limit)
        {
            context.Log.Warning("No contact with the metadata leader, node {0}, for {1}", leader.Node, limit);
            Set(null);
            onChanged();
        }
    }

    /// <returns>False if this node only gained or lost its vote.</returns>
    public bool OnRoleChanged(RaftRole role, ReplicaId? leader)
    {
        var log = replica.Log!;
        if (Local is null && role != RaftRole.Leader && (leader, log.Replica.Epoch) == (_leader, _epoch))
        {
            return false;
        }

        (_epoch, _lastContact) = (log.Replica.Epoch, context.Now);
        Local?.Abandon();
        Local = null;
        if (leader is { } known)
        {
            context.Log.Info("Node {0} is the metadata leader, epoch {1}", known.Node, _epoch);
        }

        Set(leader);
        if (role == RaftRole.Leader)
        {
            Local = new MetadataLeader(log, context.Settings, context.Peers, context.Log, () => context.Now, context.Self);
            Local.Begin(replica.ClusterId);
        }

        onChanged();
        return true;
    }

    private void Set(ReplicaId? leader)
    {
        _leader = leader;
        context.Node.Published.Leader = leader is { } known ? new NodeId(known.Node) : NodeId.None;
    }
}
