using System.Collections.Concurrent;
using ActorBroker.Objects;
using ActorBroker.Tables.Catalogs;

namespace ActorBroker.Query;

/// <summary>A table's object store with a temporary folder laid over it. Reads see both. Writes, deletions, listings and <c>StatAsync</c>
/// use only the folder.</summary>
/// <param name="stored">Null: there is only the folder.</param>
internal sealed class OverlayStore(StoredTable? stored, FileCache cache, string scratch) : IObjectStore
{
    private readonly FolderObjectStore _written = new(scratch);
    private readonly ConcurrentQueue<string> _downloaded = [];

    public string Location => stored?.Location ?? _written.Location;

    /// <summary>Returns a local file with an object's content, downloading it if necessary.</summary>
    public Task<string> PathOfUrlAsync(string url, CancellationToken ct) => PathOfAsync(NameOf(url), ct);

    /// <summary>The paths in the cache of all that has been read so far, and of these files, whether they have been read or not.</summary>
    public HashSet<string> CachedPathsWith(IEnumerable<string> urls) =>
        [.. _downloaded.Concat(urls.Select(NameOf)).Where(TableLocator.IsObjectName).Select(cache.PathOf)];

    public async Task<int> ReadAsync(string name, long position, Memory<byte> into, CancellationToken ct)
    {
        await using var file = File.OpenRead(await PathOfAsync(name, ct));
        file.Position = position;
        return await file.ReadAtLeastAsync(into, into.Length, throwOnEndOfStream: false, ct);
    }

    public async Task<byte[]> ReadAllAsync(string name, int bytesMax, CancellationToken ct)
    {
        var path = await PathOfAsync(name, ct);
        if (!File.Exists(path)) throw ObjectStoreException.NotFound(this, name);
        ObjectStoreException.ThrowIfLarger(this, name, new FileInfo(path).Length, bytesMax);
        return await File.ReadAllBytesAsync(path, ct);
    }

    public Task PutAsync(string name, Stream content, CancellationToken ct) => _written.PutAsync(name, content, ct);

    public Task<ObjectInfo?> StatAsync(string name, CancellationToken ct) => _written.StatAsync(name, ct);

    public IAsyncEnumerable<ObjectInfo> ListAsync(string folder, CancellationToken ct) => _written.ListAsync(folder, ct);

    public Task<IReadOnlyList<string>> ListFoldersAsync(string folder, CancellationToken ct) => _written.ListFoldersAsync(folder, ct);

    public Task DeleteAsync(IReadOnlyList<string> names, CancellationToken ct) => _written.DeleteAsync(names, ct);

    public void Dispose() => _written.Dispose();

    private string NameOf(string url) => url.StartsWith($"{Location}/", StringComparison.Ordinal) ? url[(Location.Length + 1)..] : url;

    private async Task<string> PathOfAsync(string name, CancellationToken ct)
    {
        if (!TableLocator.IsObjectName(name)) throw new InvalidDataException($"The table names a file outside {Location}: {name}");
        var written = Path.Combine(scratch, name);
        if (stored is null || File.Exists(written)) return written;
        if (stored.Folder is { } folder) return Path.Combine(folder, name);
        _downloaded.Enqueue(name);
        return await cache.GetAsync(name, stored.ReadAsync, ct);
    }
}
