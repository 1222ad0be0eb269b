using System.Diagnostics.Metrics;
using System.Text;

namespace ActorBroker.Node;

/// <summary>An instrument as Prometheus names it: <c>dotnet.process.cpu.time</c> in <c>s</c> becomes
/// <c>dotnet_process_cpu_time_seconds_total</c>.</summary>
/// <remarks>The rules are OpenTelemetry's, "Prometheus and OpenMetrics Compatibility".</remarks>
/// <param name="Type">counter, gauge or histogram.</param>
internal sealed record MetricName(string Text, string Type, string Help)
{
    public static MetricName Of(Instrument instrument)
    {
        var kind = instrument.GetType().Name;
        var type = kind.StartsWith("Histogram", StringComparison.Ordinal) ? "histogram"
            : kind.StartsWith("Counter", StringComparison.Ordinal) || kind.StartsWith("ObservableCounter", StringComparison.Ordinal)
            ? "counter"
            : "gauge";
        var text = new StringBuilder(Plain(instrument.Name));
        if (UnitOf(instrument.Unit) is { } unit && !instrument.Name.EndsWith(unit, StringComparison.Ordinal))
        {
            text.Append('_').Append(unit);
        }

        return new MetricName(text.Append(type == "counter" ? "_total" : "").ToString(), type, instrument.Description ?? "");
    }

    /// <summary>With letters, digits and underscores only.</summary>
    public static string Plain(string name) => string.Concat(name.Select(c => char.IsAsciiLetterOrDigit(c) ? c : '_'));

    /// <summary>Returns null for a unit that adds no suffix, such as a count in braces.</summary>
    private static string? UnitOf(string? unit) => unit switch
    {
        null or "" or "1" => null,
        "s" => "seconds",
        "ms" => "milliseconds",
        "By" => "bytes",
        _ when unit[0] == '{' => null,
        _ => Plain(unit),
    };
}
