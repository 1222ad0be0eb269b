using ActorBroker.Log;
using ActorBroker.Partitions;
using ActorBroker.Partitions.Passivation;

namespace ActorBroker.Tests.Partitions;

/// <summary>An activation would create the partition's files.</summary>
public sealed class UnusedLogTests
{
    private readonly PassivatedLog _log = PassivatedLog.New(new LeaderEpoch(1));

    [Theory]
    [InlineData(OffsetQuestion.AtTimestamp)]
    [InlineData(OffsetQuestion.MaxTimestamp)]
    public void A_search_by_time_finds_nothing_without_activation(OffsetQuestion question) =>
        Assert.Equal(Offset.None, Assert.IsType<OffsetFound>(_log.Answer(new FindOffset(default, question, 0, LeaderEpoch.None))).Offset);

    [Fact]
    public void Producers_are_listed_without_activation() =>
        Assert.Empty(Assert.IsType<ProducersListed>(_log.Answer(new ListProducers(default))).Producers);
}
