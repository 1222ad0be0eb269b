namespace ActorBroker;

/// <summary>An actor system that serves a part of a program, and begins and ends with that part.</summary>
internal static class SmallSystem
{
    /// <summary>HOCON. It has no threads for Akka's own actors, does not speak of a start that is slow on a busy machine, and does not end the process, or wait for its end.</summary>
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
