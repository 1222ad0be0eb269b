using ActorBroker.Cluster;
using ActorBroker.Controller.Voters;
using ActorBroker.Raft;
using ActorBroker.Tests.Controller.Replication;

namespace ActorBroker.Tests.Controller;

/// <summary>The manager chooses membership changes from the cluster metadata, and the tests apply them to a simulated Raft group of seven
/// nodes.</summary>
public sealed class QuorumManagerTests
{
    private readonly FakeMetadataLeader _leadership = new(nodes: 7);
    private readonly MetadataWorld _world = new(seed: 1, nodes: 7);
    private readonly QuorumManager _voters;

    public QuorumManagerTests()
    {
        _voters = new QuorumManager(_leadership);
        _world.StopFaults();
        _world.Time.RunUntil(5_000);
    }

    private MetadataNode Leader => _world.Leader!;

    private Raft.Membership Group => Leader.Log.Replica.Membership;

    [Fact]
    public void Five_of_seven_nodes_become_voters()
    {
        for (var change = 0; change < 40; change++)
        {
            Assert.InRange(Group.Voters.Length, 1, QuorumManager.VotersMax);
            Advance();
        }

        Assert.Equal((5, 2), (Group.Voters.Length, Group.Learners.Length));
        Assert.Null(_voters.Next(Leader.Log.Replica));
    }

    [Theory]
    [InlineData("aaaaabc", "abc")]
    [InlineData("aaaabbc", "aabbc")]
    [InlineData("aaabcde", "abcde")]
    [InlineData("aaaaaab", "aaaab")]
    public void Voters_are_spread_over_racks(string nodeRacks, string voterRacks)
    {
        RunUntilStable();
        _leadership.Given([.. nodeRacks.Select((rack, index) => FakeMetadataLeader.Registered(index + 1) with { Rack = $"{rack}" })]);
        RunUntilStable();

        Assert.Equal(voterRacks, string.Concat(Group.Voters.Select(voter => nodeRacks[voter.Node - 1]).Order()));
    }

    [Fact]
    public void A_voter_that_is_gone_is_replaced_after_ten_seconds()
    {
        RunUntilStable();
        var lost = Group.Voters.First(voter => voter != Leader.Id);
        _leadership.Given(new NodeStatusChanged(lost.Node, false, false, false));
        Assert.Null(_voters.Next(Leader.Log.Replica));
        _leadership.Now += TimeSpan.FromSeconds(9.9);
        Assert.Null(_voters.Next(Leader.Log.Replica));

        _leadership.Now += TimeSpan.FromSeconds(0.1);
        Assert.Equal(new MembershipChange(ChangeKind.Demote, lost), _voters.Next(Leader.Log.Replica));
        Leader.Change(new MembershipChange(ChangeKind.Demote, lost));
        RunUntilStable();

        Assert.Equal(5, Group.Voters.Length);
        Assert.True(Group.IsLearner(lost));
    }

    [Fact]
    public void Briefly_offline_voter_stays()
    {
        RunUntilStable();
        var lost = Group.Voters.First(voter => voter != Leader.Id);
        for (var time = 0; time < 5; time++)
        {
            _leadership.Given(new NodeStatusChanged(lost.Node, false, false, false));
            Assert.Null(_voters.Next(Leader.Log.Replica));
            _leadership.Now += TimeSpan.FromSeconds(6);
            Assert.Null(_voters.Next(Leader.Log.Replica));
            _leadership.Given(new NodeStatusChanged(lost.Node, true, false, false));
            Assert.Null(_voters.Next(Leader.Log.Replica));
        }
    }

    [Fact]
    public void Leaving_voter_is_replaced()
    {
        RunUntilStable();
        var leaving = Group.Voters.First(voter => voter != Leader.Id);
        _leadership.Given(new NodeStatusChanged(leaving.Node, true, false, true));
        RunUntilStable();

        Assert.True(Group.IsLearner(leaving));
        Assert.Equal(5, Group.Voters.Length);
        Assert.NotEqual(leaving, _voters.Successor(Leader.Log.Replica));
    }

    [Theory]
    [InlineData("1,2", "", "2", "", true)]
    [InlineData("1,2,3", "", "3", "", false)]
    [InlineData("1,2,3", "4", "3", "", true)]
    [InlineData("1,2,3", "", "2", "3", true)]
    [InlineData("1,2,3,4", "", "4", "", true)]
    [InlineData("1,2,3,4,5", "", "5", "", false)]
    [InlineData("1,2,3", "", "1,2,3", "", false)]
    public void Voter_is_removed_only_if_that_helps_the_quorum(string voters, string learners, string leaving, string away, bool isTooMany)
    {
        _leadership.Given(
            [.. Numbers(leaving).Select(node => new NodeStatusChanged(node, true, false, true)),
                .. Numbers(away).Select(node => new NodeStatusChanged(node, false, false, false))]);
        Assert.Equal(
            isTooMany, QuorumManager.ShouldRemoveVoter(
                new Raft.Membership(Numbers(voters).Select(Replica), Numbers(learners).Select(Replica)), _leadership.Committed));

        static IEnumerable<int> Numbers(string list) => list.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(int.Parse);
        static ReplicaId Replica(int node) => new(node);
    }

    [Fact]
    public void Quorum_shrinks_only_after_the_minority_has_had_time_to_stop_too()
    {
        RunUntilStable();
        _leadership.Given(
            [.. Enumerable.Range(1, 7).Except([Leader.Id.Node]).Select(node => new NodeStatusChanged(node, true, false, true))]);
        Assert.Null(_voters.Next(Leader.Log.Replica));

        _leadership.Now += TimeSpan.FromSeconds(2);
        Assert.Equal(ChangeKind.Demote, _voters.Next(Leader.Log.Replica)?.Kind);
    }

    [Fact]
    public void No_voter_is_removed_when_all_nodes_leave()
    {
        RunUntilStable();
        _leadership.Given([.. Enumerable.Range(1, 7).Select(node => new NodeStatusChanged(node, true, false, true))]);

        Assert.Null(_voters.Next(Leader.Log.Replica));
        Assert.Null(_voters.Successor(Leader.Log.Replica));
    }

    [Fact]
    public void Node_with_an_empty_or_missing_directory_loses_its_former_membership()
    {
        RunUntilStable();
        var voter = Group.Voters.First(voter => voter != Leader.Id);
        var learner = Group.Learners[0];
        _leadership.Given(FakeMetadataLeader.Registered(voter.Node) with { Incarnation = 1 }, new NodeRemoved(learner.Node));

        Assert.Equal(new MembershipChange(ChangeKind.Remove, learner), _voters.Next(Leader.Log.Replica));
        Advance();
        Assert.Equal(new MembershipChange(ChangeKind.Remove, voter), _voters.Next(Leader.Log.Replica));
        Advance();
        Assert.Equal(new MembershipChange(ChangeKind.AddLearner, voter with { Incarnation = 1 }), _voters.Next(Leader.Log.Replica));
    }

    private void RunUntilStable()
    {
        for (var idleRounds = 0; idleRounds < 3; idleRounds++)
        {
            idleRounds = Advance() ? 0 : idleRounds;
        }
    }

    /// <summary>Applies the next change, if any, and replicates it to all nodes.</summary>
    private bool Advance()
    {
        var next = _voters.Next(Leader.Log.Replica);
        if (next is { } change)
        {
            Leader.Change(change);
        }

        _world.Time.RunUntil(_world.Time.Now + 1_000);
        return next is not null;
    }
}
