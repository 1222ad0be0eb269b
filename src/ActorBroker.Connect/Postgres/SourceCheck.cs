using System.Globalization;
using Npgsql;

namespace ActorBroker.Connect.Postgres;

/// <summary>Finds all that stands in the way of taking a database's changes, before anything is set up there.</summary>
internal static class SourceCheck
{
    /// <summary>From this one on, pgoutput passes on messages: the heartbeat.</summary>
    private const int VersionMin = 14;

    /// <param name="slot">The name of the publication, too.</param>
    /// <exception cref="ConnectorException">Names everything that is missing, each with the statement that mends it.</exception>
    public static async Task<SourceTable[]> RunAsync(Database database, IReadOnlyList<string> names, string slot, CancellationToken ct)
    {
        if (await database.VersionAsync(ct) is var version and < VersionMin) throw new ConnectorException($"the server is PostgreSQL {version}: {VersionMin} or later is needed");
        var missing = (await database.QueryAsync("""
            SELECT CASE WHEN current_setting('wal_level') <> 'logical' THEN 'wal_level is not logical (ALTER SYSTEM SET wal_level = logical, and restart the server)' END,
                   CASE WHEN pg_is_in_recovery() THEN 'the server is a standby (name the primary)' END,
                   CASE WHEN NOT (rolsuper OR rolreplication OR EXISTS (SELECT FROM pg_roles r WHERE r.rolname = 'rds_replication' AND pg_has_role(r.oid, 'USAGE')))
                        THEN format('the user may not replicate (ALTER ROLE %I REPLICATION)', rolname) END,
                   CASE WHEN NOT has_database_privilege(current_database(), 'CREATE') AND NOT EXISTS (SELECT FROM pg_publication WHERE pubname = $1)
                        THEN format('the user may not create a publication (GRANT CREATE ON DATABASE %I TO %I)', current_database(), rolname) END,
                   (SELECT 'two replication slots must be free (raise max_replication_slots)' FROM pg_replication_slots
                    HAVING count(*) FILTER (WHERE slot_name = $1) = 0 AND count(*) + 2 > current_setting('max_replication_slots')::int)
            FROM pg_roles WHERE rolname = current_user
            """, ct, slot))[0].ToList();
        List<SourceTable> tables = [];
        foreach (var name in names)
        {
            if (await FindAsync(database, name, slot, ct) is not [var row])
            {
                missing.Add($"there is no table {name} (a name with capitals or blanks needs double quotes; one that was dropped or renamed has to leave the setting tables)");
                continue;
            }

            missing.AddRange(row[3..]);
            tables.Add(await SourceTable.ReadAsync(database, uint.Parse(row[0]!, CultureInfo.InvariantCulture), row[1]!, row[2]!, ct));
        }

        return missing.OfType<string>().ToArray() is [_, ..] all ? throw new ConnectorException(string.Join("; ", all)) : [.. tables.DistinctBy(table => table.Id)];
    }

    private static async Task<List<string?[]>> FindAsync(Database database, string name, string slot, CancellationToken ct)
    {
        try
        {
            return await CheckTableAsync(database, name, slot, ct);
        }
        catch (PostgresException wrong) when (wrong.SqlState is PostgresErrorCodes.InvalidName or PostgresErrorCodes.SyntaxError or PostgresErrorCodes.FeatureNotSupported)
        {
            return [];
        }
    }

    /// <summary>Published without a usable key, a table would refuse its own application's updates.</summary>
    private static Task<List<string?[]>> CheckTableAsync(Database database, string name, string slot, CancellationToken ct) => database.QueryAsync("""
        SELECT c.oid, nspname, relname,
               CASE WHEN indrelid IS NULL THEN format('%s has no primary key (ALTER TABLE %1$s ADD PRIMARY KEY (…))', t)
                    WHEN NOT indimmediate THEN format('the primary key of %s is deferrable, so that two rows may have one key', t)
                    WHEN EXISTS (SELECT FROM pg_attribute WHERE attrelid = c.oid AND attnum = ANY (indkey) AND attgenerated <> '')
                         THEN format('the primary key of %s has a generated column, which changes do not tell', t)
                    WHEN relreplident NOT IN ('d', 'f') AND NOT indisreplident THEN format('changes of %s do not tell its key (ALTER TABLE %1$s REPLICA IDENTITY DEFAULT)', t) END,
               (SELECT string_agg(format('published, %s would refuse updates: it has no replica identity, or a full one with generated columns (ALTER TABLE %1$s REPLICA IDENTITY DEFAULT)', p.oid::regclass), '; ')
                FROM pg_class p WHERE (p.oid = c.oid OR p.oid IN (SELECT relid FROM pg_partition_tree(c.oid)))
                AND (p.relreplident = 'n' AND p.oid <> c.oid OR p.relreplident = 'f' AND current_setting('server_version_num')::int >= 180000
                     AND EXISTS (SELECT FROM pg_attribute WHERE attrelid = p.oid AND attgenerated <> '' AND NOT attisdropped))),
               CASE WHEN relpersistence <> 'p' THEN format('changes of %s are not logged (ALTER TABLE %1$s SET LOGGED)', t) END,
               CASE WHEN NOT has_table_privilege(c.oid, 'SELECT') THEN format('the user may not read %s (GRANT SELECT ON %1$s TO %I)', t, current_user) END,
               CASE WHEN row_security_active(c.oid) THEN format('the user does not see all rows of %s (ALTER ROLE %I BYPASSRLS)', t, current_user) END,
               CASE WHEN NOT pg_has_role(relowner, 'USAGE') AND NOT EXISTS (SELECT FROM pg_publication_tables WHERE (pubname, schemaname, tablename) = ($2, nspname, relname))
                    THEN format('only its owner can publish %s (as the owner: CREATE PUBLICATION %s FOR TABLE %1$s, … WITH (publish_via_partition_root))', t, $2) END
        FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace LEFT JOIN pg_index ON indrelid = c.oid AND indisprimary, format('%I.%I', nspname, relname) t
        WHERE c.oid = to_regclass($1) AND relkind IN ('r', 'p')
        """, ct, name, slot);
}
