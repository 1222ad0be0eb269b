using ActorBroker.Connect.Capture;

namespace ActorBroker.Connect.Postgres;

/// <summary>Finds why tables cannot be captured, each with the statement that fixes it.</summary>
/// <remarks>The SQL is ASCII, because the server converts it to the database's encoding.</remarks>
internal static class TableCheck
{
    /// <summary>Checks the key and the replica identity. If a table without a replica identity were published, PostgreSQL would refuse the
    /// application's updates of that table.</summary>
    private const string KeySql = """
        CASE WHEN indrelid IS NULL AND relreplident <> 'f' THEN format(
                 '%s has no primary key (ALTER TABLE %1$s ADD PRIMARY KEY (...), or ALTER TABLE %1$s REPLICA IDENTITY FULL)', t)
             WHEN NOT indimmediate THEN format(
                 'the primary key of %s is deferrable, which lets a transaction give two rows one key (recreate it as NOT DEFERRABLE)', t)
             WHEN EXISTS (SELECT FROM pg_attribute WHERE attrelid = c.oid AND attnum = ANY (keys) AND attgenerated <> '')
                 THEN format('the primary key of %s has a generated column, which changes do not include', t)
             WHEN relreplident NOT IN ('d', 'f') AND NOT indisreplident
                 THEN format('changes of %s do not include its key (ALTER TABLE %1$s REPLICA IDENTITY DEFAULT)', t)
             WHEN NOT keys <@ listed THEN format('the column list of publication %I lacks a key column of %s', $2, t) END
        """;

    /// <summary>A change carries the replica identity of the root, but the old values that its partition logged.</summary>
    private const string PartitionsSql = """
        (SELECT string_agg(CASE
            WHEN p.relreplident = 'f' THEN (
                SELECT format('published, %s would refuse updates: it has a full replica identity and generated columns '
                              '(ALTER TABLE %1$s REPLICA IDENTITY DEFAULT)', p.oid::regclass)
                FROM pg_attribute WHERE attrelid = p.oid AND attgenerated NOT IN ('', coalesce(generated, '')::"char") AND NOT attisdropped
                AND current_setting('server_version_num')::int >= 180000 LIMIT 1)
            WHEN p.oid = c.oid THEN NULL
            WHEN c.relreplident = 'f' THEN format(
                '%s has REPLICA IDENTITY FULL, but its partition %s does not (ALTER TABLE %2$s REPLICA IDENTITY FULL)', t, p.oid::regclass)
            WHEN p.relreplident = 'n' AND i.indisprimary THEN format(
                'published, %s would refuse updates: it has no replica identity (ALTER TABLE %1$s REPLICA IDENTITY DEFAULT)',
                p.oid::regclass)
            WHEN i.indrelid IS NOT NULL AND NOT (p.relreplident = 'd' AND i.indisprimary) AND NOT EXISTS (
                SELECT FROM pg_index x WHERE x.indrelid = p.oid AND x.indisreplident
                AND i.indexrelid IN (SELECT relid FROM pg_partition_ancestors(x.indexrelid))) THEN format(
                'the replica identity of partition %s is not the key of %s (ALTER TABLE %1$s REPLICA IDENTITY FULL)', p.oid::regclass, t)
            END, '; ')
         FROM pg_class p WHERE p.oid = ANY (leaves))
        """;

    private const string UnloggedSql = """
        (SELECT string_agg(format('changes of %s are not logged (ALTER TABLE %1$s SET LOGGED)', p.oid::regclass), '; ')
         FROM pg_class p WHERE p.oid = ANY (leaves) AND p.relpersistence <> 'p')
        """;

    private const string PrivilegesSql = $"""
        CASE WHEN NOT has_schema_privilege(n.oid, 'USAGE')
             THEN format('the user may not use the schema %I (GRANT USAGE ON SCHEMA %1$I TO %I)', nspname, current_user) END,
        (SELECT format('the user may not read %s (GRANT SELECT ON %1$s TO %I)', t, current_user) FROM pg_attribute
         WHERE attrelid = c.oid AND {Publication.HasColumnSql} AND NOT has_column_privilege(c.oid, attnum, 'SELECT') LIMIT 1),
        CASE WHEN indrelid IS NULL AND has_any_column_privilege(c.oid, 'SELECT') AND NOT has_column_privilege(c.oid, 'ctid', 'SELECT')
             THEN format('%s has no key, so it is read by page (GRANT SELECT (ctid) ON %1$s TO %I)', t, current_user) END,
        CASE WHEN row_security_active(c.oid)
             THEN format('the user does not see all rows of %s (ALTER ROLE %I BYPASSRLS)', t, current_user) END
        """;

    private const string PublicationSql = """
        CASE WHEN relispartition AND EXISTS (SELECT FROM pg_partition_ancestors(c.oid) WHERE relid <> c.oid AND relid = ANY ($1::oid[]))
                 THEN format('%s is a partition of another captured table, whose topic has its changes', t)
             WHEN (nspname, relname) IN (SELECT schemaname, tablename FROM pg_publication_tables WHERE pubname = $2) THEN NULL
             WHEN relkind = 'p' AND EXISTS (SELECT FROM pg_publication WHERE pubname = $2 AND NOT pubviaroot) THEN format(
                 'the publication %I does not publish %s as one table (ALTER PUBLICATION %1$I SET (publish_via_partition_root))', $2, t)
             WHEN NOT $3::bool THEN format(
                 'the publication %I, which this connector did not create, lacks %s (ALTER PUBLICATION %1$I ADD TABLE %2$s)', $2, t)
             WHEN NOT pg_has_role(relowner, 'USAGE') AND EXISTS (SELECT FROM pg_publication WHERE pubname = $2) THEN format(
                 'only its owner can publish %s (as a superuser: ALTER PUBLICATION %I ADD TABLE %1$s)', t, $2)
             WHEN NOT pg_has_role(relowner, 'USAGE') THEN format('only its owner can publish %s '
                 '(as the owner: CREATE PUBLICATION %I FOR TABLE %1$s, ... WITH (publish_via_partition_root))', t, $2) END
        """;

    /// <param name="mayPublish">Whether the connector may add tables to the publication.</param>
    /// <returns>By table ID, the problems or null, and whether the WAL has its changes.</returns>
    public static async Task<Dictionary<uint, (string? Problem, bool IsLogged)>> RunAsync(
        Database database, SourceTable[] tables, string publication, bool mayPublish, CancellationToken ct)
    {
        var rows = await database.QueryAsync($"""
            SELECT c.oid, {UnloggedSql}, {KeySql}, {PartitionsSql}, {PrivilegesSql}, {PublicationSql}
            FROM (SELECT $2::name) typed, pg_class c JOIN pg_namespace n ON n.oid = relnamespace LEFT JOIN {TableSql.KeyIndexSql}
            LEFT JOIN {Publication.EntrySql(await database.VersionAsync(ct))}, format('%I.%I', nspname, relname) t,
            LATERAL (SELECT CASE WHEN relkind = 'p' THEN ARRAY(SELECT relid::oid FROM pg_partition_tree(c.oid) WHERE isleaf)
                                 ELSE ARRAY[c.oid] END AS leaves) tree
            WHERE c.oid = ANY ($1::oid[])
            """, ct, Database.ArrayOf(tables.Select(table => table.Id)), publication, $"{mayPublish}");
        return rows.ToDictionary(
            row => Database.IdOf(row[0]),
            row => (string.Join("; ", row[1..].OfType<string>()) is [_, ..] problems ? problems : null, row[1] is null));
    }
}
