using ActorBroker.Log;
using ActorBroker.Log.Files;
using ActorBroker.Topics;
using Akka.Event;

namespace ActorBroker.Storage.Disposal;

/// <summary>Empties a node's trash: as the metadata decides, and early if the disk is short of space.</summary>
/// <remarks>The methods block, and throw <see cref="LogIOException"/> on a disk error.</remarks>
internal sealed class TrashCollector(NodeStorage storage, ILoggingAdapter log, RestoreSources restoring)
{
    private ILogFiles Files => storage.Files;

    private RecordDisposal Disposal => storage.Disposal;

    private TrashFolder Trash => Disposal.Trash;

    private IEnumerable<SetAside> Tails =>
        Disposal.SetAside.Entries.Where(entry => entry.Kind == SetAsideKind.Tail && !restoring.Contains(entry));

    /// <summary>Destroys what the metadata has purged from the trash, and the tails that have expired. Sets aside what it does not
    /// know.</summary>
    /// <param name="startOf">The offset before which a partition's records are deleted from the trash too.</param>
    public void Collect(IDeletionDecisions decisions, Func<Guid, int, long> startOf)
    {
        foreach (var (topicId, entry, partition, path) in Trash.List())
        {
            var isListed = decisions.TrashIdOf(topicId) == entry;
            if (!isListed && HoldsUndecidedRecords(decisions.FateOf(topicId), entry, partition, path))
            {
                Disposal.SetAsideFromTrash(path, new(decisions.NameOf(topicId) ?? $"{topicId:N}", partition), topicId);
            }
            else if (Disposal.IsSuspended)
            {
                continue;
            }
            else if (!isListed)
            {
                Files.DeleteFolder(path);
            }
            else if (path == Trash.EvictedOf(entry, partition))
            {
                Empty(path);    // a crash may have interrupted the eviction
            }
            else if (path == Trash.RemovedOf(entry, partition))
            {
                var start = Trash.OffsetsIn(path, TrashFolder.StartSuffix).Append(startOf(topicId, partition)).Max();
                foreach (var segment in Trash.OffsetsIn(path, TrashFolder.SegmentSuffix).Where(each => each <= start).SkipLast(1))
                {
                    Files.DeleteFile(Path.Combine(path, TrashFolder.NameOf(segment, TrashFolder.SegmentSuffix)));
                }
            }
        }

        Trash.FlushLogs(topicId => decisions.TrashIdOf(topicId) is not null);
        var expiredMs = RetentionTime.Of(storage.Clock).DeletionMs - (long)Disposal.TailRetention.TotalMilliseconds;
        foreach (var tail in Tails.Where(entry => entry.AtMs < expiredMs && !Disposal.IsSuspended)) Disposal.Purge(tail);
    }

    /// <summary>Gives up the removed segments that the topic's earlier retention would have removed by now as well. The next
    /// <see cref="Collect"/> deletes them. The last one stays, because no file tells its end.</summary>
    /// <param name="before">The settings before the retention was shortened.</param>
    /// <param name="liveFolder">The partition's log, which counts towards retention.bytes.</param>
    public void ApplyEarlierRetention(string entry, int partition, TopicSettings before, string liveFolder)
    {
        var removed = Trash.RemovedOf(entry, partition);
        var segments = Trash.OffsetsIn(removed, TrashFolder.SegmentSuffix);
        if (segments.Length < 2 || Disposal.IsSuspended || restoring.Contains(entry)) return;

        var expiredMs = RetentionTime.Of(storage.Clock).DeletionMs - before.AgeMax?.TotalMilliseconds;
        var laterBytes = SegmentFiles.SizeOf(Files, removed) + SegmentFiles.SizeOf(Files, liveFolder);
        var expired = 0;
        for (; expired < segments.Length - 1; expired++)
        {
            using var file = Files.OpenExisting(Path.Combine(removed, TrashFolder.NameOf(segments[expired], TrashFolder.SegmentSuffix)));
            laterBytes -= file.Length;
            var isExpired = NewestMsOf(file) < expiredMs || laterBytes >= before.BytesMax;
            if (!isExpired) break;
        }

        if (expired > 0) RaiseStart(removed, segments[expired]);
    }

    /// <summary>Frees disk space: destroys what was deleted on purpose, oldest first, and then the tails. Data with an alarm
    /// stays, and so does the source of an unfinished restore.</summary>
    public void Evict(Func<bool> needsSpace)
    {
        var copies = Trash.List()
            .Where(each => each.Path != Trash.EvictedOf(each.Entry, each.Partition) && !restoring.Contains(each.Entry));
        foreach (var (_, entry, partition, path) in copies.TakeWhile(_ => needsSpace()))
        {
            log.Warning("The disk is short of space, so {0} is purged from the trash early", path);

            // The rename needs no space, and leaves no partial copy that looks complete.
            var marker = Trash.EvictedOf(entry, partition);
            Files.DeleteFolder(marker);
            Files.Rename(path, marker);
            Empty(marker);
        }

        foreach (var tail in Tails.TakeWhile(_ => needsSpace()))
        {
            Disposal.Purge(tail);
        }
    }

    /// <summary>Estimates a segment's newest timestamp without its index. That may be somewhat ahead of the last write, and the first batch
    /// guards against a wrong time of the file.</summary>
    private static long NewestMsOf(ILogFile segment)
    {
        Span<byte> header = stackalloc byte[BatchView.HeaderBytes];
        var hasBatch = BatchView.ReadHeader(header[..segment.Read(header, 0)], int.MaxValue, out var first) == BatchError.None;
        return Math.Max(segment.LastWriteMs + RetentionTime.AheadMaxMs, hasBatch ? first.MaxTimestamp : 0);
    }

    /// <summary>A missing entry is no purge, because the metadata may be older than the entry. It records the purge of a deleted topic.
    /// The purge of removed segments leaves no record, but without a suspension their entry was in its history.</summary>
    private bool HoldsUndecidedRecords(TopicFate fate, string entry, int partition, string path)
    {
        var isPurged = fate == TopicFate.Deleted
            || (fate != TopicFate.Unknown && path == Trash.RemovedOf(entry, partition) && !Disposal.IsSuspended);
        return !isPurged && path != Trash.EvictedOf(entry, partition) && Trash.OffsetsIn(path, TrashFolder.SegmentSuffix).Length > 0;
    }

    /// <summary>The new start is durable before a segment is deleted, so that a restore never misses records.</summary>
    private void RaiseStart(string removed, long start)
    {
        Files.Replace(PathOf(start), []);
        foreach (var earlier in Trash.OffsetsIn(removed, TrashFolder.StartSuffix).SkipLast(1)) Files.DeleteFile(PathOf(earlier));
        Files.FlushFolder(removed);

        string PathOf(long offset) => Path.Combine(removed, TrashFolder.NameOf(offset, TrashFolder.StartSuffix));
    }

    private void Empty(string folder)
    {
        foreach (var name in Files.ListFiles(folder)) Files.DeleteFile(Path.Combine(folder, name));
        foreach (var name in Files.ListFolders(folder)) Files.DeleteFolder(Path.Combine(folder, name));
    }
}
