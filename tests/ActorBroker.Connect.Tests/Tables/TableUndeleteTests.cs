using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Log;
using ActorBroker.Objects;
using ActorBroker.Tables;

namespace ActorBroker.Connect.Tests.Tables;

/// <summary>The table of a topic that is in the trash.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class TableUndeleteTests : IAsyncLifetime, IDisposable
{
    private readonly MemoryObjectStore _store = new();
    private ConnectHarness _harness = null!;
    private ConnectorDescription _table = null!;

    /// <summary>The table has two rows whose records the topic no longer has.</summary>
    public async Task InitializeAsync()
    {
        _harness = await ConnectHarness.StartAsync(
            options => TableConnector.AddTo(options, new(_store)), new() { Set = ["broker.cluster.trash-retention=1h"] });
        var topic = await _harness.CreateTableTopicAsync("orders", 1);
        await _harness.ProduceAsync("orders", (null, """{"n":0}"""), (null, """{"n":1}"""));
        await TableConnector.EnsureAsync(_harness.Catalog, [(topic.Name, topic.Id)], default);
        await _harness.AwaitEntryAsync("orders", "offsets", "2");
        await _harness.Client.Admin.DeleteRecordsAsync(new("orders", 0), new Offset(2));
        _table = await _harness.TableOfAsync("orders");
        await _harness.Client.Admin.DeleteTopicAsync("orders");
    }

    public async Task DisposeAsync() => await _harness.DisposeAsync();

    public void Dispose() => _store.Dispose();

    [Fact]
    public async Task It_waits_without_an_alarm_and_continues_with_its_history()
    {
        Assert.Null((await _harness.StatusAsync(_table, status => status.State == ConnectorState.Paused)).Lag?.Alarm);

        await TrashAsync("restore");
        await _harness.ProduceAsync("orders", (null, """{"n":2}"""));

        var entries = await _harness.AwaitEntryAsync("orders", "offsets", "3");
        Assert.Equal(["0", "1", "2"], await new TableDriver(_store) { Url = entries["metadata"] }.RowsAsync());
        await _harness.StatusAsync(_table, status => status is { State: ConnectorState.Running, Lag.Alarm: null });
    }

    [Fact]
    public async Task After_the_purge_an_alarm_names_the_command_that_drops_it()
    {
        await TrashAsync("purge");

        await _harness.StatusAsync(
            _table, status => status.Lag?.Alarm == $"topic orders was deleted: `actorbroker connect delete {_table.Name}` drops its table");
    }

    private async Task TrashAsync(string verb) =>
        (await CliRun.OfAsync("trash", verb, "orders", "--bootstrap", _harness.Node.Bootstrap)).Ok();
}
