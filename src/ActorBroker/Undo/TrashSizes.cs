using ActorBroker.Cluster;
using ActorBroker.Cluster.Trash;
using ActorBroker.Log;
using ActorBroker.Log.Files;
using ActorBroker.Messages;
using ActorBroker.Partitions.Tiering;
using ActorBroker.Storage;
using ActorBroker.Storage.Disposal;
using static ActorBroker.Kafka.Messages.DescribeClusterResponse;

namespace ActorBroker.Undo;

/// <summary>Measures what the entries of the trash take on this node. It changes no file, and reads only the end of each log.</summary>
/// <remarks>Owner: <see cref="TrashReader"/>.</remarks>
internal sealed class TrashSizes(NodeId self, NodeStorage storage)
{
    private const long Unknown = -1;
    private const int EndsMax = 100_000;

    /// <summary>How much of a segment is searched for its last batch, in successive attempts.</summary>
    private static readonly int[] TailBytes = [64 * ByteSizes.KiB, 2 * ByteSizes.MiB, 16 * ByteSizes.MiB];

    private readonly Dictionary<(string Path, long Length), long> _ends = [];

    private ILogFiles Files => storage.Files;

    private TrashFolder Trash => storage.Disposal.Trash;

    /// <returns>Empty if the files cannot be read, as while they are moved or purged.</returns>
    public List<TrashSizeData> Of(TrashEntryData listed, ClusterImage image)
    {
        try
        {
            return image.Trash.GetValueOrDefault(listed.TopicId) is { } entry
                ? OfEntry(entry, image.Topic(entry.TopicId))
                : OfSetAside(listed.EntryId);
        }
        catch (LogIOException)
        {
            return [];
        }
    }

    private List<TrashSizeData> OfEntry(TrashEntry entry, TopicImage? live)
    {
        return [.. Enumerable.Range(0, live?.Partitions.Length ?? entry.Replicas.Length).Select(OfPartition)];

        TrashSizeData OfPartition(int number)
        {
            var (removed, log) = (Trash.RemovedOf(entry.Id, number), Trash.LogOf(entry.Id, number));
            var lastLog = live is null ? log : storage.FolderOf(new(live.StoredName, number));
            var hasRemovedObjects = (live is not null || entry.IsExtended) && TieredLog.ReadRoot(Files, lastLog) is not null;
            var startMin = Trash.OffsetsIn(removed, TrashFolder.StartSuffix).Append(entry.StartOf(number)).Max();
            return new()
            {
                PartitionIndex = number,
                Bytes = SegmentFiles.SizeOf(Files, removed) + SegmentFiles.SizeOf(Files, log),
                LiveBytes = live is null ? 0 : SegmentFiles.SizeOf(Files, lastLog),
                Offsets = hasRemovedObjects ? Unknown : CountOffsets([removed, log], startMin),
            };
        }
    }

    private List<TrashSizeData> OfSetAside(string id)
    {
        var setAside = storage.Disposal.SetAside;
        if (setAside.Entries.Find(each => each.IdOn(self) == id) is not { } entry) return [];
        return [.. from name in Files.ListFolders(setAside.PathOf(entry))
                   let folder = Path.Combine(setAside.PathOf(entry), name)
                   select new TrashSizeData
                   {
                       PartitionIndex = PartitionFolder.NumberOf(name),
                       Bytes = SegmentFiles.SizeOf(Files, folder),
                       Offsets = CountOffsets([folder], startMin: 0),
                   }];
    }

    /// <param name="folders">Consecutive parts of one log.</param>
    private long CountOffsets(string[] folders, long startMin)
    {
        (string Folder, long Base)[] segments =
            [.. folders.SelectMany(folder => Trash.OffsetsIn(folder, TrashFolder.SegmentSuffix), (folder, offset) => (folder, offset))];
        if (segments.Length == 0) return 0;
        var end = EndOf(segments[^1].Folder, segments[^1].Base);
        var start = TieredLog.ReadRoot(Files, folders[^1])?.StartWith(new Offset(segments[0].Base)).Value ?? segments[0].Base;
        return end == Unknown ? Unknown : Math.Max(0, end - Math.Max(start, startMin));
    }

    private long EndOf(string folder, long segment)
    {
        using var file = Files.OpenExisting(Path.Combine(folder, TrashFolder.NameOf(segment, TrashFolder.SegmentSuffix)));
        var key = (file.Path, file.Length);
        if (!_ends.TryGetValue(key, out var end))
        {
            if (_ends.Count >= EndsMax) _ends.Clear();
            _ends[key] = end = file.Length == 0 ? segment : ReadEnd(file);
        }

        return end;
    }

    /// <summary>Searches backwards for the batch that ends with the file, because removed segments have no index.</summary>
    private static long ReadEnd(ILogFile file)
    {
        foreach (var bytes in TailBytes)
        {
            var tail = new byte[Math.Min(bytes, file.Length)];
            file.Read(tail, file.Length - tail.Length);
            for (var size = BatchView.HeaderBytes; size <= tail.Length; size++)
            {
                var candidate = tail.AsSpan(^size);
                if (BatchView.ReadHeader(candidate, size, out var batch) == BatchError.None && batch.SizeInBytes == size
                    && BatchView.Read(candidate, size, out _) == BatchError.None)
                {
                    return batch.NextOffset.Value;
                }
            }
        }

        return Unknown;
    }
}
