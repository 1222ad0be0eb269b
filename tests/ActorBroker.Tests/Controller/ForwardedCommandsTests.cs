using ActorBroker.Controller;
using ActorBroker.Controller.Commands;
using Akka.Actor;

namespace ActorBroker.Tests.Controller;

public sealed class ForwardedCommandsTests
{
    private static readonly CommandSender Sender = new(ActorRefs.Nobody, 7);
    private readonly ForwardedCommands _forwarded = new();

    [Fact]
    public void A_command_is_carried_out_once_and_answered_as_often_as_it_comes()
    {
        var answer = new CommandAnswered(7, 3, new TopicGone(default, "orders", Guid.Empty));

        Assert.True(_forwarded.TryBegin(Sender, out _));
        Assert.False(_forwarded.TryBegin(Sender, out var none));
        _forwarded.Answered(Sender, answer, TimeSpan.Zero);
        _forwarded.Expire(TimeSpan.FromSeconds(20));
        Assert.False(_forwarded.TryBegin(Sender, out var known));

        Assert.Equal((null, answer), (none, known));
        Assert.True(_forwarded.TryBegin(Sender with { Call = 8 }, out _));
    }

    [Fact]
    public void Answers_expire_and_pending_commands_do_not()
    {
        _forwarded.TryBegin(Sender, out _);
        _forwarded.Expire(TimeSpan.FromSeconds(60));
        Assert.False(_forwarded.TryBegin(Sender, out _));

        _forwarded.Answered(Sender, new CommandAnswered(7, 3, new QuotaChanged(default)), TimeSpan.FromSeconds(60));
        _forwarded.Expire(TimeSpan.FromSeconds(91));

        Assert.True(_forwarded.TryBegin(Sender, out _));
    }
}
