using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Groups;
using ActorBroker.Groups.Consumers;
using ActorBroker.Log;
using ActorBroker.Messages;
using Akka.Actor;

namespace ActorBroker.Tests.Groups;

/// <summary>Offset and group expiry, with an offset retention of 100 days.</summary>
public sealed class GroupTableTests
{
    private const long Day = 24 * 60 * 60 * 1000;
    private static readonly TopicImage Read = Topic("read");
    private static readonly TopicImage Unread = Topic("unread");
    private static readonly ClusterImage Image = ClusterImage.Empty.With(Read).With(Unread);
    private readonly GroupTable _store = new(GroupDriver.Settings with { OffsetsRetention = TimeSpan.FromDays(100) });

    [Fact]
    public void Positions_of_a_group_that_never_had_members_expire_by_their_commit_and_the_group_with_its_last_one()
    {
        Set("half", 0, committedAt: 10);
        Set("half", 1, committedAt: 90);
        Set("gone", 0, committedAt: 10);
        Set("young", 0, committedAt: 90);
        Assert.Empty(Expired(day: 109));
        Assert.Equal([("half", 1, false), ("gone", 1, true)], Expired(day: 110));
    }

    [Fact]
    public void A_later_commit_outlasts_the_transaction_of_an_earlier_one()
    {
        var partition = new TopicPartition("t", 0);
        _store.Set("g", partition, new CommittedOffset(new Offset(5), LeaderEpoch.None, "", 0), transaction: 7);
        _store.Set("g", partition, new CommittedOffset(new Offset(3), LeaderEpoch.None, "", 0));
        _store.EndTransaction(7, isCommitted: true);
        Assert.Equal(new Offset(3), _store.OffsetsOf("g")[partition].Offset);
    }

    [Fact]
    public void Positions_of_a_group_expire_by_when_its_last_member_left()
    {
        Restore("left", emptySince: 50);
        Set("left", 0, committedAt: 10);
        Assert.Empty(Expired(day: 149));
        Assert.Equal([("left", 1, true)], Expired(day: 150));

        Set("left", 0, committedAt: 60);
        Assert.Empty(Expired(day: 159));
    }

    [Fact]
    public void Positions_that_a_living_consumer_does_not_read_any_more_expire_by_their_commit()
    {
        Restore("living", emptySince: null, Member(GroupStaticMemberTests.Subscription(1, Read.Name)));
        Set("living", 0, committedAt: 0);
        Set("living", 0, committedAt: 10, Unread);
        Assert.Empty(Expired(day: 109));
        Assert.Equal([("living", 1, false)], Expired(day: 110));
    }

    [Fact]
    public void Nothing_expires_while_it_is_not_known_what_members_read()
    {
        Restore("connect", emptySince: null, Member([1, 2, 3]));
        Set("connect", 0, committedAt: 0, Unread);
        Assert.Empty(Expired(day: 1000));
    }

    [Fact]
    public void A_position_expires_when_its_client_said()
    {
        Set("short", 0, committedAt: 10, expiresAt: 12);
        Set("long", 0, committedAt: 10, expiresAt: 500);
        Assert.Empty(Expired(day: 11));
        Assert.Equal([("short", 1, true)], Expired(day: 499));
    }

    [Fact]
    public void Positions_in_a_topic_that_is_gone_expire_at_once()
    {
        Set("g", 0, committedAt: 10, Topic("gone"));
        Set("g", 1, committedAt: 10, Topic(Read.Name));
        Set("g", 2, committedAt: 10);
        Assert.Equal([("g", 2, false)], Expired(day: 10));
    }

    [Fact]
    public void Positions_without_a_topics_id_get_that_of_the_topic_that_is_there()
    {
        Set("g", 0, committedAt: 10, Read with { Id = Guid.Empty });
        Set("g", 0, committedAt: 10, Topic("gone") with { Id = Guid.Empty });
        Assert.True(_store.Adopt(Image));
        Assert.False(_store.Adopt(Image));
        Assert.Equal(Read.Id, _store.OffsetsOf("g")[new TopicPartition(Read.Name, 0)].TopicId);
        Assert.Equal([("g", 1, false)], Expired(day: 10));
    }

    [Fact]
    public void Nothing_of_a_group_expires_while_it_commits()
    {
        Set("g", 0, committedAt: 10);
        _store.BeginCommit("g");
        _store.BeginCommit("g");
        _store.EndCommit("g");
        Assert.Empty(Expired(day: 500));
        _store.EndCommit("g");
        Assert.Single(Expired(day: 500));
    }

    [Fact]
    public void A_group_without_members_and_positions_expires()
    {
        _store.Group("never committed");
        Assert.Equal([("never committed", 0, true)], Expired(day: 50));
    }

    [Fact]
    public void A_group_with_one_on_its_way_keeps_all()
    {
        _store.Group("coming").Join(Member([]) with { MemberId = "", MustKnowMemberId = true }, ActorRefs.Nobody, 0);
        Set("coming", 0, committedAt: 10);
        Assert.Empty(Expired(day: 500));
    }

    [Fact]
    public void Positions_of_a_group_of_the_new_protocol_expire_by_the_same_rules()
    {
        var group = _store.Consumers.Group("next");
        group.Restore(topics: [new TopicShape(Read.Name, Read.Id, 1)]);
        group.RestoreProfile("m", new MemberProfile(null, null, "c", "h", Subscription.To([Read.Name]), TimeSpan.FromSeconds(60), null));
        Set("next", 0, committedAt: 0);
        Set("next", 0, committedAt: 10, Unread);
        Assert.Empty(Expired(day: 109));
        Assert.Equal([("next", 1, false)], Expired(day: 110));

        group.Forget("m");
        group.EmptySince = 50 * Day;
        Assert.Empty(Expired(day: 149));
        Assert.Equal([("next", 2, true)], Expired(day: 150));
    }

    private static TopicImage Topic(string name) => new(Guid.NewGuid(), name, false, [], ImmutableDictionary<string, string>.Empty);

    private static JoinGroup Member(byte[] metadata) => new(
        default, "g", "m", null, "client", "/host", "consumer", [new GroupProtocol("range", metadata)], TimeSpan.FromSeconds(10), TimeSpan.FromSeconds(60), false);

    private void Restore(string group, long? emptySince, params JoinGroup[] members) =>
        _store.Group(group).Restore(1, "consumer", members.Length > 0 ? "range" : null, null, members.Select(member => (member, Array.Empty<byte>())), emptySince * Day);

    private void Set(string group, int partition, long committedAt, TopicImage? topic = null, long expiresAt = -1) => _store.Set(
        group,
        new TopicPartition((topic ?? Read).Name, partition),
        new CommittedOffset(new Offset(1), LeaderEpoch.None, "", committedAt * Day, expiresAt < 0 ? -1 : expiresAt * Day, (topic ?? Read).Id));

    private (string Group, int Positions, bool AlsoGroup)[] Expired(long day) =>
        [.. _store.Expired(Image, day * Day).Select(expired => (expired.Group, expired.Positions.Length, expired.AlsoGroup))];
}
