using ActorBroker.Connect.Capture;
using ActorBroker.Connect.Postgres;
using ActorBroker.Connect.Running;
using ActorBroker.Connect.Verification;

namespace ActorBroker.Connect.Tests.Postgres;

[Trait(Tier.Name, Tier.Integration)]
public sealed class VerifiedRowsTests(PostgresServer server, SharedHarness shared)
    : IClassFixture<PostgresServer>, IClassFixture<SharedHarness>
{
    [SkippableTheory]
    [InlineData("bool", "t", "f")]
    [InlineData("int8", "9007199254740993", "9007199254740992")]
    [InlineData("numeric", "1.25", "1.3")]
    [InlineData("bytea", @"\x01", @"\x5c783031")]
    [InlineData("text", "a ", "a")]
    [InlineData("jsonb", "[1, 2]", "[1]")]
    [InlineData("timestamptz", "2026-01-02 03:04:05.678901+00", "2026-01-02 03:04:05.678+00")]
    [InlineData("text[]", """{"NULL"}""", "{NULL}")]
    [InlineData("int[][]", "{{1,2},{3,4}}", "{{1,3},{2,4}}")]
    [InlineData("money", "-1.50", "1.50")]
    [InlineData("timetz", "03:04:05+02:30", "03:04:05+02")]
    [InlineData("hstore", """a=>"NULL", b=>1""", "a=>NULL, b=>1")]
    [InlineData("visit", """("",)""", "(,)")]
    [InlineData("visit[]", """{"(,)"}""", "{NULL}")]
    [InlineData("visit", """(a,"2026-01-02 03:04:05")""", """(b,"2026-01-02 03:04:05")""", "v_city")]
    public async Task A_value_that_the_source_converts_wrongly_is_a_difference(
        string sqlType, string stored, string published, string field = "v")
    {
        var (harness, created) = (shared.Harness, await server.CreateAsync($"""
            CREATE EXTENSION hstore; CREATE TYPE visit AS (city text, at timestamp); CREATE TABLE t (id text PRIMARY KEY, v {sqlType});
            INSERT INTO t VALUES ('wrong', '{stored}'), ('right', '{published}')
            """));
        var connector = harness.Context(
            await created.RunAsync("SELECT current_database()"), $"from={created.Address}", "tables=t", "encoding=typed-json",
            $"flatten={(field == "v" ? "off" : "on")}");
        var settings = new SourceSettings(connector);
        await using var database = new Database(settings.Address);
        using var records = new ChangeRecords(connector, settings, new PostgresDialect("db", hasTextDomains: false));
        var capture = new ChangeCapture(connector, settings, records, new(StoredState.Empty));
        var table = (await new TableSelection(database, settings).FindAsync("t", default))[0];
        table = await table.DescribeAsync(database, settings, new(database, settings), default);
        var type = table.Columns[1].Type;
        table.Columns[1] = table.Columns[1] with { Type = type with { Parse = _ => type.Parse(published) } };
        var rows = await PostgresVerifier.RowsAsync(database, table, isTyped: true, default).ToListAsync();
        foreach (var row in rows) capture.Add(new(table, default, "r", After: row.Values));
        var topic = records.TopicOf(table);
        foreach (var record in capture.Progress.Batch.Records)
        {
            var (key, value) = (record.Key, record.Value);
            Assert.Null(new Transforms(connector.Settings).Apply(ref key, ref value, record.Headers));
            await harness.ProduceAsync(topic, (TextOf(key), TextOf(value)));
        }

        var context = new VerifyContext(new(harness.Client, harness.Catalog, harness.Options, null!), null!, (_, _) => Task.CompletedTask);
        using var comparison = new RowComparison();
        var verified = new VerifiedRows(capture, context, new(connector.Settings), table, comparison);

        await verified.ReadDatabaseAsync(rows.ToAsyncEnumerable(), default);
        var ends = await context.EndsAsync(topic, default);
        await verified.ReadTopicAsync(context.ReadAsync([], ends, default), ends, default);

        var result = await comparison.CompareAsync(new(topic, "t"), context, default);
        Assert.Equal([new("""{"id":"wrong"}""", $"differs in {field}")], result.Keys);

        static string TextOf(byte[]? bytes) => System.Text.Encoding.UTF8.GetString(bytes!);
    }
}
