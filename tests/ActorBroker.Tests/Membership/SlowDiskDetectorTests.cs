using ActorBroker.Membership.SlowDisks;

namespace ActorBroker.Tests.Membership;

/// <summary>Three detectors that exchange their reports as the nodes' actors do.</summary>
public sealed class SlowDiskDetectorTests
{
    private readonly SlowDiskDetector[] _nodes = [new(0), new(1), new(2)];
    private TimeSpan _now;

    private int[] Slow => [.. Enumerable.Range(0, 3).Where(node => _nodes[node].Problem is not null)];

    [Fact]
    public void Disk_that_stays_far_slower_is_named_and_its_peers_know()
    {
        Run(10, 1, 1, 1);
        Assert.DoesNotContain(_nodes, node => node.NeedsReports);

        Run(5, 400, 1, 2);

        Assert.Equal([0], Slow);
        Assert.Equal("the disk of node 0 is slow: its writes have taken 400 ms, and those of the other nodes 1 ms", _nodes[0].Problem);
        Assert.Equal([0], _nodes[2].PeerRanks.Keys);
    }

    [Fact]
    public void Stall_of_three_seconds_changes_nothing()
    {
        for (var round = 0; round < 5; round++)
        {
            Assert.Empty(Run(10, 1, 1, 1));
            Assert.Empty(Run(3, 900, 1, 1));
        }
    }

    [Theory]
    [InlineData(99, 1, 1)]
    [InlineData(400, 400, 400)]
    [InlineData(400, 100, 2000)]
    public void Disk_is_not_slow_below_the_threshold_or_among_slow_disks(int own, int second, int third)
    {
        Run(10, 1, 1, 1);

        Assert.DoesNotContain(0, Run(120, own, second, third));
        Assert.DoesNotContain(0, Run(120, 1, 1, 1));
    }

    [Fact]
    public void Disks_that_slow_down_and_recover_a_second_apart_cause_no_transfer()
    {
        Run(10, 1, 1, 1);

        Assert.Empty(Run(1, 400, 1, 1));
        Assert.Empty(Run(60, 400, 400, 400));
        Assert.Empty(Run(1, 400, 1, 1));
        Assert.Empty(Run(60, 1, 1, 1));
    }

    [Fact]
    public void Flushes_are_not_compared_with_the_writes_of_nodes_that_do_not_flush()
    {
        for (var second = 0; second < 20; second++)
        {
            _nodes[0].OnReport(_now, new DiskSpeedReport(1, WriteMs: 1, FlushMs: null, IsSlow: false, IsRequest: false));
            _nodes[0].OnSecond(_now += TimeSpan.FromSeconds(1), TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(300));
        }

        Assert.Empty(Slow);
        _nodes[0].OnReport(_now, new DiskSpeedReport(1, WriteMs: 1, FlushMs: 8, IsSlow: false, IsRequest: false));
        _nodes[0].OnSecond(_now, null, null);
        Assert.Contains("its flushes have taken 300 ms", _nodes[0].Problem, StringComparison.Ordinal);
    }

    [Fact]
    public void Recovery_takes_twice_as_long_each_time_the_disk_is_slow_again()
    {
        List<int> seconds = [];
        for (var round = 0; round < 3; round++)
        {
            Run(10, 400, 1, 1);
            var count = 0;
            for (; Slow.Length > 0 && count < 1000; count++)
            {
                Run(1, 1, 1, 1);
            }

            seconds.Add(count);
        }

        Assert.Equal([16, 31, 61], seconds);
        Run(6, 1, 1, 1);
        Assert.Empty(_nodes[1].PeerRanks);
    }

    /// <returns>The nodes that were slow at any time.</returns>
    private HashSet<int> Run(int seconds, params int[] writeMs)
    {
        HashSet<int> slow = [];
        for (var second = 0; second < seconds; second++)
        {
            _now += TimeSpan.FromSeconds(1);
            foreach (var (index, node) in _nodes.Index())
            {
                node.OnSecond(_now, TimeSpan.FromMilliseconds(writeMs[index]), flush: null);
                foreach (var peer in _nodes.Where(peer => peer != node && node.NeedsReports))
                {
                    peer.OnReport(_now, node.Report(isRequest: true));
                    node.OnReport(_now, peer.Report(isRequest: false));
                }
            }

            slow.UnionWith(Slow);
        }

        return slow;
    }
}
