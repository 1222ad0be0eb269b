using ActorBroker.Connect.MySql.Binlog;

namespace ActorBroker.Connect.MySql;

/// <summary>Follows the selected tables that the catalog does not list. They are gone, or the account may not see them.</summary>
internal sealed class AbsentTables(MySqlCapture capture)
{
    /// <summary>By table, its database and name, while only the binlog shows it.</summary>
    private static readonly StateFamily<string[]?> Stored = new("unlisted ", StateJson.Of<string[]>());
    private readonly BinlogProgress _progress = capture.Progress;

    /// <summary>By table, a place before which it had left the catalog.</summary>
    private readonly Dictionary<string, BinlogPlace> _since = [];
    private HashSet<TableName> _listed = [];
    private BinlogPlace? _awaited;

    /// <summary>Whether the connector has caught up with an absence.</summary>
    public bool IsDue => _awaited is { } place && !_progress.Reached.IsBefore(place);

    /// <summary>The tables that exist according to the binlog, but were not in the last list.</summary>
    public List<TableName> Unlisted => _progress.EntriesOf(Stored).ConvertAll(each => new TableName(each.Value![0], each.Value[1]));

    public void SetListed(IEnumerable<TableName> tables)
    {
        (_listed, _awaited) = ([.. tables.Select(capture.Settings.Fold)], null);
        foreach (var table in Unlisted.Where(table => _listed.Contains(table) || !capture.Settings.IsSelected(table))) Remove(table);
    }

    /// <summary>Records that a table exists at the connector's position.</summary>
    /// <returns>Whether that is news.</returns>
    public bool Add(TableName table)
    {
        table = capture.Settings.Fold(table);
        if (_listed.Contains(table) || _progress.Has(Stored[table]) || !capture.Settings.IsSelected(table)
            || capture.Settings.IsNamed(table))
        {
            return false;
        }

        _progress[Stored[table]] = [table.Database, table.Table];
        return true;
    }

    public void Remove(TableName table) => _progress[Stored[capture.Settings.Fold(table)]] = null;

    public void Follow(LoggedStatement statement)
    {
        foreach (var edit in statement.Edits) _since.Remove($"{capture.Settings.Fold(edit.Table)}");
        foreach (var (from, to) in statement.Renames)
        {
            Remove(from);
            if (to is { } name) Add(name);
        }

        if (statement.Created is { } created) Add(created);
        if (statement.DroppedDatabase is null) return;
        Unlisted.FindAll(table => statement.Touches($"{table}", capture.Settings)).ForEach(Remove);
    }

    /// <summary>The catalog is ahead of the connector, so the statements that explain an absence may be unread.</summary>
    /// <returns>Whether all those before the absence are read. If not, <see cref="IsDue"/> tells when they are.</returns>
    public async Task<bool> IsFinalAsync(string table, CancellationToken ct)
    {
        if (_progress.Gtids is null) return true;
        if (capture.Settings.IgnoresCase) table = table.ToLowerInvariant();
        if (!_since.TryGetValue(table, out var place)) _since[table] = place = await capture.Server.EndAsync(capture.Database, ct);
        if (!_progress.Reached.IsBefore(place)) return true;
        _awaited ??= place;
        return false;
    }
}
