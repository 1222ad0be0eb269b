using ActorBroker.Connect.Columnar;

namespace ActorBroker.Tables;

/// <summary>Before rows are written, moves values out of retired columns: those that were replaced when their field changed its type. A
/// value that does not fit the new column stays in the old one.</summary>
internal static class ColumnConversion
{
    /// <returns>A column in which a value has stayed, or null.</returns>
    public static ColumnVector? Apply(RowBuffer buffer, TableState state, IEnumerable<int> rows)
    {
        ColumnVector? kept = null;
        foreach (var old in buffer.ValueColumns.Where(column => state.Columns.GetValueOrDefault(column.Id)?.Converts == true))
        {
            var successor = buffer.ColumnsOf(buffer.Root, old.Source).FirstOrDefault(column => !state.IsRetired(column.Id));
            foreach (var row in rows.Where(old.Has))
            {
                if (successor is { Children: [] } && TryConvert(old, successor, row)) old.Clear(row);
                else kept = old;
            }
        }

        return kept;
    }

    private static bool TryConvert(ColumnVector from, ColumnVector to, int row)
    {
        try
        {
            ScalarCells.Parse(to, row, ScalarCells.TextAt(from, row));
            return true;
        }
        catch (FormatException)
        {
            return false;
        }
    }
}
