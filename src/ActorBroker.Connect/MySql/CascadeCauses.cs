using MySqlConnector;

namespace ActorBroker.Connect.MySql;

/// <summary>A change that a foreign key passes on to another table.</summary>
/// <param name="Table">Null for any table.</param>
/// <param name="Column">The column whose update it is, or <see cref="AnyColumn"/>; null for a delete.</param>
internal readonly record struct CascadeCause(TableName? Table, string? Column)
{
    public const string AnyColumn = "";

    public override string ToString() => $"{Table?.Sql ?? "*"} {(Column is null ? "delete" : $"update {Column}")}";
}

/// <summary>Finds the changes that reach a table through foreign keys, also by way of tables that are not captured.</summary>
internal sealed class CascadeCauses(MySqlCapture capture)
{
    /// <summary>The keys of the tables that are referred to. Null if the account may not see them.</summary>
    private readonly Dictionary<TableName, ForeignKey[]?> _parents = [];

    public void Forget() => _parents.Clear();

    /// <param name="keys">The table's own.</param>
    /// <returns>Null if a parent is locked.</returns>
    public async Task<HashSet<CascadeCause>?> FindAsync(ForeignKey[] keys, CancellationToken ct)
    {
        HashSet<CascadeCause> found = [];
        Queue<CascadeCause> open = new([.. CausesOf(null, keys), .. CausesOf(CascadeCause.AnyColumn, keys)]);
        while (open.TryDequeue(out var cause))
        {
            if (!found.Add(cause) || cause.Table is not { } parent) continue;
            if (!_parents.ContainsKey(parent) && !await TryReadAsync(parent, ct)) return null;
            foreach (var next in CausesOf(cause.Column, _parents[parent])) open.Enqueue(next);
        }

        return found;
    }

    /// <summary>The changes of its parents that delete a table's rows, or update one of its columns.</summary>
    private IEnumerable<CascadeCause> CausesOf(string? column, ForeignKey[]? keys)
    {
        if (keys is null)
        {
            yield return new(null, null);
            if (column is not null) yield return new(null, CascadeCause.AnyColumn);
        }

        foreach (var key in keys ?? [])
        {
            var parent = capture.Settings.Fold(key.Parent);
            var isUpdated = column is CascadeCause.AnyColumn || key.Columns.Contains(column, StringComparer.OrdinalIgnoreCase);
            if (column is null ? key.OnDelete == KeyAction.Cascade : isUpdated && key.OnDelete == KeyAction.SetNull)
            {
                yield return new(parent, null);
            }

            if (!isUpdated || key.OnUpdate == KeyAction.None) continue;
            foreach (var name in key.ParentColumns) yield return new(parent, name.ToLowerInvariant());
        }
    }

    private async Task<bool> TryReadAsync(TableName table, CancellationToken ct)
    {
        try
        {
            var shown = (await capture.Probe.QueryAsync($"SHOW CREATE TABLE {table.Sql}", ct))[0][1]!;
            _parents[table] = ForeignKey.AllIn(shown, table.Database);
        }
        catch (MySqlException denied) when (denied.ErrorCode is MySqlErrorCode.TableAccessDenied or MySqlErrorCode.DatabaseAccessDenied)
        {
            _parents[table] = null;
        }
        catch (MySqlException transient) when (SnapshotView.IsTransient(transient))
        {
            if (TableLocks.IsBusy(transient)) return false;
            _parents[table] = [];
        }

        return true;
    }
}
