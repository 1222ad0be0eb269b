namespace ActorBroker.Simulation.Scripts;

/// <summary>The steps of one simulation run. The first starts the cluster, and a check follows the last.</summary>
/// <remarks>Any other step can be left out: one whose topic or snapshot is missing does nothing. That makes scripts shrinkable.</remarks>
/// <param name="Seed">Decides the delays and the scheduling.</param>
internal sealed record Script(string Name, int Seed, IReadOnlyList<Step> Steps)
{
    /// <param name="lines">Each has one step, or several with semicolons between them.</param>
    public static Script Of(string name, int seed, IEnumerable<string> lines) => new(name, seed,
    [
        .. lines.SelectMany(line => line.Split(';', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
            .Select(text => new Step(text)),
    ]);

    public Script Without(IEnumerable<Step> steps) => this with { Steps = [.. Steps.Except(steps)] };

    public override string ToString() => $"== {Name}\nseed: {Seed}\n{string.Join('\n', Steps)}";
}
