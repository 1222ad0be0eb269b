using ActorBroker.Client;
using ActorBroker.Connect;
using ActorBroker.Connect.Running;
using ActorBroker.Log;
using ActorBroker.Messages.Connectors;
using ActorBroker.Objects;
using ActorBroker.Tables.Forgetting;

namespace ActorBroker.Tables;

/// <summary>Decides when a table takes records, merges files, applies erasures, removes old rows, and lets the topic's retention delete
/// the records that it has stored. Commits each version.</summary>
/// <remarks>A commit writes the metadata's URL and the dead letters in one Kafka transaction, so a fenced worker cannot commit.
/// Records wait in the log until their commit is due, and take no memory meanwhile.</remarks>
internal sealed class TableRun(
    TableContext tableContext, ConnectorContext context, ConnectorTransactions log, TopicSources sources, TableRebuild rebuild)
    : IAsyncDisposable
{
    public static readonly TimeSpan Poll = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan MetadataCheckInterval = TimeSpan.FromMinutes(5);
    private readonly StoredTables _stored = new(tableContext.Store, context.Name);
    private readonly RecordCodecs _codecs = new(context.Client);
    private readonly TableBackground _background = new(tableContext, context.Clock);
    private readonly TableHold _hold = new(context.Client.Admin, context.Clock);

    /// <summary>The <see cref="KnownLosses"/> for the next commit, by cause.</summary>
    private readonly Dictionary<string, string> _losses = [];
    private TableWriter? _table;
    private TableErasures? _erasures;
    private long? _caughtUpAt;
    private long? _metadataCheckedAt;
    private long _batchRecords = 100_000;
    private bool _mayNeedMerge = true;

    /// <summary>Whether the store may still have files with erased rows, which no version needs.</summary>
    private bool _needsPurge;

    private string Rebuild => $"{KnownLosses.ResetCommand(context.Name)} builds a new table";

    private long NowMs => context.Clock.GetUtcNow().ToUnixTimeMilliseconds();

    private string AheadAlarm =>
        $"the table was ahead of the log, and skips new records at those offsets. After an unclean leader election, {Rebuild}";

    /// <param name="topic">Has its hidden name if it is in the trash. Its table then only applies erasures.</param>
    /// <returns>The pause before the next step.</returns>
    public async Task<TimeSpan> StepAsync(TopicDescription topic, TableOptions options, CancellationToken ct)
    {
        var table = await OpenAsync(topic, options, ct);
        var (version, erasures, isDeleted) = (table.Version, ErasuresOf(table, options), topic.Name != options.Topic);
        var (startedAt, isDue) = (context.Clock.GetTimestamp(), HasPassed(_caughtUpAt, options.CommitInterval));
        var ends = await EndsAsync(topic, options, ct);
        await erasures.NoticeAsync(topic, options, ends, ct);
        var isPurged = !_needsPurge && !_background.IsPurging;
        if (isPurged) await _hold.StoreAsync(topic.Name, options, erasures.DoneOffsets, ct);
        var takesAny = isDue || erasures.AwaitsRecords;
        if (options.IsEnabled && await CatchUpAsync(table, topic, options, ends, takesAny, ct)) _caughtUpAt = startedAt;

        var isErasing = isPurged && erasures.HasStep;
        if (isErasing) await EraseAsync(table, erasures, topic.Name, options, ct);
        if (_needsPurge) await BeginPurgeAsync(table, options, ct);
        if (!isDeleted) await MaintainAsync(table, options, isDue, ct);
        if (!isDeleted || _background.IsPurging)
        {
            await _background.StepAsync(table.Folder, table.Version!, options.CleanupDelay, publishes: !isDeleted);
        }

        var alarm = TableAlarms.Join(
            AlarmOf(table, options, ends), _background.Alarm, await AlarmWithRemedyAsync(table, options.Topic, ct));
        await log.CommitAsync([], [], new() { [TableWriterState.Alarm] = alarm }, 0, ct);
        return table.Version != version || isErasing ? TimeSpan.Zero : options.CommitInterval < Poll ? options.CommitInterval : Poll;
    }

    public ValueTask DisposeAsync()
    {
        _table?.Dispose();
        return _background.DisposeAsync();
    }

    /// <summary>Asking for the last stable offset keeps a partition active, which only a table that takes records needs.</summary>
    private Task<long[]> EndsAsync(TopicDescription topic, TableOptions options, CancellationToken ct) => options.IsEnabled
        ? TableTail.OffsetsAsync(context.Client.Admin, topic, OffsetSpec.Latest, ct)
        : TableTail.OffsetsAsync(context.Client.Admin, topic.Name, topic.Partitions.Length, OffsetSpec.Latest, ct);

    private TableErasures ErasuresOf(TableWriter table, TableOptions options)
    {
        if (_erasures?.TakesRecords == options.IsEnabled) return _erasures;
        _needsPurge = !TableHold.HasPassed(options, table.State.LastErasures);
        return _erasures = new(context.Client.Admin, table, options.IsEnabled);
    }

    /// <returns>Whether the table has taken records, and has reached the ends.</returns>
    private async Task<bool> CatchUpAsync(
        TableWriter table, TopicDescription topic, TableOptions options, long[] ends, bool takesAny, CancellationToken ct)
    {
        if (TableTail.LagOf(ends, table.Offsets) > 0) await ReportLostRecordsAsync(table, topic, options, ct);
        if (TableTail.LagOf(table.Offsets, ends) < (takesAny ? 1 : _batchRecords)) return false;
        if (await LogRewrites.FindAsync(table, topic, ends, context.Client, context.Clock, ct)) Raise(table.State, "ahead", AheadAlarm);
        await tableContext.RunLimitedAsync(() => TakeRecordsAsync(table, ends, options, ct), ct);
        return TableTail.LagOf(table.Offsets, ends) == 0;
    }

    private async Task EraseAsync(TableWriter table, TableErasures erasures, string topic, TableOptions options, CancellationToken ct)
    {
        await tableContext.RunLimitedAsync(async () => _needsPurge = await erasures.StepAsync(topic, ct), ct);
        _hold.IsUrgent = !erasures.HasStep;
        if (!_needsPurge && table.HasChanges) await CommitAsync(table, options, null, ct);
    }

    private async Task BeginPurgeAsync(TableWriter table, TableOptions options, CancellationToken ct)
    {
        // The commit comes after the listing. It proves that this worker is not fenced, so no listed table is that of a later reset.
        var builds = await rebuild.OthersThanAsync(table, ct);
        await CommitAsync(table, options, null, ct);
        await _background.BeginPurgeAsync(table.Version!, builds);
        (_needsPurge, _hold.IsUrgent) = (false, true);
    }

    private async Task MaintainAsync(TableWriter table, TableOptions options, bool isDue, CancellationToken ct)
    {
        if (RowExpiry.NextStep(table, options.Retention, RetentionTime.Of(context.Clock).DeletionMs) is { } expire)
        {
            await tableContext.RunLimitedAsync(() => expire(ct), ct);
        }

        _mayNeedMerge = _mayNeedMerge && table.NeedsMerge;
        if (_mayNeedMerge) await tableContext.RunLimitedAsync(() => table.MergeAsync(ct), ct);
        var expiresSnapshots = isDue && table.HasExpiredSnapshots(options.SnapshotRetention);
        if (table.HasChanges || expiresSnapshots) await CommitAsync(table, options, null, ct);
    }

    /// <summary>The status shows a loss, and queries fail, until it is accepted. The table has it as a notice for a day.</summary>
    private void Raise(TableState state, string cause, string because)
    {
        state.Alarms.Notify(cause, _losses[cause] = $"{because} (the table may differ from its topic)", isLoss: true);
        state.Alarms.Stamp(NowMs);    // the next batch copies only the stored state
    }

    /// <summary>Adds the commands for the topic's source, which the table does not know.</summary>
    private async Task<string?> AlarmWithRemedyAsync(TableWriter table, string topic, CancellationToken ct)
    {
        var (keys, alarms) = (table.State.Keys, table.State.Alarms);
        var alarm = table.AlarmOf(withLosses: !log.State.Has(TableWriterState.LossNoticedAtMs));
        if ((keys.Alarm ?? alarms.Cells ?? alarms.Retired) is null) return alarm;
        if (await sources.FindAsync([topic], ct) is not [var first, ..] tables) return alarm;
        return $"{alarm}. To read the source again, run " + (keys.NeedsTruncate
            ? KnownLosses.ResetCommand(first.Connector)
            : KnownLosses.SnapshotCommands(tables));
    }

    private bool HasPassed(long? since, TimeSpan time) => since is null || context.Clock.GetElapsedTime(since.Value) >= time;

    private string? AlarmOf(TableWriter table, TableOptions options, long[] ends)
    {
        var layout = table.Metadata.Layout;
        return TableAlarms.Join(
            layout.Satisfies(options.Layout) ? null
                : $"the table keeps mode {layout.ModeName}, partitioning {layout.Partitioning} and format {layout.Format}: {Rebuild}",
            ends.Length > TableNames.PartitionsMax ? $"retention deletes nothing in partitions from {TableNames.PartitionsMax} on" : null);
    }

    /// <summary>Raises an alarm if the table's offsets are beyond the end of the log. The alarm is committed with the table, because new
    /// records soon make the log long enough to hide the loss.</summary>
    private async Task ReportLostRecordsAsync(TableWriter table, TopicDescription topic, TableOptions options, CancellationToken ct)
    {
        if (table.Alarm?.Contains(AheadAlarm, StringComparison.Ordinal) == true) return;
        var ends = await TableTail.OffsetsAsync(context.Client.Admin, topic, OffsetSpec.ConfirmedLatest, ct);
        if (TableTail.LagOf(ends, table.Offsets) == 0) return;
        Raise(table.State, "ahead", AheadAlarm);
        await CommitAsync(table, options, null, ct);
    }

    private async Task<TableWriter> OpenAsync(TopicDescription topic, TableOptions options, CancellationToken ct)
    {
        if (tableContext.AfterCommit is not null && HasPassed(_metadataCheckedAt, MetadataCheckInterval))
        {
            await _stored.RecoverMetadataAsync(ct);
            _metadataCheckedAt = context.Clock.GetTimestamp();
        }

        if (_table is null) await ContinueAsync(options, ct);

        // A table that has read nothing yet can still follow all settings.
        if (_table is null || (_table.Offsets is [] && !_table.Metadata.Layout.Satisfies(options.Layout)))
        {
            var replaced = await rebuild.CheckAsync(topic, options, ct);
            (_table, _erasures) = (TableWriter.Create(tableContext, options, context.Clock), null);
            _table.State.Replaced = replaced;
            await CommitAsync(_table, options, null, ct);
        }

        _table.Apply(options);
        return _table;
    }

    /// <summary>Opens the committed table, or the one that a restore has left.</summary>
    private async Task ContinueAsync(TableOptions options, CancellationToken ct)
    {
        var restores = await _stored.ReadRestoresAsync(ct);
        if (log.State[TableWriterState.Metadata] is { } url)
        {
            _table = await RestoredTables.OpenIfMovedAsync(tableContext, url, options, context.Clock, ct);
            if (_table is not null) await CommitAsync(_table, options, null, ct);
            _table ??= await OpenCommittedAsync(url, options, ct);
        }
        else if (restores is not [])
        {
            if ((_table = await RestoredTables.OpenAsync(tableContext, _stored, restores, options, context.Clock, ct)) is null)
            {
                _table = TableWriter.Create(tableContext, options, context.Clock);
                Raise(_table.State, "restored", "the table was built anew after the restore, because no version of the old one in "
                    + $"{TableFolder.ParentOf(context.Name)} has all its files");
            }

            await CommitAsync(_table, options, null, ct);
        }

        // A later reset of the offsets must start a new table.
        if (restores is not []) await _stored.ForgetRestoresAsync(ct);
    }

    /// <summary>If a power failure has taken the last commits, their cleanup may have deleted the version that the offsets name.</summary>
    private async Task<TableWriter> OpenCommittedAsync(string url, TableOptions options, CancellationToken ct)
    {
        try
        {
            return await TableWriter.OpenAsync(tableContext, url, context.Clock, ct);
        }
        catch (ObjectStoreException missing) when (missing.Error == ObjectStoreError.NotFound)
        {
            if (await RestoredTables.OpenLaterAsync(tableContext, _stored, url, options, context.Clock, ct) is not { } later) throw;
            await CommitAsync(later, options, null, ct);
            return later;
        }
    }

    private async Task TakeRecordsAsync(TableWriter table, long[] ends, TableOptions options, CancellationToken ct)
    {
        var batch = await TableTail.ReadAsync(table, ends, context.Client, _codecs, context.Clock, ct);

        // Under load, a commit is made as soon as a batch would be full, so that no backlog is left when the interval ends.
        if (batch.Fill > 0.1) _batchRecords = Math.Max(1, (long)((batch.Accepted + batch.Rejections.Count) / batch.Fill));
        if (batch.HasMissedRecords)
        {
            Raise(batch.State, "missed", $"records were missed: see {context.Name}{InternalNames.DeadLettersSuffix}. {Rebuild}");
        }
        else if (batch is { State.Latest: null, Rejections: [var first, ..] })
        {
            Raise(batch.State, "unreadable", "the table lacks unreadable records, which are in "
                + $"{context.Name}{InternalNames.DeadLettersSuffix}. At {first.Origin}, {first.Reason}");
        }

        await table.WriteAsync(batch, ct);
        await CommitAsync(table, options, batch, ct);
    }

    private async Task CommitAsync(TableWriter table, TableOptions options, TableBatch? batch, CancellationToken ct)
    {
        _erasures?.StoreProgress();
        var version = await table.PrepareAsync(options.SnapshotRetention, ct);
        StateChanges entries = new()
        {
            [TableWriterState.Metadata] = version.MetadataUrl,
            [TableWriterState.Offsets] = table.Offsets,
            [TableWriterState.Rows] = table.RowCount,
            [TableWriterState.Files] = table.Files.Count(),
            [TableWriterState.Bytes] = table.Files.Sum(file => file.Bytes),
            [TableWriterState.CommittedAtMs] = table.Metadata.UpdatedMs,
            [TableWriterState.Mode] = table.Metadata.Layout.ModeName,
            [TableWriterState.Partitioning] = table.State.Partitioning is { Setting: [_, ..] setting, Problem: null }
                ? setting
                : table.Metadata.Layout.Partitioning,
        };
        foreach (var (cause, text) in _losses) entries[KnownLosses.All[new(cause, options.Topic)]] = text;
        if (_losses.Count > 0) entries[TableWriterState.LossNoticedAtMs] = table.State.Alarms.NoticedAtMs;
        _losses.Clear();
        await log.CommitAsync([], batch?.Rejections ?? [], entries, batch?.Accepted ?? 0, ct);
        _mayNeedMerge = true;
        if (tableContext.AfterCommit is not null) await _stored.CopyMetadataAsync(version.MetadataUrl, version.Metadata, ct);
    }
}
