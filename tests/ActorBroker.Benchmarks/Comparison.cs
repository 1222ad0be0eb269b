using System.Globalization;

namespace ActorBroker.Benchmarks;

/// <summary>Compares the rates of several ways to do one job. They take turns, because the machine's speed drifts.</summary>
/// <param name="WarmUps">The rounds before those that count.</param>
internal sealed record Comparison(int Rounds, int WarmUps)
{
    public const string Defaults = "defaults";

    /// <summary>The options that select what release 1.5.0 did by default.</summary>
    public const string OldDefaults = "old defaults";

    public static string? Option(string[] args, string name) => args.SkipWhile(each => each != name).ElementAtOrDefault(1);

    /// <summary>Applies the option <c>--rounds</c>.</summary>
    public Comparison With(string[] args) =>
        Option(args, "--rounds") is { } rounds ? this with { Rounds = Math.Max(1, int.Parse(rounds, CultureInfo.InvariantCulture)) } : this;

    /// <summary>Prints each way's median rate, and the ratios of the first way to the others, each taken within one round.</summary>
    /// <param name="ways">Each returns its records per second.</param>
    public async Task RunAsync(string job, params (string Name, Func<Task<double>> Measure)[] ways)
    {
        var rates = ways.ToDictionary(way => way.Name, _ => new List<double>());
        for (var round = -WarmUps; round < Rounds; round++)
        {
            foreach (var (name, measure) in round % 2 == 0 ? ways : Enumerable.Reverse(ways))
            {
                GC.Collect();    // no way pays for another's garbage
                var rate = await measure();
                if (round >= 0) rates[name].Add(rate);
            }
        }

        foreach (var (name, all) in rates)
        {
            Console.WriteLine($"{job}, {name}: median {Median(all):N0} records/s, from {all.Min():N0} to {all.Max():N0}");
        }

        foreach (var (name, _) in ways[1..])
        {
            List<double> ratios = [.. rates[ways[0].Name].Zip(rates[name], (first, other) => first / other)];
            Console.WriteLine($"{job}, ratio of {ways[0].Name} to {name}: median {Median(ratios):0.00}, "
                + $"from {ratios.Min():0.00} to {ratios.Max():0.00}");
        }
    }

    private static double Median(List<double> values) => values.Order().ElementAt(values.Count / 2);
}
