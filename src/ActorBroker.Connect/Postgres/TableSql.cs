using ActorBroker.Connect.Capture;
using static ActorBroker.Connect.Postgres.Database;

namespace ActorBroker.Connect.Postgres;

/// <summary>The SQL that describes and reads a captured table.</summary>
internal static class TableSql
{
    /// <summary>Selects the index of table <c>c</c> that gives the record key: the primary key, or else the replica identity.</summary>
    public const string KeyIndexSql = """
        LATERAL (SELECT *, (indkey::int2[])[:indnkeyatts - 1] AS keys FROM pg_index
                 WHERE indrelid = c.oid AND (indisprimary OR indisreplident) ORDER BY indisprimary DESC LIMIT 1) i ON true
        """;

    /// <summary>The recursive query <c>tree</c>: the table <c>$1</c>, and its partitions if <c>$2</c> says that it has any. Unlike
    /// <c>pg_partition_tree</c>, it takes no locks, and follows the transaction's snapshot.</summary>
    public const string TreeSql =
        "tree (id) AS (SELECT $1::oid UNION SELECT inhrelid FROM pg_inherits JOIN tree ON inhparent = id WHERE $2::bool)";

    extension(SourceTable table)
    {
        public string Sql => $"{Quote(table.Schema)}.{Quote(table.Name)}";

        /// <summary>Excludes inheritance children, whose changes are reported separately. Includes partitions, whose changes are reported
        /// as the table's.</summary>
        public string RowsSql => table.IsPartitioned ? table.Sql : $"ONLY {table.Sql}";

        public string KeySql => Quote(table.Key.Select(part => part.Name));

        /// <summary>Selects the published rows and columns.</summary>
        public string SelectSql => table.SelectSqlOf(Quote(table.Columns.Select(column => column.Name)));

        public string SelectSqlOf(string values) => $"SELECT {values} FROM {table.RowsSql} WHERE ({table.Filter ?? "true"})";

        /// <summary>Reads the columns and the row filter that the publication applies, so that snapshots agree with changes.</summary>
        public async Task<SourceTable> DescribeAsync(Database database, SourceSettings settings, TypeCatalog types, CancellationToken ct)
        {
            var rows = await database.QueryAsync($"""
                SELECT attname, atttypid, atttypmod, array_position(keys, attnum), attnum, attndims,
                       '::' || format_type(atttypid, atttypmod)
                           || coalesce(' COLLATE ' || nullif(attcollation, 0)::regcollation, ''), filter, expression, inputs
                FROM pg_class c JOIN pg_attribute ON attrelid = c.oid LEFT JOIN {KeyIndexSql}
                LEFT JOIN {Publication.EntrySql(await database.VersionAsync(ct))} LEFT JOIN {GeneratedColumns.JoinSql}
                WHERE c.oid = $1 AND {Publication.HasColumnSql} ORDER BY attnum
                """, ct, $"{table.Id}", settings.Publication);
            var described = table with
            {
                Columns = [.. rows.Select(row => new SourceColumn(
                    row[0]!, IdOf(row[1]), NumberOf(row[2]), row[3] is not null, NumberOf(row[4]), NumberOf(row[5]))
                {
                    Generation = row[8] is { } expression ? new($"({expression}){row[6]}", CastsOf(row[9]?.Split(' ') ?? [])) : null,
                })],
                Key = [.. rows.Where(row => row[3] is not null).OrderBy(row => NumberOf(row[3])).Select(row => (row[0]!, row[6]!))],
                Filter = rows.FirstOrDefault()?[7],
            };
            var typed = await types.ResolveAsync(described, ct);
            var published = Array.FindAll(typed.Columns, each => GeneratedColumns.IsPublished(typed, each, settings.Transforms));
            return typed with { Columns = published };

            Dictionary<int, (string, string)> CastsOf(string[] numbers) =>
                rows.Where(row => numbers.Contains(row[4])).ToDictionary(row => NumberOf(row[4]), row => (row[0]!, row[6]!));
        }

        /// <summary>Keeps the definition as it is until the transaction ends. Unlike LOCK, this works with column privileges.</summary>
        /// <returns>False if another table has the name now.</returns>
        public async Task<bool> LockAsync(Database database, CancellationToken ct)
        {
            await database.QueryAsync($"SELECT FROM {table.RowsSql} LIMIT 0", ct);
            return await table.HasNameAsync(database, ct);
        }

        public async Task<bool> HasNameAsync(Database database, CancellationToken ct) =>
            await database.QueryAsync("SELECT WHERE to_regclass($1)::oid = $2", ct, table.Sql, $"{table.Id}") is [_];

        /// <summary>Formats a key as a SQL literal with the types and collations of the key columns, so that the server orders it like the
        /// table's keys.</summary>
        public string KeyLiteral(string[] key) =>
            $"({string.Join(", ", key.Zip(table.Key, (value, part) => Literal(value) + part.Cast))})";
    }
}
