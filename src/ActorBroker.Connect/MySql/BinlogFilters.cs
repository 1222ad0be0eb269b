namespace ActorBroker.Connect.MySql;

/// <summary>The server's options <c>binlog_do_db</c> and <c>binlog_ignore_db</c>.</summary>
/// <remarks>The server filters rows by their table's database, but statements by the session's default database. So any filter can hide
/// a TRUNCATE or an ALTER TABLE of any table.</remarks>
internal sealed class BinlogFilters(string[] only, string[] ignored)
{
    private const string DoOption = "binlog_do_db", IgnoreOption = "binlog_ignore_db";

    /// <summary>What the filters can hide, with the fix. Null without filters.</summary>
    public string? Problem => only.Length == 0 && ignored.Length == 0 ? null
        : $"{Option} keeps a TRUNCATE or an ALTER TABLE out of the binlog if its session's default database is "
            + (only.Length > 0 ? $"not {string.Join(" or ", only)}" : string.Join(" or ", ignored))
            + $" (remove {DoOption} and {IgnoreOption} from my.cnf, and restart the server)";

    private string Option => only.Length > 0 ? DoOption : IgnoreOption;

    /// <returns>Null if the binlog has the table's rows.</returns>
    public string? ProblemWith(TableName table) => (only.Length > 0 ? only.Contains(table.Database) : !ignored.Contains(table.Database))
        ? null
        : $"the binlog leaves out {table} (remove {Option} from my.cnf, and restart the server)";

    public string? RefusalFor(MySqlSettings settings) =>
        Problem is null || settings.AcceptsBinlogFilters ? null : $"{Problem}, or set binlog-filters=alarm to run regardless";
}
