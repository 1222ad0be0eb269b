using System.Text;
using MySqlConnector;

namespace ActorBroker.Connect.MySql;

/// <summary>Takes metadata locks without waiting for them, and says in the status who is in the way.</summary>
/// <remarks>A statement that waits to alter a table blocks every later reader. So a refused lock also shows such a statement, without
/// any privilege.</remarks>
internal sealed class TableLocks(MySqlCapture capture)
{
    private const string Waiters = "SELECT INFO FROM information_schema.PROCESSLIST WHERE STATE LIKE '%metadata lock' AND TIME >= 1";
    private static readonly string[] LockingVerbs = ["ALTER", "RENAME", "DROP", "CREATE", "TRUNCATE", "OPTIMIZE", "LOCK"];

    /// <summary>Locks a table until the transaction ends. It fails at once in a session that <see cref="MySqlDatabase.GivesWay"/>. The hint
    /// is for MySQL, whose shortest lock timeout is a second.</summary>
    public static string TryLockSql(TableName table) => $"SELECT /*+ MAX_EXECUTION_TIME(50) */ * FROM {table.Sql} LIMIT 0";

    public static bool IsBusy(MySqlException failure) =>
        failure.ErrorCode is MySqlErrorCode.LockWaitTimeout or MySqlErrorCode.LockDeadlock or MySqlErrorCode.QueryTimeout;

    /// <summary>A comment for a statement that may wait for a lock, by which <see cref="BlockedAsync"/> finds it.</summary>
    /// <param name="table">Null for a query of the catalog.</param>
    public static string Tag(string connector, TableName? table = null) => $"{TagStart(connector)}{Hex($"{table}")} */";

    /// <summary>Describes the connector's statements that are waiting. Its run cannot store that meanwhile.</summary>
    public static async Task<List<string>> BlockedAsync(string connector, MySqlDatabase database, CancellationToken ct)
    {
        List<string> waits = [];
        foreach (var row in await database.QueryAsync(Waiters, ct))
        {
            if (row[0]?.Split(TagStart(connector)) is not [_, var rest, ..]) continue;
            var name = Encoding.UTF8.GetString(Convert.FromHexString(rest.Split(' ')[0]));
            waits.Add(name.Length == 0
                ? "the connector waits for a lock on a table's definition"
                : $"the check of {name} waits for {await BlockerAsync(database, TableName.AllOf(name).First(), ct)}");
        }

        return waits;
    }

    /// <summary>Records that a table's snapshot cannot continue.</summary>
    /// <param name="what">Null for a lock.</param>
    public async Task WaitAsync(TableName table, string? what, CancellationToken ct)
    {
        if (capture.Waits.Wait($"{table}")) capture.Waits.Report($"{table}", what ?? await BlockerAsync(capture.Database, table, ct));
    }

    private static string TagStart(string connector) => $"/* actorbroker {Hex(connector)} ";

    private static string Hex(string text) => Convert.ToHexString(Encoding.UTF8.GetBytes(text));

    /// <summary>The connections of other accounts are visible only with the PROCESS privilege. A statement can have values, so only its
    /// first word is shown.</summary>
    private static async Task<string> BlockerAsync(MySqlDatabase database, TableName table, CancellationToken ct)
    {
        var running = await database.QueryAsync("""
            SELECT ID, DB, STATE LIKE '%metadata lock', INFO FROM information_schema.PROCESSLIST WHERE INFO IS NOT NULL ORDER BY TIME DESC
            """, ct);
        foreach (var row in running)
        {
            var tokens = SqlTokens.Of(row[3]!, 0, row[1] ?? "");
            var verb = tokens.Name().ToUpperInvariant();
            if (!LockingVerbs.Contains(verb) || !tokens.Names(table)) continue;
            return $"a lock of connection {row[0]} ({verb}){(row[2] == "1" ? ", which itself waits for an open transaction" : "")}";
        }

        return "a lock that another connection holds or has requested";
    }
}
