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

namespace ActorBroker.Controller.Replication;

/// <summary>The actor that owns a <see cref="MetadataReplica"/>.</summary>
internal interface IMetadataReplicaOwner
{
    /// <summary>Makes the state durable, and continues before it handles any other message.</summary>
    void Persist(ReplicaState state, Action then);

    /// <inheritdoc cref="IMetadataLogHost.Applied"/>
    void Applied(MetadataState before, IReadOnlyList<IMetadataEvent>? events);

    /// <inheritdoc cref="IMetadataLogHost.RoleChanged"/>
    void RoleChanged(RaftRole role, ReplicaId? leader);
}

/// <summary>This node's replica of the metadata log: its identity, files, Raft messages and snapshots.</summary>
internal sealed class MetadataReplica : IMetadataLogHost
{
    private const string IoDispatcher = "broker.metadata-io-dispatcher";

    private readonly ControllerContext _context;
    private readonly NodeStorage _storage;
    private readonly IMetadataReplicaOwner _owner;
    private readonly SnapshotFetcher _fetcher;
    private readonly SnapshotServer _server = new();
    private readonly IActorRef _flusher;
    private readonly IActorRef _writer;
    private MetadataStore? _store;

    public MetadataReplica(ControllerContext context, IActorRefFactory children, IMetadataReplicaOwner owner)
    {
        (_context, _storage, _owner) = (context, context.Node.Storage, owner);
        _fetcher = new SnapshotFetcher(Send, () => context.Now, (end, snapshot) => Log!.SnapshotFetched(end, snapshot));
        _flusher = children.ActorOf(Props.Create(() => new FlushActor()).WithDispatcher(IoDispatcher), "flush");
        _writer = children.ActorOf(Props.Create(() => new SnapshotWriterActor()).WithDispatcher(IoDispatcher), "snapshots");
    }

    public Guid ClusterId { get; private set; }

    public int Incarnation { get; private set; }

    /// <summary>Null until the data directory belongs to a cluster.</summary>
    public MetadataLog? Log { get; private set; }

    /// <summary>Committed, but possibly too old to be published.</summary>
    public ClusterImage Image => Log?.State.Image ?? ClusterImage.Empty;

    public void Open(ReplicaState? recovered)
    {
        _store = MetadataStore.Open(_storage);
        if (recovered is not null)
        {
            Start(recovered.GroupId, recovered.Incarnation, recovered.ToHardState());
        }
    }

    /// <summary>Binds the data directory to a cluster.</summary>
    public void Join(Guid clusterId, int incarnation, HardState state) =>
        _owner.Persist(ReplicaState.Of(clusterId, incarnation, state), () => Start(clusterId, incarnation, state));

    public void Close(bool cleanly)
    {
        try
        {
            if (cleanly)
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

    public void OnTick()
    {
        if (Log is { } log)
        {
            log.Do(replica => replica.Tick());
            _fetcher.OnTick();
        }
    }

    /// <returns>Whether the message came from the current leader.</returns>
    public bool Step(RaftEnvelope envelope)
    {
        if (Log is not { } log || envelope.ClusterId != ClusterId)
        {
            return false;
        }

        log.Do(replica => replica.Step(envelope.Message, envelope.Bytes));
        return log.Replica.Leader == envelope.Message.From;
    }

    public SnapshotPart ReadSnapshot(FetchSnapshotPart request) =>
        _server.PartOf(request.ClusterId == ClusterId ? Log?.Snapshot : null, request);

    public MetadataFetched ReadCommitted(FetchMetadata request)
    {
        if (_store is null || Log is null || request.ClusterId != ClusterId)
        {
            return new MetadataFetched(request.From, LogStart: 0, []);
        }

        using var batches = _store.Log.Read(new Offset(request.From), new Offset(Image.Version), ByteSizes.MiB, true).Batches;
        return new MetadataFetched(request.From, _store.Start, batches?.Bytes.ToArray() ?? []);
    }

    public void OnSnapshotPart(SnapshotPart part) => _fetcher.OnPart(part);

    public void OnSnapshotWritten(SnapshotWritten written)
    {
        if (written.Failure is { } failure)
        {
            _context.Log.Warning("Metadata snapshot was not written, the log stays longer than needed: {0}", failure);
            Log!.SnapshotNotStored();
        }
        else
        {
            Log!.SnapshotStored(written.Snapshot);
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

    void IMetadataLogHost.Applied(MetadataState before, IReadOnlyList<IMetadataEvent>? events) => _owner.Applied(before, events);

    void IMetadataLogHost.RoleChanged(RaftRole role, ReplicaId? leader) => _owner.RoleChanged(role, leader);

    void IMetadataLogHost.SafetyViolated(string what) => _context.Log.Error(
        "The metadata log of this node conflicts with committed data and has stopped replicating: {0}. "
        + "Start the node with an empty data folder",
        what);

    private void Start(Guid clusterId, int incarnation, HardState state)
    {
        (ClusterId, Incarnation) = (clusterId, incarnation);
        var (self, settings) = (new ReplicaId(_context.Id.Value, incarnation), _context.Settings);
        Log = new MetadataLog(
            self, settings.Timing.Metadata, state, _store!, this, _storage.Clock, settings.Random, settings.Cluster.RecordsPerSnapshot);
        Log.Begin();
        var membership = Log.Replica.Membership;
        if (membership.IsVoter(self) && membership.Voters.Length == 1)
        {
            Log.Do(replica => replica.Stand());    // a sole voter need not wait for an election timeout
        }
    }

    private void Send(ReplicaId to, IPeerMessage message) => _context.Links.Find(to.Node)?.Actor.Tell(message, _context.Self);
}
