using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Partitions.Hosting;
using ActorBroker.Partitions.Passivation;
using ActorBroker.Raft;
using ActorBroker.Replication;
using ActorBroker.Storage;
using ActorBroker.Tests.Support;
using Akka.Actor;

namespace ActorBroker.Tests.Partitions;

/// <summary>When node 1's passivated replicas campaign. Node 2 is their last leader, and so the first candidate.</summary>
public sealed class PassivatedElectionTests : IReplicaPeers
{
    private static readonly PeerSession Session = new(1, 2);
    private static readonly ReplicaAssignment Assigned = new(new LeaderEpoch(1), Move: null)
    {
        Replicas = [new NodeId(1), new NodeId(2), new NodeId(3)],
        FirstLeader = new NodeId(2),
        HasPeers = true,
    };

    private readonly BrokerSettings _settings = BrokerSettings.Read(NodeConfig.Build(new BrokerNodeOptions()));
    private readonly List<ReplicaEnvelope> _sent = [];
    private readonly PassivatedRaft _raft;
    private readonly PassivatedReplicaScheduler _scheduler;

    public PassivatedElectionTests()
    {
        // A pre-vote and a heartbeat need neither the disk nor an actor.
        var node = new HostedNode(
            new NodeId(1), _settings.TopicDefaults, _settings.Partition, new NodeStorage(new FailingFiles(), "data", TimeProvider.System),
            new PartitionDirectory(), Workers: null!, Tiering: null!, Throttle: null!, Unreadable: null!, this, ActorRefs.Nobody);
        var roles = new PassivatedRoles(node.Id, new RoutePublisher(node.Directory), ActorRefs.Nobody);
        _raft = new PassivatedRaft(ActorRefs.Nobody, node, this, journal: null!, activator: null!, roles);
        _scheduler = new PassivatedReplicaScheduler(node, new ShardId(0, 1), _raft, roles);
        _scheduler.OnPeersSeen(new PeerLiveness(PeerLiveness.Empty.Sessions.Add(2, Session).Add(3, Session)), []);
    }

    [Fact]
    public void A_second_candidate_waits_while_other_partitions_find_leaders_but_not_for_ever()
    {
        var timeoutMax = _settings.Partition.Timing.Partitions.ElectionTicksMax;
        Add(0);

        var ticks = 0;
        while (!_sent.Exists(envelope => envelope is { Partition: 0, Message: VoteRequest }) && ++ticks < 20 * timeoutMax)
        {
            var other = Add(ticks);
            _raft.OnPeerMessage(other.Replica!, new ReplicaEnvelope(other.TopicId, ticks, 0, Heartbeat(), null) { Session = Session });
            _raft.OnTick();
            _scheduler.StartDue();
            _raft.FlushOutbox();
        }

        Assert.InRange(ticks, 2 * timeoutMax, 6 * timeoutMax);
    }

    void IReplicaPeers.Send(ReplicaEnvelope envelope) => _sent.Add(envelope);

    void IReplicaPeers.Send(PeerHeartbeat heartbeat) => Assert.Fail("only the liveness actor sends heartbeats");

    private HostedPartition Add(int number)
    {
        var (name, summary) = (new TopicPartition("t", number), ReplicaSummary.OfNew(Assigned));
        var partition = new HostedPartition(name, Guid.Empty, _settings.TopicDefaults, Assigned, new(name, ActorRefs.Nobody, number, 10));
        _scheduler.Add(partition, summary, summary.Encode(), isNew: false, isSessionFresh: false);
        return partition;
    }

    private RaftMessage Heartbeat()
    {
        var options = _settings.Partition.Timing.Partitions;
        var leader = new RaftCore(new ReplicaId(2), options, ReplicaSummary.OfNew(Assigned).Hard, LogState.Empty, new Random(1));
        leader.ResumeLeading(ticks: 0);
        Drain();
        leader.Quiesce();
        return Drain().OfType<Send>().Last(send => send.Message.To.Node == 1).Message;

        List<RaftEffect> Drain()
        {
            List<RaftEffect> effects = [];
            while (leader.Effects.TryTake(out var effect))
            {
                effects.Add(effect);
            }

            return effects;
        }
    }
}
