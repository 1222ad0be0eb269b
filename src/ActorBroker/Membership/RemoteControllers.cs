using Akka.Actor;

namespace ActorBroker.Membership;

/// <summary>Caches the Akka.Remote references through which nodes register and exchange tickets, before they have a peer link.</summary>
internal sealed class RemoteControllers(ActorSystem system)
{
    /// <summary>Part of the wire protocol: every release sends to <c>/user/broker/controller</c>.</summary>
    public const string ActorName = "controller";

    private readonly Dictionary<Address, IActorRef> _controllers = [];

    public IActorRef At(Address address)
    {
        if (!_controllers.TryGetValue(address, out var controller))
        {
            var path = new RootActorPath(address) / "user" / "broker" / ActorName;
            _controllers[address] = controller = ((ExtendedActorSystem)system).Provider.ResolveActorRef(path);
        }

        return controller;
    }

    public void KeepOnly(IEnumerable<Address> members)
    {
        foreach (var gone in _controllers.Keys.Except(members).ToArray())
        {
            _controllers.Remove(gone);
        }
    }
}
