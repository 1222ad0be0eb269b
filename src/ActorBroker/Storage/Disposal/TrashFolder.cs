using System.Globalization;
using ActorBroker.Log.Files;

namespace ActorBroker.Storage.Disposal;

/// <summary>Where a node keeps what was deleted on purpose. Files only ever move here, so a deletion copies nothing.</summary>
/// <remarks>Any thread; every method blocks. <code>
/// trash/ENTRY.N/                the directory of partition N of a deleted topic
/// trash/ENTRY.N.removed/        the segments that its shortened retention has removed
///     OFFSET.start              an empty file: the records before that offset were deleted anyway
/// trash/ENTRY.N.evicted/        empty: the node has destroyed its copy to free disk space
/// </code></remarks>
internal sealed class TrashFolder(ILogFiles files, string dataFolder)
{
    public const string SegmentSuffix = ".log", StartSuffix = ".start";

    private const string Removed = ".removed", Evicted = ".evicted";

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

    /// <summary>Durably creates the root, or a directory in it.</summary>
    public void Create(string folder)
    {
        if (!files.FolderExists(folder))
        {
            files.CreateFolder(folder);
            files.FlushFolder(Root);
            files.FlushFolder(dataFolder);
        }
    }

    private static long NumberOf(string digits) =>
        long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : -1;
}
