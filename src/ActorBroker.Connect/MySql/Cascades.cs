using ActorBroker.Connect.Capture;
using ActorBroker.Connect.MySql.Binlog;
using ActorBroker.Connect.Running;

namespace ActorBroker.Connect.MySql;

/// <summary>Notices when a foreign key may have changed a captured table. The binlog has only the change of the parent.</summary>
internal sealed class Cascades(MySqlCapture capture)
{
    /// <summary>By table, its causes as one text. If they differ later, the unread part of the binlog may have had others.</summary>
    private static readonly StateFamily<string?> Known = new("cascades ", StateFormat.Text);

    /// <summary>The alarms of release 1.5.0 about tables that have such keys.</summary>
    private static readonly StateFamily<string?> OldAlarms = HiddenChanges.Alarms.Within("cascade ");
    private readonly CascadeCauses _causes = new(capture);
    private readonly BinlogProgress _progress = capture.Progress;

    /// <summary>By captured table; null while a locked table hides its causes.</summary>
    private readonly Dictionary<TableName, HashSet<CascadeCause>?> _byChild = [];
    private readonly List<(string?[]? Before, string?[]? After)> _rows = [];
    private Dictionary<CascadeCause, TableName[]> _children = [];
    private ILookup<TableName, string> _columns = Array.Empty<CascadeCause>().ToLookup(each => each.Table!.Value, each => each.Column!);

    /// <summary>Whether a change of a table that is not captured can matter.</summary>
    public bool HasAny => _children.Count > 0;

    /// <summary>Whether the updates of a table must be decoded.</summary>
    public bool WatchesColumnsOf(TableName table) => _columns.Contains(capture.Settings.Fold(table));

    /// <param name="keysOf">Gives null for a table that is locked.</param>
    public async Task UpdateAsync(SourceTable[] tables, Func<TableName, ForeignKey[]?> keysOf, CancellationToken ct)
    {
        var before = _byChild.ToDictionary();
        _byChild.Clear();
        foreach (var table in tables.Where(table => !table.IsOutbox && !capture.Server.LogsCascades))
        {
            var name = TableName.Of(table);
            var causes = keysOf(name) is { } keys ? await _causes.FindAsync(keys, ct) : null;
            if (causes is not null) Store(table, causes);
            _byChild[name] = causes ?? before.GetValueOrDefault(name) ?? (_progress.Has(Known[table]) ? null : []);
        }

        _progress.Retain(Known, _byChild.Keys.Select(name => $"{name}"));
        _progress.Retain(OldAlarms, _byChild.Keys.Where(name => keysOf(name) is null).Select(name => $"{name}"));
        CascadeCause[] unknown = [new(null, null), new(null, CascadeCause.AnyColumn)];
        _children = _byChild.SelectMany(each => each.Value?.ToArray() ?? unknown, (each, cause) => (Child: each.Key, Cause: cause))
            .GroupBy(each => each.Cause, each => each.Child).ToDictionary(group => group.Key, group => group.ToArray());
        _columns = _children.Keys.Where(each => each is { Table: not null, Column: not null })
            .ToLookup(each => each.Table!.Value, each => each.Column!);
    }

    /// <returns>The captured tables whose foreign keys must be read again.</returns>
    public List<TableName> Follow(LoggedStatement statement)
    {
        List<TableName> affected = [];
        foreach (var edit in statement.Edits.Where(_ => !capture.Server.LogsCascades))
        {
            var table = capture.Settings.Fold(edit.Table);
            var children = _children.Where(each => each.Key.Table is not { } parent || parent == table).SelectMany(each => each.Value);
            affected.AddRange(children);

            // By now, the catalog may no longer have that key.
            if (!edit.Effects.HasFlag(TableEffects.AddedCascade)) continue;
            foreach (var child in children.Append(edit.Table)) Report(child, $"{edit.Table} got a foreign key with CASCADE or SET NULL");
        }

        if (affected.Count > 0) _causes.Forget();
        return affected;
    }

    /// <summary>Call it for each event with committed rows, of any table.</summary>
    public void OnRows(in BinlogEvent source, MappedTable table)
    {
        var (hasBefore, hasAfter) = RowsEvent.ImagesOf(source.Type);
        if (_children.Count == 0 || !hasBefore) return;
        var parent = capture.Settings.Fold(table.Name);
        Report(new(null, hasAfter ? CascadeCause.AnyColumn : null), table.Name);
        if (!hasAfter)
        {
            Report(new(parent, null), table.Name);
            return;
        }

        if (!_columns.Contains(parent)) return;
        var isReadable = RowDecoder.Read(source, table, _rows) is null;
        foreach (var column in _columns[parent])
        {
            var place = Array.FindIndex(table.Map.Columns, each => each.Name.Equals(column, StringComparison.OrdinalIgnoreCase));
            var isKept = isReadable && place >= 0 && _rows.TrueForAll(row => row.Before![place] == row.After![place]);
            if (!isKept) Report(new(parent, column), table.Name);
        }
    }

    private void Store(SourceTable table, HashSet<CascadeCause> causes)
    {
        var text = causes.Count == 0 ? null : string.Join(", ", causes.Select(each => $"{each}").Order(StringComparer.Ordinal));
        if (text != _progress[Known[table]] || _progress.Has(OldAlarms[table]))
        {
            Report(TableName.Of(table), "its foreign keys with CASCADE or SET NULL may have changed rows unseen");
        }

        _progress[Known[table]] = text;
    }

    private void Report(CascadeCause cause, TableName changed)
    {
        foreach (var child in _children.GetValueOrDefault(cause) ?? [])
        {
            if (capture.Repairs.IsPending(child) && capture.Window is null) continue;
            Report(child, cause.Table is not null
                ? $"a foreign key has passed on a change of {changed}, which the server does not log"
                : "a foreign key may have passed on a change, and a parent table is locked or lacks GRANT SELECT");
        }
    }

    private void Report(TableName child, string why)
    {
        capture.Window?.Spoil(child);
        if (capture.DefinitionOf(child)?.ToSource(capture.Settings) is not { IsOutbox: false } table) return;
        if (capture.RepeatsSnapshots(table)) capture.Repairs.Request(table, why);
        else capture.Alarms.Raise(table, LossCause.Cascaded, why);
    }
}
