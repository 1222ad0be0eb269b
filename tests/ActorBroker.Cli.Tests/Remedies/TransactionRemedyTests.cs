using ActorBroker.Client;

namespace ActorBroker.Cli.Tests.Remedies;

/// <summary>Open transactions that block <c>read_committed</c> consumers.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class TransactionRemedyTests : RemedyFixture
{
    /// <summary>Offset 3 is the aborted record, and 5 its marker.</summary>
    private const string WithoutAborted = $"{Orders}4=d ";

    [Fact]
    [Trait("Remedy", "long-transaction")]
    public async Task A_stuck_producer_is_fenced()
    {
        var clock = new ShiftedClock();
        Adjust = (_, options) => options with { Clock = clock };
        await StartAsync();
        await using var producer = await BlockOrdersAsync();
        clock.Skip(TimeSpan.FromMinutes(6));

        await User.FollowAsync("long-transaction", "stuck", "transactions abort stuck");

        await ExpectRecoveredAsync(WithoutAborted);
    }

    [Fact]
    [Trait("Remedy", "hanging-transaction")]
    public async Task A_transaction_that_its_coordinator_has_forgotten_is_aborted()
    {
        await StartAsync();
        await BlockOrdersAsync();

        // The node stops first, so that the producer cannot end its transaction.
        await Cluster.StopAsync();
        await StopApplicationAsync();
        Directory.Delete(Path.Combine(Cluster.Node.DataFolder, "partitions", "__transaction_state-0"), recursive: true);
        await Cluster.StartAsync();
        await User.FollowAsync("records-lost", "__transaction_state", "topics elect");

        // A single replica starts passivated, and reports its open transaction only once a client has activated it.
        await ExpectBlockedAsync();
        await User.FollowAsync("hanging-transaction", "orders", "transactions hanging orders --abort");

        await ExpectRecoveredAsync(WithoutAborted);
    }

    private async Task<Producer<string, string>> BlockOrdersAsync()
    {
        var producer = Client.CreateProducer<string, string>(
            new() { TransactionalId = "stuck", TransactionTimeout = TimeSpan.FromMinutes(15) });
        await producer.BeginTransactionAsync();
        await producer.SendAsync(new("orders", null, "never committed"));
        await Cluster.WriteAsync("d");
        await ExpectBlockedAsync();
        return producer;
    }

    private async Task ExpectBlockedAsync()
    {
        var run = await Cluster.RunAsync("consume orders", "--format", "%o=%v ");
        Assert.Equal((1, Orders), (run.ExitCode, run.Output));
        Assert.Contains("hides orders-0 from offset 3", run.Error, StringComparison.Ordinal);
    }
}
