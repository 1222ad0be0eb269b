using ActorBroker.Connect.Scan;

namespace ActorBroker.Connect.Tests.Scan;

public sealed class CursorWindowTests
{
    private readonly SteppedClock _clock = new();
    private readonly CursorWindow _window;

    public CursorWindowTests()
    {
        _window = new(ScanValues.TypeOf(typeof(long))!, TimeSpan.FromSeconds(10), _clock);
        _window.Observe("9");
    }

    [Fact]
    public void The_bound_stays_an_overlap_behind()
    {
        Assert.Equal("> 9", Poll(afterSeconds: 4, last: "10"));
        Assert.Equal("> 9", Poll(afterSeconds: 4, last: "11"));
        Assert.Equal("> 9", Poll(afterSeconds: 4, last: "11"));
        Assert.Equal("> 10", Poll(afterSeconds: 4, last: "11"));
        Assert.Equal("> 11", Poll(afterSeconds: 4, last: "11"));
    }

    [Fact]
    public void An_interval_above_the_overlap_still_reads_each_stretch_twice()
    {
        Assert.Equal("> 9", Poll(afterSeconds: 60, last: "20"));
        Assert.Equal("> 20", Poll(afterSeconds: 60, last: "30"));
    }

    [Fact]
    public void A_restore_moves_the_bound_back_and_a_higher_value_does_not_move_it()
    {
        _window.Observe("100");
        Assert.Equal("9", _window.Bound);

        _window.Observe("3");
        Assert.Equal((false, true, true), (_window.Misses("4"), _window.Misses("3"), _window.Misses(null)));
    }

    /// <returns>The condition of the next poll.</returns>
    private string Poll(int afterSeconds, string last)
    {
        _clock.Seconds += afterSeconds;
        _window.Advance(last, _clock.GetTimestamp());
        return $"> {_window.Bound}";
    }

    private sealed class SteppedClock : TimeProvider
    {
        public long Seconds { get; set; }

        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => Seconds;
    }
}
