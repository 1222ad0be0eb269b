using ActorBroker.Client.Wire;

namespace ActorBroker.Client.Tests.Wire;

public sealed class RetryingCallTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromDays(1);

    [Theory]
    [InlineData(true, false, "100 200 400")]
    [InlineData(true, true, "100 200 400 400 400")]
    [InlineData(false, false, "100 200 400 400 400")]
    public async Task Pauses_double_and_a_call_gives_up_at_the_first_contact_timeout_only_if_no_broker_has_ever_responded(
        bool areAllUnreachable, bool hasResponded, string pausesMs)
    {
        var (clock, firstContact) = (new SkippingClock(), new FirstContact(TimeSpan.FromMilliseconds(1100)));
        var factory = new ConnectionFactory(SocketNetwork.Instance, clock, "test", ClientSecurity.None, Deadline);
        using var router = new BrokerRouter(factory, new ContactList([]), firstContact);
        if (hasResponded) firstContact.MarkEstablished();
        var failure = areAllUnreachable ? new BrokerUnavailableException("down") : new BrokerException(SessionError.None, true, "busy");

        var thrown = await Xunit.Record.ExceptionAsync(() => new Call(clock, router).RunAsync(
            _ => clock.PausesMs.Count < 5 ? throw failure : Task.FromResult(0), Deadline, default));

        Assert.Equal(pausesMs, string.Join(' ', clock.PausesMs));
        Assert.Same(areAllUnreachable && !hasResponded ? failure : null, thrown);
    }

    /// <summary>Each pause ends at once, and moves the time on.</summary>
    private sealed class SkippingClock : TimeProvider
    {
        public List<long> PausesMs { get; } = [];

        public override long TimestampFrequency => 1000;

        public override long GetTimestamp() => PausesMs.Sum();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            if (dueTime != Deadline) PausesMs.Add((long)dueTime.TotalMilliseconds);
            return base.CreateTimer(callback, state, dueTime == Deadline ? dueTime : TimeSpan.Zero, period);
        }
    }

    private sealed class Call(TimeProvider clock, BrokerRouter router)
        : RetryingCall(clock, new(TimeSpan.FromMilliseconds(100), TimeSpan.FromMilliseconds(400)), router)
    {
        protected override bool ShouldRetry(BrokerException error) => true;

        protected override void OnRetriableError(BrokerException error)
        {
        }

        protected override ClientClosedException ClosedError() => new("closed");

        protected override BrokerException DeadlineError(TimeSpan timeout) => new BrokerTimeoutException("late");

        protected override BrokerException? Translate(Exception error) => null;
    }
}
