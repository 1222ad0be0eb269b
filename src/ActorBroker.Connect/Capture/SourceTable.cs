namespace ActorBroker.Connect.Capture;

/// <param name="TypeId">The database's number for its type.</param>
/// <param name="Modifier">The length or precision of the type, or -1.</param>
/// <param name="Number">Survives a rename, and is never reused in its table.</param>
/// <param name="Rank">The declared dimensions of an array.</param>
internal sealed record SourceColumn(string Name, uint TypeId, int Modifier, bool IsKey, int Number, int Rank)
{
    public ColumnType Type { get; init; } = ColumnType.Text;

    /// <summary>Null if changes have the column's values.</summary>
    public Generation? Generation { get; init; }

    /// <summary>The column's field name in records. An underscore is appended if the name could collide with the field that lists unchanged
    /// columns.</summary>
    public string Field { get; } = Name.AsSpan().TrimEnd('_') is RowChange.UnchangedField ? $"{Name}_" : Name;

    /// <summary>The column's name and type, as text for comparisons.</summary>
    public string Shape => $"{Name}:{TypeId}{(Modifier < 0 ? "" : $"({Modifier})")}";
}

/// <summary>A captured table, with the columns that are published at some moment.</summary>
/// <param name="Id">Differs from that of an earlier table with the same name. Never 0.</param>
/// <param name="Schema">Empty for a scanned table, whose name includes it.</param>
internal sealed record SourceTable(uint Id, string Schema, string Name, bool IsPartitioned = false) : IStateKey
{
    private readonly string _fullName = Schema.Length == 0 ? Name : $"{Schema}.{Name}";

    public SourceColumn[] Columns { get; init; } = [];

    /// <summary>In index order, and empty without a key. The cast, with its collation, turns text into a value of the column.</summary>
    public (string Name, string Cast)[] Key { get; init; } = [];

    /// <summary>The publication's row filter, as SQL.</summary>
    public string? Filter { get; init; }

    public bool IsOutbox { get; init; }

    /// <summary>Whether only a wildcard selects it.</summary>
    public bool IsMatched { get; init; }

    public bool HasKey => Array.Exists(Columns, column => column.IsKey);

    /// <summary>The names and types of all columns. Changes when a column is added, dropped, renamed or retyped.</summary>
    public string Shape => string.Join(' ', Columns.Select(column => column.Shape));

    public int IndexOf(string column) => Array.FindIndex(Columns, each => each.Name == column);

    /// <returns>Null if there is no key.</returns>
    public string[]? KeyOf(string?[] row) => Array.ConvertAll(Key, part => IndexOf(part.Name)) is [_, ..] places && !places.Contains(-1)
        ? Array.ConvertAll(places, place => row[place]!)
        : null;

    public override string ToString() => _fullName;
}
