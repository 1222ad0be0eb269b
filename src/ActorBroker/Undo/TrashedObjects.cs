using ActorBroker.Objects;
using ActorBroker.Partitions.Tiering;

namespace ActorBroker.Undo;

/// <summary>Reads a partition's records from the object store. While its topic has an entry in the trash, no object is deleted, so the
/// earlier manifests still list what retention has removed.</summary>
internal sealed class TrashedObjects(RemoteObjects objects)
{
    private const int ManifestBytesMax = 64 * ByteSizes.MiB;

    private volatile RemoteManifest? _last;

    /// <summary>The log start of the oldest manifest; null if there is none.</summary>
    public async Task<long?> FindStartAsync(CancellationToken ct) =>
        await ListAsync(ct) is [var oldest, ..] ? (await LoadAsync(oldest, ct)).Summary.Start : null;

    /// <summary>Whole batches from the first one that ends after the offset; empty if there are none.</summary>
    public async Task<ReadOnlyMemory<byte>> ReadAsync(long offset, CancellationToken ct)
    {
        var manifest = _last = _last is { } last && last.Summary.Start <= offset && offset < last.Summary.End
            ? last
            : await FindAsync(offset, ct);
        if (manifest is null || await objects.SegmentsAsync(manifest, each => each.End > offset, ct).FirstOrDefaultAsync(ct)
            is not { Bytes: > 0 } segment)
        {
            return default;
        }

        using var downloaded = await objects.DownloadAsync(segment, ct);
        var bytes = downloaded.Bytes.Span;
        return bytes[SegmentFileReader.Scan(bytes, offset).Skipped..SegmentFileReader.Scan(bytes, segment.End).Skipped].ToArray();
    }

    /// <summary>The newest manifest that starts at or before the offset, or the next one if that has no record from there on.</summary>
    private async Task<RemoteManifest?> FindAsync(long offset, CancellationToken ct)
    {
        var names = await ListAsync(ct);
        RemoteManifest? before = null, after = null;
        for (var (low, high) = (0, names.Count); low < high;)
        {
            var middle = (low + high) / 2;
            var manifest = await LoadAsync(names[middle], ct);
            if (manifest.Summary.Start <= offset) (before, low) = (manifest, middle + 1);
            else (after, high) = (manifest, middle);
        }

        return before?.Summary.End > offset ? before : after;
    }

    private ValueTask<List<string>> ListAsync(CancellationToken ct) => objects.Store.ListAsync($"{objects.Folder}/manifests", ct)
        .Select(each => each.Name).Where(name => ObjectId.Parse(name) is not null).ToListAsync(ct);

    private async Task<RemoteManifest> LoadAsync(string name, CancellationToken ct) =>
        RemoteCoding.Decode(await objects.Store.ReadAllAsync(name, ManifestBytesMax, ct), RemoteManifest.Read)
        ?? throw new ObjectStoreException(ObjectStoreError.Damaged, $"{name} is damaged");
}
