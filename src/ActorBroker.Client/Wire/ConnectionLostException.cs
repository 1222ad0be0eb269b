using Akka.Event;

namespace ActorBroker.Client.Wire;

/// <summary>A broker was unreachable, or the connection closed before the response. The request may have been executed.</summary>
/// <param name="isPermanent">Whether reconnecting cannot help: the peer is not a Kafka broker, or authentication failed.</param>
/// <remarks>It is also piped to actors, which may have stopped and closed the connection themselves, so it is not logged as a dead
/// letter.</remarks>
internal sealed class ConnectionLostException(string reason, bool isPermanent = false, Exception? cause = null) : Exception(reason, cause),
    IDeadLetterSuppression
{
    public bool IsPermanent { get; } = isPermanent;
}
