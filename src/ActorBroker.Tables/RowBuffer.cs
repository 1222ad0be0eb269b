using ActorBroker.Connect.Columnar;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Tables;

/// <summary>Rows in memory, column by column, with a schema that can change. Rejected and replaced rows stay in it, so callers track which
/// rows to write.</summary>
/// <remarks>A column's source is the name of the record field that fills it, which may differ from the column's name.</remarks>
internal sealed class RowBuffer
{
    public const int BytesMax = 32 * ByteSizes.MiB;

    /// <summary>The maximum number of columns, including nested fields. Retired columns do not count, so that a full table's columns can
    /// widen, and so that dropping them makes no room for a field whose earlier values are in <c>_extra</c>.</summary>
    public const int ColumnsMax = 1000;
    public const int NameLengthMax = 255;

    /// <summary>Limits rows times columns, because a null takes no memory here but still takes time to write.</summary>
    private const int CellsMax = 16_000_000;
    private readonly ByteArena _arena = new();
    private readonly Dictionary<(ColumnVector Parent, string Source), List<ColumnVector>> _bySource = [];

    /// <summary>The parents of the columns that the current row has added.</summary>
    private readonly Stack<ColumnVector> _extendedParents = [];
    private readonly TableState? _state;
    private int _columnCount;
    private (int Generation, int Count) _retired;

    /// <param name="state">Needed to add or rename columns.</param>
    public RowBuffer(IReadOnlyList<Column> columns, TableState? state = null)
    {
        Root = new(new Column(0, "", DataType.Of(DataKind.Row)) { Children = columns }, _arena);
        (LastId, _state) = (Math.Max(Column.LastIdOf(columns), state?.LastColumnId ?? 0), state);
        Reindex();
    }

    public ColumnVector Root { get; }

    public ColumnVector Partition => Root.Children[0];

    public ColumnVector Offset => Root.Children[1];

    public ColumnVector Timestamp => Root.Children[2];

    public ColumnVector Key => Root.Children[3];

    public ColumnVector Headers => Root.Children[4];

    public IEnumerable<ColumnVector> ValueColumns => Root.Children.Skip(IcebergSchema.RecordColumns.Count);

    public int Count { get; private set; }

    /// <summary>The highest field ID that the table has ever used.</summary>
    public int LastId { get; private set; }

    /// <summary>Changes when a column is renamed, retyped or removed, after which fields must be bound again.</summary>
    public int Generation { get; private set; }

    public long Bytes => Math.Max(_arena.AllocatedBytes, (long)Count * _columnCount * (BytesMax / CellsMax));

    public IReadOnlyList<Column> Columns => Root.ToColumn().Children;

    /// <summary>The name for a column whose field's name is taken by a column of another type.</summary>
    public static string TypeSuffixedName(string source, DataType type) => $"{source}_{IcebergSchema.NameOf(type).Split('(')[0]}";

    /// <inheritdoc cref="ByteArena.Release"/>
    public void Release() => _arena.Release();

    /// <returns>The number of the first new row.</returns>
    public int AddRows(int count)
    {
        _extendedParents.Clear();
        Count += count;
        return Count - count;
    }

    /// <summary>A field has several columns if its schema has given it types that no one column can hold.</summary>
    public IReadOnlyList<ColumnVector> ColumnsOf(ColumnVector parent, string source) =>
        (IReadOnlyList<ColumnVector>?)_bySource.GetValueOrDefault((parent, source)) ?? [];

    /// <summary>Whether another field can have a column. SQL cannot spell a name with a null character.</summary>
    public bool CanAdd(string source)
    {
        if (_retired.Generation != Generation) _retired = (Generation, _state?.Columns.Values.Count(each => each.IsRetired) ?? 0);
        return source.Length <= NameLengthMax && !source.Contains('\0', StringComparison.Ordinal)
            && _columnCount - _retired.Count < ColumnsMax;
    }

    /// <exception cref="FormatException">The table cannot have this column.</exception>
    public ColumnVector AddColumn(ColumnVector parent, string source, DataType type)
    {
        if (ColumnsOf(parent, source).Count == 0 && !CanAdd(source))
        {
            throw new FormatException(
                $"field {TypeMismatch.Excerpt(source)}: a table has at most {ColumnsMax} columns, with names of {NameLengthMax} "
                    + "characters");
        }

        _extendedParents.Push(parent);
        return Add(parent, source, ColumnsOf(parent, source).Count == 0 ? source : TypeSuffixedName(source, type), type);
    }

    /// <summary>Finds or adds a column that the writer fills itself. The limit on the number of columns does not apply.</summary>
    public ColumnVector WriterColumn(string source, string name, DataType type)
    {
        var known = ColumnsOf(Root, source);
        for (var i = 0; i < known.Count; i++)
        {
            if (known[i].Kind == type.Kind) return known[i];
        }

        return Add(Root, source, name, type);
    }

    /// <summary>Changes the type of a top-level column. The caller converts its values.</summary>
    public void Retype(ColumnVector column, DataType type)
    {
        column.Type = type;
        Reindex();
    }

    public void Rename(ColumnVector parent, ColumnVector column, string source, string name)
    {
        column.Rename(FreeName(parent, name, column), source);
        Reindex();
    }

    /// <summary>Removes a top-level column.</summary>
    public void Remove(ColumnVector column)
    {
        Root.Children.Remove(column);
        Reindex();
    }

    /// <summary>The columns that the current row has added so far stay, even if it is rejected.</summary>
    public void KeepNewColumns() => _extendedParents.Clear();

    /// <summary>Removes the columns that the last row has added, because it was rejected.</summary>
    public void RemoveNewColumns()
    {
        var count = _extendedParents.Count;
        for (; _extendedParents.TryPop(out var parent); LastId--) parent.Children.RemoveAt(parent.Children.Count - 1);
        if (count + RemoveEmpty(Root) > 0) Reindex();

        // A struct or list whose fields did not all get a column may have been kept without any.
        static int RemoveEmpty(ColumnVector parent) => parent.Children.Sum(RemoveEmpty)
            + parent.Children.RemoveAll(child => child is { Kind: DataKind.Row or DataKind.Array, Children: [] });
    }

    private ColumnVector Add(ColumnVector parent, string source, string name, DataType type)
    {
        var column = new ColumnVector(new(++LastId, FreeName(parent, name, null), type) { Source = source }, _arena);
        parent.Children.Add(column);
        Index(parent, column);
        return column;
    }

    /// <summary>SQL engines ignore the case of names, and no column may be named like a partition field.</summary>
    private string FreeName(ColumnVector parent, string name, ColumnVector? owner)
    {
        name = name.Replace('.', '_');    // readers index columns by their dotted paths, and refuse a table in which two are equal
        while (name is "" or "_timestamp_day" or "_timestamp_hour" || _state?.Partitioning.Names.Contains(name) == true
            || parent.Children.Exists(other => other != owner && other.Name.Equals(name, StringComparison.OrdinalIgnoreCase)))
        {
            name += "_";
        }

        return name;
    }

    private void Reindex()
    {
        _extendedParents.Clear();
        _bySource.Clear();
        _columnCount = IcebergSchema.LastRecordColumnId;
        foreach (var child in ValueColumns) Index(Root, child);
        foreach (var column in Root.Children.Append(Root)) column.Successor = null;
        Generation++;
    }

    private void Index(ColumnVector parent, ColumnVector column)
    {
        _columnCount++;
        _bySource[(parent, column.Source)] = [.. ColumnsOf(parent, column.Source), column];
        foreach (var child in column.Children) Index(column, child);
    }
}
