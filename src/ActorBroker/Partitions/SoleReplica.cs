using ActorBroker.Log;
using ActorBroker.Raft;
using ActorBroker.Replication;
using Akka.Actor;

namespace ActorBroker.Partitions;

/// <summary>The log of a partition with one replica, which has nobody to ask: what it writes as durably as its topic wants is committed.</summary>
/// <remarks>Its epoch is the term that its <see cref="PartitionActor"/> has made durable; nothing else changes while it leads.</remarks>
internal sealed class SoleReplica : IReplicatedLogHost
{
    private readonly PartitionIdentity _identity;
    private readonly IActorRef _self;

    private SoleReplica(PartitionIdentity identity, IActorRef self) => (_identity, _self) = (identity, self);

    /// <param name="epoch">To lead in: on the disk.</param>
    /// <param name="log">Just opened.</param>
    public static ReplicatedLog Lead(PartitionIdentity identity, PartitionLog log, LeaderEpoch epoch, bool countsOnlyFlushed, IActorRef self)
    {
        if (countsOnlyFlushed)
        {
            log.Flush();    // it may have been written by a process that was killed
        }

        var replica = new ReplicaId(identity.Node.Value);
        var state = new HardState(epoch.Value, replica, 0, [MembershipAt.Initial(new Raft.Membership([replica]))]);
        var replicated = new ReplicatedLog(replica, new RaftOptions(), state, log, LogEpochs.Of(log), new SoleReplica(identity, self), identity.Storage.Clock, ReplicaRandom.Of(identity))
        {
            CountsOnlyFlushed = countsOnlyFlushed,
        };
        replicated.LeadOn();
        return replicated;
    }

    public void Flush(FlushTicket ticket) => _identity.Flusher.Tell(new RunFlush(ticket), _self);

    public void Committed(long end)
    {
    }

    public void RoleChanged(RaftRole role, int epoch, ReplicaId? leader) => Check.That(role is RaftRole.Candidate or RaftRole.Leader);

    public void Persist(HardState state) => throw new InvariantException("a sole replica's state does not change");

    public void Send(RaftMessage message, BatchLease? records) => throw new InvariantException("a sole replica has no peers");

    public void StartOver(ReplicaId leader, long startOffset, int epochBefore) => throw new InvariantException("a sole replica has no leader to follow");

    public void SafetyViolated(string what) => throw new InvariantException(what);
}
