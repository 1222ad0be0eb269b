using ActorBroker.Groups;
using ActorBroker.Groups.Consumers;
using Akka.Actor;

namespace ActorBroker.Tests.Groups.Consumers;

/// <summary>A group is converted to the classic protocol while one member has not yet reached the epoch of another. A cooperative consumer
/// that gets ILLEGAL_GENERATION drops its partitions without committing, so their records would be read again.</summary>
public sealed class GroupConversionTests
{
    private readonly ConsumerGroupDriver _consumers = new();
    private readonly GroupDriver _classic = new();
    private readonly SimulatedConsumer _behind;
    private readonly SimulatedConsumer _ahead;

    public GroupConversionTests()
    {
        _consumers.Topics.Set("t", 6);
        _behind = _consumers.Join(new SimulatedClassicConsumer("behind", Subscription.Create(["t"]), isEager: false));
        _consumers.Heartbeat(_behind);    // the first join only gets a member ID
        _ahead = _consumers.Join(new SimulatedClassicConsumer("ahead", Subscription.Create(["t"]), isEager: false));
        _consumers.Heartbeat(_ahead);
        Assert.InRange(_behind.Epoch, 1, _ahead.Epoch - 1);
        GroupConversion.ToClassic(_consumers.Group, _classic.Group, _classic.Now);
    }

    [Fact]
    public void Each_member_is_told_to_rejoin_and_can_commit_with_its_own_epoch()
    {
        foreach (var member in (SimulatedConsumer[])[_behind, _ahead])
        {
            Assert.Equal(GroupError.RebalanceInProgress, _classic.Group.Heartbeat(HeartbeatOf(member), _classic.Now));
            Assert.Equal(GroupError.None, _classic.Commit(member.Id, member.Epoch));
        }

        Assert.Equal(GroupError.IllegalGeneration, _classic.Commit(_ahead.Id, _behind.Epoch));
    }

    [Fact]
    public void The_old_epoch_is_fenced_after_the_rebalance()
    {
        _classic.Join(_behind.Id);
        _classic.Join(_ahead.Id);

        Assert.Equal(GroupError.IllegalGeneration, _classic.Commit(_behind.Id, _behind.Epoch));
    }

    [Fact]
    public void Members_keep_their_epochs_if_the_group_is_converted_back_before_the_rebalance()
    {
        var group = GroupConversion.ToConsumers(_classic.Group, GroupDriver.Settings, _consumers.Topics.Image, _classic.Now)!;

        ClassicMembers.Heartbeat(group, HeartbeatOf(_behind), ActorRefs.Nobody, _classic.Now);

        Assert.Equal(GroupError.RebalanceInProgress, Assert.IsType<GroupResponded>(Assert.Single(group.Outbox).Reply).Error);
    }

    private static GroupHeartbeat HeartbeatOf(SimulatedConsumer member) => new(default, "g", member.Epoch, member.Id, null);
}
