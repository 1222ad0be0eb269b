namespace ActorBroker.Clients.Acceptance;

/// <summary>Tests that measure the threads, memory or rates of the test process, which tests beside them would change.</summary>
[CollectionDefinition(nameof(RunsAlone), DisableParallelization = true)]
public sealed class RunsAlone;
