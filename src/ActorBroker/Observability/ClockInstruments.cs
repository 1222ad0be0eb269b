using System.Diagnostics.Metrics;

namespace ActorBroker.Observability;

/// <param name="Skew">How far the machine's clock is ahead of the time that the node trusts.</param>
/// <param name="DeletionLag">How much later than configured the node deletes data by age, because it does not trust its clock.</param>
/// <param name="Problem">A description of the clock problem that includes the node's ID; null if there is no problem.</param>
internal sealed record ClockReadings(TimeSpan Skew, TimeSpan DeletionLag, string? Problem)
{
    public static readonly ClockReadings None = new(TimeSpan.Zero, TimeSpan.Zero, null);

    /// <summary>Explains a <see cref="DeletionLag"/> that needs no action, and includes the node's ID; null if there is none.</summary>
    public string? Advice { get; init; }
}

/// <summary>The metrics of a node's clock.</summary>
internal static class ClockInstruments
{
    public static void Register(Meter meter, INodeMetricsSource node)
    {
        Gauge("skew", "s", "How far this machine's clock is ahead of the cluster's time; negative if it is behind.",
            clock => clock.Skew.TotalSeconds);
        Gauge("deletion_lag", "s", "How much later than configured this node deletes by age, because its clock is not trusted.",
            clock => clock.DeletionLag.TotalSeconds);
        Gauge("suspect", "{clock}", "1 while this node's clock is skewed, has jumped or cannot be confirmed, else 0.",
            clock => clock.Problem is null ? 0 : 1);

        void Gauge(string name, string unit, string description, Func<ClockReadings, double> value) =>
            meter.CreateObservableGauge($"actorbroker.clock.{name}", () => value(node.Clock), unit, description);
    }
}
