using System.IO.Hashing;
using System.Text.Json.Nodes;
using ActorBroker.Connect.Columnar;

namespace ActorBroker.Tables;

/// <summary>Writes the files of a table's next version. That version exists only once the caller has committed its URL.</summary>
/// <remarks>After any failure, including one of that commit, the writer must be opened again.</remarks>
internal sealed class TableWriter : IDisposable
{
    private readonly TableContext _site;
    private readonly TimeProvider _clock;
    private readonly FileSet _files;
    private readonly KeyIndex _keys;
    private bool _hasRecords;
    private bool _hasMerges;

    private TableWriter(TableContext site, TableFolder folder, TableMetadata metadata, TimeProvider clock)
    {
        (_site, Folder, Metadata, _clock, _files) = (site, folder, metadata, clock, new FileSet(folder));
        (_keys, Columns, Offsets) = (new(site, folder, _files), IcebergSchema.FromStruct(metadata.Schema), metadata.Offsets);
    }

    public TableFolder Folder { get; }

    public TableMetadata Metadata { get; }

    /// <summary>The last version that was opened or written; null for a new table.</summary>
    public TableCommit? Version { get; private set; }

    public IReadOnlyList<Column> Columns { get; private set; }

    /// <summary>The next offset of each partition. Partitions beyond its length are at 0.</summary>
    public long[] Offsets { get; private set; }

    public IEnumerable<TableFile> Files => _files.All;

    public long RowCount => Files.Sum(file => file.Target is null ? file.Rows : -file.Rows);

    public bool NeedsMerge => MergePlan.Next(_files, Folder.NextVersion).Count > 0;

    private long NowMs => _clock.GetUtcNow().ToUnixTimeMilliseconds();

    private long DeletionMs => Log.UpkeepTime.Of(_clock).DeletionMs;

    public static TableWriter Create(TableContext site, TableOptions options, TimeProvider clock)
    {
        var id = site.NewId();
        var location = $"{site.Store.Location}/{TableFolder.ParentOf(TableNames.ConnectorOf(options.Topic, options.TopicId))}/{id:N}";
        return new(site, new(site.Store, location, site.NewId()), TableMetadata.Create(id, location, options), clock);
    }

    public static async Task<TableWriter> OpenAsync(TableContext site, string metadataUrl, TimeProvider clock, CancellationToken ct)
    {
        var location = metadataUrl[..metadataUrl.LastIndexOf($"/{TableFolder.Metadata}/", StringComparison.Ordinal)];
        var folder = new TableFolder(site.Store, location, site.NewId()) { NextVersion = TableFolder.VersionOf(metadataUrl) + 1 };
        var bytes = await folder.ReadAsync(metadataUrl, ct);
        var metadata = new TableMetadata(JsonNode.Parse(bytes)!);
        var table = new TableWriter(site, folder, metadata, clock) { Version = new(metadata.Topic, metadataUrl, bytes) };
        if (metadata.ManifestLists is [.., var current]) await table._files.LoadAsync(current, ct);
        return table;
    }

    public TableBatch NewBatch() => new(Columns, Metadata.Layout, Offsets);

    public async Task WriteAsync(TableBatch batch, CancellationToken ct)
    {
        if (Metadata.Layout.Mode == TableMode.Auto && batch.Mode == TableMode.Upsert)
        {
            foreach (var tombstones in _files.Data.ToArray()) _files.Remove(tombstones);
        }

        (Columns, Offsets, _hasRecords) = (batch.Rows.Columns, [.. batch.Offsets], true);
        Metadata.Layout = Metadata.Layout with { Mode = batch.Mode };
        await _keys.ApplyAsync(batch, ct);
        foreach (var rows in batch.RowsByPartition()) await AddFileAsync(rows.Key, 0, file => file.AddAsync(batch.Rows, [.. rows], ct), ct);
        batch.Rows.Release();
    }

    /// <summary>One bounded step of merging small files and removing deleted rows.</summary>
    public async Task MergeAsync(CancellationToken ct)
    {
        foreach (var group in MergePlan.Next(_files, Folder.NextVersion))
        {
            group.ForEach(_keys.Forget);
            await AddFileAsync(group[0].Partition, group.Sum(file => file.Bytes) * 21 / 20, file => CopyAsync(group, file, ct), ct);
            group.ForEach(_files.Remove);
            _hasMerges = true;
        }
    }

    public bool HasExpiredSnapshots(TimeSpan retention) => Metadata.HasExpired(DeletionMs - (long)retention.TotalMilliseconds);

    /// <summary>Writes the next version's metadata, with a snapshot if anything was written or merged.</summary>
    public async Task<TableCommit> PrepareAsync(TimeSpan snapshotRetention, CancellationToken ct)
    {
        Metadata.Touch(NowMs);
        var hasPromotions = Column.KindsOf(IcebergSchema.FromStruct(Metadata.Schema)).Except(Column.KindsOf(Columns)).Any();
        Metadata.SetColumns(Columns);
        if (_hasRecords || _hasMerges)
        {
            var (id, summary) = ((long)(XxHash3.HashToUInt64(_site.NewId().ToByteArray()) >> 1), Summarize());
            Metadata.AddSnapshot(id, await _files.WriteAsync(Metadata, id, hasPromotions, ct), summary);
        }

        Metadata.Expire(DeletionMs - (long)snapshotRetention.TotalMilliseconds);
        var bytes = Metadata.ToBytes();
        var url = await Folder.AddAsync(TableFolder.Metadata, ".metadata.json", new MemoryStream(bytes), ct);
        (_hasRecords, _hasMerges, Folder.NextVersion) = (false, false, Folder.NextVersion + 1);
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

    private async Task CopyAsync(List<TableFile> from, DataFileWriter to, CancellationToken ct)
    {
        List<TableFile> rest = [.. from];
        foreach (var file in from.Where(file => MergePlan.IsLarge(file) && _files.DeletesOf(file) is null))
        {
            var keys = Metadata.Layout.Mode == TableMode.Upsert ? await Folder.ReadAsync(file.KeysPath, ct) : [];
            var statistics = await _files.StatisticsOfAsync(file, ct);
            if (await to.TryAppendAsync(await Folder.ReadAsync(file.Path, ct), statistics, keys, ct)) rest.Remove(file);
        }

        await ScanAsync(rest, (buffer, rows) => to.AddAsync(buffer, rows, ct), ct);
    }

    private async Task AddFileAsync(int? partition, long expectedBytes, Func<DataFileWriter, Task> fill, CancellationToken ct)
    {
        using var content = new MemoryStream((int)expectedBytes);
        var writer = new DataFileWriter(Columns, content, hasKeys: Metadata.Layout.Mode == TableMode.Upsert);
        await fill(writer);
        var statistics = await writer.CompleteAsync(ct);
        var url = await Folder.AddAsync(TableFolder.Data, ".parquet", content, ct);
        var file = new TableFile(url, partition, writer.RowCount, content.Length) { Statistics = statistics };
        if (!writer.Keys.IsEmpty) await _keys.AddAsync(file, writer.Keys.ToArray(), ct);
        _files.Add(file);
    }

    private Dictionary<string, string> Summarize()
    {
        TableFile[] added = [.. _files.Added.Where(file => file.Target is null)];
        return new()
        {
            ["operation"] = !_hasRecords ? "replace" : !_files.HasRemovals ? "append" : added.Length > 0 ? "overwrite" : "delete",
            ["added-data-files"] = $"{added.Length}",
            ["added-records"] = $"{added.Sum(file => file.Rows)}",
            ["total-data-files"] = $"{_files.Data.Count()}",
            ["total-records"] = $"{_files.Data.Sum(file => file.Rows)}",
            ["total-files-size"] = $"{Files.Sum(file => file.Bytes)}",
            ["total-delete-files"] = $"{_files.Deletes.Count}",
            ["total-position-deletes"] = $"{_files.Deletes.Sum(file => file.Rows)}",
            ["total-equality-deletes"] = "0",
            [TableMetadata.OffsetsProperty] = string.Join(',', Offsets),
        };
    }
}
