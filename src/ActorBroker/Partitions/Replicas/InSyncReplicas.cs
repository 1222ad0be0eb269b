using System.Collections.Immutable;
using ActorBroker.Messages;
using ActorBroker.Observability;
using ActorBroker.Raft;
using ActorBroker.Replication;

namespace ActorBroker.Partitions.Replicas;

/// <summary>Which replicas keep up with the leader: those that lately had all that it had a moment before.</summary>
/// <remarks>Owner: the leader's actor, one for each term. All count as in sync at its beginning. Kafka's rule with <c>replica.lag.time.max.ms</c>, in ticks.</remarks>
internal sealed class InSyncReplicas
{
    /// <summary>A follower that lags for longer leaves the ISR.</summary>
    public const int LagTicksMax = Interval * BehindMax;

    /// <summary>Ticks between two looks.</summary>
    private const int Interval = 5;

    /// <summary>Looks in a row at which a replica was behind: 5 seconds.</summary>
    private const int BehindMax = 10;

    private readonly ReplicatedLog _replica;
    private readonly PartitionFigures _figures;
    private readonly Dictionary<int, int> _behind = [];

    /// <summary>Those of the beginning, and others since they had all for the first time.</summary>
    private readonly HashSet<ReplicaId> _arrived;
    private long _endBefore;
    private int _ticks;

    /// <param name="figures">Are told how far the others are behind.</param>
    public InSyncReplicas(ReplicatedLog replica, PartitionFigures figures)
    {
        (_replica, _figures, _endBefore) = (replica, figures, replica.End);
        figures.ReplicaLag = 0;
        _arrived = [.. replica.Membership.Voters];
    }

    public ImmutableArray<NodeId> OutOfSync { get; private set; } = [];

    /// <summary>Who counts as in sync is, and nobody else: there is nothing to look for until something happens.</summary>
    public bool IsSettled => _replica.Followers.All(follower => !_replica.Membership.IsVoter(follower.Id)
        || (follower.DurableEnd >= _replica.End && follower.SilentTicks < Interval) != OutOfSync.Contains(new NodeId(follower.Id.Node)));

    /// <summary>Continues with the ISR that the leader had while it was passivated.</summary>
    public void Resume(ImmutableArray<NodeId> outOfSync)
    {
        OutOfSync = outOfSync;
        foreach (var node in outOfSync)
        {
            _behind[node.Value] = BehindMax;
        }
    }

    public bool Has(ReplicaId replica) => _arrived.Contains(replica) && !OutOfSync.Contains(new NodeId(replica.Node));

    /// <returns>Whether others are in sync now.</returns>
    public bool OnTick()
    {
        if (++_ticks % Interval != 0)
        {
            return false;
        }

        var lagging = ImmutableArray.CreateBuilder<NodeId>();
        var lag = 0L;
        foreach (var follower in _replica.Followers)
        {
            lag = Math.Max(lag, _endBefore - follower.DurableEnd);
            var node = follower.Id.Node;
            _behind[node] = follower.DurableEnd >= _endBefore && follower.SilentTicks < Interval ? 0 : _behind.GetValueOrDefault(node) + 1;
            if (_behind[node] == 0)
            {
                _arrived.Add(follower.Id);
            }
            else if (_behind[node] > BehindMax && _replica.Membership.IsVoter(follower.Id))
            {
                lagging.Add(new NodeId(node));
            }
        }

        _figures.ReplicaLag = lag;
        _endBefore = _replica.End;
        if (lagging.SequenceEqual(OutOfSync))
        {
            return false;
        }

        OutOfSync = lagging.ToImmutable();
        return true;
    }
}
