using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Membership;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Raft;
using ActorBroker.Replication;
using ActorBroker.Storage;
using Akka.Actor;
using Akka.Event;
using Akka.Persistence;

namespace ActorBroker.Controller.Replication;

/// <summary>The actor that owns a <see cref="MetadataReplica"/>.</summary>
internal interface IMetadataReplicaOwner
{
    /// <summary>Makes the state durable, and continues before it handles any other message.</summary>
    void Persist(ReplicaState state, Action then);

    /// <inheritdoc cref="IMetadataLogHost.OnApplied"/>
    void OnApplied(MetadataState before, IReadOnlyList<IMetadataEvent>? events);

    /// <inheritdoc cref="IMetadataLogHost.RoleChanged"/>
    void RoleChanged(RaftRole role, ReplicaId? leader);
}

/// <summary>This node's replica of the metadata log: its identity, files, Raft messages and snapshots.</summary>
internal sealed class MetadataReplica : IMetadataLogHost
{
    private const string IoDispatcher = "broker.metadata-io-dispatcher";
    private static readonly TimeSpan DamageWarningInterval = TimeSpan.FromSeconds(30);

    /// <summary>The last messages of a process may be read after the report of its end, and must not make it the leader again.</summary>
    private static readonly TimeSpan LateMessagesWithin = TimeSpan.FromMilliseconds(300);

    private readonly ControllerContext _context;
    private readonly NodeStorage _storage;
    private readonly IMetadataReplicaOwner _owner;
    private readonly SnapshotFetcher _fetcher;
    private readonly SnapshotServer _server = new();
    private readonly MetadataCopyServer _copies = new();
    private readonly MetadataRecovery _recovery;
    private readonly MetadataScrub _scrub;
    private readonly IActorRef _flusher;
    private readonly IActorRef _writer;
    private readonly NodeFailure _failure;
    private MetadataStore? _store;
    private bool _hasPublishedLostRecords;
    private bool _seemsRestored;
    private bool _awaitsFirstLeader;
    private long _openedAt;
    private TimeSpan _nextDamageWarning;
    private (int Node, TimeSpan Until) _ignored;

    public MetadataReplica(ControllerContext context, IActorContext children, IMetadataReplicaOwner owner)
    {
        (_context, _storage, _owner, _failure) = (context, context.Node.Storage, owner, NodeFailure.Of(children.System));
        _fetcher = new SnapshotFetcher(Send, () => context.Now, OnSnapshotFetched);
        _recovery = new MetadataRecovery(context, owner.Persist, Start);
        _flusher = children.ActorOf(Props.Create(() => new FlushActor()).WithDispatcher(IoDispatcher), "flush");
        _writer = children.ActorOf(Props.Create(() => new SnapshotWriterActor()).WithDispatcher(IoDispatcher), "snapshots");
        _scrub = new MetadataScrub(context, Persistence.Instance.Apply(children.System).JournalFor(""), _writer);
    }

    public Guid ClusterId { get; private set; }

    public HistoryCheck History => field ??= new HistoryCheck(_context);

    /// <summary>See <see cref="Membership.RegisterNode.MetadataEnd"/>.</summary>
    public long EndAtStart { get; private set; }

    public int Incarnation { get; private set; }

    /// <summary>Null until the data directory belongs to a cluster.</summary>
    public MetadataLog? Log { get; private set; }

    /// <summary>Committed, but possibly too old to be published.</summary>
    public ClusterImage Image => Log?.State.Image ?? ClusterImage.Empty;

    /// <summary>The log is damaged, and a copy is being fetched.</summary>
    public bool IsRepairing => _recovery.IsRepairing;

    /// <summary>The node has been part of a cluster, and has lost its term and vote. It needs a new incarnation.</summary>
    public bool HasLostState { get; private set; }

    /// <summary>Whether this node knows of a cluster, so that no other node may bootstrap one.</summary>
    public bool HasCluster { get; private set; }

    private MetadataScrub? RunningScrub => _scrub.IsRunning ? _scrub : null;

    public void Open(ReplicaState? recovered)
    {
        HasCluster = recovered is not null;
        if (recovered is { IsLost: false })
        {
            (ClusterId, Incarnation) = (recovered.GroupId, recovered.Incarnation);
            _recovery.Open(recovered);
        }
        else
        {
            HasLostState = HasCluster || MetadataFiles.HasRecords(_storage)
                || _storage.Files.ListFolders(_storage.PartitionsFolder).Count > 0;
        }
    }

    /// <summary>Binds the data directory to a cluster.</summary>
    public void Join(Guid clusterId, int incarnation, HardState state)
    {
        if (HasLostState)
        {
            MetadataFiles.Discard(_storage);
        }

        (HasLostState, HasCluster, _store) = (false, true, MetadataStore.Open(_storage));
        var stored = ReplicaState.Of(clusterId, incarnation, state);
        _owner.Persist(stored, () => Start(_store, stored));
    }

    /// <summary>Ends a replica that a later incarnation has replaced. Its files stay until <see cref="Join"/>.</summary>
    public void GiveUpState()
    {
        Close(cleanly: false, damage: null);
        (Log, _store, HasLostState) = (null, null, true);
    }

    /// <param name="damage">What stopped the controller, if that was a damaged file.</param>
    public void Close(bool cleanly, LogCorruptException? damage)
    {
        try
        {
            if (damage is not null && Log is not null)
            {
                _recovery.Salvage(_store!, Log.TakeSnapshot(), damage);
            }
            else if (cleanly)
            {
                Log?.Close();
            }
        }
        catch (LogIOException cause)
        {
            _context.Log.Warning("The metadata log was not closed cleanly: {0}", cause.Message);
        }

        _store?.Dispose();
        Log?.Abandon();
    }

    /// <summary>Whether the log has what this process has published, through an earlier controller or its substitute. Otherwise the node
    /// restarts. Call it when the log has everything that was committed before this controller started.</summary>
    public bool ContinuesPublishedHistory()
    {
        if (_context.Node.Published.Mark is { } published && !Log!.History.Contains(published)) RestartWithout(published);
        return !_hasPublishedLostRecords;
    }

    public void OnTick()
    {
        _recovery.Repair?.OnTick();
        if (Log is { } log)
        {
            HoldBackPreVotes(log.Replica);
            log.RunOrQueue(replica => replica.Tick());
            _fetcher.OnTick();
            _scrub.OnTick(_store!);
        }
    }

    public void OnPeerDown(int node) => Log?.RunOrQueue(replica =>
    {
        if (replica.Leader?.Node == node)
        {
            _context.Log.Info("Node {0}, the metadata leader, has closed its connection and refuses a new one", node);
            _ignored = (node, _context.Now + LateMessagesWithin);
            replica.PeerDown(node, tieBreaker: 0);
        }
    });

    /// <returns>Whether the message came from the current leader.</returns>
    public bool Step(RaftEnvelope envelope)
    {
        if (envelope.Message.From.Node == _ignored.Node && _context.Now < _ignored.Until)
        {
            return false;
        }

        if (envelope.ClusterId == ClusterId && envelope.Message is AppendRequest or InstallRequest)
        {
            _recovery.Repair?.OnLeaderContact(envelope.Message.From.Node, envelope.Message.Epoch);
        }

        if (Log is not { } log || envelope.ClusterId != ClusterId)
        {
            return false;
        }

        log.RunOrQueue(replica =>
        {
            _storage.Restore.OnMessage(envelope.Message, replica.Self, replica.HardState.Power);
            if (!replica.Step(envelope.Message, envelope.Bytes) && _context.Now >= _nextDamageWarning)
            {
                _nextDamageWarning = _context.Now + DamageWarningInterval;
                _context.Log.Warning("Node {0} sent damaged metadata records, which were dropped", envelope.Message.From.Node);
            }
        });
        return log.Replica.Leader == envelope.Message.From;
    }

    public void ServeCopy(FetchMetadataCopy request, IActorRef sender)
    {
        if (request.ClusterId != ClusterId)
        {
            return;
        }

        if (_recovery.Repair?.IntactPart is { } intact)
        {
            Serve(() => intact);
            return;
        }

        Log?.RunOrQueue(replica =>
        {
            if (replica is { Role: not RaftRole.Stopped, HardState.PendingReset: null })
            {
                Serve(() => Copy(Log));
            }
        });

        void Serve(Func<MetadataCopy> copy)
        {
            if (_copies.PartOf(request, copy) is { } part)
            {
                sender.Tell(part, _context.Self);
            }
        }
    }

    public void OnCopyPart(MetadataCopyPart part) => _recovery.Repair?.OnPart(part);

    public void Scrub(IActorRef requester)
    {
        if (Log is not null)
        {
            _scrub.Begin(requester);
        }
    }

    /// <summary>A restarted controller ignores the responses to its predecessor's scrub.</summary>
    public void OnScrubbed(HardStatesScrubbed states) => RunningScrub?.OnHardStates(states, _store!);

    public void OnScrubbed(SnapshotChecked snapshot) => RunningScrub?.OnSnapshot(snapshot, _store!);

    public SnapshotPart ReadSnapshot(FetchSnapshotPart request) =>
        _server.PartOf(request.ClusterId == ClusterId ? Log?.Snapshot : null, request);

    public MetadataFetched ReadCommitted(FetchMetadata request)
    {
        if (_store is null || Log is null || request.ClusterId != ClusterId)
        {
            return new MetadataFetched(request.From, LogStart: 0, []);
        }

        using var batches = _store.Log.Read(new Offset(request.From), new Offset(Image.Version), ByteSizes.MiB, true).Batches;
        return new MetadataFetched(request.From, _store.Start, batches?.Bytes.ToArray() ?? [])
        {
            EpochBefore = Log.History.EpochBefore(request.From),
        };
    }

    public void OnSnapshotPart(SnapshotPart part) => _fetcher.OnPart(part);

    public void OnSnapshotWritten(SnapshotWritten written)
    {
        if (written.Failure is { } failure)
        {
            _context.Log.Warning("Metadata snapshot was not written, the log stays longer than needed: {0}", failure);
            Log?.SnapshotNotStored();
        }
        else
        {
            Log?.SnapshotStored(written.Snapshot);
        }
    }

    /// <summary>Writes the <see cref="PeersFile"/>.</summary>
    public void StorePeers(IReadOnlyList<(NodeId Node, string Address)> peers) => _writer.Tell(new WritePeers(_storage, peers));

    void IMetadataLogHost.Persist(HardState state) =>
        _owner.Persist(ReplicaState.Of(ClusterId, Incarnation, state), () => Log!.Persisted());

    void IMetadataLogHost.Send(RaftMessage message, byte[] records) =>
        Send(message.To, new RaftEnvelope(ClusterId, message) { Bytes = records });

    void IMetadataLogHost.Flush(FlushTicket ticket) => _flusher.Tell(new RunFlush(ticket), _context.Self);

    void IMetadataLogHost.FetchSnapshot(ReplicaId leader, long endOffset) => _fetcher.Begin(ClusterId, leader, endOffset);

    void IMetadataLogHost.WriteSnapshot(MetadataSnapshot snapshot) => _writer.Tell(new WriteSnapshot(_store!, snapshot), _context.Self);

    void IMetadataLogHost.OnApplied(MetadataState before, IReadOnlyList<IMetadataEvent>? events)
    {
        _storage.Identity?.Require(Image.ClusterVersion);
        if (!_hasPublishedLostRecords) _owner.OnApplied(before, events);
    }

    void IMetadataLogHost.Rewound(long end)
    {
        if (_context.Node.Published.Mark is { } published && published.Version > end) RestartWithout(published);
    }

    void IMetadataLogHost.RoleChanged(RaftRole role, ReplicaId? leader) => _owner.RoleChanged(role, leader);

    /// <summary>The alarm is stored, because a later leader's requests may not show the conflict.</summary>
    void IMetadataLogHost.SafetyViolated(string what)
    {
        _context.Log.Error(
            "The metadata log of this node conflicts with committed data and has stopped replicating: {0}. "
            + "Keep a copy of its data directory, which may have newer records than the others, and start the node with an empty one",
            what);
        _storage.Disposal.Suspend($"the metadata of node {_context.Id} conflicts with the cluster's, so one of them has gone back in time");
    }

    /// <summary>The rest of the node relies on images that only advance, so it has to restart if it has seen one that is lost.</summary>
    private void RestartWithout(HistoryMark published)
    {
        if (_hasPublishedLostRecords) return;
        _hasPublishedLostRecords = true;
        History.ReportLost(published);    // a substitute's images are not in the stored mark
        _failure.StopNode(_context.Self, new InvalidOperationException(
            $"the cluster's metadata has gone back in time, and lacks what this node has applied up to offset {published.Version}"));
    }

    /// <summary>Any start may be from a restored snapshot. With a sign of that, an election waits for all voters. Without one, it waits
    /// only for voters that are running.</summary>
    private void HoldBackPreVotes(ReplicatedLog replica)
    {
        var isRecent = _storage.Clock.GetElapsedTime(_openedAt) < NodeStart.WaitForAllReplicas;
        _awaitsFirstLeader &= isRecent && replica.Leader is null;
        _seemsRestored &= isRecent && replica.MayBeRestored;
        replica.MayBeRestored = _seemsRestored || (_awaitsFirstLeader && replica.Membership.Voters.All(IsRunning));
    }

    private bool IsRunning(ReplicaId voter) => voter.Node == _context.Id.Value
        || (Image.Nodes.GetValueOrDefault(new NodeId(voter.Node)) is { } node && _context.Peers.IsReachable(node));

    private void OnSnapshotFetched(long end, MetadataSnapshot? snapshot)
    {
        if (snapshot is not null)
        {
            _context.Log.Info("This node is behind the start of the metadata log: installing the leader's snapshot up to offset {0}", end);
            _storage.Identity?.Require(snapshot.State.ClusterVersion);
        }

        Log?.SnapshotFetched(end, snapshot);
    }

    private MetadataCopy Copy(MetadataLog log) => new(
        ReplicaState.Of(ClusterId, Incarnation, log.Replica.HardState),
        Image.Version > 0 ? log.TakeSnapshot() : null,
        _store!.BatchesFrom(Image.Version),
        log.Replica.IsLeader ? CopySource.Leader : CopySource.Follower);

    private void Start(MetadataStore store, ReplicaState stored)
    {
        (_store, ClusterId, Incarnation) = (store, stored.GroupId, stored.Incarnation);
        var (self, settings, state) = (new ReplicaId(_context.Id.Value, Incarnation), _context.Settings, stored.ToHardState());
        EndAtStart = store.MayLackTail || state.Power.MayLackTail ? 0 : store.End;
        var options = settings.Timing.Metadata;
        Log = new MetadataLog(self, options, state, store, this, _storage.Clock, settings.Random, settings.Cluster.RecordsPerSnapshot);
        (_seemsRestored, _awaitsFirstLeader, _openedAt) = (History.MayBeRestored(store.End), true, _storage.Clock.GetTimestamp());
        Log.Replica.MayBeRestored = _seemsRestored;
        _storage.Identity?.Require(Image.ClusterVersion);
        Log.Begin();
        _context.Links.Attach(Image);
        var membership = Log.Replica.Membership;
        if (membership.IsVoter(self) && membership.Voters.Length == 1)
        {
            Log.RunOrQueue(replica => replica.Campaign());    // a sole voter need not wait for an election timeout
        }
    }

    private void Send(ReplicaId to, IPeerMessage message) => _context.Links.Find(to.Node)?.Actor.Tell(message, _context.Self);
}
