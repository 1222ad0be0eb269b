using ActorBroker.Cluster;
using ActorBroker.Restore;
using ActorBroker.Storage;
using ActorBroker.Versions;

namespace ActorBroker.Holds;

/// <summary>Finds the connectors' topics in the metadata.</summary>
internal static class ConnectorTopics
{
    private const string DescriptionsSuffix = "." + ConnectorRestorePlanner.Descriptions;

    /// <summary>They change when a sink first runs, and when it is reset or deleted.</summary>
    public static IEnumerable<Guid> IdsIn(ClusterImage image) => In(image).Select(topic => topic.Id);

    /// <summary>One for each worker group.</summary>
    public static IEnumerable<TopicImage> DescriptionsIn(ClusterImage image) => In(image)
        .Where(topic => topic.Name.Split('.') is [_, _, ConnectorRestorePlanner.Descriptions])
        .OrderBy(topic => topic.Name, StringComparer.Ordinal);

    public static TopicImage? StatusesOf(ClusterImage image, TopicImage descriptions) => image.Topic($"{GroupOf(descriptions)}.status");

    public static TopicImage? OffsetsOf(ClusterImage image, TopicImage descriptions, StoredSink sink) =>
        image.Topic($"{GroupOf(descriptions)}.{ConnectorRestorePlanner.Positions}.{sink.Name}.{sink.Lineage}");

    /// <summary>The holds of a node that has not read the sinks yet: everything waits, unless the cluster has no connectors.</summary>
    public static SinkHolds BeforeFirstReading(PublishedImage published)
    {
        Tuple<ClusterImage, bool>? last = null;    // a reference, because any thread replaces it
        return new([], () =>
        {
            var (image, known) = (published.ForClients, last);
            if (known is null || !ReferenceEquals(known.Item1, image)) last = known = new(image, DescriptionsIn(image).Any());
            return known.Item2;
        });
    }

    /// <summary>There are none while another node may still run the release before, which neither serves them nor waits.</summary>
    private static IEnumerable<TopicImage> In(ClusterImage image) => image.Nodes.Count > 1 && !image.Supports(ClusterFeature.SinkHolds)
        ? []
        : image.Topics.Values.Where(topic => topic.Name.StartsWith(InternalNames.ConnectPrefix, StringComparison.Ordinal));

    private static string GroupOf(TopicImage descriptions) => descriptions.Name[..^DescriptionsSuffix.Length];
}
