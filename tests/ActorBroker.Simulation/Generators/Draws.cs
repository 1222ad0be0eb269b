using System.IO.Hashing;

namespace ActorBroker.Simulation.Generators;

/// <summary>The generators' random choices.</summary>
internal static class Draws
{
    /// <summary>Hashes the seed, because the sequences of consecutive seeds are correlated.</summary>
    public static Random From(int seed) => new((int)XxHash32.HashToUInt32([], seed));

    public static T OneOf<T>(this Random random, params IReadOnlyList<T> choices) => choices[random.Next(choices.Count)];

    public static bool OneIn(this Random random, int cases) => random.Next(cases) == 0;

    public static T[] Shuffled<T>(this Random random, IEnumerable<T> items) => [.. items.OrderBy(_ => random.Next())];
}
