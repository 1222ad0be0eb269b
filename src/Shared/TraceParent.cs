using System.Diagnostics;
using System.Text;

namespace ActorBroker;

/// <summary>The header of a record that says which trace it belongs to (W3C Trace Context): <c>00-TRACE-SPAN-FLAGS</c>.</summary>
internal static class TraceParent
{
    public const string Name = "traceparent";

    /// <summary>Of version 0. Later ones may add to it.</summary>
    private const int Bytes = 55;

    public static ReadOnlySpan<byte> NameUtf8 => "traceparent"u8;

    /// <returns>False: it is none, or its producer does not record the trace; the latter costs no allocation.</returns>
    public static bool TryReadSampled(ReadOnlySpan<byte> value, out ActivityContext context)
    {
        context = default;
        return value.Length >= Bytes && "13579bdf"u8.Contains(value[Bytes - 1]) && ActivityContext.TryParse(Encoding.ASCII.GetString(value[..Bytes]), null, isRemote: true, out context);
    }
}
