using ActorBroker.Limits;
using Microsoft.Extensions.Time.Testing;

namespace ActorBroker.Tests.Limits;

public sealed class LogGateTests
{
    [Fact]
    public void One_line_passes_per_period_and_the_next_reports_the_suppressed_count()
    {
        var clock = new FakeTimeProvider();
        var gate = new LogRateLimiter(clock, TimeSpan.FromSeconds(5));

        Assert.True(gate.TryPass(out var held));
        Assert.Equal(0, held);
        Assert.False(gate.TryPass(out _));
        Assert.False(gate.TryPass(out _));
        clock.Advance(TimeSpan.FromSeconds(5));
        Assert.True(gate.TryPass(out held));
        Assert.Equal(2, held);
        Assert.Equal(" (and 2 more since the last such line)", LogRateLimiter.More(held));
    }

    [Fact]
    public void Repeated_line_passes_once_per_period_and_leaves_room_for_others()
    {
        var clock = new FakeTimeProvider();
        var gate = new LogRateLimiter(clock, TimeSpan.FromSeconds(5), linesMax: 2);

        Assert.True(gate.TryPass(out _, subject: "a"));
        Assert.False(gate.TryPass(out _, subject: "a"));
        Assert.True(gate.TryPass(out var held, subject: "b"));
        Assert.Equal(1, held);
        Assert.False(gate.TryPass(out _, subject: "c"));
        clock.Advance(TimeSpan.FromSeconds(5));
        Assert.True(gate.TryPass(out held, subject: "a"));
        Assert.Equal(1, held);
    }

    [Fact]
    public void Noisy_client_leaves_room_for_others()
    {
        var clock = new FakeTimeProvider();
        var gate = new LogRateLimiter(clock, TimeSpan.FromSeconds(5), linesMax: 4, sourceLinesMax: 2);

        Assert.Equal([true, true, false], [.. Enumerable.Range(0, 3).Select(n => gate.TryPass(out _, "loud", subject: n))]);
        Assert.True(gate.TryPass(out var held, "other", subject: "another"));
        Assert.Equal(1, held);
        Assert.True(gate.TryPass(out _, subject: "about no client"));
        Assert.False(gate.TryPass(out _, "third"));
        clock.Advance(TimeSpan.FromSeconds(5));
        Assert.True(gate.TryPass(out held, "loud", subject: 0));
        Assert.Equal(1, held);
    }

    [Fact]
    public void Clients_of_one_address_leave_room_for_each_other()
    {
        var gate = new LogRateLimiter(new FakeTimeProvider(), TimeSpan.FromSeconds(5), linesMax: 10, sourceLinesMax: 3, clientLinesMax: 2);

        Assert.Equal([true, true, false], [.. Enumerable.Range(0, 3).Select(_ => gate.TryPass(out var _, "here", "loud"))]);
        Assert.True(gate.TryPass(out _, "here", "other"));
        Assert.False(gate.TryPass(out _, "here", "made up"));
        Assert.True(gate.TryPass(out _, "there", "loud"));
    }
}
