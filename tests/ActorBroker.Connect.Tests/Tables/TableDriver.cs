using System.Text;
using ActorBroker.Client;
using ActorBroker.Connect.Columnar;
using ActorBroker.Log;
using ActorBroker.Objects;
using ActorBroker.Registry.Codecs;
using ActorBroker.Registry.Rows;
using ActorBroker.Tables;

namespace ActorBroker.Connect.Tests.Tables;

/// <summary>Writes a table without a cluster. Every step opens it again, as after a failover.</summary>
internal sealed class TableDriver(IObjectStore store, TableLayout? layout = null)
{
    public TableContext TableContext { get; init; } = new(store);

    public RecordCodecs Codecs { get; init; } = new((RegistryClient)null!);

    public TimeSpan Retention { get; init; } = TimeSpan.FromDays(1);

    public string? Url { get; set; }

    /// <summary>The declared column types, as in the setting <c>table.columns</c>. They may change while the table has rows.</summary>
    public string Declared { get; set; } = layout?.Columns ?? "";

    /// <summary>The column or transform to partition by, such as <c>day(paid)</c>. It may change while the table has rows.</summary>
    public string PartitionBy { get; set; } = "";

    public int TopicPartitions { get; set; } = 2;

    /// <summary>The end of each partition of the log, if the table has yet to read some records.</summary>
    public long[] LogEnds { get; set; } = [];

    public static ConsumeResult<byte[], byte[]> Record(string? key, string? value) =>
        new(new("items", 0), Offset.Zero, 0, Batches.Bytes(key), Batches.Bytes(value), [], default);

    public async Task<TableWriter> OpenAsync() => Url is null
        ? TableWriter.Create(TableContext, new("items", Guid.Empty, layout ?? new()), TimeProvider.System)
        : await TableWriter.OpenAsync(TableContext, Url, TimeProvider.System, default);

    public Task<string[]> WriteAsync(params string?[] values) => CommitAsync(values.Select(value => Record(null, value)));

    /// <summary>Commits the records at the next offsets, and then any merge that is due.</summary>
    /// <returns>The reasons of the dead letters.</returns>
    public async Task<string[]> CommitAsync(params IEnumerable<ConsumeResult<byte[], byte[]>> records)
    {
        using var table = await OpenAsync();
        table.Apply(new("items", Guid.Empty, (layout ?? new()) with { Columns = Declared }) { PartitionBy = PartitionBy });
        var batch = table.NewBatch();
        batch.TopicPartitions = TopicPartitions;
        foreach (var record in records)
        {
            await batch.AddAsync(record with { Offset = new(batch.Offsets.ElementAtOrDefault(record.Partition)) }, Codecs, default);
        }

        batch.Changes.LogEnds = LogEnds;
        await table.WriteAsync(batch, default);
        await table.PrepareAsync(Retention, default);
        if (table.NeedsMerge)
        {
            await table.MergeAsync(default);
            await table.PrepareAsync(Retention, default);
        }

        Url = table.Version!.MetadataUrl;
        return [.. batch.Rejections.Select(rejection => rejection.Reason)];
    }

    public async Task CleanAsync()
    {
        using var table = await OpenAsync();
        await TableCleaner.CleanAsync(table.Folder, table.Version!, TimeSpan.Zero, TimeProvider.System, default);
    }

    public async Task<string?> AlarmAsync()
    {
        using var table = await OpenAsync();
        return table.Alarm;
    }

    /// <summary>The names and types of the columns, except for the record metadata columns that every table has.</summary>
    public async Task<string> ColumnsAsync()
    {
        using var table = await OpenAsync();
        var columns = table.Columns.Skip(IcebergSchema.RecordColumns.Count);
        return string.Join(", ", columns.Select(each => $"{each.Name} {IcebergSchema.NameOf(each.Type)}"));
    }

    /// <returns>The values of the named columns, or else of <see cref="ColumnsAsync"/>, by partition and offset.</returns>
    public async Task<string[]> RowsAsync(params string[] names)
    {
        using var table = await OpenAsync();
        SortedDictionary<(long, long), string> found = [];
        await table.ScanAsync(table.Files.Where(file => file.ReferencedDataFile is null), (buffer, rows) =>
        {
            var columns = names is [] ? buffer.ValueColumns : names.Select(name => buffer.Root.Children.Single(each => each.Name == name));
            foreach (var row in rows) found.Add((buffer.Partition[row], buffer.Offset[row]), Show(columns, row));
            return Task.CompletedTask;
        }, default);
        Assert.Equal(table.RowCount, found.Count);
        return [.. found.Values];
    }

    private static string Show(IEnumerable<ColumnVector> columns, int slot) => string.Join('|', columns.Select(each => Show(each, slot)));

    private static string Show(ColumnVector column, int slot) => !column.Has(slot) ? "" : column.Kind switch
    {
        DataKind.String or DataKind.Bytes => Encoding.UTF8.GetString(column.BytesAt(slot).Span),
        DataKind.Float32 or DataKind.Float64 => $"{column.DoubleAt(slot)}",
        DataKind.Decimal => DecimalValue.Of(column.UnscaledAt(slot), column.Type.Scale).Text,
        DataKind.Row => $"({Show(column.Children, slot)})",
        DataKind.Array when column.RangeAt(slot) is var (start, count) =>
            $"[{string.Join(',', Enumerable.Range(start, count).Select(item => Show(column.Children[0], item)))}]",
        _ => $"{column[slot]}",
    };
}
