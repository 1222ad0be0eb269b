using ActorBroker.Partitions.Passivation;
using Akka.Actor;

namespace ActorBroker.Partitions.Hosting;

/// <summary>Asks a shard's active leaders to give way, and tells a node that shuts down when they have.</summary>
/// <remarks>Owner: <see cref="PartitionShardActor"/>.</remarks>
internal sealed class LeadershipTransfers(
    IReadOnlyDictionary<IActorRef, HostedPartition> active, PassivatedReplicaScheduler passivated, TimeProvider clock)
{
    /// <summary>The timeout of the leadership transfers. An election among live nodes takes milliseconds.</summary>
    private static readonly TimeSpan TransferWithin = TimeSpan.FromSeconds(2);

    private IActorRef? _client;
    private long _since;

    public void TransferAll(IActorRef client)
    {
        (_client, _since) = (client, clock.GetTimestamp());
        TellLeaders(new TransferLeadership());
        RespondIfDone();
    }

    public void TellLeaders(object message)
    {
        foreach (var (actor, partition) in active)
        {
            if (IsLeader(partition))
            {
                actor.Tell(message);
            }
        }
    }

    public void RespondIfDone()
    {
        if (_client is not null && passivated.IsIdle && !active.Values.Any(IsLeader))
        {
            Respond();
        }
    }

    public void OnTick()
    {
        RespondIfDone();
        if (_client is not null && clock.GetElapsedTime(_since) > TransferWithin)
        {
            Respond();
        }
    }

    private static bool IsLeader(HostedPartition partition) => partition is { Role: ReportedRole.Leader, HasPeers: true };

    private void Respond()
    {
        _client.Tell(new LeadershipTransferred());
        _client = null;
    }
}
