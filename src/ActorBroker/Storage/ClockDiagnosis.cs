using System.Globalization;
using ActorBroker.Observability;

namespace ActorBroker.Storage;

/// <summary>Says what is wrong with a node's clock, for its log, its metrics, its health check and <c>doctor</c>. Pure.</summary>
internal static class ClockDiagnosis
{
    /// <summary>A starting node has this long to reach a majority before that counts as a problem.</summary>
    private const long UnconfirmedMaxMs = TimeSpan.MillisecondsPerMinute;

    /// <summary>A stop of up to a long weekend is ordinary. It is shorter than the default retention, so a start with a clock that would
    /// expire all records is still a problem.</summary>
    private const long OrdinaryStopMaxMs = 4 * TimeSpan.MillisecondsPerDay;

    /// <param name="unconfirmedMs">How long the mode has been <see cref="ClockMode.Unconfirmed"/>.</param>
    public static ClockReadings Of(ClockState state, MachineTime time, int node, long unconfirmedMs)
    {
        if (state.Mode == ClockMode.Unconfirmed && unconfirmedMs < UnconfirmedMaxMs)
        {
            return ClockReadings.None;
        }

        var read = state.Read(time);
        var skew = state.Mode == ClockMode.Unconfirmed ? 0 : time.Offset - state.Estimate!.Value;
        var (lag, limit) = (read.NowMs - read.DeletionMs, (long)state.Settings.SkewMax.TotalMilliseconds);
        var advice = IsOrdinaryStop(state, time, skew) ? OfStop(state, node, skew) : null;
        var problem = state.Mode switch
        {
            ClockMode.Unconfirmed when lag > limit =>
                $"node {node} cannot compare its clock with a majority of the nodes, and delays deletions by age until it can",
            ClockMode.Alone when state.Jump.ByMs != 0 && advice is null => OfJump(state, node, skew),
            ClockMode.Majority when Math.Abs(skew) > limit =>
                $"the clock of node {node} is {Text(skew)} {(skew > 0 ? "ahead of" : "behind")} the cluster's time, and the limit is "
                + $"{Text(limit)} (broker.clock.skew-max); the node uses the cluster's time",
            ClockMode.Majority when lag > limit =>
                $"node {node} finds no majority of clocks that agree, and delays deletions by {Text(lag)}",
            _ => null,
        };
        return new ClockReadings(TimeSpan.FromMilliseconds(skew), TimeSpan.FromMilliseconds(lag), problem) { Advice = advice };
    }

    private static bool IsOrdinaryStop(ClockState state, MachineTime time, long skew) =>
        state is { Mode: ClockMode.Alone, StartOffset: { } atStart }
        && Math.Abs(time.Offset - atStart) <= ClockState.StepMaxMs
        && skew is > 0 and <= OrdinaryStopMaxMs;

    private static string OfStop(ClockState state, int node, long skew) =>
        $"node {node} was stopped for {Text(skew)}; what expired meanwhile is kept for another {DelayLeft(state)} "
        + "(broker.clock.jump-delay)";

    private static string DelayLeft(ClockState state) => Text((long)state.Settings.JumpDelay.TotalMilliseconds - state.Jump.WaitedMs);

    private static string OfJump(ClockState state, int node, long skew)
    {
        var left = DelayLeft(state);
        return skew > 0
            ? $"the clock of node {node} jumped {Text(skew)} forward, or the node was stopped or suspended for that long; "
                + $"deletions by age ignore that for another {left} (broker.clock.jump-delay)"
            : $"the clock of node {node} jumped {Text(skew)} back; timestamps ignore that for another {left} (broker.clock.jump-delay)";
    }

    private static string Text(long ms)
    {
        var (unit, name) = Math.Abs(ms) switch
        {
            >= 2 * TimeSpan.MillisecondsPerDay => (TimeSpan.MillisecondsPerDay, "days"),
            >= 2 * TimeSpan.MillisecondsPerHour => (TimeSpan.MillisecondsPerHour, "h"),
            >= 2 * TimeSpan.MillisecondsPerMinute => (TimeSpan.MillisecondsPerMinute, "min"),
            _ => (TimeSpan.MillisecondsPerSecond, "s"),
        };
        return string.Create(CultureInfo.InvariantCulture, $"{Math.Abs((double)ms) / unit:0.#} {name}");
    }
}
