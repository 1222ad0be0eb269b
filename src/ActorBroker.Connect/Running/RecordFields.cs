using System.Text.Json.Nodes;
using ActorBroker.Connect.Rows;

namespace ActorBroker.Connect.Running;

/// <summary>The fields of a typed or plain record as text, for filters and routes.</summary>
internal sealed class RecordFields
{
    private readonly string _topic;
    private readonly string _operation;
    private readonly object? _key;
    private readonly object? _row;
    private readonly bool _hasColumns;

    /// <param name="value">A <see cref="TypedValue"/> or a <see cref="JsonObject"/>; null for a tombstone.</param>
    public RecordFields(in TransformRecord record, object? value)
    {
        (_topic, _row, _operation) = (record.Topic, value, value is null ? "d" : "c");
        _key = record.TypedKey ?? (object?)(record.Key is [(byte)'{', ..] ? JsonText.ObjectOf(record.Key, out _) : null);
        var isEnvelope = value is TypedValue typed
            ? RowProjection.IsEnvelope(typed.Type, record.Headers)
            : value is JsonObject json && RowChange.IsEnvelope(json, record.Headers);
        _hasColumns = isEnvelope || value is not JsonObject || RowChange.IsPlainRow(record.Headers);
        if (!isEnvelope) return;
        _operation = TryFind(value, "op", out var operation) ? TextOf(operation) ?? "" : "";
        _row = TryFind(value, IsRemoval ? "before" : "after", out var row) ? row : null;
    }

    public bool IsRemoval => _operation is "d" or "t";

    /// <param name="name">A field, a path with dots, <c>_op</c> or <c>_topic</c>.</param>
    /// <returns>False if the field's value is unknown, because the record does not carry it.</returns>
    public bool TryGet(string name, out string? text)
    {
        text = name switch { "_op" => _operation, "_topic" => _topic, _ => null };
        if (text is not null) return true;
        var isFound = TryFind(_row, name, out var value) || TryFind(_key, name, out value);
        text = TextOf(value);

        // The old row of a delete may have nulls in place of the columns that the database did not send.
        return text is not null || (!IsRemoval && (isFound || !_hasColumns) && !IsUnchanged(name));
    }

    private static string? TextOf(object? value) => value switch
    {
        TypedValue { Type.Kind: DataKind.Json, Value: not null } json => JsonText.TextOf(RowJson.ToNode(json.Type, json.Value)),
        TypedValue typed => RowJson.ToText(typed.Type, typed.Value),
        _ => JsonText.TextOf(value as JsonNode),
    };

    private static bool TryFind(object? row, string path, out object? value)
    {
        if (row is TypedValue { Type.Kind: DataKind.Json } json) row = RowJson.ToNode(json.Type, json.Value);
        if (TryMember(row, path, out value)) return true;
        if (path.Split('.', 2) is not [var first, var rest] || !TryMember(row, first, out var inner)) return false;
        value = TryFind(inner, rest, out var found) ? found : null;
        return true;
    }

    private static bool TryMember(object? row, string name, out object? value)
    {
        switch (row)
        {
            case JsonObject json when json.TryGetPropertyValue(name, out var node):
                value = node;
                return true;
            case TypedValue { Value: object?[] values, Type: var type } when type.IndexOf(name) is >= 0 and var at:
                value = new TypedValue(type.Fields[at].Type, values[at]);
                return true;
            default:
                value = null;
                return false;
        }
    }

    private bool IsUnchanged(string path) => TryMember(_row, RowChange.UnchangedField, out var list)
        && list is TypedValue { Value: object?[] names }
        && names.Any(name => $"{path}.".StartsWith($"{name}.", StringComparison.Ordinal));
}
