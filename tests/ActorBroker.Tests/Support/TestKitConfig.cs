namespace ActorBroker.Tests.Support;

internal static class TestKitConfig
{
    /// <summary>No logging, and timeouts that outlast a stall of the machine. Akka's defaults are 3 and 5 seconds.</summary>
    public const string RealTime = """
        akka { loglevel = OFF, logger-startup-timeout = 30s }
        akka.test { single-expect-default = 30s, default-timeout = 30s, startup-timeout = 30s }
        """;

    /// <summary>The same with timers that fire only when the test advances the scheduler.</summary>
    public const string VirtualTime = RealTime + "\nakka.scheduler.implementation = \"Akka.TestKit.TestScheduler, Akka.TestKit\"";
}
