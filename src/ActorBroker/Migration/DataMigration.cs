using ActorBroker.Messages;
using ActorBroker.Storage;

namespace ActorBroker.Migration;

/// <summary>Converts the files of earlier releases before anything else reads the data directory, so that no other code knows them.
/// </summary>
/// <remarks>Each step deletes an old file only when its replacement is durable, and can be repeated after a power failure. Release 1.5.0
/// reads the result. Its directories are migrated too, because it converted an old file only when it happened to use it.</remarks>
internal static class DataMigration
{
    /// <summary>The first format that rules out old files.</summary>
    private const int CleanFormat = 9;

    /// <summary>Up to format 5, it spared the next start the opening of logs that were closed cleanly. A crash left none either.</summary>
    private const string SummariesFile = "partitions.asleep";

    private const string MetadataAsPartition = InternalNames.ClusterMetadata + "-0";

    /// <exception cref="Log.LogIOException">A disk operation failed.</exception>
    public static void Run(NodeStorage storage)
    {
        if (storage.Identity is { Format: >= CleanFormat, IsMigrating: false })
        {
            return;
        }

        RenameFolders(storage);
        HardStatesMigration.Run(storage);
        DropSummaries(storage);
        storage.Identity?.OnMigrated();
    }

    /// <summary>The name with a checksum, for a folder whose topic has capital letters. Null if it is unchanged.</summary>
    public static string? NewNameOf(string folderName)
    {
        var hasChecksum = folderName.Contains(PartitionFolder.ChecksumSeparator, StringComparison.Ordinal);
        if (hasChecksum || PartitionFolder.NumberOf(folderName) is not (>= 0 and var number))
        {
            return null;
        }

        var name = PartitionFolder.NameOf(new TopicPartition(PartitionFolder.TopicOf(folderName), number));
        return name == folderName ? null : name;
    }

    private static void RenameFolders(NodeStorage storage)
    {
        var (files, partitions) = (storage.Files, storage.PartitionsFolder);
        var names = files.ListFolders(partitions);
        foreach (var name in names)
        {
            if (NewPathOf(name) is { } path && !files.FolderExists(path))
            {
                files.Rename(Path.Combine(partitions, name), path);
            }
        }

        // Also if nothing was renamed now: a process that crashed may have left its renames unflushed.
        if (names.Count > 0)
        {
            files.FlushFolder(storage.DataFolder);
            files.FlushFolder(partitions);
        }

        string? NewPathOf(string name) => name == MetadataAsPartition ? storage.MetadataFolder
            : NewNameOf(name) is { } newName ? Path.Combine(partitions, newName)
            : null;
    }

    private static void DropSummaries(NodeStorage storage)
    {
        var path = Path.Combine(storage.DataFolder, SummariesFile);
        if (storage.Files.FileExists(path))
        {
            storage.Files.DeleteFile(path);
            storage.Files.FlushFolder(storage.DataFolder);
        }
    }
}
