using ActorBroker.Messages;
using ActorBroker.Raft;
using ActorBroker.Replication;

namespace ActorBroker.Controller.Voters;

/// <summary>Tracks when each follower of the metadata log last responded and was last caught up (KIP-836).</summary>
/// <remarks>Owner: <see cref="MetadataLeader"/>, for one term.</remarks>
internal sealed class QuorumProgress(ReplicatedLog replica)
{
    private readonly Dictionary<ReplicaId, TimeSpan> _caughtUpAt = [];
    private long _previousEnd = replica.End;

    public void OnTick(TimeSpan now)
    {
        foreach (var follower in replica.Followers)
        {
            if (follower.DurableEnd >= _previousEnd)
            {
                _caughtUpAt[follower.Id] = now - (follower.SilentTicks * ControllerSettings.Tick);
            }
        }

        _previousEnd = replica.End;
    }

    public QuorumDescribed Describe(RequestId request, TimeSpan now)
    {
        var known = replica.Followers.ToDictionary(follower => follower.Id, follower => At(follower.Id, follower.DurableEnd) with
        {
            SinceResponse = follower.DurableEnd > 0 ? follower.SilentTicks * ControllerSettings.Tick : null,
            SinceCaughtUp = _caughtUpAt.TryGetValue(follower.Id, out var time) ? now - time : null,
        });
        known[replica.Self] = At(replica.Self, replica.End) with { SinceResponse = TimeSpan.Zero, SinceCaughtUp = TimeSpan.Zero };
        return new QuorumDescribed(
            request, new NodeId(replica.Self.Node), replica.Epoch, replica.Commit,
            [.. replica.Membership.Voters.Select(Find)], [.. replica.Membership.Learners.Select(Find)]);

        QuorumReplica Find(ReplicaId id) => known.GetValueOrDefault(id) ?? At(id, -1);

        static QuorumReplica At(ReplicaId id, long end) => new(new NodeId(id.Node), end);
    }
}
