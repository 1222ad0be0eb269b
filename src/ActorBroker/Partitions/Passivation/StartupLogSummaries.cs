using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions.Hosting;
using ActorBroker.Storage;
using ActorBroker.Topics;
using Akka.Event;

namespace ActorBroker.Partitions.Passivation;

/// <summary>The log states that are known without opening the log: partitions that were closed cleanly at shutdown, and new ones.</summary>
/// <remarks>Owner: <see cref="PartitionHostActor"/>.</remarks>
internal sealed class StartupLogSummaries(NodeStorage storage, PartitionSettings settings)
{
    private Dictionary<(Guid Topic, int Partition), PassivatedLog> _summaries = [];
    private Dictionary<Guid, int>? _partitionsAtStart;
    private HashSet<string>? _folders;

    /// <summary>Reads the summaries that the node saved at shutdown.</summary>
    public void Read(ILoggingAdapter log)
    {
        var summaries = PassivatedLogsFile.Take(storage, log);    // consumed even without passivation, so that a stale file is never read
        _summaries = settings.IdleTimeout is null ? [] : summaries;
    }

    /// <param name="image">The image at the node's start.</param>
    public void OnStart(ClusterImage image) =>
        _partitionsAtStart = image.Topics.Values.ToDictionary(topic => topic.Id, topic => topic.Partitions.Length);

    /// <summary>All partitions that existed at the node's start are hosted.</summary>
    public void OnStarted() => (_summaries, _folders) = ([], null);

    /// <summary>Whether the partition had a folder when the node started.</summary>
    public bool HadFolder(TopicPartition name) =>
        (_folders ??= [.. storage.Files.ListFolders(storage.PartitionsFolder)]).Contains(PartitionFolder.NameOf(name));

    /// <summary>Null if the log must be opened.</summary>
    public PassivatedLog? Find(TopicPartition name, Guid topicId, ReplicaAssignment assigned)
    {
        if (assigned.IsGroup)
        {
            return null;    // it has to vote
        }

        if (assigned.MayHaveLostRecords)
        {
            return null;    // its actor waits for the operator
        }

        var isFirstTerm = IsFirstTerm(name, topicId, assigned);
        if (!isFirstTerm && (settings.IdleTimeout is null || TopicNames.IsInternal(name.Topic)))
        {
            return null;
        }

        if (_summaries.Remove((topicId, name.Partition), out var left))
        {
            return left.Epoch >= assigned.EpochMin && (left.End == Offset.Zero || HadFolder(name)) ? left : null;
        }

        return storage.Files.FolderExists(storage.FolderOf(name)) ? null
            : PassivatedLog.New(isFirstTerm ? assigned.EpochMin : new LeaderEpoch(Math.Max(0, assigned.EpochMin.Value) + 1));
    }

    /// <summary>Whether the partition was created while this node ran, and so cannot have had a leader. It then starts in the metadata's
    /// epoch. An older partition may have lost its folder, and with it records that clients read in that epoch.</summary>
    public bool IsFirstTerm(TopicPartition name, Guid topicId, ReplicaAssignment assigned) =>
        assigned.IsFirstEpoch
        && _partitionsAtStart is { } atStart && name.Partition >= atStart.GetValueOrDefault(topicId);
}
