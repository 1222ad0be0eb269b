using System.Globalization;

namespace ActorBroker.Benchmarks.Core;

/// <summary>Measurements by row, server and set of processes.</summary>
internal sealed class Metrics
{
    private readonly List<(string Row, string Server, int Set, double Value)> _values = [];
    private readonly List<(string What, Goal Goal, double Value)> _results = [];

    /// <summary>The set that is being measured, from 0.</summary>
    public int Set { get; set; }

    /// <summary>The median in the current set; not a number if every run has failed.</summary>
    public double this[string row, string server] => MedianOf(row, server, Set);

    public void Add(string row, string server, double value) => _values.Add((row, server, Set, value));

    /// <summary>Adds the current set's result for a goal.</summary>
    public void Judge(string what, double value, Goal goal) => _results.Add((what, goal, value));

    /// <summary>Prints the measurements and the goals. A cell has the median of the sets, and each set's own in parentheses.</summary>
    public void Print(string title)
    {
        string[] servers = [.. _values.Select(each => each.Server).Distinct()];
        Console.WriteLine($"\n| {title} | {string.Join(" | ", servers)} |\n| --- |{string.Concat(servers.Select(_ => " --- |"))}");
        foreach (var row in _values.Select(each => each.Row).Distinct())
        {
            Console.WriteLine($"| {row} | {string.Join(" | ", servers.Select(server => Cell(row, server)))} |");
        }

        if (_results.Count > 0) Console.WriteLine($"\n| {title}: goals | measured | goal | result |\n| --- | --- | --- | --- |");
        foreach (var same in _results.GroupBy(each => (each.What, each.Goal), each => each.Value))
        {
            var (what, goal) = same.Key;
            Console.WriteLine($"| {what} | {Cell([.. same])} | {goal.Text} | {goal.Verdict(Median(same))} |");
        }
    }

    private static double Median(IEnumerable<double> values) => values.Where(double.IsFinite).Order().ToArray() is [_, ..] sorted
        ? (sorted[(sorted.Length - 1) / 2] + sorted[sorted.Length / 2]) / 2
        : double.NaN;

    private static string Text(double value) => value.ToString(value < 100 ? "G3" : "N0", CultureInfo.InvariantCulture);

    private static string Cell(double[] sets) =>
        sets.Any(double.IsFinite) ? $"{Text(Median(sets))} ({string.Join("; ", sets.Select(Text))})" : "";

    private double MedianOf(string row, string server, int set) =>
        Median(_values.Where(each => (each.Row, each.Server, each.Set) == (row, server, set)).Select(each => each.Value));

    private string Cell(string row, string server) => Cell([.. Enumerable.Range(0, Set).Select(set => MedianOf(row, server, set))]);
}
