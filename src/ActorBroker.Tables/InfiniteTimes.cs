using System.Globalization;
using System.Text;
using System.Text.Json;
using ActorBroker.Connect;
using ActorBroker.Log;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Tables;

/// <summary>Puts the text <c>infinity</c> or <c>-infinity</c> into decoded values, where decoding has given the last or first date for it.
/// Iceberg has no infinite dates, so these values must not reach a column as dates.</summary>
internal static class InfiniteTimes
{
    public static bool Is(DataType type, object value) => type.HasDate() && value is "infinity" or "-infinity";

    /// <summary>For a record with a schema, whose headers locate its <see cref="Infinities"/>.</summary>
    public static void Restore(TypedValue value, IReadOnlyList<RecordHeader> headers)
    {
        for (var i = 0; i < headers.Count; i++)
        {
            if (headers[i] is not { Key: Infinities.Header, Value: [(byte)'/', .. var pointer] }) continue;
            Restore(value.Type, value.Value, Encoding.UTF8.GetString(pointer).Split('/'));
        }
    }

    /// <summary>For a value that was parsed from this JSON.</summary>
    public static object? Restore(DataType type, object? value, JsonElement json)
    {
        if (value is not object?[] parts) return value is DateTime && Is(type, json.GetString()!) ? json.GetString() : value;
        for (var i = 0; i < parts.Length; i++)
        {
            if (type.Item is { } item) parts[i] = Restore(item, parts[i], json[i]);
            else if (json.TryGetProperty(type.Fields[i].Name, out var member)) parts[i] = Restore(type.Fields[i].Type, parts[i], member);
        }

        return parts;
    }

    private static void Restore(DataType type, object? value, ReadOnlySpan<string> steps)
    {
        if (value is not object?[] parts) return;
        var at = type.Item is null ? type.IndexOf(JsonNulls.NameOf(steps[0]))
            : int.TryParse(steps[0], CultureInfo.InvariantCulture, out var index) ? index : -1;
        if (at < 0 || at >= parts.Length) return;
        if (steps.Length > 1) Restore(type.Item ?? type.Fields[at].Type, parts[at], steps[1..]);
        else if (parts[at] is DateTime { Year: 1 } or DateOnly { Year: 1 }) parts[at] = "-infinity";
        else if (parts[at] is DateTime { Year: 9999 } or DateOnly { Year: 9999 }) parts[at] = "infinity";
    }
}
