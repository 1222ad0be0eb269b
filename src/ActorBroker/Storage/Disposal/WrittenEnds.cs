using ActorBroker.Log.Files;

namespace ActorBroker.Storage.Disposal;

/// <summary>The directory in which each log notes its end. It is outside the partitions' directories, so that it exposes an older copy
/// of one of them. See <see cref="Log.RecoveryOptions.WrittenEndPath"/>.</summary>
internal sealed class WrittenEnds(ILogFiles files, string dataFolder)
{
    public const string FolderName = "written-ends";

    private string Folder => Path.Combine(dataFolder, FolderName);

    /// <returns>The path of a log's note.</returns>
    public string Prepare(Guid topicId, int partition)
    {
        files.CreateFolder(Folder);
        return PathOf(topicId, partition);
    }

    /// <summary>Whether the partition's log was written to, and no decision has removed it since.</summary>
    public bool Exists(Guid topicId, int partition) => files.FileExists(PathOf(topicId, partition));

    /// <summary>Durable, because the note would claim records of the partition's next log.</summary>
    public void Delete(Guid topicId, int partition)
    {
        if (PathOf(topicId, partition) is var path && files.FileExists(path))
        {
            files.DeleteFile(path);
            files.FlushFolder(Folder);
        }
    }

    private string PathOf(Guid topicId, int partition) => Path.Combine(Folder, $"{topicId:N}-{partition}");
}
