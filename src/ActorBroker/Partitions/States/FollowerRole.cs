using ActorBroker.Limits;
using ActorBroker.Log;
using ActorBroker.Partitions.Reads;
using ActorBroker.Partitions.Tiering;
using ActorBroker.Replication;
using Akka.Actor;

namespace ActorBroker.Partitions.States;

/// <summary>What a replica does for consumers of its rack while it follows a leader (KIP-392): shows them what it knows to be committed.</summary>
/// <remarks>Owner: the partition's actor; one for each leader. Questions about offsets are the leader's.</remarks>
internal sealed class FollowerRole(
    ReplicatedLog raft, PartitionLog log, TieredLog tier, LeaderEpoch epoch, PartitionIdentity identity, IActorRef self)
{
    private ReaderRole? _readers;

    /// <summary>Made when the first consumer comes: most followers never have one.</summary>
    private ReaderRole Readers =>
        _readers ??= new(raft, log, tier, identity, static () => { }, self) { BeyondEnd = FetchError.OffsetNotAvailable };

    public bool IsIdle => _readers is not { Count: > 0 };

    /// <returns>False: the message is no consumer's.</returns>
    public bool Serve(object message, IActorRef consumer)
    {
        switch (message)
        {
            case Fetch fetch when fetch.Near != identity.Node:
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
            case RoomFree:
                Readers.OnRoomFree();
                return true;
            default:
                return false;
        }
    }

    /// <summary>More may be committed.</summary>
    public void Advance() => _readers?.Wake();

    /// <summary>There is another leader, or the log ends: who waits is sent away.</summary>
    public void End(FetchError error = FetchError.NotLeader) => _readers?.RefuseAll(error);
}
