using System.Collections.Immutable;
using System.Runtime.ExceptionServices;
using ActorBroker.Cluster;
using ActorBroker.Cluster.Trash;
using ActorBroker.Controller.Commands;
using ActorBroker.Objects;
using ActorBroker.Storage.Disposal;

namespace ActorBroker.Restore;

/// <summary>On the metadata leader: keeps the snapshot of the metadata current, and deletes the objects of deleted topics.</summary>
internal sealed class MetadataUploader(BucketContext node, CancellationToken ct)
{
    /// <summary>Keeps a large topic's deletion from delaying snapshots.</summary>
    private const int DeletionsPerRound = 2000;

    private readonly Queue<Guid> _deletedTopics = [];
    private ImmutableDictionary<Guid, TrashEntry> _trash = ClusterImage.Empty.Trash;
    private DeletedTopics _deleted = DeletedTopics.Empty;
    private long _savedVersion = -1;
    private byte[] _savedContent = [];
    private string? _savedName;

    /// <param name="isDue">Also write the heartbeat, and look for objects that a deleted topic's leader uploaded late.</param>
    public async Task SaveAsync(bool isDue)
    {
        var image = node.Image;
        var hasChanged = image.Version != _savedVersion && !ContentOf(image).AsSpan().SequenceEqual(_savedContent);
        var wasPurged = image.Deleted != _deleted || (image.Trash != _trash && _trash.Keys.Any(id => !image.Trash.ContainsKey(id)));
        (_trash, _deleted) = (image.Trash, image.Deleted);
        if (hasChanged || isDue || wasPurged)
        {
            var (older, unknown) = (await node.Store.NamesAsync(node.Names.Metadata, ct), await FindUnknownTopicsAsync());

            // The store was listed first, so after the barrier the image is newer than all that was listed, even on a deposed leader.
            // The barrier also advances the history, so that a copy of the cluster from before this heartbeat lacks its mark.
            var committed = await node.AskAsync<MetadataCommitted>(node.Metadata.Controller, id => new MetadataBarrier(id));
            image = node.Image;
            await node.Store.PutAsync(node.Names.Heartbeat, node.Published.History!.End.Encode(), ct);
            if (older.LastOrDefault() != _savedName || !ContentOf(image).AsSpan().SequenceEqual(_savedContent))
            {
                await WriteAsync(image, committed.ProducerIdsEnd, older);
            }

            unknown.FindAll(id => image.FateOf(id) == TopicFate.Deleted).ForEach(_deletedTopics.Enqueue);
            node.Bucket.UnknownTopics = [.. unknown.Where(id => image.FateOf(id) == TopicFate.Unknown)];
        }

        _savedVersion = image.Version;
        await DeleteTopicsAsync();
    }

    private static string FolderOf(Guid topic) => $"{ClusterObjects.Topics}/{topic:N}";

    private byte[] ContentOf(ClusterImage image, long producerIdsEnd = 0) =>
        CheckedObjects.Encode(ClusterSnapshot.Of(image, producerIdsEnd, node.Defaults), SnapshotJson.Default.ClusterSnapshot);

    private async Task WriteAsync(ClusterImage image, long producerIdsEnd, List<string> older)
    {
        var name = $"{node.Names.Metadata}/{image.Version:D19}";
        await node.Store.PutAsync(name, ContentOf(image, producerIdsEnd), ct);
        await node.Store.DeleteAsync(older.FindAll(each => each != name), ct);
        (_savedName, _savedContent) = (name, ContentOf(image));
    }

    private async Task<List<Guid>> FindUnknownTopicsAsync()
    {
        List<Guid> unknown = [];
        foreach (var folder in await node.Store.ListFoldersAsync(ClusterObjects.Topics, ct))
        {
            if (Guid.TryParseExact(folder, "N", out var id) && node.Image.FateOf(id) is TopicFate.Deleted or TopicFate.Unknown
                && !_deletedTopics.Contains(id)
                && await node.Store.ListAsync(FolderOf(id), ct).AnyAsync(ct))
            {
                unknown.Add(id);
            }
        }

        return unknown;
    }

    /// <summary>A store can refuse single objects, such as a blob with a snapshot or one under a legal hold. Their topic goes to the end of
    /// the queue, and the failure is reported after the other topics have had their turn.</summary>
    private async Task DeleteTopicsAsync()
    {
        ObjectStoreException? refusal = null;
        for (var (left, topics) = (DeletionsPerRound, _deletedTopics.Count); left > 0 && topics > 0; topics--)
        {
            var topic = _deletedTopics.Peek();
            var names = await node.Store.ListAsync(FolderOf(topic), ct).Take(left).Select(each => each.Name).ToListAsync(ct);
            try
            {
                await node.Disposal.DeleteObjectsAsync(node.Store, names, Removal.TopicDeleted, ct);
                left -= names.Count;
                if (left > 0)
                {
                    _deletedTopics.Dequeue();
                }
            }
            catch (ObjectStoreException failure) when (failure.Error != ObjectStoreError.Fenced)
            {
                refusal ??= failure;
                _deletedTopics.Enqueue(_deletedTopics.Dequeue());
            }
        }

        if (refusal is not null)
        {
            ExceptionDispatchInfo.Throw(refusal);
        }
    }
}
