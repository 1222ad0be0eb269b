using ActorBroker.Connect.Capture;

namespace ActorBroker.Connect.Postgres;

/// <summary>Reads a table's layout from the catalog.</summary>
internal static class LayoutReader
{
    /// <summary>PostgreSQL's FirstNormalObjectId.</summary>
    private const uint FirstUserId = 16384;

    /// <summary>The layout lacks the topic's partitions, which the database does not know.</summary>
    public static async Task<TableLayout> ReadAsync(
        Database database, SourceTable table, SourceSettings settings, TimeProvider clock, CancellationToken ct)
    {
        var (edits, withDefault, isTorn) = await EditsAsync(database, table, settings.Publication, clock.GetTimestamp(), ct);
        var labels = await database.QueryAsync("""
            SELECT DISTINCT format('%s:%s', e.oid, enumlabel) FROM pg_type t JOIN pg_enum e ON enumtypid IN (t.oid, typelem, typbasetype)
            WHERE t.oid = ANY ($1) ORDER BY 1
            """, ct, Database.ArrayOf(table.Columns.Select(column => column.TypeId)));
        var key = Array.FindAll(table.Columns, column => column.IsKey);
        return new(
            string.Join(' ', table.Columns.Select(column => $"{column.Number}:{column.Name}:{column.TypeId}:{column.Modifier}")),
            string.Join(' ', key.Select(column => $"{column.Number}:{Widened(column.TypeId)}")),
            [.. labels.Select(row => row[0]!)],
            table.Filter,
            string.Join(' ', table.Columns.Where(column => column.Type.HasComposite).Select(column => column.Type.Data)),
            settings.Format is null ? "" : string.Join(' ', key.Select(column => $"{column.Name}:{column.Type.Data}")))
        {
            Edits = edits,
            IsTorn = isTorn,
            NullColumnsSince = NullColumnsSince,
        };

        int[]? NullColumnsSince(string before)
        {
            var added = AddedColumns.ToLayout(before, table.Columns)?.Select(column => column.Number).ToArray();
            return added is null || added.Intersect(withDefault).Any() ? null : added;
        }

        static uint Widened(uint type) => type is BuiltInTypes.Int2 or BuiltInTypes.Int4 ? BuiltInTypes.Int8 : type;
    }

    /// <summary>Reads the columns and the files in one statement, because a rewrite shows only in their combination.</summary>
    /// <returns>Also the columns that have a default or a generated value for the rows from before they were added.</returns>
    private static async Task<(TableEdits Edits, int[] WithDefault, bool IsTorn)> EditsAsync(
        Database database, SourceTable table, string publication, long now, CancellationToken ct)
    {
        var rows = await database.QueryAsync($"""
            WITH RECURSIVE {TableSql.TreeSql},
            entry AS (SELECT r.oid, to_jsonb(r) ->> 'prattrs' IS NOT NULL AS has_list
                      FROM pg_publication_rel r JOIN pg_publication p ON p.oid = prpubid WHERE prrelid = $1 AND pubname = $3)
            SELECT 'table', coalesce((SELECT oid FROM pg_constraint WHERE conrelid = c.oid AND contype IN ('p', 'u')
                                      AND conindid = i.indexrelid), i.indexrelid, 0)::text,
                   (SELECT oid FROM entry)::text, pg_snapshot_xmin(pg_current_snapshot())::xid::text, NULL::bool
            FROM pg_class c LEFT JOIN {TableSql.KeyIndexSql} WHERE c.oid = $1
            UNION ALL
            SELECT 'column', attnum::text, xmin::text, (attgenerated <> '' OR EXISTS (SELECT FROM entry WHERE has_list))::text,
                   attgenerated <> '' OR EXISTS (SELECT FROM tree JOIN pg_attribute p ON p.attrelid = id
                                                 WHERE p.attname = a.attname AND p.atthasmissing)
            FROM pg_attribute a WHERE attrelid = $1 AND attnum > 0 AND NOT attisdropped
            UNION ALL
            SELECT 'file', oid::text, relfilenode::text,
                   (SELECT inhparent FROM pg_inherits WHERE inhrelid = id AND $2)
                       || md5(regexp_replace(relpartbound::text, ':location -?[0-9]+', '', 'g')),
                   CASE WHEN $2 AND relpages = 0 THEN pg_relation_size(oid) = 0 AND pg_relation_filenode(oid) = relfilenode END
            FROM tree JOIN pg_class ON oid = id WHERE relkind = 'r'
            """, ct, $"{table.Id}", $"{table.IsPartitioned}", publication);
        var parts = rows.OrderBy(row => Database.IdOf(row[1])).ToLookup(row => row[0], row => row[1..]);
        var (own, files) = (parts["table"].FirstOrDefault(), parts["file"]);
        var published = table.Columns.Select(column => $"{column.Number}").ToHashSet();
        var isKnown = parts["column"].ToLookup(row => published.Contains(row[0]!) || row[2] == "true");
        var key = Array.FindAll(table.Columns, column => column.IsKey);
        var storage = new TableStorage(files.ToDictionary(row => Database.IdOf(row[0]), row => Database.IdOf(row[1])))
        {
            Partitions = files.ToDictionary(row => Database.IdOf(row[0]), row => (row[2] ?? "", row[3] == "t")),
            OldestTransaction = own?[2],
            ReadAt = now,
        };
        var edits = new TableEdits(
            isKnown[true].ToDictionary(row => Database.NumberOf(row[0]), row => Database.IdOf(row[1])),
            Array.ConvertAll(key, column => column.Number),
            Database.IdOf(own?[0] ?? "0"),
            Database.IdOf(own?[1] ?? "0"),
            await TypesAsync(database, table.Columns, ct),
            await TypesAsync(database, key, ct),
            storage);
        var withDefault = parts["column"].Where(row => row[3] == "t").Select(row => Database.NumberOf(row[0]));
        return (edits, [.. withDefault], own is null || isKnown[false].Any());
    }

    private static async Task<string[]> TypesAsync(Database database, SourceColumn[] columns, CancellationToken ct)
    {
        if (!columns.Any(column => column.TypeId >= FirstUserId)) return [];
        var rows = await database.QueryAsync("""
            WITH RECURSIVE used (id) AS (
                SELECT unnest($1::oid[]) UNION
                SELECT part FROM used JOIN pg_type t ON t.oid = id, LATERAL (
                    SELECT typelem UNION SELECT typbasetype UNION SELECT atttypid FROM pg_attribute WHERE attrelid = typrelid) p (part))
            SELECT format('%s:%s', e.oid, e.xmin) FROM used JOIN pg_enum e ON enumtypid = id UNION
            SELECT format('%s:%s', id, string_agg(format('%s', a.xmin), ',' ORDER BY attnum))
            FROM used JOIN pg_type t ON t.oid = id JOIN pg_attribute a ON attrelid = typrelid AND attnum > 0 GROUP BY id ORDER BY 1
            """, ct, Database.ArrayOf(columns.Select(column => column.TypeId)));
        return [.. rows.Select(row => row[0]!)];
    }
}
