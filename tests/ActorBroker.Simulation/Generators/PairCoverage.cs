using System.Text.RegularExpressions;
using ActorBroker.Simulation.Scripts;

namespace ActorBroker.Simulation.Generators;

/// <summary>Counts which of the swarm's features and faults have met in a run.</summary>
internal sealed partial class PairCoverage
{
    /// <summary>So many scripts contain everything that the swarm can do. Generating them takes a moment.</summary>
    private const int SeedsForAllFeatures = 2000;

    private readonly HashSet<(string, string)> _met = [];

    /// <param name="taken">The steps that the run has reached.</param>
    public void Add(IEnumerable<Step> taken) => _met.UnionWith(PairsOf(taken));

    public override string ToString()
    {
        var all = PairsOf(Enumerable.Range(1, SeedsForAllFeatures).SelectMany(seed => SwarmGenerator.Generate(seed).Steps));
        var missing = all.FindAll(pair => !_met.Contains(pair));
        return $"{missing.Count} of {all.Count} pairs of features and faults never met" + string.Concat(
            missing.GroupBy(pair => pair.One, pair => pair.Other, (one, others) => $"\n  {one}: {string.Join(", ", others)}"));
    }

    private static List<(string One, string Other)> PairsOf(IEnumerable<Step> steps)
    {
        string[] features = [.. steps.SelectMany(FeaturesOf).Distinct().Order(StringComparer.Ordinal)];
        return [.. features.SelectMany((one, at) => features.Skip(at + 1).Select(other => (one, other)))];
    }

    private static IEnumerable<string> FeaturesOf(Step step) => step.Verb switch
    {
        "cluster" or "write" => step.Options,
        "topic" => TopicChoices.Settings.Values.SelectMany(choices => choices.Skip(1)).Select(choice => choice.Split(' ')[0])
            .Append("reads=all").Intersect(step.Options),
        "alter" => [step.Verb],
        "wait" or "start" or "heal" or "snapshot" => [],
        _ => [NodeOrTopic().Replace($"{step}", "")],
    };

    [GeneratedRegex(@" (timeout=)?([\d,]+|[abc*])(?= |$)|/[abc]-0")]
    private static partial Regex NodeOrTopic();
}
