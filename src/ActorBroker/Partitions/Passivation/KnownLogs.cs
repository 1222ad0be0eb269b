using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions.Hosting;
using ActorBroker.Storage;
using ActorBroker.Topics;
using Akka.Event;

namespace ActorBroker.Partitions.Passivation;

/// <summary>What is known of partitions without opening them: of those that were left asleep, and those that have never been there.</summary>
/// <remarks>Owner: <see cref="PartitionHostActor"/>.</remarks>
internal sealed class KnownLogs(NodeStorage storage, PartitionSettings settings)
{
    private Dictionary<(Guid Topic, int Partition), PassivatedLog> _book = [];
    private Dictionary<Guid, int>? _partitionsAtStart;
    private HashSet<string>? _folders;

    /// <summary>Reads what the node noted when it was stopped.</summary>
    public void Read(ILoggingAdapter log)
    {
        var book = PassivatedLogsFile.Take(storage, log);    // also where no partition sleeps: it must not be found later, when it is old
        _book = settings.IdleTimeout is null ? [] : book;
    }

    /// <param name="image">With the partitions that there are when the node starts.</param>
    public void OnStart(ClusterImage image) =>
        _partitionsAtStart = image.Topics.Values.ToDictionary(topic => topic.Id, topic => topic.Partitions.Length);

    /// <summary>All partitions of the node's start are placed.</summary>
    public void OnStarted() => (_book, _folders) = ([], null);

    /// <summary>Whether the partition had a folder when the node started.</summary>
    public bool HadFolder(TopicPartition name) =>
        (_folders ??= [.. storage.Files.ListFolders(storage.PartitionsFolder)]).Contains(PartitionFolder.NameOf(name));

    /// <summary>Null: open it.</summary>
    public PassivatedLog? Find(TopicPartition name, Guid topicId, Assign assigned)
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

        if (_book.Remove((topicId, name.Partition), out var left))
        {
            return left.Epoch >= assigned.EpochMin && (left.End == Offset.Zero || HadFolder(name)) ? left : null;
        }

        return storage.Files.FolderExists(storage.FolderOf(name)) ? null
            : PassivatedLog.New(isFirstTerm ? assigned.EpochMin : new LeaderEpoch(Math.Max(0, assigned.EpochMin.Value) + 1));
    }

    /// <summary>Whether nobody can have led the partition yet: it was created while this node ran. Then it begins in the epoch that everybody knows
    /// already. One that was there when the node started may have lost its folder, and with it what others read in that epoch.</summary>
    public bool IsFirstTerm(TopicPartition name, Guid topicId, Assign assigned) =>
        assigned.IsFirstEpoch
        && _partitionsAtStart is { } atStart && name.Partition >= atStart.GetValueOrDefault(topicId);
}
