using System.IO.Hashing;
using System.Text.Json.Nodes;
using ActorBroker.Connect.Columnar;
using ActorBroker.Tables.Forgetting;

namespace ActorBroker.Tables;

/// <summary>Writes the files of a table's next version. That version exists only once the caller has committed its URL.</summary>
/// <remarks>After any failure, including one of that commit, the writer must be opened again.</remarks>
internal sealed class TableWriter : IDisposable
{
    private readonly TableContext _tableContext;
    private readonly TimeProvider _clock;
    private readonly FileSet _files;
    private readonly KeyIndex _keys;
    private readonly ColumnMigration _columnMigration;
    private bool _hasRecords;
    private bool _hasMerges;
    private bool _forgetsHistory;

    private TableWriter(TableContext tableContext, TableFolder folder, TableMetadata metadata, TimeProvider clock)
    {
        (_tableContext, Folder, Metadata, _clock, _files) = (tableContext, folder, metadata, clock, new FileSet(folder));
        _keys = new(tableContext, folder, _files, metadata.Location);
        (Columns, Offsets) = (IcebergSchema.FromStruct(metadata.Schema), metadata.Offsets);
        (_columnMigration, State) = (new(folder, _files), metadata.ReadState());
    }

    public TableFolder Folder { get; }

    public TableMetadata Metadata { get; }

    /// <summary>The last version that was opened or written; null for a new table.</summary>
    public TableCommit? Version { get; private set; }

    public IReadOnlyList<Column> Columns { get; private set; }

    public TableState State { get; private set; }

    /// <summary>How the table is known to differ from its source; null if it does not.</summary>
    public string? Alarm => AlarmOf(withLosses: true);

    /// <summary>The next offset of each partition. Partitions beyond its length are at 0.</summary>
    public long[] Offsets { get; private set; }

    public IEnumerable<TableFile> Files => _files.All;

    public IEnumerable<TableFile> DataFiles => _files.Data;

    /// <summary>Whether <see cref="PrepareAsync"/> would add a snapshot.</summary>
    public bool HasChanges => _hasRecords || _hasMerges;

    public long RowCount => Files.Sum(file => file.ReferencedDataFile is null ? file.Rows : -file.Rows);

    /// <summary>Whether a key may have several rows, until <see cref="MergeAsync"/>. See <see cref="RepeatedKeys"/>.</summary>
    public bool MayRepeatKeys => !State.Keys.AreUnique && Offsets.Length > 1 && Metadata.Layout.Mode == TableMode.Upsert;

    public bool NeedsMerge => MayRepeatKeys || State.ConvertBefore > 0 || MergePlan.Next(_files, Folder.NextVersion).Count > 0;

    private long NowMs => _clock.GetUtcNow().ToUnixTimeMilliseconds();

    private long DeletionMs => Log.RetentionTime.Of(_clock).DeletionMs;

    public static TableWriter Create(TableContext tableContext, TableOptions options, TimeProvider clock)
    {
        var id = tableContext.NewId();
        var parent = TableFolder.ParentOf(TableNames.ConnectorOf(options.Topic, options.TopicId));
        var location = $"{tableContext.Store.EngineLocation}/{parent}/{id:N}";
        var folder = new TableFolder(tableContext.Store, location, tableContext.NewId());
        var table = new TableWriter(tableContext, folder, TableMetadata.Create(id, location, options), clock);
        table.Apply(options);
        table.State.Keys.AreUnique = true;
        return table;
    }

    public static async Task<TableWriter> OpenAsync(TableContext tableContext, string metadataUrl, TimeProvider clock, CancellationToken ct)
    {
        var location = metadataUrl[..metadataUrl.LastIndexOf($"/{TableFolder.Metadata}/", StringComparison.Ordinal)];
        var folder = new TableFolder(
            tableContext.Store, location, tableContext.NewId())
        { NextVersion = TableFolder.VersionOf(metadataUrl) + 1 };
        var bytes = await folder.ReadAsync(metadataUrl, ct);
        var metadata = new TableMetadata(JsonNode.Parse(bytes)!);
        var table = new TableWriter(tableContext, folder, metadata, clock) { Version = new(metadata.Topic, metadataUrl, bytes) };
        if (metadata.ManifestLists is [.., var current]) await table._files.LoadAsync(current, ct);
        return table;
    }

    /// <summary>The <see cref="Alarm"/>, with or without the notices that repeat known losses.</summary>
    public string? AlarmOf(bool withLosses) =>
        TableAlarms.Join([State.Keys.Alarm, .. State.Alarms.At(NowMs, withLosses), State.Partitioning.Problem]);

    /// <summary>Applies those settings that can still change once a table has rows.</summary>
    public void Apply(TableOptions options)
    {
        Metadata.Layout = Metadata.Layout with { Columns = options.Layout.Columns };
        State.Keys.FollowsKey = options.Layout.Mode == TableMode.Auto;
        State.Partitioning.Apply(options.PartitionBy);
    }

    /// <summary>Makes the next snapshot continue from these earlier offsets, because the topic now has different records from there
    /// on.</summary>
    public void Rewind(long[] offsets)
    {
        var earlier = State.RewoundFrom ?? [];
        State.RewoundFrom = [.. Offsets.Select((offset, partition) => Math.Max(offset, earlier.ElementAtOrDefault(partition)))];
        State.ErasuresAppliedTo = State.ErasuresAppliedTo?.Zip(offsets, Math.Min).ToArray();
        (Offsets, _hasRecords) = (offsets, true);
    }

    public TableFile? DeletesOf(TableFile data) => _files.DeletesOf(data);

    public TableBatch NewBatch() => new(Columns, Metadata.Layout, Offsets, TableState.Parse($"{State}"));

    public async Task WriteAsync(TableBatch batch, CancellationToken ct)
    {
        foreach (var file in batch.ReplacesTable ? _files.Data.ToArray() : []) RemoveFile(file);
        await _columnMigration.ProtectLargeIntegersAsync(batch, ct);
        await _keys.ApplyAsync(batch, ct);
        var partitions = batch.Complete();
        (Columns, Offsets, State) = (batch.Rows.Columns, [.. batch.Offsets], batch.State);
        Metadata.Layout = Metadata.Layout with { Mode = batch.Mode };
        var spec = partitions.Count == 0 ? 0 : UseSpec(batch.Partitioner).Id;
        foreach (var rows in partitions) await AddFileAsync(spec, rows.Key, 0, file => file.AddAsync(batch.Rows, [.. rows], ct), ct);
        batch.Rows.Release();
        if (batch.HasConversions) State.ConvertBefore = Math.Max(1, Folder.NextVersion);    // 0 means no conversion
        await MigrateColumnsAsync(ct);
    }

    /// <summary>One bounded step of converting a column, or of merging small files and removing deleted rows.</summary>
    public async Task MergeAsync(CancellationToken ct)
    {
        if (MayRepeatKeys)
        {
            _hasRecords |= await new RepeatedKeys(Folder, _files, _keys).DeleteOlderRowsAsync(ct);
            (State.Keys.AreUnique, _hasMerges) = (true, true);
            return;
        }

        if (State.ConvertBefore > 0)
        {
            await MigrateColumnsAsync(ct);
            return;
        }

        foreach (var group in MergePlan.Next(_files, Folder.NextVersion))
        {
            await RewriteAsync(group, ct);
            _hasMerges = true;
        }
    }

    /// <summary>Rewrites each data file without its deleted rows.</summary>
    public async Task RewriteEachAsync(IEnumerable<TableFile> files, CancellationToken ct)
    {
        foreach (var file in files) await RewriteAsync([file], ct);
        _hasMerges = true;
    }

    public void RemoveFile(TableFile data)
    {
        _keys.Forget(data);
        _files.Remove(data);
        _hasRecords = true;
    }

    /// <summary>Rewrites a data file without some rows, and without its deleted ones.</summary>
    /// <returns>The new file; null if no row is left.</returns>
    public async Task<TableFile?> RemoveRowsAsync(TableFile data, Func<RowBuffer, int, bool> isRemoved, CancellationToken ct)
    {
        var rest = await AddFileAsync(data.Spec, data.Partition, data.Bytes, to => ScanAsync(
            [data], (buffer, rows) => CopyAsync(buffer, Array.FindAll(rows, row => !isRemoved(buffer, row)), to, ct), ct), ct);
        RemoveFile(data);
        return rest;
    }

    /// <summary>Makes the next version refer to nothing but its own snapshot and live files.</summary>
    public void ForgetHistory()
    {
        _files.ForgetRemoved();
        (_hasMerges, _forgetsHistory) = (true, true);
    }

    public bool HasExpiredSnapshots(TimeSpan retention) => Metadata.HasExpired(DeletionMs - (long)retention.TotalMilliseconds);

    /// <summary>Writes the next version's metadata, with a snapshot if anything was written or merged.</summary>
    public async Task<TableCommit> PrepareAsync(TimeSpan snapshotRetention, CancellationToken ct)
    {
        Metadata.Touch(NowMs);
        State.Alarms.Stamp(NowMs);
        var hasPromotions = Column.KindsOf(IcebergSchema.FromStruct(Metadata.Schema)).Except(Column.KindsOf(Columns)).Any();
        Metadata.SetColumns(Columns);
        RowExpiry.StampDeletes(State, _files.Deletes, NowMs);
        Metadata.SetState(State);
        if (HasChanges)
        {
            var id = (long)(XxHash3.HashToUInt64(_tableContext.NewId().ToByteArray()) >> 1);
            var summary = SnapshotSummary.Of(_files, _hasRecords, Offsets);
            Metadata.AddSnapshot(id, await _files.WriteAsync(Metadata, id, hasPromotions, ct), summary);
        }

        Metadata.Expire(_forgetsHistory ? long.MaxValue : DeletionMs - (long)snapshotRetention.TotalMilliseconds);
        var bytes = Metadata.ToBytes();
        var url = await Folder.AddAsync(TableFolder.Metadata, ".metadata.json", new MemoryStream(bytes), ct);
        (_hasRecords, _hasMerges, _forgetsHistory, Folder.NextVersion) = (false, false, false, Folder.NextVersion + 1);
        return Version = new(Metadata.Topic, url, bytes);
    }

    /// <summary>Visits the rows of data files that are not deleted, in buffers of bounded size.</summary>
    public async Task ScanAsync(IEnumerable<TableFile> files, Func<RowBuffer, int[], Task> visit, CancellationToken ct)
    {
        var (buffer, rows) = (new RowBuffer(Columns), new List<int>());
        foreach (var file in files)
        {
            var (isDeleted, position) = (await PositionDeletes.ReadAsync(Folder, file, _files.DeletesOf(file), ct), 0);
            await using var reader = await DataFileReader.OpenAsync(await Folder.ReadAsync(file.Path, ct), ct);
            foreach (var group in reader.Groups)
            {
                if (buffer.Bytes + group.Bytes > RowBuffer.BytesMax)
                {
                    await visit(buffer, [.. rows]);
                    buffer.Release();
                    (buffer, rows) = (new RowBuffer(Columns), []);
                }

                for (var row = await reader.ReadAsync(group.Number, buffer, ct); row < buffer.Count; row++)
                {
                    if (!isDeleted[position++]) rows.Add(row);
                }
            }

            Check.That(position == file.Rows);
        }

        await visit(buffer, [.. rows]);
        buffer.Release();
    }

    public void Dispose() => _keys.Dispose();

    private PartitionSpec UseSpec(Partitioner partitioner)
    {
        var (column, transform, _) = partitioner;
        var spec = Metadata.UseSpec(
            column.Id, column.Name, transform, name => Columns.Any(each => each.Name.Equals(name, StringComparison.OrdinalIgnoreCase)));
        if (spec.Id == 0) return spec;
        State.Partitioning.Sources.Add(spec.SourceId);
        State.Partitioning.Names.Add(spec.Name);
        State.IsEvolved = true;
        return spec;
    }

    /// <summary>After a field has changed its type, converts the next files (all of them in a small table). Then drops the old columns that
    /// are empty.</summary>
    private async Task MigrateColumnsAsync(CancellationToken ct)
    {
        var isConverting = State.ConvertBefore > 0;
        foreach (var file in isConverting ? await _columnMigration.TakeConversionsAsync(Columns, State, ct) : [])
        {
            await RewriteAsync([file], ct);
        }

        Columns = await _columnMigration.DropEmptyColumnsAsync(Columns, State, Metadata.Layout.Mode, isConverting, ct);
        State.Alarms.Stamp(NowMs);
        _hasRecords = true;
    }

    private async Task RewriteAsync(List<TableFile> group, CancellationToken ct)
    {
        group.ForEach(_keys.Forget);
        await AddFileAsync(group[0].Spec, group[0].Partition, group.Sum(file => file.Bytes) * 21 / 20, to => CopyAsync(group, to, ct), ct);
        group.ForEach(_files.Remove);
    }

    private async Task CopyAsync(List<TableFile> from, DataFileWriter to, CancellationToken ct)
    {
        List<TableFile> rest = [.. from];
        foreach (var file in from.Where(file => MergePlan.IsLarge(file) && _files.DeletesOf(file) is null))
        {
            var keys = Metadata.Layout.Mode == TableMode.Upsert ? await _keys.ReadAsync(file, ct) : [];
            var statistics = await _files.StatisticsOfAsync(file, ct);
            if (await to.TryAppendAsync(await Folder.ReadAsync(file.Path, ct), statistics, keys, ct)) rest.Remove(file);
        }

        await ScanAsync(rest, (buffer, rows) => CopyAsync(buffer, rows, to, ct), ct);
    }

    private Task CopyAsync(RowBuffer buffer, int[] rows, DataFileWriter to, CancellationToken ct)
    {
        ColumnConversion.Apply(buffer, State, rows);
        return to.AddAsync(buffer, rows, ct);
    }

    /// <returns>Null if it would have no rows.</returns>
    private async Task<TableFile?> AddFileAsync(
        int spec, PartitionValue partition, long expectedBytes, Func<DataFileWriter, Task> fill, CancellationToken ct)
    {
        using var content = new MemoryStream((int)expectedBytes);
        var writer = new DataFileWriter(Columns, content, hasKeys: Metadata.Layout.Mode == TableMode.Upsert);
        await fill(writer);
        var statistics = await writer.CompleteAsync(ct);
        if (writer.RowCount == 0) return null;
        var url = await Folder.AddAsync(TableFolder.Data, ".parquet", content, ct);
        var file = new TableFile(url, spec, partition, writer.RowCount, content.Length) { Statistics = statistics };
        if (!writer.Keys.IsEmpty) await _keys.AddAsync(file, writer.Keys.ToArray(), ct);
        _files.Add(file);
        return file;
    }
}
