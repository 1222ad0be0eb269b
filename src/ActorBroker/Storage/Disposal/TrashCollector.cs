using ActorBroker.Log;
using ActorBroker.Log.Files;
using Akka.Event;

namespace ActorBroker.Storage.Disposal;

/// <summary>Empties a node's trash: as the metadata decides, and early if the disk is short of space.</summary>
/// <remarks>The methods block, and throw <see cref="LogIOException"/> on a disk error.</remarks>
internal sealed class TrashCollector(NodeStorage storage, ILoggingAdapter log)
{
    private ILogFiles Files => storage.Files;

    private RecordDisposal Disposal => storage.Disposal;

    private TrashFolder Trash => Disposal.Trash;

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
        Disposal.SetAside.Entries.FindAll(entry => entry.Kind == SetAsideKind.Tail && entry.AtMs < expiredMs && !Disposal.IsSuspended)
            .ForEach(Disposal.Purge);
    }

    /// <summary>Frees disk space: destroys what was deleted on purpose, oldest first, and then the tails. Data with an alarm
    /// stays.</summary>
    public void Evict(Func<bool> needsSpace)
    {
        var copies = Trash.List().Where(each => each.Path != Trash.EvictedOf(each.Entry, each.Partition));
        foreach (var (_, entry, partition, path) in copies.TakeWhile(_ => needsSpace()))
        {
            log.Warning("The disk is short of space, so {0} is purged from the trash early", path);

            // The rename needs no space, and leaves no partial copy that looks complete.
            var marker = Trash.EvictedOf(entry, partition);
            Files.DeleteFolder(marker);
            Files.Rename(path, marker);
            Empty(marker);
        }

        foreach (var tail in Disposal.SetAside.Entries.Where(entry => entry.Kind == SetAsideKind.Tail).TakeWhile(_ => needsSpace()))
        {
            Disposal.Purge(tail);
        }
    }

    /// <summary>A missing entry is no purge, because the metadata may be older than the entry. It records the purge of a deleted topic.
    /// The purge of removed segments leaves no record, but without a suspension their entry was in its history.</summary>
    private bool HoldsUndecidedRecords(TopicFate fate, string entry, int partition, string path)
    {
        var isPurged = fate == TopicFate.Deleted
            || (fate != TopicFate.Unknown && path == Trash.RemovedOf(entry, partition) && !Disposal.IsSuspended);
        return !isPurged && path != Trash.EvictedOf(entry, partition) && Trash.OffsetsIn(path, TrashFolder.SegmentSuffix).Length > 0;
    }

    private void Empty(string folder)
    {
        foreach (var name in Files.ListFiles(folder)) Files.DeleteFile(Path.Combine(folder, name));
        foreach (var name in Files.ListFolders(folder)) Files.DeleteFolder(Path.Combine(folder, name));
    }
}
