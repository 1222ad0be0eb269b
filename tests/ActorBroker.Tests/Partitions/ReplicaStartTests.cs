using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions.Hosting;
using ActorBroker.Partitions.Replicas;
using ActorBroker.Raft;
using ActorBroker.Replication;

namespace ActorBroker.Tests.Partitions;

public sealed class ReplicaStartTests
{
    private static readonly NodeId Self = new(4);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_node_that_hears_of_a_move_to_it_when_that_is_taken_back_has_lost_nothing(bool hasFirstReplicas)
    {
        var withdrawal = new PartitionMove(7, new NodeId(3), Self).Withdrawing(Self);

        var start = StartOf(new Assign(new LeaderEpoch(5), withdrawal) { Replicas = [new(1), new(2), new(3)], HasFirstReplicas = hasFirstReplicas });

        Assert.Equal((null, null), (start.State, start.Remark));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_log_that_is_not_there_is_missed_only_where_the_replica_stays(bool stays)
    {
        var withdrawal = new PartitionMove(7, new NodeId(3), Self).Withdrawing(stays ? new NodeId(3) : Self);
        var former = ReplicaState.Of(Guid.Empty, 0, HardState.New(new Raft.Membership([new(1), new(2), new(Self.Value)])));

        var start = StartOf(new Assign(new LeaderEpoch(5), withdrawal) { Replicas = [new(1), new(2), stays ? Self : new(3)] }, former);

        Assert.Equal(stays, start.Remark is not null);
    }

    [Fact]
    public void A_node_that_has_nothing_of_a_replica_that_stays_with_it_says_so()
    {
        var withdrawal = new PartitionMove(7, new NodeId(3), Self).Withdrawing(new NodeId(3));

        var start = StartOf(new Assign(new LeaderEpoch(5), withdrawal) { Replicas = [new(1), new(2), Self] });

        Assert.Null(start.State);
        Assert.Contains("is gone", start.Remark, StringComparison.Ordinal);
    }

    private static ReplicaStart StartOf(Assign assign, ReplicaState? stored = null) => ReplicaStart.Of(assign, Self, stored, hasLog: false, DateTimeOffset.UnixEpoch.AddYears(60));
}
