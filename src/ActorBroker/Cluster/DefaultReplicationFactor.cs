using System.Globalization;
using ActorBroker.Messages.Configuration;

namespace ActorBroker.Cluster;

/// <summary>How many replicas new partitions get where nobody says it: broker.topics.default-replication-factor.</summary>
/// <param name="Fixed">Null (<c>auto</c>): three where there are at least three nodes, one of which may be away, otherwise one. A second replica alone would not help: neither of
/// two is a majority.</param>
public readonly record struct DefaultReplicationFactor(int? Fixed)
{
    private const string Setting = "default-replication-factor";
    private const string Auto = "auto";
    private const int AutoMax = 3;

    /// <param name="topics">broker.topics.</param>
    /// <exception cref="SettingsException">The setting is neither.</exception>
    public static DefaultReplicationFactor Read(SettingsReader topics)
    {
        var text = topics.Text(Setting);
        return text == Auto ? new DefaultReplicationFactor(null)
            : int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out _) ? new DefaultReplicationFactor(topics.Count(Setting, 1, short.MaxValue))
            : throw topics.Wrong(Setting, $"is neither a whole number nor {Auto}");
    }

    /// <summary>The number for a topic that is created now.</summary>
    public int In(ClusterImage image) => Fixed ?? (image.PlaceableNodes >= AutoMax ? AutoMax : 1);
}
