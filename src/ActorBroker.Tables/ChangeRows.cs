using System.Text;
using System.Text.Json;
using ActorBroker.Connect;
using ActorBroker.Log;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Tables;

/// <summary>A field of a change event's row.</summary>
/// <param name="Listed">The field's entry in the list of database columns that the event carries; null if there is no list or no such
/// entry.</param>
/// <param name="Binding">Null if the table has no column for it.</param>
internal sealed record ChangeField(string Name, ChangeColumn? Listed, FieldBinding? Binding)
{
    public byte[] Utf8Name { get; } = Encoding.UTF8.GetBytes(Name);
}

/// <summary>Writes database rows into a buffer, whose columns follow the newest definition of the database table.</summary>
internal sealed class ChangeRows(RowBuffer buffer, TableState state, ColumnEvolution evolution, CellWriter cells)
{
    private readonly SourceColumns _source = new(buffer, state, evolution);
    private (DataType? Type, ChangeColumns? Definition, bool IsNewest, int Generation) _bound;
    private ChangeField[] _fields = [];
    private string[] _jsonNulls = [];
    private int _next;

    /// <summary>Prepares for a row, which has a type from its schema, a definition of its database table's columns, or both.</summary>
    /// <param name="keepsHistory">The table is an append table, which keeps the values of dropped columns.</param>
    /// <exception cref="FormatException">The table cannot have the row's columns.</exception>
    public void Bind(DataType? type, ChangeColumns? definition, ChangeTime time, bool keepsHistory)
    {
        var newest = time.LatestAfter(state.Defined);
        var isNewest = newest is not null;
        (_next, state.Defined) = (0, newest ?? state.Defined);
        if (ReferenceEquals(type, _bound.Type) && ReferenceEquals(definition, _bound.Definition)
            && (isNewest, buffer.Generation) == (_bound.IsNewest, _bound.Generation))
        {
            return;
        }

        _bound = default;
        _fields = BindFields(type, definition, isNewest, keepsHistory);
        _bound = (type, definition, isNewest, buffer.Generation);
    }

    public ChangeField? Find(string name) => Array.Find(_fields, field => field.Name == name);

    /// <summary>Finds the field of the JSON property at the reader, which usually follows the previous one.</summary>
    public ChangeField? Find(ref Utf8JsonReader reader)
    {
        for (var tried = 0; tried < _fields.Length; tried++)
        {
            var field = _fields[_next];
            _next = _next + 1 == _fields.Length ? 0 : _next + 1;
            if (reader.ValueTextEquals(field.Utf8Name)) return field;
        }

        return null;
    }

    public void Put(int row, TypedValue value)
    {
        var values = TypedRows.ValuesOf(value);
        for (var i = 0; i < _fields.Length; i++)
        {
            if (_fields[i].Binding is { } binding) cells.Put(binding, row, values[i]);
        }
    }

    /// <summary>Converts a JSON value to the type that the database has declared.</summary>
    public void Put(int row, ChangeField field, string text)
    {
        try
        {
            var type = field.Listed!.Type!;
            var value = InfiniteTimes.Is(type, text) ? text : _bound.Definition!.Parse(field.Listed, text);
            if (value is object?[] && text.Contains("infinity", StringComparison.Ordinal))
            {
                InfiniteTimes.Restore(type, value, RowJson.ElementOf(text));
            }

            cells.Put(field.Binding!, row, JsonNulls.Restore(type, value, JsonNulls.Below(_jsonNulls, field.Name)));
        }
        catch (Exception cause) when (cause is FormatException or OverflowException or ArgumentException)
        {
            // A column whose type is set in table.columns may accept a value that the database's type cannot represent.
            if (evolution.IsDeclared(field.Binding!.Column)) cells.PutText(field.Binding.Column, row, text);
            else cells.Reject(field.Binding.Column, row, row, text, cause.Message);
        }
    }

    /// <summary>Prepares for the row of an event without a schema.</summary>
    public void ReadJsonNulls(IReadOnlyList<RecordHeader> headers)
    {
        _jsonNulls = JsonNulls.Read(headers);
        if (_jsonNulls is not [] && !RowChange.IsPlainRow(headers)) _jsonNulls = JsonNulls.Below(_jsonNulls, "after");
    }

    /// <summary>Whether a field's null is JSON's and not SQL's.</summary>
    public bool IsJsonNull(string name) => JsonNulls.Below(_jsonNulls, name) is [""];

    private ChangeField[] BindFields(DataType? type, ChangeColumns? definition, bool isNewest, bool keepsHistory)
    {
        if (definition is not null && isNewest) _source.Apply(definition, keepsHistory);
        var fields = type is not null
            ? TypedRows.FieldsOf(type)
            : definition!.Columns.Where(column => column.Type is not null).Select(column => new DataField(column.Name, column.Type!));
        return [.. fields.Select(field => new ChangeField(
            field.Name, definition?.Columns.FirstOrDefault(column => column.Name == field.Name), BindingOf(field)))];

        FieldBinding? BindingOf(DataField field) =>
            field is { Name: RowChange.UnchangedField, Type.Kind: DataKind.Array } && !keepsHistory ? null
            : definition is null ? evolution.Bind(buffer.Root, field, 1, isNewest ? SchemaPrecedence.Newest : SchemaPrecedence.Outdated)
            : _source.Bind(definition, field, isNewest, keepsHistory);
    }
}
