using ActorBroker.Log;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Storage;

/// <summary>How a node's main actors are supervised.</summary>
internal static class NodeSupervision
{
    /// <summary>A disk error or a failed start stops the actor. Other failures restart it, up to three times a minute.</summary>
    public static SupervisorStrategy Strategy(ILoggingAdapter log, Action<Exception>? onFailure = null) =>
        new OneForOneStrategy(3, TimeSpan.FromMinutes(1), cause =>
        {
            log.Error(cause, "A part of the node failed: {0}", cause.Message);
            onFailure?.Invoke(cause);
            return cause is LogIOException or ActorInitializationException ? Directive.Stop : Directive.Restart;
        });
}
