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
    private const string Bytes = """{"schema":{"type":"struct","fields":[{"field":"x","type":"bytes"}]},"payload":{"x":"YQ=="}}""";

    [Fact]
    public async Task Table_ingests_history_reports_gaps_and_is_dropped_with_its_connector()
    {
        var store = new MemoryObjectStore();
        await using var harness = await ConnectHarness.StartAsync(options => TableConnector.AddTo(options, new(store)));
        var topic = await harness.CreateTableTopicAsync("orders", 1);
        await harness.ProduceAsync("orders", (null, """{"n":0}"""), (null, "many"));
        await TableConnector.EnsureAsync(harness.Catalog, [(topic.Name, topic.Id)], default);
        await harness.AwaitEntryAsync("orders", "offsets", "2");

        var paused = await harness.PauseAsync(await harness.TableOfAsync("orders"));
        await harness.ProduceAsync("orders", (null, """{"n":2}"""), (null, """{"n":3}"""));
        await harness.StatusAsync(paused, status => status.Lag?.Amount == 2);
        await harness.Client.Admin.DeleteRecordsAsync(new("orders", 0), new Offset(3));
        await harness.Catalog.PutAsync(paused with { Goal = ConnectorGoal.Run });

        var entries = await harness.AwaitEntryAsync("orders", "offsets", "4");
        Assert.Equal(["0|", "|many", "3|"], await new TableDriver(store) { Url = entries["metadata"] }.RowsAsync());
        var headers = Assert.Single(await harness.ReadAsync($"{paused.Name}-dead-letters", 1)).Headers;
        Assert.Contains(
            "offsets 2 to 2 were deleted", string.Concat(headers.Select(header => Encoding.UTF8.GetString(header.Value ?? []))),
            StringComparison.Ordinal);

        await harness.Catalog.PutAsync(paused with { Goal = ConnectorGoal.Delete });
        await Eventually.TrueAsync(() => store.Objects.Count == 0, ConnectHarness.TimeLimit);
    }

    [Fact]
    public async Task Compaction_waits_for_an_append_table()
    {
        var store = new MemoryObjectStore();
        await using var harness = await ConnectHarness.StartAsync(options => TableConnector.AddTo(options, new(store)));
        string[] eager = ["cleanup.policy=compact", "max.compaction.lag.ms=100", "min.cleanable.dirty.ratio=0"];
        var events = await harness.CreateTableTopicAsync("events", 1, [.. eager, "table.mode=append"]);
        await harness.CreateTableTopicAsync("state", 1, eager);
        foreach (var topic in (string[])["events", "state"]) await harness.ProduceAsync(topic, ("a", """{"n":0}"""), ("a", """{"n":1}"""));

        // No table runs yet. The other topic, written later, shows that compaction has had its turn.
        await Eventually.TrueAsync(async () => (await harness.ReadAsync("state", 1)).Count == 1, ConnectHarness.TimeLimit);
        await TableConnector.EnsureAsync(harness.Catalog, [(events.Name, events.Id)], default);

        var table = new TableDriver(store) { Url = (await harness.AwaitEntryAsync("events", "offsets", "2"))["metadata"] };
        Assert.Equal(["0", "1"], await table.RowsAsync());
        await Eventually.TrueAsync(async () => (await harness.ReadAsync("events", 1)).Count == 1, ConnectHarness.TimeLimit);
    }

    [Fact]
    public async Task A_key_that_moves_to_an_added_partition_keeps_one_row_without_an_alarm()
    {
        var store = new MemoryObjectStore();
        await using var harness = await ConnectHarness.StartAsync(options => TableConnector.AddTo(options, new(store)));
        var topic = await harness.CreateTableTopicAsync("state", 1, "cleanup.policy=compact");
        await TableConnector.EnsureAsync(harness.Catalog, [(topic.Name, topic.Id)], default);
        await harness.ProduceAsync("state", ("a", """{"n":0}"""));
        await harness.AwaitEntryAsync("state", "offsets", "1");

        await harness.Client.Admin.AddPartitionsAsync("state", 2);
        await using var moved = harness.Client.CreateProducer<string, string>();
        await moved.SendAsync(new("state", "a", """{"n":1}""") { Partition = 1 });

        var table = new TableDriver(store) { Url = (await harness.AwaitEntryAsync("state", "offsets", "1,1"))["metadata"] };
        Assert.Equal(["1"], await table.RowsAsync());
        Assert.Null(await table.AlarmAsync());
    }

    [Fact]
    public async Task A_dead_letter_of_a_change_in_an_append_table_is_an_alarm_until_it_is_accepted()
    {
        await using var harness = await ConnectHarness.StartAsync(options => TableConnector.AddTo(options, new(new MemoryObjectStore())));
        var topic = await harness.CreateTableTopicAsync("orders", 1, "table.mode=append");
        await TableConnector.EnsureAsync(harness.Catalog, [(topic.Name, topic.Id)], default);
        await using var table = new RemedyDriver(harness, (await harness.TableOfAsync("orders")).Name);
        await using var producer = harness.Client.CreateProducer<string, string>();

        await producer.SendAsync(new("orders", "1", "\0\0\0\0*data") { Headers = RowChange.PlainRow });

        Assert.Contains("connect accept", await table.ExpectAsync("records were missed"), StringComparison.Ordinal);
        await table.RunAsync("accept");
        await table.StatusAsync(status => status.Lag is { Alarm: null });
    }

    [Theory]
    [InlineData("{1}", "is not valid JSON"), InlineData("\0\0\0\0*data", "schema 42")]
    [InlineData("{\"name\":\"caf\u00e9\"}", "is not UTF-8")]
    public async Task An_unreadable_record_of_an_append_table_is_an_alarm_for_the_status_and_for_queries(string value, string reason)
    {
        var store = new MemoryObjectStore();
        await using var harness = await ConnectHarness.StartAsync(options => TableConnector.AddTo(options, new(store)));
        var topic = await harness.CreateTableTopicAsync("logs", 1);
        await TableConnector.EnsureAsync(harness.Catalog, [(topic.Name, topic.Id)], default);
        await using var producer = harness.Client.CreateProducer<string, byte[]>();

        await producer.SendAsync(new("logs", "1", Encoding.Latin1.GetBytes(value)));

        var url = (await harness.AwaitEntryAsync("logs", "offsets", "1"))["metadata"];
        using var table = await TableWriter.OpenAsync(new(store), url, TimeProvider.System, default);
        Assert.Contains(reason, table.Alarm, StringComparison.Ordinal);
        await harness.StatusAsync(
            await harness.TableOfAsync("logs"),
            status => status.Lag?.Alarm?.StartsWith(table.Alarm!, StringComparison.Ordinal) == true);
    }

    [Theory]
    [InlineData(Bytes, "{\"n\":\"many\"}"), InlineData("{\"n\":\"many\"}", Bytes)]
    public async Task No_alarm_of_an_append_table_hides_another(string first, string second)
    {
        await using var harness = await ConnectHarness.StartAsync(options => TableConnector.AddTo(options, new(new MemoryObjectStore())));
        var topic = await harness.CreateTableTopicAsync("logs", 1, "table.columns=n:long");
        await TableConnector.EnsureAsync(harness.Catalog, [(topic.Name, topic.Id)], default);
        await using var producer = harness.Client.CreateProducer<string, string>();

        foreach (var (offset, value) in new[] { """{"n":1,"x":1}""", first, second }.Index())
        {
            await producer.SendAsync(new("logs", "1", value));
            await harness.AwaitEntryAsync("logs", "offsets", $"{offset + 1}");
        }

        await harness.Client.Admin.AlterConfigsAsync("logs", new Dictionary<string, string> { ["table.mode"] = "upsert" });

        string[] causes = ["has changed its type", "cells could not be stored", "keeps mode append"];
        await harness.StatusAsync(
            await harness.TableOfAsync("logs"),
            status => status.Lag?.Alarm is { } alarm && causes.All(cause => alarm.Contains(cause, StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Status_is_disabled_while_the_table_is()
    {
        await using var harness = await ConnectHarness.StartAsync(options => TableConnector.AddTo(options, new(new MemoryObjectStore())));
        var topic = await harness.CreateTableTopicAsync("orders", 1);
        await TableConnector.EnsureAsync(harness.Catalog, [(topic.Name, topic.Id)], default);
        var writer = await harness.TableOfAsync("orders");

        foreach (var (isEnabled, state, shown) in ((bool, ConnectorState, string)[])
            [(false, ConnectorState.Paused, "disabled"), (true, ConnectorState.Running, "running")])
        {
            await harness.Client.Admin.AlterConfigsAsync("orders", ConnectHarness.Settings($"table.enable={isEnabled}"));
            await harness.StatusAsync(writer, status => status.State == state);

            var run = await CliRun.OfAsync("connect", "status", "--json", "-b", harness.Node.Bootstrap);
            Assert.Equal(shown, run.Ok().Json[0].GetProperty("state").GetString());
        }
    }

    [Fact]
    public async Task A_column_cannot_be_declared_twice()
    {
        await using var harness = await ConnectHarness.StartAsync();

        var refused = await Assert.ThrowsAnyAsync<BrokerException>(
            () => harness.CreateTableTopicAsync("a", 1, "table.columns=n:int; n:long"));

        Assert.Equal(SessionError.InvalidConfig, refused.Error);
        await harness.CreateTableTopicAsync("b", 1, "table.columns=n:int;N:long");    // JSON field names are case-sensitive
    }
}
