using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>Replaces segments with their compacted version atomically with respect to crashes.</summary>
/// <remarks>A checkpoint names the range during the swap. If the compacted segment is still in the staging directory, the swap has not
/// happened. Otherwise the segments that it covers must be deleted.</remarks>
internal sealed class CleaningFiles(ILogFiles files, string folder)
{
    /// <summary>The staging subdirectory. Its segments are not part of the log.</summary>
    private const string CleanedFolder = "cleaned";

    public const string SwapName = "cleaned-swap.checkpoint";

    public string Folder { get; } = Path.Combine(folder, CleanedFolder);

    private string SwapPath => Path.Combine(folder, SwapName);

    /// <summary>Completes or discards an interrupted swap. Must run before anything else reads the log's files.</summary>
    public void Recover()
    {
        if (!files.FolderExists(Folder)) return;
        if (Checkpoint.Read(files, SwapPath, CheckpointKind.Swap, 2, out _) is [var first, var end])
        {
            if (!files.FileExists(PathIn(Folder, new Offset(first), SegmentFileName.Log)))
            {
                DeleteCovered(new Offset(first), new Offset(end));
            }

            files.DeleteFile(SwapPath);
            files.FlushFolder(folder);
        }

        files.DeleteFolder(Folder);
    }

    /// <summary>Deletes the staging directory.</summary>
    public void Clear() => files.DeleteFolder(Folder);

    /// <summary>Durably swaps in the compacted segment.</summary>
    /// <param name="covered">The base offsets of the replaced segments. The first is also that of the new segment.</param>
    public void Swap(IReadOnlyList<Offset> covered, Offset end)
    {
        var first = covered[0];
        if (covered.Count > 1) files.Replace(SwapPath, Checkpoint.Encode(CheckpointKind.Swap, first.Value, end.Value));

        // Delete the old indexes first: missing indexes are rebuilt, but stale ones would have to be detected.
        files.DeleteFile(PathIn(folder, first, SegmentFileName.OffsetIndex));
        files.DeleteFile(PathIn(folder, first, SegmentFileName.TimeIndex));
        foreach (var suffix in new[] { SegmentFileName.Log, SegmentFileName.OffsetIndex, SegmentFileName.TimeIndex })
        {
            files.Rename(PathIn(Folder, first, suffix), PathIn(folder, first, suffix));
        }

        foreach (var other in covered.Skip(1)) SegmentList.DeleteFiles(files, folder, other);
        files.FlushFolder(folder);
        if (covered.Count > 1) files.DeleteFile(SwapPath);
    }

    private static string PathIn(string folder, Offset baseOffset, string suffix) =>
        Path.Combine(folder, SegmentFileName.Of(baseOffset, suffix));

    private void DeleteCovered(Offset first, Offset end)
    {
        foreach (var name in files.ListFiles(folder))
        {
            if (SegmentFileName.TryParse(name, SegmentFileName.Log, out var baseOffset) && baseOffset > first && baseOffset < end)
            {
                SegmentList.DeleteFiles(files, folder, baseOffset);
            }
        }
    }
}
