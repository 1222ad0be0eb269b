using System.Buffers;
using System.IO.Compression;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using ActorBroker.Connect.Lake;
using ActorBroker.Connect.Rows;
using Parquet;
using Parquet.Data;
using Parquet.Schema;
using Leaf = Parquet.Schema.DataField;

namespace ActorBroker.Connect.Tables;

/// <summary>Writes one Parquet data file, a row group at a time.</summary>
/// <param name="hasKeys">Whether to collect <see cref="Keys"/>.</param>
internal sealed class DataFileWriter(IReadOnlyList<Column> columns, Stream to, bool hasKeys)
{
    /// <summary>Keeps the manifests of wide tables small.</summary>
    private const int StatisticsMax = 100;
    private readonly ParquetSchema _schema = new(columns.Select(ParquetTypes.PhysicalField));
    private readonly SortedDictionary<int, ColumnMetrics> _metrics = [];
    private readonly LeafLevels _levels = new();
    private readonly List<RowKey> _keys = [];
    private ParquetWriter? _writer;

    public static ParquetOptions Options =>
        new() { CompressionMethod = CompressionMethod.Zstd, CompressionLevel = CompressionLevel.Fastest, UseBigDecimal = true };

    public long RowCount { get; private set; }

    /// <summary>The <see cref="RowKey"/> of each row.</summary>
    public ReadOnlySpan<byte> Keys => MemoryMarshal.AsBytes(CollectionsMarshal.AsSpan(_keys));

    public async Task AddAsync(RowBuffer buffer, int[] rows, CancellationToken ct)
    {
        if (rows.Length == 0) return;
        using var group = (await WriterAsync(ct)).CreateRowGroup();
        foreach (var (field, path) in _schema.GetDataFields().Zip(buffer.Root.Leaves()))
        {
            var column = path[^1];
            _levels.FromRows(path, rows);
            if (field.MaxRepetitionLevel == 0 && _metrics.Count < StatisticsMax) _metrics.TryAdd(column.Id, new(column.Id, column.Kind));
            _metrics.GetValueOrDefault(column.Id)?.Add(column, _levels.Slots, rows.Length);
            await WriteAsync(group, field, column, ct);
        }

        RowCount += rows.Length;
        if (hasKeys) _keys.AddRange(rows.Select(row => RowKey.Of((int)buffer.Partition[row], buffer.Key.BytesAt(row).Span)));
    }

    /// <summary>Copies the row groups of another data file without decoding them.</summary>
    /// <returns>False if it has an earlier schema.</returns>
    public async Task<bool> TryAppendAsync(byte[] file, IEnumerable<ColumnStatistics> statistics, byte[] keys, CancellationToken ct)
    {
        await using var reader = await ParquetReader.CreateAsync(new MemoryStream(file), Options, leaveStreamOpen: false, ct);
        var (footer, source) = (ParquetFooter.Of(await WriterAsync(ct)), reader.Metadata!);
        if (!footer.Schema.Select(ShapeOf).SequenceEqual(source.Schema.Select(ShapeOf))) return false;
        foreach (var chunk in source.RowGroups.SelectMany(group => group.Columns))
        {
            var pages = file.AsMemory((int)chunk.MetaData!.DataPageOffset, (int)chunk.MetaData.TotalCompressedSize);
            chunk.FileOffset = chunk.MetaData.DataPageOffset = to.Position;
            await to.WriteAsync(pages, ct);
        }

        footer.RowGroups.AddRange(source.RowGroups);
        (footer.NumRows, RowCount) = (footer.NumRows + source.NumRows, RowCount + source.NumRows);
        _keys.AddRange(MemoryMarshal.Cast<byte, RowKey>(keys));
        var kinds = Column.KindsOf(columns);
        foreach (var column in statistics)
        {
            _metrics.TryAdd(column.Id, new(column.Id, kinds[column.Id]));
            _metrics[column.Id].Add(column);
        }

        return true;
    }

    /// <summary>Writes the footer of a file that has rows.</summary>
    public async Task<ColumnStatistics[]> CompleteAsync()
    {
        var (footer, fields) = (ParquetFooter.Of(_writer!), _schema.GetDataFields());
        ParquetFooter.RemoveBounds(footer, index => fields[index].ClrType != typeof(int) && fields[index].ClrType != typeof(long));
        await _writer!.DisposeAsync();
        return [.. _metrics.Values.Select(metrics => metrics.ToStatistics())];
    }

    private static (int?, Parquet.Meta.Type?, int?) ShapeOf(Parquet.Meta.SchemaElement each) => (each.FieldId, each.Type, each.Precision);

    private async Task<ParquetWriter> WriterAsync(CancellationToken ct)
    {
        if (_writer is not null) return _writer;
        _writer = await ParquetWriter.CreateAsync(_schema, to, Options, cancellationToken: ct);
        var afterRoot = 1;
        ParquetTypes.Annotate(columns, ParquetFooter.Of(_writer).Schema, ref afterRoot);
        return _writer;
    }

    private Task WriteAsync(ParquetRowGroupWriter group, Leaf field, ColumnVector column, CancellationToken ct)
    {
        return column.Kind switch
        {
            DataKind.Boolean => Write(slot => column[slot] != 0),
            DataKind.Int32 or DataKind.Date => Write(slot => (int)column[slot]),
            DataKind.Float32 => Write(slot => (float)column.DoubleAt(slot)),
            DataKind.Float64 => Write(column.DoubleAt),
            DataKind.String or DataKind.Bytes => Write(column.BytesAt),
            DataKind.Uuid => Write(slot => new Guid(column.BytesAt(slot).Span)),
            DataKind.Decimal when field.ClrType == typeof(int) => Write(slot => (int)column.UnscaledAt(slot)),
            DataKind.Decimal when field.ClrType == typeof(long) => Write(slot => (long)column.UnscaledAt(slot)),
            DataKind.Decimal => Write(slot => new BigDecimal(column.UnscaledAt(slot), column.Type.Precision, column.Type.Scale)),
            _ => Write(slot => column[slot]),
        };

        async Task Write<T>(Func<int, T> valueAt)
            where T : struct
        {
            var slots = _levels.Slots;
            var values = ArrayPool<T>.Shared.Rent(slots.Length);
            for (var i = 0; i < slots.Length; i++) values[i] = valueAt(slots[i]);
            await group.WriteAllPartsAsync<T>(field, values.AsMemory(0, slots.Length), _levels.Definitions, _levels.Repetitions, ct);
            ArrayPool<T>.Shared.Return(values, RuntimeHelpers.IsReferenceOrContainsReferences<T>());
        }
    }
}
