using Microsoft.Extensions.Time.Testing;

namespace ActorBroker.Node.Tests;

/// <summary>What the node program does when its node has ended. A <see cref="NodeStartException"/> makes it exit with 1.</summary>
public sealed class NodeRestartTests
{
    private const string Failure = "actor /user/broker/partitions failed: a bug";
    private readonly FakeTimeProvider _clock = new();
    private readonly FailureBudget _failures;

    public NodeRestartTests() => _failures = new FailureBudget(_clock);

    [Fact]
    public void A_failed_node_restarts_three_times_in_ten_minutes_and_then_exits()
    {
        for (var round = 0; round < 2; round++)
        {
            _clock.Advance(TimeSpan.FromMinutes(11));
            Assert.All(Enumerable.Range(0, 3), _ => Assert.Contains(Failure, AfterFailure(), StringComparison.Ordinal));
        }

        Assert.Contains(Failure, Assert.Throws<NodeStartException>(AfterFailure).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void An_isolated_node_always_restarts() => Assert.All(
        Enumerable.Range(0, 10), _ => Assert.NotNull(NodeHost.WhyRestart(null, wasExpelled: true, isStopRequested: false, _failures)));

    [Fact]
    public void Only_a_requested_stop_without_a_failure_is_a_success()
    {
        Assert.Null(NodeHost.WhyRestart(null, wasExpelled: false, isStopRequested: true, _failures));
        Assert.Throws<NodeStartException>(() => NodeHost.WhyRestart(Failure, wasExpelled: false, isStopRequested: true, _failures));
        Assert.Throws<NodeStartException>(() => NodeHost.WhyRestart(null, wasExpelled: false, isStopRequested: false, _failures));
    }

    private string? AfterFailure() => NodeHost.WhyRestart(Failure, wasExpelled: true, isStopRequested: false, _failures);
}
