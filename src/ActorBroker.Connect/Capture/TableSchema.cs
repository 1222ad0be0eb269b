using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Capture;

/// <summary>The row types of one version of a table, and the conversion of its changes to them.</summary>
/// <remarks>A value that does not fit stays text, and <c>problem</c> says why. Such a result can only become a dead letter.</remarks>
internal sealed class TableSchema
{
    /// <summary>The field number of the list of unchanged columns. It is above 1,600, the highest column number that a PostgreSQL
    /// table can have.</summary>
    public const int UnchangedNumber = 2000;
    private static readonly DataType Text = DataType.Of(DataKind.String);

    private readonly SourceTable _table;
    private readonly SourceDialect _dialect;
    private readonly int[] _keyIndexes;
    private readonly DataType _key;
    private readonly DataType _row;
    private readonly DataType _envelope;

    /// <summary>The last value of the field <c>source</c>, which the rows of a snapshot share.</summary>
    private (ChangeOrigin Origin, object?[]? Fields) _source;

    /// <param name="space">The namespace of the schemas.</param>
    public TableSchema(SourceTable table, SourceDialect dialect, string space)
    {
        (_table, _dialect) = (table, dialect);
        var fields = Array.ConvertAll(table.Columns, column => new DataField(column.Field, column.Type.Data, column.Number));
        _keyIndexes = [.. Enumerable.Range(0, fields.Length).Where(place => table.Columns[place].IsKey)];
        _key = DataType.Row($"{space}.Key", _keyIndexes.Select(place => fields[place]));
        _row = DataType.Row($"{space}.Value", [.. fields, new(RowChange.UnchangedField, DataType.Array(Text).OrNull(), UnchangedNumber)]);
        var row = _row.OrNull();
        _envelope = DataType.Row(
            $"{space}.Envelope",
            [new("before", row), new("after", row), new("op", Text), new("before_has", Text.OrNull()), new("source", dialect.SourceType)]);
    }

    public TypedValue Key(string?[] row, ref string? problem)
    {
        var values = new object?[_keyIndexes.Length];
        for (var i = 0; i < values.Length; i++) values[i] = Parse(row, _keyIndexes[i], ref problem);
        return new(_key, values);
    }

    public TypedValue Row(string?[] row, ref string? problem) => new(_row, Values(row, isKeyOnly: false, ref problem));

    public TypedValue Envelope(in Change change, ref string? problem)
    {
        string? mismatch = null;
        var before = Values(change.Before, !change.HasFullBeforeImage, ref mismatch);

        // The change that corrects or deletes an unrepresentable value must still be emitted.
        var isKeyEnough = change.HasFullBeforeImage && _table.HasKey;
        if (mismatch is not null && isKeyEnough) return Envelope(change with { HasFullBeforeImage = false }, ref problem);
        problem ??= mismatch;
        var source = _source.Origin == change.Origin ? _source.Fields : null;
        if (source is null) _source = (change.Origin, source = _dialect.SourceOf(_table, change.Origin));
        object?[] fields = [before, Values(change.After, isKeyOnly: false, ref problem), change.Operation, change.BeforeHas, source];
        return new(_envelope, fields);
    }

    /// <summary>The row with nulls for the values that do not fit.</summary>
    public string?[]? NullInvalidValues(string?[]? row) => row?.Select((text, place) =>
    {
        string? problem = null;
        if (text != Change.Unchanged) Parse(row, place, ref problem);
        return problem is null ? text : null;
    }).ToArray();

    private object?[]? Values(string?[]? row, bool isKeyOnly, ref string? problem)
    {
        if (row is null) return null;
        var values = new object?[row.Length + 1];
        List<object?>? unchanged = null;
        for (var i = 0; i < row.Length; i++)
        {
            if (isKeyOnly && !_table.Columns[i].IsKey) continue;
            if (row[i] == Change.Unchanged) (unchanged ??= []).Add(_table.Columns[i].Field);
            else values[i] = Parse(row, i, ref problem);
        }

        values[^1] = unchanged?.ToArray();
        return values;
    }

    private object? Parse(string?[] row, int place, ref string? problem)
    {
        if (row[place] is not { } text) return null;
        var column = _table.Columns[place];
        var value = column.Type.ParseOrKeep(text, out var mismatch);
        if (mismatch is not null) problem ??= $"{_table}.{column.Name}: {mismatch}. Correct the row, or add the column to text-columns";
        return value;
    }
}
