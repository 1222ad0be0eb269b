using ActorBroker.Connect.Rows;

namespace ActorBroker.Connect.Postgres;

/// <summary>The row types of one version of a table, and the conversion of its changes to them.</summary>
/// <remarks>A value that does not fit stays text, and <c>problem</c> says why. Such a result can only become a dead letter.</remarks>
internal sealed class TableSchema
{
    /// <summary>Above the 1,600 column numbers of a table.</summary>
    private const int UnchangedNumber = 2000;
    private static readonly DataType Text = DataType.Of(DataKind.String), Number = DataType.Of(DataKind.Int64);
    private static readonly DataType Source = DataType.Row(
        "actorbroker.postgres.Source",
        [
            new("db", Text), new("schema", Text), new("table", Text), new("ts_ms", Number), new("snapshot", DataType.Of(DataKind.Boolean)),
            new("lsn", Number), new("index", Number.OrNull()), new("txId", Number.OrNull()),
        ]);

    private readonly SourceTable _table;
    private readonly string _database;
    private readonly int[] _keyPlaces;
    private readonly DataType _key;
    private readonly DataType _row;
    private readonly DataType _envelope;

    /// <param name="space">The namespace of the schemas.</param>
    public TableSchema(SourceTable table, string database, string space)
    {
        (_table, _database) = (table, database);
        var fields = Array.ConvertAll(table.Columns, column => new DataField(column.Field, column.Type.Data, column.Number));
        _keyPlaces = [.. Enumerable.Range(0, fields.Length).Where(place => table.Columns[place].IsKey)];
        _key = DataType.Row($"{space}.Key", _keyPlaces.Select(place => fields[place]));
        _row = DataType.Row($"{space}.Value", [.. fields, new(RowChange.UnchangedField, DataType.Array(Text).OrNull(), UnchangedNumber)]);
        var row = _row.OrNull();
        _envelope = DataType.Row(
            $"{space}.Envelope",
            [new("before", row), new("after", row), new("op", Text), new("before_has", Text.OrNull()), new("source", Source)]);
    }

    public TypedValue Key(string?[] row, ref string? problem)
    {
        var values = new object?[_keyPlaces.Length];
        for (var i = 0; i < values.Length; i++) values[i] = Parse(row, _keyPlaces[i], ref problem);
        return new(_key, values);
    }

    public TypedValue Row(string?[] row, ref string? problem) => new(_row, Values(row, isKeyOnly: false, ref problem));

    public TypedValue Envelope(in Change change, ref string? problem)
    {
        string? misfit = null;
        var before = Values(change.Before, !change.IsBeforeWhole, ref misfit);

        // The change that corrects or deletes an unfit value must get through.
        var isKeyEnough = change.IsBeforeWhole && _table.HasKey;
        if (misfit is not null && isKeyEnough) return Envelope(change with { IsBeforeWhole = false }, ref problem);
        problem ??= misfit;
        var (position, transaction, timeMs) = change.Origin;
        object?[] source =
        [
            _database, _table.Schema, _table.Name, timeMs, transaction is null, (long)position.Commit,
            transaction is null ? null : position.Index, (long?)transaction,
        ];
        object?[] fields = [before, Values(change.After, isKeyOnly: false, ref problem), change.Operation, change.BeforeHas, source];
        return new(_envelope, fields);
    }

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
        var value = column.Type.ParseOrKeep(text, out var misfit);
        if (misfit is not null) problem ??= $"{_table}.{column.Name}: {misfit}. Correct the row, or add the column to text-columns";
        return value;
    }
}
