using ActorBroker.Connect.Capture;

namespace ActorBroker.Connect.Postgres;

/// <summary>Another session's claim on a table.</summary>
/// <param name="Transaction">Null until the session has written something.</param>
/// <param name="IsExclusive">Whether it holds or awaits the lock that keeps all readers out, as <c>ALTER TABLE</c> does.</param>
internal sealed record TableLock(string Process, uint? Transaction, bool IsExclusive);

/// <summary>Finds the sessions that the connector waits for, without taking a lock itself.</summary>
internal static class Blockers
{
    /// <summary>Names the process <c>blocker</c> for the status. A prepared transaction has no process.</summary>
    private const string NameSql = """
        CASE WHEN coalesce(blocker, 0) = 0 THEN 'a prepared transaction (see pg_prepared_xacts)'
             ELSE concat('server process ', blocker, (
                 SELECT concat(' (', nullif(coalesce(nullif(application_name, ''), backend_type) || ' ', ' '), 'in database ', datname, ')')
                 FROM pg_stat_activity WHERE pid = blocker)) END
        """;

    /// <summary>The sessions that write to a table or its partitions, or alter them.</summary>
    public static async Task<List<TableLock>> OfTableAsync(Database database, SourceTable table, CancellationToken ct)
    {
        var rows = await database.QueryAsync($"""
            WITH RECURSIVE {TableSql.TreeSql}, locks AS MATERIALIZED (SELECT * FROM pg_locks),
            claims AS (
                SELECT DISTINCT pid AS blocker, virtualtransaction, mode = 'AccessExclusiveLock' AS exclusive FROM locks
                WHERE relation IN (SELECT id FROM tree) AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
                AND mode <> 'AccessShareLock' AND (granted OR mode = 'AccessExclusiveLock'))
            SELECT {NameSql}, transactionid, exclusive FROM claims LEFT JOIN locks
            ON locks.virtualtransaction = claims.virtualtransaction AND locktype = 'transactionid' AND mode = 'ExclusiveLock' AND granted
            ORDER BY blocker
            """, ct, $"{table.Id}", $"{table.IsPartitioned}");
        return rows.ConvertAll(row => new TableLock(row[0]!, row[1] is null ? null : Database.IdOf(row[1]), row[2] == "t"));
    }

    /// <summary>Says what the other connections of this connector are waiting for at this moment.</summary>
    public static async Task<IEnumerable<string>> OfConnectorAsync(Database database, CancellationToken ct)
    {
        var rows = await database.QueryAsync($"""
            WITH own AS (SELECT * FROM pg_stat_activity WHERE application_name = current_setting('application_name')
                         AND usename = session_user AND datname = current_database() AND pid <> pg_backend_pid())
            SELECT format(CASE WHEN wait_event = 'transactionid' THEN 'a new replication slot waits for the open transaction of %s'
                               WHEN query LIKE 'ALTER PUBLICATION%' THEN 'a change of the publication waits for a lock of %s'
                               ELSE 'the connector waits for a lock of %s' END, {NameSql})
            FROM own, unnest(pg_blocking_pids(pid)) blocker WHERE wait_event_type = 'Lock'
            UNION SELECT 'the connector waits for a commit that a synchronous standby has not confirmed'
            FROM own WHERE query = $1 AND state = 'active' ORDER BY 1
            """, ct, CommitVisibility.WaitSql);
        return rows.Select(row => row[0]!);
    }
}
