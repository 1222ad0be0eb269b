using ActorBroker.Client;
using ActorBroker.Connect;
using ActorBroker.Connect.Codecs;
using ActorBroker.Connect.Running;

namespace ActorBroker.Tables;

/// <summary>Decides when a table takes records, merges files and releases retention, and commits each version.</summary>
/// <remarks>A commit is one Kafka transaction with the metadata's URL and the dead letters, so a replaced worker cannot make one.
/// Records wait in the log until their commit is due, and take no memory meanwhile.</remarks>
internal sealed class TableRun(TableContext site, ConnectorContext context, ConnectorTransactions log) : IAsyncDisposable
{
    public const string AlarmEntry = "alarm";
    public static readonly TimeSpan Poll = TimeSpan.FromSeconds(1);

    /// <summary>Retention is released only once in this many commit intervals, because that changes the cluster's metadata.</summary>
    private const int IntervalsPerRelease = 5;
    private readonly RecordCodecs _codecs = new(context.Client);
    private readonly TableBackground _background = new(site, context.Clock);
    private TableWriter? _table;
    private long? _caughtUpAt;
    private long? _releasedAt;
    private long _batchRecords = 100_000;
    private bool _mayNeedMerge = true;

    /// <returns>The pause before the next step.</returns>
    public async Task<TimeSpan> StepAsync(TopicDescription topic, TableOptions options, CancellationToken ct)
    {
        var table = await OpenAsync(options, ct);
        var version = table.Version;
        await ReleaseAsync(table, options, ct);
        var (began, isDue) = (context.Clock.GetTimestamp(), HasPassed(_caughtUpAt, options.CommitInterval));
        var ends = await TableTail.OffsetsAsync(context.Client.Admin, topic, OffsetSpec.Latest, ct);
        if (TableTail.LagOf(table.Offsets, ends) >= (isDue ? 1 : _batchRecords))
        {
            await site.RunLimitedAsync(() => TakeRecordsAsync(table, ends, options, ct), ct);
            if (TableTail.LagOf(table.Offsets, ends) == 0) _caughtUpAt = began;
        }

        _mayNeedMerge = _mayNeedMerge && table.NeedsMerge;
        if (_mayNeedMerge) await site.RunLimitedAsync(() => table.MergeAsync(ct), ct);
        if (_mayNeedMerge || (isDue && table.HasExpiredSnapshots(options.SnapshotRetention))) await CommitAsync(table, options, null, ct);
        await _background.StepAsync(table.Folder, table.Version!, options.CleanupDelay);
        var alarm = AlarmOf(table, options, ends) ?? _background.Alarm;
        await log.CommitAsync([], [], new Dictionary<string, string?> { [AlarmEntry] = alarm }, 0, ct);
        return table.Version != version ? TimeSpan.Zero : options.CommitInterval < Poll ? options.CommitInterval : Poll;
    }

    public ValueTask DisposeAsync()
    {
        _table?.Dispose();
        return _background.DisposeAsync();
    }

    private bool HasPassed(long? since, TimeSpan time) => since is null || context.Clock.GetElapsedTime(since.Value) >= time;

    private string? AlarmOf(TableWriter table, TableOptions options, long[] ends)
    {
        var (layout, reset) = (table.Metadata.Layout, $"`actorbroker connect offsets {context.Name} --reset` builds a new table");
        return !layout.Satisfies(options.Layout)
            ? $"the table keeps mode {layout.ModeName}, partitioning {layout.Partitioning} and format {layout.Format}: {reset}"
            : ends.Length > TableNames.PartitionsMax ? $"retention deletes nothing in partitions from {TableNames.PartitionsMax} on"
            : TableTail.LagOf(ends, table.Offsets) > 0 ? $"the table is ahead of the log. After an unclean leader election, {reset}"
            : null;
    }

    private async Task<TableWriter> OpenAsync(TableOptions options, CancellationToken ct)
    {
        if (_table is null && log.Positions.TryGetValue(TableNames.MetadataEntry, out var url))
        {
            _table = await TableWriter.OpenAsync(site, url, context.Clock, ct);
        }

        // A table that has read nothing yet can still follow all settings.
        if (_table is null || (_table.Offsets is [] && !_table.Metadata.Layout.Satisfies(options.Layout)))
        {
            await CommitAsync(_table = TableWriter.Create(site, options, context.Clock), options, null, ct);
        }

        _table.Metadata.Layout = _table.Metadata.Layout with { Columns = options.Layout.Columns };
        return _table;
    }

    private async Task TakeRecordsAsync(TableWriter table, long[] ends, TableOptions options, CancellationToken ct)
    {
        var batch = await TableTail.ReadAsync(table, ends, context.Client, _codecs, context.Clock, ct);

        // Under load, a commit is made as soon as a batch would be full, so that no backlog is left when the interval ends.
        if (batch.Fill > 0.1) _batchRecords = Math.Max(1, (long)((batch.Accepted + batch.Rejections.Count) / batch.Fill));
        await table.WriteAsync(batch, ct);
        await CommitAsync(table, options, batch, ct);
    }

    private async Task CommitAsync(TableWriter table, TableOptions options, TableBatch? batch, CancellationToken ct)
    {
        var version = await table.PrepareAsync(options.SnapshotRetention, ct);
        Dictionary<string, string?> entries = new()
        {
            [TableNames.MetadataEntry] = version.MetadataUrl,
            [TableNames.OffsetsEntry] = string.Join(',', table.Offsets),
            [TableNames.RowsEntry] = $"{table.RowCount}",
            [TableNames.FilesEntry] = $"{table.Files.Count()}",
            [TableNames.BytesEntry] = $"{table.Files.Sum(file => file.Bytes)}",
            [TableNames.CommittedEntry] = $"{table.Metadata.UpdatedMs}",
            [TableNames.ModeEntry] = table.Metadata.Layout.ModeName,
            [TableNames.PartitioningEntry] = table.Metadata.Layout.Partitioning,
        };
        await log.CommitAsync([], batch?.Rejections ?? [], entries, batch?.Accepted ?? 0, ct);
        _mayNeedMerge = true;
    }

    /// <summary>A fenced worker can only set older offsets, which retain more. After a reset, this lowers the offsets before any
    /// read.</summary>
    private async Task ReleaseAsync(TableWriter table, TableOptions options, CancellationToken ct)
    {
        if (!HasPassed(_releasedAt, IntervalsPerRelease * options.CommitInterval)) return;
        var released = table.Offsets is [] ? "" : $"{options.TopicId:N}/{string.Join(',', table.Offsets.Take(TableNames.PartitionsMax))}";
        if (released == options.ReleasedOffsets) return;
        var setting = new Dictionary<string, string> { [TableNames.Offsets] = released };
        await context.Client.Admin.AlterConfigsAsync(options.Topic, setting, ct: ct);
        _releasedAt = context.Clock.GetTimestamp();
    }
}
