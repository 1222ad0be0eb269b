using System.Runtime.CompilerServices;
using ActorBroker.Connect.Columnar;

namespace ActorBroker.Tables;

/// <summary>The files of the table, including the changes for the next snapshot, and the manifests that list them.</summary>
/// <remarks>Each snapshot merges its changes with the one manifest that is not full, so the number of manifests depends on the number of
/// files, not of commits.</remarks>
internal sealed class FileSet(TableFolder folder)
{
    private const int ManifestFilesMax = 250, EntriesInMemoryMax = 4 * ManifestFilesMax;
    private readonly Dictionary<string, TableFile> _files = [], _deletesByTarget = [], _added = [];
    private readonly Dictionary<string, Manifest> _manifestOf = [];
    private readonly HashSet<Manifest> _manifestsToRewrite = [];
    private readonly List<TableFile> _removed = [];
    private List<Manifest> _manifests = [];
    private bool _omitsRemoved;

    public IEnumerable<TableFile> All => _files.Values;

    public IEnumerable<TableFile> Data => All.Where(file => file.ReferencedDataFile is null);

    public IReadOnlyCollection<TableFile> Deletes => _deletesByTarget.Values;

    public IReadOnlyCollection<TableFile> Added => _added.Values;

    /// <summary>The files of the last snapshot that the next one lacks.</summary>
    public IReadOnlyCollection<TableFile> Removed => _removed;

    public bool HasRemovals => _manifestsToRewrite.Count > 0 || Added.Any(file => file.ReferencedDataFile is not null);

    public TableFile? Find(string path) => _files.GetValueOrDefault(path);

    public TableFile? DeletesOf(TableFile data) => _deletesByTarget.GetValueOrDefault(data.Path);

    public async Task<IReadOnlyList<ColumnStatistics>> StatisticsOfAsync(TableFile file, CancellationToken ct) =>
        _added.GetValueOrDefault(file.Path)?.Statistics ?? ManifestFormat
            .ReadLiveEntries(await folder.ReadAsync(_manifestOf[file.Path].Path, ct))
            .First(entry => entry.File.Path == file.Path).File.Statistics;

    /// <summary>The data files with their statistics, a manifest at a time.</summary>
    public async IAsyncEnumerable<TableFile> ReadDataAsync([EnumeratorCancellation] CancellationToken ct)
    {
        foreach (var manifest in _manifests.Where(each => !each.HasDeletes))
        {
            var entries = ManifestFormat.ReadLiveEntries(await folder.ReadAsync(manifest.Path, ct));
            foreach (var entry in entries.Where(each => _files.ContainsKey(each.File.Path))) yield return entry.File;
        }

        foreach (var file in Added.Where(each => each.ReferencedDataFile is null)) yield return file;
    }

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
        if (file.ReferencedDataFile is not null && _deletesByTarget.Remove(file.ReferencedDataFile, out var earlier)) Remove(earlier);
        Track(_added[file.Path] = file);
    }

    /// <summary>Removes a data file together with its deletes.</summary>
    public void Remove(TableFile file)
    {
        Check.That(_files.Remove(file.Path));
        _added.Remove(file.Path);
        if (_manifestOf.Remove(file.Path, out var manifest))
        {
            _manifestsToRewrite.Add(manifest);
            _removed.Add(file);
        }

        if (_deletesByTarget.Remove(file.Path, out var deletes)) Remove(deletes);
    }

    /// <summary>Makes the next snapshot's manifests name only live files. The entry of a removed one has its partition value, which may be
    /// that of an erased row.</summary>
    public void ForgetRemoved() => _omitsRemoved = true;

    /// <param name="hasPromotions">Whether a column's type was promoted. All bounds are then rewritten, because PyIceberg cannot read
    /// bounds that are encoded in the old type.</param>
    /// <returns>The URL of the snapshot's manifest list.</returns>
    public async Task<string> WriteAsync(TableMetadata table, long snapshotId, bool hasPromotions, CancellationToken ct)
    {
        if (hasPromotions) _manifestsToRewrite.UnionWith(_manifests.Where(manifest => !manifest.HasDeletes || manifest.Spec != 0));
        if (_omitsRemoved) _manifestsToRewrite.UnionWith(_manifests);
        foreach (var spec in table.Specs)
        {
            await RewriteAsync(new(table, snapshotId, spec, HasDeletes: false), ct);
            await RewriteAsync(new(table, snapshotId, spec, HasDeletes: true), ct);
        }

        _omitsRemoved = false;
        _removed.Clear();
        _added.Clear();
        _manifestsToRewrite.Clear();
        using var list = ManifestFormat.WriteList(_manifests, snapshotId, table.NextSequence);
        return await folder.AddAsync(TableFolder.Metadata, "-list.avro", list, ct);
    }

    private void Track(TableFile file)
    {
        var times = file.Statistics.FirstOrDefault(each => each.Id == IcebergSchema.TimestampId);
        _files.Add(file.Path, file = file with
        {
            Statistics = [],
            OldestMicroseconds = times?.Lower is { } oldest ? BitConverter.ToInt64(oldest) : null,
            NewestMicroseconds = times is { Nulls: 0, Upper: { } newest } ? BitConverter.ToInt64(newest) : null,
        });
        if (file.ReferencedDataFile is not null) _deletesByTarget.Add(file.ReferencedDataFile, file);
    }

    private async Task RewriteAsync(ManifestGroup group, CancellationToken ct)
    {
        var (table, snapshotId, spec, hasDeletes) = group;
        List<ManifestEntry> entries = [.. Added.Where(file => file.Spec == spec.Id && file.ReferencedDataFile is not null == hasDeletes)
            .Select(file => new ManifestEntry(EntryStatus.Added, snapshotId, table.NextSequence, file))];
        if (entries.Count == 0 && !_manifestsToRewrite.Any(group.Has)) return;
        foreach (var old in _manifests.FindAll(group.Has))
        {
            if (old.LiveFiles == ManifestFilesMax && !_manifestsToRewrite.Contains(old)) continue;
            if (entries.Count >= EntriesInMemoryMax) await FlushAsync(group, entries, ct);
            _manifests.Remove(old);
            foreach (var entry in ManifestFormat.ReadLiveEntries(await folder.ReadAsync(old.Path, ct)))
            {
                // A removed file's bounds are values of rows that may be gone.
                var (_, _, sequence, file) = entry;
                if (_files.ContainsKey(file.Path)) entries.Add(entry with { Status = EntryStatus.Existing });
                else if (!_omitsRemoved) entries.Add(new(EntryStatus.Deleted, snapshotId, sequence, file with { Statistics = [] }));
            }
        }

        await FlushAsync(group, entries, ct);
    }

    private async Task FlushAsync(ManifestGroup group, List<ManifestEntry> entries, CancellationToken ct)
    {
        var (table, snapshotId, spec, hasDeletes) = group;
        var kinds = Column.KindsOf(IcebergSchema.FromStruct(table.Schema));
        var kind = spec.KindIn(kinds);

        // In partition order, so that a filter skips whole manifests.
        var ordered = entries.Select(entry => hasDeletes ? entry : entry with { File = AdaptToSchema(entry.File) })
            .OrderBy(e => e.Status == EntryStatus.Deleted).ThenBy(e => e.File.Partition, PartitionValue.Order).ThenBy(e => e.Sequence);
        foreach (var chunk in ordered.Chunk(ManifestFilesMax))
        {
            using var content = ManifestFormat.WriteManifest(table, spec, kind, hasDeletes, chunk);
            var groups = Array.ConvertAll(
                [EntryStatus.Added, EntryStatus.Existing, EntryStatus.Deleted], status => Array.FindAll(chunk, e => e.Status == status));
            var live = groups[0].Concat(groups[1]).ToArray();
            var values = chunk.Select(entry => entry.File.Partition).Where(value => !value.IsNull).Order(PartitionValue.Order).ToList();
            _manifests.Add(new(
                await folder.AddAsync(TableFolder.Metadata, "-manifest.avro", content, ct), content.Length, spec.Id, hasDeletes,
                table.NextSequence, live.Select(entry => entry.Sequence).Append(table.NextSequence).Min(), snapshotId,
                [.. groups.Select(each => each.LongLength), .. groups.Select(each => each.Sum(entry => entry.File.Rows))],
                (values.Count < chunk.Length, values.FirstOrDefault().ToBound(kind), values.LastOrDefault().ToBound(kind))));
            foreach (var entry in live) _manifestOf[entry.File.Path] = _manifests[^1];
        }

        entries.Clear();

        TableFile AdaptToSchema(TableFile file) => file with
        {
            Statistics = [.. file.Statistics.Where(column => kinds.ContainsKey(column.Id)).Select(column => column.As(kinds[column.Id]))],
        };
    }

    /// <summary>The manifests of a new snapshot that have one partition spec and one kind of files.</summary>
    private sealed record ManifestGroup(TableMetadata Table, long SnapshotId, PartitionSpec Spec, bool HasDeletes)
    {
        public bool Has(Manifest manifest) => manifest.Spec == Spec.Id && manifest.HasDeletes == HasDeletes;
    }
}
