using ActorBroker.Connect.MySql.Binlog;

namespace ActorBroker.Connect.MySql;

/// <summary>Tells the alterations that change no value from the others. A statement has only the new declaration of a column, and the
/// catalog is ahead of the connector, so the offsets keep the declarations at its position.</summary>
internal sealed class DeclaredColumns(MySqlCapture capture)
{
    private const int CharsetKey = 0;

    /// <summary>By table, the declarations by column number, and the table's character set.</summary>
    private static readonly StateFamily<Dictionary<int, string>?> Declared = new("declared ", StateJson.Of<Dictionary<int, string>>());
    private readonly BinlogProgress _progress = capture.Progress;
    private readonly Dictionary<TableName, (CatalogTable Table, BinlogPlace ReadBefore)> _offered = [];

    /// <summary>The table must be as it is at the connector's position.</summary>
    public void Store(CatalogTable table, TableDefinition definition)
    {
        Dictionary<int, string> declared = new() { [CharsetKey] = table.Charset };
        foreach (var column in table.Columns)
        {
            if (definition.Find(column.Row.Name) is { } known) declared[known.Number] = column.Declaration;
        }

        Store(definition, declared);
    }

    /// <summary>The table is stored once the connector has reached the place without a statement about it.</summary>
    public void Offer(CatalogTable table, BinlogPlace readBefore) => _offered[capture.Settings.Fold(table.Name)] = (table, readBefore);

    public void Withdraw(TableName name) => _offered.Remove(capture.Settings.Fold(name));

    public void StoreReached()
    {
        foreach (var (name, (table, _)) in _offered.Where(each => !_progress.Reached.IsBefore(each.Value.ReadBefore)).ToList())
        {
            _offered.Remove(name);
            if (capture.DefinitionOf(name) is { } definition) Store(table, definition);
        }
    }

    public void Remove(TableDefinition table) => Store(table, null);

    /// <summary>Follows a statement.</summary>
    /// <returns>Its edits that may change values or keys.</returns>
    public List<ColumnEdit> Apply(TableEdit edit, TableDefinition before, TableDefinition after, bool isStrict)
    {
        var declared = edit.Effects.HasFlag(TableEffects.Rewritten) || edit.ChangesCharset ? null : _progress[EntryOf(before)];
        var changing = edit.Columns.FindAll(column => !KeepsValues(column));
        foreach (var column in edit.Columns.Where(column => column.Type is not null || column.To is null))
        {
            // IF NOT EXISTS can make the server skip a new column.
            if (before.Find(column.From ?? column.To) is { } old) declared?.Remove(old.Number);
            if (declared is null || (column.From is null && before.Find(column.To) is not null)) continue;
            if (column.Declaration is { } now && after.Find(column.To) is { } known)
            {
                declared[known.Number] = $"{now.InTable(declared[CharsetKey])}";
            }
        }

        Store(before, declared);
        return changing;

        bool KeepsValues(ColumnEdit column)
        {
            if (column.Declaration is not { } now) return false;
            if (column.From is null) return now.BeginsAsNull && !edit.SetsDefault;
            if (column.To != before.Find(column.From)?.Name || (now.IsMoved && before.IsKey(column.From))) return false;
            if (declared?.GetValueOrDefault(before.Find(column.From)!.Number) is not { } sql) return false;

            // Without a primary key, the key is a unique index whose columns are NOT NULL.
            return ColumnDeclaration.Parse(sql) is { } old && (before.HasPrimaryKey || now.IsNullable == old.IsNullable)
                && now.InTable(declared[CharsetKey]).KeepsValuesOf(old.InTable(declared[CharsetKey]), isStrict);
        }
    }

    private static StateEntry<Dictionary<int, string>?> EntryOf(TableDefinition table) => Declared[$"{table.Database}.{table.Table}"];

    private void Store(TableDefinition table, Dictionary<int, string>? declared) => _progress[EntryOf(table)] = declared;
}
