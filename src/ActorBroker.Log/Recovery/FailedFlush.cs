using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>An empty file that tells the next recovery that a flush of this log has failed.</summary>
/// <remarks>After a failed fsync the page cache may show bytes that are not on the disk, and the next fsync succeeds without writing them,
/// also in another process. Recovery therefore writes them again. The marker need not be durable: a reboot empties the cache.</remarks>
internal static class FailedFlush
{
    public const string FileName = "flush.failed";

    private const int ChunkBytes = 256 * ByteSizes.KiB;

    public static bool IsMarked(ILogFiles files, string folder) => files.FileExists(Path.Combine(folder, FileName));

    public static void Mark(ILogFiles files, string folder)
    {
        try
        {
            files.Open(Path.Combine(folder, FileName)).Dispose();
        }
        catch (LogIOException)
        {
            // The caller reports the failed flush. A file system that cannot even create a file has to be remounted, which drops its cache.
        }
    }

    public static void Clear(ILogFiles files, string folder) => files.DeleteFile(Path.Combine(folder, FileName));

    /// <summary>Flushes a file of a log, and marks the log if that fails.</summary>
    public static void FlushOrMark(ILogFiles files, ILogFile file)
    {
        try
        {
            file.Flush();
        }
        catch (LogIOException)
        {
            Mark(files, Path.GetDirectoryName(file.Path)!);
            throw;
        }
    }

    /// <summary>Writes a file over itself, so that the next flush has to store all of it.</summary>
    public static void Rewrite(ILogFile file)
    {
        var buffer = new byte[Math.Min(ChunkBytes, file.Length)];
        for (long position = 0; file.Read(buffer, position) is > 0 and var count; position += count)
        {
            file.Write(buffer.AsSpan(0, count), position);
        }
    }
}
