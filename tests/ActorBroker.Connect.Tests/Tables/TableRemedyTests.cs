using ActorBroker.Client;
using ActorBroker.Connect.Tests.Postgres;
using ActorBroker.Tables;

namespace ActorBroker.Connect.Tests.Tables;

/// <summary>Follows the remedies that a table prints after a dead letter.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class TableRemedyTests(PostgresServer server, TablesHarness shared)
    : IClassFixture<PostgresServer>, IClassFixture<TablesHarness>
{
    private const string UnknownSchema = "\0\0\0\0*data";

    private ConnectHarness Harness => shared.Harness;

    [SkippableFact]
    public async Task The_snapshot_that_an_upsert_table_names_replaces_its_outdated_row()
    {
        var database = await server.CreateAsync("""CREATE TABLE "a b" (id int PRIMARY KEY); INSERT INTO "a b" VALUES (1), (2)""");
        await using var capture = new CaptureHarness(Harness, database, await database.RunAsync("SELECT current_database()"));
        var topic = $"{capture.Name}.public.a_20b";
        await using var table = new RemedyDriver(Harness, await shared.CreateTableAsync(topic, 1));
        await capture.StartAsync("tables=public.*");
        await Harness.AwaitEntryAsync(topic, "rows", "2");

        await Harness.ProduceAsync(topic, SinkDriver.Row(1, UnknownSchema));

        await table.FollowAllAsync("is a dead letter");
        await table.ExpectEqualAsync(2);
    }

    [Fact]
    public async Task The_reset_that_an_append_table_names_brings_back_its_dead_letter()
    {
        var topic = await Harness.CreateTableTopicAsync("events", 1, "table.mode=append");
        await TableConnector.EnsureAsync(Harness.Catalog, [(topic.Name, topic.Id)], default);
        await using var table = new RemedyDriver(Harness, (await Harness.TableOfAsync(topic.Name)).Name);
        await using var producer = Harness.Client.CreateProducer<string, string>();
        await producer.SendAsync(new(topic.Name, "1", UnknownSchema) { Headers = RowChange.PlainRow });
        await table.ExpectAsync("records were missed");

        await Harness.Client.Admin.AlterConfigsAsync(topic.Name, ConnectHarness.Settings("table.format=bytes"));
        await table.FollowAsync("records were missed");

        await Harness.AwaitEntryAsync(topic.Name, "rows", "1");
        await table.ExpectHealthyAsync();
    }
}
