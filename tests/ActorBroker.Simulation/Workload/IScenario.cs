namespace ActorBroker.Simulation.Workload;

/// <summary>One simulation run, with its checker. Its text is the run's result in one line.</summary>
internal interface IScenario
{
    IReadOnlyList<string> Problems { get; }

    /// <param name="timeout">The wall-clock timeout.</param>
    void Run(TimeSpan timeout);
}
