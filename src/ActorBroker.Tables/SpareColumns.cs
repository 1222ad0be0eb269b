using System.Buffers;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Tables;

/// <summary>Fills the columns that keep what has no column of its own. Each is added when it is first needed.</summary>
/// <remarks><c>_value</c> has a record's value whole, and <c>_extra</c> is a JSON object of the fields that cannot have a column.</remarks>
internal sealed class SpareColumns(RowBuffer buffer)
{
    /// <summary>Placeholders for the source field, like <see cref="CellErrors.Source"/>.</summary>
    public const string ValueSource = "(the record's whole value)", ExtraSource = "(fields without a column)";
    private static readonly DataType Binary = DataType.Of(DataKind.Bytes);
    private readonly ArrayBufferWriter<byte> _extra = new();
    private int _extraRow = -1;

    /// <summary>Whether a field of this name would be taken for a column that the writer fills.</summary>
    public static bool IsReserved(string field) => field is ValueSource or ExtraSource or CellErrors.Source;

    public void PutValue(int row, ReadOnlySpan<byte> value) => buffer.WriterColumn(ValueSource, "_value", Binary).SetBytes(row, value);

    /// <param name="member">The field's name, a colon and its value, as they were written.</param>
    public void AddField(int row, ReadOnlySpan<byte> member)
    {
        if (row != _extraRow) _extra.ResetWrittenCount();
        _extra.Write(row == _extraRow ? ","u8 : "{"u8);
        _extra.Write(member);
        _extraRow = row;
    }

    /// <summary>Stores the fields that <see cref="AddField"/> has collected for the row.</summary>
    public void CompleteFields(int row)
    {
        if (row != _extraRow) return;
        _extra.Write("}"u8);
        buffer.WriterColumn(ExtraSource, "_extra", TypeWidening.Text).SetBytes(row, _extra.WrittenSpan);
    }
}
