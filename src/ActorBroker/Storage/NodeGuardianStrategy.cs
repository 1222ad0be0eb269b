using Akka.Actor;
using Akka.Actor.Internal;

namespace ActorBroker.Storage;

/// <summary>Supervises the top-level actors of a node's system. An application's own actors there get Akka's default.</summary>
internal sealed class NodeGuardianStrategy : SupervisorStrategyConfigurator
{
    /// <summary>Installs this strategy.</summary>
    public const string Setting = "akka.actor.guardian-supervisor-strategy = \"ActorBroker.Storage.NodeGuardianStrategy, ActorBroker\"";

    /// <summary>The parent of the validators, which is top-level because any thread may start it. Its failure stops the node.</summary>
    public const string ValidationName = "schema-validation";

    /// <summary>The node's other top-level actors. They subscribe to what they need, so a restart is enough.</summary>
    private static readonly string[] Restartable = ["cluster", "peers", "witness", KafkaAddressLookup.Name];

    public override SupervisorStrategy Create() => new Strategy();

    private sealed class Strategy() : OneForOneStrategy(DefaultDecider)
    {
        private readonly NodeSupervisor _nodeSupervisor = new(mayRestart: child => Restartable.Contains(child.Path.Name));

        public override void ProcessFailure(
            IActorContext context, bool restart, IActorRef child, Exception cause, ChildRestartStats stats,
            IReadOnlyCollection<ChildRestartStats> children)
        {
            if (child.Path.Name is NodeFailure.RootName or ValidationName || Restartable.Contains(child.Path.Name))
            {
                _nodeSupervisor.ProcessFailure(context, restart, child, cause, stats, children);
            }
            else
            {
                base.ProcessFailure(context, restart, child, cause, stats, children);
            }
        }
    }
}
