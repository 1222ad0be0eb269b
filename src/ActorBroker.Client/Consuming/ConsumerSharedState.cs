using System.Collections.Frozen;
using ActorBroker.Messages;

namespace ActorBroker.Client.Consuming;

/// <summary>The consumer state that the engine (<c>ConsumerEngineActor</c>) shares with other threads.</summary>
internal sealed class ConsumerSharedState
{
    private readonly TaskCompletionSource<BrokerException?> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile FrozenDictionary<TopicPartition, AssignedPartition> _assigned =
        FrozenDictionary<TopicPartition, AssignedPartition>.Empty;

    private volatile GroupIdentity _member = GroupIdentity.None;
    private volatile bool _hasLost;

    /// <summary>Written by the engine only.</summary>
    public FrozenDictionary<TopicPartition, AssignedPartition> Assigned
    {
        get => _assigned;
        set => _assigned = value;
    }

    public ReadTopics Topics { get; } = new();

    public MissingTopics MissingTopics { get; } = new();

    /// <summary>The consumer's identity in the group. Written by the engine only.</summary>
    public GroupIdentity Member
    {
        get => _member;
        set => _member = value;
    }

    /// <summary>Whether a partition was revoked with delivered but uncommitted records. Its next owner receives them again.</summary>
    public bool HasLost
    {
        get => _hasLost;
        set => _hasLost = value;
    }

    /// <summary>Marks a partition as revoked.</summary>
    public void Revoke(AssignedPartition partition)
    {
        HasLost |= partition.HasUnsentOffsets && Member != GroupIdentity.None;
        partition.MarkRevoked();
    }

    /// <summary>All partitions have reached their end offsets.</summary>
    public bool IsAtEnd => Assigned.Count > 0 && Assigned.Values.All(partition => partition.IsAtEnd);

    /// <summary>Completes when the engine stops: with the error, or null after a normal close.</summary>
    public Task<BrokerException?> Ended => _ended.Task;

    /// <summary>Why the automatic commit of a normal close failed. Written by the engine before <see cref="Ended"/> completes.</summary>
    public BrokerException? LastCommitError { get; set; }

    public void End(BrokerException? why) => _ended.TrySetResult(why);
}
