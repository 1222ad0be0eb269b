using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>Writes a shared log's entries into the segments that they came from. That changes nothing in a segment that has them, so it
/// can be repeated after a crash at any step.</summary>
internal sealed class SharedLogReplay(ILogFiles files, SharedLogScan scan)
{
    /// <summary>The logs that were enrolled.</summary>
    public int Logs { get; private set; }

    public long Bytes { get; private set; }

    /// <inheritdoc cref="SharedLogScan.IsDamaged"/>
    public bool IsDamaged => scan.IsDamaged;

    /// <summary>Ends the enrollment of a log that is being opened. It has one only if a flush or the node's own replay has failed, or if
    /// that could not tell whether the log is whole.</summary>
    /// <param name="hasKeptWrites">The segments have everything that was written to them, so they do not depend on the copy.</param>
    /// <param name="mayBeClean">A clean-close marker can be trusted.</param>
    /// <returns>Whether the shared log may have lost entries of this log.</returns>
    public static bool BeforeOpening(SharedLog shared, string folder, bool hasKeptWrites, bool mayBeClean)
    {
        if (SharedTailFile.Read(shared.Files, folder) is { IsUnconfirmed: false })
        {
            new SharedLogReplay(shared.Files, SharedLogScan.Read(shared.Files, shared.FilePath)).Run(folder);
        }

        if (SharedTailFile.Read(shared.Files, folder) is null) return false;
        var isWhole = hasKeptWrites || (mayBeClean && EndsAtCleanClose(shared.Files, folder));
        if (!isWhole && !LostTail.HasCutDamage(shared.Files, folder))
        {
            LostTail.Mark(shared.Files, folder, hasCutDamage: true, lostEnd: null);
        }

        SharedTailFile.Delete(shared.Files, folder);
        return true;
    }

    /// <summary>Makes a closed log independent of the shared log. If it may lack records, its file stays and says so.</summary>
    /// <exception cref="LogIOException">A disk operation failed, and the log still needs its entries.</exception>
    public void Run(string folder)
    {
        if (SharedTailFile.Read(files, folder) is not { IsUnconfirmed: false } enrolled) return;

        Logs++;
        var segment = Path.Combine(folder, SegmentFileName.Of(enrolled.Segment, SegmentFileName.Log));
        var hasGap = files.FileExists(segment) && !TryWrite(segment, scan.EntriesOf(enrolled.Token));
        var isFromOtherTime = SharedLog.ProcessOf(enrolled.Token) != scan.Process;    // one of the two is a copy
        if (hasGap || isFromOtherTime || IsDamaged) SharedTailFile.Unconfirmed.Write(files, folder);
        else SharedTailFile.Delete(files, folder);
    }

    /// <summary>A log leaves the shared log before it closes, and grows before it enrolls again. So a token beside a marker that matches
    /// is a leftover, as from a second <c>rsync</c> without <c>--delete</c>.</summary>
    private static bool EndsAtCleanClose(ILogFiles files, string folder)
    {
        var checkpoints = new LogCheckpoints(files, folder);
        var marker = checkpoints.ReadCleanClose();
        var (active, bytes) = checkpoints.SmallClose is { } small ? (Offset.Zero, small.LogBytes) : (marker?.ActiveBase, marker?.LogBytes);
        return FolderInventory.Read(files, folder).Segments is [.., var last] && last.BaseOffset == active && last.SizeInBytes == bytes;
    }

    /// <returns>False if an entry begins behind the segment's end, as in an older copy of the segment.</returns>
    private bool TryWrite(string path, IReadOnlyList<SharedLogScan.Entry> entries)
    {
        using var segment = files.Open(path);
        var (length, written) = (segment.Length, 0);
        foreach (var (position, bytes) in entries.TakeWhile(entry => entry.Position <= length))
        {
            segment.Write(bytes.Span, position);
            (length, written) = (Math.Max(length, (long)position + bytes.Length), written + 1);
            Bytes += bytes.Length;
        }

        FailedFlush.FlushOrMark(files, segment);
        return written == entries.Count;
    }
}
