using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions.Hosting;
using ActorBroker.Replication;
using ActorBroker.Storage;
using Akka.Actor;
using Akka.Event;
using Akka.Persistence;

namespace ActorBroker.Partitions.Passivation;

/// <summary>Reads and writes the journal for replicas that have no actor. Writes are batched while a flush is in progress.</summary>
/// <remarks>Owner: <see cref="PartitionHostActor"/>.</remarks>
internal sealed class SummaryJournal(IActorContext host, NodeStorage storage)
{
    private readonly Dictionary<WritePassivatedStates, List<Action<bool>>> _inFlight = [];
    private List<(string Id, byte[]? Bytes)> _batch = [];
    private List<Action<bool>> _callbacks = [];

    /// <summary>Replicas that have a stored state and no usable one in memory, with their summary if it is known to be current.</summary>
    private Dictionary<string, byte[]?> _stored = [];

    /// <summary>All persistence IDs in the journal; null if it was not read, or once partitions are hosted.</summary>
    public IEnumerable<string>? IdsAtStart { get; private set; }

    private IActorRef Journal => field ??= Persistence.Instance.Apply(host.System).JournalFor("");

    public void Read(ILoggingAdapter log)
    {
        try
        {
            _stored = HardStates.ReadPassivated(storage);
            IdsAtStart = _stored.Keys;
        }
        catch (LogIOException cause)
        {
            log.Warning("Could not read the Raft state file, so all replicated partitions are opened: {0}", cause.Message);
        }
    }

    /// <param name="summary">Null unless the replica was passivated when the node last stopped or crashed. Given only once.</param>
    /// <returns>Whether the replica has a stored state, which that of a new partition must not replace.</returns>
    public bool TryTake(TopicPartition name, Guid topicId, out byte[]? summary)
    {
        var id = NodeStorage.PersistenceIdOf(name, topicId);
        var isStored = _stored.TryGetValue(id, out summary);
        if (summary is not null)
        {
            _stored.Remove(id);
        }

        return isStored;
    }

    /// <summary>Whether the replica has a state from before the node started, which has not been taken.</summary>
    public bool HasState(TopicPartition name, Guid topicId) => _stored.ContainsKey(NodeStorage.PersistenceIdOf(name, topicId));

    /// <summary>Only an actor can recover this replica's stored state.</summary>
    public void RequireActor(TopicPartition name, Guid topicId) => _stored[NodeStorage.PersistenceIdOf(name, topicId)] = null;

    /// <summary>Releases the states of the partitions that the node no longer holds.</summary>
    public void ReleaseOthers(ClusterImage image, NodeId node)
    {
        var held = image.Topics.Values.SelectMany(
            topic => topic.Partitions.Where(partition => partition.IsWith(node)),
            (topic, partition) => NodeStorage.PersistenceIdOf(new TopicPartition(topic.Name, partition.Number), topic.Id));
        _batch.AddRange(_stored.Keys.Except(held).Select(id => (id, (byte[]?)null)));
        Flush();
    }

    /// <summary>The summaries that were not taken are of no further use.</summary>
    public void OnStarted()
    {
        IdsAtStart = null;
        _stored = _stored.Keys.ToDictionary(id => id, _ => (byte[]?)null);
    }

    /// <param name="summary">Null if the replica is deleted.</param>
    /// <param name="whenDone">Called with whether the summary is durable.</param>
    public void Write(HostedPartition partition, byte[]? summary, Action<bool>? whenDone = null)
    {
        _batch.Add((NodeStorage.PersistenceIdOf(partition.Name, partition.TopicId), summary));
        if (whenDone is not null)
        {
            _callbacks.Add(whenDone);
        }

        if (_batch.Count == 1 && _inFlight.Count == 0)
        {
            host.Self.Tell(new FlushSummaries());
        }
    }

    /// <summary>Must precede the start of an actor, which would otherwise recover an older state.</summary>
    public void Flush()
    {
        if (_batch.Count > 0)
        {
            var command = new WritePassivatedStates(_batch);
            _inFlight.Add(command, _callbacks);
            Journal.Tell(command, host.Self);
            (_batch, _callbacks) = ([], []);
        }
    }

    public void OnWritten(PassivatedStatesWritten written)
    {
        if (_inFlight.Remove(written.Command, out var callbacks))
        {
            callbacks.ForEach(callback => callback(written.Failure is null));
        }

        Flush();
    }
}
