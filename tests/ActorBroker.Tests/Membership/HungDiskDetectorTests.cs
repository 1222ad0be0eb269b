using ActorBroker.Membership.SlowDisks;

namespace ActorBroker.Tests.Membership;

public sealed class HungDiskDetectorTests
{
    private readonly HungDiskDetector _detector = new();

    [Theory]
    [InlineData(3, 2, true)]
    [InlineData(5, 3, true)]
    [InlineData(3, 1, false)]
    [InlineData(4, 2, false)]
    [InlineData(2, 1, false)]
    [InlineData(1, 0, false)]
    public void A_hang_is_always_reported_but_the_node_withdraws_only_for_a_working_majority(int nodes, int peers, bool withdraws)
    {
        Assert.Equal(1, Enumerable.Range(0, 30).Count(_ => _detector.OnTick(nodes, peers)));
        Assert.Equal((true, withdraws), (_detector.IsHung, _detector.IsWithdrawn));

        _detector.OnResponse();
        Assert.Equal((false, false, false), (_detector.IsHung, _detector.IsWithdrawn, _detector.IsResponsive));
    }

    [Fact]
    public void A_disk_that_recovers_from_short_stalls_withdraws_once_and_gets_more_time_for_ten_minutes()
    {
        Assert.False(Withdraws(stallSeconds: 3));
        Assert.True(Withdraws(stallSeconds: 4));
        Assert.False(Withdraws(stallSeconds: 14));
        Assert.True(Withdraws(stallSeconds: 15));

        Assert.DoesNotContain(Enumerable.Range(0, 600), _ => Withdraws(stallSeconds: 0));
        Assert.True(_detector.IsResponsive);
        Assert.True(Withdraws(stallSeconds: 4));
    }

    private bool Withdraws(int stallSeconds)
    {
        for (var second = 0; second <= stallSeconds; second++)
        {
            _detector.OnTick(nodes: 3, responsivePeers: 2);
        }

        var isWithdrawn = _detector.IsWithdrawn;
        _detector.OnResponse();
        return isWithdrawn;
    }
}
