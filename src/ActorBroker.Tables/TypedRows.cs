using ActorBroker.Registry.Rows;

namespace ActorBroker.Tables;

/// <summary>Writes the values of producers that have a schema into a buffer, whose columns follow that schema.</summary>
internal sealed class TypedRows(RowBuffer buffer, ColumnEvolution evolution, CellWriter cells)
{
    private readonly Dictionary<DataType, FieldBinding[]?> _bindings = new(ReferenceEqualityComparer.Instance);
    private (DataType? Type, FieldBinding[]? Fields) _last;
    private int _generation;

    public static IReadOnlyList<DataField> FieldsOf(DataType type) => type.Kind == DataKind.Row ? type.Fields : [new("value", type)];

    public static object?[] ValuesOf(TypedValue value) => value.Type.Kind == DataKind.Row ? (object?[])value.Value! : [value.Value];

    /// <returns>False if the table cannot have a column for each of the value's fields. No cell has been written then.</returns>
    public bool TryPut(int row, TypedValue value)
    {
        if (_generation != buffer.Generation || !ReferenceEquals(_last.Type, value.Type)) _last = (value.Type, BindingsOf(value.Type));
        var (fields, values) = (_last.Fields, ValuesOf(value));
        for (var i = 0; i < fields?.Length; i++) cells.Put(fields[i], row, values[i]);
        return fields is not null;
    }

    private FieldBinding[]? BindingsOf(DataType type)
    {
        if (_generation != buffer.Generation) _bindings.Clear();
        (_generation, _last) = (buffer.Generation, default);
        return _bindings.TryGetValue(type, out var fields) ? fields : _bindings[type] = Bind(type);
    }

    private FieldBinding[]? Bind(DataType type)
    {
        try
        {
            return [.. FieldsOf(type).Select(field => evolution.Bind(buffer.Root, field, 1, SchemaPrecedence.Producer))];
        }
        catch (FormatException)
        {
            buffer.RemoveNewColumns();
            return null;
        }
    }
}
