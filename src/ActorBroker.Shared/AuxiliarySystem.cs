namespace ActorBroker;

/// <summary>Settings for an auxiliary actor system that lives as long as one component of a program.</summary>
internal static class AuxiliarySystem
{
    /// <summary>HOCON: no dedicated threads for Akka's internal actors, tolerance for a slow logger start, and no process shutdown
    /// hooks.</summary>
    public const string Settings = """
        akka {
          log-dead-letters = off
          log-dead-letters-during-shutdown = off
          logger-startup-timeout = 1m
          actor.internal-dispatcher.executor = default-executor
          coordinated-shutdown { run-by-actor-system-terminate = off, terminate-actor-system = off, run-by-clr-shutdown-hook = off }
        }
        """;
}
