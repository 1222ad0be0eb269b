using System.Collections.Immutable;

namespace ActorBroker.Topics;

/// <summary>How <see cref="TopicNames.ClusterEvents"/> is made. People can change it as with any topic.</summary>
internal static class EventsTopic
{
    /// <summary>It is not made on a disk with less room: a change of the metadata that finds none stops the node's controller.</summary>
    public const long FreeBytesMin = 64 * ByteSizes.MiB;

    /// <summary>A week, or 32 MiB; and only what every version of a node knows.</summary>
    public static readonly ImmutableDictionary<string, string> Configs = ImmutableDictionary<string, string>.Empty
        .Add("cleanup.policy", "delete")
        .Add("retention.ms", "604800000")
        .Add("retention.bytes", "33554432")
        .Add("segment.ms", "86400000")
        .Add("segment.bytes", "4194304")
        .Add("max.message.bytes", "1048576")
        .Add("min.insync.replicas", "1");
}
