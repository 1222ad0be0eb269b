using System.Text;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Log;
using ActorBroker.Objects;
using ActorBroker.Tables;

namespace ActorBroker.Connect.Tests.Tables;

public sealed class TableConnectorTests
{
    [Fact]
    public async Task Table_ingests_history_reports_gaps_and_is_dropped_with_its_connector()
    {
        var store = new MemoryObjectStore();
        await using var bed = await ConnectHarness.StartAsync(options => TableConnector.AddTo(options, new(store)));
        var topic = await bed.CreateTableTopicAsync("orders", 1);
        await bed.ProduceAsync("orders", (null, """{"n":0}"""), (null, """{"n":"many"}"""));
        await TableConnector.EnsureAsync(bed.Catalog, [(topic.Name, topic.Id)], default);
        await bed.AwaitEntryAsync("orders", "offsets", "2");

        var paused = await bed.PauseAsync(await bed.TableOfAsync("orders"));
        await bed.ProduceAsync("orders", (null, """{"n":2}"""), (null, """{"n":3}"""));
        await bed.StatusAsync(paused, status => status.Lag?.Amount == 2);
        await bed.Client.Admin.DeleteRecordsAsync(new("orders", 0), new Offset(3));
        await bed.Catalog.PutAsync(paused with { Goal = ConnectorGoal.Run });

        var entries = await bed.AwaitEntryAsync("orders", "offsets", "4");
        Assert.Equal(["0", "3"], await new TableDriver(store) { Url = entries["metadata"] }.RowsAsync());
        Assert.Collection(
            (await bed.ReadAsync($"{paused.Name}-dead-letters", 2))
                .Select(deadLetter => string.Concat(deadLetter.Headers.Select(header => Encoding.UTF8.GetString(header.Value ?? [])))),
            headers => Assert.Contains("field n: 'many'", headers, StringComparison.Ordinal),
            headers => Assert.Contains("offsets 2 to 2 were deleted", headers, StringComparison.Ordinal));

        await bed.Catalog.PutAsync(paused with { Goal = ConnectorGoal.Delete });
        await Eventually.TrueAsync(() => store.Objects.Count == 0, ConnectHarness.TimeLimit);
    }

    [Fact]
    public async Task Status_is_disabled_while_the_table_is()
    {
        await using var bed = await ConnectHarness.StartAsync(options => TableConnector.AddTo(options, new(new MemoryObjectStore())));
        var topic = await bed.CreateTableTopicAsync("orders", 1);
        await TableConnector.EnsureAsync(bed.Catalog, [(topic.Name, topic.Id)], default);
        var writer = await bed.TableOfAsync("orders");

        foreach (var (isEnabled, state, shown) in ((bool, ConnectorState, string)[])
            [(false, ConnectorState.Paused, "disabled"), (true, ConnectorState.Running, "running")])
        {
            await bed.Client.Admin.AlterConfigsAsync("orders", ConnectHarness.Settings($"table.enable={isEnabled}"));
            await bed.StatusAsync(writer, status => status.State == state);

            var run = await CliRun.OfAsync("connect", "status", "--json", "-b", bed.Node.Bootstrap);
            Assert.Equal(shown, run.Ok().Json[0].GetProperty("state").GetString());
        }
    }

    [Fact]
    public async Task A_column_cannot_be_declared_twice()
    {
        await using var bed = await ConnectHarness.StartAsync();

        var refused = await Assert.ThrowsAnyAsync<BrokerException>(() => bed.CreateTableTopicAsync("a", 1, "table.columns=n:int; n:long"));

        Assert.Equal(SessionError.InvalidConfig, refused.Error);
        await bed.CreateTableTopicAsync("b", 1, "table.columns=n:int;N:long");    // JSON has both, as different fields
    }
}
