using System.Collections.Immutable;
using ActorBroker.Cluster.Trash;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Security.Access;
using ActorBroker.Versions;

namespace ActorBroker.Cluster;

/// <summary>The state machine of the metadata log: a <c>ClusterImage</c>, and the state that clients do not see, such as ID counters.
/// Immutable, no I/O, no clock.</summary>
/// <remarks>Every node applies the same events in the same order. An event that does not fit the state (a leader of a topic that has been
/// deleted meanwhile) is ignored rather than treated as an error, because it was valid when it was proposed. In stored names, a "move" is a
/// reassignment step, and "given up" nodes and replicas were dropped permanently.</remarks>
/// <param name="MoveNumbersEnd">The next reassignment number, starting at 1.</param>
/// <param name="DeletedEpochsEnd">Above every epoch of a deleted topic. New topics start in this epoch.</param>
internal sealed record MetadataState(ClusterImage Image, long ProducerIdsEnd, long MoveNumbersEnd, int DeletedEpochsEnd = 1)
{
    /// <summary>See <see cref="ReplicasGivenUp.Folders"/>.</summary>
    public ImmutableHashSet<Guid> GivenUpFolders { get; init; } = [];

    public static readonly MetadataState Empty = new(ClusterImage.Empty, 0, 1);

    private bool KeepsIsr => Image.ClusterVersion >= ReplayVersions.LastingIsr;

    public static MetadataState From(StoredCluster snapshot, long version)
    {
        var topics = snapshot.Topics.Select(FromStored).ToArray();
        var nodes = ImmutableDictionary.CreateBuilder<NodeId, NodeImage>();
        foreach (var node in snapshot.Nodes)
        {
            nodes[new NodeId(node.Registration.Node)] = WithStatus(ImageOf(node.Registration), node.Status) with
            {
                Throttle = node.Throttle,
                Process = node.Process,
            };
        }

        var image = new ClusterImage(
            version,
            snapshot.ClusterId,
            nodes.ToImmutable(),
            topics.ToImmutableDictionary(topic => topic.Name),
            topics.ToImmutableDictionary(topic => topic.Id))
        {
            TopicDefaults = (snapshot.TopicDefaults ?? []).ToImmutableDictionary(),
            Quotas = (snapshot.Quotas ?? []).ToImmutableDictionary(quota => quota.Entity, quota => quota.Limits.ToImmutableDictionary()),
            Users = (snapshot.Users ?? []).ToImmutableDictionary(user => user.Name, ImageOf),
            // An AclTable is the set of a cluster's ACLs.
            Access = snapshot.Access is { } rules ? new AclTable([.. rules]) : AclTable.Empty,
            EndedSessions = snapshot.EndedSessions is { } ended ? new(ended) : EndedSessions.Empty,
            GroupConfigs = (snapshot.Groups ?? []).ToImmutableDictionary(config => config.Group),
            ClusterVersion = snapshot.ClusterVersion,
            Agreed = new AgreedSettings(snapshot.NodeSettings ?? []),
            Trash = (snapshot.Trash ?? []).ToImmutableDictionary(entry => entry.TopicId),
            Deleted = DeletedTopics.Of(snapshot.DeletedTopics ?? []),
            IsrResetCount = snapshot.IsrResetCount,
        };
        image = image with { Hidden = HiddenTopics.Of(image) };
        var state = new MetadataState(image, snapshot.ProducerIdsEnd, snapshot.MoveNumbersEnd, snapshot.DeletedEpochsEnd);
        state = state.WithLostLogs(snapshot.ReplicasWithLostLog ?? []).WithBalanced(snapshot.Balanced ?? []);
        return state with { GivenUpFolders = [.. snapshot.GivenUpFolders ?? []] };
    }

    public StoredCluster ToSnapshot() => new(
        Image.ClusterId, ProducerIdsEnd, MoveNumbersEnd, [.. Image.Nodes.Values.Select(ToStored)],
        [.. Image.Topics.Values.Select(ToStored)],
        DeletedEpochsEnd,
        GivenUpFolders.IsEmpty ? null : [.. GivenUpFolders.Order()],
        Image.TopicDefaults.IsEmpty ? null : Image.TopicDefaults.ToDictionary(),
        Image.Quotas.IsEmpty ? null : [.. Image.Quotas.Select(quota => new QuotaConfigured(quota.Key, quota.Value.ToDictionary()))],
        Image.Users.IsEmpty ? null : [.. Image.Users.Values.Select(user => new UserConfigured(user.Name, [.. user.Credentials]))],
        Image.Access.Rules.IsEmpty ? null : [.. Image.Access.Rules])
    {
        Groups = Image.GroupConfigs.IsEmpty ? null : [.. Image.GroupConfigs.Values],
        EndedSessions = Image.EndedSessions.All.ToArray() is [_, ..] ended ? ended : null,
        ClusterVersion = Image.ClusterVersion,
        NodeSettings = Image.Agreed.Nodes.IsEmpty ? null : [.. Image.Agreed.Nodes],
        Trash = Image.Trash.IsEmpty ? null : [.. Image.Trash.Values],
        DeletedTopics = Image.ClusterVersion >= ReplayVersions.ListedDeletions ? [.. Image.Deleted.InOrder] : null,
        IsrResetCount = Image.IsrResetCount,
        ReplicasWithLostLog = Image.Topics.Values.SelectMany(LostLogsOf).ToArray() is [_, ..] lostLogs ? lostLogs : null,
        Balanced = Image.Topics.Values.SelectMany(PartitionsBalanced.In).ToArray() is [_, ..] balanced ? balanced : null,
    };

    /// <summary>The state after the events of one record.</summary>
    /// <param name="version">The offset after the record.</param>
    public MetadataState Apply(IEnumerable<IMetadataEvent> events, long version)
    {
        var state = events.Aggregate(this, (state, change) => state.Apply(change));
        return state with { Image = state.Image with { Version = version } };
    }

    public MetadataState Apply(IMetadataEvent change) => change switch
    {
        ClusterCreated created => Image.ClusterId == Guid.Empty ? WithImage(Image with { ClusterId = created.ClusterId }) : this,
        ClusterUpgraded upgraded => WithImage(Image with { ClusterVersion = Math.Max(Image.ClusterVersion, upgraded.Version) }),
        NodeRegistered registered => WithNode(FindNode(registered.Node) is { } known
            ? ImageOf(registered) with { IsDrained = known.IsDrained, Throttle = known.Throttle, Process = known.Process }
            : ImageOf(registered)),
        NodeStarted started => FindNode(started.Node) is { } node
            ? WithImage(IsrResets.OnStarted(WithNode(node with { Process = started.Process }).Image, node, started))
            : this,
        ReplicaLogsLost lostLogs => WithImage(IsrResets.IncrementResetCount(WithLostLogs(lostLogs.Replicas).Image)),
        NodeStatusChanged changed => FindNode(changed.Node) is { } node ? WithNode(WithStatus(node, changed)) : this,
        NodeThrottled throttled => FindNode(throttled.Node) is { } node ? WithNode(node with { Throttle = throttled.Throttle }) : this,
        NodeSettingsDeclared declared => WithImage(Image with { Agreed = Image.Agreed.With(declared) }),
        NodeRemoved removed =>
            WithImage(Image with { Nodes = Image.Nodes.Remove(new NodeId(removed.Node)), Agreed = Image.Agreed.Without(removed.Node) }),
        TopicCreated created => Image.Topic(created.TopicId) is null && Image.Topic(created.Name) is null
            ? WithImage(TopicVisibility.Create(Image, ImageOf(created)))
            : this,
        TopicDeleted deleted => Image.Topic(deleted.TopicId) is { } topic ? WithEpochsOf(topic).WithImage(Image.Without(topic)) : this,
        TopicHidden hidden => Image.Topic(hidden.TopicId) is { IsHidden: false } topic
            ? WithEpochsOf(topic).WithImage(TopicVisibility.Hide(Image, topic, hidden))
            : this,
        TopicUndeleted undeleted => WithImage(TopicVisibility.Undelete(Image, undeleted.TopicId, DeletedEpochsEnd)),
        TopicsTrashed or TrashPurged or TrashOffsetsSaved or TrashTrimmed => WithImage(TrashEntry.Apply(Image, change)),
        PartitionsAdded added =>
            Image.Topic(added.Name) is { } topic ? WithImage(Image.With(WithAddedPartitions(topic, added.Replicas))) : this,
        TopicConfigured { Name: "" } given => WithImage(Image with { TopicDefaults = given.Configs.ToImmutableDictionary() }),
        TopicConfigured configured => Image.Topic(configured.Name) is { } topic
            ? WithImage(Image.With(topic with { Configs = configured.Configs.ToImmutableDictionary() }))
            : this,
        LeadersElected elected => elected.Topics.Aggregate(this, (state, led) => state.WithLeaders(elected.Node, led)),
        InSyncChanged changed =>
            changed.Partitions.GroupBy(lagging => lagging.TopicId).Aggregate(this, (state, topic) => state.WithLagging(topic.Key, topic)),
        MovesStarted started => WithPartitions(started.Moves, move => (move.TopicId, move.Partition), WithReassignment) with
        {
            MoveNumbersEnd = started.Moves.Aggregate(MoveNumbersEnd, (end, move) => Math.Max(end, move.Number + 1)),
        },
        MoveFinished finished =>
            WithReassignmentEnded(finished.TopicId, finished.Partition, finished.Number, each => each.With(finished, KeepsIsr)),
        MoveCancelled cancelled =>
            WithReassignmentEnded(cancelled.TopicId, cancelled.Partition, cancelled.Number, partition => partition.With(cancelled)),
        ReplicasGivenUp given => WithUncleanElections(given),
        PartitionsPlaced placed => WithPartitions(placed.Partitions, each => (each.TopicId, each.Partition), WithPlacement)
            .WithChosenFactors(placed),
        PartitionsBalanced balanced => WithBalanced(balanced.Partitions),
        QuotaConfigured quota => WithImage(Image with
        {
            Quotas = quota.Limits.Count > 0
                ? Image.Quotas.SetItem(quota.Entity, quota.Limits.ToImmutableDictionary())
                : Image.Quotas.Remove(quota.Entity),
        }),
        GroupConfigured config => WithImage(Image with
        {
            GroupConfigs = config.IsEmpty ? Image.GroupConfigs.Remove(config.Group) : Image.GroupConfigs.SetItem(config.Group, config),
        }),
        UserConfigured user => WithImage(Image with
        {
            Users = user.Credentials.Length > 0 ? Image.Users.SetItem(user.Name, ImageOf(user)) : Image.Users.Remove(user.Name),
        }),
        AccessChanged changed => WithImage(Image with { Access = Image.Access.With(changed.Added, changed.Removed) }),
        SessionEnded ended => WithImage(Image with { EndedSessions = Image.EndedSessions.With(ended) }),
        ProducerIdsReserved reserved => this with { ProducerIdsEnd = Math.Max(ProducerIdsEnd, reserved.End) },
        _ => throw new InvariantException($"metadata event {change.GetType().Name} is known"),
    };

    public static TopicImage ImageOf(TopicCreated created) => WithAddedPartitions(
        new TopicImage(created.TopicId, created.Name, created.IsInternal, [], created.Configs.ToImmutableDictionary(), created.FirstEpoch)
        {
            HasDefaultFactor = created.HasDefaultFactor,
        },
        created.Replicas);

    private static UserImage ImageOf(UserConfigured user) => new(user.Name, [.. user.Credentials]);

    private NodeImage? FindNode(int node) => Image.Nodes.GetValueOrDefault(new NodeId(node));

    private MetadataState WithImage(ClusterImage image) => this with { Image = image };

    private MetadataState WithEpochsOf(TopicImage topic) => this with
    {
        DeletedEpochsEnd = topic.Partitions.Aggregate(DeletedEpochsEnd, (end, partition) => Math.Max(end, partition.Epoch.Value + 1)),
    };

    private MetadataState WithUncleanElections(ReplicasGivenUp given)
    {
        var elected = WithPartitions(given.Partitions, each => (each.TopicId, each.Partition), WithSoleReplica).Image;
        return this with
        {
            Image = given.Partitions.Select(each => each.TopicId).Distinct().Aggregate(elected, TopicVisibility.OnUncleanElection),
            GivenUpFolders = GivenUpFolders.Union(given.Folders ?? []),
        };
    }

    private MetadataState WithNode(NodeImage node)
    {
        var image = node.Status == NodeStatus.Online && node.IsDrained ? node with { Status = NodeStatus.Draining } : node;
        var changed = Image with { Nodes = Image.Nodes.SetItem(node.Id, image) };
        if (!node.IsDrained && FindNode(node.Id.Value) is null or { IsDrained: true })
        {
            changed = PartitionsBalanced.ReleaseForNewNode(changed);
        }

        return WithImage(KeepsIsr && node.IsOnline && !Image.IsOnline(node.Id) ? IsrResets.OnOnline(changed, node.Id) : changed);
    }

    private MetadataState WithBalanced(BalancedPartition[] partitions) =>
        WithPartitions(partitions, each => (each.TopicId, each.Partition), (partition, balanced) => balanced.ApplyTo(partition));

    private MetadataState WithLostLogs(ReplicaWithLostLog[] replicas) => WithPartitions(
        replicas,
        replica => (replica.TopicId, replica.Partition),
        (partition, replica) => partition.Replicas.Contains(new NodeId(replica.Node))
            ? partition.WithLostLog(new NodeId(replica.Node), replica.FolderWithLog)
            : null);

    /// <summary>Uses one builder per topic, which may have thousands of partitions. A reassignment's target may be elected before the
    /// reassignment ends.</summary>
    private MetadataState WithLeaders(int node, LedTopic led)
    {
        if (Image.Topic(led.TopicId) is not { } topic)
        {
            return this;
        }

        var leader = new NodeId(node);
        var partitions = topic.Partitions.ToBuilder();
        foreach (var (number, epoch) in led.Partitions.Zip(led.Epochs))
        {
            if (topic.Partition(number) is not null && partitions[number] is var partition && partition.Involves(leader)
                && epoch >= partition.Epoch.Value)
            {
                partitions[number] = epoch == partition.Epoch.Value
                    ? partition with { Leader = leader }
                    : partition.WithLeader(leader, new LeaderEpoch(epoch), KeepsIsr);
            }
        }

        return WithImage(Image.With(topic with { Partitions = partitions.ToImmutable() }));
    }

    private MetadataState WithLagging(Guid topicId, IEnumerable<LaggingReplicas> changes)
    {
        if (Image.Topic(topicId) is not { } topic)
        {
            return this;
        }

        var partitions = topic.Partitions.ToBuilder();
        foreach (var lagging in changes)
        {
            if (topic.Partition(lagging.Partition) is not null && partitions[lagging.Partition] is var partition
                && lagging.Epoch >= partition.Epoch.Value)
            {
                var isNextTerm = lagging.Epoch > partition.Epoch.Value;    // the current leader may be out of sync in the next term
                partitions[lagging.Partition] =
                    partition.WithOutOfSync(node => lagging.Nodes.Contains(node.Value) && !(isNextTerm && node == partition.Leader));
            }
        }

        return WithImage(Image.With(topic with { Partitions = partitions.ToImmutable() }));
    }

    private static PartitionImage? WithReassignment(PartitionImage partition, StartedMove move)
    {
        var started = new PartitionMove(move.Number, NodeOrNone(move.From), NodeOrNone(move.To));
        return !partition.IsReassigning && partition.CanBeginReassignment(started)
            ? partition with { Move = started, CountedOn = started.Kind == MoveKind.Rebuild ? partition.CountedOn : null }
            : null;
    }

    private static PartitionImage? WithSoleReplica(PartitionImage partition, RemainingReplica remaining) =>
        partition.Epoch.Value < remaining.Epoch
            ? partition.WithSoleReplica(new NodeId(remaining.Node), new LeaderEpoch(remaining.Epoch))
            : null;

    private static PartitionImage WithPlacement(PartitionImage partition, PlacedPartition placed) =>
        (partition with
        {
            Placed = placed.Nodes is { } ids ? Nodes(ids) : placed.Node < 0 ? null : [new NodeId(placed.Node)],
            CountedOn = null,
        }).WithPlacementCompleted();

    /// <summary>A replica count without nodes is a replication factor that an operator has chosen.</summary>
    private MetadataState WithChosenFactors(PartitionsPlaced placed) => WithImage(placed.Partitions
        .Where(each => each.Nodes is [< 0, ..]).Select(each => each.TopicId).Distinct().Select(Image.Topic).OfType<TopicImage>()
        .Where(topic => topic.HasDefaultFactor).Aggregate(Image, (image, topic) => image.With(topic with { HasDefaultFactor = false })));

    private MetadataState WithReassignmentEnded(Guid topicId, int number, long move, Func<PartitionImage, PartitionImage> end) =>
        WithPartitions([move], _ => (topicId, number), (partition, ended) => partition.Move?.Number == ended ? end(partition) : null);

    /// <summary>Copies each topic's partitions once, however many of them change.</summary>
    /// <param name="apply">Returns null for a change that no longer fits.</param>
    private MetadataState WithPartitions<T>(
        T[] changes, Func<T, (Guid TopicId, int Number)> keyOf, Func<PartitionImage, T, PartitionImage?> apply)
    {
        Dictionary<Guid, PartitionImage[]> copies = [];
        foreach (var change in changes)
        {
            var (topicId, number) = keyOf(change);
            if (Image.Topic(topicId) is not { } topic || topic.Partition(number) is not { } original)
            {
                continue;
            }

            var before = copies.TryGetValue(topicId, out var copy) ? copy[number] : original;
            if (apply(before, change) is { } after)
            {
                var isRebuilt = before.Move is { Kind: MoveKind.Rebuild };
                var hasSameNodes = before.Replicas.Length == after.Replicas.Length && before.Replicas.All(after.Replicas.Contains);
                copies[topicId] = copy ??= [.. topic.Partitions];
                copy[number] = after with { HasMoved = after.HasMoved || isRebuilt || !hasSameNodes };
            }
        }

        return copies.Aggregate(
            this, (state, copy) => state.WithImage(state.Image.With(Image.TopicsById[copy.Key] with { Partitions = [.. copy.Value] })));
    }

    private static NodeImage ImageOf(NodeRegistered node) =>
        new(new NodeId(node.Node), node.Host, node.Port, node.Rack, node.AkkaAddress, node.Incarnation, node.FolderId,
            Listeners: node.Listeners);

    private static NodeImage WithStatus(NodeImage node, NodeStatusChanged status) => node with
    {
        IsDrained = status.IsDrained,
        IsLeaving = status.IsLeaving,
        IsGivenUp = status.IsDecommissioned,
        Status = !status.IsAlive ? NodeStatus.Offline : status.IsDrained || status.IsLeaving ? NodeStatus.Draining : NodeStatus.Online,
    };

    private static StoredNode ToStored(NodeImage node) => new(
        new NodeRegistered(
            node.Id.Value, node.Incarnation, node.FolderId, node.Host, node.Port, node.Rack, node.AkkaAddress, node.Listeners),
        new NodeStatusChanged(node.Id.Value, node.IsOnline, node.IsDrained, node.IsLeaving, node.IsDecommissioned),
        node.Throttle)
    {
        Process = node.Process,
    };

    private static IEnumerable<ReplicaWithLostLog> LostLogsOf(TopicImage topic) => topic.Partitions
        .Where(partition => !partition.ReplicasWithLostLog.IsEmpty)
        .SelectMany(
            partition => partition.ReplicasWithLostLog,
            (each, node) => new ReplicaWithLostLog(topic.Id, each.Number, node.Value) { FolderWithLog = each.FolderWithLog });

    private static StoredTopic ToStored(TopicImage topic) => new(
        new TopicCreated(
            topic.Id,
            topic.OwnName,
            topic.IsInternal,
            [.. topic.Partitions.Select(partition => partition.Replicas.Select(node => node.Value).ToArray())],
            topic.Configs.ToDictionary(),
            topic.FirstEpoch)
        {
            HasDefaultFactor = topic.HasDefaultFactor,
        },
        [.. topic.Partitions.Select(partition => partition.Leader.Value)],
        [.. topic.Partitions.Select(partition => partition.Epoch.Value)],
        [.. topic.Partitions.Where(partition => partition.IsReassigning).Select(partition => new StartedMove(
            topic.Id, partition.Number, partition.Move!.Number, partition.Move.From.Value, partition.Move.To.Value))],
        Placed: null,
        topic.Partitions.Any(partition => partition.OutOfSync is not null)
            ? [.. topic.Partitions.SelectMany(partition => Lagging(topic.Id, partition))]
            : null,
        topic.Partitions.Any(partition => partition.Placed is not null)
            ? [.. topic.Partitions.Select(partition => ToNodeNumbers(partition.Placed ?? []))]
            : null,
        topic.Partitions.Any(partition => partition.HasMoved)
            ? [.. topic.Partitions.Where(partition => partition.HasMoved).Select(partition => partition.Number)]
            : null)
    {
        Deletion = topic.Deletion,
        HasIdInFolders = topic.FolderName is not null,
        LeaderEpochMin = topic.LeaderEpochMin,
    };

    private static IEnumerable<LaggingReplicas> Lagging(Guid topic, PartitionImage partition) => partition.OutOfSync is { } nodes
        ? [new LaggingReplicas(topic, partition.Number, partition.Epoch.Value, ToNodeNumbers(nodes))]
        : [];

    private static int[] ToNodeNumbers(NodeId[] nodes) => [.. nodes.Select(node => node.Value)];

    private static NodeId[] Nodes(int[] numbers) => [.. numbers.Select(NodeOrNone)];

    private static NodeId NodeOrNone(int number) => number < 0 ? NodeId.None : new NodeId(number);

    private static TopicImage FromStored(StoredTopic stored)
    {
        var topic = ImageOf(stored.Topic);
        var moves = stored.Moves.ToDictionary(
            move => move.Partition, move => new PartitionMove(move.Number, NodeOrNone(move.From), NodeOrNone(move.To)));
        var lagging = (stored.Lagging ?? []).ToLookup(each => each.Partition, each => Nodes(each.Nodes));
        var moved = (stored.Moved ?? []).ToHashSet();
        var placed = stored.PlacedOn ?? stored.Placed?.Select(node => node < 0 ? Array.Empty<int>() : [node]).ToArray();
        return (stored.Deletion is { } deletion ? TopicVisibility.AsHidden(topic, deletion) : topic) with
        {
            FolderName = stored.HasIdInFolders ? TrashNames.HiddenNameOf(topic.Name, topic.Id) : null,
            LeaderEpochMin = stored.LeaderEpochMin,
            Partitions = [.. topic.Partitions.Select(partition => partition with
            {
                Leader = new NodeId(stored.Leaders[partition.Number]),
                Epoch = new LeaderEpoch(stored.Epochs[partition.Number]),
                Move = moves.GetValueOrDefault(partition.Number),
                Placed = placed?[partition.Number] is [_, ..] nodes ? Nodes(nodes) : null,
                OutOfSync = lagging[partition.Number].FirstOrDefault(),
                HasMoved = moved.Contains(partition.Number),
            })],
        };
    }

    /// <summary>A new partition needs no election: its first replica leads in the topic's first epoch.</summary>
    private static TopicImage WithAddedPartitions(TopicImage topic, int[][] replicas) => topic with
    {
        Partitions = topic.Partitions.AddRange(replicas.Select((nodes, i) => new PartitionImage(
            topic.Partitions.Length + i, [.. nodes.Select(node => new NodeId(node))], new NodeId(nodes[0]),
            new LeaderEpoch(topic.FirstEpoch)))),
    };
}
