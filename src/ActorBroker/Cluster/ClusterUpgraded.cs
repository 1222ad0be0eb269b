using System.Text.Json.Serialization;

namespace ActorBroker.Cluster;

/// <summary>Event: every node understands the peer messages and records of this metadata version.
/// Older nodes are refused from now on.</summary>
internal sealed record ClusterUpgraded([property: JsonPropertyName("Version")] int Version) : IMetadataEvent;
