using ActorBroker.Connect.Columnar;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Lake;

/// <summary>Converts rows of boxed .NET values to column vectors, and writes them as one Parquet file.</summary>
internal static class LakeFile
{
    /// <param name="fields">Decimals need a precision.</param>
    /// <param name="valuesOf">Returns a column's value in each row. Only one column is converted at a time.</param>
    public static async Task WriteAsync(
        IReadOnlyList<DataField> fields, int rowCount, Func<DataField, object?[]> valuesOf, Stream to, CancellationToken ct)
    {
        Column[] columns = [.. fields.Select(ColumnOf)];

        // Decimals are always fixed-length byte arrays, as in the files that a directory may already hold, because readers may expect a
        // column to have the same physical type in every file.
        var writer = new ParquetFileWriter(columns, to, new(), hasFixedLengthDecimals: true) { WritesAllBounds = true };
        var leaves = fields.SelectMany(field => LeavesOf(field, valuesOf(field)));
        await writer.WriteRowGroupAsync(leaves, [.. Enumerable.Range(0, rowCount)], observe: null, ct);
        await writer.CompleteAsync(ct);
    }

    private static Column ColumnOf(DataField field) => field.Type.Kind switch
    {
        DataKind.Row => new(0, field.Name, DataType.Of(DataKind.Row)) { Children = [.. field.Type.Fields.Select(ColumnOf)] },
        DataKind.Array =>
            new(0, field.Name, DataType.Of(DataKind.Array)) { Children = [ColumnOf(new(Column.ElementName, field.Type.Item!))] },
        DataKind.Int16 => new(0, field.Name, DataType.Of(DataKind.Int32)),
        DataKind.Json => new(0, field.Name, TypeWidening.Text),
        _ => new(0, field.Name, field.Type),
    };

    private static IEnumerable<ColumnVector[]> LeavesOf(DataField field, object?[] values)
    {
        var arena = new ByteArena();
        var root = new ColumnVector(ColumnOf(new("", DataType.Row("", field))), arena);
        for (var row = 0; row < values.Length; row++) Set(root.Children[0], row, values[row]);
        foreach (var path in root.Leaves()) yield return path;
        arena.Release();
    }

    private static void Set(ColumnVector column, int slot, object? value)
    {
        switch (column.Kind, value)
        {
            case (_, null):
                break;
            case (DataKind.Row, object?[] members):
                column.Set(slot, 0);
                for (var i = 0; i < members.Length; i++) Set(column.Children[i], slot, members[i]);
                break;
            case (DataKind.Array, object?[] items):
                var first = column.AddList(slot, items.Length);
                for (var i = 0; i < items.Length; i++) Set(column.Children[0], first + i, items[i]);
                break;
            default:
                // LakeSchema has widened the column for every value.
                var fits = column.TrySet(slot, value);
                Check.That(fits);
                break;
        }
    }
}
