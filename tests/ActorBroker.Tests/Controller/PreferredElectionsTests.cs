using ActorBroker.Cluster;
using ActorBroker.Controller;
using ActorBroker.Controller.Leaders;
using ActorBroker.Messages;

namespace ActorBroker.Tests.Controller;

public sealed class PreferredElectionsTests
{
    private static readonly TimeSpan Now = TimeSpan.FromHours(1);
    private readonly FakeMetadataLeader _metadata = new();
    private readonly List<(int Node, PreferLeader Request)> _sent = [];

    private readonly List<MovesPlanned> _replies = [];
    private readonly PreferredElections _elections;

    public PreferredElectionsTests() =>
        _elections = new PreferredElections(
            (node, request) => _sent.Add((node.Value, request)), (_, reply) => _replies.Add(Assert.IsType<MovesPlanned>(reply)));

    [Fact]
    public void Preferred_election_requests_a_leadership_transfer_and_waits_for_it()
    {
        var topic = _metadata.GivenReplicatedTopic("orders", 2, 1, 2, 3);
        _metadata.Given(new LeadersElected(3, [new LedTopic(topic, [0], [2])]));
        _elections.Begin(
            new ElectPreferred(new RequestId(1, 0), [new("orders", 0), new("orders", 1)]), new RecordingActorRef(), _metadata.Committed,
            Now);
        Assert.Equal([(3, new PreferLeader(topic, 0, 1))], _sent);
        _elections.OnTick(_metadata.Committed, Now + TimeSpan.FromSeconds(4));
        Assert.Empty(_replies);

        _metadata.Given(new LeadersElected(1, [new LedTopic(topic, [0], [3])]));
        _elections.OnTick(_metadata.Committed, Now + TimeSpan.FromSeconds(4));
        Assert.All(Assert.Single(_replies).Refusals, Assert.Null);
    }

    [Fact]
    public void Preferred_leader_that_did_not_take_over_is_reported()
    {
        var topic = _metadata.GivenReplicatedTopic("orders", 1, 1, 2, 3);
        _metadata.Given(new LeadersElected(3, [new LedTopic(topic, [0], [2])]));
        _elections.Begin(new ElectPreferred(new RequestId(1, 0), [new("orders", 0)]), new RecordingActorRef(), _metadata.Committed, Now);
        _elections.OnTick(_metadata.Committed, Now + TimeSpan.FromSeconds(6));
        Assert.Equal(ControllerError.PreferredLeaderMissing, Assert.Single(_replies).Refusals.Single()!.Error);
    }
}
