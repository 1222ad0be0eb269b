using ActorBroker.Connect.Columnar;
using ActorBroker.Connect.Rows;

namespace ActorBroker.Tables;

/// <summary>Rows in memory, column by column, with a schema that can grow. Callers keep track of which rows count.</summary>
internal sealed class RowBuffer
{
    public const int BytesMax = 32 * ByteSizes.MiB;

    /// <summary>Nested fields count too.</summary>
    public const int ColumnsMax = 1000;
    private const int NameLengthMax = 255;

    /// <summary>A null takes no memory here, but it takes time to write.</summary>
    private const int CellsMax = 16_000_000;
    private readonly ByteArena _arena = new();
    private readonly Dictionary<(ColumnVector Parent, string Source), List<ColumnVector>> _bySource = [];

    /// <summary>The parents of the columns that the current row has added.</summary>
    private readonly Stack<ColumnVector> _grown = [];
    private int _lastId;

    public RowBuffer(IReadOnlyList<Column> columns)
    {
        Root = new(new Column(0, "", DataType.Of(DataKind.Row)) { Children = columns }, _arena);
        _lastId = Column.LastIdOf(columns);
        foreach (var child in Root.Children.Skip(IcebergSchema.RecordColumns.Count)) Index(Root, child);
    }

    public ColumnVector Root { get; }

    public ColumnVector Partition => Root.Children[0];

    public ColumnVector Offset => Root.Children[1];

    public ColumnVector Timestamp => Root.Children[2];

    public ColumnVector Key => Root.Children[3];

    public ColumnVector Headers => Root.Children[4];

    public int Count { get; private set; }

    public long Bytes => Math.Max(_arena.AllocatedBytes, (long)Count * _lastId * (BytesMax / CellsMax));

    public IReadOnlyList<Column> Columns => Root.ToColumn().Children;

    /// <inheritdoc cref="ByteArena.Release"/>
    public void Release() => _arena.Release();

    /// <returns>The number of the first new row.</returns>
    public int AddRows(int count)
    {
        _grown.Clear();
        Count += count;
        return Count - count;
    }

    /// <summary>A field has several columns if its schema has given it types that no one column can hold.</summary>
    public IReadOnlyList<ColumnVector> ColumnsOf(ColumnVector parent, string source) =>
        (IReadOnlyList<ColumnVector>?)_bySource.GetValueOrDefault((parent, source)) ?? [];

    /// <exception cref="FormatException">The table cannot have this column.</exception>
    public ColumnVector AddColumn(ColumnVector parent, string source, DataType type)
    {
        if (source.Length > NameLengthMax || _lastId >= ColumnsMax)
        {
            throw new FormatException(
                $"field {TypeMismatch.Excerpt(source)}: a table has at most {ColumnsMax} columns, with names of {NameLengthMax} "
                    + "characters");
        }

        // SQL engines ignore the case of names, and no column may be named like the partition field.
        var name = ColumnsOf(parent, source).Count == 0 ? source : $"{source}_{IcebergSchema.NameOf(type).Split('(')[0]}";
        name = name.Replace('.', '_');    // readers index columns by their dotted paths, and refuse a table in which two are equal
        while (name is "" or "_timestamp_day" or "_timestamp_hour"
            || parent.Children.Exists(other => other.Name.Equals(name, StringComparison.OrdinalIgnoreCase)))
        {
            name += "_";
        }

        var column = new ColumnVector(new(++_lastId, name, type) { Source = source }, _arena);
        parent.Children.Add(column);
        _grown.Push(parent);
        Index(parent, column);
        return column;
    }

    /// <summary>Removes the columns that the last row has added, because it was rejected.</summary>
    /// <returns>Whether there were any.</returns>
    public bool RemoveNewColumns()
    {
        if (_grown.Count == 0) return false;
        for (; _grown.TryPop(out var parent); _lastId--)
        {
            var key = (parent, parent.Children[^1].Source);
            _bySource[key].Remove(parent.Children[^1]);
            if (_bySource[key].Count == 0) _bySource.Remove(key);
            parent.Children.RemoveAt(parent.Children.Count - 1);
        }

        foreach (var column in Root.Children.Append(Root)) column.Successor = null;
        return true;
    }

    private void Index(ColumnVector parent, ColumnVector column)
    {
        _bySource[(parent, column.Source)] = [.. ColumnsOf(parent, column.Source), column];
        foreach (var child in column.Children) Index(column, child);
    }
}
