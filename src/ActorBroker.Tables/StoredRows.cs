using System.Buffers;
using System.Text;
using System.Text.Json;
using ActorBroker.Connect.Columnar;
using ActorBroker.Log;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Tables;

/// <summary>Reads what a table's files hold, for a search that must miss nothing: also deleted rows, the files of earlier snapshots, and
/// the columns of dropped fields and earlier types.</summary>
internal static class StoredRows
{
    private const string RawValue = "_value";

    /// <param name="visit">Gets a buffer, all of whose rows are to be read.</param>
    public static async Task ReadAsync(TableWriter table, Func<RowBuffer, Task> visit, CancellationToken ct)
    {
        HashSet<string> seen = [];
        foreach (var list in table.Metadata.ManifestLists)
        {
            foreach (var manifest in ManifestFormat.ReadList(await table.Folder.ReadAsync(list, ct)).Where(each => seen.Add(each.Path)))
            {
                var files = ManifestFormat.ReadLiveEntries(await table.Folder.ReadAsync(manifest.Path, ct)).Select(entry => entry.File);
                foreach (var file in files.Where(each => each.ReferencedDataFile is null && seen.Add(each.Path)))
                {
                    await ReadFileAsync(table, file, visit, ct);
                }
            }
        }
    }

    public static List<RecordHeader> HeadersOf(RowBuffer rows, int row)
    {
        var (start, count) = rows.Headers.Has(row) ? rows.Headers.RangeAt(row) : default;
        var parts = rows.Headers.Children[0].Children;
        return [.. Enumerable.Range(start, count).Select(slot => new RecordHeader(
            Encoding.UTF8.GetString(parts[0].BytesAt(slot).Span), parts[1].Has(slot) ? parts[1].BytesAt(slot).ToArray() : null))];
    }

    /// <returns>The record's own value if the table stores that, and otherwise a JSON object by record field, whose names may
    /// repeat.</returns>
    public static byte[]? ValueOf(RowBuffer rows, int row)
    {
        if (rows.ColumnsOf(rows.Root, RawValue) is [{ Kind: DataKind.Bytes } raw] && rows.ValueColumns.Count() == 1)
        {
            return raw.Has(row) ? raw.BytesAt(row).ToArray() : null;
        }

        if (rows.ColumnsOf(rows.Root, SpareColumns.ValueSource) is [var whole, ..] && whole.Has(row)) return whole.BytesAt(row).ToArray();

        var bytes = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(bytes, RowJson.WriterOptions)) WriteFields(json, rows.ValueColumns, row);
        return bytes.WrittenSpan.ToArray();
    }

    private static async Task ReadFileAsync(TableWriter table, TableFile file, Func<RowBuffer, Task> visit, CancellationToken ct)
    {
        await using var reader = await DataFileReader.OpenAsync(await table.Folder.ReadAsync(file.Path, ct), ct);
        foreach (var group in reader.Groups)
        {
            var buffer = new RowBuffer(table.Columns);
            await reader.ReadAsync(group.Number, buffer, ct);
            await visit(buffer);
            buffer.Release();
        }
    }

    private static void WriteFields(Utf8JsonWriter json, IEnumerable<ColumnVector> columns, int slot)
    {
        json.WriteStartObject();
        foreach (var column in columns.Where(each => each.Has(slot)))
        {
            if (column is { Source: CellErrors.Source, Kind: DataKind.String })
            {
                WriteRefused(json, column.BytesAt(slot).Span);
                continue;
            }

            if (column is { Source: SpareColumns.ExtraSource, Kind: DataKind.String })
            {
                WriteExtra(json, column.BytesAt(slot).Span);
                continue;
            }

            var isDropped = ColumnEvolution.IsDropped(column.Source);
            json.WritePropertyName(isDropped ? column.Source[..^ColumnEvolution.DroppedName("").Length] : column.Source);
            Write(json, column, slot);
        }

        json.WriteEndObject();
    }

    /// <summary>A value that did not fit its column is still the field's.</summary>
    private static void WriteRefused(Utf8JsonWriter json, ReadOnlySpan<byte> errors)
    {
        foreach (var error in JsonSerializer.Deserialize<CellError[]>(errors) ?? []) json.WriteString(error.Field, error.Value);
    }

    /// <summary>Copies the members as they were written, because they can have text that .NET does not read.</summary>
    private static void WriteExtra(Utf8JsonWriter json, ReadOnlySpan<byte> members)
    {
        json.WritePropertyName("");
        json.WriteRawValue([.. "null,"u8, .. members[1..^1]], skipInputValidation: true);
    }

    private static void Write(Utf8JsonWriter json, ColumnVector column, int slot)
    {
        if (column.Kind == DataKind.Row)
        {
            WriteFields(json, column.Children, slot);
        }
        else if (column.Kind == DataKind.Array)
        {
            var (start, count) = column.RangeAt(slot);
            json.WriteStartArray();
            foreach (var item in Enumerable.Range(start, count).Where(column.Children[0].Has)) Write(json, column.Children[0], item);
            json.WriteEndArray();
        }
        else
        {
            RowJson.Write(json, column.Type, ScalarCells.ValueAt(column, slot));
        }
    }
}
