using System.Globalization;
using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.Topics;

namespace ActorBroker.Sessions.Handlers.Configs;

/// <summary>The broker configs that clients can describe and alter.</summary>
internal static class NodeConfigs
{
    /// <summary>The protocol's number for settings of a node.</summary>
    public const sbyte Resource = 4;

    /// <summary>A dynamic setting: true reassigns all of the node's partitions.</summary>
    public const string Drain = "broker.drain";

    private static readonly (ThrottledRate Rate, string Name, string Documentation)[] Rates =
    [
        (ThrottledRate.Leader, "leader.replication.throttled.rate",
            "Bytes per second that the node sends to each new replica, for replicas in leader.replication.throttled.replicas."),
        (ThrottledRate.Follower, "follower.replication.throttled.rate",
            "Bytes per second that the node receives for new replicas in follower.replication.throttled.replicas."),
        (ThrottledRate.Folders, "replica.alter.log.dirs.io.max.bytes.per.second",
            "Without effect: a node has one data folder, and nothing moves within it."),
    ];

    /// <summary>Lists the dynamic settings, for error messages.</summary>
    public static string Changeable =>
        $"{string.Join(", ", RateNames.Prepend(Drain))} can, and for all nodes, the resource without a name (kafka-configs "
            + "--entity-default), "
        + string.Join(
            ", ", TopicSetting.All.Values.Where(setting => !setting.IsIdle).Select(setting => setting.BrokerName).OfType<string>()
                .Order(StringComparer.Ordinal));

    public static IEnumerable<string> RateNames => Rates.Select(rate => rate.Name);

    public static ThrottledRate? RateOf(string name)
    {
        var at = Array.FindIndex(Rates, rate => rate.Name == name);
        return at < 0 ? null : Rates[at].Rate;
    }

    /// <summary>The node that a resource names; null when there is none.</summary>
    public static NodeImage? Find(ClusterImage image, string resourceName) =>
        int.TryParse(resourceName, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? image.Nodes.GetValueOrDefault(new NodeId(number))
            : null;

    public static string Unknown(ClusterImage image, string resourceName) =>
        $"there is no node '{resourceName}'; there are {string.Join(", ", image.Nodes.Keys.Select(id => id.Value).Order())}";

    /// <summary>The settings of <paramref name="node"/>. For a node other than the local one, only those in the cluster metadata are
    /// known.</summary>
    public static IEnumerable<NodeSetting> Of(NodeServices self, NodeImage node) =>
        OfAnyNode(node, self.Listener).Append(LostTopicsOf(self.Metadata.Current, node.Id))
            .Concat(node.Id == self.Node ? OfThisNode(self) : []).Concat(UpgradeConfigs.Of(self, node));

    /// <param name="listener">The listener that the client uses.</param>
    public static IEnumerable<NodeSetting> OfAnyNode(NodeImage node, ListenerSettings? listener)
    {
        yield return StaticTextSetting(
            "advertised.listeners", StaticNodeConfigs.Endpoint(listener, node.Host, node.Port),
            "Where clients of this listener reach the node.");
        yield return StaticNodeConfigs.Int("broker.id", node.Id.Value, "The same as node.id.");
        yield return StaticTextSetting("akka.address", node.AkkaAddress, "The node's Akka address.");
        var isDraining = node.Status == NodeStatus.Draining;
        yield return new NodeSetting(
            Drain,
            isDraining ? "true" : "false",
            isDraining ? ConfigSource.DynamicNode : ConfigSource.Default,
            TopicSettingType.Boolean,
            "Drains the node: its partitions are reassigned, and it gets no new ones.",
            IsReadOnly: false);
        yield return StaticTextSetting("broker.rack", node.Rack ?? "", "The node's rack; empty if not set.");
        yield return StaticTextSetting(
            "replica.selector.class", "org.apache.kafka.common.replica.RackAwareReplicaSelector",
            "Consumers that set client.rack read a replica in that rack.");
        yield return new NodeSetting("node.id", node.Id.ToString(), ConfigSource.StaticNode, TopicSettingType.Int, "The node's id.");
        yield return StaticTextSetting("node.status", StatusText(node.Status), "The node's last known state: online, draining or offline.");
        foreach (var (rate, name, documentation) in Rates)
        {
            var bytes = node.Throttle?[rate];
            yield return new NodeSetting(
                name,
                (bytes ?? long.MaxValue).ToString(CultureInfo.InvariantCulture),
                bytes is null ? ConfigSource.Default : ConfigSource.DynamicNode,
                TopicSettingType.Long,
                documentation,
                IsReadOnly: false);
        }
    }

    /// <summary>The settings that only the local node can report.</summary>
    public static IEnumerable<NodeSetting> OfThisNode(NodeServices node)
    {
        yield return StaticTextSetting(
            "audit.topic", node.Security.Access.CurrentAuditTopic ?? "", "The audit log topic; empty if there is none.");
        yield return StaticTextSetting(
            GroupAcls.IgnoredSetting, node.Security.Access.WhyGroupsAreIgnored ?? "",
            "Why the node ignores ACLs for the groups in a token; empty if it enforces them.");
        yield return StaticSetting("auto.create.topics.enable", node.AutoCreate ? "true" : "false", TopicSettingType.Boolean,
            "Creates unknown topics on first use.");
        var replicas = node.DefaultReplicas.In(node.DefaultReplicas.ForNewTopics(node.Metadata.Current))
            .ToString(CultureInfo.InvariantCulture);
        yield return StaticSetting(
            "default.replication.factor", replicas, TopicSettingType.Int, "Replicas of each partition of a new topic.");
        yield return StaticSetting(
            "num.partitions", node.DefaultPartitions.ToString(CultureInfo.InvariantCulture), TopicSettingType.Int,
            "Partitions of a new topic.");
        yield return StaticTextSetting("log.dirs", node.Storage.DataFolder, "broker.data-dir");
        var trash = node.Metadata.Current.Agreed.DurationOf(AgreedSettings.TrashRetention, node.Settings.TrashRetention);
        yield return StaticSetting(
            AgreedSettings.TrashRetention, ((long)trash.TotalMilliseconds).ToString(CultureInfo.InvariantCulture), TopicSettingType.Long,
            "How long the trash keeps deleted topics; 0 if the cluster has no trash.");
        var defaults = node.TopicDefaults.With(node.Metadata.Current.SharedDefaults);
        yield return StaticNodeConfigs.Int(
            "log.retention.hours", defaults.RetentionAge?.TotalHours ?? -1, "log.retention.ms in whole hours.");
        yield return StaticNodeConfigs.Int("log.roll.hours", defaults.SegmentAge.TotalHours, "log.roll.ms in whole hours.");
        foreach (var setting in TopicDefaults(node).Concat(node.Settings.Described))
        {
            yield return setting;
        }
    }

    /// <summary>The dynamic cluster-wide defaults.</summary>
    public static IEnumerable<NodeSetting> OfAllNodes(NodeServices node) =>
        TopicDefaults(node).Where(setting => setting.Source == ConfigSource.DynamicDefault);

    /// <summary>The topic setting whose default is the broker config with this name, or null if there is none.</summary>
    public static TopicSetting? DefaultOf(string name) => TopicSetting.All.Values.FirstOrDefault(setting => setting.BrokerName == name);

    private static IEnumerable<NodeSetting> TopicDefaults(NodeServices node)
    {
        var sources = SettingSources.OfDefaults(node);
        return from setting in TopicSetting.All.Values
               where setting.BrokerName is not null
               let synonyms = sources.Of(setting)
               select new NodeSetting(
                   setting.BrokerName!, synonyms[0].Value, synonyms[0].Source, setting.Type,
                   $"Default of the topic setting {setting.Name}. {setting.Documentation}", IsReadOnly: false, synonyms);
    }

    private static string StatusText(NodeStatus status) => status switch
    {
        NodeStatus.Online => "online",
        NodeStatus.Draining => "draining",
        NodeStatus.Offline => "offline",
    };

    /// <summary>The setting that lists the topics that may have lost records because this node lost its log.</summary>
    private static NodeSetting LostTopicsOf(ClusterImage image, NodeId node)
    {
        const int TopicsMax = 100;
        var topics = image.Topics.Values
            .Where(topic => topic.Partitions.Any(partition => partition.MayHaveLostRecords && partition.ReplicasWithLostLog.Contains(node)))
            .Select(topic => topic.Name).Order(StringComparer.Ordinal).Take(TopicsMax);
        var documentation = $"Up to {TopicsMax} topics that wait for the operator to accept the loss of this node's records.";
        return StaticTextSetting("node.lost.topics", string.Join(',', topics), documentation);
    }

    private static NodeSetting StaticTextSetting(string name, string value, string documentation) =>
        StaticSetting(name, value, TopicSettingType.Text, documentation);

    private static NodeSetting StaticSetting(string name, string value, TopicSettingType type, string documentation) =>
        new(name, value, ConfigSource.StaticNode, type, documentation);
}
