using ActorBroker.Log.Files;

namespace ActorBroker.Storage;

/// <summary>The segment files of a log that is not open.</summary>
internal static class SegmentFiles
{
    /// <summary>Their total size in bytes; 0 if the folder is missing.</summary>
    /// <exception cref="Log.LogIOException">A disk operation failed, or a file was deleted meanwhile.</exception>
    public static long SizeOf(ILogFiles files, string folder)
    {
        var bytes = 0L;
        foreach (var name in files.ListFiles(folder).Where(name => name.EndsWith(".log", StringComparison.Ordinal)))
        {
            using var file = files.OpenExisting(Path.Combine(folder, name));
            bytes += file.Length;
        }

        return bytes;
    }
}
