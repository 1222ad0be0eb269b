using ActorBroker.Messages;
using ActorBroker.Tests.Sessions;
using ActorBroker.Transactions;

namespace ActorBroker.Tests.Coordination;

/// <summary>A transaction's timeout counts elapsed time, whatever happens to the coordinator's time of day.</summary>
public sealed class TransactionTimeoutTests : SessionKit
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    [Theory]
    [InlineData(0)]
    [InlineData(30)]
    [InlineData(-30)]
    public void A_clock_step_neither_aborts_a_transaction_early_nor_keeps_it_open(int stepMinutes)
    {
        using var coordinator = WithOpenTransaction(stepMinutes: 0);

        coordinator.StepClock(TimeSpan.FromMinutes(stepMinutes));

        AssertAbortsAfter(coordinator, Timeout);
    }

    [Fact]
    public void The_next_coordinator_allows_only_the_rest_of_the_timeout()
    {
        using var first = WithOpenTransaction(stepMinutes: 0);
        Clock.Advance(TimeSpan.FromSeconds(6));

        using var next = CoordinatorHarness.ForTransactions(Sys, first.Log.Copy());

        AssertAbortsAfter(next, TimeSpan.FromSeconds(4));
    }

    [Fact]
    public void A_start_time_in_the_future_does_not_extend_the_timeout()
    {
        using var first = WithOpenTransaction(stepMinutes: 30);

        using var next = CoordinatorHarness.ForTransactions(Sys, first.Log.Copy());

        AssertAbortsAfter(next, Timeout);
    }

    private static TransactionStatus StatusAt(CoordinatorHarness coordinator)
    {
        coordinator.Log.ServeAll();
        return coordinator.Ask<TransactionDescribed>(new DescribeTransaction(default, "id")).Status;
    }

    private CoordinatorHarness WithOpenTransaction(int stepMinutes)
    {
        var coordinator = CoordinatorHarness.ForTransactions(Sys, new ModelLog());
        coordinator.StepClock(TimeSpan.FromMinutes(stepMinutes));

        var producer = coordinator.Ask<ProducerBegun>(new BeginProducer(default, "id", Timeout, -1, -1, FreshProducerId: 7));
        coordinator.Ask<TransactionResponded>(
            new AddToTransaction(default, "id", producer.ProducerId, producer.ProducerEpoch, [new TopicPartition("t", 0)]));
        return coordinator;
    }

    private void AssertAbortsAfter(CoordinatorHarness coordinator, TimeSpan time)
    {
        Assert.Equal(TransactionStatus.Ongoing, StatusAt(coordinator));
        Clock.Advance(time - TimeSpan.FromSeconds(1));
        Assert.Equal(TransactionStatus.Ongoing, StatusAt(coordinator));
        Clock.Advance(TimeSpan.FromSeconds(2));
        Assert.Equal(TransactionStatus.PrepareAbort, StatusAt(coordinator));
    }
}
