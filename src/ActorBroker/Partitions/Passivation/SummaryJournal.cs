using ActorBroker.Messages;
using ActorBroker.Partitions.Hosting;
using ActorBroker.Replication;
using ActorBroker.Storage;
using Akka.Actor;
using Akka.Persistence;

namespace ActorBroker.Partitions.Passivation;

/// <summary>Reads and writes the journal for replicas that have no actor, each of which is stored as a summary (<c>ReplicaSummary</c> or
/// <c>SingleReplicaSummary</c>). Writes are batched while a flush is in progress.</summary>
/// <remarks>Owner: <see cref="PartitionShardActor"/>.</remarks>
internal sealed class SummaryJournal(IActorContext host)
{
    private readonly Dictionary<WritePassivatedStates, List<Action<bool>>> _inFlight = [];
    private List<(string Id, byte[]? Bytes)> _batch = [];
    private List<Action<bool>> _callbacks = [];

    /// <summary>Replicas that have a stored state, and no summary that is known to be current.</summary>
    private readonly HashSet<string> _needActors = [];
    private IReadOnlyDictionary<string, byte[]?>? _atStart;
    private HashSet<string> _taken = [];

    /// <summary>The journal could not be read when the shard started, so any older replica may have a state.</summary>
    public bool IsUnread { get; private set; }

    public bool IsIdle => _batch.Count == 0 && _inFlight.Count == 0;

    private IActorRef Journal => field ??= Persistence.Instance.Apply(host.System).JournalFor("");

    public void OnStart(StoredSummaries stored) => (_atStart, IsUnread) = (stored.States, stored.States is null);

    /// <summary>The summaries that were not taken are of no further use.</summary>
    public void OnStarted() => (_atStart, _taken) = (null, []);

    /// <param name="summary">Null unless the replica was passivated when the shard started. Given only once.</param>
    /// <returns>Whether the replica has a stored state. If so, the caller must not overwrite it with the initial state of a new
    /// partition.</returns>
    public bool TryTake(TopicPartition name, Guid topicId, out byte[]? summary)
    {
        var id = NodeStorage.PersistenceIdOf(name, topicId);
        summary = null;
        if (_needActors.Contains(id))
        {
            return true;
        }

        if (_atStart is null || _taken.Contains(id) || !_atStart.TryGetValue(id, out summary))
        {
            return false;
        }

        (summary is null ? _needActors : _taken).Add(id);
        return true;
    }

    /// <summary>Only an actor can recover this replica's stored state.</summary>
    public void RequireActor(TopicPartition name, Guid topicId) => _needActors.Add(NodeStorage.PersistenceIdOf(name, topicId));

    /// <param name="summary">Null if the replica is deleted.</param>
    /// <param name="whenDone">Called with whether the summary is durable.</param>
    public void Write(HostedPartition partition, byte[]? summary, Action<bool>? whenDone = null)
    {
        Write(NodeStorage.PersistenceIdOf(partition.StoredName, partition.TopicId), summary);
        if (whenDone is not null)
        {
            _callbacks.Add(whenDone);
        }
    }

    public void Write(string id, byte[]? bytes)
    {
        _batch.Add((id, bytes));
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
