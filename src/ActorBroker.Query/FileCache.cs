using ActorBroker.Log;
using ActorBroker.Log.Files;
using ActorBroker.Tables.Catalogs;

namespace ActorBroker.Query;

/// <summary>Local copies of table files, since DuckDB reads remote ones only with an extension that it would have to download.</summary>
/// <remarks>Table files are immutable and uniquely named, so a copy is never stale. Several processes may share the cache.</remarks>
/// <param name="parent">Null: the default directory.</param>
internal sealed class FileCache(string? parent, TimeProvider clock)
{
    private static readonly TimeSpan UnusedMax = TimeSpan.FromDays(1);

    /// <summary>A subdirectory, because everything in it is subject to deletion.</summary>
    private readonly string _root = Path.GetFullPath(Path.Combine(parent ?? DefaultParent(), "actorbroker-query-cache"));

    private DateTime Now => clock.GetUtcNow().UtcDateTime;

    /// <returns>The path of the complete copy.</returns>
    public async Task<string> GetAsync(string name, ReadRange read, CancellationToken ct)
    {
        var path = Path.Combine(_root, name);
        if (!File.Exists(path)) await DownloadAsync(name, read, path, ct);
        File.SetLastWriteTimeUtc(path, Now);
        return path;
    }

    public void RemoveUnused()
    {
        if (!Directory.Exists(_root)) return;
        foreach (var file in new DirectoryInfo(_root).EnumerateFiles("*", SearchOption.AllDirectories))
        {
            try
            {
                if (Now - file.LastWriteTimeUtc > UnusedMax) file.Delete();
            }
            catch (Exception cause) when (SharingRetry.IsInUse(cause))
            {
                // Another query has begun to read it.
            }
        }
    }

    private static string DefaultParent() =>
        Environment.GetFolderPath(Environment.SpecialFolder.LocalApplicationData, Environment.SpecialFolderOption.DoNotVerify);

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

    private async Task DownloadAsync(string name, ReadRange read, string path, CancellationToken ct)
    {
        const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
        if (!OperatingSystem.IsWindows()) Directory.CreateDirectory(_root, OwnerOnly);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        var partial = $"{path}.{Path.GetRandomFileName()}";
        using var rented = BatchLease.Rent(TableLocator.ReadBytesMax);
        var buffer = rented.Bytes;
        try
        {
            await using (var file = File.Create(partial))
            {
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
