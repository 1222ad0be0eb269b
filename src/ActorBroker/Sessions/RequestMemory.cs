using ActorBroker.Limits;
using Akka.Actor;

namespace ActorBroker.Sessions;

/// <summary>The memory budget that one connection's requests count against, and the connection's place in that budget's queue.</summary>
internal sealed class RequestMemory(SharedLimit limit, IActorRef session)
{
    private readonly IActorRef _session = session;

    public SharedLimit Limit { get; private set; } = limit;

    public LimitTurn Turn { get; private set; } = new(limit, session);

    /// <param name="held">Bytes that the connection has taken from its current budget.</param>
    public void MoveTo(SharedLimit other, long held)
    {
        Limit.Give(held);
        other.Take(held);
        Turn.End();
        (Limit, Turn) = (other, new LimitTurn(other, _session));
    }
}
