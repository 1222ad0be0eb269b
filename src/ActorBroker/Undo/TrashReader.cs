using ActorBroker.Cluster;
using ActorBroker.Cluster.Trash;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Partitions.Tiering;
using ActorBroker.Storage;
using ActorBroker.Storage.Disposal;
using static ActorBroker.Kafka.Messages.DescribeClusterResponse;

namespace ActorBroker.Undo;

/// <summary>Measures, describes and reads this node's copies of the trash's entries, for a listing or a restore.</summary>
/// <remarks>Owner: <see cref="TrashActor"/>.</remarks>
internal sealed class TrashReader(
    NodeId self, NodeStorage storage, PublishedImage published, PartitionDirectory directory, DiskSpaceSettings space)
{
    private const int ReadersMax = 100;

    private readonly Dictionary<(string Entry, int Partition), TrashedObjects> _objects = [];
    private readonly SegmentFileReader _segments = new(storage.Files, storage.Disposal.Trash);
    private readonly TrashSizes _sizes = new(self, storage);
    private readonly HiddenReplicas _hidden = new(directory, storage);

    private RecordDisposal Disposal => storage.Disposal;

    public TrashServed Measure(MeasureTrash request)
    {
        var image = published.Current;
        foreach (var entry in request.Entries)
        {
            entry.Sizes = image.Topic(entry.EntryId) is { IsHidden: true } topic ? _hidden.SizesOf(topic) : _sizes.Of(entry, image);
        }

        var data = new TrashData { Entries = request.Entries, IsDrained = image.Nodes.GetValueOrDefault(self)?.IsDrained == true };
        try
        {
            // A restore must not make the node evict other entries.
            var (total, free) = storage.Files.MeasureDisk(storage.DataFolder);
            data.RoomBytes = request.IncludesRoom ? Math.Max(0, free - space.EvictionMarkOf(total)) : -1;
            return new(request.Id, data);
        }
        catch (LogIOException cause)
        {
            return new(request.Id, null, cause.Message);
        }
    }

    /// <summary>Only the object store is awaited, after the last use of the disk and of this object's state.</summary>
    public async Task<TrashServed> ServeAsync(ServeTrash request)
    {
        var (id, image) = (request.Entry.EntryId, published.Current);
        if (image.Topic(id) is { IsHidden: true } topic)
        {
            return await ServeAsync(request, topic);
        }

        if (!TrashNames.IsHiddenName(id) && image.Trash.GetValueOrDefault(request.Entry.TopicId) is { } entry)
        {
            return await ServeAsync(request, entry);
        }

        if (Disposal.SetAside.Entries.Find(each => each.IdOn(self) == id) is { } setAside
            && storage.Files.ListFolders(Disposal.SetAside.PathOf(setAside)) is [var name])
        {
            return await ServeAsync(request, Path.Combine(Disposal.SetAside.PathOf(setAside), name), PartitionFolder.NumberOf(name));
        }

        return new(request.Id, null, "the entry holds no records that can be restored");
    }

    /// <summary>Call it when files may have been rewritten.</summary>
    public void ForgetPositions() => _segments.ForgetPositions();

    /// <summary>Serves a copy of a hidden topic. Its logs take no writes, so their files can be read beside their replicas.</summary>
    private async Task<TrashServed> ServeAsync(ServeTrash request, TopicImage topic)
    {
        if (request.Action != TrashNames.Read)
        {
            return new(request.Id, new TrashData { Partitions = [.. topic.Partitions.Select(each => _hidden.Describe(topic, each))] });
        }

        var folder = storage.FolderOf(new(topic.StoredName, request.Partition));
        var objects = IsTiered(folder) ? ObjectsOf($"{topic.Name}-{topic.Deletion!.AtMs}", topic.Id, request.Partition) : null;
        return await ReadAsync(request, new TrashedPartition(storage, Removed: null, folder, objects), startMin: 0);
    }

    private async Task<TrashServed> ServeAsync(ServeTrash request, TrashEntry entry)
    {
        var (trash, live) = (Disposal.Trash, published.Current.Topic(entry.TopicId));
        if (request.Action == TrashNames.Read)
        {
            return await ReadAsync(request, PartitionOf(request.Partition), entry.StartOf(request.Partition));
        }

        // A partition that was never written has no directory either, so only its age tells that a disk was replaced.
        var isNewDisk = storage.Identity?.CreatedMs > entry.AtMs;
        var interrupted = trash.InterruptedLogs();
        var numbers = Enumerable.Range(0, live?.Partitions.Length ?? entry.Replicas.Length);
        if (live is null
            && numbers.Any(number => FolderTopic.Read(storage.Files, storage.FolderOf(new(entry.Name, number))) == entry.TopicId))
        {
            return new(request.Id, null, $"node {self} is still moving the topic to its trash", IsTransient: true);
        }

        return new(request.Id, new TrashData { Partitions = [.. await Task.WhenAll(numbers.Select(DescribeAsync).ToArray())] });

        TrashedPartition PartitionOf(int number) => new(
            storage, trash.RemovedOf(entry.Id, number), trash.LogOf(entry.Id, number),
            IsTiered(live is null ? trash.LogOf(entry.Id, number) : storage.FolderOf(new(live.StoredName, number)))
                ? ObjectsOf(entry.Id, entry.TopicId, number)
                : null);

        async Task<TrashPartitionData> DescribeAsync(int number)
        {
            var wasEvicted = storage.Files.FolderExists(trash.EvictedOf(entry.Id, number));
            var partition = PartitionOf(number);
            var copy = await partition.DescribeAsync(wasShortened: live is not null || entry.IsExtended, default);
            copy.Replicas = [.. entry.Replicas.ElementAtOrDefault(number) ?? live!.Partitions[number].Replicas.Select(node => node.Value)];
            copy.RemovedFrom = copy.RemovedFrom < 0 ? -1 : Math.Max(copy.RemovedFrom, entry.StartOf(number));
            copy.Problem ??= wasEvicted ? "it has purged its copy to free disk space"
                : interrupted.Contains(trash.LogOf(entry.Id, number)) ? "it rebooted before it had flushed its copy"
                : isNewDisk && copy.EndOffset < 0 && partition.Objects is null ? "its disk was emptied or replaced since"
                : null;
            return copy;
        }
    }

    /// <summary>Serves one directory that was set aside, as a topic whose lower partitions are empty.</summary>
    private async Task<TrashServed> ServeAsync(ServeTrash request, string folder, int number)
    {
        var objects = IsTiered(folder) && FolderTopic.Read(storage.Files, folder) is { } topicId
            ? ObjectsOf(request.Entry.EntryId, topicId, number)
            : null;
        var partition = new TrashedPartition(storage, Removed: null, folder, objects);
        if (request.Action == TrashNames.Read)
        {
            return await ReadAsync(request, partition, startMin: 0);
        }

        var copy = await partition.DescribeAsync(wasShortened: false, default);
        copy.Replicas = [self.Value];
        return new(request.Id, new TrashData { Partitions = [.. Enumerable.Repeat(new TrashPartitionData(), number), copy] });
    }

    private async Task<TrashServed> ReadAsync(ServeTrash request, TrashedPartition partition, long startMin)
    {
        using var buffer = BatchLease.Rent(SegmentFileReader.WindowBytes);
        var records = await partition.ReadAsync(_segments, Math.Max(request.Offset, startMin), buffer.Bytes, default);
        return new(request.Id, new TrashData { Records = records }) { Lease = buffer.Share() };
    }

    private bool IsTiered(string folder) => storage.Files.FileExists(Path.Combine(folder, TieredLog.FileName));

    private TrashedObjects ObjectsOf(string entry, Guid topicId, int number)
    {
        if (_objects.Count >= ReadersMax) _objects.Clear();
        _objects.TryAdd((entry, number), new(new RemoteObjects(storage.Bucket.Store, storage.Bucket.Cache, topicId, number)));
        return _objects[(entry, number)];
    }
}
