using Akka.Actor;

namespace ActorBroker.Partitions.Hosting;

/// <summary>Topics whose data is being deleted, and who waits for the end of that.</summary>
/// <remarks>Owner: <see cref="PartitionHostActor"/>.</remarks>
internal sealed class DroppedTopics
{
    private readonly Dictionary<Guid, (int Left, IActorRef Client)> _topics = [];

    /// <param name="partitions">That this node still has of it.</param>
    /// <param name="client">Is told <see cref="TopicDropped"/>.</param>
    public void Begin(Guid topicId, int partitions, IActorRef client)
    {
        if (partitions > 0)
        {
            _topics[topicId] = (partitions, client);
            return;
        }

        _topics.Remove(topicId);
        client.Tell(new TopicDropped(topicId));
    }

    /// <summary>This node does not have one of a topic's partitions any more.</summary>
    public void OnGone(Guid topicId)
    {
        if (_topics.TryGetValue(topicId, out var topic))
        {
            Begin(topicId, topic.Left - 1, topic.Client);
        }
    }
}
