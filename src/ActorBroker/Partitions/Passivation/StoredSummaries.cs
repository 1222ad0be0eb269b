using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Replication;
using ActorBroker.Storage;
using Akka.Event;

namespace ActorBroker.Partitions.Passivation;

/// <summary>What the journal held when a shard started. Immutable, and shared by the shards that start together.</summary>
/// <param name="States">By persistence ID: the summary of a passivated replica, or null for any other state. Null if the journal could
/// not be read.</param>
/// <param name="Logs">The logs of unused single replicas, which have no entry of their own in the journal.</param>
internal sealed record StoredSummaries(
    IReadOnlyDictionary<string, byte[]?>? States, IReadOnlyDictionary<(Guid Topic, int Partition), PassivatedLog> Logs)
{
    public static readonly StoredSummaries Empty = new(new Dictionary<string, byte[]?>(), new Dictionary<(Guid, int), PassivatedLog>());

    /// <summary>Reads the files, at the node's start.</summary>
    public static StoredSummaries Read(NodeStorage storage, ILoggingAdapter log)
    {
        try
        {
            return Of(HardStates.ReadPassivated(storage));
        }
        catch (LogIOException cause)
        {
            return Unread(cause, log);
        }
    }

    public static StoredSummaries Of(PassivatedStatesRead read, ILoggingAdapter log) =>
        read.States is { } states ? Of(states) : Unread(read.Failure!, log);

    /// <summary>The command that drops from the journal the states of partitions that the node no longer holds, and also the lists of
    /// unused partitions.</summary>
    public WritePassivatedStates ReleaseOthers(ClusterImage image, NodeId node)
    {
        var held = image.Topics.Values.SelectMany(
            topic => topic.Partitions.Where(partition => partition.Involves(node)),
            (topic, partition) => NodeStorage.PersistenceIdOf(new TopicPartition(topic.StoredName, partition.Number), topic.Id));
        return new([.. (States?.Keys ?? []).Except(held).Select(id => (id, (byte[]?)null))]);
    }

    private static StoredSummaries Of(IReadOnlyDictionary<string, byte[]?> states)
    {
        Dictionary<(Guid, int), PassivatedLog> logs = [];
        foreach (var (id, bytes) in states)
        {
            if (bytes is not null && UnusedPartitions.IsId(id))
            {
                UnusedPartitions.Decode(bytes, logs);
            }
        }

        return new(states, logs);
    }

    private static StoredSummaries Unread(LogIOException cause, ILoggingAdapter log)
    {
        log.Warning("Could not read the Raft state file, so all partitions are opened: {0}", cause.Message);
        return Empty with { States = null };
    }
}
