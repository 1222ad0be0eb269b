using ActorBroker.Log;
using ActorBroker.Partitions;
using ActorBroker.Partitions.Passivation;

namespace ActorBroker.Tests.Partitions;

/// <summary>A passivated partition that has never been written to answers these requests without being activated, because activation would
/// create its files.</summary>
public sealed class UnusedLogTests
{
    private readonly PassivatedLog _log = PassivatedLog.New(new LeaderEpoch(1));

    [Theory]
    [InlineData(OffsetQuery.AtTimestamp)]
    [InlineData(OffsetQuery.MaxTimestamp)]
    internal void A_search_by_time_finds_nothing_without_activation(OffsetQuery request) =>
        Assert.Equal(Offset.None, Assert.IsType<OffsetFound>(_log.Respond(new FindOffset(default, request, 0, LeaderEpoch.None))).Offset);

    [Fact]
    public void Producers_are_listed_without_activation() =>
        Assert.Empty(Assert.IsType<ProducersListed>(_log.Respond(new ListProducers(default))).Producers);
}
