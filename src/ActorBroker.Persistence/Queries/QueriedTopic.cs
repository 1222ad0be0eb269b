using ActorBroker.Client;
using ActorBroker.Persistence.Storage;

namespace ActorBroker.Persistence.Queries;

/// <summary>Ties one query to the topic in which it began, because its progress means nothing in another topic of that name.</summary>
/// <remarks>Owner: the query.</remarks>
internal sealed class QueriedTopic(TopicSource source)
{
    private Guid? _id;

    /// <exception cref="OffsetOutOfRangeException">The topic was recreated since the first call.</exception>
    public async Task<IndexedTopic> OpenAsync(CancellationToken ct)
    {
        var topic = await source.OpenCurrentAsync(ct).ConfigureAwait(false);
        return (_id ??= topic.Id) == topic.Id ? topic : throw new OffsetOutOfRangeException(
            $"Topic {topic.Name} was deleted and created again during the query. Run the query again from the beginning.");
    }
}
