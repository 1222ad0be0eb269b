using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Running;
using ActorBroker.Samples.Connectors;

namespace ActorBroker.Connect.Tests.Running;

[Trait(Tier.Name, Tier.Integration)]
public sealed class StateVersionTests(SharedHarness shared) : IClassFixture<SharedHarness>
{
    private ConnectHarness Harness => shared.Harness;

    [Fact]
    public async Task An_old_entry_is_migrated_once_and_again_after_a_rollback_has_written_it()
    {
        var connector = new ConnectorDescription("migrated", "numbers", ConnectHarness.Settings());
        var count = new StateEntry<long?>("count", StateFormat.Number);
        await Harness.Catalog.PositionsOf(connector).WriteAsync(count.Name, "1", default);

        Assert.Equal(1000, await LoadAsync());
        Assert.Equal(1000, await LoadAsync());
        Assert.Equal(new Dictionary<string, string> { ["count"] = "1000" }, await Harness.Catalog.ReadPositionsAsync(connector, true));

        await Harness.Catalog.PositionsOf(connector).WriteAsync(count.Name, "2", default);
        Assert.Equal(2000, await LoadAsync());

        async Task<long?> LoadAsync()
        {
            using var meter = new ConnectorMeter();
            await using var log = new ConnectorTransactions(
                new(Harness.Client, Harness.Catalog, Harness.Options, meter), connector,
                new(Harness.Context(connector.Name).Settings, connector.Name, isSink: false), _ => { });
            await log.TakeOverAsync((state, old) => state[count] = old[count] * 1000 ?? state[count], default);
            return log.State[count];
        }
    }

    [Fact]
    public async Task A_connector_refuses_the_state_of_a_later_release_and_leaves_it_alone()
    {
        await using var harness = await ConnectHarness.StartAsync(each => each.WithKind("numbers", context => new NumbersSource(context)));
        var connector = new ConnectorDescription("later", "numbers", ConnectHarness.Settings("topic=later", "count=5")) { Lineage = "a" };
        var offsets = harness.Catalog.PositionsOf(connector);
        await offsets.EnsureAsync(default);
        await using var producer = harness.Client.CreateProducer<string, string>();
        await producer.SendAsync(new(offsets.Name, "next", "3") { Headers = [new(StateVersion.HeaderName, [.. "12"u8])] });

        var stored = await harness.Catalog.PutAsync(connector);

        var status = await harness.StatusAsync(stored, each => each.State == ConnectorState.Failing);
        Assert.Contains("have version 12, and this worker reads up to version 1: upgrade", status.Error, StringComparison.Ordinal);
        Assert.Equal("3", (await harness.Catalog.ReadPositionsAsync(stored, true))["next"]);
    }
}
