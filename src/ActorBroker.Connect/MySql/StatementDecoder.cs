using ActorBroker.Connect.Capture;
using ActorBroker.Connect.Running;

namespace ActorBroker.Connect.MySql;

/// <summary>Applies a statement of the binlog to the definitions and snapshots of the captured tables.</summary>
internal sealed class StatementDecoder(MySqlCapture capture, TablePlan plan)
{
    private readonly MySqlSettings _settings = capture.Settings;
    private readonly BinlogProgress _progress = capture.Progress;
    private readonly SwappedTables _swaps = new(capture);

    /// <summary>Reports a change that the binlog does not spell out.</summary>
    /// <param name="table">Null if any table may have changed.</param>
    /// <exception cref="ConnectorException">The settings say to stop.</exception>
    public void Miss(TableName? table, string why, LossCause cause = LossCause.Unreadable)
    {
        capture.Window?.Spoil(table);
        foreach (var name in table is { } one ? [one] : capture.Defined)
        {
            // A session that logs statements can send thousands a second.
            if (_settings.RepairsUnreadable ? capture.Repairs.IsPending(name) : capture.Alarms.Has(name, cause)) continue;
            if (capture.DefinitionOf(name)?.ToSource(_settings) is not { } copied) continue;
            capture.Empties.Remove(copied);
            if (!copied.IsOutbox && (_settings.RepairsUnreadable || _progress[copied] is { IsStale: true, IsDone: false }))
            {
                capture.Repairs.Request(copied, why);
                continue;
            }

            if (_settings.StopsAtUnreadable)
            {
                throw new ConnectorException($"a change of {name} cannot be read from the binlog, because {why}. Remove that cause; then "
                    + $"`actorbroker connect restart {capture.Context.Name} --set unreadable-changes=snapshot` "
                    + "truncates the table and reads it again");
            }

            if (table is null) capture.Alarms.RaiseForAll([copied], cause, why);
            else capture.Alarms.Raise(copied, cause, why);
        }
    }

    /// <param name="beganAt">The statement's start, in Unix seconds.</param>
    public void Apply(LoggedStatement statement, uint beganAt, in ChangeOrigin origin)
    {
        if (statement.WritesRows) MissWrite(statement, ((BinlogOrigin)origin.Details!).Gtid);
        capture.Declarations.StoreReached();
        capture.Empties.StoreReached();
        var dropped = capture.Defined.Where(name => statement.DroppedDatabase is { } database
            && _settings.Fold(name) == _settings.Fold(name with { Database = database }));
        foreach (var edit in statement.Edits.Concat(dropped.Select(name => new TableEdit(name, TableEffects.Replaced))))
        {
            if (!_settings.IsSelected(edit.Table)) continue;
            plan.Forget(edit.Table);
            capture.Window?.OnAltered(edit.Table);
            if (edit.Effects.HasFlag(TableEffects.Replaced)) capture.Retire(edit.Table);
            if (capture.DefinitionOf(edit.Table) is { } definition) Apply(edit, definition, statement.IsStrict, origin);
        }

        if (statement.WritesRows) return;
        capture.Cascades.Follow(statement).ForEach(plan.Forget);
        Follow(statement, beganAt, capture.KnownTables);
        _swaps.Follow(statement, StoredNameOf);
        capture.Absent.Follow(statement);
        plan.IsOutdated |= statement.DroppedDatabase is not null;
    }

    /// <summary>A table that is left out has no definition, and so no column numbers that would show a rename when it returns.</summary>
    private void Follow(LoggedStatement statement, uint beganAt, KnownTables known)
    {
        foreach (var name in known.Names.Where(name => statement.Touches(name, _settings)).ToList())
        {
            if (statement.DroppedDatabase is null) known.Touch(name);
            else known.Rename(name, null);
            if (statement.OnlyRebuilds) capture.Stamps.ExplainByRebuild(name, beganAt);
            plan.IsOutdated = true;
        }

        foreach (var edit in statement.Edits.Where(edit => edit.Columns.Count > 0))
        {
            var names = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);
            foreach (var column in edit.Columns.Where(column => column.From is not null)) names.TryAdd(column.From!, column.To);
            known.Follow(StoredNameOf(edit.Table), names);
        }

        foreach (var (from, to) in statement.Renames) known.Rename(StoredNameOf(from), to is { } name ? StoredNameOf(name) : null);
    }

    /// <summary>The name as the catalog spells it. With <c>lower_case_table_names = 2</c>, a new name keeps its case.</summary>
    private string StoredNameOf(TableName table) => !_settings.IgnoresCase ? $"{table}"
        : capture.KnownTables.Names.FirstOrDefault(each => each.Equals($"{table}", StringComparison.OrdinalIgnoreCase))
            ?? (capture.Server.Variables["lower_case_table_names"] == "2" ? $"{table}" : $"{table}".ToLowerInvariant());

    /// <summary>Through a trigger, a view or a function, a statement can change any table. The connector's account cannot see those, so
    /// only the user can vouch for a table, by excluding it.</summary>
    private void MissWrite(LoggedStatement statement, string? gtid)
    {
        var why = $"transaction {gtid} was logged without binlog_format=ROW";
        var target = statement.Target ?? new(statement.Databases.First(), "*");
        if (statement.Target is null ? target.Database.Length == 0 || statement.Databases.Any(IsCaptured) : _settings.IsSelected(target))
        {
            Miss(null, why);
        }
        else if (!MySqlSettings.IsSystem(target) && !_settings.IsExcluded(target))
        {
            var other = IsCaptured(target.Database) ? target : target with { Table = "*" };
            Miss(null, $"{why} (if writing {other} changes no captured table, add {other} to exclude-tables)", LossCause.Statement);
        }

        bool IsCaptured(string database) => capture.Defined.Concat(plan.Tables.Select(TableName.Of))
            .Any(name => name.Database.Equals(database, StringComparison.OrdinalIgnoreCase));
    }

    private void Apply(TableEdit edit, TableDefinition definition, bool isStrict, in ChangeOrigin origin)
    {
        var table = definition.ToSource(_settings);
        var changing = capture.Declarations.Apply(edit, definition, capture.Store(definition.After(edit.Columns)), isStrict);
        var losesNoRow = capture.Empties.Apply(table, edit);
        if (table.IsOutbox) return;
        if (edit.Effects.HasFlag(TableEffects.Truncated)) capture.Add(new(table, origin, "t"));
        if (changing.Count > 0)
        {
            var (at, repeats) = (_progress[table], capture.RepeatsSnapshots(table));
            _progress[table] = at with { After = null, IsDone = at.IsDone && !repeats, IsRepeated = at.IsRepeated || at.IsDone };
        }

        // Another collation gives the key another order.
        if (edit.Columns.Exists(column => definition.IsKey(column.From))) _progress[table] = _progress[table] with { After = null };
        var mayChangeKey = !definition.HasPrimaryKey
            && (edit.Effects.HasFlag(TableEffects.ChangedIndexes) || (edit.Effects.HasFlag(TableEffects.DroppedIndex) && table.HasKey));
        if (edit.Effects.HasFlag(TableEffects.Rewritten) || changing.Exists(column => definition.IsKey(column.From)) || mayChangeKey)
        {
            capture.Invalidate(table);
        }

        if (losesNoRow) return;
        if (edit.Effects.HasFlag(TableEffects.LostPartition)) capture.Partitions.OnDropped(table);
        if (edit.Effects.HasFlag(TableEffects.TruncatedPartition)) capture.Partitions.OnReloaded(table);
    }
}
