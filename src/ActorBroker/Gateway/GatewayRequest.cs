using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Messages.Door;
using ActorBroker.Topics;
using Akka.Actor;

namespace ActorBroker.Gateway;

/// <summary>A pending gateway request.</summary>
/// <remarks>Owner: the <see cref="GatewayActor"/>.</remarks>
/// <param name="isForwarded">Another node's gateway has forwarded it.</param>
internal sealed class GatewayRequest(IActorRef client, IGatewayMessage message, bool isForwarded, TimeSpan deadline)
{
    public IActorRef Client => client;

    public IGatewayMessage Message => message;

    public bool IsForwarded => isForwarded;

    public string Topic { get; } = message is Produce produce ? produce.Topic : ((Read)message).Topic;

    public long Correlation { get; } = message is Produce produce ? produce.Correlation : ((Read)message).Correlation;

    /// <summary>Does not ask a local sender for its path, which would register an Ask's temporary actor.</summary>
    public string ClientId => client is IActorRefScope { IsLocal: false } ? client.Path.Address.System : GatewayActor.ClientId;

    /// <summary>The partitioner that the record has asked its topic to adopt, while it waits for that.</summary>
    public string? Adopts { get; set; }

    /// <summary>On the node's own clock.</summary>
    public TimeSpan Deadline { get; set; } = deadline;

    /// <summary>The node that forwarded this internal record and awaits its acknowledgement, if any.</summary>
    public NodeId? ForwardingNode { get; init; }

    /// <summary>The resolved partition.</summary>
    public TopicPartition ResolvedPartition { get; set; }

    /// <summary>The partition actor that serves the read.</summary>
    public IActorRef? Partition { get; set; }

    /// <summary>The partition has parked the fetch until records arrive.</summary>
    public bool IsParked { get; set; }

    /// <summary>The record is delayed, and has no offset yet.</summary>
    public bool IsDelayed { get; set; }

    /// <summary>The read's maximum wait has elapsed.</summary>
    public bool HasWaited { get; set; }

    /// <summary>Where reading begins.</summary>
    public Offset From { get; set; }

    public void Fail(string reason, bool isRetriable, IActorRef gateway)
    {
        var text = $"Topic {TopicNames.Shorten(Topic)}: {reason}.";
        client.Tell(message is Read read
            ? new ReadFailed(Topic, read.Partition, text, isRetriable, Correlation)
            : new ProduceFailed(Topic, text, isRetriable, Correlation), gateway);
    }
}
