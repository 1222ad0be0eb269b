using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions.Disk;
using ActorBroker.Partitions.Hosting;
using ActorBroker.Storage;
using ActorBroker.Topics;

namespace ActorBroker.Partitions.Passivation;

/// <summary>The log states that are known without opening the log: single replicas that were closed cleanly, and new partitions.</summary>
/// <remarks>Owner: <see cref="PartitionShardActor"/>.</remarks>
internal sealed class StartupLogSummaries(NodeStorage storage, PartitionSettings settings, SummaryJournal journal)
{
    private IReadOnlyDictionary<(Guid Topic, int Partition), PassivatedLog> _logs = StoredSummaries.Empty.Logs;
    private IReadOnlyDictionary<Guid, int>? _partitionsAtStart;
    private Dictionary<TopicPartition, int> _ledEpochs = [];
    private bool _isRebuilding;
    private HashSet<string>? _folders;

    public void OnStart(StartShard start)
    {
        (_logs, _isRebuilding) = (start.Stored.Logs, start.Predecessor is not null);
        _ledEpochs = start.Predecessor?.LedEpochs.ToDictionary() ?? [];
    }

    public void OnPartitionsAtStart(PartitionsAtStart atStart) => _partitionsAtStart = atStart.Counts;

    /// <summary>All partitions that existed at the shard's start are hosted.</summary>
    public void OnStarted() => (_logs, _folders, _isRebuilding) = (StoredSummaries.Empty.Logs, null, false);

    /// <summary>The partition no longer waits for its turn to be opened.</summary>
    public void OnRegistered(TopicPartition name) => _ledEpochs.Remove(name);

    /// <summary>Whether the partition had a folder when the shard started. False if the folders cannot be listed, so that the log is opened
    /// and its summary is not trusted.</summary>
    public bool HadFolder(TopicPartition name)
    {
        try
        {
            _folders ??= [.. storage.Files.ListFolders(storage.PartitionsFolder)];
        }
        catch (LogIOException)
        {
            return false;
        }

        return _folders.Contains(PartitionFolder.NameOf(name));
    }

    /// <summary>Whether a failed shard has left the data of a partition that the node no longer holds.</summary>
    public bool IsLeftover(TopicPartition name, Guid topicId)
    {
        try
        {
            return _isRebuilding && HadFolder(name) && FolderIdentity.Read(storage.Files, storage.FolderOf(name)) == topicId;
        }
        catch (LogIOException)
        {
            return false;    // the node's next start deletes it
        }
    }

    /// <summary>The epoch in which this node led the partition when the shard's previous actor failed.</summary>
    public int? LedEpoch(TopicPartition name) => _ledEpochs.TryGetValue(name, out var epoch) ? epoch : null;

    /// <summary>Null if the log must be opened.</summary>
    /// <param name="assigned">Has the result of <see cref="IsFirstTerm"/>.</param>
    /// <param name="isStored">The summary is the replica's state in the journal.</param>
    public PassivatedLog? Find(TopicPartition name, Guid topicId, ReplicaAssignment assigned, out bool isStored)
    {
        isStored = false;

        if (assigned.HasPeers)
        {
            return null;    // it has to vote
        }

        var hasState = journal.TryTake(name, topicId, out var summary);

        // A replica that may have lost records needs an actor, which waits for the operator to accept the loss.
        if (assigned.MayHaveLostRecords || (!assigned.IsFirstEpoch && (settings.IdleTimeout is null || TopicNames.IsInternal(name.Topic))))
        {
            return null;
        }

        isStored = summary is not null && SingleReplicaSummary.Is(summary);
        var closed = isStored ? SingleReplicaSummary.Decode(summary!) : _logs.GetValueOrDefault((topicId, name.Partition));
        if (closed is { IsNew: false })
        {
            return closed.Epoch >= assigned.EpochMin && (closed.End == Offset.Zero || HadFolder(name)) ? closed : null;
        }

        // If it has lost its peers, an actor must replace any membership that is still in the journal.
        if (hasState || assigned.IsSoleSurvivor || (journal.IsUnread && !assigned.IsFirstEpoch) || MayHaveFolder(name))
        {
            return null;
        }

        return closed?.Epoch >= assigned.EpochMin ? closed
            : PassivatedLog.New(assigned.IsFirstEpoch ? assigned.EpochMin : new LeaderEpoch(Math.Max(0, assigned.EpochMin.Value) + 1));
    }

    /// <summary>Whether the partition was created while this shard ran, and so cannot have had a leader. It then starts in the metadata's
    /// epoch. An older partition may have lost its folder, and with it records that clients read in that epoch.</summary>
    public bool IsFirstTerm(TopicPartition name, Guid topicId, ReplicaAssignment assigned) =>
        assigned.IsFirstEpoch
        && _partitionsAtStart is { } atStart && name.Partition >= atStart.GetValueOrDefault(topicId);

    private bool MayHaveFolder(TopicPartition name)
    {
        try
        {
            return storage.Files.FolderExists(storage.FolderOf(name));
        }
        catch (LogIOException)
        {
            return true;
        }
    }
}
