using ActorBroker.Connect.MySql.Binlog;
using MySqlConnector;
using static ActorBroker.Connect.MySql.MySqlDatabase;

namespace ActorBroker.Connect.MySql;

/// <summary>The server's identity and the settings that matter to a capture.</summary>
/// <param name="Account">The connector's account, as a GRANT names it.</param>
internal sealed record ServerInfo(bool IsMariaDb, Version Version, string Account, Dictionary<string, string> Variables)
{
    public string Id => $"{this["server_id"]} {this["server_uuid"]}".TrimEnd();

    public bool IgnoresCase => this["lower_case_table_names"] != "0";

    /// <summary>InnoDB does not log the rows that a foreign key deletes or updates. MySQL 9.6 does, outside of InnoDB.</summary>
    public bool LogsCascades => this["innodb_native_foreign_keys"] == "OFF";

    /// <summary>Whether MariaDB, as a replica, leaves out some of its primary's transactions.</summary>
    public bool FiltersReplication =>
        Variables.Any(each => each.Key.StartsWith("replicate_", StringComparison.Ordinal) && each.Value.Length > 0);

    public bool LogsApplied => this["log_slave_updates"] != "OFF";

    /// <summary>What MariaDB has applied as a replica.</summary>
    public MariaDbGtidSet Applied => new(this["gtid_slave_pos"] ?? "");

    private string StatusSql => IsMariaDb || Version < new Version(8, 2) ? "SHOW MASTER STATUS" : "SHOW BINARY LOG STATUS";

    private string? this[string variable] => Variables.GetValueOrDefault(variable);

    public static async Task<ServerInfo> ReadAsync(MySqlDatabase database, CancellationToken ct)
    {
        var variables = await database.QueryAsync("""
            SHOW GLOBAL VARIABLES WHERE Variable_name IN ('server_id', 'server_uuid', 'lower_case_table_names', 'log_bin', 'gtid_mode',
                'binlog_format', 'binlog_row_image', 'binlog_row_metadata', 'binlog_row_value_options', 'log_slave_updates',
                'gtid_slave_pos', 'innodb_native_foreign_keys', 'replicate_do_db', 'replicate_do_table', 'replicate_wild_do_table',
                'replicate_ignore_db', 'replicate_ignore_table', 'replicate_wild_ignore_table')
            """, ct);
        var row = (await database.QueryAsync("SELECT VERSION(), CURRENT_USER()", ct))[0];
        var (version, at) = (string.Concat(row[0]!.TakeWhile(each => char.IsAsciiDigit(each) || each == '.')), row[1]!.LastIndexOf('@'));
        return new(
            await database.IsMariaDbAsync(ct), Version.Parse(version.TrimEnd('.')), $"{Quote(row[1]![..at])}@{Quote(row[1]![(at + 1)..])}",
            variables.ToDictionary(each => each[0]!, each => each[1] ?? ""));
    }

    public static async Task<List<BinlogPlace>> FileEndsAsync(MySqlDatabase database, CancellationToken ct) =>
        (await database.QueryAsync("SHOW BINARY LOGS", ct)).ConvertAll(row => new BinlogPlace(row[0]!, NumberOf(row[1])));

    /// <summary>Whether a <see cref="Gtid.Source"/> is this server's own.</summary>
    public bool Issues(string source) => IsMariaDb
        ? source.EndsWith($"-{this["server_id"]}-", StringComparison.Ordinal)
        : source.StartsWith($"{this["server_uuid"]}:", StringComparison.OrdinalIgnoreCase);

    /// <summary>The end of the binlog, which is after every transaction that queries can see.</summary>
    public async Task<BinlogPlace> EndAsync(MySqlDatabase database, CancellationToken ct) =>
        await database.QueryAsync(StatusSql, ct) is [[{ } file, var offset, ..]]
            ? new(file, NumberOf(offset))
            : throw new ConnectorException("the server writes no binlog");

    /// <returns>What keeps the server from logging every change in full, each with its fix.</returns>
    public async Task<List<string>> ProblemsAsync(MySqlDatabase database, CancellationToken ct)
    {
        // Earlier versions lack the full table maps, or are not known to lay them out as the reader expects.
        if (Version < (IsMariaDb ? new Version(10, 5) : new Version(8, 0, 33)))
        {
            return [$"the server has version {Version}: MariaDB 10.5 or MySQL 8.0.33 is needed, or later"];
        }

        var problems = await UnloggedAsync(database, ct);
        (string, string)[] wanted =
            [("binlog_format", "ROW"), ("binlog_row_image", "FULL"), ("binlog_row_metadata", "FULL"), ("binlog_row_value_options", "")];
        foreach (var (name, value) in wanted.Where(each => (this[each.Item1] ?? "") != each.Item2))
        {
            var fix = IsMariaDb ? $"SET GLOBAL {name} = '{value}', also in my.cnf" : $"SET PERSIST {name} = '{value}'";
            problems.Add($"{name} is {this[name]} ({fix}, and let the applications reconnect)");
        }

        return problems;
    }

    /// <summary>For a connector that has a position, a server that leaves changes out of its binlog is a loss.</summary>
    /// <returns>The filters that the settings accept.</returns>
    public async Task<BinlogFilters> ThrowIfUnloggedAsync(MySqlDatabase database, MySqlSettings settings, CancellationToken ct)
    {
        if (await UnloggedAsync(database, ct) is [_, ..] problems) throw new LostChangesException(string.Join("; ", problems));
        var filters = await FiltersAsync(database, ct);
        return filters.RefusalFor(settings) is { } refusal ? throw new LostChangesException(refusal) : filters;
    }

    /// <returns>The problems with which a change can leave no trace among the GTIDs of the binlog, each with its fix.</returns>
    private async Task<List<string>> UnloggedAsync(MySqlDatabase database, CancellationToken ct)
    {
        List<string> problems = [];
        if (this["log_bin"] != "ON")
        {
            problems.Add("the server writes no binlog (add log_bin to [mysqld] in my.cnf, and restart the server)");
        }

        string[] modes = ["OFF", "OFF_PERMISSIVE", "ON_PERMISSIVE", "ON"];
        if (this["gtid_mode"] is not (null or "ON") and var mode)
        {
            var steps = modes.SkipWhile(each => each != mode).Skip(1).Select(each => $"SET PERSIST gtid_mode = {each}");
            problems.Add($"gtid_mode is {mode} (SET PERSIST enforce_gtid_consistency = ON; {string.Join("; ", steps)})");
        }

        if (this["gtid_slave_pos"] is [_, ..] && !LogsApplied
            && await database.QueryAsync("SHOW GLOBAL STATUS LIKE 'Slaves_running'", ct) is [[_, not "0"]])
        {
            problems.Add("the server is a replica that does not log what it applies (add log_slave_updates to my.cnf, and restart it)");
        }

        return problems;
    }

    /// <returns>The privileges for the binlog that the account lacks, each with its fix.</returns>
    public async Task<List<string>> MissingPrivilegesAsync(MySqlDatabase database, BinlogConnection binlog, CancellationToken ct)
    {
        var file = "";
        List<string> problems = [];
        try
        {
            if (await database.QueryAsync(StatusSql, ct) is [[{ } current, ..]]) file = current;
        }
        catch (MySqlException denied) when (denied.ErrorCode == MySqlErrorCode.SpecifiedAccessDeniedError)
        {
            problems.Add($"the user may not see the binlog's position (GRANT REPLICATION CLIENT ON *.* TO {Account})");
        }

        try
        {
            await binlog.ReadAtAsync(new(file, 4), ct);
        }
        catch (BinlogRefusedException refused)
        {
            if (refused.IsAccessDenied) problems.Add($"the user may not read the binlog (GRANT REPLICATION SLAVE ON *.* TO {Account})");
        }

        return problems;
    }

    public async Task<BinlogFilters> FiltersAsync(MySqlDatabase database, CancellationToken ct)
    {
        var row = (await database.QueryAsync(StatusSql, ct))[0];
        return new(row[2]!.Split(',', StringSplitOptions.RemoveEmptyEntries), row[3]!.Split(',', StringSplitOptions.RemoveEmptyEntries));
    }
}
