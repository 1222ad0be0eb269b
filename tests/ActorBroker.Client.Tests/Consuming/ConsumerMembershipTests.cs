using System.Collections.Immutable;
using ActorBroker.Client.Consuming;
using ActorBroker.Client.Wire;
using ActorBroker.Messages;

namespace ActorBroker.Client.Tests.Consuming;

public sealed class ConsumerMembershipTests
{
    private static readonly Guid Topic = Guid.NewGuid();
    private readonly ConsumerMembership _member = new(GroupMembershipTests.Settings(), ["t"], "m");

    [Fact]
    public void A_member_says_all_each_time_and_reads_what_it_is_given()
    {
        var join = _member.Heartbeat();
        Assert.Equal(("g", "m", 0, 60_000, "t", 0), (join.GroupId, join.MemberId, join.Epoch, join.RebalanceTimeoutMs, Assert.Single(join.Topics), join.Owned.Length));
        Assert.Equal("t-0 t-1", Names(Assert.IsType<GroupEffect.Assign>(Answer(3, 0, 1)).Partitions));
        var next = _member.Heartbeat();
        Assert.Equal((3, "0 1"), (next.Epoch, string.Join(' ', next.Owned.Select(owned => owned.Partition).Order())));
        Assert.IsType<GroupEffect.Nothing>(Answer(3, 0, 1));
        Assert.IsType<GroupEffect.Nothing>(_member.OnAnswered(Answered(4), null));
        Assert.Equal(4, _member.Epoch);
    }

    [Fact]
    public void Only_what_others_are_to_have_is_given_up_and_the_group_hears_when_it_is()
    {
        Answer(3, 0, 1, 2);
        Assert.Equal("t-1", Names(Assert.IsType<GroupEffect.Revoke>(Answer(3, 0, 2)).Only!.Value));
        Assert.Equal(3, _member.Heartbeat().Owned.Length);
        Assert.IsType<GroupEffect.Nothing>(Answer(3, 0, 2));
        _member.OnRevoked();
        Assert.Equal("0 2", string.Join(' ', _member.Heartbeat().Owned.Select(owned => owned.Partition).Order()));
        Assert.Equal("t-7", Names(Assert.IsType<GroupEffect.Assign>(Answer(4, 0, 2, 7)).Partitions));
    }

    [Fact]
    public void A_topic_that_was_created_anew_is_another_one()
    {
        Answer(3, 0);
        var again = ImmutableHashSet.Create(new GivenPartition(Guid.NewGuid(), new TopicPartition("t", 0)));
        Assert.IsType<GroupEffect.Revoke>(_member.OnAnswered(Answered(4), again));
        _member.OnRevoked();
        Assert.Equal("t-0", Names(Assert.IsType<GroupEffect.Assign>(_member.OnAnswered(Answered(4), again)).Partitions));
    }

    [Theory]
    [InlineData(SessionError.UnknownMember)]
    [InlineData(SessionError.IllegalGeneration)]
    [InlineData(SessionError.UnsupportedVersion)]    // an older node coordinates the group now
    public void A_member_that_the_group_has_given_up_loses_its_partitions_and_joins_again(SessionError error)
    {
        Answer(3, 0);
        Answer(4);    // a revocation is in progress when the error arrives
        Assert.Equal(new GroupEffect.Revoke(AreLost: true), _member.OnAnswered(Answered(0, error), null));
        Assert.IsType<GroupEffect.Nothing>(Answer(5, 0));
        Assert.IsType<GroupEffect.Nothing>(_member.OnSessionLost());
        _member.OnRevoked();
        Assert.Equal((0, 0), (_member.Heartbeat().Epoch, _member.Heartbeat().Owned.Length));
        Assert.IsType<GroupEffect.Assign>(Answer(6, 0));
    }

    [Theory]
    [InlineData(SessionError.UnsupportedVersion)]
    [InlineData(SessionError.GroupNotFound)]
    public void Where_the_new_protocol_is_not_served_the_classic_one_is_spoken(SessionError error)
    {
        Assert.IsType<GroupEffect.BecomeClassic>(_member.OnAnswered(Answered(0, error), null));
        Assert.Equal(ConsumerMemberState.Out, _member.State);
    }

    [Fact]
    public void What_will_not_pass_ends_the_membership_and_what_may_does_not()
    {
        Assert.IsType<GroupEffect.Nothing>(_member.OnAnswered(Answered(0, SessionError.CoordinatorLoading), null));
        Assert.Equal(SessionError.GroupFull, Assert.IsType<GroupEffect.Fail>(_member.OnAnswered(Answered(0, SessionError.GroupFull), null)).Error.Error);
        Assert.IsType<GroupEffect.Nothing>(Answer(3, 0));
    }

    [Fact]
    public void A_dynamic_member_leaves_and_a_static_one_for_a_while()
    {
        Assert.Equal(-1, _member.Leave().Epoch);
        Assert.Equal(-2, new ConsumerMembership(GroupMembershipTests.Settings() with { InstanceId = "i" }, ["t"], "m").Leave().Epoch);
    }

    private GroupEffect Answer(int epoch, params int[] partitions) =>
        _member.OnAnswered(Answered(epoch), [.. partitions.Select(partition => new GivenPartition(Topic, new TopicPartition("t", partition)))]);

    private static ConsumerHeartbeatAnswered Answered(int epoch, SessionError error = SessionError.None) => new(error, "", epoch, TimeSpan.FromSeconds(1), null);

    private static string Names(ImmutableArray<TopicPartition> partitions) => string.Join(' ', partitions.Order(Comparer<TopicPartition>.Create((one, other) => one.Partition - other.Partition)));
}
