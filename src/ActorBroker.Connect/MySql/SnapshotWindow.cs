using ActorBroker.Connect.Capture;
using ActorBroker.Connect.MySql.Binlog;

namespace ActorBroker.Connect.MySql;

/// <summary>Makes a snapshot of MySQL exact without a lock.</summary>
/// <remarks>MySQL does not tell at which place of the binlog a snapshot is. The transactions that were committed before it began are in it,
/// and those that were logged later are not. The rows that the few transactions in between have changed are taken from the binlog, so the
/// snapshot is exactly that of the end of this window.</remarks>
/// <param name="before">The transactions that are surely in the snapshot. Null for MariaDB, whose window begins with an XA commit.</param>
internal sealed class SnapshotWindow(MySqlSettings settings, IEnumerable<CatalogTable> tables, GtidSet? before, BinlogPlace end)
{
    private const long BytesMax = 64 * ByteSizes.MiB;
    private readonly Dictionary<TableName, CatalogTable> _tables = tables.ToDictionary(table => settings.Fold(table.Name));

    /// <summary>The last state of each changed row by its key; null if it was deleted.</summary>
    private readonly Dictionary<TableName, Dictionary<string, string?[]?>> _rows = [];
    private readonly HashSet<TableName> _spoiled = [];
    private bool _isInWindow;
    private long _bytes;

    /// <summary>The place at which the snapshot's rows are written.</summary>
    public BinlogPlace End => end;

    public static string KeyOf(CatalogTable table, string?[] row) => string.Join(Change.Unchanged, table.Key.Select(place => row[place]));

    public CatalogTable? Find(TableName name) => _tables.GetValueOrDefault(settings.Fold(name));

    public bool Wants(TableName name) => _isInWindow && Find(name) is not null && !IsSpoiled(name);

    /// <summary>Whether the table needs another snapshot, because this one cannot be made exact.</summary>
    public bool IsSpoiled(TableName name) => _spoiled.Contains(settings.Fold(name));

    public Dictionary<string, string?[]?> RowsOf(TableName name) => _rows.GetValueOrDefault(settings.Fold(name)) ?? [];

    public void Begin(Gtid transaction) => _isInWindow = before is null ? _isInWindow : !before.Contains(transaction);

    /// <summary>MariaDB counts an XA commit as part of a snapshot a moment before the snapshot would see its rows.</summary>
    public void BeginXaCommit() => _isInWindow |= before is null;

    /// <param name="name">Null for all tables.</param>
    public void Spoil(TableName? name)
    {
        if (_isInWindow) _spoiled.UnionWith(name is { } one ? [settings.Fold(one)] : _tables.Keys);
    }

    /// <summary>A statement before the view may have changed the key or the rows from which the snapshot was to continue.</summary>
    public void OnAltered(TableName name) => _spoiled.Add(settings.Fold(name));

    public void Apply(MappedTable mapped, List<(string?[]? Before, string?[]? After)> changes)
    {
        var table = Find(mapped.Name)!;
        if (table.Key.Length == 0 || _bytes > BytesMax
            || !mapped.Map.Columns.Select(column => column.Name).SequenceEqual(table.Columns.Select(column => column.Row.Name)))
        {
            Spoil(mapped.Name);
            return;
        }

        var rows = _rows[settings.Fold(mapped.Name)] = RowsOf(mapped.Name);
        foreach (var (old, row) in changes)
        {
            if (old is not null) rows[KeyOf(table, old)] = null;
            if (row is not null) rows[KeyOf(table, row)] = row;
            _bytes += Change.BytesOf(row ?? old);
        }
    }
}
