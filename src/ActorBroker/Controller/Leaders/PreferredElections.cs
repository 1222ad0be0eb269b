using ActorBroker.Cluster;
using ActorBroker.Messages;
using Akka.Actor;

namespace ActorBroker.Controller.Leaders;

/// <summary>Runs the preferred leader elections that were requested from this node, and replies when they finish. Without a request, a
/// non-preferred leader transfers leadership back after 30 seconds.</summary>
/// <remarks>Owner: the controller of a node.</remarks>
/// <param name="send">Sends to a node's controller.</param>
internal sealed class PreferredElections(Action<NodeId, PreferLeader> send, Action<IActorRef, IReply> deliver)
{
    /// <summary>The timeout of a whole command. One leadership transfer takes milliseconds.</summary>
    private static readonly TimeSpan ElectionTimeout = TimeSpan.FromSeconds(5);

    private readonly List<(ElectPreferred Command, IActorRef Client, TimeSpan End)> _waiting = [];

    public void Begin(ElectPreferred command, IActorRef client, ClusterImage image, TimeSpan now)
    {
        foreach (var name in command.Partitions)
        {
            if (image.Topic(name.Topic) is { } topic && topic.Partition(name.Partition) is { } partition && !HasPreferredLeader(image, name)
                && image.IsOnline(partition.Leader))
            {
                send(partition.Leader, new PreferLeader(topic.Id, name.Partition, image.PreferredLeaderOf(partition).Value));
            }
        }

        _waiting.Add((command, client, now + ElectionTimeout));
    }

    public void OnTick(ClusterImage image, TimeSpan now)
    {
        for (var i = 0; i < _waiting.Count; i++)
        {
            var (command, client, end) = _waiting[i];
            if (now >= end || command.Partitions.All(name => HasPreferredLeader(image, name)))
            {
                _waiting.RemoveAt(i--);

                deliver(client, new MovesPlanned(command.Id, [.. command.Partitions.Select(name => RefusalOf(image, name))]));
            }
        }
    }

    private static bool HasPreferredLeader(ClusterImage image, TopicPartition name) =>
        image.Partition(name) is { } partition && partition.Leader == image.PreferredLeaderOf(partition);

    private static MoveRefusal? RefusalOf(ClusterImage image, TopicPartition name) =>
        image.Partition(name) is not { } partition ? new MoveRefusal(ControllerError.UnknownPartition, $"There is no partition {name}.")
        : HasPreferredLeader(image, name) ? null
        : new MoveRefusal(
            ControllerError.PreferredLeaderMissing,
            $"node {image.PreferredLeaderOf(partition)} has not become the leader within {ElectionTimeout.TotalSeconds} s");
}
