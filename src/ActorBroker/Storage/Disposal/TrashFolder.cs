using System.Globalization;
using ActorBroker.Log.Files;

namespace ActorBroker.Storage.Disposal;

/// <summary>Where a node keeps what was deleted on purpose. Files only ever move here, so a deletion copies nothing.</summary>
/// <remarks>Any thread; every method blocks. <code>
/// trash/ENTRY.N/                the directory of partition N of a deleted topic
/// trash/ENTRY.N.removed/        the segments that its shortened retention has removed
///     OFFSET.start              an empty file: the records before that offset were deleted anyway
/// trash/ENTRY.N.evicted/        empty: the node has destroyed its copy to free disk space
/// trash/ENTRY.N.BOOT.unflushed  an empty file: the log was moved in that boot of the machine, and is not flushed yet
/// </code></remarks>
internal sealed class TrashFolder(ILogFiles files, string dataFolder)
{
    public const string SegmentSuffix = ".log", StartSuffix = ".start";

    private const string Removed = ".removed", Evicted = ".evicted", Unflushed = ".unflushed";

    public string Root { get; } = Path.Combine(dataFolder, RecordDisposal.FolderName);

    public static string NameOf(long offset, string suffix) => $"{offset:D20}{suffix}";

    public string LogOf(string entry, int partition) => Path.Combine(Root, $"{entry}.{partition}");

    public string RemovedOf(string entry, int partition) => LogOf(entry, partition) + Removed;

    public string EvictedOf(string entry, int partition) => LogOf(entry, partition) + Evicted;

    /// <summary>The directories, those of the oldest entry first.</summary>
    public IEnumerable<(Guid TopicId, string Entry, int Partition, string Path)> List() =>
        from name in files.ListFolders(Root)
        let parts = name.Split('-', '.')
        where parts.Length >= 3 && Guid.TryParseExact(parts[0], "N", out _) && NumberOf(parts[2]) is >= 0 and <= int.MaxValue
        orderby NumberOf(parts[1])
        select (Guid.Parse(parts[0]), $"{parts[0]}-{parts[1]}", (int)NumberOf(parts[2]), Path.Combine(Root, name));

    /// <summary>The offsets that name the files of one kind, in ascending order.</summary>
    public long[] OffsetsIn(string folder, string suffix) => [.. files.ListFiles(folder)
        .Select(name => name.EndsWith(suffix, StringComparison.Ordinal) ? NumberOf(name[..^suffix.Length]) : -1).Where(each => each >= 0)];

    /// <summary>The offsets of a segment file, up to the next one in its directory; null if it is the last.</summary>
    public (long Start, long End)? RangeOf(string segment)
    {
        var start = NumberOf(Path.GetFileNameWithoutExtension(segment));
        return OffsetsIn(Path.GetDirectoryName(segment)!, SegmentSuffix).Where(each => each > start).ToArray() is [var next, ..]
            ? (start, next)
            : null;
    }

    /// <summary>Durably creates the root, or a directory in it. The metadata's mark is flushed first, so that metadata which lacks the
    /// directory's entry is recognized as older, also after a power failure.</summary>
    public void Create(string folder)
    {
        if (!files.FolderExists(folder))
        {
            if (Path.Combine(dataFolder, DataFolder.MarkName) is var path && files.FileExists(path))
            {
                using var mark = files.Open(path);
                mark.Flush();
            }

            files.CreateFolder(folder);
            files.FlushFolder(Root);
            files.FlushFolder(dataFolder);
        }
    }

    /// <summary>Precedes the move of a log, which also makes the mark durable. A deletion must not wait for the log's flush.</summary>
    public void Prepare(string log, bool isUnflushed)
    {
        Create(Root);
        if (isUnflushed) files.Open(MarkOf(log)).Dispose();
    }

    /// <summary>Flushes the logs that were moved since the machine's start, and drops the marks of those that are purged.</summary>
    /// <param name="isKept">Whether the trash still has a topic ID's entry, whose log may be about to move.</param>
    public void FlushLogs(Func<Guid, bool> isKept)
    {
        foreach (var (mark, log) in Marks())
        {
            if (mark == MarkOf(log) && files.FolderExists(log))
            {
                foreach (var offset in OffsetsIn(log, SegmentSuffix))
                {
                    using var segment = files.Open(Path.Combine(log, NameOf(offset, SegmentSuffix)));
                    segment.Flush();
                }

                files.FlushFolder(log);
            }
            else if (files.FolderExists(log) || (Guid.TryParse(Path.GetFileName(log).Split('-')[0], out var id) && isKept(id)))
            {
                continue;
            }

            files.DeleteFile(mark);
            files.FlushFolder(Root);
        }
    }

    /// <summary>The logs that may lack their last records, because the machine rebooted before they were flushed.</summary>
    public HashSet<string> InterruptedLogs() => [.. Marks().Where(each => each.Mark != MarkOf(each.Log)).Select(each => each.Log)];

    private string MarkOf(string log) => $"{log}.{files.Boot}{Unflushed}";

    private IEnumerable<(string Mark, string Log)> Marks() =>
        from name in files.ListFiles(Root)
        where name.EndsWith(Unflushed, StringComparison.Ordinal)
        select (Path.Combine(Root, name), Path.Combine(Root, string.Join('.', name.Split('.')[..2])));

    private static long NumberOf(string digits) =>
        long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : -1;
}
