using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Messages.Door;
using ActorBroker.Topics;
using Akka.Actor;

namespace ActorBroker.Sessions.Door;

/// <summary>One request at the door, until it is answered.</summary>
/// <remarks>Owner: the <see cref="DoorActor"/>.</remarks>
/// <param name="isPassedOn">Another node's door has sent it here.</param>
internal sealed class DoorCall(IActorRef client, IDoorMessage message, bool isPassedOn, TimeSpan deadline)
{
    public IActorRef Client => client;

    public IDoorMessage Message => message;

    public bool IsPassedOn => isPassedOn;

    public string Topic { get; } = message is Produce produce ? produce.Topic : ((Read)message).Topic;

    public long Correlation { get; } = message is Produce produce ? produce.Correlation : ((Read)message).Correlation;

    /// <summary>On the node's own clock.</summary>
    public TimeSpan Deadline { get; set; } = deadline;

    /// <summary>The node whose own record it is, if that waits to hear that it is written.</summary>
    public NodeId? Waiting { get; init; }

    /// <summary>Which partition it came to be about.</summary>
    public TopicPartition Place { get; set; }

    /// <summary>Who was asked to read.</summary>
    public IActorRef? Partition { get; set; }

    /// <summary>The partition has nothing to read yet, and keeps the question.</summary>
    public bool IsParked { get; set; }

    /// <summary>Its record waits, and has no offset yet.</summary>
    public bool IsDelayed { get; set; }

    /// <summary>As long as the question says.</summary>
    public bool HasWaited { get; set; }

    /// <summary>Where reading begins.</summary>
    public Offset From { get; set; }

    public void Fail(string reason, bool isRetriable, IActorRef door)
    {
        var told = $"Topic {TopicNames.Shorten(Topic)}: {reason}.";
        client.Tell(message is Read read
            ? new ReadFailed(Topic, read.Partition, told, isRetriable, Correlation)
            : new ProduceFailed(Topic, told, isRetriable, Correlation), door);
    }
}
