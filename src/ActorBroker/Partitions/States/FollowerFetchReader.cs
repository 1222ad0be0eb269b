using ActorBroker.Limits;
using ActorBroker.Log;
using ActorBroker.Partitions.Reads;
using ActorBroker.Partitions.Tiering;
using ActorBroker.Replication;
using Akka.Actor;

namespace ActorBroker.Partitions.States;

/// <summary>Serves committed records from a follower to the consumers in its rack (KIP-392).</summary>
/// <remarks>Owner: the partition's actor; one per leader. Only the leader serves offset lookups.</remarks>
internal sealed class FollowerFetchReader(
    ReplicatedLog raft, PartitionLog log, TieredLog tier, LeaderEpoch epoch, PartitionContext context, IActorRef self)
{
    private FetchReader? _readers;

    /// <summary>Created lazily, because most followers never have a consumer.</summary>
    private FetchReader Readers =>
        _readers ??= new(raft, log, tier, context, static () => { }, self) { BeyondEnd = FetchError.OffsetNotAvailable };

    public bool IsIdle => _readers is not { Count: > 0 };

    /// <returns>False if the message is not part of a fetch.</returns>
    public bool Serve(object message, IActorRef consumer)
    {
        switch (message)
        {
            case Fetch fetch when fetch.ReadReplica != context.Node:
                Readers.Refuse(fetch.Id, FetchError.NotLeader, consumer);
                return true;
            case Fetch fetch when LeaderEpochs.Compare(fetch.CurrentEpoch, epoch) is { } error:
                Readers.Refuse(fetch.Id, error, consumer);
                return true;
            case Fetch fetch:
                Readers.Serve(fetch, consumer);
                return true;
            case CompleteFetch complete:
                Readers.OnCompleteFetch(complete, consumer);
                return true;
            case AbandonFetch abandon:
                Readers.OnAbandonFetch(abandon, consumer);
                return true;
            case MemoryAvailable:
                Readers.OnMemoryAvailable();
                return true;
            case ColdReadEnded { IsForFollower: false }:
                Readers.OnColdReadEnded();
                return true;
            default:
                return false;
        }
    }

    /// <summary>The high watermark may have advanced.</summary>
    public void Advance() => _readers?.CompleteReady();

    /// <summary>Fails the parked fetches, because the leader has changed or the log is closing.</summary>
    public void End(FetchError error = FetchError.NotLeader) => _readers?.RefuseAll(error);
}
