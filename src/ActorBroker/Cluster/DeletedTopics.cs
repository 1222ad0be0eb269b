using System.Collections.Immutable;

namespace ActorBroker.Cluster;

/// <summary>The IDs of the most recently deleted topics. Only this record allows a node to destroy a topic's data: a topic that is merely
/// absent may be newer than the metadata. Immutable.</summary>
internal sealed class DeletedTopics
{
    /// <summary>A node that was down during more deletions sets the data of the earliest ones aside.</summary>
    public const int CountMax = 20_000;

    public static readonly DeletedTopics Empty = Of([]);

    private readonly ImmutableHashSet<Guid> _ids;

    private DeletedTopics(ImmutableQueue<Guid> inOrder, ImmutableHashSet<Guid> ids) => (InOrder, _ids) = (inOrder, ids);

    public ImmutableQueue<Guid> InOrder { get; }

    public static DeletedTopics Of(Guid[] inOrder) => new([.. inOrder], [.. inOrder]);

    public bool Contains(Guid topicId) => _ids.Contains(topicId);

    public DeletedTopics With(Guid topicId) => _ids.Count < CountMax
        ? new(InOrder.Enqueue(topicId), _ids.Add(topicId))
        : new(InOrder.Dequeue(out var oldest).Enqueue(topicId), _ids.Remove(oldest).Add(topicId));
}
