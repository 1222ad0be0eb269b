using System.Buffers;
using System.Runtime.CompilerServices;
using ActorBroker.Log;
using ActorBroker.Log.Files;

namespace ActorBroker.Objects;

#pragma warning disable RS0030 // the implementation of IObjectStore for a real disk

/// <summary>A local or mounted folder. An object is written under a hidden name, flushed and renamed.</summary>
/// <param name="isDurable">False for a temporary folder, where nothing is flushed.</param>
internal sealed class FolderObjectStore(string root, bool isDurable = true) : IObjectStore
{
    private const string PartSuffix = ".part";
    private const int NoSuchEntry = 2;
    private const int CopyBytes = 256 << 10;
    private static readonly TimeSpan AbandonedAfter = TimeSpan.FromDays(1);
    private static readonly ArrayPool<byte> Buffers = ArrayPool<byte>.Create(CopyBytes, BlockingCalls.ThreadsMax);
    private readonly string _root = Path.TrimEndingDirectorySeparator(Path.GetFullPath(root));
    private readonly DiskFiles _disk = new(isDurable);
    private readonly BlockingCalls _calls = new();

    public string Location => $"{ObjectStoreOptions.FileScheme}/{_root.Replace(Path.DirectorySeparatorChar, '/').TrimStart('/')}";

    /// <summary>Whether a missing folder is an error, as for a volume that is not mounted. Otherwise the first write creates it.</summary>
    public bool MustExist { get; init; }

    /// <summary>Set if a name is never written concurrently. A retry then replaces the partial file that a crash left.</summary>
    public bool HasOneWriter { get; init; }

    public Task PutAsync(string name, Stream content, CancellationToken ct) => RunAsync("write", name, path =>
    {
        var folder = Path.GetDirectoryName(path)!;
        var part = Path.Combine(folder, $".{(HasOneWriter ? Path.GetFileName(path) : Path.GetRandomFileName())}{PartSuffix}");
        var file = SharingRetry.Run(() => Create(part));
        try
        {
            using (file)
            {
                Copy(content, file, ct);
                if (isDurable) DiskFlush.File(file);
            }

            SharingRetry.Run(() => File.Move(part, path, overwrite: true));    // a reader keeps the object open for one call only
        }
        catch
        {
            File.Delete(part);
            throw;
        }

        FlushFoldersOf(path);
        return true;
    }, ct);

    public Task<int> ReadAsync(string name, long position, Memory<byte> into, CancellationToken ct) => RunAsync("read", name, path =>
    {
        using var file = Open(name, path);
        file.Position = position;
        return BlockingCalls.Pieces(into.Length).Select(piece => into[piece])
            .Sum(piece => file.ReadAtLeast(piece.Span, piece.Length, throwOnEndOfStream: false));
    }, ct);

    public Task<byte[]> ReadAllAsync(string name, int bytesMax, CancellationToken ct) => RunAsync("read", name, path =>
    {
        using var file = Open(name, path);
        ObjectStoreException.ThrowIfLarger(this, name, file.Length, bytesMax);
        var bytes = new byte[file.Length];
        file.ReadExactly(bytes);
        return bytes;
    }, ct);

    public Task<ObjectInfo?> StatAsync(string name, CancellationToken ct) => RunAsync("read", name, path => Stat(name, path), ct);

    public async IAsyncEnumerable<ObjectInfo> ListAsync(string folder, [EnumeratorCancellation] CancellationToken ct)
    {
        foreach (var child in await ChildrenAsync(folder, ct).ConfigureAwait(false))
        {
            if (!child.Name.EndsWith('/'))
            {
                yield return child;
                continue;
            }

            await foreach (var inner in ListAsync(child.Name, ct).ConfigureAwait(false))
            {
                yield return inner;
            }
        }
    }

    public async Task<IReadOnlyList<string>> ListFoldersAsync(string folder, CancellationToken ct) =>
    [
        .. (await ChildrenAsync(folder, ct).ConfigureAwait(false)).Where(child => child.Name.EndsWith('/'))
            .Select(child => child.Name.Split('/')[^2]),
    ];

    public Task DeleteAsync(IReadOnlyList<string> names, CancellationToken ct) => RunAsync("delete from", null, _ =>
    {
        var paths = names.Select(PathOf).ToList();
        paths.ForEach(_disk.DeleteFile);
        foreach (var folder in paths.Select(Path.GetDirectoryName).Distinct())
        {
            RemoveEmptyFolders(folder);
        }

        return true;
    }, ct);

    /// <summary>Lets cancelled writes end, because the folder may be deleted next.</summary>
    public void Dispose() => _calls.Drain();

    private static ObjectInfo? Stat(string name, string path) =>
        new FileInfo(path) is { Exists: true } file ? new(name, file.Length, file.LastWriteTimeUtc) : null;

    private static FileStream Create(string path)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                Directory.CreateDirectory(Path.GetDirectoryName(path)!);
                return new FileStream(path, FileMode.Create, FileAccess.Write, FileShare.None, bufferSize: 0);
            }
            catch (IOException cause) when (cause is DirectoryNotFoundException or FileNotFoundException && attempt < 5)
            {
                // A concurrent deletion removed the folder while it was empty.
            }
        }
    }

    private static void Copy(Stream from, FileStream to, CancellationToken ct)
    {
        if (from is MemoryStream memory && memory.TryGetBuffer(out var bytes))
        {
            foreach (var piece in BlockingCalls.Pieces(bytes.Count))
            {
                ct.ThrowIfCancellationRequested();
                to.Write(bytes.AsSpan(piece));
            }

            return;
        }

        var buffer = Buffers.Rent(CopyBytes);
        from.Position = 0;
        while (from.Read(buffer) is > 0 and var count)
        {
            ct.ThrowIfCancellationRequested();
            to.Write(buffer, 0, count);
        }

        Buffers.Return(buffer, clearArray: true);
    }

    private static string[] Entries(string folder)
    {
        try
        {
            return Directory.GetFileSystemEntries(folder);
        }
        catch (IOException cause) when (cause is DirectoryNotFoundException || File.Exists(folder))
        {
            return [];
        }
    }

    /// <summary>Windows denies access to a file while it is being replaced or deleted.</summary>
    private FileStream Open(string name, string path) => SharingRetry.Run(() => OpenOnce(name, path));

    private FileStream OpenOnce(string name, string path)
    {
        try
        {
            return new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);
        }
        catch (Exception cause) when (cause is FileNotFoundException or DirectoryNotFoundException || Directory.Exists(path))
        {
            throw ObjectStoreException.NotFound(this, name);
        }
    }

    /// <summary>Subfolders end with a slash. Partial files are invisible to callers, so abandoned ones are deleted here.</summary>
    private Task<List<ObjectInfo>> ChildrenAsync(string folder, CancellationToken ct) => RunAsync("list", null, _ =>
    {
        var prefix = ObjectNames.PrefixOf(folder);
        List<ObjectInfo> children = [];
        foreach (var path in Entries(Path.Combine(_root, prefix.TrimEnd('/'))))
        {
            var name = Path.GetFileName(path);
            var child = Stat(prefix + name, path) ?? (Directory.Exists(path) ? new($"{prefix}{name}/", 0, default) : null);
            if (child is not null && !(name.StartsWith('.') && child.Name.EndsWith(PartSuffix, StringComparison.Ordinal)))
            {
                children.Add(child);
            }
            else if (child?.Modified < DateTimeOffset.UtcNow - AbandonedAfter)
            {
                TryRemove(File.Delete, path);
            }
        }

        children.Sort((one, other) => string.CompareOrdinal(one.Name, other.Name));
        return children;
    }, ct);

    private void FlushFoldersOf(string path)
    {
        try
        {
            for (var folder = Path.GetDirectoryName(path); folder?.Length >= _root.Length; folder = Path.GetDirectoryName(folder))
            {
                _disk.FlushFolder(folder);
            }
        }
        catch (LogIOException cause) when (cause.InnerException?.HResult == NoSuchEntry && Directory.Exists(_root))
        {
            // The object was deleted right away, and its folder with it.
        }
    }

    private void RemoveEmptyFolders(string? folder)
    {
        while (folder?.Length > _root.Length && TryRemove(Directory.Delete, folder))
        {
            folder = Path.GetDirectoryName(folder);
        }
    }

    /// <returns>False for a folder that is not empty, or on a read-only mount.</returns>
    private static bool TryRemove(Action<string> remove, string path)
    {
        try
        {
            remove(path);
            return true;
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private string PathOf(string name) => Path.Combine(_root, ObjectNames.Checked(name));

    private async Task<T> RunAsync<T>(string action, string? name, Func<string, T> call, CancellationToken ct)
    {
        var path = name is null ? _root : PathOf(name);
        try
        {
            return await _calls.RunAsync(
                () => !MustExist || Directory.Exists(_root)
                    ? call(path)
                    : throw new ObjectStoreException(ObjectStoreError.NoBucket, $"the folder {_root} does not exist"),
                ct).ConfigureAwait(false);
        }
        catch (Exception cause) when (cause is not ObjectStoreException and (LogIOException or IOException or UnauthorizedAccessException))
        {
            var error = cause is UnauthorizedAccessException ? ObjectStoreError.Denied : ObjectStoreError.Unavailable;
            throw new ObjectStoreException(error, $"cannot {action} {path}: {cause.Message}", cause);
        }
    }
}
