using ActorBroker.Cluster;
using ActorBroker.Controller;
using ActorBroker.Controller.Leaders;
using ActorBroker.Messages;

namespace ActorBroker.Tests.Controller;

public sealed class PreferredElectionsTests
{
    private static readonly TimeSpan Now = TimeSpan.FromHours(1);
    private readonly FakeMetadataLeader _metadata = new();
    private readonly List<(int Node, PreferLeader Wish)> _told = [];
    private readonly List<MovesPlanned> _replies = [];
    private readonly PreferredElections _elections;

    public PreferredElectionsTests() =>
        _elections = new PreferredElections((node, wish) => _told.Add((node.Value, wish)), (_, reply) => _replies.Add(Assert.IsType<MovesPlanned>(reply)));

    [Fact]
    public void Who_leads_is_asked_to_let_the_preferred_leader_lead_and_the_answer_waits_for_that()
    {
        var topic = _metadata.HaveReplicated("orders", 2, 1, 2, 3);
        _metadata.Have(new LeadersElected(3, [new LedTopic(topic, [0], [2])]));
        _elections.Begin(new ElectPreferred(new RequestId(1, 0), [new("orders", 0), new("orders", 1)]), new Letterbox(), _metadata.Committed, Now);
        Assert.Equal([(3, new PreferLeader(topic, 0, 1))], _told);
        _elections.OnTick(_metadata.Committed, Now + TimeSpan.FromSeconds(4));
        Assert.Empty(_replies);

        _metadata.Have(new LeadersElected(1, [new LedTopic(topic, [0], [3])]));
        _elections.OnTick(_metadata.Committed, Now + TimeSpan.FromSeconds(4));
        Assert.All(Assert.Single(_replies).Refusals, Assert.Null);
    }

    [Fact]
    public void It_is_said_who_has_not_taken_what_it_should()
    {
        var topic = _metadata.HaveReplicated("orders", 1, 1, 2, 3);
        _metadata.Have(new LeadersElected(3, [new LedTopic(topic, [0], [2])]));
        _elections.Begin(new ElectPreferred(new RequestId(1, 0), [new("orders", 0)]), new Letterbox(), _metadata.Committed, Now);
        _elections.OnTick(_metadata.Committed, Now + TimeSpan.FromSeconds(6));
        Assert.Equal(ControllerError.PreferredLeaderMissing, Assert.Single(_replies).Refusals.Single()!.Error);
    }
}
