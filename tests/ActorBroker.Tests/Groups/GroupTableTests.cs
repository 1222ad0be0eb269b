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
    public void Offsets_of_a_memberless_group_expire_by_commit_time_and_the_group_with_the_last_one()
    {
        Set("half", 0, committedAt: 10);
        Set("half", 1, committedAt: 90);
        Set("gone", 0, committedAt: 10);
        Set("young", 0, committedAt: 90);
        Assert.Empty(Expired(day: 109));
        Assert.Equal([("half", 1, false), ("gone", 1, true)], Expired(day: 110));
    }

    [Fact]
    public void Offsets_of_a_topology_last_as_long_as_its_topics()
    {
        Set("shop", 0, committedAt: 10);

        Assert.Empty(_store.Expired(Image.With(Topic("shop-topology")).With(Topic("shop-members")), 410 * Day));
        Assert.Equal([("shop", 1, true)], Expired(day: 410));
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
    public void Offsets_expire_from_when_the_last_member_left()
    {
        Restore("left", emptySince: 50);
        Set("left", 0, committedAt: 10);
        Assert.Empty(Expired(day: 149));
        Assert.Equal([("left", 1, true)], Expired(day: 150));

        Set("left", 0, committedAt: 60);
        Assert.Empty(Expired(day: 159));
    }

    [Fact]
    public void Offsets_of_unsubscribed_topics_expire_by_commit_time()
    {
        Restore("living", emptySince: null, Member(GroupStaticMemberTests.Subscription(1, Read.Name)));
        Set("living", 0, committedAt: 0);
        Set("living", 0, committedAt: 10, Unread);
        Assert.Empty(Expired(day: 109));
        Assert.Equal([("living", 1, false)], Expired(day: 110));
    }

    [Fact]
    public void Nothing_expires_while_subscriptions_are_unknown()
    {
        Restore("connect", emptySince: null, Member([1, 2, 3]));
        Set("connect", 0, committedAt: 0, Unread);
        Assert.Empty(Expired(day: 1000));
    }

    [Fact]
    public void Offset_expires_at_the_time_that_its_client_set()
    {
        Set("short", 0, committedAt: 10, expiresAt: 12);
        Set("long", 0, committedAt: 10, expiresAt: 500);
        Assert.Empty(Expired(day: 11));
        Assert.Equal([("short", 1, true)], Expired(day: 499));
    }

    [Fact]
    public void Offsets_of_a_deleted_topic_expire_immediately()
    {
        Set("g", 0, committedAt: 10, Topic("gone"));
        Set("g", 1, committedAt: 10, Topic(Read.Name));
        Set("g", 2, committedAt: 10);
        Assert.Equal([("g", 2, false)], Expired(day: 10));
    }

    [Fact]
    public void Offsets_without_a_topic_id_get_the_id_of_the_current_topic()
    {
        Set("g", 0, committedAt: 10, Read with { Id = Guid.Empty });
        Set("g", 0, committedAt: 10, Topic("gone") with { Id = Guid.Empty });
        Assert.True(_store.BackfillTopicIds(Image));
        Assert.False(_store.BackfillTopicIds(Image));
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
    public void Group_without_members_and_offsets_expires()
    {
        _store.Group("never committed");
        Assert.Equal([("never committed", 0, true)], Expired(day: 50));
    }

    [Fact]
    public void Group_with_a_pending_member_keeps_everything()
    {
        _store.Group("coming").Join(Member([]) with { MemberId = "", MustKnowMemberId = true }, ActorRefs.Nobody, 0);
        Set("coming", 0, committedAt: 10);
        Assert.Empty(Expired(day: 500));
    }

    [Fact]
    public void Offsets_of_a_new_protocol_group_expire_by_the_same_rules()
    {
        var group = _store.Consumers.Group("next");
        group.Restore(topics: [new AssignableTopic(Read.Name, Read.Id, 1)]);
        group.RestoreProfile(
            "m", new MemberProfile(null, null, "c", "h", Subscription.Create([Read.Name]), TimeSpan.FromSeconds(60), null));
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
        default, "g", "m", null, "client", "/host", "consumer", [new GroupProtocol("range", metadata)], TimeSpan.FromSeconds(10),
        TimeSpan.FromSeconds(60), false);

    private void Restore(string group, long? emptySince, params JoinGroup[] members) =>
        _store.Group(group).Restore(
            1, "consumer", members.Length > 0 ? "range" : null, null, members.Select(member => (member, Array.Empty<byte>())),
            emptySince * Day);

    private void Set(string group, int partition, long committedAt, TopicImage? topic = null, long expiresAt = -1) => _store.Set(
        group,
        new TopicPartition((topic ?? Read).Name, partition),
        new CommittedOffset(
            new Offset(1), LeaderEpoch.None, "", committedAt * Day, expiresAt < 0 ? -1 : expiresAt * Day, (topic ?? Read).Id));

    private (string Group, int Positions, bool AlsoGroup)[] Expired(long day) =>
        [.. _store.Expired(Image, day * Day).Select(expired => (expired.Group, expired.Positions.Length, expired.AlsoGroup))];
}
