using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Connect;
using ActorBroker.Connect.Rows;

namespace ActorBroker.Tables;

/// <summary>A record as an operation on a current-state table: like <see cref="RowChange"/>, but without converting the row to
/// JSON.</summary>
/// <param name="Typed">The row if it has a schema; otherwise the row is in <paramref name="Json"/>.</param>
internal readonly record struct ChangeEvent(RowAction Action, bool IsEnvelope, TypedValue? Typed, byte[]? Json)
{
    /// <exception cref="FormatException">The record is a malformed change event.</exception>
    public static ChangeEvent Of(TypedValue? typed, byte[]? json, bool isPlainRow)
    {
        if (typed is null && json is null) return new(RowAction.Delete, false, null, null);
        var envelope = isPlainRow ? null : typed is { } value ? OfEnvelope(value) : OfEnvelope(json!);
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

    private static ChangeEvent? OfEnvelope(TypedValue value)
    {
        var (op, source, after) = (value.Type.IndexOf("op"), value.Type.IndexOf("source"), value.Type.IndexOf("after"));
        if (op < 0 || source < 0 || after < 0 || value.Value is not object?[] fields || fields[source] is not object?[]) return null;
        return fields[op] is string code
            ? OfEnvelope(code, fields[after] is object?[] row ? new(value.Type.Fields[after].Type, row) : null, null)
            : null;
    }

    private static ChangeEvent? OfEnvelope(ReadOnlySpan<byte> json)
    {
        if (json.IndexOf("\"op\""u8) < 0 || RowJson.ElementOf(json) is not { ValueKind: JsonValueKind.Object } root
            || !root.TryGetProperty("op", out var op) || op.ValueKind != JsonValueKind.String
            || !root.TryGetProperty("source", out var source) || source.ValueKind != JsonValueKind.Object)
        {
            return null;
        }

        var code = op.GetString()!;
        return root.TryGetProperty("after", out var after) || (code is "d" or "t" && source.TryGetProperty("connector", out _))
            ? OfEnvelope(code, null, after.ValueKind == JsonValueKind.Object ? JsonMarshal.GetRawUtf8Value(after).ToArray() : null)
            : null;
    }

    private static ChangeEvent OfEnvelope(string op, TypedValue? typed, byte[]? json) => op switch
    {
        "d" => new(RowAction.Delete, true, null, null),
        "t" => new(RowAction.Truncate, true, null, null),
        "c" or "u" or "r" when typed is not null || json is not null => new(RowAction.Upsert, true, typed, json),
        _ => throw new FormatException("the change event's op is none of c, u, r, d and t, or its after is not a row"),
    };
}
