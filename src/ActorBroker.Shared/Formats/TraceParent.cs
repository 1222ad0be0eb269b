using System.Diagnostics;
using System.Text;

namespace ActorBroker;

/// <summary>The header of a record that says which trace it belongs to (W3C Trace Context): <c>00-TRACE-SPAN-FLAGS</c>.</summary>
internal static class TraceParent
{
    public const string Name = "traceparent";

    /// <summary>The length of version 0. Later versions may append fields.</summary>
    private const int Bytes = 55;

    public static ReadOnlySpan<byte> NameUtf8 => "traceparent"u8;

    /// <returns>False if the header is invalid or the trace is not sampled. An unsampled trace costs no allocation.</returns>
    public static bool TryReadSampled(ReadOnlySpan<byte> value, out ActivityContext context)
    {
        context = default;
        return value.Length >= Bytes && "13579bdf"u8.Contains(value[Bytes - 1])
            && ActivityContext.TryParse(Encoding.ASCII.GetString(value[..Bytes]), null, isRemote: true, out context);
    }
}
