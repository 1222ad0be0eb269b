namespace ActorBroker.Tests.Scheduling;

public sealed class ExponentialBackoffTests
{
    [Theory]
    [InlineData(0, 1, 2)]
    [InlineData(4, 16, 30)]
    [InlineData(64, 30, 30)]
    [InlineData(int.MaxValue, 30, 30)]
    public void The_delay_doubles_up_to_its_limit_without_overflow(int doublings, double seconds, double nextSeconds)
    {
        var backoff = new ExponentialBackoff(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(30));

        var delay = backoff.Doubled(doublings);

        Assert.Equal((seconds, nextSeconds), (delay.TotalSeconds, backoff.After(delay).TotalSeconds));
        Assert.Equal(backoff.Min, backoff.After(TimeSpan.Zero));
    }
}
