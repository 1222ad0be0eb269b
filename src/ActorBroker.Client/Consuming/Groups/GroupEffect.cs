using System.Collections.Immutable;
using ActorBroker.Client.Wire;
using ActorBroker.Messages;

namespace ActorBroker.Client.Consuming;

/// <summary>An action that the group member must execute.</summary>
internal closed record GroupEffect
{
    public sealed record Nothing : GroupEffect
    {
        public static readonly Nothing Instance = new();
    }

    /// <summary>Send a request to the group.</summary>
    public sealed record Send(ISessionRequest Request) : GroupEffect;

    /// <summary>Find out how many partitions these topics have.</summary>
    public sealed record FindTopics(ImmutableArray<string> Topics) : GroupEffect;

    /// <summary>Revoke the partitions, then confirm it.</summary>
    /// <param name="AreLost">Whether another member may already own them.</param>
    public sealed record Revoke(bool AreLost) : GroupEffect
    {
        /// <summary>Null: all.</summary>
        public ImmutableArray<TopicPartition>? Only { get; init; }
    }

    /// <summary>Add these partitions to the consumer's assignment.</summary>
    public sealed record Assign(ImmutableArray<TopicPartition> Partitions) : GroupEffect;

    /// <summary>Join after a pause.</summary>
    public sealed record JoinLater : GroupEffect
    {
        public static readonly JoinLater Instance = new();
    }

    /// <summary>Fall back to the classic protocol.</summary>
    public sealed record BecomeClassic : GroupEffect
    {
        public static readonly BecomeClassic Instance = new();
    }

    /// <summary>A fatal error has ended the membership.</summary>
    public sealed record Fail(GroupException Error) : GroupEffect;
}
