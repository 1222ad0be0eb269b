using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Log.Files;
using ActorBroker.Messages;
using ActorBroker.Replication;
using ActorBroker.Storage;
using ActorBroker.Storage.Disposal;
using Akka.Event;

namespace ActorBroker.Partitions.Disk;

/// <summary>Passes to <see cref="RecordDisposal"/> the directories that the metadata does not assign to this node at its start.</summary>
/// <remarks>Owner: <see cref="PartitionHostActor"/>.</remarks>
/// <param name="image">The first current metadata after the node's start.</param>
/// <param name="storedIds">The journal's persistence IDs, if they were just read.</param>
internal sealed class FolderSweep(NodeStorage storage, ClusterImage image, NodeId node, ILoggingAdapter log, IEnumerable<string>? storedIds)
{
    /// <summary>The folders that a further attempt skips, because they are swept or a shard may be using them.</summary>
    private readonly HashSet<string> _skipped = [];
    private Dictionary<string, Guid>? _storedTopics;

    /// <summary>Finishes deletions that a crash interrupted, to free their space before the metadata is up to date.</summary>
    public static void DeleteLeftovers(ILogFiles files, string partitionsFolder, ILoggingAdapter log)
    {
        try
        {
            LogFolders.DeleteLeftovers(files, partitionsFolder);
        }
        catch (LogIOException cause)
        {
            log.Warning("Data of deleted topics is still there: {0}", cause.Message);
        }
    }

    /// <summary>Call it before the shards learn of the topic.</summary>
    public void OnHosted(TopicImage topic) => _skipped.UnionWith(OwnFolders(topic));

    /// <returns>False if an I/O error has left work for a further attempt.</returns>
    public bool TryRun()
    {
        try
        {
            var isComplete = TrySweepFolders();
            LogFolders.DeleteLeftovers(storage.Files, storage.PartitionsFolder);
            return isComplete;
        }
        catch (LogIOException cause)
        {
            log.Warning("Data of partitions that have left this node cannot be deleted now, will retry: {0}", cause.Message);
            return false;
        }
    }

    private IEnumerable<string> OwnFolders(TopicImage topic) => topic.Partitions
        .Where(partition => partition.Involves(node))
        .Select(partition => PartitionFolder.NameOf(new TopicPartition(topic.StoredName, partition.Number)));

    private bool TrySweepFolders()
    {
        var own = image.Topics.Values.SelectMany(OwnFolders, (topic, folder) => (folder, topic.Id)).ToDictionary();
        _storedTopics ??= storedIds is null ? HardStates.TopicsOfFolders(storage) : HardStates.TopicsOfFolders(storedIds);
        var isComplete = true;
        foreach (var name in storage.Files.ListFolders(storage.PartitionsFolder))
        {
            var hadTopic = _storedTopics.GetValueOrDefault(name);
            if (_skipped.Contains(name) || PartitionFolder.NumberOf(name) is not (>= 0 and var number)
                || (own.TryGetValue(name, out var topic) && (hadTopic == topic || hadTopic == default)))
            {
                continue;
            }

            try
            {
                SweepFolder(storage.Files, Path.Combine(storage.PartitionsFolder, name), number, topic, hadTopic);
                _skipped.Add(name);
            }
            catch (LogIOException cause)
            {
                log.Warning("{0}: the folder cannot be read or deleted, will retry: {1}", name, cause.Message);
                isComplete = false;
            }
        }

        return isComplete;
    }

    private void SweepFolder(ILogFiles files, string folder, int number, Guid wanted, Guid had)
    {
        // If this node has a partition of that name, a damaged file may be the new topic's.
        var id = had == default || wanted != default
            ? FolderIdentity.Read(files, folder)
            : FolderIdentity.Read(files, folder, expected: had);
        if (id is null && had != default && HasRecords(files, folder))
        {
            id = had;    // a replica has a stored state before its first record, and a power failure can take the file of a new folder
        }

        if (id is null && !HasRecords(files, folder))
        {
            log.Info("{0}: deleted, it was being created when the node crashed or its disk was full", folder);
            storage.Disposal.RemoveFolder(folder, Removal.Unusable);
        }
        else if (id is null || image.Topic(id.Value)?.Partition(number) is not { } partition)
        {
            storage.Disposal.RemoveFolder(folder, Removal.Unknown, id);
        }
        else if (id != wanted)
        {
            log.Info("{0}: removed, its partition is on node {1} now", folder, string.Join(", ", partition.Replicas));
            storage.Disposal.RemoveFolder(folder, Removal.Unassigned, id);
        }
    }

    private static bool HasRecords(ILogFiles files, string folder) => SegmentFiles.SizeOf(files, folder) > 0;
}
