using System.Diagnostics.CodeAnalysis;
using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Raft;
using ActorBroker.Replication;
using ActorBroker.Storage.Disposal;

namespace ActorBroker.Controller.Replication;

/// <summary>What a <see cref="MetadataLog"/> needs of the controller.</summary>
internal interface IMetadataLogHost
{
    /// <summary>Makes the state durable, then calls <see cref="MetadataLog.Persisted"/>, before anything else.</summary>
    void Persist(HardState state);

    void Send(RaftMessage message, byte[] records);

    /// <summary>Runs the pending fsync that the <c>FlushTicket</c> describes off the actor's thread, then calls
    /// <see cref="MetadataLog.Flushed"/>.</summary>
    void Flush(FlushTicket ticket);

    /// <summary>Fetches the leader's snapshot, then calls <see cref="MetadataLog.SnapshotFetched"/>.</summary>
    void FetchSnapshot(ReplicaId leader, long endOffset);

    /// <summary>Writes the snapshot off the actor's thread, then calls <see cref="MetadataLog.SnapshotStored"/> or
    /// <see cref="MetadataLog.SnapshotNotStored"/>.</summary>
    void WriteSnapshot(MetadataSnapshot snapshot);

    /// <summary>More records are committed and applied.</summary>
    /// <param name="events">The applied events; null after a snapshot.</param>
    void OnApplied(MetadataState before, IReadOnlyList<IMetadataEvent>? events);

    /// <summary>The role or the leader has changed. The proposals of the previous term are already completed.</summary>
    void RoleChanged(RaftRole role, ReplicaId? leader);

    void SafetyViolated(string what);

    /// <summary>The leader has replaced records from this offset on that were applied. The state begins again at the snapshot.</summary>
    void Rewound(long end);
}

/// <summary>This node's metadata log and its state machine: the committed state and, on the leader, the proposed state.</summary>
/// <remarks>Owner: the controller; not thread-safe. The replica's callbacks are queued and handled in order after its call returns, so a
/// commit callback may propose at once.</remarks>
internal sealed class MetadataLog : IReplicatedLogHost
{
    /// <summary>A record can change thousands of partitions. This many changes count as one more record toward the next snapshot,
    /// which bounds the replay at startup.</summary>
    private const int PartitionChangesPerRecord = 50;

    private readonly ReplicatedLog _replica;
    private readonly MetadataStore _store;
    private readonly IMetadataLogHost _host;
    private readonly TimeProvider _clock;
    private readonly int _recordsPerSnapshot;
    private readonly Queue<Action<ReplicatedLog>> _waiting = new();
    private readonly Queue<(long Commit, (RaftRole Role, ReplicaId? Leader)? Change)> _reports = new();
    private readonly Queue<(IReadOnlyList<IMetadataEvent> Events, Action<bool>? Done)> _queuedProposals = new();
    private readonly Queue<(long Offset, Action<bool>? Done)> _proposals = new();
    private readonly Queue<Action<bool>> _refusedProposals = new();
    private long _applied;
    private long _announcedCommit;
    private long _partitionChanges;
    private bool _isCallingReplica;
    private bool _isProcessingEffects;
    private bool _isWritingSnapshot;
    private MetadataSnapshot? _fetched;

    public MetadataLog(
        ReplicaId self, RaftOptions options, HardState stored, MetadataStore store, IMetadataLogHost host, TimeProvider clock,
        Random random, int recordsPerSnapshot)
    {
        (_store, _host, _clock, _recordsPerSnapshot) = (store, host, clock, recordsPerSnapshot);
        options = options with { KnowsEpochBeforeStart = true };    // or a snapshot could hide that the leader has another history
        _replica = new ReplicatedLog(self, options, stored, store.Log, store.Epochs(), this, clock, random, store.MayLackTail);
        BeginAtSnapshot();
        _reports.Enqueue((_replica.Commit, null));
    }

    /// <summary>The committed state.</summary>
    public MetadataState State { get; private set; }

    /// <summary>On the leader, the state including uncommitted proposals.</summary>
    public MetadataState ProposedState { get; private set; }

    /// <summary>This node leads, and the queued role change has been handled.</summary>
    public bool IsLeading { get; private set; }

    public CommandReceipts Receipts { get; private set; }

    public ReplicatedLog Replica => _replica;

    public AppliedHistory History => new(State, _store.Epochs());

    public MetadataSnapshot? Snapshot => _store.Snapshot;

    /// <summary>The image with the uncommitted tail of the log applied as well. After a crash, that tail includes records whose commit was
    /// not stored.</summary>
    public ClusterImage ReadUncommitted() => WithProposals().Image;

    /// <summary>The committed state, from memory alone.</summary>
    public MetadataSnapshot TakeSnapshot() => new(
        State.Image.Version, [.. _store.Epochs().Where(epoch => epoch.StartOffset < State.Image.Version)], State.ToSnapshot());

    /// <summary>Applies the records that recovery found committed. Call it once.</summary>
    public void Begin() => AfterRaftStep();

    /// <summary>Calls the replica now, or queues the call while it is busy.</summary>
    public void RunOrQueue(Action<ReplicatedLog> act)
    {
        if (_isCallingReplica || _replica.IsBusy)
        {
            _waiting.Enqueue(act);
            return;
        }

        _isCallingReplica = true;
        act(_replica);
        _isCallingReplica = false;
        AfterRaftStep();
    }

    /// <summary>Proposes as <see cref="IMetadataLeader"/> describes.</summary>
    public void Propose(IReadOnlyList<IMetadataEvent> events, Action<bool>? done)
    {
        ProposedState = ProposedState.Apply(events, ProposedState.Image.Version);
        _queuedProposals.Enqueue((events, done));
        RunOrQueue(ProposeNext);
    }

    public void Persisted() => Report(_replica.Persisted);

    public void Flushed(FlushTicket ticket) => Report(() => _replica.Flushed(ticket));

    /// <param name="endOffset">The end offset of the requested snapshot.</param>
    /// <param name="snapshot">Null if the fetch failed.</param>
    public void SnapshotFetched(long endOffset, MetadataSnapshot? snapshot)
    {
        if (snapshot is null)
        {
            Report(() => _replica.ResetFailed(endOffset));
            return;
        }

        if (_isWritingSnapshot)
        {
            _fetched = snapshot;    // the snapshot being written would overwrite it
            return;
        }

        Report(() =>
        {
            _store.ResetLog(snapshot);
            _replica.WasReset();
            var before = State;
            BeginAtSnapshot();
            _host.OnApplied(before, null);
        });
    }

    public void SnapshotStored(MetadataSnapshot snapshot)
    {
        if (snapshot.EndOffset > _store.Start)
        {
            Report(() =>
            {
                _store.AdoptSnapshot(snapshot);
                _replica.StartMoved();
            });
        }

        SnapshotNotStored();
    }

    public void SnapshotNotStored()
    {
        _isWritingSnapshot = false;
        if (_fetched is { } fetched)
        {
            _fetched = null;
            SnapshotFetched(fetched.EndOffset, fetched);
        }
    }

    public void Close() => _store.Close();

    /// <summary>Fails all pending proposals, whose outcome this node will not learn.</summary>
    public void Abandon()
    {
        while (_queuedProposals.TryDequeue(out var queued))
        {
            queued.Done?.Invoke(false);
        }

        while (_proposals.TryDequeue(out var proposal))
        {
            proposal.Done?.Invoke(false);
        }

        while (_refusedProposals.TryDequeue(out var refused))
        {
            refused(false);
        }
    }

    void IReplicatedLogHost.Persist(HardState state) => _host.Persist(state);

    void IReplicatedLogHost.Send(RaftMessage message, BatchLease? records)
    {
        using (records)
        {
            _host.Send(message, records?.Bytes.ToArray() ?? []);
        }
    }

    void IReplicatedLogHost.Flush(FlushTicket ticket) => _host.Flush(ticket);

    void IReplicatedLogHost.Committed(long end) => _reports.Enqueue((end, null));

    void IReplicatedLogHost.RoleChanged(RaftRole role, int epoch, ReplicaId? leader) => _reports.Enqueue((0, (role, leader)));

    void IReplicatedLogHost.ResetLog(ReplicaId leader, long startOffset, int epochBefore) => _host.FetchSnapshot(leader, startOffset);

    /// <summary>A leader that continues after a loss can replace applied records, whose effects must not stay in the state.
    /// <see cref="HistoryCheck"/> raises the alarm.</summary>
    void IReplicatedLogHost.Truncate(PartitionLog log, Offset end, Removal reason)
    {
        log.TruncateTo(end);
        if (end.Value < _applied)
        {
            BeginAtSnapshot();
            _host.Rewound(end.Value);
        }
    }

    void IReplicatedLogHost.SafetyViolated(string what) => _host.SafetyViolated(what);

    [MemberNotNull(nameof(State), nameof(ProposedState), nameof(Receipts))]
    private void BeginAtSnapshot()
    {
        _applied = _store.Snapshot?.EndOffset ?? 0;
        Receipts = new CommandReceipts(_applied);
        ProposedState = State = _store.StateAtStart();
    }

    /// <summary>Passes a completion to the replica, even while it is busy, and then handles the resulting callbacks.</summary>
    private void Report(Action report)
    {
        Check.That(!_isCallingReplica);
        _isCallingReplica = true;
        report();
        _isCallingReplica = false;
        AfterRaftStep();
    }

    private void AfterRaftStep()
    {
        if (_isProcessingEffects)
        {
            return;
        }

        _isProcessingEffects = true;
        while (true)
        {
            if (_reports.TryDequeue(out var report))
            {
                Dispatch(report.Commit, report.Change);
            }
            else if (_refusedProposals.TryDequeue(out var refused))
            {
                ProposedState = IsLeading ? WithProposals() : State;
                refused(false);
            }
            else if (_waiting.Count > 0 && !_replica.IsBusy && !_isCallingReplica)
            {
                _isCallingReplica = true;
                _waiting.Dequeue()(_replica);
                _isCallingReplica = false;
            }
            else if (_replica.IsLeader && _announcedCommit < _applied && !_replica.IsBusy && !_isCallingReplica)
            {
                // Send the commit offset now, so that followers apply it before the next heartbeat.
                _announcedCommit = _applied;
                _isCallingReplica = true;
                _replica.BroadcastCommit();
                _isCallingReplica = false;
            }
            else
            {
                break;
            }
        }

        _isProcessingEffects = false;
    }

    private void Dispatch(long commit, (RaftRole Role, ReplicaId? Leader)? change)
    {
        if (change is { } to)
        {
            ChangeRole(to.Role, to.Leader);
        }
        else if (commit > _applied)
        {
            Apply(commit);
        }
    }

    private void ChangeRole(RaftRole role, ReplicaId? leader)
    {
        IsLeading = role == RaftRole.Leader;
        // Pending proposals fail even if this node stays the leader, because a new term has begun.
        Action<bool>?[] abandoned = [.. _proposals.Select(proposal => proposal.Done), .. _queuedProposals.Select(queued => queued.Done)];
        _proposals.Clear();
        _queuedProposals.Clear();
        ProposedState = IsLeading ? WithProposals() : State;
        foreach (var done in abandoned)
        {
            done?.Invoke(false);
        }

        _host.RoleChanged(role, leader);
    }

    private void ProposeNext(ReplicatedLog replica)
    {
        if (!_queuedProposals.TryPeek(out var next))
        {
            return;    // already failed when its term ended
        }

        // Dequeue only after the write, so that Abandon still finds and fails the proposal if the write throws.
        var offset = IsLeading ? replica.Propose(MetadataRecords.Batch(next.Events, _clock.GetUtcNow().ToUnixTimeMilliseconds())) : -1;
        _queuedProposals.Dequeue();
        if (offset >= 0)
        {
            _proposals.Enqueue((offset, next.Done));
        }
        else
        {
            _refusedProposals.Enqueue(next.Done ?? (static _ => { }));
        }
    }

    /// <summary>The committed state plus the uncommitted records and the queued proposals.</summary>
    private MetadataState WithProposals()
    {
        var tip = State;
        foreach (var (next, events) in _store.Events(_applied, _store.End))
        {
            tip = tip.Apply(events, next);
        }

        return _queuedProposals.Aggregate(tip, static (tip, queued) => tip.Apply(queued.Events, tip.Image.Version));
    }

    private static int PartitionsChangedBy(IMetadataEvent change) => change switch
    {
        TopicCreated created => created.Replicas.Length,
        LeadersElected elected => elected.Topics.Sum(topic => topic.Partitions.Length),
        InSyncChanged changed => changed.Partitions.Length,
        PartitionsPlaced placed => placed.Partitions.Length,
        _ => 0,
    };

    private void Apply(long commit)
    {
        var before = State;
        List<IMetadataEvent> all = [];
        foreach (var (next, events) in _store.Events(_applied, commit))
        {
            State = State.Apply(events, next);
            all.AddRange(events);
            if (events is CommandEvents command)
            {
                Receipts.Add(command.Receipt, next);
            }
        }

        _applied = commit;
        _partitionChanges += all.Sum(PartitionsChangedBy);
        if (!IsLeading)
        {
            ProposedState = State;
        }

        _host.OnApplied(before, all);
        while (_proposals.TryPeek(out var proposal) && proposal.Offset < commit)
        {
            _proposals.Dequeue();
            proposal.Done?.Invoke(true);
        }

        if (_applied - _replica.Start + (_partitionChanges / PartitionChangesPerRecord) >= _recordsPerSnapshot && !_isWritingSnapshot)
        {
            (_isWritingSnapshot, _partitionChanges) = (true, 0);
            _host.WriteSnapshot(TakeSnapshot());
        }
    }
}
