using System.Text.Json.Nodes;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Running;

/// <summary>The fields of a typed or plain record as text, for filters and routes.</summary>
internal sealed class RecordFields
{
    private readonly string _topic;
    private readonly string _operation;
    private readonly object? _key;
    private readonly object? _row;
    private readonly bool _hasColumns;
    private readonly object? _envelope;

    /// <summary>The row is the complete old row of a delete, so its nulls are values.</summary>
    private readonly bool _isWholeRemoval;

    /// <param name="value">A <see cref="TypedValue"/> or a <see cref="JsonObject"/>; null for a tombstone.</param>
    public RecordFields(in TransformRecord record, object? value)
    {
        (_topic, _row, _operation) = (record.Topic, value, value is null ? "d" : "c");
        _key = record.TypedKey ?? (object?)(record.Key is [(byte)'{', ..] ? JsonText.ObjectOf(record.Key, out _) : null);
        var isEnvelope = value is TypedValue typed
            ? RowProjection.IsEnvelope(typed.Type, record.Headers)
            : value is JsonObject json && RowChange.IsEnvelope(json, record.Headers);
        _hasColumns = isEnvelope || value is not JsonObject || RowChange.IsPlainRow(record.Headers);
        IsChange = isEnvelope || RowChange.IsPlainRow(record.Headers);
        HasKey = record.TypedKey is { } key ? key.Value is not null : record.Key is not null;
        if (!isEnvelope) return;
        _envelope = value;
        _operation = TryFind(value, "op", out var operation) ? TextOf(operation) ?? "" : "";
        _row = TryFind(value, IsRemoval ? "before" : "after", out var row) ? row : null;
        _isWholeRemoval = record.IsRow && !HasKey && _operation == "d" && Before() is not null;
    }

    private RecordFields(RecordFields record, object? row)
    {
        (_topic, _operation, _key, HasKey) = (record._topic, record._operation, record._key, record.HasKey);
        (_row, _hasColumns) = (row, true);
    }

    public bool IsRemoval => _operation is "d" or "t";

    public bool HasKey { get; }

    /// <summary>A change event, or a row that a database source wrote without its envelope.</summary>
    public bool IsChange { get; }

    /// <summary>Whether the record can replace or delete an earlier version of its row.</summary>
    public bool FollowsRow => _envelope is null ? HasKey : _operation == "u" || (HasKey && _operation is "r" or "d");

    /// <summary>Whether the record has more than a key, which is all that a tombstone and many deletes have.</summary>
    public bool HasValues => IsRemoval ? RowField.AllIn(_row).Count() > RowField.AllIn(_key).Count() : _row is not null;

    /// <summary>Whether a field of a filter or a route is a column, or one of its members.</summary>
    public static bool IsIn(string path, string column) => $"{path}.".StartsWith($"{column}.", StringComparison.Ordinal);

    /// <summary>The fields of the old and the new row and of the key, also those that an update omits as unchanged.</summary>
    public IEnumerable<RowField> All() =>
        new[] { _row, TryMember(_envelope, "before", out var before) ? before : null, _key }.SelectMany(RowField.AllIn)
            .Concat((UnchangedNames() ?? []).Select(name => RowField.Column($"{name}")));

    /// <summary>Only what is the same in every version of the row: its key and topic. The operation is this record's.</summary>
    public RecordFields KeyOnly() => new(this, null);

    /// <summary>The old row, or null unless it is complete. Debezium fills an incomplete one with nulls and default values.</summary>
    public RecordFields? Before()
    {
        var isWhole = (!HasKey && _operation == "u") || (TryMember(_envelope, "before_has", out var has) && TextOf(has) == "row");
        return isWhole && TryMember(_envelope, "before", out var row) && row is JsonObject or TypedValue { Value: not null }
            ? new(this, row)
            : null;
    }

    /// <returns>Null if the value is null or unknown.</returns>
    public string? ValueOf(string name) => TryGet(name, out var text) ? text : null;

    /// <summary>Whether the record omits the field's value because it has not changed.</summary>
    public bool IsUnchanged(string path) => HasPlaceholder(path) || (UnchangedNames() is { } names && Covers(names, path));

    /// <param name="name">A field, a path with dots, <c>_op</c> or <c>_topic</c>.</param>
    /// <returns>False if the field's value is unknown, because the record does not carry it.</returns>
    public bool TryGet(string name, out string? text)
    {
        text = name switch { "_op" => _operation, "_topic" => _topic, _ => null };
        if (text is not null) return true;
        if (HasPlaceholder(name)) return false;
        var isFound = TryFind(_row, name, out var value) || TryFind(_key, name, out value);
        text = TextOf(value);

        // The old row of a delete may have nulls in place of the columns that the database did not send.
        return text is not null || ((!IsRemoval || _isWholeRemoval) && (isFound || !_hasColumns) && !IsUnchanged(name));
    }

    private static bool Covers(IEnumerable<object?> columns, string path) => columns.Any(name => IsIn(path, $"{name}"));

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

    private IEnumerable<object?>? UnchangedNames() => !TryMember(_row, RowChange.UnchangedField, out var list) ? null
        : list is TypedValue { Value: object?[] typed } ? typed : (IEnumerable<object?>?)(list as JsonArray);

    private bool HasPlaceholder(string path) =>
        (TryMember(_row, path, out var value) || TryMember(_row, path.Split('.', 2)[0], out value)) && (value is TypedValue typed
            ? UnavailableValue.MayBe(typed.Value) && UnavailableValue.Is(RowJson.ToNode(typed.Type, typed.Value))
            : UnavailableValue.Is(value as JsonNode));
}
