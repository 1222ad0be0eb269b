using System.Collections.Immutable;

namespace ActorBroker.Sessions;

/// <summary>The feature levels that ApiVersions announces (KIP-584): those of Kafka 4.0, and share groups. They cannot be
/// changed.</summary>
internal static class Features
{
    public static readonly ImmutableArray<(string Name, short Min, short Level)> All =
    [
        ("transaction.version", 0, 2),    // an epoch bump with every transaction (KIP-890)
        ("group.version", 0, 1),    // the consumer rebalance protocol (KIP-848)
        ("share.version", 0, 2),    // share groups with dead letters (KIP-932, KIP-1191)
        ("metadata.version", 25, 25),    // 4.0-IV3; says which Kafka release is matched, and nothing about stored formats
    ];

    /// <returns>0 for a feature that the broker does not have.</returns>
    public static short LevelOf(string name) => All.FirstOrDefault(feature => feature.Name == name).Level;
}
