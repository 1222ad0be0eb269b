using System.Text;
using System.Text.Json.Nodes;
using System.Text.Unicode;
using ActorBroker.Client;
using ActorBroker.Log;

namespace ActorBroker.Connect;

public enum RowAction
{
    Upsert,
    Delete,

    /// <summary>All rows that came by the record's partition are gone.</summary>
    Truncate,
}

/// <summary>What a record means for a table. It may be a change in Debezium's form, any other JSON object, or a tombstone.</summary>
/// <param name="Key">The record's key if that is a JSON object; else the field <c>_key</c>, with its text or, where there is none, the record's place.</param>
/// <param name="Fields">Empty unless it is an upsert.</param>
/// <param name="Unchanged">Fields that are left out because they stay as they are.</param>
public sealed record RowChange(ConsumeResult<byte[], byte[]> Record, RowAction Action, JsonObject Key, JsonObject Fields, IReadOnlyList<string> Unchanged)
{
    /// <summary>The field of a row that lists <see cref="Unchanged"/>.</summary>
    internal const string UnchangedField = "_unchanged";

    /// <summary>Headers that say: the value is a whole row of a database, whatever its fields are called.</summary>
    internal static readonly IReadOnlyList<RecordHeader> PlainRow = [new("actorbroker.row", [])];

    /// <summary>The record is a change in Debezium's form, or a <see cref="PlainRow"/>.</summary>
    internal bool IsOfDatabase { get; private init; }

    /// <summary>Fields with names that a sink needs for itself get underscores behind them.</summary>
    internal RowChange Sparing(params ReadOnlySpan<string> names)
    {
        foreach (var name in names)
        {
            var free = name;
            while (Fields.ContainsKey(free) || Key.ContainsKey(free)) free += "_";
            foreach (var fields in (ReadOnlySpan<JsonObject>)[Key, Fields])
            {
                if (fields.TryGetPropertyValue(name, out var value) && fields.Remove(name)) fields[free] = value;
            }
        }

        return this;
    }

    internal static bool IsPlainRow(IReadOnlyList<RecordHeader>? headers) => headers?.Any(header => header.Key == PlainRow[0].Key) == true;

    internal static bool IsEnvelope(JsonObject value, IReadOnlyList<RecordHeader>? headers) => !IsPlainRow(headers) && value["op"] is JsonValue && value["source"] is JsonObject && value.ContainsKey("after");

    internal static RowChange? Read(ConsumeResult<byte[], byte[]> record, out string problem)
    {
        problem = "";
        var key = KeyOf(record);
        if (record.Value is null) return new(record, RowAction.Delete, key, [], []);
        if (JsonText.ObjectOf(record.Value, out problem) is not { } row) return null;
        var isChange = IsEnvelope(row, record.Headers);
        if (isChange)
        {
            switch (row["op"]!.ToString())
            {
                case "d": return new(record, RowAction.Delete, key, [], []) { IsOfDatabase = true };
                case "t": return new(record, RowAction.Truncate, key, [], []);
                case "c" or "u" or "r" when row["after"] is JsonObject after:
                    row = after;
                    break;
                default:
                    problem = "it is a change, but its op is none of c, u, r, d and t, or it has no row as after";
                    return null;
            }
        }

        return new(record, RowAction.Upsert, key, row, TakeUnchanged(row)) { IsOfDatabase = isChange || IsPlainRow(record.Headers) };
    }

    /// <summary>Takes their list out of a row.</summary>
    internal static string[] TakeUnchanged(JsonObject row)
    {
        if (row[UnchangedField] is not JsonArray names) return [];
        row.Remove(UnchangedField);
        return [.. names.Select(name => $"{name}")];
    }

    private static JsonObject KeyOf(ConsumeResult<byte[], byte[]> record) =>
        record.Key is [(byte)'{', ..] && JsonText.ObjectOf(record.Key, out _) is { Count: > 0 } fields ? fields : new()
        {
            ["_key"] = record.Key is null ? $"{record.TopicPartition}@{record.Offset}"
                : Utf8.IsValid(record.Key) && !record.Key.Contains((byte)0) ? Encoding.UTF8.GetString(record.Key) : $"\\x{Convert.ToHexStringLower(record.Key)}",
        };
}
