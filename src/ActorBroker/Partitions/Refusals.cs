using ActorBroker.Log;
using ActorBroker.Partitions.Keys;
using ActorBroker.Partitions.Maintenance;
using ActorBroker.Partitions.Repair;
using ActorBroker.Replication;
using Akka.Actor;

namespace ActorBroker.Partitions;

/// <summary>Refuses partition requests when no log is available to serve them.</summary>
internal static class Refusals
{
    /// <returns>False if the message is neither a client request nor a Raft message.</returns>
    public static bool Refuse(object message, IActorRef? sender, IActorRef self, AppendError append, FetchError fetch)
    {
        switch (message)
        {
            case Append refused:
                refused.Batch.Dispose();
                sender?.Tell(new AppendRefused(refused.Id, append, Offset.None), self);
                return true;
            case EndTransaction refused:
                sender?.Tell(new AppendRefused(refused.Id, append, Offset.None), self);
                return true;
            case Fetch refused:
                Refuse(refused.Id);
                return true;
            case FindOffset refused:
                Refuse(refused.Id);
                return true;
            case ReadKeys refused:
                Refuse(refused.Id);
                return true;
            case EraseKeys refused:
                Refuse(refused.Id);
                return true;
            case CheckErasure refused:
                Refuse(refused.Id);
                return true;
            case FindEpochEnd refused:
                Refuse(refused.Id);
                return true;
            case ListProducers refused:
                Refuse(refused.Id);
                return true;
            case FindScrubTarget refused:
                Refuse(refused.Id);
                return true;
            case MeasureLog refused:
                Refuse(refused.Id);
                return true;
            case DeleteRecords refused:
                Refuse(refused.Id);
                return true;
            case RepairDamage refused:
                Refuse(refused.Id);
                return true;
            case RepairObjects refused:
                Refuse(refused.Id);
                return true;
            case ReplicaEnvelope refused:
                refused.Records?.Dispose();
                return true;
            default:
                return false;
        }

        void Refuse(Messages.RequestId id) => sender?.Tell(new FetchRefused(id, fetch, Offset.None, Offset.None), self);
    }
}
