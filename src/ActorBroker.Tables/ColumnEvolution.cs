using ActorBroker.Connect.Columnar;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Tables;

/// <summary>How far a record's schema may change the table's columns.</summary>
internal enum SchemaPrecedence
{
    /// <summary>An ordinary record. Producers may use several schemas at once, so nothing changes if one of the field's columns, even a
    /// retired one, can hold the type.</summary>
    Producer,

    /// <summary>The newest change event of a database. Its type decides which column has the field's name.</summary>
    Newest,

    /// <summary>A change event from before the newest one. It never takes the field's name from the current column.</summary>
    Outdated,
}

/// <summary>Where the values of one field go.</summary>
internal sealed record FieldBinding(ColumnVector Column, DataType Type, FieldBinding[] Children);

/// <summary>Finds or adds the column of a field. When the field's type changes, its name stays with the live column: the one that takes new
/// values.</summary>
/// <remarks>Iceberg allows only a few type promotions. For any other type change, a new column takes the name, and the old one is retired
/// as <c>NAME_TYPE</c>.
/// </remarks>
internal sealed class ColumnEvolution(RowBuffer buffer, TableState state)
{
    private const string DroppedSuffix = " (dropped)";
    private readonly Dictionary<string, DataType> _declared = [];

    /// <summary>Whether a column was retired whose stored values have to be converted.</summary>
    public bool HasConversions { get; private set; }

    /// <summary>The last retired column whose values are not converted, so that its field's values are split between two columns.</summary>
    public ColumnVector? LastSplit { get; private set; }

    public static string DroppedName(string field) => field + DroppedSuffix;

    public static bool IsDropped(string source) => source.EndsWith(DroppedSuffix, StringComparison.Ordinal);

    public bool IsDeclared(ColumnVector column) => _declared.ContainsKey(column.Source);

    public ColumnVector? LiveOf(string field)
    {
        var known = buffer.ColumnsOf(buffer.Root, field);
        for (var i = 0; i < known.Count; i++)
        {
            if (!state.IsRetired(known[i].Id)) return known[i];
        }

        return null;
    }

    /// <summary>Applies <c>table.columns</c>. A new or changed declaration also changes the type of an existing column.</summary>
    public void Declare(string setting)
    {
        var before = TableNames.ParseColumns(state.Declared ?? "")!;
        foreach (var declaration in TableNames.ParseColumns(setting)!)
        {
            var (name, type, isNew) = (declaration.Name, IcebergSchema.ScalarOf(declaration.Type), !before.Contains(declaration));
            _declared[name] = type;
            if (LiveOf(name) is not { } column)
            {
                // A database may have dropped or renamed the column since it was declared.
                if (isNew || state.SourceTable == 0) buffer.AddColumn(buffer.Root, name, type);
            }
            else if (isNew && column.Type != type)
            {
                if (ColumnTypes.Promote(column, type, 1, isExact: true) == type) column.Type = type;
                else Widen(column, type);
            }
        }

        state.Declared = setting;
    }

    /// <summary>Gives a top-level field a column of another type, into which its stored values are converted.</summary>
    public ColumnVector Widen(ColumnVector column, DataType type)
    {
        var wider = buffer.AddColumn(buffer.Root, column.Source, type);
        if (state.Columns.GetValueOrDefault(column.Id) is { } origin)
        {
            state.Columns[wider.Id] = new() { Number = origin.Number, SourceType = origin.SourceType };
        }

        Supersede(buffer.Root, wider, old => old == column ? old.Children.Count == 0 : state.OriginOf(old.Id).Converts);
        return wider;
    }

    /// <param name="isExact">See <see cref="ColumnTypes.Promote"/>.</param>
    /// <exception cref="FormatException">The table cannot have another column.</exception>
    public FieldBinding Bind(ColumnVector parent, DataField field, int depth, SchemaPrecedence precedence, bool isExact = false)
    {
        var (name, type, _) = field;
        if (depth == 1 && _declared.TryGetValue(name, out var declared)
            && (LiveOf(name) ?? buffer.AddColumn(parent, name, declared)) is { Children: [] } scalar)
        {
            return new(scalar, type, []);
        }

        var known = buffer.ColumnsOf(parent, name).ToLookup(each => state.IsRetired(each.Id));
        var candidates = precedence == SchemaPrecedence.Newest ? known[false] : known[false].Concat(known[true]);
        var column = candidates.FirstOrDefault(each => ColumnTypes.Promote(each, type, depth, isExact) is not null);
        var isAdded = column is null;
        column?.Type = ColumnTypes.Promote(column, type, depth, isExact)!;
        var binding = BindTo(column ??= buffer.AddColumn(parent, name, ColumnTypes.For(type, depth)), type, depth, precedence, isExact);
        var other = known[false].FirstOrDefault(each => each != column);
        if (isAdded && other is not null && precedence == SchemaPrecedence.Outdated)
        {
            Retire(parent, column, depth == 1 && ColumnTypes.Converts(column.Type, other.Type));
        }
        else if (other is not null && (isAdded || precedence == SchemaPrecedence.Newest))
        {
            Func<DataType, DataType, bool> converts = precedence == SchemaPrecedence.Newest ? ColumnTypes.Converts : ColumnTypes.Widens;
            Supersede(parent, column, old => depth == 1 && converts(old.Type, column.Type));
        }

        if (state.Columns.GetValueOrDefault(column.Id) is { IsRetired: true, Converts: false }) LastSplit = column;
        return binding;
    }

    /// <summary>Binds a field to a column that is known to hold it.</summary>
    public FieldBinding BindTo(ColumnVector column, DataType type, int depth, SchemaPrecedence precedence, bool isExact) =>
        new(column, type, (column.Kind, type.Kind) switch
        {
            (DataKind.Row, DataKind.Row) => [.. type.Fields.Select(member => Bind(column, member, depth + 1, precedence, isExact))],
            (DataKind.Array, DataKind.Array) => [Bind(column, new(Column.ElementName, type.Item!), depth + 1, precedence, isExact)],
            _ => [],
        });

    /// <summary>Renames all the fields in one step, because two of them may swap their names.</summary>
    public void Rename(IReadOnlyList<(ColumnVector Column, string Field)> renames)
    {
        var partitioned = renames.FirstOrDefault(each => each.Column.Source == state.Partitioning.Field).Field;
        state.Partitioning.Field = partitioned ?? state.Partitioning.Field;
        foreach (var (column, _) in renames) buffer.Rename(buffer.Root, column, $"\0{column.Id}", $"\0{column.Id}");
        foreach (var other in renames.SelectMany(each => buffer.ColumnsOf(buffer.Root, each.Field)).Distinct().ToArray())
        {
            MarkDropped(other);
        }

        foreach (var (column, field) in renames.OrderBy(each => state.IsRetired(each.Column.Id)))
        {
            buffer.Rename(buffer.Root, column, field, state.IsRetired(column.Id) ? RowBuffer.TypeSuffixedName(field, column.Type) : field);
            state.IsEvolved = true;
        }
    }

    /// <summary>Removes a top-level column. A column that a partition spec names has to stay in the schema, so it is only marked as
    /// dropped.</summary>
    public void Drop(ColumnVector column)
    {
        state.IsEvolved = true;
        if (state.Partitioning.Sources.Contains(column.Id))
        {
            MarkDropped(column);
            return;
        }

        buffer.Remove(column);
        foreach (var each in Column.Flatten([column.ToColumn()])) state.Columns.Remove(each.Id);
    }

    /// <summary>Keeps the values of a dropped field, and frees its name.</summary>
    public void MarkDropped(ColumnVector column)
    {
        if (IsDropped(column.Source)) return;
        buffer.Rename(buffer.Root, column, DroppedName(column.Source), $"{column.Name}_dropped");
        var origin = state.OriginOf(column.Id);
        (origin.IsAbsent, origin.Converts, state.IsEvolved) = (true, false, true);
    }

    private void Supersede(ColumnVector parent, ColumnVector successor, Func<ColumnVector, bool> converts)
    {
        buffer.Rename(parent, successor, successor.Source, $"\0{successor.Id}");    // a retired column may need its name
        foreach (var old in buffer.ColumnsOf(parent, successor.Source).Where(each => each != successor).ToArray())
        {
            Retire(parent, old, converts(old));
            HasConversions |= state.Columns[old.Id].Converts;
        }

        buffer.Rename(parent, successor, successor.Source, successor.Source);
    }

    private void Retire(ColumnVector parent, ColumnVector column, bool converts)
    {
        var origin = state.OriginOf(column.Id);
        if (!origin.IsRetired) buffer.Rename(parent, column, column.Source, RowBuffer.TypeSuffixedName(column.Source, column.Type));
        (origin.IsRetired, origin.Converts, state.IsEvolved) = (true, converts, true);
        if (!converts) LastSplit = column;
    }
}
