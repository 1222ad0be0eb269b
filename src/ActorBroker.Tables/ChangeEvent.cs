using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Connect;
using ActorBroker.Registry;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Tables;

/// <summary>A record as an operation on a current-state table, which has one row for each key. It is like <see cref="RowChange"/>, but does
/// not convert the row to JSON.</summary>
/// <param name="IsEnvelope">The value has the form of a Debezium change event, with <c>op</c>, <c>source</c> and <c>after</c>.</param>
/// <param name="Typed">The row if it has a schema; otherwise the row is in <paramref name="Json"/>.</param>
internal readonly record struct ChangeEvent(RowAction Action, bool IsEnvelope, TypedValue? Typed, byte[]? Json)
{
    private static readonly HashSet<string> EnvelopeFields =
        ["before", "after", "op", "source", "before_has", "transaction", "ts_ms", "ts_us", "ts_ns"];

    /// <summary>What is wrong with a malformed change event.</summary>
    public string? Problem { get; private init; }

    /// <param name="hasChangeEvents">Whether the topic is known to have change events, so that their fields need not prove it.</param>
    public static ChangeEvent Of(TypedValue? typed, byte[]? json, bool isPlainRow, bool hasChangeEvents)
    {
        if (typed is null && json is null) return new(RowAction.Delete, false, null, null);
        var envelope = isPlainRow ? null : typed is { } value ? OfEnvelope(value, hasChangeEvents) : OfEnvelope(json!, hasChangeEvents);
        return envelope ?? new(RowAction.Upsert, false, typed, json);
    }

    /// <summary>The fields that keep their stored value, because the database did not send them again.</summary>
    public string[] Unchanged()
    {
        var json = Typed is var (type, value) && MayLackValues(type, value) ? RowJson.ToBytes(type, value) : Json;
        if (json is null || !MayLackValues(json) || JsonText.ObjectOf(json, out _) is not JsonObject row) return [];
        return [.. RowChange.TakeUnchanged(row), .. row.Where(field => UnavailableValue.Is(field.Value)).Select(field => field.Key)];
    }

    private static bool MayLackValues(ReadOnlySpan<byte> json) => json.IndexOf("\"_unchanged\""u8) >= 0 || UnavailableValue.MayBeIn(json);

    private static bool MayLackValues(DataType type, object? value) => type.Kind == DataKind.Row && value is object?[] fields
        && (Array.Exists(fields, UnavailableValue.MayBe)
            || (type.IndexOf(RowChange.UnchangedField) is >= 0 and var at && fields[at] is object?[] { Length: > 0 }));

    /// <summary>An application's event may have op, source and after too. An event whose source names no connector or log position
    /// therefore counts as a change event only if it has no fields beyond Debezium's envelope, because such fields would be lost.</summary>
    private static bool HasOnlyEnvelopeFields(string op, IEnumerable<string> fields, string[] source) =>
        op is "c" or "u" or "r" or "d" or "t" && (source is [] || source.Contains("table")) && fields.All(EnvelopeFields.Contains);

    private static ChangeEvent? OfEnvelope(TypedValue value, bool hasChangeEvents)
    {
        var (op, source, after) = (value.Type.IndexOf("op"), value.Type.IndexOf("source"), value.Type.IndexOf("after"));
        if (op < 0 || source < 0 || after < 0 || value.Value is not object?[] fields || fields[source] is not object?[]) return null;
        var origin = value.Type.Fields[source].Type;
        return fields[op] is string code && (hasChangeEvents || origin.IndexOf("connector") >= 0 || origin.IndexOf("lsn") >= 0
            || HasOnlyEnvelopeFields(code, value.Type.Fields.Select(each => each.Name), [.. origin.Fields.Select(each => each.Name)]))
            ? OfEnvelope(code, fields[after] is object?[] row ? new(value.Type.Fields[after].Type, row) : null, null)
            : null;
    }

    private static ChangeEvent? OfEnvelope(ReadOnlySpan<byte> json, bool hasChangeEvents)
    {
        if (json.IndexOf("\"op\""u8) < 0 || ElementOf(json) is not { ValueKind: JsonValueKind.Object } root
            || !root.TryGetProperty("op", out var op) || op.ValueKind != JsonValueKind.String
            || !root.TryGetProperty("source", out var source) || source.ValueKind != JsonValueKind.Object)
        {
            return null;
        }

        var code = op.GetString()!;
        if (!hasChangeEvents && !source.TryGetProperty("connector", out _) && !source.TryGetProperty("lsn", out _)
            && !HasOnlyEnvelopeFields(
                code, root.EnumerateObject().Select(each => each.Name), [.. source.EnumerateObject().Select(each => each.Name)]))
        {
            return null;
        }

        return root.TryGetProperty("after", out var after) || (code is "d" or "t" && source.TryGetProperty("connector", out _))
            ? OfEnvelope(code, null, after.ValueKind == JsonValueKind.Object ? JsonMarshal.GetRawUtf8Value(after).ToArray() : null)
            : null;
    }

    /// <summary>Returns null for invalid JSON, which is rejected later, when the record is converted to a row.</summary>
    private static JsonElement? ElementOf(ReadOnlySpan<byte> json)
    {
        try
        {
            return RowJson.ElementOf(json);
        }
        catch (FormatException)
        {
            return null;
        }
    }

    private static ChangeEvent OfEnvelope(string op, TypedValue? typed, byte[]? json) => op switch
    {
        "d" => new(RowAction.Delete, true, null, null),
        "t" => new(RowAction.Truncate, true, null, null),
        "c" or "u" or "r" when typed is not null || json is not null => new(RowAction.Upsert, true, typed, json),
        _ => new(RowAction.Upsert, true, null, null)
        {
            Problem = "the change event's op is none of c, u, r, d and t, or its after is not a row. "
                + $"If the topic has an application's events, set {TableNames.Mode}=append",
        },
    };
}
