using System.Globalization;
using ActorBroker.Messages.Configuration;

namespace ActorBroker.Cluster;

/// <summary>The replication factor of topics that specify none: broker.topics.default-replication-factor.</summary>
/// <param name="Fixed">Null (<c>auto</c>): 3 with at least three nodes, one of which may be offline, otherwise 1. Two replicas would not
/// help, because one of two is not a majority.</param>
internal readonly record struct DefaultReplicationFactor(int? Fixed)
{
    private const string Setting = "default-replication-factor";
    private const string Auto = "auto";
    private const int AutoMax = 3;

    /// <param name="topics">broker.topics.</param>
    /// <exception cref="SettingsException">The setting is neither a number nor <c>auto</c>.</exception>
    public static DefaultReplicationFactor Read(SettingsReader topics)
    {
        var text = topics.Text(Setting);
        return text == Auto ? new DefaultReplicationFactor(null)
            : int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out _)
            ? new DefaultReplicationFactor(topics.Count(Setting, 1, short.MaxValue))
            : throw topics.Wrong(Setting, $"is neither a whole number nor {Auto}");
    }

    /// <summary>The replication factor of a topic created now.</summary>
    public int In(ClusterImage image) => Fixed ?? (image.PlaceableNodes >= AutoMax ? AutoMax : 1);

    /// <summary>Whether a larger cluster would give a topic more replicas.</summary>
    public bool MayGrowFrom(int replicas) => Fixed is null && replicas < AutoMax;

    /// <summary>The cluster in which a new topic with the default factor is placed. If <c>auto</c> would give one replica only because
    /// nodes are drained, those count as usual ones: they also keep the other replicas that no node can take.</summary>
    internal ClusterImage ForNewTopics(ClusterImage image)
    {
        var undrained = image.Nodes.Values.Where(node => node.IsDrained).Select(node => KeyValuePair.Create(
            node.Id, node with { IsDrained = false, Status = node.IsOnline && !node.IsLeaving ? NodeStatus.Online : node.Status }));
        var whole = image with { Nodes = image.Nodes.SetItems(undrained) };
        return In(whole) > In(image) ? whole : image;
    }
}
