using ActorBroker.Connect.Columnar;

namespace ActorBroker.Tables;

/// <summary>The files of the table, including the changes for the next snapshot, and the manifests that list them.</summary>
/// <remarks>Each snapshot merges its changes with the one manifest that is not full, so manifests grow with files, not commits.</remarks>
internal sealed class FileSet(TableFolder folder)
{
    private const int ManifestFilesMax = 250, EntriesInMemoryMax = 4 * ManifestFilesMax;
    private readonly Dictionary<string, TableFile> _files = [], _deletesByTarget = [], _added = [];
    private readonly Dictionary<string, Manifest> _manifestOf = [];
    private readonly HashSet<Manifest> _outdated = [];
    private List<Manifest> _manifests = [];

    public IEnumerable<TableFile> All => _files.Values;

    public IEnumerable<TableFile> Data => All.Where(file => file.Target is null);

    public IReadOnlyCollection<TableFile> Deletes => _deletesByTarget.Values;

    public IReadOnlyCollection<TableFile> Added => _added.Values;

    public bool HasRemovals => _outdated.Count > 0 || Added.Any(file => file.Target is not null);

    public TableFile? DeletesOf(TableFile data) => _deletesByTarget.GetValueOrDefault(data.Path);

    public async Task<IReadOnlyList<ColumnStatistics>> StatisticsOfAsync(TableFile committed, CancellationToken ct) => ManifestFormat
        .ReadLiveEntries(await folder.ReadAsync(_manifestOf[committed.Path].Path, ct))
        .First(entry => entry.File.Path == committed.Path).File.Statistics;

    public async Task LoadAsync(string manifestList, CancellationToken ct)
    {
        _manifests = ManifestFormat.ReadList(await folder.ReadAsync(manifestList, ct));
        foreach (var manifest in _manifests)
        {
            foreach (var entry in ManifestFormat.ReadLiveEntries(await folder.ReadAsync(manifest.Path, ct)))
            {
                Track(entry.File);
                _manifestOf[entry.File.Path] = manifest;
            }
        }
    }

    /// <summary>A delete file replaces the earlier one of its data file.</summary>
    public void Add(TableFile file)
    {
        if (file.Target is not null && _deletesByTarget.Remove(file.Target, out var earlier)) Remove(earlier);
        Track(_added[file.Path] = file);
    }

    /// <summary>Removes a data file together with its deletes.</summary>
    public void Remove(TableFile file)
    {
        Check.That(_files.Remove(file.Path));
        _added.Remove(file.Path);
        if (_manifestOf.Remove(file.Path, out var manifest)) _outdated.Add(manifest);
        if (_deletesByTarget.Remove(file.Path, out var deletes)) Remove(deletes);
    }

    /// <param name="hasPromotions">Rewrites all bounds in their column's new type, because PyIceberg cannot read the old one.</param>
    /// <returns>The URL of the snapshot's manifest list.</returns>
    public async Task<string> WriteAsync(TableMetadata table, long snapshotId, bool hasPromotions, CancellationToken ct)
    {
        if (hasPromotions) _outdated.UnionWith(_manifests.Where(manifest => !manifest.HasDeletes));
        await RewriteAsync(table, snapshotId, hasDeletes: false, ct);
        await RewriteAsync(table, snapshotId, hasDeletes: true, ct);
        _added.Clear();
        _outdated.Clear();
        using var list = ManifestFormat.WriteList(_manifests, snapshotId, table.NextSequence);
        return await folder.AddAsync(TableFolder.Metadata, "-list.avro", list, ct);
    }

    private void Track(TableFile file)
    {
        _files.Add(file.Path, file = file with { Statistics = [] });
        if (file.Target is not null) _deletesByTarget.Add(file.Target, file);
    }

    private async Task RewriteAsync(TableMetadata table, long snapshotId, bool hasDeletes, CancellationToken ct)
    {
        List<ManifestEntry> entries = [.. Added.Where(file => file.Target is not null == hasDeletes)
            .Select(file => new ManifestEntry(EntryStatus.Added, snapshotId, table.NextSequence, file))];
        if (entries.Count == 0 && _outdated.All(manifest => manifest.HasDeletes != hasDeletes)) return;
        var kinds = Column.KindsOf(IcebergSchema.FromStruct(table.Schema));
        foreach (var old in _manifests.FindAll(manifest => manifest.HasDeletes == hasDeletes))
        {
            if (old.LiveFiles == ManifestFilesMax && !_outdated.Contains(old)) continue;
            if (entries.Count >= EntriesInMemoryMax) await FlushAsync(table, snapshotId, hasDeletes, entries, ct);
            _manifests.Remove(old);
            entries.AddRange(ManifestFormat.ReadLiveEntries(await folder.ReadAsync(old.Path, ct)).Select(entry =>
                _files.ContainsKey(entry.File.Path)
                    ? entry with { Status = EntryStatus.Existing, File = Widen(entry.File) }
                    : entry with { Status = EntryStatus.Deleted, SnapshotId = snapshotId }));
        }

        await FlushAsync(table, snapshotId, hasDeletes, entries, ct);

        TableFile Widen(TableFile file) =>
            hasDeletes ? file : file with { Statistics = [.. file.Statistics.Select(column => column.As(kinds[column.Id]))] };
    }

    private async Task FlushAsync(TableMetadata table, long snapshotId, bool hasDeletes, List<ManifestEntry> entries, CancellationToken ct)
    {
        // In time order, so that a filter on time skips whole manifests.
        foreach (var chunk in entries.OrderBy(e => (e.Status == EntryStatus.Deleted, e.File.Partition, e.Sequence)).Chunk(ManifestFilesMax))
        {
            using var content = ManifestFormat.WriteManifest(table, hasDeletes, chunk);
            var groups = Array.ConvertAll(
                [EntryStatus.Added, EntryStatus.Existing, EntryStatus.Deleted], status => Array.FindAll(chunk, e => e.Status == status));
            var (live, partitions) = (groups[0].Concat(groups[1]).ToArray(), chunk.Select(entry => entry.File.Partition).ToList());
            _manifests.Add(new(
                await folder.AddAsync(TableFolder.Metadata, "-manifest.avro", content, ct), content.Length, hasDeletes, table.NextSequence,
                live.Select(entry => entry.Sequence).Append(table.NextSequence).Min(), snapshotId,
                [.. groups.Select(group => group.LongLength), .. groups.Select(group => group.Sum(entry => entry.File.Rows))],
                (partitions.Contains(null), partitions.Min(), partitions.Max())));
            foreach (var entry in live) _manifestOf[entry.File.Path] = _manifests[^1];
        }

        entries.Clear();
    }
}
