using ActorBroker.Log;
using ActorBroker.Raft;

namespace ActorBroker.Tests.Replication;

/// <summary>Elections and membership changes take no offsets, on real logs and through the stored and wire formats.</summary>
public sealed class ControlEntryTests : IDisposable
{
    private const int ElectionTicks = 60;
    private readonly LogGroup _group = new(voters: 3) { StoresControlInHardState = true };

    public ControlEntryTests()
    {
        _group.Elect(1);
        Leader.Propose(3);
    }

    private LogReplica Leader => _group.Replicas.Single(replica => replica.Log.IsLeader);

    [Fact]
    public void A_new_leader_commits_its_inherited_records_without_taking_an_offset()
    {
        RestartAll();

        AssertAllHave(0, 3);
        Assert.Equal(3, Assert.Single(Leader.Log.HardState.Controls.Entries).Offset);
        Assert.Equal(3, Leader.Propose(2));
        RestartAll();
        AssertAllHave(0, 5);
    }

    [Fact]
    public void A_log_keeps_the_offsets_that_elections_took_before_the_upgrade()
    {
        _group.StoresControlInHardState = false;
        RestartAll();
        Assert.Equal(4, Leader.Propose(2));

        _group.StoresControlInHardState = true;
        RestartAll();
        AddVoter();

        AssertAllHave(0, 6);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    [InlineData(5)]
    [InlineData(6)]
    public void A_new_replica_gets_the_same_offsets_wherever_the_log_starts(int start)
    {
        RestartAll();
        Leader.Propose(2);
        Leader.Propose(1);
        _group.Tick(5);
        _group.Replicas.ForEach(replica => replica.Log.DeleteBefore(new Offset(start)));

        AddVoter();
        RestartAll();

        Assert.Equal(6, Leader.Propose(1));
        AssertAllHave(start, 7);
        Assert.All(_group.Replicas, replica => Assert.Equal(4, replica.Log.Membership.Voters.Length));
    }

    [Fact]
    public void A_follower_catches_up_with_a_log_that_starts_inside_the_first_batch_of_an_epoch()
    {
        _group.Tick(5);
        _group[3].IsCutOff = true;
        RestartOthers();
        Leader.Propose(2);
        _group.Tick(5);
        _group.Replicas[..2].ForEach(replica => replica.Log.DeleteBefore(new Offset(4)));
        RestartOthers();

        _group[3].IsCutOff = false;
        _group.Tick(ElectionTicks);

        Assert.Equal((0, 5, 5), _group[3].Offsets);

        void RestartOthers()
        {
            _group.Replicas[..2].ForEach(replica => replica.Restart());
            _group.Tick(ElectionTicks);
        }
    }

    [Fact]
    public void A_membership_change_flushes_the_records_before_it()
    {
        _group.Replicas.ForEach(replica => replica.Log.CountsOnlyFlushed = false);
        Leader.Propose(2);

        Leader.Change(ChangeKind.AddLearner, new ReplicaId(4));

        Assert.True(Leader.Log.IsMembershipCommitted);
        Assert.All(_group.Replicas, replica => Assert.Equal(5, replica.Partition.Offsets.Flushed.Value));
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 3)]
    [InlineData(500, 500)]
    public void A_leader_raises_its_epoch_without_a_timeout_or_an_offset(int epochMin, int expected)
    {
        Leader.Log.RaiseEpoch(epochMin);
        _group.Run();

        Assert.Equal(3, _group[1].Propose(1));
        Assert.All(_group.Replicas, replica => Assert.Equal(expected, replica.Partition.LastEpoch.Value));
    }

    public void Dispose() => _group.Dispose();

    private void RestartAll()
    {
        _group.Replicas.ForEach(replica => replica.Restart());
        _group.Tick(ElectionTicks);
    }

    private void AddVoter()
    {
        var added = _group.Add(4, of: 1);
        Leader.Change(ChangeKind.AddLearner, added.Id);
        _group.Tick(5);
        Leader.Change(ChangeKind.Promote, added.Id);
    }

    private void AssertAllHave(long start, long end)
    {
        _group.Tick(5);
        Assert.All(_group.Replicas, replica => Assert.Equal((start, end, end), replica.Offsets));
        Assert.All(_group.Replicas, replica => Assert.Equal(Leader.Bytes, replica.Bytes));
    }
}
