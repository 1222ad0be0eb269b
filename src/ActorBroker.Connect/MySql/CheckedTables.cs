using MySqlConnector;

namespace ActorBroker.Connect.MySql;

internal sealed record CheckedTable(CatalogTable Table, ForeignKey[] ForeignKeys);

/// <summary>Reads the catalog for the <see cref="TablePlan"/>, and keeps the tables that have passed its checks since they were last
/// altered.</summary>
internal sealed class CheckedTables(MySqlCapture capture)
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(500);
    private readonly MySqlSettings _settings = capture.Settings;
    private readonly Dictionary<TableName, CheckedTable> _checked = [];

    /// <summary>The partitioned tables whose empty partitions are still to be found.</summary>
    private readonly HashSet<TableName> _unobserved = [];

    /// <summary>MariaDB lists a table that is locked without its engine.</summary>
    private HashSet<TableName> _withoutEngine = [];
    private long _busyAt;

    public bool IsPatient { get; set; }

    /// <summary>The tables that were locked at the last check.</summary>
    public HashSet<TableName> Busy { get; } = [];

    public bool IsRetryDue => Busy.Count > 0 && capture.Clock.GetElapsedTime(_busyAt) >= RetryPause;

    private MySqlDatabase Session => IsPatient ? capture.Database : capture.Probe;

    public bool IsBusy(TableName name) => Busy.Contains(name);

    public CheckedTable? Find(TableName name) => _checked.GetValueOrDefault(_settings.Fold(name));

    public void Remove(TableName name)
    {
        _checked.Remove(_settings.Fold(name));
        capture.Declarations.Withdraw(name);
    }

    /// <summary>Begins a check.</summary>
    /// <returns>The selected tables, each with the problem of its storage engine.</returns>
    public async Task<List<(TableName Name, string? Problem)>> ListAsync(CancellationToken ct)
    {
        var databases = _settings.Selectors.Select(selector => _settings.PatternOf(selector).Database).Distinct().ToArray();
        var isNarrow = !databases.Any(MySqlSettings.IsPattern) && !_settings.IgnoresCase;
        var rows = await Session.QueryAsync($"""
            SELECT {TableLocks.Tag(capture.Context.Name)} TABLE_SCHEMA, TABLE_NAME, TABLE_TYPE, ENGINE FROM information_schema.TABLES
            WHERE TABLE_TYPE IN ('BASE TABLE', 'SYSTEM VERSIONED')
            {(isNarrow ? $"AND TABLE_SCHEMA IN ({string.Join(", ", databases.Select(_ => "?"))})" : "")} ORDER BY 1, 2
            """, ct, isNarrow ? databases : []);
        Busy.Clear();
        _withoutEngine = [.. rows.Where(row => row[3] is null && !IsPatient).Select(row => new TableName(row[0]!, row[1]!))];
        _settings.Established.UnionWith(rows.Select(row => new TableName(row[0]!, row[1]!))
            .Where(name => capture.Admission.IsInherited($"{name}")).Select(_settings.Fold));
        return
        [
            .. from row in rows
            let name = new TableName(row[0]!, row[1]!)
            where _settings.IsSelected(name)
            select (name, row[2] != "BASE TABLE" ? $"{name} is system-versioned (ALTER TABLE {name.Sql} DROP SYSTEM VERSIONING)"
                : row[3] is "InnoDB" or null ? null
                : $"{name} is a {row[3]} table, which has no consistent snapshots (ALTER TABLE {name.Sql} ENGINE = InnoDB)"),
        ];
    }

    /// <summary>Adds a table to those that are checked, unless it has a problem, is locked, or has just been dropped.</summary>
    public async Task<string?> ExamineAsync(TableName name, CancellationToken ct)
    {
        if (Find(name) is not null) return null;
        return await WithLockAsync(name, async () =>
        {
            if (_withoutEngine.Contains(name)) return NoteBusy(name);
            var shown = (await Session.QueryAsync($"SHOW CREATE TABLE {name.Sql}", ct))[0][1]!;
            var table = await CatalogTable.ReadAsync(capture.Database, name, ct);
            if (Array.Find(table.Columns, column => column.Problem is not null) is { } odd) return $"{name}.{odd.Row.Name} {odd.Problem}";
            if (table.Columns is []) return null;
            _checked[_settings.Fold(name)] = new(table, ForeignKey.AllIn(shown, name.Database));
            if (shown.Contains("PARTITION BY", StringComparison.Ordinal)) _unobserved.Add(_settings.Fold(name));
            capture.Declarations.Offer(table, await capture.Server.EndAsync(capture.Database, ct));
            return null;
        }, ct);
    }

    /// <returns>Null if the account may read the table, or knows that there is none.</returns>
    public Task<string?> DenialAsync(TableName name, CancellationToken ct) => WithLockAsync(name, () => Task.FromResult<string?>(null), ct);

    /// <summary>Finds the empty partitions of those tables that were examined since the last time. They must have definitions.</summary>
    public async Task ObservePartitionsAsync(IEnumerable<TableName> names, CancellationToken ct)
    {
        foreach (var name in names.Where(name => _unobserved.Contains(_settings.Fold(name))))
        {
            if (!await capture.Binlog.TryAwaitVisibleAsync(capture.Progress.Position!, capture.Clock, RetryPause, ct)) break;
            await WithLockAsync(name, async () =>
            {
                await capture.Empties.ObserveAsync(name, Session, ct);
                _unobserved.Remove(_settings.Fold(name));
                return null;
            }, ct);
        }

        capture.Empties.StoreReached();
    }

    private string? NoteBusy(TableName name)
    {
        Busy.Add(name);
        _busyAt = capture.Clock.GetTimestamp();
        return null;
    }

    /// <summary>With the lock, no query of the table's catalog entries can be kept waiting.</summary>
    /// <returns>The table's problem.</returns>
    private async Task<string?> WithLockAsync(TableName name, Func<Task<string?>> read, CancellationToken ct)
    {
        try
        {
            var sql = IsPatient
                ? $"SELECT {TableLocks.Tag(capture.Context.Name, name)} * FROM {name.Sql} LIMIT 0"
                : TableLocks.TryLockSql(name);
            await Session.QueryAsync($"BEGIN; {sql}", ct);
            return await read();
        }
        catch (MySqlException denied) when (denied.ErrorCode is MySqlErrorCode.TableAccessDenied or MySqlErrorCode.ColumnAccessDenied)
        {
            return $"the user may not read {name} (GRANT SELECT ON {name.Sql} TO {capture.Server.Account})";
        }
        catch (MySqlException gone) when (gone.ErrorCode is MySqlErrorCode.NoSuchTable or MySqlErrorCode.UnknownDatabase)
        {
            return null;
        }
        catch (MySqlException busy) when (!IsPatient && SnapshotView.IsTransient(busy))
        {
            return NoteBusy(name);
        }
        finally
        {
            await Session.RollBackAsync(ct);
        }
    }
}
