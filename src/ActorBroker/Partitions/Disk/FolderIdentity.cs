using ActorBroker.Log;
using ActorBroker.Log.Files;
using ActorBroker.Storage;
using ActorBroker.Storage.Disposal;

namespace ActorBroker.Partitions.Disk;

/// <summary>Ties a partition's folder to the id of its topic, so that data of a deleted topic never shows up in a new one of the same
/// name.</summary>
internal static class FolderIdentity
{
    /// <summary>Takes the folder for the topic. A folder of another topic is set aside, unless its deletion is recorded.</summary>
    /// <param name="hasState">The journal shows that this topic has used the folder, so a damaged topic ID file is rewritten and the folder
    /// is not set aside.</param>
    /// <param name="deferred">Receives the fsyncs that make the folder and its file durable, even if an earlier process created them. Null
    /// runs those of a new file at once.</param>
    /// <returns>Whether the file was damaged and is repaired.</returns>
    /// <exception cref="LogIOException">A disk operation failed.</exception>
    public static bool Claim(
        NodeStorage storage, string folder, Guid topicId, bool hasState = false, DeferredFlush? deferred = null)
    {
        var files = storage.Files;
        files.CreateFolder(folder);
        var path = Path.Combine(folder, FolderTopic.FileName);
        var present = files.ReadAll(path);
        var isDeferred = deferred is not null && deferred.TryAdd(path, isFolder: false) && deferred.TryAdd(folder, isFolder: true)
            && deferred.TryAdd(Path.GetDirectoryName(folder)!, isFolder: true);
        if (FolderTopic.Decode(present) == topicId)
        {
            return false;
        }

        if (isDeferred && present is (null or []))
        {
            using var created = files.Open(path);
            created.Write(FolderTopic.Encode(topicId), 0);
            return false;
        }

        var isDamaged = hasState && present is not null && FolderTopic.IsDamaged(present, topicId);
        if (present is not null && !isDamaged)
        {
            storage.Disposal.RemoveFolder(folder, Removal.Unknown);
            files.CreateFolder(folder);
        }

        // Unlike files.Replace, this does not flush the partition's folder. Opening a new log flushes it anyway, and a folder that loses
        // the file in a crash is claimed again.
        using (var file = files.Open(path + DiskFiles.TemporarySuffix))
        {
            file.Write(FolderTopic.Encode(topicId), 0);
            file.Flush();
        }

        files.Rename(path + DiskFiles.TemporarySuffix, path);
        files.FlushFolder(Path.GetDirectoryName(folder)!);
        return isDamaged;
    }

    /// <summary>The ID of the folder's topic; null if it is missing or invalid.</summary>
    public static Guid? Read(ILogFiles files, string folder) => FolderTopic.Read(files, folder);

    /// <summary>The same for a folder that the journal shows a topic to have used. A damaged file then counts as that topic's.</summary>
    public static Guid? Read(ILogFiles files, string folder, Guid expected)
    {
        var present = files.ReadAll(Path.Combine(folder, FolderTopic.FileName));
        return present is not null && FolderTopic.IsDamaged(present, expected) ? expected : FolderTopic.Decode(present);
    }
}
