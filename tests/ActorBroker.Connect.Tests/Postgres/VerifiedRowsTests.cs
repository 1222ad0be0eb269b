using ActorBroker.Connect.Capture;
using ActorBroker.Connect.Postgres;
using ActorBroker.Connect.Verification;

namespace ActorBroker.Connect.Tests.Postgres;

[Trait(Tier.Name, Tier.Integration)]
public sealed class VerifiedRowsTests(SharedHarness shared) : IClassFixture<SharedHarness>
{
    [Theory]
    [InlineData(BuiltInTypes.Bool, "t", "f")]
    [InlineData(BuiltInTypes.Int8, "9007199254740993", "9007199254740992")]
    [InlineData(BuiltInTypes.Numeric, "1.25", "1.3")]
    [InlineData(BuiltInTypes.Bytea, @"\x01", @"\x5c783031")]
    [InlineData(BuiltInTypes.TextId, "a ", "a")]
    [InlineData(BuiltInTypes.Jsonb, "[1, 2]", "[1]")]
    [InlineData(BuiltInTypes.TimestampTz, "2026-01-02 03:04:05.678901+00", "2026-01-02 03:04:05.678+00")]
    public async Task A_value_that_the_source_converts_wrongly_is_a_difference(uint typeId, string stored, string published)
    {
        var (harness, type) = (shared.Harness, BuiltInTypes.Find(typeId, -1, hasBinaryDecimals: false)!);
        var connector = harness.Context($"wrong{typeId}", "tables=t", "encoding=typed-json");
        var settings = new CaptureSettings(connector.Settings, "t");
        using var records = new ChangeRecords(connector, settings, new PostgresDialect("db", hasTextDomains: false));
        var capture = new ChangeCapture(connector, settings, records, new(new Dictionary<string, string>()));
        var faulty = new SourceColumn("v", typeId, -1, IsKey: false, 2, 0) { Type = type with { Parse = _ => type.Parse(published) } };
        var table = new SourceTable(1, "public", "t") { Columns = [new("id", BuiltInTypes.TextId, -1, IsKey: true, 1, 0), faulty] };
        string?[][] rows = [["wrong", stored], ["right", published]];
        foreach (var row in rows) capture.Add(new(table, default, "r", After: row));
        var topic = records.TopicOf(table);
        await harness.ProduceAsync(topic, [.. capture.Progress.Batch.Records.Select(each => (TextOf(each.Key), TextOf(each.Value)))]);
        var context = new VerifyContext(new(harness.Client, harness.Catalog, harness.Options, null!), null!, (_, _) => Task.CompletedTask);
        using var comparison = new RowComparison();
        var verified = new VerifiedRows(capture, context, new(connector.Settings), table, comparison);

        await verified.ReadDatabaseAsync(rows.ToAsyncEnumerable(), default);
        var ends = await context.EndsAsync(topic, default);
        await verified.ReadTopicAsync(context.ReadAsync([], ends, default), ends, default);

        var result = await comparison.CompareAsync(new(topic, "t"), context, default);
        Assert.Equal([new("""{"id":"wrong"}""", "differs in v")], result.Keys);

        static string TextOf(byte[]? bytes) => System.Text.Encoding.UTF8.GetString(bytes!);
    }
}
