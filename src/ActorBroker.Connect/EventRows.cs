using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Client;

namespace ActorBroker.Connect;

/// <summary>Reads records as events. Many events can have one record key, such as a visitor or a trace, so it identifies no row.</summary>
internal static class EventRows
{
    /// <summary>The field that has the record's key, unless that consists of fields itself.</summary>
    public const string RecordKey = "_record_key";

    /// <param name="value">Null for a tombstone, which gives a row with only the record's key.</param>
    /// <returns>Null if the event lacks a field that has to identify it.</returns>
    public static RowChange? Read(ConsumeResult<byte[], byte[]> record, DecodedRecord content, JsonObject? value, out string problem)
    {
        var row = new RowChange(record, RowAction.Upsert, [], value ?? [], []) { Types = content.ColumnTypesOfValue(), IsEvent = true };
        row = row.RenameReserved(RowChange.TextKey, RecordKey);
        if (content is { Key: { } recordKey, HidesKey: false }) row = WithRecordKey(row, recordKey, content);
        row.Key[RowChange.TextKey] = PlaceOf(record, hasKey: content.Key is not null);
        if (content.Mode!.Key is [_, ..] names) row = KeyedBy(row, names);
        var lacking = IsKeyedByPlace(row) ? null : row.Key.FirstOrDefault(field => field.Value is null).Key;
        problem = lacking is null ? "" : $"it has no field {lacking}, which the setting key names";
        return lacking is null ? row : null;
    }

    public static bool IsKeyedByPlace(RowChange row) => row is { IsEvent: true, Key.Count: 1 } && row.Key.ContainsKey(RowChange.TextKey);

    /// <summary>Identifies an event by its fields, so that a repeated event replaces its row, and a tombstone deletes it.</summary>
    /// <returns>A row whose key has a null for each field that the event lacks.</returns>
    public static RowChange KeyedBy(RowChange row, string[] names)
    {
        JsonObject key = new(names.Select(name =>
            KeyValuePair.Create(name, JsonNulls.Copy(row.Key[name] ?? row.Fields[name], keepsMarks: false))));
        return row.Record.Value is null ? row with { Key = key, Action = RowAction.Delete, Fields = [] } : row with { Key = key };
    }

    /// <summary>Whether the transforms have removed a value that the record's key repeats, as a mask of <c>userId</c> does.</summary>
    public static bool RevealsValue(byte[] key, byte[]? original, byte[]? transformed) => Count(key, original) > Count(key, transformed);

    /// <summary>A restored or recreated topic gives its offsets to other records, which the timestamp tells apart. Records without a key
    /// have always been stored without it, and a reset must find their rows.</summary>
    private static string PlaceOf(ConsumeResult<byte[], byte[]> record, bool hasKey) =>
        hasKey ? $"{record.TopicPartition}@{record.Offset}.{record.TimestampMs}" : $"{record.TopicPartition}@{record.Offset}";

    private static RowChange WithRecordKey(RowChange row, byte[] key, DecodedRecord content)
    {
        if (RowChange.FieldsOfKey(key) is not { } parts || parts.Any(IsContradicted))
        {
            row.Fields[RecordKey] = RowChange.TextOfKey(key);
            return row;
        }

        var (types, keyTypes) = (row.Types, content.ColumnTypesOfKey());
        foreach (var (name, value) in parts.Where(part => !row.Fields.ContainsKey(part.Key)))
        {
            row.Fields[name] = value?.DeepClone();
            if (keyTypes.TryGetValue(name, out var type)) types = types.SetItem(name, type);
        }

        return row with { Types = types };

        bool IsContradicted(KeyValuePair<string, JsonNode?> part) => part.Key == RowChange.TextKey
            || (row.Fields.TryGetPropertyValue(part.Key, out var own) && !JsonNode.DeepEquals(own, part.Value));
    }

    private static int Count(ReadOnlySpan<byte> text, byte[]? json)
    {
        if (json is null) return 0;
        var count = 0;
        for (var reader = new Utf8JsonReader(json, new() { MaxDepth = int.MaxValue }); reader.Read();)
        {
            if (reader.TokenType == JsonTokenType.String ? reader.ValueTextEquals(text)
                : reader.TokenType == JsonTokenType.Number && reader.ValueSpan.SequenceEqual(text))
            {
                count++;
            }
        }

        return count;
    }
}
