using ActorBroker.Connect.Columnar;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Tables;

/// <summary>Writes values into their columns. A value that does not fit widens its column, or becomes a null with an error.</summary>
internal sealed class CellWriter(RowBuffer buffer, TableState state, ColumnEvolution evolution, CellErrors errors)
{
    public void Put(FieldBinding field, int row, object? value) => Put(field, row, row, value);

    /// <summary>Converts a text to the column's type.</summary>
    public void PutText(ColumnVector column, int row, string text)
    {
        try
        {
            ScalarCells.Parse(column, row, text);
        }
        catch (FormatException cause)
        {
            Reject(column, row, row, text, cause.Message);
        }
    }

    public void Reject(ColumnVector column, int row, int slot, string text, string reason)
    {
        column.Clear(slot);
        errors.Add(row, new(PathOf(buffer.Root, column) ?? column.Source, text, reason));
    }

    private static string? PathOf(ColumnVector parent, ColumnVector column) => parent.Children
        .Select(child => child == column ? child.Source : PathOf(child, column) is { } rest ? $"{child.Source}.{rest}" : null)
        .FirstOrDefault(path => path is not null);

    /// <returns>Null unless the value is a finite number or an infinite date that the column would change.</returns>
    private static DataType? WiderTypeFor(ColumnVector column, DataType type, object value) => (column.Kind, value) switch
    {
        (DataKind.Decimal, DecimalValue { IsFinite: true } number) when !ScalarCells.Fits(number, column.Type) =>
            ColumnTypes.For(type, 1) is { Kind: DataKind.Decimal } own && ScalarCells.Fits(number, own) ? own : TypeWidening.Text,
        (DataKind.Float64, DecimalValue { IsFinite: true } number) when TypeWidening.ExactDouble(number.Text) is null => TypeWidening.Text,
        (DataKind.Float64, long number) when !JsonTokens.IsSafe(number) => TypeWidening.Text,
        _ => InfiniteTimes.Is(column.Type, value) ? TypeWidening.Text : null,
    };

    private void Put(FieldBinding binding, int row, int slot, object? value)
    {
        if (value is null) return;
        var (column, type, children) = binding;
        switch (column.Kind)
        {
            case DataKind.Row:
                var fields = (object?[])value;
                column.Set(slot, 0);
                for (var i = 0; i < children.Length; i++) Put(children[i], row, slot, fields[i]);
                break;
            case DataKind.Array:
                var items = (object?[])value;
                var first = column.AddList(slot, items.Length);
                for (var i = 0; i < items.Length; i++) Put(children[0], row, first + i, items[i]);
                break;
            case DataKind.Decimal or DataKind.Time:
                PutScalar(column, type, row, slot, value);
                break;
            default:
                if (!column.TrySet(slot, value)) PutScalar(column, type, row, slot, value);
                break;
        }
    }

    /// <summary>For a value that may need a conversion, or be out of range.</summary>
    private void PutScalar(ColumnVector column, DataType type, int row, int slot, object value)
    {
        try
        {
            if (WiderTypeFor(column, type, value) is { } wider && CanWiden(column)) column = evolution.Widen(column, wider);
            ScalarCells.Put(column, slot, type, value);
        }
        catch (FormatException cause)
        {
            Reject(column, row, slot, RowJson.ToText(type, value)!, cause.Message);
        }
    }

    /// <summary>Only the values of top-level columns can be converted.</summary>
    private bool CanWiden(ColumnVector column) =>
        buffer.Root.Children.Contains(column) && !evolution.IsDeclared(column) && !state.IsRetired(column.Id);
}
