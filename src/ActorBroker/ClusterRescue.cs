using ActorBroker.Cluster;
using ActorBroker.Controller.Leaders;
using ActorBroker.Controller.Replication;
using ActorBroker.Log;
using ActorBroker.Log.Files;
using ActorBroker.Membership;
using ActorBroker.Messages;
using ActorBroker.Messages.Configuration;
using ActorBroker.Raft;
using ActorBroker.Replication;
using ActorBroker.Sessions.Transport;
using ActorBroker.Storage;

namespace ActorBroker;

/// <summary>Forces a new metadata quorum from one stopped node, after most voters are permanently lost.</summary>
/// <remarks>Only the operator can know that the other nodes are gone. This class writes the events that a metadata leader would write: it
/// removes the lost nodes, and lets partitions without a majority continue with their remaining replicas.</remarks>
internal sealed class ClusterRescue : IDisposable
{
    /// <summary>Exceeds the number of elections that this node can have missed.</summary>
    private const int EpochMargin = 1000;

    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(2);

    private readonly DataFolder _data;
    private readonly NodeStorage _storage;
    private readonly HardStates _hardStates;
    private readonly MetadataStore _store;
    private readonly StateEvent _lastStateEvent;
    private readonly NodeImage _self;
    private readonly NodeImage[] _lostNodes;
    private readonly NodeImage[] _remainingNodes;
    private readonly IMetadataEvent[] _events;

    private ClusterRescue(
        DataFolder data, NodeStorage storage, HardStates states, MetadataStore store, StateEvent last, NodeId self,
        IReadOnlyCollection<int> lost)
    {
        (_data, _storage, _hardStates, _store, _lastStateEvent) = (data, storage, states, store, last);
        var state = Read(store);
        _self = state.Image.Nodes.GetValueOrDefault(self)
            ?? throw new NodeStartException($"node {self} has not been part of the cluster yet: its metadata does not name it");
        _lostNodes = [.. lost.Distinct().Select(node => state.Image.Nodes.GetValueOrDefault(new NodeId(node))
            ?? throw new NodeStartException(
                $"there is no node {node}: node {self} knows nodes {FormatNodeIds(state.Image.Nodes.Values)}"))];
        RequireLostMajority(StateOf(last), lost);    // after checking the IDs, so that a typo is reported as one
        if (_lostNodes.Contains(_self))
        {
            throw new NodeStartException($"node {self} cannot be listed as lost: name the nodes that are lost");
        }

        _remainingNodes = [.. state.Image.Nodes.Values.Except(_lostNodes).Where(node => node != _self && !node.IsDecommissioned)];
        IMetadataEvent[] events =
        [
            new NodeStatusChanged(self.Value, IsAlive: true, _self.IsDrained, IsLeaving: false),
            .. _lostNodes.Select(
                node => new NodeStatusChanged(node.Id.Value, IsAlive: false, node.IsDrained, node.IsLeaving, IsGivenUp: true)),
        ];
        var losses = UncleanElectionPlan.Of(
            state.Apply(events, state.Image.Version).Image, node => _lostNodes.Any(each => each.Id == node));

        _events = [.. events,
            new ReplicasGivenUp([.. losses.Select(loss => loss.Remaining)], [.. _lostNodes.Select(node => node.FolderId)])];
        Plan =
        [
            $"node {self} knows nodes {FormatNodeIds(state.Image.Nodes.Values)} and "
                + $"{MessageFormat.Count(state.Image.Topics.Count, "topic")}; its "
                + "metadata "
                + $"ends at offset {store.End}",
            $"the cluster continues from there: changes to topics, settings and members known only to "
                + $"node{(_lostNodes.Length == 1 ? "" : "s")} "
                + $"{FormatNodeIds(_lostNodes)} are lost",
            losses.Count > 0 ? $"without them, {UncleanElectionPlan.TextOf(losses)}"
                : _lostNodes.Any(node => node.IsDecommissioned)
                ? "some of them were removed earlier: those losses were reported then, and are no longer in the metadata; nothing more is "
                    + "lost"
                : "every partition has most of its replicas elsewhere: no records are lost",
            .. _remainingNodes.Length == 0 ? Array.Empty<string>()
                : [$"node{(_remainingNodes.Length == 1 ? "" : "s")} {FormatNodeIds(_remainingNodes)} "
                    + $"follow{(_remainingNodes.Length == 1 ? "s" : "")} when started after this "
                    + "one. If the metadata there ends at a higher offset, run this command there instead"],
            "the lost nodes can come back only with empty data folders",
        ];
    }

    /// <summary>Describes for the operator what will be done and lost.</summary>
    public IReadOnlyList<string> Plan { get; }

    /// <param name="options">The options that the node normally starts with.</param>
    /// <param name="lost">The IDs of the permanently lost nodes.</param>
    /// <exception cref="NodeStartException">The node is running, has no usable metadata, or needs no recovery.</exception>
    public static ClusterRescue Open(BrokerNodeOptions options, IReadOnlyCollection<int> lost)
    {
        ArgumentNullException.ThrowIfNull(options);
        BrokerSettings settings;
        try
        {
            settings = BrokerSettings.Read(NodeConfig.Build(options));
        }
        catch (SettingsException cause)
        {
            throw NodeConfig.InvalidSettingError(cause, options);
        }

        var files = options.Files ?? new DiskFiles(isDurable: true);
        var folder = settings.DataDir.Length == 0 ? null : DataLocation.Find(settings.DataDir, settings.NodeId, isAlone: false).Folder;
        if (folder is null || !files.FolderExists(folder))
        {
            throw new NodeStartException(
                $"there is no data folder {settings.DataDir}: name the one of the node that is left (--data, broker.data-dir)");
        }

        var data = Storage.DataFolder.Claim(folder, settings.NodeId, deleteAtEnd: false);
        HardStates? states = null;
        MetadataStore? store = null;
        try
        {
            var storage = new NodeStorage(files, data.Path, TimeProvider.System) { Identity = data.Identity };
            storage.Prepare();
            Migration.DataMigration.Run(storage);
            states = HardStates.Open(storage);
            if (states.Find(NodeStorage.MetadataId) is not [.., var last])
            {
                throw new NodeStartException($"node {settings.NodeId} has not been part of a cluster yet: {data.Path} has no metadata");
            }

            if (last.Manifest == StoredHardStates.LostManifest || MetadataFiles.HasUnfinishedRepair(storage))
            {
                throw new NodeStartException("this node's metadata is damaged or half repaired: recover from another node");
            }

            if (StateOf(last).PendingReset is not null)
            {
                throw new NodeStartException(
                    "this node was about to resynchronize its metadata, and has no complete copy: recover from another node");
            }

            store = MetadataStore.Open(storage);
            return new ClusterRescue(data, storage, states, store, last, settings.NodeId, lost);
        }
        catch (Exception failed)
        {
            store?.Dispose();
            states?.Dispose();
            data.Dispose();
            throw failed is LogIOException
                ? new NodeStartException($"the metadata in {data.Path} cannot be read: {failed.Message}", failed)
                : failed;
        }
    }

    /// <summary>Returns a supposedly lost node that accepts connections at its client address, or null.</summary>
    public async Task<int?> FindAliveAsync()
    {
        foreach (var node in _lostNodes)
        {
            using var timeout = new CancellationTokenSource(ProbeTimeout);
            try
            {
                using var response = await new SocketPeerNetwork()
                    .ConnectAsync(new PeerEndpoint(node.Host, node.Port), timeout.Token).ConfigureAwait(false);
                return node.Id.Value;
            }
            catch (Exception gone) when (gone is IOException or OperationCanceledException)
            {
                // Unreachable, as expected.
            }
        }

        return null;
    }

    /// <summary>Performs the recovery. It can be repeated after an interruption. Afterwards the node starts normally.</summary>
    /// <exception cref="NodeStartException">The metadata cannot be written.</exception>
    public void CarryOut()
    {
        try
        {
            var state = StateOf(_lastStateEvent);
            var epoch = checked(Math.Max(state.Epoch, _store.Log.LastEpoch.Value) + EpochMargin);

            // HardState.Alone forces a new Raft configuration with this replica as its only member.
            var alone = state.ToHardState().Alone(new ReplicaId(_self.Id.Value, state.Incarnation), epoch);
            var next = ReplicaState.Of(state.GroupId, state.Incarnation, alone, state.Boot);
            // Write the new membership first. After a crash with only the new records written, this node could win an election among
            // the old voters.
            _hardStates.Write(
                [_lastStateEvent with
                {
                    SequenceNr = _lastStateEvent.SequenceNr + 1,
                    IsSnapshot = true,
                    Manifest = StateSerializer.ManifestOf(next),
                    Payload = StateSerializer.Write(next),
                }]);
            _hardStates.Close();
            _store.Append(_events, new LeaderEpoch(epoch));
            _store.Close();
            PeersFile.Write(_storage.Files, _storage.DataFolder, _remainingNodes.Append(_self).Select(node => (node.Id, node.AkkaAddress)));
        }
        catch (LogIOException refused)
        {
            throw new NodeStartException(
                $"the metadata in {_data.Path} cannot be written: {refused.Message}. Fix the disk, and run the command again", refused);
        }
    }

    public void Dispose()
    {
        _store.Dispose();
        _hardStates.Dispose();
        _data.Dispose();
    }

    /// <summary>Requires that the majority of voters is lost. Otherwise the rest still form a quorum, and may have newer
    /// metadata.</summary>
    private static void RequireLostMajority(ReplicaState state, IReadOnlyCollection<int> lost)
    {
        var voters = state.Memberships[^1].Voters;
        var left = voters.Where(voter => !lost.Contains(voter.Node)).ToArray();
        if (voters.Length > 1 && left.Length > voters.Length / 2)
        {
            throw new NodeStartException(
                $"no recovery is needed: nodes {string.Join(", ", left.Select(voter => voter.Node))} form a metadata quorum. "
                + "Start them; then `actorbroker cluster decommission` removes a lost node");
        }
    }

    private static ReplicaState StateOf(StateEvent stored) => (ReplicaState)StateSerializer.Read(stored.Manifest, stored.Payload);

    private static MetadataState Read(MetadataStore store)
    {
        var state = store.StateAtStart();
        foreach (var (next, events) in store.Events(state.Image.Version, store.End))
        {
            state = state.Apply(events, next);
        }

        return state;
    }

    private static string FormatNodeIds(IEnumerable<NodeImage> nodes) => string.Join(", ", nodes.Select(node => node.Id.Value).Order());
}
