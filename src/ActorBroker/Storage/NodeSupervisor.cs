using Akka.Actor;
using Akka.Actor.Internal;

namespace ActorBroker.Storage;

/// <summary>Stops the node when a child fails. Akka's default is a restart, which leaves the child without the state that other actors
/// gave it, and their requests unanswered.</summary>
/// <param name="mayRestart">Children that rebuild their state themselves. They are restarted up to three times a minute.</param>
/// <param name="mayStop">Children whose end the parent handles and reports. The node continues without them.</param>
/// <param name="onFailure">Called for every failure.</param>
internal sealed class NodeSupervisor(
    Predicate<IActorRef>? mayRestart = null, Predicate<IActorRef>? mayStop = null, Action<Exception>? onFailure = null)
    : OneForOneStrategy(_ => Directive.Restart)
{
    private const int RestartsMax = 3;
    private const int WindowMilliseconds = 60_000;

    public override void ProcessFailure(
        IActorContext context, bool restart, IActorRef child, Exception cause, ChildRestartStats stats,
        IReadOnlyCollection<ChildRestartStats> children)
    {
        onFailure?.Invoke(cause);
        if (mayRestart?.Invoke(child) == true && stats.RequestRestartPermission(RestartsMax, WindowMilliseconds))
        {
            RestartChild(child, cause, suspendFirst: false);
            return;
        }

        if (mayStop?.Invoke(child) != true)
        {
            NodeFailure.Of(context.System).StopNode(child, cause);
        }

        context.Stop(child);
    }
}
