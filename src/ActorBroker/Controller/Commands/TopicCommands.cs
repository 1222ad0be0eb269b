using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Controller.Balancing;
using ActorBroker.Controller.Balancing.Load;
using ActorBroker.Messages;
using ActorBroker.Messages.Delivery;
using ActorBroker.Topics;
using ActorBroker.Versions;
using Akka.Event;

namespace ActorBroker.Controller.Commands;

/// <summary>Creates, changes and deletes topics, and reserves producer ids, while this node leads the metadata log.</summary>
/// <param name="reports">Null: every partition fits.</param>
internal sealed class TopicCommands(IMetadataLeader leadership, NodeReports? reports = null)
{
    private const int ProducerIdsPerReservation = 1000;

    private readonly Queue<(CommandSender Sender, RequestId Id)> _waitingForProducerIds = [];
    private long _nextProducerId = -1;
    private long _producerIdsEnd = -1;
    private bool _isReservingProducerIds;
    private TopicTotals? _totals;

    private ControllerSettings Settings => leadership.Settings;

    private ClusterImage ProposedImage => leadership.ProposedState.Image;

    private TopicTotals Totals => _totals = _totals?.IsCurrentFor(ProposedImage) == true ? _totals : new TopicTotals(ProposedImage);

    public void Create(CreateTopic command, CommandSender sender)
    {
        command = command with { Configs = TopicConfigValues.Normalize(command.Configs).Remove(KeyNames.Status) };
        var partitions = command.Assignment.Length > 0 ? command.Assignment.Length
            : command.Partitions == -1 ? Settings.DefaultPartitions : command.Partitions;
        if (ValidateCreate(command, partitions) is { } refusal)
        {
            Refuse(sender, command.Id, refusal.Error, refusal.Message);
            return;
        }

        var image = command.ReplicationFactor == -1 ? Settings.DefaultReplicas.ForNewTopics(ProposedImage) : ProposedImage;
        var factor = command.ReplicationFactor == -1 ? Settings.DefaultReplicas.In(image) : command.ReplicationFactor;
        if (Place(image, command.Assignment, partitions, factor, null) is not { } replicas)
        {
            Refuse(sender, command.Id, ControllerError.InvalidReplicationFactor, TooFewNodes(command.Name, factor));
            return;
        }

        if (!command.IsInternal && reports?.WhyNoRoomForDirectories(replicas) is { } noRoom)
        {
            Refuse(sender, command.Id, ControllerError.InvalidPartitions, $"Topic {command.Name}: {noRoom}");
            return;
        }

        var created = new TopicCreated(
            Settings.NewId(), command.Name, command.IsInternal, replicas, command.Configs.ToDictionary(),
            leadership.ProposedState.DeletedEpochsEnd)
        {
            HasDefaultFactor = command is { ReplicationFactor: -1, Assignment: [], IsInternal: false }
                && Settings.DefaultReplicas.MayGrowFrom(factor) && ProposedImage.Supports(ClusterFeature.GrowingTopics),
        };
        var topic = MetadataState.ImageOf(created);
        if (command.ValidateOnly)
        {
            leadership.Reply(sender, new TopicReady(command.Id, topic));
            return;
        }

        var totals = Totals;
        Propose([created, .. ManualPlacementEvents(topic, 0, command.Assignment)], topic, sender, command.Id, () =>
            leadership.Log.Info(
                "Topic {0} created with {1} partitions of {2} replicas, id {3}", topic.Name, partitions, replicas[0].Length, topic.Id));
        if (ProposedImage.Topic(topic.Id) is not null)
        {
            totals.Add(topic, ProposedImage);
        }
    }

    public void Delete(DeleteTopic command, CommandSender sender)
    {
        if ((command.TopicId is { } id ? ProposedImage.Topic(id) : ProposedImage.Topic(command.Name)) is not { IsHidden: false } topic)
        {
            Refuse(sender, command.Id, ControllerError.UnknownTopic, $"Topic '{TopicNames.Shorten(command.Name)}' does not exist.");
            return;
        }

        leadership.Propose(HiddenTopicManager.DeletionOf(topic, leadership), isCommitted =>
        {
            if (isCommitted)
            {
                leadership.Log.Info("Topic {0} deleted, id {1}", topic.Name, topic.Id);
                if (RetryTopicDependency.RetryTopicOf(topic.Name, ProposedImage) is { } retry)
                {
                    leadership.Log.Warning(
                        "Topic {0} takes no records until its dead-letter topic {1} is created again", retry, topic.Name);
                }

                leadership.Reply(sender, new TopicGone(command.Id, topic.Name, topic.Id));
            }
            else
            {
                ReplyOutcomeUnknown(sender, command.Id, topic.Name);
            }
        });
    }

    public void CreatePartitions(CreatePartitions command, CommandSender sender)
    {
        if (ProposedImage.Topic(command.Name) is not { IsHidden: false } topic)
        {
            Refuse(sender, command.Id, ControllerError.UnknownTopic, $"Topic '{TopicNames.Shorten(command.Name)}' does not exist.");
            return;
        }

        if (topic.IsInternal)
        {
            Refuse(
                sender, command.Id, ControllerError.InvalidTopicName,
                $"Topic {topic.Name}: the partition count of an internal topic cannot be changed.");
            return;
        }

        var added = command.PartitionsTotal - topic.Partitions.Length;
        if (added <= 0 || command.PartitionsTotal > Settings.PartitionsMax)
        {
            Refuse(sender, command.Id, ControllerError.InvalidPartitions,
                $"Topic {topic.Name} has {topic.Partitions.Length} partitions and cannot have {command.PartitionsTotal}: the count can "
                    + $"only increase, to at most {Settings.PartitionsMax}.");
            return;
        }

        if ((KeyIndexRules.WhyFixed(topic) ?? ValidatePartitionTotal(added)) is { } tooMany)
        {
            Refuse(sender, command.Id, ControllerError.InvalidPartitions, tooMany);
            return;
        }

        var factor = topic.Partitions[0].TargetReplicaCount;
        if (command.Assignment.Length > 0
            && (command.Assignment.Length != added || ValidateAssignment(command.Assignment, factor) is not null))
        {
            var problem = ValidateAssignment(command.Assignment, factor)
                ?? $"{command.Assignment.Length} assignments for {added} new partitions.";
            Refuse(sender, command.Id, ControllerError.InvalidAssignment, $"Topic {topic.Name}: {problem}");
            return;
        }

        if (Place(ProposedImage, command.Assignment, added, factor, topic) is not { } replicas)
        {
            Refuse(sender, command.Id, ControllerError.InvalidReplicationFactor, TooFewNodes(topic.Name, factor));
            return;
        }

        if (reports?.WhyNoRoomForDirectories(replicas) is { } noRoom)
        {
            Refuse(sender, command.Id, ControllerError.InvalidPartitions, $"Topic {topic.Name}: {noRoom}");
            return;
        }

        var addition = new PartitionsAdded(topic.Name, replicas);
        var grown = leadership.ProposedState.Apply(addition).Image.Topics[topic.Name];
        if (command.ValidateOnly)
        {
            leadership.Reply(sender, new TopicReady(command.Id, grown));
            return;
        }

        Propose([addition, .. ManualPlacementEvents(topic, topic.Partitions.Length, command.Assignment)], grown, sender, command.Id, () =>
            leadership.Log.Info("Topic {0} has {1} partitions now", topic.Name, command.PartitionsTotal));
    }

    public void Configure(ConfigureTopic command, CommandSender sender)
    {
        var isForAll = command.Name.Length == 0;
        if ((isForAll ? AllTopics : ProposedImage.Topic(command.Name)) is not { } topic)
        {
            Refuse(sender, command.Id, ControllerError.UnknownTopic, $"Topic '{TopicNames.Shorten(command.Name)}' does not exist.");
            return;
        }

        var defaults = isForAll ? Settings.Defaults : Settings.Defaults.With(ProposedImage.TopicDefaults);

        // A tool that replaces all settings does not know those of cluster links. They are kept, so that the tool cannot end a link, or
        // make a linked copy read-only again after it was made writable. Nor can it delete a key index, and its versions, by omission,
        // or a table's progress, from which an erasure knows that it has to wait.
        var replaced = topic.Configs.Keys.Where(name => command.IsWhole && name != TableNames.Offsets
            && !LinkNames.IsSetting(name) && !(name == KeyNames.Index && KeySettings.IsIndexedIn(topic.Configs)));
        var wrong = SettingChange.Apply(topic.Configs.RemoveRange(replaced), command.Changes, defaults, out var configs)
            ?? defaults.Validate(configs) ?? ValidateForTopic(topic.OwnName, topic.Configs, configs)
            ?? WhyTooEarly(configs) ?? KeyIndexRules.ValidateChange(topic, command.IsWhole, Settings.NewId, ref configs)
            ?? TieredStorageRules.ValidateChange(Settings, ProposedImage, isForAll ? null : topic, configs);
        if (topic.IsInternal && TopicNames.CleanupPolicyOf(topic.Name) is var policy
            && configs.GetValueOrDefault("cleanup.policy", policy) != policy)
        {
            var why = topic.Name == TopicNames.ClusterEvents
                ? "its records have no keys"
                : "the broker needs the last record of each key in it";
            wrong = $"{why}: cleanup.policy stays {policy}.";
        }

        if (wrong is not null)
        {
            Refuse(sender, command.Id, ControllerError.InvalidConfig, isForAll ? wrong : $"Topic {topic.Name}: {wrong}");
            return;
        }

        if (command.ValidateOnly || (configs.Count == topic.Configs.Count && configs.All(topic.Configs.Contains)))
        {
            leadership.Reply(sender, new TopicReady(command.Id, topic));
            return;
        }

        Propose([new TopicConfigured(topic.Name, configs.ToDictionary())], topic with { Configs = configs }, sender, command.Id);
    }

    /// <summary>The error of the settings that depend on the topic's name or on other topics, or null. A retry topic without its
    /// dead-letter topic can still be changed.</summary>
    private string? ValidateForTopic(
        string name, ImmutableDictionary<string, string> before, ImmutableDictionary<string, string> configs) =>
        name.Length == 0 || TopicNames.IsInternal(name) ? DeliverySettings.ValidateAsDefaults(configs)
        : InternalNames.HasPrefix(name) && ValidationSettings.IsOnIn(configs)
            ? $"a topic whose name begins with {InternalNames.Prefix} is the cluster's own, and its records cannot be validated."
        : RetryTopicDependency.RetryTopicOf(name, ProposedImage) is { } retry
            && Settings.Defaults.With(ProposedImage.TopicDefaults).With(configs).IsCompacted
            ? $"it takes the dead letters of {retry}, and would lose some if it were compacted: cleanup.policy stays delete."
        : !configs.ContainsKey(DeliverySettingNames.RetryDelays) || before.ContainsKey(DeliverySettingNames.RetryDelays) ? null
        : RetryTopicDependency.Validate(name, ProposedImage, Settings.Defaults);

    /// <summary>A node of the last release would refuse every later change of a topic that has a setting which it does not know.</summary>
    private string? WhyTooEarly(ImmutableDictionary<string, string> configs) =>
        configs.ContainsKey(TableNames.Retention) && !ProposedImage.Supports(ClusterFeature.TableForgetting)
            ? $"{TableNames.Retention} cannot be used: {ClusterFeature.TableForgetting.Refusal}."
            : null;

    /// <summary>A pseudo topic that holds the cluster-wide defaults.</summary>
    private TopicImage AllTopics => new(Guid.Empty, "", IsInternal: false, [], ProposedImage.TopicDefaults);

    /// <summary>Allocates the next id from the reserved block. Ids left over when this leader's term ends are never used.</summary>
    public void ReserveProducerId(ReserveProducerId command, CommandSender sender)
    {
        _waitingForProducerIds.Enqueue((sender, command.Id));
        AllocateProducerIds();
    }

    /// <summary>Discards the reserved block of IDs, because records restored from a snapshot may already use them.</summary>
    public void DropProducerIds() => _nextProducerId = _producerIdsEnd;

    /// <summary>This node has lost the metadata leadership.</summary>
    public void Abandon() => RefuseProducerIds();

    /// <summary>The validation error of an explicit replica list; null if valid.</summary>
    public string? ValidateReplicas(ImmutableArray<NodeId> replicas)
    {
        if (replicas.IsEmpty)
        {
            return "a partition needs at least one replica.";
        }

        foreach (var replica in replicas)
        {
            if (!ProposedImage.Nodes.TryGetValue(replica, out var node))
            {
                return $"there is no node {replica}.";
            }

            if (node.Status != NodeStatus.Online)
            {
                return $"node {node.Id} is {node.Status.ToString().ToLowerInvariant()}.";
            }
        }

        return replicas.Distinct().Count() < replicas.Length ? $"replicas [{string.Join(", ", replicas)}] name a node twice." : null;
    }

    private (ControllerError Error, string Message)? ValidateCreate(CreateTopic command, int partitions)
    {
        if (TopicNames.Validate(command.Name) is { } wrongName)
        {
            return (ControllerError.InvalidTopicName, $"Topic '{TopicNames.Shorten(command.Name)}': {wrongName}.");
        }

        if (command.Name == TopicNames.ClusterMetadata || (TopicNames.IsInternal(command.Name) && !command.IsInternal))
        {
            return (ControllerError.InvalidTopicName, $"Topic {command.Name}: this name is reserved for an internal topic.");
        }

        if (ProposedImage.Topics.ContainsKey(command.Name))
        {
            return (ControllerError.TopicExists, $"Topic {command.Name} exists already.");
        }

        if (Totals.FindCollision(command.Name) is { } other)
        {
            return (ControllerError.InvalidTopicName,
                $"Topic {command.Name} differs from topic {other} only in '.' and '_': metrics could not tell them apart.");
        }

        if (partitions < 1 || partitions > Settings.PartitionsMax)
        {
            return (ControllerError.InvalidPartitions,
                $"Topic {command.Name}: {partitions} partitions; the allowed range is 1 to {Settings.PartitionsMax} "
                    + "(broker.topics.partitions-max).");
        }

        if (!command.IsInternal && ValidatePartitionTotal(partitions) is { } tooMany)
        {
            return (ControllerError.InvalidPartitions, tooMany);
        }

        if (command.ReplicationFactor is 0 or < -1)
        {
            return (ControllerError.InvalidReplicationFactor,
                $"Topic {command.Name}: replication factor {command.ReplicationFactor}; it must be at least 1, or -1 for the cluster's "
                    + "default.");
        }

        if (command.Assignment.Length > 0 && ValidateAssignment(command.Assignment, command.Assignment[0].Length) is { } wrong)
        {
            return (ControllerError.InvalidAssignment, $"Topic {command.Name}: {wrong}");
        }

        var wrongConfig = Settings.Defaults.With(ProposedImage.TopicDefaults).Validate(command.Configs)
            ?? ValidateForTopic(command.Name, command.Configs.Clear(), command.Configs) ?? WhyTooEarly(command.Configs)
            ?? (command.IsInternal
                ? null
                : TieredStorageRules.ValidateConfigs(Settings, ProposedImage, ProposedImage.TopicDefaults.SetItems(command.Configs)));
        return wrongConfig is not null ? (ControllerError.InvalidConfig, $"Topic {command.Name}: {wrongConfig}") : null;
    }

    private string? ValidatePartitionTotal(int more)
    {
        var total = Totals.Partitions + more;
        return total > Settings.PartitionsTotalMax
            ? $"The cluster would have {total} partitions; the limit is {Settings.PartitionsTotalMax}. "
                + "Delete topics, or raise broker.topics.partitions-total-max on all nodes."
            : null;
    }

    /// <param name="factor">Replicas of each partition.</param>
    private string? ValidateAssignment(ImmutableArray<ImmutableArray<NodeId>> assignment, int factor)
    {
        foreach (var replicas in assignment)
        {
            if (ValidateReplicas(replicas) is { } wrong)
            {
                return wrong;
            }

            if (replicas.Length != factor)
            {
                return $"replicas [{string.Join(", ", replicas)}] are {replicas.Length}, and the topic's other partitions have {factor}.";
            }
        }

        return null;
    }

    /// <param name="factor">Replicas of each partition, where the client has not chosen them.</param>
    /// <returns>Null if too few nodes are available.</returns>
    private int[][]? Place(
        ClusterImage image, ImmutableArray<ImmutableArray<NodeId>> assignment, int partitions, int factor, TopicImage? existing)
    {
        var chosen = assignment.Length > 0 ? assignment
            : Placement.Assign(image, partitions, factor, existing?.Partitions, leadership.SuitsNewPartitions, Totals);
        return chosen is { } replicas ? [.. replicas.Select(nodes => nodes.Select(node => node.Value).ToArray())] : null;
    }

    /// <summary>An explicit assignment is stored as a manual placement, so the balancer leaves it alone.</summary>
    private static IEnumerable<IMetadataEvent> ManualPlacementEvents(
        TopicImage topic, int first, ImmutableArray<ImmutableArray<NodeId>> assignment) =>
        assignment.IsEmpty ? []
        : [new PartitionsPlaced([.. assignment.Select((replicas, i) => new PlacedPartition(
            topic.Id, first + i, replicas[0].Value, [.. replicas.Select(replica => replica.Value)]))])];

    /// <param name="changed">The topic after the change.</param>
    /// <param name="onCommitted">Called when it is committed.</param>
    private void Propose(
        IReadOnlyList<IMetadataEvent> changes, TopicImage changed, CommandSender sender, RequestId id, Action? onCommitted = null) =>
        leadership.Propose(changes, isCommitted =>
        {
            if (isCommitted)
            {
                onCommitted?.Invoke();
                leadership.Reply(sender, new TopicReady(id, changed));
            }
            else
            {
                ReplyOutcomeUnknown(sender, id, changed.Name);
            }
        });

    private void AllocateProducerIds()
    {
        while (_nextProducerId < _producerIdsEnd && _waitingForProducerIds.TryDequeue(out var waiting))
        {
            leadership.Reply(waiting.Sender, new ProducerIdReserved(waiting.Id, _nextProducerId++));
        }

        if (_waitingForProducerIds.Count == 0 || _isReservingProducerIds)
        {
            return;
        }

        _isReservingProducerIds = true;
        var first = leadership.ProposedState.ProducerIdsEnd;
        leadership.Propose([new ProducerIdsReserved(first + ProducerIdsPerReservation)], isCommitted =>
        {
            _isReservingProducerIds = false;
            if (isCommitted)
            {
                (_nextProducerId, _producerIdsEnd) = (first, first + ProducerIdsPerReservation);
                AllocateProducerIds();
            }
            else
            {
                RefuseProducerIds();
            }
        });
    }

    private void RefuseProducerIds()
    {
        while (_waitingForProducerIds.TryDequeue(out var waiting))
        {
            Refuse(waiting.Sender, waiting.Id, ControllerError.NotAvailable, "The metadata leader has changed.");
        }
    }

    private void ReplyOutcomeUnknown(CommandSender sender, RequestId id, string topic) =>
        Refuse(
            sender, id, ControllerError.NotAvailable,
            $"Topic {topic}: the metadata leader has changed; check whether the change was made.");

    private void Refuse(CommandSender sender, RequestId id, ControllerError error, string message) =>
        leadership.Reply(sender, new ControllerRefused(id, error, message));

    private string TooFewNodes(string topic, int factor) =>
        ProposedImage.PlaceableNodes == 0 ? $"Topic {topic}: no node is online and not draining."
        : $"Topic {topic}: replication factor {factor} is larger than the number of nodes that can take a replica, "
            + $"{ProposedImage.PlaceableNodes}. {NodeShortage.Remedy(ProposedImage, factor)}";
}
