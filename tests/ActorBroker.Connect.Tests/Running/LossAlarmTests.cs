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
        var offsets = losses.Index().ToDictionary(each => KnownLosses.NameOf("test", $"{each.Index}"), each => each.Item);

        Assert.Equal($"{alarm}. {KnownLosses.AcceptAdvice("cdc")}", KnownLosses.AlarmOf("cdc", offsets));
    }
}
