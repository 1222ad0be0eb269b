using ActorBroker.Replication;
using Microsoft.Extensions.Time.Testing;

namespace ActorBroker.Tests.Replication;

public sealed class PeerQueueTests
{
    private const int MiB = 1 << 20;
    private readonly FakeTimeProvider _clock = new();
    private readonly List<int> _dropped = [];
    private readonly PeerQueue<int> _queue;

    public PeerQueueTests() => _queue = new PeerQueue<int>(_clock, _dropped.Add);

    [Fact]
    public void Item_beyond_the_limit_is_dropped_immediately()
    {
        _queue.Add(1, 40 * MiB);
        _queue.Add(2, 30 * MiB);
        _queue.Add(3, 20 * MiB);

        Assert.Equal([2], _dropped);
        Assert.Equal([1, 3], TakeAll());
    }

    [Fact]
    public void Single_item_may_exceed_the_limit()
    {
        _queue.Add(1, 100 * MiB);

        Assert.Empty(_dropped);
        Assert.Equal([1], TakeAll());
    }

    [Fact]
    public void Expired_item_is_dropped()
    {
        _queue.Add(1, 10);
        _clock.Advance(TimeSpan.FromSeconds(3));
        _queue.Add(2, 10);
        _clock.Advance(TimeSpan.FromSeconds(3));

        Assert.Equal([2], TakeAll());
        Assert.Equal([1], _dropped);
    }

    private List<int> TakeAll()
    {
        var taken = new List<int>();
        _queue.DropOld(_clock.GetTimestamp());
        while (_queue.TryTake(long.MaxValue, out var item, out _))
        {
            taken.Add(item);
        }

        return taken;
    }
}
