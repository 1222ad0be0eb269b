using System.Globalization;

namespace ActorBroker.Connect.Postgres;

/// <param name="Type">Its number in <c>pg_type</c>.</param>
internal sealed record SourceColumn(string Name, uint Type, int Modifier, bool IsKey);

/// <summary>A table whose changes are taken, with the columns that it has at some moment.</summary>
/// <param name="Id">Its number in <c>pg_class</c>.</param>
/// <param name="Key">In the order of the primary key's index; a cast, with its collation, makes a text a value of the column.</param>
internal sealed record SourceTable(uint Id, string Schema, string Name, SourceColumn[] Columns, (string Name, string Cast)[] Key)
{
    public string Sql => $"{Database.Quote(Schema)}.{Database.Quote(Name)}";

    public string KeySql => Database.Quote(Key.Select(part => part.Name));

    /// <summary>Another one when a column is added, dropped, renamed or retyped.</summary>
    public string Shape => string.Join(' ', Columns.Select(column => $"{column.Name}:{column.Type}{(column.Modifier < 0 ? "" : $"({column.Modifier})")}"));

    /// <summary>Generated columns are left out, as the server leaves them out of changes.</summary>
    public static async Task<SourceTable> ReadAsync(Database database, uint id, string schema, string name, CancellationToken ct)
    {
        var rows = await database.QueryAsync("""
            SELECT attname, atttypid, atttypmod, array_position((indkey::int2[])[:indnkeyatts - 1], attnum),
                   '::' || format_type(atttypid, atttypmod) || coalesce(' COLLATE ' || nullif(attcollation, 0)::regcollation, '')
            FROM pg_attribute LEFT JOIN pg_index ON indrelid = attrelid AND indisprimary
            WHERE attrelid = $1 AND attnum > 0 AND NOT attisdropped AND attgenerated = '' ORDER BY attnum
            """, ct, $"{id}");
        return new(
            id,
            schema,
            name,
            [.. rows.Select(row => new SourceColumn(row[0]!, uint.Parse(row[1]!, CultureInfo.InvariantCulture), int.Parse(row[2]!, CultureInfo.InvariantCulture), row[3] is not null))],
            [.. rows.Where(row => row[3] is not null).OrderBy(row => int.Parse(row[3]!, CultureInfo.InvariantCulture)).Select(row => (row[0]!, row[4]!))]);
    }

    /// <returns>Null: the key's columns have other names by now.</returns>
    public string[]? KeyOf(string?[] row) =>
        Key.Select(part => Array.FindIndex(Columns, column => column.Name == part.Name)).ToArray() is var places && places.Contains(-1) ? null : [.. places.Select(place => row[place]!)];

    /// <summary>A key that the server compares as it does those of the table.</summary>
    public string KeyLiteral(string[] key) => $"({string.Join(", ", key.Zip(Key, (value, part) => Database.Literal(value) + part.Cast))})";

    public override string ToString() => $"{Schema}.{Name}";
}
