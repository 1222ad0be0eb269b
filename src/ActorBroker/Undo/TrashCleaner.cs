using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions.Keys.Index;
using ActorBroker.Partitions.Maintenance;
using ActorBroker.Partitions.Tiering;
using ActorBroker.Storage;
using ActorBroker.Storage.Disposal;
using ActorBroker.Topics;
using Akka.Event;

namespace ActorBroker.Undo;

/// <summary>Removes from this node's trash and cache what is purged, expired or erased.</summary>
/// <remarks>Owner: <see cref="TrashActor"/>.</remarks>
internal sealed class TrashCleaner(NodeId self, NodeStorage storage, PublishedImage published, TopicSettings defaults, ILoggingAdapter log)
{
    private const int ErasersMax = 10_000;

    private readonly Dictionary<(Guid TopicId, int Partition, KeyHash Receipts), TrashEraser> _erasers = [];

    /// <summary>Destroys what this node has set aside, unless it is gone already.</summary>
    /// <exception cref="LogIOException">The disk has failed.</exception>
    public void Purge(string entryId)
    {
        if (storage.Disposal.SetAside.Entries.Find(each => each.IdOn(self) == entryId) is { } entry)
        {
            log.Warning("An operator has purged from the trash: {0}", entry.Reason);
            storage.Disposal.Purge(entry);
        }
    }

    public ErasureChecked Erase(EraseCopies request)
    {
        var ((_, topicId, name, receipts), keys) = (request, new ErasedKeys());
        var id = (topicId, name.Partition, KeyHash.Of(receipts));
        if (_erasers.Count >= ErasersMax) _erasers.Clear();
        _erasers.TryAdd(id, new TrashEraser(storage, topicId, name));
        var (eraser, rewrittenBefore) = (_erasers[id], _erasers[id].RewrittenFiles);
        keys.Map(receipts, Offset.Zero);
        ForgetCached(erased: (topicId, name.Partition));
        try
        {
            return Reply(!Holds(topicId, name.Partition) && storage.Files.FolderExists(storage.FolderOf(name))
                ? "the node is deleting its former replica"
                : eraser.Advance(keys) ?? storage.WhyInSharedLog(storage.SharedLog.LastWipe));
        }
        catch (LogIOException cause)
        {
            return Reply(cause.Message);
        }

        ErasureChecked Reply(string? pending) => new(request.Id, pending, eraser.RewrittenFiles - rewrittenBefore);
    }

    public void Collect()
    {
        ForgetCached(erased: null);
        try
        {
            // Before the node has registered, its image has no entries, which is no decision to purge them.
            if (published.RestoreSourcesOn(self) is { } restoring)
            {
                var (image, collector) = (published.Current, new TrashCollector(storage, log, restoring));
                ApplyEarlierRetentions(image, collector);
                collector.Collect(published, (topicId, partition) => image.Trash.GetValueOrDefault(topicId)?.StartOf(partition) ?? 0);
            }
        }
        catch (LogIOException cause)
        {
            log.Warning("Purged data is still in the trash, will retry: {0}", cause.Message);
        }
    }

    /// <summary>Leaves out tiered logs, whose restore begins where their oldest manifest does.</summary>
    private void ApplyEarlierRetentions(ClusterImage image, TrashCollector collector)
    {
        foreach (var entry in image.Trash.Values)
        {
            if (image.Topic(entry.TopicId) is not { } live) continue;
            var before = defaults.With(image.AllDefaults.SetItems(entry.Configs));
            for (var number = 0; number < live.Partitions.Length; number++)
            {
                var folder = storage.FolderOf(new(live.StoredName, number));
                try
                {
                    if (!Holds(entry.TopicId, number) || storage.Files.FileExists(Path.Combine(folder, TieredLog.FileName))) continue;
                    collector.ApplyEarlierRetention(entry.Id, number, before, folder);
                }
                catch (LogIOException cause)
                {
                    // Retention may have moved a segment meanwhile, and purges must not wait for this.
                    log.Debug("The trash of {0} keeps its expired segments for now: {1}", folder, cause.Message);
                }
            }
        }
    }

    /// <summary>Only a replica learns of erasures, so nothing may stay cached without one, such as what a restore has read. A hidden
    /// topic is not read again soon.</summary>
    private void ForgetCached((Guid TopicId, int Number)? erased) => storage.Bucket.Cache.Forget(
        name => RemoteObjects.PartitionOf(name) is var (topicId, number)
            && ((topicId, number) == erased || !Holds(topicId, number) || published.IsHidden(topicId)));

    private bool Holds(Guid topicId, int number) =>
        published.Current.Topic(topicId)?.Partitions.ElementAtOrDefault(number)?.Involves(self) == true;
}
