using System.Buffers;
using System.Text.Json;
using ActorBroker.Connect;
using ActorBroker.Connect.Columnar;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Tables;

/// <summary>Reads a committed version of a table for <c>connect verify</c>.</summary>
internal sealed class TableContent(TableWriter table) : ITableContent
{
    /// <summary>The type of each field's current column. A value that has stayed in a column of the field's earlier type counts as
    /// missing.</summary>
    public IReadOnlyDictionary<string, DataType> Types { get; } = table.Columns.Skip(IcebergSchema.RecordColumns.Count)
        .Where(column => IsLive(table, column.Id, column.Source)).DistinctBy(column => column.Source)
        .ToDictionary(column => column.Source, column => column.Type);

    public static ConnectOptions AddTo(ConnectOptions options, TableContext? tables) => tables is null ? options : options with
    {
        OpenTable = async (url, ct) => new TableContent(await TableWriter.OpenAsync(tables, url, options.Clock, ct)),
    };

    public Task ScanAsync(Func<byte[]?, byte[], Task> visit, CancellationToken ct) =>
        table.ScanAsync(table.Files.Where(file => file.ReferencedDataFile is null), async (buffer, rows) =>
        {
            var bytes = new ArrayBufferWriter<byte>();
            await using var json = new Utf8JsonWriter(bytes, RowJson.WriterOptions);
            foreach (var row in rows)
            {
                WriteRow(json, buffer.Root.Children.Skip(IcebergSchema.RecordColumns.Count), row);
                await json.FlushAsync(ct);
                await visit(buffer.Key.Has(row) ? buffer.Key.BytesAt(row).ToArray() : null, bytes.WrittenSpan.ToArray());
                bytes.ResetWrittenCount();
                json.Reset();
            }
        }, ct);

    public void Dispose() => table.Dispose();

    private static bool IsLive(TableWriter table, int id, string source) =>
        !table.State.IsRetired(id) && source != CellErrors.Source && !ColumnEvolution.IsDropped(source);

    private void WriteRow(Utf8JsonWriter json, IEnumerable<ColumnVector> columns, int slot)
    {
        json.WriteStartObject();
        foreach (var column in columns.Where(column => IsLive(table, column.Id, column.Source)).DistinctBy(column => column.Source))
        {
            json.WritePropertyName(column.Source);
            Write(json, column, slot);
        }

        json.WriteEndObject();
    }

    private void Write(Utf8JsonWriter json, ColumnVector column, int slot)
    {
        if (!column.Has(slot))
        {
            json.WriteNullValue();
        }
        else if (column.Kind == DataKind.Row)
        {
            WriteRow(json, column.Children, slot);
        }
        else if (column.Kind == DataKind.Array)
        {
            var (start, count) = column.RangeAt(slot);
            json.WriteStartArray();
            for (var i = 0; i < count; i++) Write(json, column.Children[0], start + i);
            json.WriteEndArray();
        }
        else
        {
            RowJson.Write(json, column.Type, ScalarCells.ValueAt(column, slot));
        }
    }
}
