using ActorBroker.Connect.Running;

namespace ActorBroker.Connect.Tests.Running;

public sealed class LossAlarmTests
{
    [Theory]
    [InlineData("a; c: `actorbroker x`; b: `actorbroker y`", "a: `actorbroker x`", "b: `actorbroker y`", "c: `actorbroker x`")]
    [InlineData("a; b. To start over, reset. Also x. Also y", "a. To start over, reset. Also x", "b. To start over, reset. Also y")]
    [InlineData("a. Do x; b", "a. Do x", "b", "b")]
    public void Losses_with_one_remedy_are_followed_by_it_once(string alarm, params string[] losses)
    {
        var offsets = losses.Index().ToDictionary(each => KnownLosses.All[new($"{each.Index}", "t")].Name, each => each.Item);

        Assert.Equal($"{alarm}. {KnownLosses.AcceptAdvice("cdc", ["t"])}", KnownLosses.AlarmOf("cdc", new(offsets)));
    }

    [Fact]
    public void The_command_that_accepts_a_loss_names_one_table()
    {
        Dictionary<string, string> offsets = new() { ["alarm a my t"] = "x", ["alarm b u"] = "y" };

        Assert.Equal(
            "x; y. To keep a copy as it is, run `actorbroker connect accept cdc 'my t'`, or the same for u",
            KnownLosses.AlarmOf("cdc", new(offsets)));
    }
}
