using ActorBroker.Membership;
using ActorBroker.Tests.Controller;
using Akka.Actor;

namespace ActorBroker.Tests.Membership;

public sealed class NodeAdmissionTests
{
    private readonly ClusterPeers _peers = new(Address.Parse(FakeMetadataLeader.AddressOf(2)));
    private readonly NodeAdmission _admission;
    private readonly SortedList<int, ClusterMember> _members = [];
    private TimeSpan _now = TimeSpan.FromHours(1);

    public NodeAdmissionTests() => _admission = new NodeAdmission(_peers, () => _now);

    [Fact]
    public void Lone_node_that_is_not_a_member_does_not_bootstrap()
    {
        Assert.False(_admission.MayBootstrap);
        Join(2, joined: 1);
        Assert.True(_admission.MayBootstrap);
    }

    [Fact]
    public void Only_the_oldest_node_bootstraps_and_only_if_no_other_knows_a_cluster()
    {
        Join(2, joined: 1);
        Join(1, joined: 2);
        Join(3, joined: 3);
        Assert.False(_admission.MayBootstrap);
        _admission.Responded(AddressOf(1), hasMetadata: false);
        Assert.False(_admission.MayBootstrap);
        _admission.Responded(AddressOf(3), hasMetadata: true);
        Assert.False(_admission.MayBootstrap);
        _admission.Responded(AddressOf(3), hasMetadata: false);
        Assert.True(_admission.MayBootstrap);
    }

    [Fact]
    public void Node_does_not_bootstrap_while_a_running_seed_has_not_joined()
    {
        Join(2, joined: 1);
        _peers.UpdateMembers(new MembershipView([.. _members.Values], AwaitsSeeds: true));

        Assert.False(_admission.MayBootstrap);
    }

    [Fact]
    public void Response_does_not_count_for_another_node_at_the_same_address()
    {
        Join(2, joined: 1);
        Join(1, joined: 2);
        _admission.Responded(AddressOf(1), hasMetadata: false);

        _peers.UpdateMembers(new MembershipView([_members.Values[0], FakeMetadataLeader.MemberAt(3, FakeMetadataLeader.AddressOf(1))]));

        Assert.False(_admission.MayBootstrap);
    }

    [Fact]
    public void Younger_node_does_not_bootstrap()
    {
        Join(1, joined: 1);
        Join(2, joined: 2);
        _admission.Responded(AddressOf(1), hasMetadata: false);

        Assert.False(_admission.MayBootstrap);
    }

    [Fact]
    public void Accepted_node_serves_once_all_peers_respond_or_time_out()
    {
        Join(2, joined: 1);
        Join(1, joined: 2);
        Assert.True(_admission.IsDue());
        Assert.False(_admission.IsDue());
        _admission.Accepted(AddressOf(2), 17);
        Assert.False(_admission.MayServe);

        _now += TimeSpan.FromSeconds(2);
        Assert.True(_admission.IsDue());
        Assert.False(_admission.MayServe);
        _now += TimeSpan.FromSeconds(2);
        Assert.True(_admission.MayServe);
        Assert.Equal(17, _admission.Version);
    }

    [Fact]
    public void Unaccepted_node_never_serves()
    {
        Join(2, joined: 1);
        _ = _admission.IsDue();
        _now += TimeSpan.FromHours(1);

        Assert.False(_admission.MayServe);
    }

    [Fact]
    public void Waiting_member_logs_twice_a_minute()
    {
        Assert.Empty(RemindersWithin(seconds: 100));    // a node that waits for seeds logs that instead
        Join(2, joined: 1);
        Assert.Equal([30, 60, 90], RemindersWithin(seconds: 100));
        _admission.Accepted(AddressOf(1), 17);
        Assert.Equal([20, 50, 80], RemindersWithin(seconds: 100));    // it has yet to catch up
    }

    [Fact]
    public void Only_a_lasting_denial_of_membership_confirms_a_split()
    {
        Join(2, joined: 1);
        Join(1, joined: 2);
        Assert.DoesNotContain(true, Enumerable.Range(0, 100).Select(_ => _admission.ConfirmsSplit(AddressOf(1), isDenied: true)));
        Assert.DoesNotContain(true, Enumerable.Range(1, 100).Select(round => Round(isDenied: round % 10 != 0)));
        Assert.Contains(true, Enumerable.Range(0, 15).Select(_ => Round(isDenied: true)));

        bool Round(bool isDenied)
        {
            _now += TimeSpan.FromSeconds(1);
            return _admission.IsDue() && _admission.ConfirmsSplit(AddressOf(1), isDenied);
        }
    }

    private List<int> RemindersWithin(int seconds)
    {
        List<int> reminders = [];
        for (var second = 0; second < seconds; second++, _now += TimeSpan.FromSeconds(1))
        {
            _ = _admission.IsDue();
            if (_admission.IsReminderDue()) reminders.Add(second);
        }

        return reminders;
    }

    private void Join(int node, int joined)
    {
        _members.Add(joined, FakeMetadataLeader.MemberAt(node, FakeMetadataLeader.AddressOf(node)));
        _peers.UpdateMembers(new MembershipView([.. _members.Values]));
    }

    private static Address AddressOf(int node) => Address.Parse(FakeMetadataLeader.AddressOf(node));
}
