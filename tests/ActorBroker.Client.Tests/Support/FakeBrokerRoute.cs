using ActorBroker.Client.Wire;
using Akka.Actor;

namespace ActorBroker.Client.Tests.Support;

/// <summary>Replaces <see cref="BrokerRoute"/>: delivers the messages for <see cref="FakeResponses.NodeAddress"/> to a local actor. A
/// broker is reachable while its actor exists.</summary>
internal sealed class FakeBrokerRoute(ActorSystem system, string address) : IBrokerRoute
{
    private readonly IActorRefProvider _provider = ((ExtendedActorSystem)system).Provider;

    private ActorPath Sessions => _provider.RootPath / "user" / (address == FakeResponses.NodeAddress ? "broker" : "absent") / "sessions";

    public void Tell(object message, IActorRef sender) => system.ActorSelection(Sessions).Tell(message, sender);

    public Task<ISessionMessage> ConnectAsync() =>
        Task.FromResult<ISessionMessage>(_provider.ResolveActorRef(Sessions) is EmptyLocalActorRef
            ? new BrokerUnreachable(address, "unreachable", IsPermanent: false)
            : new BrokerConnected(SendAsync, new TaskCompletionSource().Task));

    /// <summary>Unlike <c>Ask</c>, continues on the thread that replies, which tests on manual time need.</summary>
    private Task<ISessionMessage> SendAsync(ISessionRequest request)
    {
        var reply = new TaskCompletionSource<ISessionMessage>();
        Tell(request, new FutureActorRef<ISessionMessage>(reply, _provider.TempPath(), _provider));
        return reply.Task;
    }
}
