using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Connect.Capture;
using ActorBroker.Connect.Running;
using ActorBroker.Log;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect;

/// <summary>Tells infinite dates and timestamps from the first and last finite ones. The typed encodings write both alike, so JSON Pointers
/// (RFC 6901) accompany a record and locate the former.</summary>
internal static class Infinities
{
    /// <summary>A record has one such header for each pointer into its value. If all its extreme values are finite, it has an empty one,
    /// which tells it from a record of a release before 1.5.0.</summary>
    public const string Header = "actorbroker.infinite";

    private const string FirstDay = "0001-01-01", LastDay = "9999-12-31", Infinity = "infinity", MinusInfinity = "-infinity";
    private const string FirstTime = $"{FirstDay}T00:00:00", LastTime = $"{LastDay}T23:59:59.999999";

    /// <summary>Adds the headers for the values of a source's row.</summary>
    public static void Find(SourceTable table, string?[]? row, string rowPointer, ref List<RecordHeader>? headers)
    {
        for (var i = 0; i < row?.Length; i++)
        {
            var (column, type) = (table.Columns[i], table.Columns[i].Type);
            if (row[i] is not { } text || !MayHaveTimes(type.Data) || !MayBeExtreme(text)) continue;

            // The parsers give no sign of an infinity, so find the values that change when the word is replaced.
            var finite = text.Replace(MinusInfinity, Infinity, StringComparison.Ordinal)
                .Replace(Infinity, "2000-01-01", StringComparison.Ordinal);
            var pointer = rowPointer + JsonNulls.PointerTo(column.Field);
            (headers ??= []).AddRange(
                Differences(type.Data, type.ParseOrKeep(text, out _), type.ParseOrKeep(finite, out _), pointer).Select(HeaderOf));
        }
    }

    public static RecordHeader HeaderOf(string pointer) => new(Header, Encoding.UTF8.GetBytes(pointer));

    public static bool AreListedIn(IReadOnlyList<RecordHeader>? headers)
    {
        for (var i = 0; i < headers?.Count; i++)
        {
            if (headers[i].Key == Header) return true;
        }

        return false;
    }

    /// <summary>Makes the pointers follow their fields. That of a masked or omitted field is emptied, because it would reveal the value.
    /// </summary>
    public static RecordHeader[] Project(IReadOnlyList<RecordHeader> headers, FieldRules rules)
    {
        var rowDepth = RowChange.IsPlainRow(headers) ? 1 : 2;
        return [.. headers.Select(header => header.Key == Header ? HeaderOf(Follow(PointerOf(header).Split('/'))) : header)];

        string Follow(string[] steps)
        {
            if (steps.Length <= rowDepth || steps[rowDepth..].Select(JsonNulls.NameOf).Any(rules.Masked.Contains)) return "";
            var (name, next) = (JsonNulls.NameOf(steps[rowDepth]), rowDepth + 1);
            while (rules.Flattens && next < steps.Length && !steps[next].All(char.IsAsciiDigit) && !rules.Masked.Contains(name))
            {
                name += $"_{JsonNulls.NameOf(steps[next++])}";
            }

            return rules.Masked.Contains(name) || !rules.IsPicked(name) ? ""
                : string.Join('/', [.. steps[..rowDepth], JsonNulls.PointerTo(rules.Renamed(name))[1..], .. steps[next..]]);
        }
    }

    /// <summary>Writes the infinities that a record lists as text. Its key stays as the topic has it, because a tombstone lists none.
    /// </summary>
    public static RowChange RestoreListed(RowChange row)
    {
        var headers = row.Record.Headers;
        if (!AreListedIn(headers)) return row;
        if (row.IsEvent)
        {
            foreach (var header in headers.Where(each => each.Key == Header)) MakeInfinite(JsonNulls.Follow(row.Fields, PointerOf(header)));
            return row;
        }

        Restore(row.Fields, "after", headers, row.Types);
        if (row.Before is { } before) Restore(before, "before", headers, row.Types);
        return row;
    }

    public static bool IsInfinite(JsonNode? node) => node is JsonValue value && value.GetValueKind() == JsonValueKind.String
        && (value.TryGetValue(out JsonElement parsed)
            ? parsed.ValueEquals(Infinity) || parsed.ValueEquals(MinusInfinity)
            : (string?)value is Infinity or MinusInfinity);

    /// <summary>Writes the infinities of a record's row as PostgreSQL does.</summary>
    /// <param name="image">"before" or "after". A plain row is the latter.</param>
    /// <param name="types">As the record's schema declares them.</param>
    public static void Restore(
        JsonObject row, string image, IReadOnlyList<RecordHeader>? headers, IReadOnlyDictionary<string, DataType> types)
    {
        if (!AreListedIn(headers))
        {
            if (types.Count > 0 && headers?.Any(header => header.Key == ChangeColumns.Header) == true) RestoreUnlisted(row, types);
            return;
        }

        string[] pointers = [.. headers!.Where(header => header.Key == Header).Select(PointerOf)];
        foreach (var pointer in RowChange.IsPlainRow(headers) ? pointers : JsonNulls.Below(pointers, image))
        {
            MakeInfinite(JsonNulls.Follow(row, pointer));
        }
    }

    /// <summary>Before 1.5.0, the sources listed nothing, and the SQL sink took every extreme timestamp of a schema for infinite.</summary>
    public static void RestoreUnlisted(JsonObject row, IReadOnlyDictionary<string, DataType> types)
    {
        foreach (var (name, type) in types)
        {
            if ((type.Item ?? type).Kind is not (DataKind.Timestamp or DataKind.TimestampTz)) continue;
            if (row[name] is not JsonArray items) MakeInfinite(row[name]);
            else Array.ForEach([.. items], MakeInfinite);
        }
    }

    /// <returns>Null unless the value is the first or last date or timestamp.</returns>
    public static string? InfinityFor(JsonNode? value) => value?.GetValueKind() != JsonValueKind.String ? null : (string)value! switch
    {
        FirstDay or FirstTime or $"{FirstTime}Z" => MinusInfinity,
        LastDay or LastTime or $"{LastTime}Z" => Infinity,
        _ => null,
    };

    /// <summary>Whether a record's JSON can have an extreme date. Most have none, and need no closer look.</summary>
    public static bool MayBeExtreme(ReadOnlySpan<byte> json) => json.IndexOf("0001-01-01"u8) >= 0 || json.IndexOf("9999-12-31"u8) >= 0;

    private static bool MayBeExtreme(string text) => text.Contains(Infinity, StringComparison.Ordinal)
        || text.Contains(FirstDay, StringComparison.Ordinal) || text.Contains(LastDay, StringComparison.Ordinal);

    private static bool MayHaveTimes(DataType type) =>
        (type.Item ?? type).Kind is DataKind.Date or DataKind.Timestamp or DataKind.TimestampTz or DataKind.Array or DataKind.Row;

    private static string PointerOf(RecordHeader header) => Encoding.UTF8.GetString(header.Value ?? []);

    private static IEnumerable<string> Differences(DataType type, object? one, object? other, string pointer) => (one, other) switch
    {
        (object?[] parts, object?[] others) => parts.Take(others.Length).SelectMany((part, at) => type.Item is { } item
            ? Differences(item, part, others[at], $"{pointer}/{at}")
            : Differences(type.Fields[at].Type, part, others[at], pointer + JsonNulls.PointerTo(type.Fields[at].Name))),
        (DateTime or DateOnly, _) when !one.Equals(other) => [pointer],
        _ => [],
    };

    private static void MakeInfinite(JsonNode? value)
    {
        if (InfinityFor(value) is { } infinity) value!.ReplaceWith(JsonValue.Create(infinity));
    }
}
