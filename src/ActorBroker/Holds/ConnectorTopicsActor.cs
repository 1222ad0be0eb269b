using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.Messages.Connectors;
using ActorBroker.Partitions;
using ActorBroker.Restore;
using Akka.Actor;

namespace ActorBroker.Holds;

/// <summary>Serves <see cref="ReadConnectorTopic"/> for the partitions that this node leads, and sends the requests of the node's
/// <see cref="SinkHoldReader"/>.</summary>
internal sealed class ConnectorTopicsActor : RequestingActor
{
    private static readonly TimeSpan ReplyTimeout = TimeSpan.FromSeconds(10);
    private readonly HoldContext _node;

    public ConnectorTopicsActor(HoldContext node)
        : base(ReplyTimeout)
    {
        _node = node;
        Receive<ReadConnectorTopic>(request => { _ = ServeAsync(request, Sender, Self); });
    }

    public static Props Props(HoldContext node) => Akka.Actor.Props.Create(() => new ConnectorTopicsActor(node));

    private async Task ServeAsync(ReadConnectorTopic request, IActorRef client, IActorRef self)
    {
        try
        {
            client.Tell(new ConnectorTopicRead(request, await ReadAsync(request, self), null), ActorRefs.NoSender);
        }
        catch (StepFailedException failure)
        {
            client.Tell(new ConnectorTopicRead(request, new Dictionary<string, string>(), failure.Message), ActorRefs.NoSender);
        }
    }

    private async Task<Dictionary<string, string>> ReadAsync(ReadConnectorTopic request, IActorRef self)
    {
        var name = new TopicPartition(_node.Metadata.Current.Topic(request.TopicId)?.Name ?? "", request.Partition);
        if (!name.Topic.StartsWith(InternalNames.ConnectPrefix, StringComparison.Ordinal)
            || _node.Directory.FindLeader(name) is not { IsOffline: false } leader || leader.TopicId != request.TopicId)
        {
            throw new StepFailedException($"node {_node.Node} does not lead it");
        }

        // A deposed leader may not have the latest sink.
        await AskAsync<OffsetFound>(
            self, leader.Actor, id => new FindOffset(id, OffsetQuery.Latest, -1, leader.Epoch) { ConfirmsLeader = true });
        var (values, _) = await new CompactedRecords(self, name, leader).ReadAsync();

        // A sink's notes can be large, and hold nothing.
        return values.Where(each => !SinkState.Notes.Declares(each.Key)).ToDictionary();
    }
}
