using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>The folders of logs that are not open.</summary>
public static class LogFolders
{
    /// <summary>Deletes a closed log. The directory is renamed first, so a crash cannot leave a partial log; <see cref="DeleteLeftovers"/>
    /// removes the renamed remains.</summary>
    public static void Delete(ILogFiles files, string folder)
    {
        if (!files.FolderExists(folder)) return;
        var doomed = FolderName.WithEnding(folder, SegmentFileName.DeletedSuffix);
        files.DeleteFolder(doomed);
        files.Rename(folder, doomed);
        if (Path.GetDirectoryName(folder) is { Length: > 0 } parent) files.FlushFolder(parent);
        files.DeleteFolder(doomed);
    }

    /// <summary>Deletes the folders under <paramref name="parent"/> whose deletion a crash interrupted; for the start of a node.</summary>
    public static void DeleteLeftovers(ILogFiles files, string parent)
    {
        foreach (var name in files.ListFolders(parent))
        {
            if (name.EndsWith(SegmentFileName.DeletedSuffix, StringComparison.Ordinal)) files.DeleteFolder(Path.Combine(parent, name));
        }
    }
}
