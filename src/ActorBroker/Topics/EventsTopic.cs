using System.Collections.Immutable;

namespace ActorBroker.Topics;

/// <summary>The initial configuration of <see cref="TopicNames.ClusterEvents"/>. Operators can change it as for any topic.</summary>
internal static class EventsTopic
{
    /// <summary>The topic is not created with less free space, because a metadata write on a full disk stops the controller.</summary>
    public const long FreeBytesMin = 64 * ByteSizes.MiB;

    /// <summary>Retains a week or 32 MiB. Uses only settings that every node version knows.</summary>
    public static readonly ImmutableDictionary<string, string> Configs = ImmutableDictionary<string, string>.Empty
        .Add("cleanup.policy", "delete")
        .Add("retention.ms", "604800000")
        .Add("retention.bytes", "33554432")
        .Add("segment.ms", "86400000")
        .Add("segment.bytes", "4194304")
        .Add("max.message.bytes", "1048576")
        .Add("min.insync.replicas", "1");
}
