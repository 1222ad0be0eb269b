namespace ActorBroker.Raft.Tests;

public sealed class RaftOptionsTests
{
    [Fact]
    public void Defaults_are_valid() => new RaftOptions().Verify();

    public static IEnumerable<object[]> InvalidOptions => new TheoryData<RaftOptions, string>
    {
        { new RaftOptions { HeartbeatTicks = 0 }, "heartbeats" },
        { new RaftOptions { HeartbeatTicks = 5 }, "loss of a heartbeat" },
        { new RaftOptions { ElectionTicksMax = 10 }, "must exceed the minimum" },
        { new RaftOptions { QuiesceAfterTicks = -1 }, "idle time" },
        { new RaftOptions { LeaseMarginTicks = 10 }, "margin" },
        { new RaftOptions { AppendsInFlightMax = 0 }, "limits" },
        { new RaftOptions { CatchUpRecordsMax = -1 }, "learner" },
    };

    [Theory]
    [MemberData(nameof(InvalidOptions))]
    internal void Invalid_options_are_rejected_with_the_rule(RaftOptions options, string rule) =>
        Assert.Contains(rule, Assert.Throws<ArgumentException>(options.Verify).Message, StringComparison.Ordinal);
}
