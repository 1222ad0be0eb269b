using ActorBroker.Cluster;
using ActorBroker.Cluster.Trash;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Objects;
using ActorBroker.Partitions;
using ActorBroker.Partitions.Keys.Index;
using ActorBroker.Partitions.Maintenance;
using ActorBroker.Partitions.Tiering;
using ActorBroker.Storage;
using ActorBroker.Storage.Disposal;
using ActorBroker.Topics;
using Akka.Actor;
using Akka.Event;
using static ActorBroker.Kafka.Messages.DescribeClusterResponse;

namespace ActorBroker.Undo;

/// <summary>Request: one of the actions of <see cref="TrashNames"/>, other than listing. Answered by <see cref="TrashServed"/>.</summary>
internal sealed record ServeTrash(RequestId Id, sbyte Action, TrashEntryData Entry, int Partition, long Offset);

/// <summary>Request: add this node's sizes to the entries, which the receiver owns until it answers with <see cref="TrashServed"/>.
/// </summary>
/// <param name="IncludesRoom">Also report the disk space that a restore may take.</param>
internal sealed record MeasureTrash(RequestId Id, List<TrashEntryData> Entries, bool IncludesRoom);

/// <param name="Data">Null if the request has failed.</param>
/// <param name="IsTransient">The failure ends by itself.</param>
internal sealed record TrashServed(RequestId Id, TrashData? Data, string? Failure = null, bool IsTransient = false) : IReply
{
    /// <summary>The memory of the records. The receiver disposes it.</summary>
    public BatchLease? Lease { get; init; }
}

/// <summary>Request: remove erased keys from this node's trash and cache. Answered by <see cref="ErasureChecked"/>, and repeated until
/// nothing is pending.</summary>
/// <param name="Receipts">The erasure's batches, verified.</param>
internal sealed record EraseCopies(RequestId Id, Guid TopicId, TopicPartition Name, byte[] Receipts);

/// <summary>Event: the metadata's entries have changed.</summary>
internal sealed record TrashChanged : IDeadLetterSuppression;

/// <summary>Does the disk work of the trash on the I/O dispatcher: reads for restores, erasures and purges.</summary>
internal sealed class TrashActor : ReceiveActor, IWithTimers
{
    private const int ReadersMax = 100, ErasersMax = 10_000;

    private static readonly TimeSpan CollectDelay = TimeSpan.FromSeconds(1), CollectInterval = TimeSpan.FromMinutes(1);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Dictionary<(string Entry, int Partition), TrashedObjects> _objects = [];
    private readonly Dictionary<(Guid TopicId, int Partition, KeyHash Receipts), TrashEraser> _erasers = [];
    private readonly NodeId _self;
    private readonly NodeStorage _storage;
    private readonly PublishedImage _image;
    private readonly SegmentFileReader _reader;
    private readonly TrashSizes _sizes;
    private readonly HiddenReplicas _hidden;
    private readonly TopicSettings _defaults;
    private readonly DiskSpaceSettings _space;

    public TrashActor(
        NodeId self, NodeStorage storage, PublishedImage image, PartitionDirectory directory, TopicSettings defaults,
        DiskSpaceSettings space)
    {
        (_self, _storage, _image, _reader) = (self, storage, image, new SegmentFileReader(storage.Files, storage.Disposal.Trash));
        (_sizes, _defaults, _space) = (new TrashSizes(self, storage), defaults, space);
        _hidden = new HiddenReplicas(directory, storage.Damage);
        Receive<MeasureTrash>(request => Sender.Tell(Measure(request), ActorRefs.NoSender));
        Receive<ServeTrash>(request => { _ = ServeAsync(request, Sender); });
        Receive<EraseCopies>(request => Sender.Tell(Erase(request), ActorRefs.NoSender));
        Receive<CollectTick>(_ => Collect());
        Receive<TrashChanged>(_ =>
        {
            if (!Timers.IsTimerActive(nameof(TrashChanged))) Timers.StartSingleTimer(nameof(TrashChanged), new CollectTick(), CollectDelay);
        });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private RecordDisposal Disposal => _storage.Disposal;

    public static Props Props(
        NodeId self, NodeStorage storage, PublishedImage image, PartitionDirectory directory, TopicSettings defaults,
        DiskSpaceSettings space) =>
        Akka.Actor.Props.Create(() => new TrashActor(self, storage, image, directory, defaults, space))
            .WithDispatcher("broker.io-dispatcher");

    protected override void PreStart() => Timers.StartPeriodicTimer(nameof(CollectTick), new CollectTick(), CollectInterval);

    private bool Holds(Guid topicId, int number) =>
        _image.Current.Topic(topicId)?.Partitions.ElementAtOrDefault(number)?.Involves(_self) == true;

    private TrashServed Measure(MeasureTrash request)
    {
        var image = _image.Current;
        foreach (var entry in request.Entries)
        {
            entry.Sizes = image.Topic(entry.EntryId) is { IsHidden: true } topic ? _hidden.SizesOf(topic) : _sizes.Of(entry, image);
        }

        var data = new TrashData { Entries = request.Entries, IsDrained = image.Nodes.GetValueOrDefault(_self)?.IsDrained == true };
        try
        {
            // A restore must not make the node evict other entries.
            var (total, free) = _storage.Files.MeasureDisk(_storage.DataFolder);
            data.RoomBytes = request.IncludesRoom ? Math.Max(0, free - _space.EvictionMarkOf(total)) : -1;
            return new(request.Id, data);
        }
        catch (LogIOException cause)
        {
            return new(request.Id, null, cause.Message);
        }
    }

    private ErasureChecked Erase(EraseCopies request)
    {
        var ((_, topicId, name, receipts), keys) = (request, new ErasedKeys());
        var id = (topicId, name.Partition, KeyHash.Of(receipts));
        if (_erasers.Count >= ErasersMax) _erasers.Clear();
        _erasers.TryAdd(id, new TrashEraser(_storage, topicId, name));
        var (eraser, rewrittenBefore) = (_erasers[id], _erasers[id].RewrittenFiles);
        keys.Map(receipts, Offset.Zero);
        _reader.ForgetPositions();
        ForgetCached(erased: (topicId, name.Partition));
        try
        {
            return Reply(!Holds(topicId, name.Partition) && _storage.Files.FolderExists(_storage.FolderOf(name))
                ? "the node is deleting its former replica"
                : eraser.Advance(keys));
        }
        catch (LogIOException cause)
        {
            return Reply(cause.Message);
        }

        ErasureChecked Reply(string? pending) => new(request.Id, pending, eraser.RewrittenFiles - rewrittenBefore);
    }

    /// <summary>Only a replica learns of erasures, so nothing may stay cached without one, such as what a restore has read. Nobody reads a
    /// hidden topic again soon.</summary>
    private void ForgetCached((Guid TopicId, int Number)? erased) => _storage.Bucket.Cache.Forget(
        name => RemoteObjects.PartitionOf(name) is var (topicId, number)
            && ((topicId, number) == erased || !Holds(topicId, number) || _image.IsHidden(topicId)));

    private void Collect()
    {
        ForgetCached(erased: null);
        try
        {
            // Before the node has registered, its image has no entries, which is no decision to purge them.
            if (_image.RestoreSourcesOn(_self) is { } restoring)
            {
                var (image, collector) = (_image.Current, new TrashCollector(_storage, _log, restoring));
                ApplyEarlierRetentions(image, collector);
                collector.Collect(_image, (topicId, partition) => image.Trash.GetValueOrDefault(topicId)?.StartOf(partition) ?? 0);
            }
        }
        catch (LogIOException cause)
        {
            _log.Warning("Purged data is still in the trash, will retry: {0}", cause.Message);
        }
    }

    /// <summary>Leaves out tiered logs, whose restore begins where their oldest manifest does.</summary>
    private void ApplyEarlierRetentions(ClusterImage image, TrashCollector collector)
    {
        foreach (var entry in image.Trash.Values)
        {
            if (image.Topic(entry.TopicId) is not { } live) continue;
            var before = _defaults.With(image.AllDefaults.SetItems(entry.Configs));
            for (var number = 0; number < live.Partitions.Length; number++)
            {
                var folder = _storage.FolderOf(new(live.StoredName, number));
                try
                {
                    if (!Holds(entry.TopicId, number) || IsTiered(folder)) continue;
                    collector.ApplyEarlierRetention(entry.Id, number, before, folder);
                }
                catch (LogIOException cause)
                {
                    // Retention may have moved a segment meanwhile, and purges must not wait for this.
                    _log.Debug("The trash of {0} keeps its expired segments for now: {1}", folder, cause.Message);
                }
            }
        }
    }

    /// <summary>Only the object store is awaited, after the last use of the disk and of this actor's state.</summary>
    private async Task ServeAsync(ServeTrash request, IActorRef client)
    {
        try
        {
            var (entry, setAside) = (
                TrashNames.IsHiddenName(request.Entry.EntryId) ? null : _image.Current.Trash.GetValueOrDefault(request.Entry.TopicId),
                Disposal.SetAside.Entries.Find(each => each.IdOn(_self) == request.Entry.EntryId));
            if (request.Action == TrashNames.Purge && setAside is not null)
            {
                _log.Warning("An operator has purged from the trash: {0}", setAside.Reason);
                Disposal.Purge(setAside);
            }

            client.Tell(request.Action switch
            {
                TrashNames.Purge => new TrashServed(request.Id, new TrashData()),
                _ when _image.Current.Topic(request.Entry.EntryId) is { IsHidden: true } topic => await ServeAsync(request, topic),
                _ when entry is not null => await ServeAsync(request, entry),
                _ when setAside is not null && _storage.Files.ListFolders(Disposal.SetAside.PathOf(setAside)) is [var name] =>
                    await ServeAsync(request, Path.Combine(Disposal.SetAside.PathOf(setAside), name), PartitionFolder.NumberOf(name)),
                _ => new TrashServed(request.Id, null, "the entry holds no records that can be restored"),
            }, ActorRefs.NoSender);
        }
        catch (Exception cause)
        {
            if (cause is not (LogIOException or ObjectStoreException)) _log.Error(cause, "A request for the trash has failed");
            var isTransient = cause is ObjectStoreException { Error: ObjectStoreError.Unavailable };
            client.Tell(new TrashServed(request.Id, null, cause.Message, isTransient), ActorRefs.NoSender);
        }
    }

    /// <summary>Serves a copy of a hidden topic. Its logs take no writes, so their files can be read beside their replicas.</summary>
    private async Task<TrashServed> ServeAsync(ServeTrash request, TopicImage topic)
    {
        if (request.Action != TrashNames.Read)
        {
            return new(request.Id, new TrashData { Partitions = [.. topic.Partitions.Select(each => _hidden.Describe(topic, each))] });
        }

        var folder = _storage.FolderOf(new(topic.StoredName, request.Partition));
        var objects = IsTiered(folder) ? ObjectsOf($"{topic.Name}-{topic.Deletion!.AtMs}", topic.Id, request.Partition) : null;
        return await ReadAsync(request, new TrashedPartition(_storage, Removed: null, folder, objects), startMin: 0);
    }

    private async Task<TrashServed> ServeAsync(ServeTrash request, TrashEntry entry)
    {
        var (trash, live) = (Disposal.Trash, _image.Current.Topic(entry.TopicId));
        if (request.Action == TrashNames.Read)
        {
            return await ReadAsync(request, PartitionOf(request.Partition), entry.StartOf(request.Partition));
        }

        // A partition that was never written has no directory either, so only its age tells that a disk was replaced.
        var isNewDisk = _storage.Identity?.CreatedMs > entry.AtMs;
        var interrupted = trash.InterruptedLogs();
        var numbers = Enumerable.Range(0, live?.Partitions.Length ?? entry.Replicas.Length);
        if (live is null
            && numbers.Any(number => FolderTopic.Read(_storage.Files, _storage.FolderOf(new(entry.Name, number))) == entry.TopicId))
        {
            return new(request.Id, null, $"node {_self} is still moving the topic to its trash", IsTransient: true);
        }

        return new(request.Id, new TrashData { Partitions = [.. await Task.WhenAll(numbers.Select(DescribeAsync).ToArray())] });

        TrashedPartition PartitionOf(int number) => new(
            _storage, trash.RemovedOf(entry.Id, number), trash.LogOf(entry.Id, number),
            IsTiered(live is null ? trash.LogOf(entry.Id, number) : _storage.FolderOf(new(live.StoredName, number)))
                ? ObjectsOf(entry.Id, entry.TopicId, number)
                : null);

        async Task<TrashPartitionData> DescribeAsync(int number)
        {
            var wasEvicted = _storage.Files.FolderExists(trash.EvictedOf(entry.Id, number));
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
        var objects = IsTiered(folder) && FolderTopic.Read(_storage.Files, folder) is { } topicId
            ? ObjectsOf(request.Entry.EntryId, topicId, number)
            : null;
        var partition = new TrashedPartition(_storage, Removed: null, folder, objects);
        if (request.Action == TrashNames.Read)
        {
            return await ReadAsync(request, partition, startMin: 0);
        }

        var copy = await partition.DescribeAsync(wasShortened: false, default);
        copy.Replicas = [_self.Value];
        return new(request.Id, new TrashData { Partitions = [.. Enumerable.Repeat(new TrashPartitionData(), number), copy] });
    }

    private async Task<TrashServed> ReadAsync(ServeTrash request, TrashedPartition partition, long startMin)
    {
        using var buffer = BatchLease.Rent(SegmentFileReader.WindowBytes);
        var records = await partition.ReadAsync(_reader, Math.Max(request.Offset, startMin), buffer.Bytes, default);
        return new(request.Id, new TrashData { Records = records }) { Lease = buffer.Share() };
    }

    private bool IsTiered(string folder) => _storage.Files.FileExists(Path.Combine(folder, TieredLog.FileName));

    private TrashedObjects ObjectsOf(string entry, Guid topicId, int number)
    {
        if (_objects.Count >= ReadersMax) _objects.Clear();
        _objects.TryAdd((entry, number), new(new RemoteObjects(_storage.Bucket.Store, _storage.Bucket.Cache, topicId, number)));
        return _objects[(entry, number)];
    }

    private sealed record CollectTick : IDeadLetterSuppression;
}
