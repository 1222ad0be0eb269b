using static ActorBroker.Connect.Postgres.Database;

namespace ActorBroker.Connect.Postgres;

/// <param name="TypeId">Its OID in <c>pg_type</c>.</param>
/// <param name="Number">Its <c>attnum</c>, which survives a rename.</param>
/// <param name="Rank">The declared dimensions of an array.</param>
internal sealed record SourceColumn(string Name, uint TypeId, int Modifier, bool IsKey, int Number, int Rank)
{
    public ColumnType Type { get; init; } = ColumnType.Text;

    /// <summary>Its name in records, which never collides with the list of unchanged columns.</summary>
    public string Field { get; } = Name.AsSpan().TrimEnd('_') is RowChange.UnchangedField ? $"{Name}_" : Name;
}

/// <summary>A captured table, with the columns that are published at some moment.</summary>
/// <param name="Id">Its OID in <c>pg_class</c>.</param>
internal sealed record SourceTable(uint Id, string Schema, string Name, bool IsPartitioned)
{
    /// <summary>Selects the index of table <c>c</c> that gives the record key: the primary key, or else the replica identity.</summary>
    public const string KeyIndexSql = """
        LATERAL (SELECT *, (indkey::int2[])[:indnkeyatts - 1] AS keys FROM pg_index
                 WHERE indrelid = c.oid AND (indisprimary OR indisreplident) ORDER BY indisprimary DESC LIMIT 1) i ON true
        """;

    private readonly string _fullName = $"{Schema}.{Name}";

    public SourceColumn[] Columns { get; init; } = [];

    /// <summary>In index order, and empty without a key. The cast, with its collation, turns text into a value of the column.</summary>
    public (string Name, string Cast)[] Key { get; init; } = [];

    /// <summary>The publication's row filter, as SQL.</summary>
    public string? Filter { get; init; }

    public bool IsOutbox { get; init; }

    /// <summary>Whether only a wildcard selects it.</summary>
    public bool IsMatched { get; init; }

    public bool HasKey => Array.Exists(Columns, column => column.IsKey);

    public string Sql => $"{Quote(Schema)}.{Quote(Name)}";

    /// <summary>Excludes inheritance children, whose changes are reported separately. Includes partitions, whose changes are reported as
    /// the table's.</summary>
    public string RowsSql => IsPartitioned ? Sql : $"ONLY {Sql}";

    public string KeySql => Quote(Key.Select(part => part.Name));

    /// <summary>Changes when a column is added, dropped, renamed or retyped.</summary>
    public string Shape =>
        string.Join(' ', Columns.Select(column => $"{column.Name}:{column.TypeId}{(column.Modifier < 0 ? "" : $"({column.Modifier})")}"));

    /// <summary>Reads the columns and the row filter that the publication applies to changes, so that snapshots agree with them.</summary>
    public async Task<SourceTable> DescribeAsync(Database database, string publication, TypeCatalog types, CancellationToken ct)
    {
        var rows = await database.QueryAsync($"""
            SELECT attname, atttypid, atttypmod, array_position(keys, attnum), attnum, attndims,
                   '::' || format_type(atttypid, atttypmod) || coalesce(' COLLATE ' || nullif(attcollation, 0)::regcollation, ''), filter
            FROM pg_class c JOIN pg_attribute ON attrelid = c.oid LEFT JOIN {KeyIndexSql}
            LEFT JOIN {Publication.EntrySql(await database.VersionAsync(ct))}
            WHERE c.oid = $1 AND {Publication.HasColumnSql} ORDER BY attnum
            """, ct, $"{Id}", publication);
        var table = this with
        {
            Columns = [.. rows.Select(row =>
                new SourceColumn(row[0]!, IdOf(row[1]), NumberOf(row[2]), row[3] is not null, NumberOf(row[4]), NumberOf(row[5])))],
            Key = [.. rows.Where(row => row[3] is not null).OrderBy(row => NumberOf(row[3])).Select(row => (row[0]!, row[6]!))],
            Filter = rows.FirstOrDefault()?[7],
        };
        return await types.ResolveAsync(table, ct);
    }

    /// <summary>Keeps the definition as it is until the transaction ends. Unlike LOCK, this works with column privileges.</summary>
    public Task LockAsync(Database database, CancellationToken ct) => database.QueryAsync($"SELECT FROM {RowsSql} LIMIT 0", ct);

    /// <summary>Selects the next published rows in key order, or all of them if there is no key.</summary>
    public string ChunkSql(string[]? after, int rows)
    {
        var select = $"SELECT {Quote(Columns.Select(column => column.Name))} FROM {RowsSql} WHERE ({Filter ?? "true"})";
        return !HasKey ? select
            : $"{select} {(after is null ? "" : $"AND ({KeySql}) > {KeyLiteral(after)}")} ORDER BY {KeySql} LIMIT {rows}";
    }

    public int IndexOf(string column) => Array.FindIndex(Columns, each => each.Name == column);

    /// <returns>Null if there is no key, or its columns have been renamed.</returns>
    public string[]? KeyOf(string?[] row) => Array.ConvertAll(Key, part => IndexOf(part.Name)) is [_, ..] places && !places.Contains(-1)
        ? Array.ConvertAll(places, place => row[place]!)
        : null;

    /// <summary>A key that the server compares as it does those of the table.</summary>
    public string KeyLiteral(string[] key) => $"({string.Join(", ", key.Zip(Key, (value, part) => Literal(value) + part.Cast))})";

    public override string ToString() => _fullName;
}
