using System.Runtime.CompilerServices;
using ActorBroker.Registry.Rows;
using Parquet;
using Parquet.Data;
using Parquet.Schema;
using Leaf = Parquet.Schema.DataField;

namespace ActorBroker.Connect.Columnar;

/// <summary>Writes one Parquet file from column vectors, a row group at a time. The lake sink and tables both use it.</summary>
/// <param name="hasFixedLengthDecimals">See <see cref="ParquetTypes.PhysicalField"/>.</param>
internal sealed class ParquetFileWriter(
    IReadOnlyList<Column> columns, Stream to, ParquetOptions options, bool hasFixedLengthDecimals = false)
{
    private readonly ParquetSchema _schema = new(columns.Select(column => ParquetTypes.PhysicalField(column, hasFixedLengthDecimals)));
    private readonly LeafLevels _levels = new();
    private readonly List<(int Group, int Leaf, byte[] Min, byte[] Max)> _textBounds = [];
    private ParquetWriter? _writer;

    /// <summary>Observes a scalar column outside of any list as it is written.</summary>
    /// <param name="slots">The slots of its non-null values.</param>
    public delegate void ColumnObserver(ColumnVector column, ReadOnlySpan<int> slots);

    /// <summary>Whether text, floating-point and other columns get bounds in the footer, as integer columns always do.</summary>
    /// <remarks>Readers use bounds to skip row groups. The files of an Iceberg table do not need the additional bounds, because the table's
    /// manifests hold them.</remarks>
    public bool WritesAllBounds { get; init; }

    public long RowCount { get; private set; }

    /// <param name="leaves">The result of <see cref="ColumnVector.Leaves"/>. Each path is written before the next is requested.</param>
    /// <param name="rows">The slots of the rows to write.</param>
    public async Task WriteRowGroupAsync(IEnumerable<ColumnVector[]> leaves, int[] rows, ColumnObserver? observe, CancellationToken ct)
    {
        if (rows.Length == 0) return;
        var (writer, fields) = (await WriterAsync(ct), _schema.GetDataFields());
        var number = ParquetFooter.Of(writer).RowGroups.Count;
        using var group = writer.CreateRowGroup();
        foreach (var (leaf, path) in leaves.Index())
        {
            var field = fields[leaf];
            _levels.FromRows(path, rows);
            if (field.MaxRepetitionLevel == 0) observe?.Invoke(path[^1], _levels.Slots);
            if (WritesAllBounds && path[^1].Kind == DataKind.String) AddTextBounds(number, leaf, path[^1], _levels.Slots);
            await WriteAsync(group, field, path[^1], ct);
        }

        RowCount += rows.Length;
    }

    /// <summary>Copies the row groups of another file without decoding them.</summary>
    /// <returns>False if that file has a different schema.</returns>
    public async Task<bool> TryAppendAsync(byte[] file, CancellationToken ct)
    {
        await using var reader = await ParquetReader.CreateAsync(new MemoryStream(file), options, leaveStreamOpen: false, ct);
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
        return true;
    }

    /// <summary>Writes the footer. A file without rows has only its schema.</summary>
    public async Task CompleteAsync(CancellationToken ct)
    {
        var (writer, fields) = (await WriterAsync(ct), _schema.GetDataFields());
        var footer = ParquetFooter.Of(writer);
        ParquetFooter.RemoveBounds(footer, index => !KeepsLibraryBounds(fields[index].ClrType));
        foreach (var (group, leaf, min, max) in _textBounds)
        {
            var statistics = footer.RowGroups[group].Columns[leaf].MetaData!.Statistics!;
            (statistics.MinValue, statistics.MaxValue) = (min, max);
        }

        await writer.DisposeAsync();
    }

    /// <summary>Returns what must be equal for row groups to be copied between files. That includes the name, because each column chunk
    /// stores its column's name, and Java's Parquet reader finds the chunk by it.</summary>
    private static (int?, string, Parquet.Meta.Type?, int?) ShapeOf(Parquet.Meta.SchemaElement each) =>
        (each.FieldId, each.Name, each.Type, each.Precision);

    /// <summary>Whether the bounds that Parquet.Net computes for this type stay in the footer. Those of UUIDs are removed, because they
    /// have the wrong byte order. Those of text are computed by this class, because Parquet.Net sees text only as bytes.</summary>
    private bool KeepsLibraryBounds(Type type) => type == typeof(int) || type == typeof(long)
        || (WritesAllBounds && (type == typeof(float) || type == typeof(double) || type == typeof(BigDecimal) || type == typeof(bool)));

    private void AddTextBounds(int group, int leaf, ColumnVector column, ReadOnlySpan<int> slots)
    {
        if (slots.IsEmpty) return;
        var min = column.BytesAt(slots[0]).Span;
        var max = min;
        foreach (var slot in slots)
        {
            var text = column.BytesAt(slot).Span;
            if (text.SequenceCompareTo(min) < 0) min = text;
            else if (text.SequenceCompareTo(max) > 0) max = text;
        }

        _textBounds.Add((group, leaf, min.ToArray(), max.ToArray()));
    }

    private async Task<ParquetWriter> WriterAsync(CancellationToken ct)
    {
        if (_writer is not null) return _writer;
        _writer = await ParquetWriter.CreateAsync(_schema, to, options, cancellationToken: ct);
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
            var values = BufferPool<T>.Shared.Rent(slots.Length);
            for (var i = 0; i < slots.Length; i++) values[i] = valueAt(slots[i]);
            await group.WriteAllPartsAsync<T>(field, values.AsMemory(0, slots.Length), _levels.Definitions, _levels.Repetitions, ct);
            BufferPool<T>.Shared.Return(values, RuntimeHelpers.IsReferenceOrContainsReferences<T>());
        }
    }
}
