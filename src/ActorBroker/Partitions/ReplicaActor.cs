using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Raft;
using ActorBroker.Replication;
using ActorBroker.Topics;
using Akka.Actor;
using Akka.Event;
using Akka.Persistence;

namespace ActorBroker.Partitions;

/// <summary>One of several replicas of a topic-partition, which agree by Raft on what is in its log; sole owner of its <see cref="PartitionLog"/>.
/// Produce path 3/7.</summary>
/// <remarks>Recovers its hard state and is told by its parent which nodes hold the partition (<see cref="Assign"/>). What the others send it comes as
/// <see cref="ReplicaMail"/>, time as <see cref="ReplicaTick"/>. While it leads, <see cref="LeaderRole"/> serves clients; otherwise it sends them away.</remarks>
internal sealed class ReplicaActor(PartitionIdentity identity) : LogOwnerActor(identity), IReplicatedLogHost
{
    private ReplicaState? _stored;
    private int _incarnation;
    private Assign? _assigned;
    private ReplicatedLog? _replica;
    private InSyncReplicas? _inSync;
    private FollowerRole? _follower;
    private BatchLease? _received;
    private PeersSeen _peers = PeersSeen.Nobody;
    private bool _isFollowing;
    private bool _isResting;
    private int _electedEpoch = -1;
    private long _electedEnd;
    private (int Epoch, long LogStart) _votedStart;
    private LeaderEpoch? _told;
    private ReplicaId? _toldLeader;
    private NodeId _lastLeader = NodeId.None;
    private int _handedEpoch = -1;
    private string? _violation;
    private long _lastTick;
    private int _ticks;
    private StandIn _standIn;
    private CleanedReplicas? _cleaned;
    private FencedLeadership? _fenced;

    public static Props Props(PartitionIdentity identity) => new(PartitionMailbox.Deployment, typeof(ReplicaActor), identity);

    protected override Offset TombstonesMax => (_cleaned ??= new()).TombstonesMax(_replica!, Store!.CleanedTo);

    void IReplicatedLogHost.Persist(HardState state) => Persist(StateOf(state), _ => Guarded(() =>
    {
        _replica!.Persisted();
        Settle();
    }));

    int IReplicatedLogHost.LimitRecords(ReplicaId to, int bytes) =>
        IsCatchingUp(to) ? Identity.Pace.Limit(bytes, Identity.Name.Partition, Identity.Node, new NodeId(to.Node), Topic) : bytes;

    /// <summary>What goes to a node that is lost would be dropped there.</summary>
    void IReplicatedLogHost.Send(RaftMessage message, BatchLease? records)
    {
        if (SessionWith(message.To) is var session && session != PeerSession.None)
        {
            if (records is not null && IsCatchingUp(message.To))
            {
                Identity.Pace.Sent(records.Length, Identity.Name.Partition, Identity.Node, new NodeId(message.To.Node), Topic);
            }

            Identity.Peers.Send(new ReplicaMail(Identity.TopicId, Identity.Name.Partition, Store!.Offsets.Start.Value, message, records)
            {
                Session = session,
                CleanedTo = !Topic.IsCompacted ? 0 : message is AppendRequest ? TombstonesMax.Value : Store.CleanedTo.Value,
            });
        }
        else
        {
            records?.Dispose();
        }
    }

    void IReplicatedLogHost.Flush(FlushTicket ticket) => Identity.Flusher.Tell(new RunFlush(ticket));

    /// <summary>What it means is looked at when the replica has done all that it has to do, see <see cref="Settle"/>.</summary>
    void IReplicatedLogHost.Committed(long end)
    {
    }

    void IReplicatedLogHost.RoleChanged(RaftRole role, int epoch, ReplicaId? leader) =>
        Log.Debug("{0}: {1} in epoch {2}, led by node {3}", Identity.Name, role, epoch, leader?.Node);

    void IReplicatedLogHost.StartOver(ReplicaId leader, long startOffset, int epochBefore)
    {
        Log.Info("{0}: is behind the start of the leader's log, restarting the log at offset {1}", Identity.Name, startOffset);
        Store!.StartOver(new Offset(startOffset), new LeaderEpoch(epochBefore));
        _replica!.StartedOver();
    }

    void IReplicatedLogHost.SafetyViolated(string what) => _violation = what;

    void IReplicatedLogHost.Woke() => StayAwake();

    protected override bool IsLate(object message)
    {
        if (message is ReplicaMail mail)
        {
            mail.Records?.Dispose();
        }

        return message is Assign or PeersSeen or ReplicaMail or ReplicaTick or HandOverLeadership;
    }

    protected override void BeginFenced() => _fenced = new FencedLeadership(_replica?.Epoch ?? 0, Times.ElectionTicksMax, Context.Parent, SendClientsAway);

    protected override bool ListenForLeader(object message) => _fenced!.Serve(message);

    protected override void OnRecover(object message)
    {
        switch (message)
        {
            case ReplicaState state:
                _stored = state;
                break;
            case TermStarted term:
                _stored = ReplicaStart.OfSole(Identity.TopicId, Identity.Node, term);
                break;
            case RecoveryCompleted:
                Context.Parent.Tell(new PartitionRecovered());
                break;
        }
    }

    protected override void Abandon(AppendError append, FetchError fetch)
    {
        base.Abandon(append, fetch);
        EndFollowing(fetch);
        ReleaseReceived();
    }

    protected override bool Opening(object message)
    {
        switch (message)
        {
            case PeersSeen seen:
                _peers = seen;
                return true;
            case Assign assign:
                OnFirstAssign(assign);
                return true;
            case ReplicaTick:
                SayLost();
                return true;
            default:
                return RefuseWithoutLog(message, AppendError.NotLeader, FetchError.NotLeader);
        }
    }

    private bool Leading(object message) => ServeProducersAndConsumers(message) || ServeReplicas(message);

    private bool Following(object message)
    {
        if (message is MeasureLog measure)
        {
            Sender.Tell(new LogMeasured(measure.Id, Store!.SizeInBytes));
            return true;
        }

        if (message is ListProducers list)
        {
            Sender.Tell(new ProducersListed(list.Id, [.. Store!.Producers]));
            return true;
        }

        return ServeReplicas(message) || _follower?.Serve(message, Sender) == true || RefuseProducersAndConsumers(message, AppendError.NotLeader, FetchError.NotLeader);
    }

    /// <summary>Whatever its role is.</summary>
    private bool ServeReplicas(object message)
    {
        switch (message)
        {
            case ReplicaMail mail:
                OnMail(mail);
                return true;
            case PeersSeen seen:
                OnPeersSeen(seen);
                return true;
            case Assign assign:
                _assigned = assign;
                StayAwake();
                return true;
            case ReplicaTick:
                OnTick();
                return true;
            case Flushed flushed:
                Act(replica => replica.Flushed(flushed.Ticket));
                return true;
            case FlushTick:
                Flushes!.OnTick();
                return true;
            case FlushFailed failed:
                Fence(failed.Cause);
                return true;
            case Reconfigure reconfigure:
                OnReconfigure(reconfigure);
                return true;
            case HandOverLeadership command:
                HandOver(command.To);
                return true;
            case ClosePartition:
                CloseLog();
                return true;
            default:
                return false;
        }
    }

    private void OnFirstAssign(Assign assign)
    {
        _assigned = assign;
        var start = ReplicaStart.Of(assign, Identity.Node, _stored, Identity.Storage.Files.FolderExists(Identity.Folder), Identity.Storage.Clock.GetUtcNow());
        _incarnation = start.Incarnation;
        if (start.Remark is { } remark)
        {
            Log.Log(start.State is not null && _stored is null ? LogLevel.InfoLevel : LogLevel.WarningLevel, null, "{0}: {1}", Identity.Name, remark);
        }

        if (start.MustDelete)
        {
            LogFolders.Delete(Identity.Storage.Files, Identity.Folder);
        }

        if (start.State is not { } state)
        {
            SayLost();
        }
        else if (start.IsStored)
        {
            Open(state);
        }
        else
        {
            _stored = StateOf(state);
            Persist(_stored, _ => Open(state, start.Appointed));
        }
    }

    /// <summary>The group goes on without it, for good: the move that was to bring it was taken back.</summary>
    private bool IsForgotten => _assigned!.Move is null && Leader is null && !_replica!.Membership.Contains(Id);

    /// <summary>Keeps asking for a move, while it has nothing that it could take part with.</summary>
    private void SayLost()
    {
        if (_assigned is not null && _ticks++ % 10 == 0)
        {
            Context.Parent.Tell(new ReplicaLost(Identity.Name, Identity.TopicId));
        }
    }

    /// <param name="appointed">Leads first, if the group is new.</param>
    private void Open(HardState state, ReplicaId? appointed = null)
    {
        if (OpenLog() is not { } log)
        {
            return;
        }

        Store = log;
        var isOtherBoot = _stored!.Boot is not { } before || before != Identity.Storage.Files.Boot;
        if (isOtherBoot && !log.Recovery.WasClean && Topic.FlushPolicy != FlushPolicy.BeforeAck)
        {
            Log.Info("{0}: the machine rebooted, and the log was not closed: unflushed records may be missing", Identity.Name);
            TakePart(state, mayLackTail: true, appointed);
        }
        else if (isOtherBoot && Identity.Storage.Files.Boot is not null)
        {
            // What is written from now on can be lost only in a later power cut.
            Persist(StateOf(state), _ => TakePart(state, mayLackTail: false, appointed));
        }
        else
        {
            TakePart(state, mayLackTail: false, appointed);
        }
    }

    private void TakePart(HardState state, bool mayLackTail, ReplicaId? appointed)
    {
        _stored = null;    // the replica knows it from now on
        Follow();
        Guarded(() =>
        {
            _replica = new ReplicatedLog(Id, Times, state, Store!, LogEpochs.Of(Store!), this, Identity.Storage.Clock, ReplicaRandom.Of(Identity), mayLackTail)
            {
                CountsOnlyFlushed = Topic.FlushPolicy == FlushPolicy.BeforeAck,
            };
            Flushes = new FlushSchedule(_replica, Store!, Context);
            foreach (var (node, _) in _peers.Sessions.Where(each => each.Value == PeerSession.None))
            {
                _replica.PeerLost(node);
            }

            if (appointed == Id)
            {
                _replica.LeadOn();
                if (_peers.IsFresh)
                {
                    _replica.Wake();    // the others may have woken when they saw this node, and nothing told this replica of it
                }
            }
            else if (appointed is not null)
            {
                _replica.AwaitLeader();
            }

            Settle();
        });
    }

    private void Follow()
    {
        if (!_isFollowing)
        {
            _isFollowing = true;
            Take(Following);
        }
    }

    private RaftOptions Times => Identity.Settings.Timing.Partitions;

    private ReplicaId Id => new(Identity.Node.Value, _incarnation);

    private ReplicaState StateOf(HardState state) => ReplicaState.Of(Identity.TopicId, Id.Incarnation, state, Identity.Storage.Files.Boot);

    private bool IsCatchingUp(ReplicaId replica) => Leader is not null && !_inSync!.Has(replica);

    private PeerSession SessionWith(ReplicaId replica) => _peers.Sessions.GetValueOrDefault(replica.Node);

    private void OnPeersSeen(PeersSeen seen)
    {
        var before = _peers.Sessions;
        _peers = seen;
        foreach (var (node, session) in seen.Sessions)
        {
            if (before.TryGetValue(node, out var former) && former == session)
            {
                continue;
            }

            Act(replica => replica.PeerLost(node));
            if (session != PeerSession.None)
            {
                Act(replica => replica.PeerBack(node));
                Act(static replica => replica.Announce());
            }
        }
    }

    private void OnMail(ReplicaMail mail)
    {
        Leader?.WriteCollected();
        if (_replica!.IsBusy || mail.Session != SessionWith(mail.Message.From) || mail.Session == PeerSession.None)
        {
            mail.Records?.Dispose();    // it is sent again
            return;
        }

        _received = mail.Records;
        _handedEpoch = mail.Message is TimeoutNow ? mail.Message.Epoch + 1 : _handedEpoch;
        _replica.Step(mail.Message, mail.Records?.Bytes ?? default);
        if (mail.CleanedTo > 0)
        {
            (_cleaned ??= new()).Hear(mail, _replica);
        }

        FollowStart(mail);
        Settle();
    }

    private void OnTick()
    {
        // Ticks that have waited together count as one: what the others said meanwhile waits behind them.
        if (Identity.Storage.Clock.GetElapsedTime(_lastTick) < ReplicaGroups.Tick / 2)
        {
            return;
        }

        _lastTick = Identity.Storage.Clock.GetTimestamp();
        _ticks++;
        if (Leader is { HasPendingDeletions: true })
        {
            Act(static replica => replica.Wake());
        }

        Act(static replica => replica.Tick());
        if (Leader is { } leader && _inSync!.OnTick())
        {
            leader.OutOfSync = _inSync.OutOfSync.Length;
            Settle();
            Context.Parent.Tell(new FollowersLag(Identity.Name, Identity.TopicId, leader.Epoch, _inSync.OutOfSync));
        }

        if (Leader is not null && !_replica!.IsBusy)
        {
            ChangeGroup();
            if (_standIn.IsOver(IsStandIn, _ticks) || (IsStandIn && _assigned!.IsDrained))
            {
                HandOver(_assigned!.PreferredLeader);
            }
        }

        if (IsForgotten)
        {
            SayLost();
        }

        if (!_isResting && MayRest)
        {
            _isResting = true;
            Context.Parent.Tell(ReplicaRested.Instance);
        }
    }

    /// <summary>The group is quiet, and its leader waits for nothing that only time brings.</summary>
    private bool MayRest => _replica!.IsQuiet && (Leader is null || (_inSync!.IsSettled && _assigned!.Move is null && !IsStandIn));

    /// <summary>Another replica should lead, and could.</summary>
    private bool IsStandIn => _assigned!.Move is null && _assigned.PreferredLeader is var preferred && preferred != Identity.Node && !_inSync!.OutOfSync.Contains(preferred);

    private void StayAwake()
    {
        if (_isResting)
        {
            _isResting = false;
            Context.Parent.Tell(ReplicaWoke.Instance);
        }
    }

    /// <summary>One step nearer to the members that the metadata wants; asked for again until it is made.</summary>
    private void ChangeGroup()
    {
        var replica = _replica!;
        var (kind, change) = GroupPlan.Next(replica.Membership, Id, _assigned!.Replicas, _assigned.Move);
        switch (kind)
        {
            case GroupPlan.StepKind.Change:
                Act(each => each.Change(change));
                break;
            case GroupPlan.StepKind.HandOver:
                HandOver();
                break;
            case GroupPlan.StepKind.Done when replica.IsMembershipCommitted && _ticks % 5 == 0:
                Context.Parent.Tell(new GroupChanged(_assigned.Move!.Number, Identity.TopicId, Identity.Name.Partition, replica.Epoch));
                break;
            default:
                break;
        }
    }

    private void Act(Action<ReplicatedLog> act)
    {
        Leader?.WriteCollected();
        act(_replica!);
        Settle();
    }

    /// <summary>Replicates the log start: a follower takes the leader's, and a candidate the highest of its voters.</summary>
    private void FollowStart(ReplicaMail mail)
    {
        Leader?.OnFollowerStart(mail.Message.From, mail.LogStart);
        if (mail.Message is VoteResponse { IsGranted: true, IsPreVote: false } vote
            && (vote.ForEpoch, mail.LogStart).CompareTo(_votedStart) > 0)
        {
            _votedStart = (vote.ForEpoch, mail.LogStart);
        }

        var start = Offset.Min(new Offset(mail.LogStart), Store!.Offsets.HighWatermark);
        if (!_replica!.IsBusy && _replica.IsOfLeader(mail.Message) && start > Store.Offsets.Start)
        {
            _replica.DeleteBefore(start);
        }
    }

    /// <summary>Deals with what has become of the replica: after each call, when it has nothing more to do.</summary>
    private void Settle()
    {
        if (_replica!.IsBusy)
        {
            return;    // comes back when its state is durable
        }

        ReleaseReceived();
        if (_violation is { } violation)
        {
            Fence(new LogIOException(
                $"this replica conflicts with committed data and has stopped replicating: {violation}", Identity.Folder));
            return;
        }

        if (Leader is { } former && (!_replica.IsLeader || former.Epoch.Value != _replica.Epoch))
        {
            former.StepDown();
            (Leader, _told) = (null, null);
        }

        if (_replica.IsLeader && Leader is null)
        {
            Lead();
        }
        else if (Leader is null && (_told?.Value != _replica.Epoch || _toldLeader != _replica.Leader))
        {
            (_told, _toldLeader) = (new LeaderEpoch(_replica.Epoch), _replica.Leader);
            _lastLeader = _toldLeader is { } known && known != Id ? new NodeId(known.Node) : _lastLeader;
            Follow();
            EndFollowing();
            _follower = _toldLeader is null ? null : new FollowerRole(Store!, _told.Value, Identity, Self);
            Context.Parent.Tell(new FollowerBegun(_told.Value, _toldLeader is { } leader ? new NodeId(leader.Node) : NodeId.None));
        }

        Leader?.Advance();
        _follower?.Advance();
        Flushes!.AfterWrite(Topic);
    }

    /// <summary>Serves clients as soon as it knows all that was committed before it was elected: until then it could show less than they have seen.</summary>
    private void Lead()
    {
        if (_electedEpoch != _replica!.Epoch)
        {
            (_electedEpoch, _electedEnd) = (_replica.Epoch, _replica.End);
        }

        if (_replica.Commit < _electedEnd)
        {
            return;
        }

        var votedStart = new Offset(Math.Min(_votedStart.LogStart, _electedEnd));
        if (_votedStart.Epoch == _replica.Epoch && votedStart > Store!.Offsets.Start)
        {
            _replica.DeleteBefore(votedStart);    // this replica has missed a deletion
        }

        EndFollowing();
        _inSync = new InSyncReplicas(_replica, Identity.Figures);
        Leader = new LeaderRole(_replica, Store!, Flushes!, Identity, Topic, Self);
        _told = Leader.Epoch;
        _isFollowing = false;
        Take(Leading);
        Log.Debug("{0}: leader of epoch {1}, log {2}..{3}", Identity.Name, Leader.Epoch, Store!.Offsets.Start, Store.Offsets.End);
        var succession = new Succession(_lastLeader, _handedEpoch == _replica.Epoch, _peers);
        Context.Parent.Tell(new LeaderElected(Identity.Name, Identity.TopicId, Identity.Node, Leader.Epoch) { Succession = succession });
        _lastLeader = Identity.Node;
    }

    private void EndFollowing(FetchError error = FetchError.NotLeader)
    {
        _follower?.End(error);
        _follower = null;
    }

    private void OnReconfigure(Reconfigure command)
    {
        Topic = command.Settings;
        if (Leader is { } leader)
        {
            leader.OnReconfigure(command.Settings);
        }
        else
        {
            Store!.Settings = Topic.ToLogSettings();
            _replica!.CountsOnlyFlushed = Topic.FlushPolicy == FlushPolicy.BeforeAck;
        }
    }

    /// <summary>Another replica leads from now on, if there is one that could at once.</summary>
    /// <param name="to">That one, and no other.</param>
    private void HandOver(NodeId? to = null) => Act(replica =>
    {
        if (GroupPlan.Successor(replica, _assigned!.Move, Identity.Name.Partition, to) is { } successor)
        {
            replica.Transfer(successor);
        }
    });

    /// <summary>Notes how far the log is committed, so that the next leader need not write a record to find out.</summary>
    private void CloseLog()
    {
        Guarded(() => Leader?.WriteCollected());
        if (_replica is not { IsBusy: false } replica || Store is null)
        {
            Context.Stop(Self);
            return;
        }

        Leader?.StepDown();
        Leader = null;
        EndFollowing();
        Persist(StateOf(replica.HardState), _ =>
        {
            try
            {
                Store.Close();
            }
            catch (LogIOException cause)
            {
                Log.Warning("{0}: not closed cleanly, the next start runs log recovery: {1}", Identity.Name, cause.Message);
                Abandon(AppendError.DiskFailed, FetchError.DiskFailed);
            }

            End();
        });
    }

    private void ReleaseReceived()
    {
        _received?.Dispose();
        _received = null;
    }
}
