using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions.Hosting;
using ActorBroker.Partitions.Passivation;
using ActorBroker.Partitions.Recovery;

namespace ActorBroker.Tests.Partitions;

public sealed class RecoveryTableTests
{
    private static readonly NodeId Self = new(4);

    /// <summary>A replica that is added discards what it finds, so no evidence applies to it.</summary>
    private static readonly RecoveryCase[] Cases =
    [
        .. from origin in Enum.GetValues<Origin>().Except([Origin.Added, Origin.AddedAgain])
           from log in Enum.GetValues<LogEvidence>()
           from voters in Enum.GetValues<Voters>()
           from loss in Enum.GetValues<LossRecord>()
           select new RecoveryCase(origin, log, voters, loss),
    ];

    [Fact]
    public void A_worse_log_never_gives_more_trust() => AssertTrustNeverIncreases(
        [.. Enum.GetValues<LogEvidence>().Except([LogEvidence.Absent])], (found, log) => found with { Log = log });

    [Fact]
    public void Less_of_a_state_never_gives_more_trust()
    {
        AssertTrustNeverIncreases([Origin.Stored, Origin.Trimmed, Origin.Lost], (found, origin) => found with { Origin = origin });
        AssertTrustNeverIncreases([Origin.Stored, Origin.Blank, Origin.Lost], (found, origin) => found with { Origin = origin });
        AssertTrustNeverIncreases([Origin.Added, Origin.AddedAgain], (found, origin) => found with { Origin = origin });
    }

    [Fact]
    public void Worse_news_in_the_metadata_never_gives_more_trust() =>
        AssertTrustNeverIncreases(Enum.GetValues<LossRecord>(), (found, loss) => found with { Loss = loss });

    [Fact]
    public void Only_an_intact_log_with_its_state_or_a_new_partition_is_complete() => Assert.Equal(
        [
            (Origin.New, LogEvidence.Intact), (Origin.New, LogEvidence.Absent), (Origin.Stored, LogEvidence.Intact),
            (Origin.Trimmed, LogEvidence.Intact),
        ],
        Cases.Where(found => TrustIn(found) == 2).Select(found => (found.Origin, found.Log)).Distinct());

    [Fact]
    public void A_replica_with_a_proven_loss_starts_only_when_the_metadata_has_acknowledged_it() => Assert.All(
        Cases.Where(found => found.Log >= LogEvidence.Shortened && TrustIn(found) > 0),
        found => Assert.Equal(LossRecord.Acknowledged, found.Loss));

    [Fact]
    public void Only_an_outdated_log_is_discarded() => Assert.All(
        Cases, found => Assert.Equal(found.Log == LogEvidence.Outdated, RecoveryTable.Decide(found) == RecoveryVerdict.Discard));

    [Fact]
    public void Only_a_sole_voter_whose_log_cannot_be_opened_fails() => Assert.All(Cases, found => Assert.Equal(
        found is { Voters: Voters.One, Log: LogEvidence.Worthless or LogEvidence.Unusable },
        RecoveryTable.Decide(found) == RecoveryVerdict.Fail));

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_node_that_learns_of_a_cancelled_reassignment_gets_no_replica_and_has_lost_none(bool hasFirstReplicas)
    {
        var assigned = RemovalOf(Self, last: new(3)) with { HasFirstReplicas = hasFirstReplicas };

        Assert.Null(ReplicaIdentity.Of(assigned, Self, stored: null, hasFiles: false).State);
        Assert.True(ReplicaIdentity.IsLeaving(assigned, Self));
    }

    [Fact]
    public void A_replica_that_joins_its_group_late_logs_something_only_if_its_node_has_lost_data()
    {
        var late = new RecoveryCase(Origin.Blank, LogEvidence.Absent, Voters.More, LossRecord.Unaware);

        Assert.Null(RecoveryMessages.Of(late, "t", failure: null));
        Assert.NotNull(RecoveryMessages.Of(late with { Loss = LossRecord.Acknowledged }, "t", failure: null));
    }

    [Fact]
    public void A_node_reports_an_assigned_replica_whose_data_is_missing()
    {
        var assigned = RemovalOf(new(3), last: Self);
        var origin = ReplicaIdentity.Of(assigned, Self, stored: null, hasFiles: false).Origin;
        var found = new RecoveryCase(origin, LogEvidence.Absent, Voters.More, LossRecord.Unaware);

        Assert.Equal((RecoveryVerdict.Rebuild, false), (RecoveryTable.Decide(found), ReplicaIdentity.IsLeaving(assigned, Self)));
        Assert.Contains("is gone", RecoveryMessages.Of(found, "t", failure: null)?.Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_unused_single_replica_that_is_reassigned_keeps_the_epoch_that_its_node_has_announced(bool metadataHasFirstEpoch)
    {
        var assigned = new ReplicaAssignment(new LeaderEpoch(1), new PartitionMove(7, Self, new NodeId(3)), metadataHasFirstEpoch)
        {
            Replicas = [Self],
            FirstLeader = Self,
            Passivated = PassivatedLog.New(new LeaderEpoch(2)),
        };

        Assert.Equal(2, ReplicaIdentity.Of(assigned, Self, stored: null, hasFiles: false).State?.Epoch);
    }

    private static ReplicaAssignment RemovalOf(NodeId node, NodeId last) =>
        new(new LeaderEpoch(5), new PartitionMove(7, new NodeId(3), Self).CleanupOn(node)) { Replicas = [new(1), new(2), last] };

    private static int TrustIn(RecoveryCase found) => RecoveryTable.Decide(found) switch
    {
        RecoveryVerdict.Complete => 2,
        RecoveryVerdict.Unsure => 1,
        _ => 0,
    };

    private static void AssertTrustNeverIncreases<T>(T[] bestToWorst, Func<RecoveryCase, T, RecoveryCase> vary) =>
        Assert.All(Cases, found =>
        {
            var trust = Array.ConvertAll(bestToWorst, each => TrustIn(vary(found, each)));
            Assert.Equal(trust.OrderDescending(), trust);
        });
}
