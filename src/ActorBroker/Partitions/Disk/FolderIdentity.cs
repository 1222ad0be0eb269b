using System.Text;
using ActorBroker.Log;
using ActorBroker.Log.Files;

namespace ActorBroker.Partitions.Disk;

/// <summary>Ties a partition's folder to the id of its topic, so that data of a deleted topic never shows up in a new one of the same
/// name.</summary>
internal static class FolderIdentity
{
    /// <summary>Kafka's name for the same file.</summary>
    private const string FileName = "partition.metadata";

    /// <summary>Takes the folder for the topic. A folder of another topic is set aside as <c>….stray</c>, never deleted.</summary>
    /// <exception cref="LogIOException">A disk operation failed.</exception>
    public static void Claim(ILogFiles files, string folder, Guid topicId)
    {
        files.CreateFolder(folder);
        var path = Path.Combine(folder, FileName);
        var wanted = Encoding.UTF8.GetBytes($"version: 0\ntopic_id: {topicId}\n");
        var present = files.ReadAll(path);
        if (present is not null && present.AsSpan().SequenceEqual(wanted))
        {
            return;
        }

        if (present is not null)
        {
            files.Rename(folder, FolderName.WithEnding(folder, $".{Read(files, folder) ?? Guid.Empty:N}.stray"));
            files.CreateFolder(folder);
        }

        // Not Replace: opening a new log flushes its directory anyway, and a directory without this file is claimed again.
        using (var file = files.Open(path + DiskFiles.TemporarySuffix))
        {
            file.Write(wanted, 0);
            file.Flush();
        }

        files.Rename(path + DiskFiles.TemporarySuffix, path);
        files.FlushFolder(Path.GetDirectoryName(folder)!);
    }

    /// <summary>The ID of the folder's topic; null if it is missing or invalid.</summary>
    public static Guid? Read(ILogFiles files, string folder)
    {
        const string Key = "topic_id: ";
        var text = Encoding.UTF8.GetString(files.ReadAll(Path.Combine(folder, FileName)) ?? []);
        var at = text.IndexOf(Key, StringComparison.Ordinal);
        return at >= 0 && Guid.TryParse(text.AsSpan(at + Key.Length).Trim(), out var id) ? id : null;
    }
}
