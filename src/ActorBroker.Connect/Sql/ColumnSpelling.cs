using System.Text.Json.Nodes;

namespace ActorBroker.Connect.Sql;

/// <summary>Gives fields the spelling of their columns, for a database whose column names ignore case.</summary>
/// <remarks>Plain JSON is left alone: without a fixed set of fields, <c>n</c> and <c>N</c> may be two of them.</remarks>
internal sealed class ColumnSpelling(TableShape? shape)
{
    private readonly HashSet<string> _columns = new(shape?.Columns ?? [], StringComparer.OrdinalIgnoreCase);
    private readonly List<(string Field, string Column)> _renames = [];

    public RowChange Apply(RowChange row)
    {
        if (!row.HasFixedFields && row.Action != RowAction.Delete) return row;
        _renames.Clear();
        foreach (var part in (ReadOnlySpan<JsonObject?>)[row.Key, row.Fields, row.Before])
        {
            for (var i = 0; i < part?.Count; i++) Find(part.GetAt(i).Key);
        }

        foreach (var name in row.Unchanged) Find(name);

        // A row that has both spellings keeps them, and the target refuses it.
        foreach (var (field, column) in _renames) row = row.Has(column) ? row : row.RenameField(field, column);
        return row;
    }

    private void Find(string field)
    {
        if (!_columns.TryGetValue(field, out var column)) _columns.Add(field);
        else if (column != field && column != SqlTable.Origin) _renames.Add((field, column));
    }
}
