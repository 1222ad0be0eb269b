using Akka.Actor;

namespace ActorBroker.Samples.Carts;

/// <summary>Starts a cart at its first command. To run several instances of the application, or to passivate idle carts, replace this
/// actor with a shard region of Akka.Cluster.Sharding.</summary>
public sealed class CartsActor : ReceiveActor
{
    public CartsActor() => Receive<ICartCommand>(command =>
    {
        var name = $"cart-{Uri.EscapeDataString(command.CartId)}";
        Context.Child(name).GetOrElse(() => Context.ActorOf(Props.Create<CartActor>(command.CartId), name)).Forward(command);
    });
}
