using ActorBroker.Messages;
using ActorBroker.Partitions.Hosting;
using ActorBroker.Partitions.Replicas;
using ActorBroker.Raft;
using ActorBroker.Replication;
using Akka.Actor;

namespace ActorBroker.Partitions.Passivation;

/// <summary>Runs Raft for passivated replicas. It builds a <see cref="RaftCore"/> from a replica's <c>ReplicaSummary</c> for one exchange:
/// a response, an election, or a round of heartbeats. Anything that needs the log activates the replica.</summary>
/// <remarks>Owner: <see cref="PartitionShardActor"/>. Peers see ordinary Raft messages. An exchange can be dropped between any two effects,
/// like a core in a crash. Cores get no ticks: <see cref="PassivatedReplicaScheduler"/> decides when to start an exchange.</remarks>
internal sealed class PassivatedRaft(
    IActorRef host, HostedNode node, IReplicaPeers links, SummaryJournal journal, PartitionActivator activator, PassivatedRoles roles)
{
    /// <summary>Less than the shortest election timeout.</summary>
    private const int ResendTicks = 4;

    /// <summary>Messages kept for one replica while its vote is flushed. Further ones are dropped, and their senders repeat them.</summary>
    private const int DeferredMax = 8;

    private readonly Dictionary<PassivatedReplica, Exchange> _exchanges = [];
    private readonly List<ReplicaEnvelope> _outbox = [];

    /// <summary>A replica's exchange is over, and it is still passivated.</summary>
    public event Action<PassivatedReplica>? Ended;

    /// <summary>In ticks of <see cref="RaftTiming.Tick"/>.</summary>
    public long Now { get; private set; }

    /// <summary>When a follower last found a leader after it had none.</summary>
    public long LeaderFoundAt { get; private set; }

    public PeerLiveness Peers { get; private set; } = PeerLiveness.Empty;

    public Random Random => field ??= ReplicaRandom.Of(node.Id, node.Storage);    // first used when the node has registered

    public int Exchanges => _exchanges.Count;

    private RaftOptions Options => node.Settings.Timing.Partitions;

    public bool IsBusy(PassivatedReplica replica) => _exchanges.ContainsKey(replica);

    public void Campaign(PassivatedReplica replica)
    {
        roles.StepDown(replica);
        var exchange = Begin(replica);
        if (replica.Partition.Assigned.LedEpoch == exchange.Core.Epoch)
        {
            exchange.Core.CampaignAsFormerLeader();
        }
        else
        {
            // Stand starts an election without waiting for the timeout.
            exchange.Core.Stand();
        }

        Run(exchange);
    }

    /// <summary>Has a leader check that its followers are in sync, and quiesce them.</summary>
    /// <param name="successor">The node to transfer the leadership to, or <see cref="NodeId.None"/>.</param>
    public void Heartbeat(PassivatedReplica replica, NodeId successor)
    {
        var exchange = Begin(replica);
        (exchange.IsHeartbeatDue, exchange.Successor) = (true, successor);
        Run(exchange);
    }

    /// <param name="received">Has no records.</param>
    public void OnPeerMessage(PassivatedReplica replica, ReplicaEnvelope received)
    {
        var (message, exchange) = (received.Message, _exchanges.GetValueOrDefault(replica));
        var isLate = exchange is null && message is AppendResponse or VoteResponse && message.Epoch <= replica.Role.Epoch;
        if (isLate || received.Session == PeerSession.None || received.Session != Peers.SessionWith(message.From.Node))
        {
            return;
        }

        exchange ??= Begin(replica);
        if (exchange.Received.Count < DeferredMax)
        {
            exchange.Received.Enqueue(received);
        }

        Run(exchange);
    }

    public void OnSizeChecked(PassivatedReplica replica)
    {
        if (_exchanges.TryGetValue(replica, out var exchange))
        {
            Run(exchange);
        }
    }

    public void FlushOutbox()
    {
        _outbox.ForEach(links.Send);
        _outbox.Clear();
    }

    public void OnPeersSeen(PeerLiveness seen)
    {
        Peers = seen;
        foreach (var exchange in _exchanges.Values.Where(exchange => exchange.Core.Role == RaftRole.Leader).ToArray())
        {
            if (!exchange.IsPersisting)
            {
                End(exchange);    // its core may wait for a lost node
            }
        }
    }

    public void OnTick()
    {
        Now++;
        foreach (var exchange in _exchanges.Values.Where(exchange => !exchange.IsPersisting).ToArray())
        {
            var (age, role) = (Now - exchange.Since, exchange.Core.Role);
            if (!exchange.Replica.IsCurrent)
            {
                End(exchange);
            }
            else if (age >= (role == RaftRole.PreCandidate ? Options.ElectionTicksMin : 2 * Options.ElectionTicksMax))
            {
                OnTimeout(exchange);
            }
            else if (role == RaftRole.Leader && age % ResendTicks == 0)
            {
                exchange.IsHeartbeatDue = true;
                Run(exchange);
            }
        }
    }

    private Exchange Begin(PassivatedReplica replica)
    {
        var summary = ReplicaSummary.Decode(replica.Summary);
        var core = new RaftCore(new ReplicaId(node.Id.Value, summary.Incarnation), Options, summary.Hard, summary.RaftLog, Random);
        foreach (var peer in replica.Partition.Assigned.Replicas)
        {
            if (peer != node.Id && !Peers.CanReach(peer.Value))
            {
                core.PeerLost(peer.Value);
            }
        }

        var role = replica.Role;
        var runsWithAllVoters = node.Storage.HasJustStarted && Peers.CanReachVoters(core.Membership.Membership, core.Self);
        core.MayBeRestored = role.Leader is null && (node.Storage.MayBeRestored || runsWithAllVoters);
        var exchange = new Exchange(replica, core, summary) { Since = Now, HadLeader = role.ReachesLeader(Peers) };
        role.Resume(core, Peers, isLeaderSilent: Now >= replica.LeaderLeaseUntil);
        while (core.Effects.TryTake(out var effect))
        {
            Check.That(effect is RoleChanged);
        }

        replica.Role = role with { Ticks = core.Ticks, IsQuiesced = false, Peers = Peers };
        return _exchanges[replica] = exchange;
    }

    private void Run(Exchange exchange)
    {
        var (replica, core) = (exchange.Replica, exchange.Core);
        if (replica.Partition.IsSizeUnchecked)
        {
            node.Workers.MeasureSegments(replica.Partition.StoredName);    // the summary may be of another log than the one on the disk
            return;
        }

        do
        {
            while (!exchange.IsPersisting && !exchange.NeedsLog && core.Effects.TryTake(out var effect))
            {
                Execute(exchange, effect);
            }

            if (exchange.IsPersisting)
            {
                return;
            }
        }
        while (!exchange.NeedsLog && TryNextInput(exchange));

        if (exchange.NeedsLog)
        {
            activator.Activate(replica.Partition);
            End(exchange);
        }
        else if (core.IsQuiesced || core.Role is RaftRole.Follower or RaftRole.Learner)
        {
            replica.Role = replica.Role with { IsQuiesced = core.IsQuiesced };
            (replica.Timeouts, replica.LeaderLeaseUntil) = core.IsQuiesced ? (0, 0) : (replica.Timeouts, replica.LeaderLeaseUntil);
            if (core.Role == RaftRole.Leader)
            {
                roles.OnQuiesced(replica);
            }

            End(exchange);
        }
    }

    private bool TryNextInput(Exchange exchange)
    {
        var core = exchange.Core;
        if (exchange.IsHeartbeatDue)
        {
            exchange.IsHeartbeatDue = false;
            core.Quiesce();
        }
        else if (exchange.Successor != NodeId.None)
        {
            core.TransferLeadership(core.Membership.Membership.Voters.First(voter => voter.Node == exchange.Successor.Value));
            exchange.Successor = NodeId.None;
        }
        else if (exchange.Received.TryDequeue(out var received))
        {
            Step(exchange, received);
        }
        else
        {
            return false;
        }

        if (core.Ticks != exchange.Replica.Role.Ticks)
        {
            exchange.Replica.Role = exchange.Replica.Role with { Ticks = core.Ticks };
        }

        return true;
    }

    private void Step(Exchange exchange, ReplicaEnvelope received)
    {
        var (replica, core, message) = (exchange.Replica, exchange.Core, received.Message);
        if (received.LogStart > exchange.Summary.Log.Start.Value || message is InstallRequest
            || (message is AppendRequest append && (append.HasEntries || append.EndOffset > exchange.Summary.EndIndex)))
        {
            replica.Partition.Route.TellActor(received);
            exchange.NeedsLog = true;
            return;
        }

        core.Step(message);
        exchange.IsTransfer |= message is TimeoutNow;
        exchange.IsHeartbeatDue |= message is VoteRequest;    // if this replica leads, the candidate does not know it
        if (message is AppendRequest && message.Epoch == core.Epoch)
        {
            replica.LeaderLeaseUntil = Now + Options.ElectionTicksMin;
            LeaderFoundAt = exchange.HadLeader ? LeaderFoundAt : Now;
        }
    }

    private void Execute(Exchange exchange, RaftEffect effect)
    {
        var replica = exchange.Replica;
        Exception missingCase;    // assigned only if the switch is exhaustive
        switch (effect)
        {
            case Send { Message: AppendRequest } when exchange.IsHeartbeatDue:
                return;    // skips a new leader's first heartbeat, because a heartbeat that also quiesces follows at once
            case Send { Message: InstallRequest } when exchange.Summary.Log.Remote is not null:
                exchange.NeedsLog = true;    // the request must carry the producer state, which only the open log has
                return;
            case Send send:
                Send(exchange, send.Message);
                return;
            case PersistHardState persist when persist.State.CommitHint == exchange.Summary.EndIndex:
                Persist(exchange, persist.State);
                return;
            case RoleChanged changed when (changed.Epoch, changed.Leader) != (replica.Role.Epoch, replica.Role.Leader):
                replica.Role = replica.Role.WithoutIsr() with { Epoch = changed.Epoch, Leader = changed.Leader };
                exchange.IsHeartbeatDue = changed.Role == RaftRole.Leader;
                roles.Publish(replica, exchange.IsTransfer);
                return;
            case RoleChanged or LeaderStartMoved:
                return;
            case PersistHardState or SendEntries or ReadEntries or AppendProposed or AppendControl or AppendReceived or FlushLog
                or TruncateLog or StartOver or CommitMoved or CommitForgotten or MembershipChanged or TransferAborted or SafetyViolated:
                exchange.NeedsLog = true;
                return;
            case null:
                missingCase = new ArgumentNullException(nameof(effect));
                break;
        }

        throw missingCase;
    }

    private void Send(Exchange exchange, RaftMessage message)
    {
        var (partition, summary) = (exchange.Replica.Partition, exchange.Summary);
        if (Peers.CanReach(message.To.Node))
        {
            _outbox.Add(new ReplicaEnvelope(partition.TopicId, partition.Name.Partition, summary.Log.Start.Value, message, Records: null)
            {
                Session = Peers.SessionWith(message.To.Node),
                CleanedTo = message is AppendRequest ? summary.TombstonesMax : Math.Max(summary.CleanedTo, 0),
                RemoteRoot = message is AppendRequest ? summary.Log.Remote?.Encode() : null,
            });
            if (_outbox.Count == 1)
            {
                host.Tell(new FlushOutbox());
            }
        }
    }

    private void Persist(Exchange exchange, HardState state)
    {
        var (replica, bytes) = (exchange.Replica, (exchange.Summary with { Hard = state }).Encode());
        exchange.IsPersisting = true;
        journal.Write(replica.Partition, bytes, isDurable =>
        {
            (exchange.IsPersisting, exchange.Since) = (false, Now);
            if (!replica.IsCurrent)
            {
                End(exchange);
                return;
            }

            // After a storage error the actor tries again, and takes the replica offline if it fails too.
            (replica.Summary, exchange.NeedsLog) = (isDurable ? bytes : replica.Summary, !isDurable);
            Run(exchange);
        });
    }

    /// <summary>After its second timeout in a row, a leader steps down or removes the silent followers from the ISR.</summary>
    private void OnTimeout(Exchange exchange)
    {
        var (replica, core) = (exchange.Replica, exchange.Core);
        var inSync = core.Followers.Where(each => each.State == ProgressState.Replicate).Select(each => each.Id.Node).ToArray();
        replica.Timeouts++;
        if (replica.Timeouts > 1 && inSync.Length < replica.Partition.Assigned.Replicas.Length / 2)
        {
            roles.StepDown(replica);
        }
        else if (core.Role == RaftRole.Leader)
        {
            roles.SetIsr(
                replica,
                peer => !inSync.Contains(peer.Value) && (replica.Timeouts > 1 || replica.Role.OutOfSync.Contains(peer)),
                confirmed: [.. inSync.Select(peer => new NodeId(peer))]);
        }

        End(exchange);
    }

    private void End(Exchange exchange)
    {
        _exchanges.Remove(exchange.Replica);
        if (exchange.Replica.IsCurrent)
        {
            Ended?.Invoke(exchange.Replica);
        }
    }

    private sealed class Exchange(PassivatedReplica replica, RaftCore core, ReplicaSummary summary)
    {
        public PassivatedReplica Replica => replica;

        public RaftCore Core => core;

        public ReplicaSummary Summary => summary;

        public Queue<ReplicaEnvelope> Received { get; } = [];

        public bool HadLeader { get; init; }

        public long Since { get; set; }

        public NodeId Successor { get; set; } = NodeId.None;

        public bool IsHeartbeatDue { get; set; }

        public bool IsPersisting { get; set; }

        public bool IsTransfer { get; set; }

        public bool NeedsLog { get; set; }
    }
}
