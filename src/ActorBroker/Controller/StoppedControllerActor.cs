using Akka.Actor;

namespace ActorBroker.Controller;

/// <summary>Stands in for a controller that has stopped: refuses every command with the reason.</summary>
internal sealed class StoppedControllerActor : ReceiveActor
{
    public StoppedControllerActor(string reason)
    {
        Receive<IControllerCommand>(Refuse);
        Receive<RetriedCommand>(retried => Refuse(retried.Command));

        void Refuse(IControllerCommand command) => Sender.Tell(new ControllerRefused(command.Id, ControllerError.StorageFailed, reason));
    }
}
