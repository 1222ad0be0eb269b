using ActorBroker.Raft;
using ActorBroker.Replication;

namespace ActorBroker.Storage;

/// <summary>Learns from the leaders of the node's replicas that its data directory is an older copy.</summary>
/// <remarks>Any thread.</remarks>
internal sealed class RestoreDetector
{
    private volatile bool _isRestored;

    /// <summary>A replica that took itself for complete has lacked records that it had acknowledged.</summary>
    public bool IsRestored => _isRestored;

    /// <summary>Call it before the replica gets the message.</summary>
    public void OnMessage(RaftMessage message, ReplicatedLog replica)
    {
        if (message is AppendRequest { RegainedAfter: < 0 } request && request.To == replica.Self
            && replica.HardState.Power is { MayLackTail: false } power && -request.RegainedAfter > power.Cuts)
        {
            _isRestored = true;
        }
    }
}
