using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.Storage;
using ActorBroker.Storage.Disposal;

namespace ActorBroker.Alarms;

/// <summary>The objects of a topic that the metadata does not know. They raise an alarm, and are listed in the trash.</summary>
internal sealed record UnknownObjects(Guid TopicId)
{
    private const string IdPrefix = "objects-";

    public string Id => $"{IdPrefix}{TopicId:N}";

    public string Text => $"the object store holds topics/{TopicId:N}, and the metadata knows neither of that topic nor of its deletion";

    /// <summary>Only the metadata leader reports them.</summary>
    public static IEnumerable<UnknownObjects> Of(IClusterMetadata metadata, NodeId self, NodeStorage storage) =>
        storage.Bucket.UnknownTopics.Where(id => metadata.Leader == self && metadata.Current.FateOf(id) == TopicFate.Unknown)
            .Select(id => new UnknownObjects(id));

    public static bool IsId(string id) =>
        id.StartsWith(IdPrefix, StringComparison.Ordinal) && Guid.TryParseExact(id.AsSpan(IdPrefix.Length), "N", out _);
}
