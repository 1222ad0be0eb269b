using System.Runtime.CompilerServices;
using ActorBroker.Connect.Columnar;
using ActorBroker.Registry.Rows;
using Parquet;
using Parquet.Data;
using Leaf = Parquet.Schema.DataField;
using Physical = Parquet.Meta.Type;

namespace ActorBroker.Tables;

/// <summary>Reads a file of <see cref="DataFileWriter"/> by field ID, into the same or any later schema of its table.</summary>
internal sealed class DataFileReader : IAsyncDisposable
{
    private readonly ParquetReader _reader;
    private readonly Dictionary<int, Leaf> _fields;
    private readonly LeafLevels _levels = new();

    private DataFileReader(ParquetReader reader)
    {
        ParquetTypes.RemoveAnnotations(reader.Metadata!.Schema);
        (_reader, _fields) = (reader, reader.Schema.GetDataFields().ToDictionary(field => field.SchemaElement!.FieldId!.Value));
    }

    /// <summary>The row groups, with an estimate of their size in a buffer.</summary>
    public IEnumerable<(int Number, int Rows, long Bytes)> Groups => _reader.Metadata!.RowGroups.Select((group, number) => (
        number, (int)group.NumRows, group.Columns.Sum(chunk => chunk.MetaData!.TotalUncompressedSize + (4 * chunk.MetaData.NumValues))));

    public static async Task<DataFileReader> OpenAsync(byte[] file, CancellationToken ct) =>
        new(await ParquetReader.CreateAsync(new MemoryStream(file), DataFileWriter.Options, leaveStreamOpen: false, ct));

    /// <summary>Appends a row group to a buffer.</summary>
    /// <returns>The number of its first row there.</returns>
    public async Task<int> ReadAsync(int number, RowBuffer into, CancellationToken ct)
    {
        using var group = _reader.OpenRowGroupReader(number);
        var first = into.AddRows((int)group.RowCount);
        var leaves = into.Root.Leaves().Select(path => (path, Array.ConvertAll(path, column => column.ElementCount))).ToArray();
        foreach (var (path, elementCounts) in leaves)
        {
            var column = path[^1];
            if (!_fields.TryGetValue(column.Id, out var field)) continue;
            await ((field.SchemaElement!.Type, column.Kind) switch
            {
                (Physical.BOOLEAN, _) => Read<bool>((slot, value) => column.Set(slot, value ? 1 : 0)),
                (Physical.INT32, DataKind.Decimal) => Read<int>((slot, value) => column.SetUnscaled(slot, value)),
                (Physical.INT64, DataKind.Decimal) => Read<long>((slot, value) => column.SetUnscaled(slot, value)),
                (_, DataKind.Decimal) => Read<BigDecimal>((slot, value) => column.SetUnscaled(slot, (Int128)value.UnscaledValue)),
                (_, DataKind.Uuid) => Read<Guid>(column.SetUuid),
                (Physical.INT32, _) => Read<int>((slot, value) => column.Set(slot, value)),
                (Physical.INT64, _) => Read<long>(column.Set),
                (Physical.FLOAT, _) => Read<float>((slot, value) => column.SetDouble(slot, value)),
                (Physical.DOUBLE, _) => Read<double>(column.SetDouble),
                _ => Read<ReadOnlyMemory<byte>>((slot, value) => column.SetBytes(slot, value.Span)),
            });

            async Task Read<T>(Action<int, T> set)
                where T : struct
            {
                var count = (int)group.GetMetadata(field)!.MetaData!.NumValues;
                var values = BufferPool<T>.Shared.Rent(count);
                _levels.Reset(count);
                await group.ReadRawAsync(field, values.AsMemory(0, count), _levels.Definitions, _levels.Repetitions, ct);
                _levels.ToRows(path, first, elementCounts);
                var slots = _levels.Slots;
                for (var i = 0; i < slots.Length; i++) set(slots[i], values[i]);
                BufferPool<T>.Shared.Return(values, RuntimeHelpers.IsReferenceOrContainsReferences<T>());
            }
        }

        return first;
    }

    public ValueTask DisposeAsync() => _reader.DisposeAsync();
}
