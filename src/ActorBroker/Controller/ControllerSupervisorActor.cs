using ActorBroker.Replication;
using ActorBroker.Storage;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Controller;

/// <summary>Holds the path that other nodes address through Akka.Remote, so that ticket requests reach the transport whatever happens to
/// the <see cref="ControllerActor"/>. Replaces a failed one with a <see cref="StoppedControllerActor"/>.</summary>
internal sealed class ControllerSupervisorActor : ReceiveActor
{
    private const string Dispatcher = "broker.control-dispatcher";

    /// <summary>One request may create as many topics as a cluster holds by default.</summary>
    private const int QueuedCommandsMax = 100_000;

    private readonly ILoggingAdapter _log = Context.GetLogger();

    /// <summary>The commands in the controller's mailbox, which Akka discards if the controller stops.</summary>
    private readonly Queue<Envelope> _queued = [];
    private IActorRef _controller;
    private string _failure = "see the log above";

    public ControllerSupervisorActor(ControllerSettings settings, LocalNode node)
    {
        var props = Akka.Actor.Props.Create(() => new ControllerActor(settings, node));
        _controller = Context.Watch(Context.ActorOf(props.WithDispatcher(Dispatcher), "metadata"));

        Receive<AskPeerTicket>(node.Transport.Forward);
        Receive<PeerTicket>(node.Transport.Forward);
        Receive<ControllerFailed>(failed => _failure = failed.Reason);
        Receive<Terminated>(
            _ => node.Published.Substitute is not null, ended => NodeFailure.Of(Context.System).StopNode(ended.ActorRef, cause: null));
        Receive<Terminated>(_ => Replace(settings, node, $"the node's metadata cannot be read or written: {_failure}"));
        Receive<CommandTaken>(taken => { _queued.TryDequeue(out _); });
        Receive<IControllerCommand>(command => Submit(command, command));
        Receive<RetriedCommand>(retried => Submit(retried, retried.Command));
        ReceiveAny(message => _controller.Forward(message));

        void Submit(object message, IControllerCommand command)
        {
            if (_queued.Count >= QueuedCommandsMax)
            {
                var reason = $"The controller has {QueuedCommandsMax} commands queued, which is its limit; try again.";
                Sender.Tell(new ControllerRefused(command.Id, ControllerError.NotAvailable, reason));
                return;
            }

            if (node.Published.Substitute is null)
            {
                _queued.Enqueue(new Envelope(message, Sender));
            }

            _controller.Forward(message);
        }
    }

    public static Props Props(ControllerSettings settings, LocalNode node) =>
        Akka.Actor.Props.Create(() => new ControllerSupervisorActor(settings, node)).WithDispatcher(Dispatcher);

    protected override SupervisorStrategy SupervisorStrategy() => NodeSupervision.Strategy(_log, cause => _failure = cause.Message);

    private void Replace(ControllerSettings settings, LocalNode node, string reason)
    {
        _controller = Context.ActorOf(Akka.Actor.Props.Create(() => new StoppedControllerActor(settings, node, reason)), "stopped");
        node.Published.Substitute = Context.Watch(_controller);
        node.Broker.Tell(new ControllerStopped(reason));
        while (_queued.TryDequeue(out var command))
        {
            _controller.Tell(command.Message, command.Sender);
        }
    }
}
