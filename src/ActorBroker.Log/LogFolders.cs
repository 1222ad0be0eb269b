using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>The folders of logs that are not open.</summary>
internal static class LogFolders
{
    /// <summary>Whether opening this log will report <see cref="RecoveryReport.HadFailedFlush"/>, which it does only once.</summary>
    public static bool HasFailedFlush(ILogFiles files, string folder)
    {
        ArgumentNullException.ThrowIfNull(files);
        return FailedFlush.IsMarked(files, folder);
    }

    /// <summary>Whether compaction or an erasure has changed this log, so that its batches may differ from other replicas'.</summary>
    public static bool WasCompacted(ILogFiles files, string folder) =>
        files.FileExists(Path.Combine(folder, CleanerCheckpoint.FileName)) || files.FileExists(Path.Combine(folder, LogErasures.FileName));

    /// <summary>Deletes a closed log. The directory is renamed first, so a crash cannot leave a partial log; <see cref="DeleteLeftovers"/>
    /// removes the renamed remains.</summary>
    public static void Delete(ILogFiles files, string folder)
    {
        DeleteRenamed(files, folder);
        if (!files.FolderExists(folder)) return;
        files.Rename(folder, FolderName.WithEnding(folder, SegmentFileName.DeletedSuffix));
        if (Path.GetDirectoryName(folder) is { Length: > 0 } parent) files.FlushFolder(parent);
        DeleteRenamed(files, folder);
    }

    /// <summary>Finishes a <see cref="Delete"/> of this folder that failed after the rename. A new log in the folder is not touched.
    /// </summary>
    public static void DeleteRenamed(ILogFiles files, string folder)
    {
        var renamed = FolderName.WithEnding(folder, SegmentFileName.DeletedSuffix);
        if (files.FolderExists(renamed)) files.DeleteFolder(renamed);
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
