using ActorBroker.Client;
using ActorBroker.WebConsole.Metrics;

namespace ActorBroker.WebConsole.Tests.Api;

public sealed class UnknownValueTests
{
    private static readonly CommittedOffsetMetrics[] Committed = [new("billing", new("orders", 0), 10)];

    [Fact]
    public void Lag_is_stale_without_a_leader_or_coordinator_and_unknown_without_an_earlier_value()
    {
        var healthy = GroupLags.Of(Committed, _ => 35, null, _ => true);

        Assert.Equal((25, false), Only(healthy));
        Assert.Equal((25, true), Only(GroupLags.Of(Committed, _ => null, healthy, _ => true)));
        Assert.Equal((25, true), Only(GroupLags.Of([], _ => 35, healthy, _ => true)));
        Assert.Equal((null, true), Only(GroupLags.Of(Committed, _ => null, null, _ => true)));
        Assert.Equal((25, true), Only(GroupLags.Of(Committed, _ => null, null, _ => true, lastEndOf: _ => 35)));
        Assert.Empty(GroupLags.Of([], _ => 35, healthy, mayStillExist: _ => false));

        static (long?, bool) Only(ILookup<string, PartitionLag> lags) => lags["billing"].Select(each => (each.Lag, each.IsStale)).Single();
    }

    [Fact]
    public void Chart_has_gaps_where_a_value_was_unknown()
    {
        var (history, time) = (new History<string>(seriesMax: 2), DateTimeOffset.UnixEpoch);
        history.Add(time, [("old", 1)]);
        history.Add(time, [("old", double.NaN), ("new", 7)], isNew: key => key == "new");
        history.Add(time, [], isPartial: true);
        history.Add(time, [("old", 2), ("new", 8), ("over the limit", 9)]);

        Assert.Equal([1, null, null, 2], history.Now().SumOrUnknown("old"));
        Assert.Equal([null, 7, null, 8], history.Now().SumOrUnknown("new"));
        Assert.Equal([null, null, null, 10], history.Now().SumOrUnknown("old", "new"));
        Assert.Equal([0, 0, null, null], history.Now().SumOrUnknown("over the limit"));
    }
}
