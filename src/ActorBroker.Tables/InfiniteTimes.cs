using System.Globalization;
using System.Runtime.InteropServices;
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
    private static readonly JsonDocumentOptions Options = new() { MaxDepth = 256 };

    public static bool Is(DataType type, object value) => type.HasDate() && value is "infinity" or "-infinity";

    /// <summary>For a record with a schema, whose headers locate its <see cref="Infinities"/>.</summary>
    public static void Restore(TypedValue value, IReadOnlyList<RecordHeader> headers)
    {
        if (!Infinities.AreListedIn(headers)) return;
        foreach (var steps in PointersIn(headers)) Restore(value.Type, value.Value, steps);
    }

    /// <summary>The same for JSON, whose other bytes stay as they are.</summary>
    /// <exception cref="FormatException">The record lists infinities, but is not JSON.</exception>
    public static byte[] Restore(byte[] json, IReadOnlyList<RecordHeader> headers)
    {
        try
        {
            return Infinities.AreListedIn(headers) ? PointersIn(headers).Aggregate(json, Replace) : json;
        }
        catch (Exception cause) when (cause is JsonException or InvalidOperationException)
        {
            throw new FormatException($"the value is not valid JSON: {cause.Message}", cause);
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

    private static IEnumerable<string[]> PointersIn(IReadOnlyList<RecordHeader> headers) => headers
        .Where(header => header is { Key: Infinities.Header, Value: [(byte)'/', ..] })
        .Select(header => Array.ConvertAll(Encoding.UTF8.GetString(header.Value!).Split('/')[1..], JsonNulls.NameOf));

    private static int IndexOf(string step) => int.TryParse(step, NumberStyles.None, CultureInfo.InvariantCulture, out var at) ? at : -1;

    private static byte[] Replace(byte[] json, string[] steps)
    {
        using var document = JsonDocument.Parse(json, Options);
        var found = steps.Aggregate(document.RootElement, (parent, step) => parent.ValueKind switch
        {
            JsonValueKind.Object when parent.TryGetProperty(step, out var member) => member,
            JsonValueKind.Array when (uint)IndexOf(step) < parent.GetArrayLength() => parent[IndexOf(step)],
            _ => default,
        });
        if (found.ValueKind != JsonValueKind.String || Infinities.InfinityFor(found.GetString()) is not { } infinity) return json;
        var written = JsonMarshal.GetRawUtf8Value(found);
        Check.That(json.AsSpan().Overlaps(written, out var at));
        return [.. json.AsSpan(0, at), .. Encoding.UTF8.GetBytes($"\"{infinity}\""), .. json.AsSpan(at + written.Length)];
    }

    private static void Restore(DataType type, object? value, ReadOnlySpan<string> steps)
    {
        var at = type.Item is null ? type.IndexOf(steps[0]) : IndexOf(steps[0]);
        if (value is not object?[] parts || at < 0 || at >= parts.Length) return;
        if (steps.Length > 1) Restore(type.Item ?? type.Fields[at].Type, parts[at], steps[1..]);
        else if (parts[at] is DateTime { Year: 1 } or DateOnly { Year: 1 }) parts[at] = "-infinity";
        else if (parts[at] is DateTime { Year: 9999 } or DateOnly { Year: 9999 }) parts[at] = "infinity";
    }
}
