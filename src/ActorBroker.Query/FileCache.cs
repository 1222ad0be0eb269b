using ActorBroker.Cli;
using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Log.Files;
using ActorBroker.Tables.Catalogs;

namespace ActorBroker.Query;

/// <summary>Local copies of table files, since DuckDB reads remote ones only with an extension that it would have to download.</summary>
/// <remarks>Table files are immutable and uniquely named, so a copy is never stale. Several processes may share the cache.</remarks>
/// <param name="parent">Null: the default directory.</param>
internal sealed class FileCache(string? parent, TimeProvider clock)
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private static readonly TimeSpan UnusedMax = TimeSpan.FromDays(1);
    private readonly string _root = QueryCache.RootOf(parent);

    private DateTime Now => clock.GetUtcNow().UtcDateTime;

    /// <summary>Deletes some of the copies in a folder.</summary>
    public static void Delete(string folder, Func<FileInfo, bool> isUnwanted)
    {
        if (!Directory.Exists(folder)) return;
        foreach (var file in new DirectoryInfo(folder).EnumerateFiles("*", SearchOption.AllDirectories))
        {
            try
            {
                if (file.Name != CachedTable.LockName && isUnwanted(file)) file.Delete();
            }
            catch (Exception cause) when (SharingRetry.IsInUse(cause))
            {
                // Another query has begun to read it.
            }
        }
    }

    public string PathOf(string name) => Path.GetFullPath(Path.Combine(_root, name));

    /// <param name="isDownloaded">Whether the query will add files.</param>
    /// <returns>Null if the table has no files here, and gets none.</returns>
    public async Task<CachedTable?> UseAsync(TopicDescription topic, bool isDownloaded, CancellationToken ct)
    {
        var folder = PathOf(TableLocator.FolderOf(topic.Name, topic.Id));
        if (isDownloaded) CreateFolder(folder);
        return Directory.Exists(folder) ? await CachedTable.OpenAsync(folder, clock, ct) : null;
    }

    /// <returns>The path of the complete copy.</returns>
    public async Task<string> GetAsync(string name, ReadRange read, CancellationToken ct)
    {
        var path = PathOf(name);
        if (!File.Exists(path)) await DownloadAsync(name, read, path, ct);
        File.SetLastWriteTimeUtc(path, Now);
        return path;
    }

    public void RemoveUnused() => Delete(_root, file => Now - file.LastWriteTimeUtc > UnusedMax);

    private static void MoveIntoPlace(string partial, string path)
    {
        try
        {
            File.Move(partial, path, overwrite: true);
        }
        catch (Exception cause) when (SharingRetry.IsInUse(cause) && File.Exists(path))
        {
            // Another query has downloaded the same file, and is reading it.
        }
    }

    /// <summary>The root keeps other users out of all that is below it, even if something else has created it.</summary>
    private void CreateFolder(string folder)
    {
        Directory.CreateDirectory(_root);
        if (!OperatingSystem.IsWindows()) File.SetUnixFileMode(_root, OwnerOnly | UnixFileMode.UserExecute);
        Directory.CreateDirectory(folder);
    }

    private async Task DownloadAsync(string name, ReadRange read, string path, CancellationToken ct)
    {
        CreateFolder(Path.GetDirectoryName(path)!);
        var partial = $"{path}.{Path.GetRandomFileName()}";
        using var rented = BatchLease.Rent(TableLocator.ReadBytesMax);
        var buffer = rented.Bytes;
        try
        {
            await using (var file = File.Create(partial))
            {
                if (!OperatingSystem.IsWindows()) File.SetUnixFileMode(file.SafeFileHandle, OwnerOnly);
                for (var count = buffer.Length; count == buffer.Length;)
                {
                    count = await read(name, file.Position, buffer, ct);
                    await file.WriteAsync(buffer[..count], ct);
                }

                DiskFlush.File(file);
            }

            SharingRetry.Run(() => MoveIntoPlace(partial, path));
        }
        finally
        {
            File.Delete(partial);
        }
    }
}
