namespace ActorBroker.Benchmarks.Core;

/// <summary>The range that a result must be in.</summary>
internal sealed record Goal(string Text, double Min, double Max)
{
    public static Goal AtLeast(double min) => new(FormattableString.Invariant($"at least {min}"), min, double.PositiveInfinity);

    public static Goal AtMost(double max) => new(FormattableString.Invariant($"at most {max}"), 0, max);

    /// <param name="value">Not a number if every run has failed.</param>
    public string Verdict(double value) => double.IsNaN(value) ? "not measured" : value >= Min && value <= Max ? "reached" : "missed";
}
