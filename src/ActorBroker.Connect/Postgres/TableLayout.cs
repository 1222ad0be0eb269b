namespace ActorBroker.Connect.Postgres;

/// <summary>What the catalog says of a table, as far as a change of it changes rows without telling of them.</summary>
/// <param name="Columns">With their numbers: one that is dropped and added again is another.</param>
/// <param name="Key">Numbers and types of its columns; integers of all sizes are one type, as their values stay.</param>
/// <param name="Labels">Of the enums that it uses, with their numbers.</param>
internal sealed record TableLayout(string Columns, string Key, string[] Labels)
{
    public static async Task<TableLayout> ReadAsync(Database database, uint id, CancellationToken ct)
    {
        var table = (await database.QueryAsync("""
            SELECT string_agg(format('%s:%s:%s:%s', attnum, attname, atttypid, atttypmod), ' ' ORDER BY attnum),
                   string_agg(format('%s:%s', attnum, CASE WHEN atttypid IN (20, 21, 23) THEN 20 ELSE atttypid END), ' ' ORDER BY attnum)
                       FILTER (WHERE attnum = ANY ((indkey::int2[])[:indnkeyatts - 1]))
            FROM pg_attribute LEFT JOIN pg_index ON indrelid = attrelid AND indisprimary
            WHERE attrelid = $1 AND attnum > 0 AND NOT attisdropped AND attgenerated = ''
            """, ct, $"{id}"))[0];
        var labels = await database.QueryAsync("""
            SELECT DISTINCT format('%s:%s', e.oid, enumlabel) FROM pg_attribute JOIN pg_type t ON t.oid = atttypid JOIN pg_enum e ON enumtypid IN (t.oid, typelem, typbasetype)
            WHERE attrelid = $1 AND NOT attisdropped ORDER BY 1
            """, ct, $"{id}");
        return new(table[0] ?? "", table[1] ?? "", [.. labels.Select(row => row[0]!)]);
    }

    /// <summary>Whether rows that were read then would be read the same now. A label that is added changes none.</summary>
    public bool Keeps(TableLayout before) => Columns == before.Columns && Key == before.Key && !before.Labels.Except(Labels).Any();
}
