using ActorBroker.Controller;
using ActorBroker.Controller.Commands;
using ActorBroker.Messages;

namespace ActorBroker.Tests.Controller;

public sealed class CommandRouterTests
{
    private static readonly TimeSpan Start = TimeSpan.FromHours(1);
    private readonly List<IReply> _delivered = [];
    private readonly RecordingActorRef _leader = new();
    private readonly RecordingActorRef _client = new();
    private readonly CommandRouter _router;
    private Akka.Actor.IActorRef? _link;

    public CommandRouterTests()
    {
        _link = _leader;
        _router = new CommandRouter(Guid.Empty, Akka.Actor.ActorRefs.Nobody, () => _link, (client, reply) =>
        {
            Assert.Same(_client, client);
            _delivered.Add(reply);
        });
        _router.OnImagePublished(5);
    }

    [Fact]
    public void Reply_waits_until_the_image_reflects_the_change()
    {
        var call = Send(1).CorrelationId;
        _router.Responded(new CommandResponded(call, 10, Gone(1)));
        _router.OnImagePublished(9);
        Assert.Empty(_delivered);

        _router.OnImagePublished(10);

        Assert.Equal([Gone(1)], _delivered);
        _router.OnImagePublished(11);
        Assert.Single(_delivered);
    }

    [Fact]
    public void Reply_that_the_image_reflects_is_delivered_immediately_and_once()
    {
        var (first, second) = (Send(1).CorrelationId, Send(2).CorrelationId);

        _router.Responded(new CommandResponded(second, 5, Gone(2)));
        _router.Responded(new CommandResponded(second, 5, Gone(2)));
        _router.Responded(new CommandResponded(first, 6, Gone(1)));
        _router.OnImagePublished(6);

        Assert.Equal([Gone(2), Gone(1)], _delivered);
    }

    [Fact]
    public void Pending_commands_get_a_response_when_the_controller_stops()
    {
        var done = Send(1).CorrelationId;
        Send(2);
        _router.Responded(new CommandResponded(done, 10, Gone(1)));

        _router.Abandon();

        Assert.Equal(Gone(1), _delivered[0]);
        Assert.Equal(ControllerError.NotAvailable, Assert.IsType<ControllerRefused>(_delivered[1]).Error);
        Assert.Equal(2, _delivered.Count);
    }

    [Fact]
    public void Commands_to_a_lost_leader_fail_and_late_responses_are_ignored()
    {
        var (open, responded) = (Send(1).CorrelationId, Send(2).CorrelationId);
        _router.Responded(new CommandResponded(responded, 9, Gone(2)));

        ChangeLeader(null);

        Assert.Equal(ControllerError.NotAvailable, Assert.IsType<ControllerRefused>(Assert.Single(_delivered)).Error);
        _router.Responded(new CommandResponded(open, 5, Gone(1)));
        _router.OnImagePublished(9);
        Assert.Equal([Gone(2)], _delivered.Skip(1));    // this command succeeded, and its client gets the response
    }

    [Fact]
    public void Commands_wait_for_a_leader_in_order_until_a_timeout()
    {
        ChangeLeader(null);
        _router.Send(Command(1), _client, Start);
        _router.Send(Command(2), _client, Start + TimeSpan.FromSeconds(4));
        _router.OnTick(Start + TimeSpan.FromSeconds(6));
        Assert.Equal(new RequestId(1, 0), Assert.Single(_delivered).Id);

        _router.Send(Command(3), _client, Start + TimeSpan.FromSeconds(6));
        ChangeLeader(_leader);

        Assert.Equal([2, 3], _leader.Take().Cast<ForwardedCommand>().Select(sent => sent.Command.Id.Call));
        Assert.Single(_delivered);
    }

    [Fact]
    public void Command_with_a_timeout_is_retried_at_the_next_leader_until_the_timeout()
    {
        var first = Send(1, TimeSpan.FromSeconds(60));
        _router.Responded(
            new CommandResponded(first.CorrelationId, 0, new ControllerRefused(default, ControllerError.NotAvailable, "Busy.")));
        ChangeLeader(null);
        _router.OnImagePublished(8);
        _router.OnTick(Start + TimeSpan.FromSeconds(59));
        ChangeLeader(_leader);

        Assert.Equal(first with { RetrySince = 5 }, _leader.One<ForwardedCommand>());
        Assert.Empty(_delivered);
        _router.OnTick(Start + TimeSpan.FromSeconds(61));
        var refused = Assert.IsType<ControllerRefused>(Assert.Single(_delivered));
        Assert.Equal((ControllerError.TimedOut, "Busy. An earlier attempt may still take effect."), (refused.Error, refused.Message));
    }

    [Fact]
    public void Command_is_resent_until_a_response_or_a_timeout()
    {
        var sent = Send(1);

        _router.OnTick(Start + TimeSpan.FromSeconds(0.9));
        Assert.Empty(_leader.Take());
        _router.OnTick(Start + TimeSpan.FromSeconds(1.1));
        _router.OnTick(Start + TimeSpan.FromSeconds(2));
        Assert.Equal([sent], _leader.Take());
        _router.OnTick(Start + TimeSpan.FromSeconds(30));
        Assert.Empty(_leader.Take());

        _router.Responded(new CommandResponded(sent.CorrelationId, 5, Gone(1)));
        Assert.Equal([Gone(1)], _delivered);
    }

    [Fact]
    public void Restarted_node_uses_different_command_ids()
    {
        new CommandRouter(Guid.NewGuid(), _client, () => _link, (_, _) => { }).Send(Command(1), _client, Start);

        Assert.NotEqual(_leader.One<ForwardedCommand>().CorrelationId, Send(1).CorrelationId);
    }

    [Fact]
    public void At_most_ten_thousand_commands_are_pending()
    {
        for (var call = 0; call <= 10_000; call++)
        {
            _router.Send(Command(call), _client, Start);
        }

        Assert.Equal(10_000, Assert.IsType<ControllerRefused>(Assert.Single(_delivered)).Id.Call);
    }

    private void ChangeLeader(Akka.Actor.IActorRef? link)
    {
        _link = link;
        _router.LeaderChanged(Start);
    }

    private ForwardedCommand Send(int call, TimeSpan? timeout = null)
    {
        _router.Send(Command(call), _client, Start, timeout);
        return _leader.One<ForwardedCommand>();
    }

    private static DescribeQuorum Command(int call) => new(new RequestId(call, 0));

    private static TopicGone Gone(int call) => new(new RequestId(call, 0), "orders", Guid.Empty);
}
