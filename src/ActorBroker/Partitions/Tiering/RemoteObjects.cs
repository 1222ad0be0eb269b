using System.Runtime.CompilerServices;
using ActorBroker.Log;
using ActorBroker.Objects;

namespace ActorBroker.Partitions.Tiering;

/// <summary>Names, loads and verifies the objects of one partition. Any thread.</summary>
/// <remarks>Only the last manifest, page and index stay in memory. Every failure is an <see cref="ObjectStoreException"/>.</remarks>
internal sealed class RemoteObjects(IObjectStore store, ObjectCache cache, Guid topicId, int partition)
{
    private const int ManifestBytesMax = 64 * ByteSizes.MiB;

    private volatile Tuple<ManifestRef, RemoteManifest>? _manifest;
    private volatile Tuple<RemoteExtent, RemoteExtent[]>? _page;
    private volatile Tuple<ObjectId, SegmentIndex>? _index;

    public IObjectStore Store => store;

    public string Folder { get; } = FolderOf(topicId, partition);

    /// <summary>What a restore of this partition would find; null if nothing was uploaded.</summary>
    public static async Task<RemoteManifest?> NewestManifestAsync(
        IObjectStore store, Guid topicId, int partition, CancellationToken cancel) =>
        (await NewestAsync(store, FolderOf(topicId, partition), cancel))?.Manifest;

    /// <summary>The newest manifest may be uncommitted, but it lists only committed records, and its objects are not
    /// garbage-collected.</summary>
    public static async Task<(ManifestRef Name, RemoteManifest Manifest)?> NewestAsync(
        IObjectStore store, string folder, CancellationToken cancel, ObjectId after = default)
    {
        var names = store.ListAsync($"{folder}/manifests", cancel);
        if (await names.LastOrDefaultAsync(each => ObjectId.Parse(each.Name) is { } id && after.IsBefore(id), cancel)
            is not { Name: var name })
        {
            return null;
        }

        var bytes = await store.ReadAllAsync(name, ManifestBytesMax, cancel);
        var manifest = RemoteCoding.Decode(bytes, RemoteManifest.Read) ?? throw Damaged(store, name);
        return (new ManifestRef(ObjectId.Parse(name)!.Value, bytes.Length), manifest);
    }

    /// <summary>The partition that an object belongs to; null for any other object.</summary>
    public static (Guid TopicId, int Number)? PartitionOf(string name) =>
        name.Split('/') is ["topics", var id, var digits, ..] && Guid.TryParse(id, out var topic) && int.TryParse(digits, out var number)
            ? (topic, number)
            : null;

    public static bool IsLoss(Exception cause) =>
        cause is ObjectStoreException { Error: ObjectStoreError.NotFound or ObjectStoreError.Damaged };

    public string ManifestName(ObjectId id) => $"{Folder}/manifests/{id}";

    public string PageName(ObjectId id) => $"{Folder}/pages/{id}";

    public string SegmentName(ObjectId id) => $"{Folder}/segments/{id}";

    public ObjectRef RefOf(RemoteExtent segment) => new(SegmentName(segment.Id), segment.Length);

    /// <summary>The pointer to the newest manifest in the store, from which an empty partition continues.</summary>
    /// <param name="ownership">Confirms that an empty folder is in the right store. If existing objects were missed, they would later be
    /// deleted as orphans.</param>
    public async Task<RemoteRoot> FindRootAsync(PrefixOwnership? ownership, CancellationToken cancel)
    {
        var newest = await NewestAsync(store, Folder, cancel);
        if (newest is null && ownership is not null)
        {
            await ownership.RequireAsync(cancel);
            newest = await NewestAsync(store, Folder, cancel);
        }

        return newest is var (name, manifest)
            ? RemoteRoot.New(0, manifest.Summary.Start) with { Manifest = name, Summary = manifest.Summary }
            : RemoteRoot.New(0, 0);
    }

    public void Remember(ManifestRef name, RemoteManifest manifest) => _manifest = new(name, manifest);

    public async Task<RemoteManifest> ManifestAsync(ManifestRef name, CancellationToken cancel)
    {
        if (name == default)
        {
            return RemoteManifest.Empty;
        }

        if (_manifest is not { } known || known.Item1 != name)
        {
            known = new(name, await LoadAsync(new(ManifestName(name.Id), name.Length), name.Length, RemoteManifest.Read, null, cancel));
            _manifest = known;
        }

        return known.Item2;
    }

    /// <summary>After an unclean election or a restore from a copy, a root can be so old that its manifest has been garbage-collected.
    /// A later one has the same records.</summary>
    public async Task<(ManifestRef Name, RemoteManifest Manifest)> ManifestOrLaterAsync(ManifestRef name, CancellationToken cancel)
    {
        try
        {
            return (name, await ManifestAsync(name, cancel));
        }
        catch (ObjectStoreException cause) when (cause.Error == ObjectStoreError.NotFound)
        {
            if (await NewestAsync(store, Folder, cancel, after: name.Id) is { } later) return later;
            throw;
        }
    }

    public async Task<RemoteExtent[]> PageAsync(RemoteExtent page, CancellationToken cancel)
    {
        if (_page is not { } known || known.Item1 != page)
        {
            var all = await LoadAsync(new(PageName(page.Id), page.Length), page.Length, RemoteExtent.ReadAll, page.End, cancel);
            _page = known = new(page, RemoteExtent.Within(all, page.Base, page.End));
        }

        return known.Item2;
    }

    public async Task<SegmentIndex> IndexAsync(RemoteExtent segment, CancellationToken cancel)
    {
        if (_index is not { } known || known.Item1 != segment.Id)
        {
            _index = known = new(segment.Id, await LoadAsync(RefOf(segment), segment.IndexLength, SegmentIndex.Read, segment.End, cancel));
        }

        return known.Item2;
    }

    /// <summary>The matching segments in offset order. Only matching pages are loaded.</summary>
    public async IAsyncEnumerable<RemoteExtent> SegmentsAsync(
        RemoteManifest manifest, Func<RemoteExtent, bool> matches, [EnumeratorCancellation] CancellationToken cancel)
    {
        foreach (var page in manifest.Pages.Where(matches))
        {
            foreach (var segment in (await PageAsync(page, cancel)).Where(matches))
            {
                yield return segment;
            }
        }

        foreach (var segment in manifest.Segments.Where(matches))
        {
            yield return segment;
        }
    }

    /// <summary>Fills the buffer with adjacent blocks.</summary>
    /// <param name="ahead">Null bypasses the cache.</param>
    public async Task ReadAsync(
        RemoteExtent segment, ArraySegment<SegmentBlock> blocks, Memory<byte> into, ReadAhead? ahead, CancellationToken cancel)
    {
        var (name, first) = (RefOf(segment), blocks[0].Position);
        for (var attempt = 0; attempt < 2; attempt++)    // the damage may be in the cache only
        {
            await WithEndAsync(segment.End, () => ahead is { } window
                ? cache.ReadAsync(name, segment.IndexLength + first, into, window, cancel)
                : store.ReadAsync(name.Name, segment.IndexLength + first, into, cancel));
            if (blocks.All(block => Crc32C.Of(into.Span.Slice(block.Position - first, block.Length)) == block.Crc))
            {
                return;
            }

            cache.Forget(name.Name);
        }

        throw Damaged(store, name.Name, segment.End);
    }

    /// <summary>All batches of a segment, bypassing the cache. The caller disposes the lease.</summary>
    public async Task<BatchLease> DownloadAsync(RemoteExtent segment, CancellationToken cancel)
    {
        using var batches = BatchLease.Rent((int)segment.Bytes);
        await ReadAsync(segment, (await IndexAsync(segment, cancel)).Blocks, batches.Bytes, ahead: null, cancel);
        return batches.Share();
    }

    private static string FolderOf(Guid topicId, int partition) => $"topics/{topicId:N}/{partition}";

    private static ObjectStoreException Damaged(IObjectStore store, string name, long? end = null) =>
        new(ObjectStoreError.Damaged, $"{store.Location}/{name} is damaged: its checksum does not match") { EndOffset = end };

    /// <summary>If the object is missing or damaged, adds its end offset to the exception, so that the operator knows up to which offset to
    /// skip records.</summary>
    private static async Task WithEndAsync(long? end, Func<Task> read)
    {
        try
        {
            await read();
        }
        catch (ObjectStoreException cause) when (IsLoss(cause))
        {
            throw new ObjectStoreException(cause.Error, cause.Message, cause) { EndOffset = end };
        }
    }

    private async Task<T> LoadAsync<T>(ObjectRef name, int length, Func<BinaryReader, T> read, long? end, CancellationToken cancel)
        where T : class
    {
        var bytes = new byte[length];
        for (var attempt = 0; attempt < 2; attempt++)
        {
            await WithEndAsync(end, () => cache.ReadAsync(name, 0, bytes, ReadAhead.None, cancel));
            if (RemoteCoding.Decode(bytes, read) is { } value)
            {
                return value;
            }

            cache.Forget(name.Name);
        }

        throw Damaged(store, name.Name, end);
    }
}
