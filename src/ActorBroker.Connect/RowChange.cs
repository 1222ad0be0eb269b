using System.Collections.Immutable;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.Unicode;
using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect;

public enum RowAction
{
    Upsert,
    Delete,

    /// <summary>Deletes all rows that came from the record's partition.</summary>
    Truncate,
}

/// <summary>A record as a table operation. The record may be a Debezium change event, any other JSON object, or a tombstone.</summary>
/// <param name="Key">The record's key if it is a JSON object. Otherwise the field <c>_key</c>, which holds the key as text, or the record's
/// partition and offset if it has no key.</param>
/// <param name="Fields">Empty unless it is an upsert.</param>
/// <param name="Unchanged">Fields that are omitted because their values did not change.</param>
public sealed record RowChange(
    ConsumeResult<byte[], byte[]> Record, RowAction Action, JsonObject Key, JsonObject Fields, IReadOnlyList<string> Unchanged)
{
    /// <summary>See <see cref="DecimalKeys"/>. Set only for a keyed store.</summary>
    internal bool HasDecimalKey { get; init; }

    /// <summary>See <see cref="EventRows"/>.</summary>
    internal bool IsEvent { get; init; }

    /// <summary>The only field of a <see cref="Key"/> that is a text.</summary>
    internal const string TextKey = "_key";

    /// <summary>The field of a row that lists <see cref="Unchanged"/>.</summary>
    internal const string UnchangedField = "_unchanged";

    /// <summary>Headers that mark the value as a whole database row, even if its fields resemble a change event.</summary>
    internal static readonly IReadOnlyList<RecordHeader> PlainRow = [new("actorbroker.row", [])];

    /// <summary>The record is a change in Debezium's form, or a <see cref="PlainRow"/>.</summary>
    internal bool IsDatabaseChange { get; private init; }

    /// <summary>The types of the fields of key and row, as far as schemas declare them.</summary>
    internal ImmutableDictionary<string, DataType> Types { get; init; } = [];

    /// <summary>For an update or delete without a key: the old row, which alone identifies it.</summary>
    internal JsonObject? Before { get; private init; }

    /// <summary>The form in which a release before 1.5.0 stored <see cref="Before"/>, if its <see cref="Infinities"/> may differ.</summary>
    internal JsonObject? EarlierBefore { get; init; }

    /// <summary>Whether <see cref="Fields"/> or <see cref="Before"/> may contain the markers with which <see cref="JsonNulls"/>
    /// distinguishes a JSON null from a SQL NULL.</summary>
    internal bool HasJsonNulls { get; private init; }

    /// <summary>Whether the following records have the same fields, so that a target which refuses them refuses all.</summary>
    internal bool HasFixedFields => IsDatabaseChange || Types.Count > 0;

    internal bool Has(string field) =>
        Fields.ContainsKey(field) || Key.ContainsKey(field) || Before?.ContainsKey(field) == true || Unchanged.Contains(field);

    /// <summary>Appends underscores to the fields whose names a sink or its target reserves.</summary>
    internal RowChange RenameReserved(params ReadOnlySpan<string> names)
    {
        var row = this;
        foreach (var name in names)
        {
            var free = name;
            while (Has(free)) free += "_";
            if (free != name) row = row.RenameField(name, free);
        }

        return row;
    }

    internal static bool IsPlainRow(IReadOnlyList<RecordHeader>? headers) => headers?.Any(header => header.Key == PlainRow[0].Key) == true;

    /// <summary>Debezium's truncate events, and the deletes of converters that omit nulls, have no <c>after</c>.</summary>
    internal static bool IsEnvelope(JsonObject value, IReadOnlyList<RecordHeader>? headers) =>
        !IsPlainRow(headers) && value["op"] is JsonValue op && value["source"] is JsonObject source
        && (value.ContainsKey("after") || ($"{op}" is "d" or "t" && source.ContainsKey("connector")));

    internal static RowChange? Read(ConsumeResult<byte[], byte[]> record, DecodedRecord content, bool marksJsonNulls, out string problem)
    {
        problem = "";
        if (content.Mode is not null) return ReadEvent(record, content, marksJsonNulls, out problem);
        var key = KeyOf(record, content.Key);
        if (content.Value is null) return new(record, RowAction.Delete, key, [], []) { Types = content.ColumnTypes(isEnvelope: false) };
        if (JsonText.ObjectOf(content.Value, out problem) is not { } value) return null;
        var jsonNulls = marksJsonNulls ? content.JsonNullsWith(record.Headers) : [];
        JsonNulls.Mark(value, jsonNulls);
        var op = IsEnvelope(value, record.Headers) ? $"{value["op"]}" : null;
        if (op == "t") return new(record, RowAction.Truncate, key, [], []);
        var row = op switch
        {
            null => value,
            "c" or "u" or "r" => value["after"] as JsonObject,
            "d" => [],
            _ => null,
        };
        if (row is null)
        {
            problem = "it is a change, but its op is none of c, u, r, d and t, or it has no row as after";
            return null;
        }

        var (types, isOfDatabase) = (content.ColumnTypes(op is not null), op is not null || IsPlainRow(record.Headers));

        // If a field has different values in the key and in the row, its types may differ too, so its declared type is dropped.
        types = types.IsEmpty ? types : types.RemoveRange(key
            .Where(field => row[field.Key] is { } same ? !JsonNode.DeepEquals(field.Value, same) : IsPlain(field.Key))
            .Select(field => field.Key));
        var before = content.Key is null && op is "u" or "d" ? value["before"] as JsonObject ?? [] : null;
        var unchanged = RemoveUnchanged(row, types);
        if (before is not null)
        {
            RemoveUnchanged(before, types);
            foreach (var name in unchanged.Where(before.ContainsKey)) row[name] = JsonNulls.Copy(before[name], keepsMarks: true);
            unchanged = [.. unchanged.Where(name => !row.ContainsKey(name))];
        }

        return new(record, op == "d" ? RowAction.Delete : RowAction.Upsert, key, row, unchanged)
        {
            IsDatabaseChange = isOfDatabase,
            Types = types,
            Before = before,
            HasJsonNulls = jsonNulls is not [],
        };

        bool IsPlain(string name) => !content.ColumnTypesOfKey().ContainsKey(name);
    }

    /// <summary>Removes the list of unchanged fields from a row, and returns it.</summary>
    internal static string[] TakeUnchanged(JsonObject row)
    {
        if (row[UnchangedField] is not JsonArray names) return [];
        row.Remove(UnchangedField);
        return [.. names.Select(name => $"{name}")];
    }

    /// <returns>Null unless the key is a JSON object with fields.</returns>
    internal static JsonObject? FieldsOfKey(byte[]? key) =>
        key is [(byte)'{', ..] && JsonText.ObjectOf(key, out _) is { Count: > 0 } fields ? fields : null;

    internal static string TextOfKey(byte[] key) =>
        Utf8.IsValid(key) && !key.Contains((byte)0) ? Encoding.UTF8.GetString(key) : $"\\x{Convert.ToHexStringLower(key)}";

    private static RowChange? ReadEvent(
        ConsumeResult<byte[], byte[]> record, DecodedRecord content, bool marksJsonNulls, out string problem)
    {
        if (content.Value is null) return EventRows.Read(record, content, null, out problem);
        if (JsonText.ObjectOf(content.Value, out problem) is not { } value) return null;
        var jsonNulls = marksJsonNulls ? content.JsonNullsWith(record.Headers) : [];
        JsonNulls.Mark(value, jsonNulls);
        var row = EventRows.Read(record, content, value, out problem);
        return row is null || jsonNulls is [] ? row : row with { HasJsonNulls = true };
    }

    /// <summary>A row with a schema cannot leave a field out: it has a null or Debezium's placeholder instead.</summary>
    private static string[] RemoveUnchanged(JsonObject row, ImmutableDictionary<string, DataType> types)
    {
        string[] unchanged = [.. TakeUnchanged(row), .. row.Where(field => UnavailableValue.Is(field.Value)).Select(field => field.Key)];
        if (types.GetValueOrDefault(UnchangedField)?.Kind == DataKind.Array) row.Remove(UnchangedField);
        foreach (var name in unchanged) row.Remove(name);
        return unchanged;
    }

    private static JsonObject KeyOf(ConsumeResult<byte[], byte[]> record, byte[]? key) =>
        FieldsOfKey(key) ?? new() { [TextKey] = key is null ? $"{record.TopicPartition}@{record.Offset}" : TextOfKey(key) };

    internal RowChange RenameField(string old, string name)
    {
        foreach (var fields in (ReadOnlySpan<JsonObject>)[Key, Fields, Before ?? [], EarlierBefore ?? []])
        {
            if (fields.TryGetPropertyValue(old, out var value) && fields.Remove(old)) fields[name] = value;
        }

        return this with
        {
            Types = Types.TryGetValue(old, out var type) ? Types.Remove(old).SetItem(name, type) : Types,
            Unchanged = [.. Unchanged.Select(each => each == old ? name : each)],
        };
    }
}
