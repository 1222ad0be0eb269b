using ActorBroker.Log;
using ActorBroker.Streams.Tasks;

namespace ActorBroker.Streams.Tests.Tasks;

public sealed class SenderTimesTests
{
    private static readonly Sender Quick = new(0, 0);
    private static readonly Sender Slow = new(0, 1);
    private readonly SenderTimes _times = new();

    [Fact]
    public void Time_stands_still_until_it_is_known_who_is_behind()
    {
        _times.Heard(Quick, 100);
        Assert.Equal(long.MinValue, _times.LimitMs);

        Know(isSlowBehind: false, end: 0, next: 0);
        Know(isSlowBehind: false, end: 0, next: 0);
        Assert.Equal(900, _times.LimitMs);
    }

    [Fact]
    public void Time_does_not_pass_a_sender_that_has_died_before_that_is_found_out()
    {
        Know(isSlowBehind: false, end: 0, next: 0, newestMs: 1000);
        _times.Heard(Slow, 1100);
        _times.Heard(Quick, 3000);
        Know(isSlowBehind: false, end: 9, next: 9, newestMs: 3000);
        Assert.Equal(1100, _times.LimitMs);

        Know(isSlowBehind: true, end: 9, next: 9, newestMs: 4000);
        Assert.Equal(1100, _times.LimitMs);
    }

    [Fact]
    public void Time_waits_for_who_is_behind_and_until_all_that_he_has_sent_is_read()
    {
        Know(isSlowBehind: true, end: 5, next: 5);
        _times.Heard(Quick, 900);
        Assert.Equal(long.MinValue, _times.LimitMs);
        _times.Heard(Slow, 300);
        Assert.Equal(300, _times.LimitMs);
        _times.Heard(Slow, 200);
        Assert.Equal(300, _times.LimitMs);

        Know(isSlowBehind: false, end: 50, next: 10);
        Assert.Equal(300, _times.LimitMs);
        _times.Heard(Slow, 400);
        Assert.Equal(400, _times.LimitMs);
        Know(isSlowBehind: false, end: 70, next: 49);
        Assert.Equal(400, _times.LimitMs);
        Know(isSlowBehind: false, end: 90, next: 50);
        Assert.Equal(900, _times.LimitMs);

        Know(isSlowBehind: true, end: 95, next: 95);
        Assert.Equal(400, _times.LimitMs);
        _times.Forget();
        Assert.Equal(long.MinValue, _times.LimitMs);
    }

    private void Know(bool isSlowBehind, long end, long next, long newestMs = 900) => _times.Know([(Quick, false), (Slow, isSlowBehind)], new Offset(end), new Offset(next), newestMs);
}
