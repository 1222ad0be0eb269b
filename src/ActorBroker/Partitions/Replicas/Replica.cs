using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions.Hosting;
using ActorBroker.Partitions.Keys;
using ActorBroker.Partitions.Maintenance;
using ActorBroker.Partitions.Passivation;
using ActorBroker.Partitions.Reads;
using ActorBroker.Partitions.Recovery;
using ActorBroker.Partitions.Repair;
using ActorBroker.Partitions.States;
using ActorBroker.Partitions.Tiering;
using ActorBroker.Raft;
using ActorBroker.Ranking;
using ActorBroker.Replication;
using ActorBroker.Storage.Disposal;
using ActorBroker.Storage.Sharing;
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

    /// <summary>The delay between a peer's return and a campaign. The peer drops messages until it has noticed the new session
    /// too.</summary>
    private const int CampaignDelayTicks = 2;

    private readonly PartitionActor _actor;
    private BatchLease? _received;
    private byte[]? _receivedProducers;
    private FlushTicket? _pendingFlush;
    private string? _violation;
    private TransferTimer _transfers;
    private long _lastTick;
    private int _campaignTick;
    private bool _isQuiesced;
    private bool _awaitsFirstLeader;
    private ReplicaRepair? _repair;
    private ColdFollowerReads? _coldReads;
    private int _damageVersion;

    public Replica(PartitionActor actor, ReplicaAssignment assignment, ReplicaStart start, PartitionLog log)
    {
        (_actor, Assignment, Log, LostTail) = (actor, assignment, log, new LostTailReporter(actor, this, start));
        var (options, clock) = (PartitionContext.Settings.Timing.Partitions, PartitionContext.Storage.Clock);
        options = start.Campaigns ? options with { SkippedEpochsMax = 0 } : options;    // it has led until now, so it knows the last epoch
        (WasSuperseded, _awaitsFirstLeader) = (start.IsSuperseded, start is { Appointed: null, Suspended: null or { Leader: null } });
        Raft = new ReplicatedLog(start.Id, options, start.State, log, LogEpochs.Of(log), this, clock, ReplicaRandom.Of(PartitionContext))
        {
            MayBeRestored = PartitionContext.Storage.MayBeRestored && _awaitsFirstLeader,
            CountsOnlyFlushed = actor.Topic.FlushPolicy == FlushPolicy.BeforeAck,
            Speed = actor.HasPeers ? PartitionContext.Storage.Speed : null,
        };
        (log.Settings, log.DefersMaintenance) = (RollSpread.Apply(log.Settings, PartitionContext.Name), true);
        (Deferred, Chores) = (new DeferredMaintenance(actor, this), new ChoreFlag(actor, this));
        Flushes = new FlushSchedule(Raft, log, actor.ActorContext);
        Tier = new TieredLog(log, PartitionContext, actor.Logger, actor.Stored.Facts?.Root);
        Maintenance = new LogMaintenance(actor, Raft, log, Tier, Flushes, this);
        Keys = actor.Topic.Keys.IsIndexed ? new KeyedLog(actor, this) : null;
    }

    public PartitionLog Log { get; }

    public TieredLog Tier { get; }

    public LostTailReporter LostTail { get; }

    /// <summary>See <see cref="ReplicaStart.IsSuperseded"/>.</summary>
    public bool WasSuperseded { get; }

    public ReplicaFacts Facts => new(
        Log.Facts, Tier.Encoded, LostTail.IsInterrupted ? Flushing.Interrupted : FlushingOf(_actor.Topic), _repair?.Losses.Pending,
        Maintenance.CleanedByAll);

    /// <summary>The log is empty, and has yet to adopt its records in the object store.</summary>
    public bool AwaitsRestore => _actor.Topic.Tiering.Restores && Tier.Root is null && Log.Offsets.End == Offset.Zero;

    public ReplicatedLog Raft { get; }

    public FlushSchedule Flushes { get; }

    public LogMaintenance Maintenance { get; }

    public DeferredMaintenance Deferred { get; }

    public ChoreFlag Chores { get; }

    /// <summary>Any read of the log may have found damage.</summary>
    public bool HasNewDamage => _damageVersion != Log.Damage.Version;

    /// <summary>Null unless the topic has a key index.</summary>
    public KeyedLog? Keys { get; private set; }

    public ReplicaRepair Repair => _repair ??= new ReplicaRepair(_actor, this);

    /// <summary>A repair or its retries need the log to stay open.</summary>
    public bool IsRepairing => Log.Damage.Ranges.Count > 0 || _repair is { IsIdle: false };

    /// <summary>Without its producer state a leader could store a retry twice, so it first tries to repair what recovery skipped.</summary>
    public bool AwaitsRepair => Log.LacksProducerState && _actor.HasPeers && Repair.HasUntriedRange;

    public ReplicaAssignment Assignment { get; private set; }

    public int Ticks { get; private set; }

    public ref TransferTimer Transfers => ref _transfers;

    bool IReplicatedLogHost.StoresControlInHardState => true;

    private PartitionContext PartitionContext => _actor.PartitionContext;

    /// <summary>Any input to Raft can replace the state.</summary>
    private IActiveState State => (IActiveState)_actor.State;

    public static Flushing FlushingOf(TopicSettings topic) =>
        topic.FlushPolicy == FlushPolicy.BeforeAck ? Flushing.BeforeAck : Flushing.AfterAck;

    /// <summary>Enters <see cref="FollowerState"/>. An appointed leader leaves it again before the next message.</summary>
    /// <param name="appointed">The replica that leads without an election, if any.</param>
    /// <param name="campaigns">Start an election without waiting for the timeout.</param>
    /// <param name="suspended">The role to resume after passivation.</param>
    public void Start(ReplicaId? appointed, bool campaigns, SuspendedRole? suspended = null)
    {
        Maintenance.UpdateMetrics();    // before the route is published, because an idle replica gets no message that would do it
        _actor.Enter(new FollowerState(_actor, this, NodeId.None));
        if (Log.Damage.CutTail is not null)
        {
            Repair.CutTail.Restore();
        }

        foreach (var loss in _actor.Stored.Facts?.Losses ?? [])
        {
            Repair.Losses.Add(loss);
        }

        foreach (var (node, _) in _actor.Peers.Sessions.Where(each => each.Value == PeerSession.None))
        {
            Raft.PeerLost(node);
        }

        if (suspended is not null)
        {
            // The peers must open their logs too, so allow them as long as this replica took.
            _actor.Grace.OnWaitEnded(startedAt: TimeSpan.Zero);
            Raft.Resume(core => suspended.Resume(core, _actor.Peers, isLeaderSilent: false));
            Raft.BroadcastCommit();
        }
        else if (appointed == Raft.Self && _actor.HasPeers && Raft.Membership.Voters.Length == 1)
        {
            // ResumeLeadership would assume a restart, and skip leader confirmation for the whole epoch, even after followers join.
            Raft.Resume(static core => core.ResumeLeading(ticks: 0));
        }
        else if (appointed == Raft.Self)
        {
            Raft.ResumeLeadership();
            if (_actor.Peers.IsFresh)
            {
                Raft.Unquiesce();    // the followers may have left quiescence when this node connected
            }
        }
        else if (appointed is not null)
        {
            Raft.AwaitLeader();
        }
        else if (campaigns)
        {
            Raft.Campaign();
        }

        if (!Raft.IsBusy)
        {
            State.AfterRaftInput();
        }

        if (suspended is not null && State is LeaderState leader)
        {
            leader.Membership.Resume(suspended);
        }

        Maintenance.ScheduleDelivery();
        CheckForDamage();
    }

    /// <summary>A repair begins with a separate actor message.</summary>
    public void CheckForDamage()
    {
        if (HasNewDamage)
        {
            _damageVersion = Log.Damage.Version;
            _actor.ActorContext.Self.Tell(RepairTick.Instance, ActorRefs.NoSender);
        }
    }

    /// <summary>Handles the messages that do not depend on the role.</summary>
    public bool Handle(object message, IActorRef sender)
    {
        switch (message)
        {
            case SharedFlushEnded ended:
                StepRaft(ended, static (raft, ended) => raft.Flushed(ended.Flush, ended.StartedAt));
                return true;
            case PeerLiveness seen when _actor.HasPeers:
                OnPeersSeen(seen);
                return true;
            case ReplicaTick:
                OnTick();
                return true;
            case Flushed flushed when flushed.Ticket == _pendingFlush:    // any other is from before the log was reopened
                _pendingFlush = null;
                StepRaft(flushed.Ticket, static (raft, ticket) => raft.Flushed(ticket));
                return true;
            case MaintenanceEnded ended:
                Deferred.OnEnded(ended.Ticket);
                return true;
            case ColdReadEnded { IsForFollower: true }:
                StepRaft(static raft => raft.BroadcastCommit());    // the follower's response repeats the read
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
                Deferred.DeleteBefore(Log.Offsets.End);    // deletes the segment if a crash prevented that
                return true;
            case TransferLeadership command:
                (State as LeaderState)?.Membership.Transfer(command.To);
                return true;
            case RanksChanged:
                ResumeTicks();
                return true;
            case Passivate when _actor.HasPeers:
                return TryPassivate();
            case ClosePartition:
                Close();
                return true;
            case CheckLeader check:
                LeaderChecks.Respond(check, Raft, PartitionContext);
                return true;
            case IRepairSignal or IRepairRpc or RepairDamage or RepairObjects:
                State.BeforeRaftInput();
                Repair.Handle(message, sender);
                return true;
            default:
                return Describe(message, sender) || Maintenance.Handle(message);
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

    /// <summary>Produce path 6/8 (d): checks the peer session, and passes the message to Raft through <see cref="ReplicatedLog.Step"/>.
    /// Next: <see cref="ReplicatedLog.AppendReceived"/>.</summary>
    /// <returns>False if the message was dropped. Otherwise the caller continues with <see cref="TryCompleteStep"/>.</returns>
    public bool TryReceive(ReplicaEnvelope received)
    {
        if (Raft.IsBusy || received.Session != SessionWith(received.Message.From) || received.Session == PeerSession.None
            || (received.Records is { } records && !TryTakeSpace(records.Length))
            || !Tier.TryAccept(received, Raft.Epoch))
        {
            received.Records?.Dispose();    // the sender retries
            return false;
        }

        if (received.Message is AppendRequest { RegainedAfter: < 0 } request && -request.RegainedAfter > Raft.HardState.Power.Cuts)
        {
            PartitionContext.Storage.Restore.OnMessage(request, Raft.Self, Raft.HardState.Power);
            _actor.Logger.Info(
                "{0}: lacks records that it has acknowledged, as after a restore from a copy: catching up from the leader",
                PartitionContext.Name);
        }

        if (received.Message is VoteResponse { IsPreVote: false, IsGranted: true } vote && vote.ForEpoch == Raft.Epoch)
        {
            _actor.Grace.OnVote();
        }

        LostTail.BeforeMessage(received.Message);
        (_received, _receivedProducers) = (received.Records, received.Producers);
        if (!Raft.Step(received.Message, received.Records?.Bytes ?? default))
        {
            PartitionContext.Unreadable.ReportReceived(PartitionContext.Name, (AppendRequest)received.Message);
        }

        Maintenance.OnPeerMessage(received);

        var leaderStart = Tier.LimitDeletion(Offset.Min(new Offset(received.LogStart), Log.Offsets.HighWatermark));
        if (!Raft.IsBusy && Raft.IsFromLeader(received.Message) && leaderStart > Log.Offsets.Start)
        {
            Deferred.DeleteBefore(leaderStart);
        }

        return true;
    }

    /// <summary>A reassignment's target is only a copy until it votes. From then on, commits may depend on it.</summary>
    private bool TryTakeSpace(int bytes) => Assignment.Move?.To == PartitionContext.Node && !Raft.Membership.IsVoter(Raft.Self)
        ? PartitionContext.Storage.Space.TryTakeForCopy(bytes)
        : PartitionContext.Storage.Space.TryTake(bytes);

    /// <summary>Gives Raft one input. The argument avoids a closure.</summary>
    public void StepRaft<T>(T argument, Action<ReplicatedLog, T> input)
    {
        State.BeforeRaftInput();
        input(Raft, argument);
        AfterRaftStep();
    }

    /// <summary>Lets the state act on the outcome of an input.</summary>
    public void AfterRaftStep()
    {
        if (TryCompleteStep())
        {
            State.AfterRaftInput();
        }
    }

    /// <summary>Releases an input's records, and starts any flush that is due.</summary>
    /// <returns>False while Raft waits for its hard state to be durable. <see cref="AfterRaftStep"/> is called then.</returns>
    public bool TryCompleteStep()
    {
        if (Raft.IsBusy)
        {
            return false;
        }

        ReleaseReceived();
        if (_violation is { } violation)
        {
            throw new ReplicaConflictException(
                $"this replica conflicts with committed data and has stopped replicating: {violation}", PartitionContext.Folder);
        }

        Flushes.AfterWrite(_actor.Topic);
        return true;
    }

    public void Reconfigure(TopicSettings settings)
    {
        _actor.Topic = settings;
        State.BeforeRaftInput();
        Deferred.FinishDeletion();
        Log.Settings = RollSpread.Apply(settings.ToLogSettings(), PartitionContext.Name);
        if (settings.FlushPolicy == FlushPolicy.BeforeAck && !Raft.CountsOnlyFlushed)
        {
            Log.Flush();    // from now on, recovery takes every acknowledged record to be flushed
        }

        if (settings.IsHidden)
        {
            Flushes.Flush();    // nobody would notice what a power failure takes from it until it is needed
        }

        if (settings.FlushPolicy != FlushPolicy.BeforeAck)
        {
            Log.WriteBuffered();    // from now on, a record counts without a flush, and so must survive the process
        }

        Raft.CountsOnlyFlushed = settings.FlushPolicy == FlushPolicy.BeforeAck;
        Keys = KeyedLog.Reconfigure(Keys, _actor, this);
    }

    public ReplicaState Encode(HardState state) =>
        ReplicaState.Of(PartitionContext.TopicId, Raft.Self.Incarnation, state, PartitionContext.Storage.Files.Boot);

    /// <summary>Cancels timers and releases files and buffers, without closing the log cleanly.</summary>
    public void Release()
    {
        Flushes.End();
        _pendingFlush?.Cancel();    // a flusher that stops with this actor would never release its files
        Maintenance.Stop();
        Tier.Stop();
        Keys?.Close();
        _repair?.Stop();
        Log.Dispose();
        ReleaseReceived();
    }

    void IReplicatedLogHost.Persist(HardState state)
    {
        Chores.Mark();
        LostTail.BeforePersist(state.Power);
        _actor.Stored.PersistThen(ToStored(state), () =>
        {
            Raft.Persisted();
            LostTail.AfterPersist(state.Power);
            AfterRaftStep();
            Maintenance.ScheduleDelivery();
            Deferred.Advance();
            Keys?.Wake();
        });
    }

    int IReplicatedLogHost.LimitRecords(ReplicaId to, int bytes) =>
        !FollowerSpace.MaySend(Raft, to, PartitionContext) ? 0
        : IsCatchingUp(to)
        ? PartitionContext.Throttle.Limit(bytes, PartitionContext.Name.Partition, PartitionContext.Node, new NodeId(to.Node), _actor.Topic)
        : bytes;

    bool IReplicatedLogHost.DefersRead(ReplicaId to, long from, int bytes) =>
        IsCatchingUp(to) && (_coldReads ??= new(Log, _actor.ActorContext.Self)).Defers(to, new Offset(from), bytes);

    /// <summary>Produce path 5/8 (c): passes each <c>AppendRequest</c> to the outbox for the follower. Other Raft messages take the same
    /// way, and any message is dropped without a peer session. Next: <see cref="PeerOutbox.Run"/>.</summary>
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
            PartitionContext.Throttle.Sent(
                records.Length, PartitionContext.Name.Partition, PartitionContext.Node, new NodeId(message.To.Node), _actor.Topic);
        }

        PartitionContext.Peers.Send(
            new ReplicaEnvelope(PartitionContext.TopicId, PartitionContext.Name.Partition, Log.Offsets.Start.Value, message, records)
            {
                Session = session,
                CleanedTo = Maintenance.CompactionOffsetFor(message),
                RemoteRoot = message is AppendRequest or InstallRequest ? Tier.Encoded : null,
                Producers = Tier.ProducersFor(message),
            });
    }

    void IReplicatedLogHost.Flush(FlushTicket ticket)
    {
        _pendingFlush = ticket;
        _actor.Flushers.Run(ticket, isAwaited: Raft.CountsOnlyFlushed);
    }

    void IReplicatedLogHost.Flush(SharedFlush flush) => PartitionContext.Storage.SharedFlushes.Add(
        new SharedFlushEnded(flush, PartitionContext.Storage.Clock.GetTimestamp()), _actor.ActorContext.Self);

    /// <summary>The state reads the commit offset in <see cref="AfterRaftStep"/>.</summary>
    /// <remarks>The next write notes it on the disk. While a replica is away, that is too late: together with one that is restored from a
    /// copy, it could outvote this one, which must then know that the records were committed.</remarks>
    void IReplicatedLogHost.Committed(long end)
    {
        foreach (var voter in Raft.Membership.Voters)
        {
            if (voter != Raft.Self && SessionWith(voter) == PeerSession.None)
            {
                Log.NoteOffsets();
                return;
            }
        }
    }

    void IReplicatedLogHost.ControlReceived(BatchView batch)
    {
        if (LostRange.Read(batch, PartitionContext.TopicId) is { } loss)
        {
            Repair.Losses.Add(loss);
        }
    }

    void IReplicatedLogHost.RoleChanged(RaftRole role, int epoch, ReplicaId? leader)
    {
        Chores.Mark();
        _transfers.OnNewTerm();
        _actor.Grace.OnRole(role);
        _actor.Logger.Debug("{0}: {1} in epoch {2}, led by node {3}", PartitionContext.Name, role, epoch, leader?.Node);
    }

    void IReplicatedLogHost.ResetLog(ReplicaId leader, long startOffset, int epochBefore)
    {
        _actor.Logger.Info(
            "{0}: is behind the start of the leader's log, restarting the log at offset {1}", PartitionContext.Name, startOffset);
        PartitionContext.Storage.Disposal.Reset(Log, new Offset(startOffset), new LeaderEpoch(epochBefore), _receivedProducers);
        Raft.WasReset();
    }

    void IReplicatedLogHost.Truncate(PartitionLog log, Offset end, Removal reason) =>
        PartitionContext.Storage.Disposal.Truncate(log, end, reason);

    void IReplicatedLogHost.SafetyViolated(string what) => _violation = what;

    void IReplicatedLogHost.Unquiesced() => ResumeTicks();

    private void StepRaft(Action<ReplicatedLog> input) => StepRaft(input, static (raft, input) => input(raft));

    private IWholeState ToStored(HardState state) => _actor.HasPeers ? Encode(state) : PartitionContext.StateOfTerm(state.Epoch);

    private bool IsCatchingUp(ReplicaId follower) => _actor.State is LeaderState leader && !leader.Membership.InSync.IsInSync(follower);

    private PeerSession SessionWith(ReplicaId peer) => _actor.Peers.Sessions.GetValueOrDefault(peer.Node);

    private void OnPeersSeen(PeerLiveness seen)
    {
        var (before, wasQuiesced) = (_actor.Peers.Sessions, Raft.IsQuiesced);
        _actor.Peers = seen;
        foreach (var (node, session) in seen.Sessions)
        {
            if (before.TryGetValue(node, out var former) && former == session)
            {
                continue;
            }

            StepRaft(node, static (raft, node) => raft.PeerLost(node));
            if (session != PeerSession.None)
            {
                StepRaft(node, static (raft, node) => raft.PeerBack(node));
                StepRaft(static raft => raft.BroadcastCommit());
                _repair?.OnPeersChanged();
                _campaignTick = Ticks + CampaignDelayTicks;
            }
        }

        if (!wasQuiesced)
        {
            TryFailOver();    // a quiesced group waits for its next tick, so that the groups with traffic elect first
        }
    }

    /// <summary>Starts a pre-vote if the leader's process has ended.</summary>
    private bool TryFailOver()
    {
        if (Raft.IsBusy || Raft.Leader is not { } leader || !_actor.Peers.IsJustDown(leader.Node, PartitionContext.Storage.Clock))
        {
            return false;
        }

        var tieBreaker = PartitionContext.TopicId.GetHashCode() ^ PartitionContext.Name.Partition;
        StepRaft((leader.Node, tieBreaker), static (raft, down) => raft.PeerDown(down.Node, down.tieBreaker));
        return true;
    }

    private void OnTick()
    {
        // Ticks that queued up count as one. Otherwise the election timeout could expire while heartbeats still wait in the mailbox.
        if (PartitionContext.Storage.Clock.GetElapsedTime(_lastTick) < RaftTiming.Tick / 2)
        {
            return;
        }

        _lastTick = PartitionContext.Storage.Clock.GetTimestamp();
        Ticks++;
        if (State is LeaderState { Deletions.IsPending: true })
        {
            StepRaft(static raft => raft.Unquiesce());
        }

        Raft.DefersTimeouts = _actor.Grace.IsActive;
        HoldBackPreVotes();
        if (_repair is not { SuppressesHeartbeats: true } && !TryFailOver())
        {
            // A leader that lost its majority campaigns as soon as a node is back. The others wait, which avoids a split vote.
            var campaigns = Ticks == _campaignTick && Raft is { Leader: null, DefersTimeouts: false } && Raft.HardState.Vote == Raft.Self;
            StepRaft(campaigns ? static raft => raft.Campaign() : static raft => raft.Tick());
        }

        State.OnTick();
        if (!_isQuiesced && Raft.IsQuiesced && !State.NeedsTicks)
        {
            _isQuiesced = true;
            _actor.TellHost(ReplicaQuiesced.Instance);
        }
    }

    /// <summary>Any start may be from a restored snapshot. With a sign of that, an election waits for all voters. Without one, it waits
    /// only for voters that are running, which delays no failover.</summary>
    private void HoldBackPreVotes()
    {
        _awaitsFirstLeader = _awaitsFirstLeader && Raft.Leader is null && PartitionContext.Storage.HasJustStarted;
        Raft.MayBeRestored = (Raft.MayBeRestored && PartitionContext.Storage.MayBeRestored)
            || (_awaitsFirstLeader && _actor.Peers.CanReachVoters(Raft.Membership, Raft.Self));
    }

    private void ResumeTicks()
    {
        if (_isQuiesced)
        {
            _isQuiesced = false;
            _actor.TellHost(ReplicaUnquiesced.Instance);
        }
    }

    /// <summary>Passivates an idle replica. Even a follower stays active while it has delayed records, open transactions or pending
    /// compaction, because it needs an actor for them if it becomes the leader.</summary>
    private bool TryPassivate()
    {
        if (!Raft.IsQuiesced || !State.IsIdle || Raft.IsFlushing || Maintenance.IsCompactionPending || Maintenance.IsDeliveryPending
            || Log.FirstOpenTransaction != Offset.None || Assignment.Replicas.Length < 2 || Tier.IsReading || AwaitsRestore
            || IsRepairing || !Deferred.IsIdle || Keys?.PrepareToPassivate() == false)
        {
            return false;
        }

        var closed = PassivatedLog.Of(Log, Raft.IsLeader ? new LeaderEpoch(Raft.Epoch) : LeaderEpoch.None, Tier.Root, _actor.Topic);
        var (cleanedTo, tombstonesMax) =
            _actor.Topic.IsCompacted ? (Log.CleanedTo.Value, Maintenance.TombstonesMax.Value) : (ReplicaSummary.NotCompacted, 0);
        var summary = new ReplicaSummary(Raft.Self.Incarnation, Raft.HardState, Raft.LogState, closed, cleanedTo, tombstonesMax)
        {
            LogFacts = Tier.Root is not null ? Log.Facts : null,
        };
        if (!summary.IsStable(Assignment))
        {
            return false;
        }

        Log.Close();
        var role = new SuspendedRole(Raft.Epoch, Raft.Leader, Raft.Ticks, IsQuiesced: true, _actor.Peers);
        _actor.TellHost(new ReplicaPassivated(summary, State is LeaderState leader ? leader.Membership.WithIsr(role) : role));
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
        _actor.Stored.PersistThen(Encode(Raft.HardState), () =>
        {
            Keys?.SaveForClose();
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
