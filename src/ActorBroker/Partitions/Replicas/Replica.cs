using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions.Hosting;
using ActorBroker.Partitions.Maintenance;
using ActorBroker.Partitions.Passivation;
using ActorBroker.Partitions.States;
using ActorBroker.Partitions.Tiering;
using ActorBroker.Raft;
using ActorBroker.Replication;
using ActorBroker.Storage;
using ActorBroker.Topics;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Partitions.Replicas;

/// <summary>An open log and its Raft replica, shared by <see cref="FollowerState"/> and <see cref="LeaderState"/>. Feeds Raft with peer
/// messages, ticks and completed flushes, and connects its effects to the journal, the flusher and the peers.</summary>
internal sealed class Replica : IReplicatedLogHost
{
    /// <summary>The interval at which a replica repeats that it has to be rebuilt.</summary>
    public const int LostReportTicks = 10;

    private readonly PartitionActor _actor;
    private BatchLease? _received;
    private byte[]? _receivedProducers;
    private FlushTicket? _pendingFlush;
    private string? _violation;
    private PreferredLeaderTimer _preferredLeader;
    private long _lastTick;
    private bool _isQuiesced;

    /// <param name="state">Already durable.</param>
    /// <param name="mayLackTail">See <see cref="LogState.MayLackTail"/>.</param>
    public Replica(PartitionActor actor, ReplicaAssignment assignment, ReplicaId id, HardState state, PartitionLog log, bool mayLackTail)
    {
        (_actor, Assignment, Log) = (actor, assignment, log);
        var (options, clock) = (Identity.Settings.Timing.Partitions, Identity.Storage.Clock);
        Raft = new ReplicatedLog(id, options, state, log, LogEpochs.Of(log), this, clock, ReplicaRandom.Of(Identity), mayLackTail)
        {
            CountsOnlyFlushed = actor.Topic.FlushPolicy == FlushPolicy.BeforeAck,
        };
        Flushes = new FlushSchedule(Raft, log, actor.ActorContext);
        Tier = new TieredLog(log, Identity, actor.Logger);
        Upkeep = new LogMaintenance(actor, Raft, log, Tier, Flushes);
    }

    public PartitionLog Log { get; }

    public TieredLog Tier { get; }

    /// <summary>The log is empty, and has yet to adopt its records in the object store.</summary>
    public bool AwaitsRestore => _actor.Topic.Tiering.Restores && Tier.Root is null && Log.Offsets.End == Offset.Zero;

    public ReplicatedLog Raft { get; }

    public FlushSchedule Flushes { get; }

    public LogMaintenance Upkeep { get; }

    public ReplicaAssignment Assignment { get; private set; }

    public int Ticks { get; private set; }

    bool IReplicatedLogHost.StoresControlInHardState => Identity.Peers.ClusterVersion >= IReplicaPeers.ControlEntriesSince;

    private PartitionContext Identity => _actor.Identity;

    /// <summary>Any input to Raft can replace the state.</summary>
    private IActiveState State => (IActiveState)_actor.State;

    /// <summary>Enters <see cref="FollowerState"/>. An appointed leader leaves it again before the next message.</summary>
    /// <param name="appointed">The replica that leads without an election, if any.</param>
    /// <param name="campaigns">Start an election without waiting for the timeout.</param>
    /// <param name="suspended">The role to resume after passivation.</param>
    public void Start(ReplicaId? appointed, bool campaigns, SuspendedRole? suspended = null)
    {
        _actor.Enter(new FollowerState(_actor, this, NodeId.None));
        foreach (var (node, _) in _actor.Peers.Sessions.Where(each => each.Value == PeerSession.None))
        {
            Raft.PeerLost(node);
        }

        if (suspended is not null)
        {
            _actor.Grace.OnWaitEnded(began: TimeSpan.Zero);    // the peers have the same activation ahead of them
            Raft.Resume(core => suspended.Resume(core, _actor.Peers, isLeaderSilent: false));
            Raft.Announce();
        }
        else if (appointed == Raft.Self && _actor.HasPeers && Raft.Membership.Voters.Length == 1)
        {
            // LeadOn would take this for a restart, and skip leader confirmation for the whole epoch, also once there are followers.
            Raft.Resume(static core => core.ResumeLeading(ticks: 0));
        }
        else if (appointed == Raft.Self)
        {
            Raft.LeadOn();
            if (_actor.Peers.IsFresh)
            {
                Raft.Wake();    // the followers may have left quiescence when this node connected
            }
        }
        else if (appointed is not null)
        {
            Raft.AwaitLeader();
        }
        else if (campaigns)
        {
            Raft.Stand();
        }

        if (!Raft.IsBusy)
        {
            State.AfterRaftInput();
        }

        if (suspended is not null && State is LeaderState leader)
        {
            leader.Resume(suspended);
        }

        Upkeep.ScheduleDelivery();
    }

    /// <summary>Handles the messages that do not depend on the role.</summary>
    public bool Handle(object message, IActorRef sender)
    {
        switch (message)
        {
            case ReplicaEnvelope received when _actor.HasPeers:
                OnPeerMessage(received);
                return true;
            case PeerLiveness seen when _actor.HasPeers:
                OnPeersSeen(seen);
                return true;
            case ReplicaTick:
                OnTick();
                return true;
            case Flushed flushed when flushed.Ticket == _pendingFlush:    // any other is from before the log was reopened
                _pendingFlush = null;
                Drive(flushed.Ticket, static (raft, ticket) => raft.Flushed(ticket));
                return true;
            case FlushTick:
                Flushes.OnTick();
                return true;
            case FlushFailed failed:
                _actor.Fail(failed.Cause);
                return true;
            case ReplicaAssignment assignment:
                Assignment = assignment;
                ResumeTicks();
                return true;
            case Reconfigure reconfigure:
                Reconfigure(reconfigure.Settings);
                return true;
            case ApplyRetention when Log.Offsets.Start == Log.Offsets.End:
                Log.ApplyRetention(age: null, bytes: null, Log.Offsets.End);    // in case a crash has kept it from rolling
                return true;
            case TransferLeadership command:
                TransferLeadership(command.To);
                return true;
            case LeaveFullDisk:
                TransferLeadership(to: null, needsSpace: true);
                return true;
            case Passivate when _actor.HasPeers:
                return TryPassivate();
            case ClosePartition:
                Close();
                return true;
            default:
                return Describe(message, sender) || Upkeep.Handle(message);
        }
    }

    /// <summary>Answers the requests that any open log can answer.</summary>
    public bool Describe(object message, IActorRef sender)
    {
        switch (message)
        {
            case MeasureLog measure:
                sender.Tell(new LogMeasured(measure.Id, Log.SizeInBytes));
                return true;
            case ListProducers list:
                sender.Tell(new ProducersListed(list.Id, [.. Log.Producers]));
                return true;
            default:
                return false;
        }
    }

    /// <summary>Gives Raft one input. The argument avoids a closure.</summary>
    public void Drive<T>(T argument, Action<ReplicatedLog, T> input)
    {
        State.BeforeRaftInput();
        input(Raft, argument);
        Settle();
    }

    /// <summary>Acts on the outcome of an input, once Raft has carried out all its effects.</summary>
    public void Settle()
    {
        if (Raft.IsBusy)
        {
            return;    // called again when the hard state is durable
        }

        ReleaseReceived();
        if (_violation is { } violation)
        {
            throw new LogIOException(
                $"this replica conflicts with committed data and has stopped replicating: {violation}", Identity.Folder);
        }

        State.AfterRaftInput();
        Flushes.AfterWrite(_actor.Topic);
    }

    public void Reconfigure(TopicSettings settings)
    {
        _actor.Topic = settings;
        State.BeforeRaftInput();
        Log.Settings = settings.ToLogSettings();
        Raft.CountsOnlyFlushed = settings.FlushPolicy == FlushPolicy.BeforeAck;
    }

    /// <param name="to">Null for the most suitable voter.</param>
    /// <param name="needsSpace">Without it, a node that is short of disk space may take over from a leader that has to leave.</param>
    public void TransferLeadership(NodeId? to, bool needsSpace = false) => Drive(raft =>
    {
        var (space, mustLeave) = (Identity.Storage.Space, !needsSpace && (to is null || Assignment.IsDrained));
        var pressureMax = needsSpace && space.Pressure == DiskPressure.Critical ? DiskPressure.Low : DiskPressure.None;
        Func<int, bool>? mayLead = mustLeave ? null : node => space.PressureOf(node) <= pressureMax;
        if (MembershipPlanner.Successor(raft, Assignment.Move, Identity.Name.Partition, to, mayLead) is { } successor)
        {
            raft.Transfer(successor);
        }
    });

    public bool IsPreferredLeaderDue(bool couldLead) => _preferredLeader.IsDue(couldLead, Ticks);

    public ReplicaState Encode(HardState state) =>
        ReplicaState.Of(Identity.TopicId, Raft.Self.Incarnation, state, Identity.Storage.Files.Boot);

    /// <summary>Cancels timers and releases files and buffers, without flushing.</summary>
    public void Release()
    {
        Flushes.End();
        Upkeep.Stop();
        Tier.Stop();
        Log.Dispose();
        ReleaseReceived();
    }

    void IReplicatedLogHost.Persist(HardState state) => _actor.PersistThen(ToStored(state), () =>
    {
        Raft.Persisted();
        Settle();
        Upkeep.ScheduleDelivery();
    });

    int IReplicatedLogHost.LimitRecords(ReplicaId to, int bytes) =>
        !FollowerSpace.MaySend(Raft, to, Identity) ? 0
        : IsCatchingUp(to) ? Identity.Pace.Limit(bytes, Identity.Name.Partition, Identity.Node, new NodeId(to.Node), _actor.Topic) : bytes;

    void IReplicatedLogHost.Send(RaftMessage message, BatchLease? records)
    {
        var session = SessionWith(message.To);
        if (session == PeerSession.None)
        {
            records?.Dispose();    // the receiver would drop it
            return;
        }

        if (records is not null && IsCatchingUp(message.To))
        {
            Identity.Pace.Sent(records.Length, Identity.Name.Partition, Identity.Node, new NodeId(message.To.Node), _actor.Topic);
        }

        Identity.Peers.Send(new ReplicaEnvelope(Identity.TopicId, Identity.Name.Partition, Log.Offsets.Start.Value, message, records)
        {
            Session = session,
            CleanedTo = Upkeep.CompactionOffsetFor(message),
            RemoteRoot = message is AppendRequest or InstallRequest ? Tier.Encoded : null,
            Producers = Tier.ProducersFor(message),
        });
    }

    void IReplicatedLogHost.Flush(FlushTicket ticket)
    {
        _pendingFlush = ticket;
        Identity.Flusher.Tell(new RunFlush(ticket), _actor.ActorContext.Self);
    }

    /// <summary>The state reads the commit offset in <see cref="Settle"/>.</summary>
    void IReplicatedLogHost.Committed(long end)
    {
    }

    void IReplicatedLogHost.RoleChanged(RaftRole role, int epoch, ReplicaId? leader) =>
        _actor.Logger.Debug("{0}: {1} in epoch {2}, led by node {3}", Identity.Name, role, epoch, leader?.Node);

    void IReplicatedLogHost.StartOver(ReplicaId leader, long startOffset, int epochBefore)
    {
        _actor.Logger.Info("{0}: is behind the start of the leader's log, restarting the log at offset {1}", Identity.Name, startOffset);
        Log.StartOverWith(new Offset(startOffset), new LeaderEpoch(epochBefore), _receivedProducers);
        Raft.StartedOver();
    }

    void IReplicatedLogHost.SafetyViolated(string what) => _violation = what;

    void IReplicatedLogHost.Unquiesced() => ResumeTicks();

    private void Drive(Action<ReplicatedLog> input) => Drive(input, static (raft, input) => input(raft));

    private IWholeState ToStored(HardState state) => _actor.HasPeers ? Encode(state) : new TermStarted(state.Epoch, Identity.Node.Value);

    private bool IsCatchingUp(ReplicaId follower) => _actor.State is LeaderState leader && !leader.InSync.Has(follower);

    private PeerSession SessionWith(ReplicaId peer) => _actor.Peers.Sessions.GetValueOrDefault(peer.Node);

    private void OnPeersSeen(PeerLiveness seen)
    {
        var before = _actor.Peers.Sessions;
        _actor.Peers = seen;
        foreach (var (node, session) in seen.Sessions)
        {
            if (before.TryGetValue(node, out var former) && former == session)
            {
                continue;
            }

            Drive(node, static (raft, node) => raft.PeerLost(node));
            if (session != PeerSession.None)
            {
                Drive(node, static (raft, node) => raft.PeerBack(node));
                Drive(static raft => raft.Announce());
            }
        }
    }

    /// <summary>Produce path 6/8 (c): checks the peer session, and passes the message to Raft through <see cref="ReplicatedLog.Step"/>.
    /// Next: <see cref="ReplicatedLog.AppendReceived"/>.</summary>
    private void OnPeerMessage(ReplicaEnvelope received)
    {
        State.BeforeRaftInput();
        if (Raft.IsBusy || received.Session != SessionWith(received.Message.From) || received.Session == PeerSession.None
            || (received.Records is { } records && !Identity.Storage.Space.TryTake(records.Length))
            || !Tier.TryAccept(received, Raft.Epoch))
        {
            received.Records?.Dispose();    // the sender retries
            return;
        }

        (_received, _receivedProducers) = (received.Records, received.Producers);
        Raft.Step(received.Message, received.Records?.Bytes ?? default);
        Upkeep.OnPeerMessage(received);
        State.OnPeerMessage(received);

        var leaderStart = Tier.LimitDeletion(Offset.Min(new Offset(received.LogStart), Log.Offsets.HighWatermark));
        if (!Raft.IsBusy && Raft.IsFromLeader(received.Message) && leaderStart > Log.Offsets.Start)
        {
            Raft.DeleteBefore(leaderStart);
            if (leaderStart == Log.Offsets.End)
            {
                Log.ApplyRetention(age: null, bytes: null, leaderStart);    // rolls the active segment, so that it can be deleted
            }
        }

        Settle();
    }

    private void OnTick()
    {
        // Ticks that queued up count as one, because the heartbeats of that time are still behind them in the mailbox.
        if (Identity.Storage.Clock.GetElapsedTime(_lastTick) < RaftTiming.Tick / 2)
        {
            return;
        }

        _lastTick = Identity.Storage.Clock.GetTimestamp();
        Ticks++;
        if (State is LeaderState { Role.HasPendingDeletions: true })
        {
            Drive(static raft => raft.Wake());
        }

        Raft.DefersTimeouts = _actor.Grace.IsActive;
        Drive(static raft => raft.Tick());
        State.OnTick();
        if (!_isQuiesced && Raft.IsQuiet && !State.NeedsTicks)
        {
            _isQuiesced = true;
            _actor.TellHost(ReplicaQuiesced.Instance);
        }
    }

    private void ResumeTicks()
    {
        if (_isQuiesced)
        {
            _isQuiesced = false;
            _actor.TellHost(ReplicaUnquiesced.Instance);
        }
    }

    /// <summary>Delayed records, open transactions and compaction need an actor on whichever replica leads next.</summary>
    private bool TryPassivate()
    {
        if (!Raft.IsQuiet || !State.IsIdle || Raft.IsFlushing || Upkeep.IsCompactionPending || Log.Waiting is not null
            || Log.FirstOpenTransaction != Offset.None || Assignment.Replicas.Length < 2 || Tier.IsReading || AwaitsRestore)
        {
            return false;
        }

        var closed = PassivatedLog.Of(Log, Raft.IsLeader ? new LeaderEpoch(Raft.Epoch) : LeaderEpoch.None, Tier.Root, _actor.Topic);
        var (cleanedTo, tombstonesMax) =
            _actor.Topic.IsCompacted ? (Log.CleanedTo.Value, Upkeep.TombstonesMax.Value) : (ReplicaSummary.NotCompacted, 0);
        var summary = new ReplicaSummary(Raft.Self.Incarnation, Raft.HardState, Raft.LogState, closed, cleanedTo, tombstonesMax);
        if (!summary.IsSettled(Assignment))
        {
            return false;
        }

        Log.Close();
        var role = new SuspendedRole(Raft.Epoch, Raft.Leader, Raft.Ticks, IsQuiesced: true, _actor.Peers);
        _actor.TellHost(new ReplicaPassivated(summary, State is LeaderState leader ? leader.WithIsr(role) : role));
        _actor.Stop();
        return true;
    }

    /// <summary>Stores the commit offset, so that the next leader need not append a record to learn it.</summary>
    private void Close()
    {
        _actor.TryClose(State.BeforeRaftInput);
        if (_actor.State is StoppedState || Raft.IsBusy)
        {
            _actor.Stop();
            return;
        }

        (State as LeaderState)?.StepDown();
        _actor.PersistThen(Encode(Raft.HardState), () =>
        {
            _actor.TryClose(Log.Close);
            _actor.Stop();
        });
    }

    private void ReleaseReceived()
    {
        _received?.Dispose();
        (_received, _receivedProducers) = (null, null);
    }
}
