using static ActorBroker.Connect.Tests.Support.SinkDriver;

namespace ActorBroker.Connect.Tests.Sql;

/// <summary>Which changes of a table between two batches are a loss.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class LastRowTests(MySqlServers servers, PostgresServer postgres, SharedHarness shared)
    : SqlTargetTests(servers, postgres, shared)
{
    [SkippableTheory]
    [InlineData("sqlite", "ALTER TABLE items DROP late; ALTER TABLE items ADD late DEFAULT 7")]
    [InlineData("mariadb", "ALTER TABLE items DROP v; ALTER TABLE items ADD v bigint NOT NULL AFTER id")]
    [InlineData("mysql", "UPDATE items SET late = 7"), InlineData("postgres", "UPDATE items SET v = 7")]
    [InlineData("postgres", "ALTER TABLE items DROP late, ADD late int DEFAULT 2")]
    [InlineData("postgres", "ALTER TABLE items DROP rare, ADD rare bigint")]
    public async Task A_replaced_or_overwritten_column_is_a_loss(string kind, string sql) =>
        Assert.Contains("has lost values", await (await EditAsync(kind, sql)).FailureAsync(Change(9, "{}")), StringComparison.Ordinal);

    [SkippableTheory]
    [InlineData("postgres", "ALTER TABLE items ALTER same TYPE numeric(9,2), ADD own int DEFAULT 1; CLUSTER items USING items_pkey")]
    [InlineData("postgres", "ALTER TABLE items RENAME late TO old; ALTER TABLE items ADD late int; UPDATE items SET late = old")]
    [InlineData("mariadb", "ALTER TABLE items MODIFY same decimal(9,2), ADD own int FIRST, CONVERT TO CHARACTER SET latin1")]
    [InlineData("sqlite", "ALTER TABLE items ADD own; UPDATE items SET own = 1; VACUUM")]
    public async Task Maintenance_that_keeps_the_values_is_no_loss(string kind, string sql) =>
        Assert.Empty(await (await EditAsync(kind, sql)).RejectedAsync(Change(9, "{}")));

    [SkippableTheory, MemberData(nameof(Kinds))]
    public async Task A_column_that_the_source_has_dropped_can_be_dropped_and_can_return(string kind)
    {
        var copy = await CreateAsync(kind);
        var sink = copy.Driver();
        sink.Headers = [new ChangeColumns(1, 1, HasKey: true, []).ToHeader()];
        await sink.WriteAsync(Change(1, """{"v":1,"old":1}"""));
        sink.Partition = 1;
        await sink.WriteAsync(Change(2, """{"v":2,"old":2}"""));
        await sink.WriteAsync(Change(2, """{"v":2}"""));

        await copy.RunAsync("ALTER TABLE items DROP old");

        await sink.WriteAsync(Change(3, """{"v":3}"""));
        sink.Partition = 0;
        await sink.WriteAsync(Change(1, """{"v":1}"""));
        await sink.WriteAsync(Change(4, """{"v":4,"old":4}"""));
        Assert.Equal("4", await copy.RunAsync("SELECT id FROM items WHERE old = 4"));
    }

    private async Task<SinkDriver> EditAsync(string kind, string sql)
    {
        var copy = await CreateAsync(kind);
        var sink = copy.Driver();
        await sink.WriteAsync(Change(0, """{"v":0}"""));
        await sink.WriteAsync(
            Change(1, """{"v":1,"late":1,"rare":1,"same":1,"word":"ä"}"""), Change(2, """{"v":2,"late":2,"same":1,"word":"ä"}"""));
        await sink.WriteAsync(Row(0, null));
        await copy.RunAsync(sql);
        return sink;
    }
}
