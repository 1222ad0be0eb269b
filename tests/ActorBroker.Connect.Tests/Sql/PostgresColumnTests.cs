using ActorBroker.Connect.Sql;
using static ActorBroker.Connect.Tests.Support.SinkDriver;

namespace ActorBroker.Connect.Tests.Sql;

[Collection(nameof(SinkServers))]
[Trait(Tier.Name, Tier.Integration)]
public sealed class PostgresColumnTests(PostgresServer server)
{
    [SkippableFact]
    public async Task Columns_of_the_user_keep_their_types_and_empty_cells_are_null()
    {
        var (database, sink) = await StartAsync("""
            CREATE TABLE items (id bigint PRIMARY KEY, price numeric, day date, twice numeric GENERATED ALWAYS AS (2 * price) STORED)
            """);

        await sink.WriteAsync(("""{"id":"1"}""", """{"price":"12.50","day":"","twice":"25"}"""), Row(2, """{"price":"NaN"}"""));

        Assert.Single(await sink.RejectedAsync(Row(3, """{"price":"low"}""")));
        Assert.Equal("2|25.00|\n3|NaN|", await database.RunAsync("SELECT id + 1, twice, day FROM items ORDER BY id"));
    }

    [SkippableTheory]
    [InlineData("1", "\"2\"", "bigint|2"), InlineData("1", "\"NaN\"", "numeric|NaN"), InlineData("1", "\"007\"", "text|007")]
    [InlineData("true", "1", "text|1"), InlineData("{}", "\"a\"", "jsonb|\"a\"")]
    public async Task Own_column_is_widened_only_as_far_as_the_value_needs(string first, string second, string expected)
    {
        var (database, sink) = await StartAsync();

        await sink.WriteAsync(Row(1, $$"""{"v":{{first}}}"""));
        await sink.WriteAsync(Row(1, $$"""{"v":{{second}}}"""));

        Assert.Equal(expected, await database.RunAsync("SELECT pg_typeof(v), v FROM items"));
    }

    [SkippableFact]
    public async Task Column_follows_the_schema_until_the_user_retypes_it()
    {
        var (database, sink) = await StartAsync();
        await sink.WriteAsync(Typed(1, "int16", "null"));
        await sink.WriteAsync(Typed(1, "int32", "1"));
        await sink.WriteAsync(Typed(1, "int16", "2"));
        Assert.Equal("integer|2", await database.RunAsync("SELECT pg_typeof(v), v FROM items"));

        await database.RunAsync("ALTER TABLE items ALTER v TYPE bigint");

        Assert.Contains("column v", await sink.FailureAsync(Typed(1, "double", "0.5")));
    }

    [SkippableFact]
    public async Task Table_that_release_1_0_created_is_still_widened()
    {
        var (database, sink) = await StartAsync("""
            CREATE TABLE items (id bigint, PRIMARY KEY (id)); ALTER TABLE items ADD v bigint; ALTER TABLE items ADD _origin text
            """);
        await database.RunAsync("ALTER TABLE items ADD later boolean");

        await sink.WriteAsync(Row(1, """{"v":0.5}"""));
        await sink.WriteAsync(Row(1, """{"later":"maybe"}"""));

        Assert.Equal("0.5|maybe", await database.RunAsync("SELECT v, later FROM items"));
    }

    [SkippableFact]
    public async Task In_a_users_table_only_the_columns_that_release_1_0_added_are_widened()
    {
        var (database, sink) = await StartAsync("CREATE TABLE items (id bigint PRIMARY KEY, mine bigint)");
        await database.RunAsync("ALTER TABLE items ADD v bigint; ALTER TABLE items ADD _origin text");

        await sink.WriteAsync(Row(1, """{"v":0.5}"""));

        Assert.Contains("column mine", await sink.FailureAsync(Row(1, """{"mine":0.5}""")));
    }

    [SkippableFact]
    public async Task Restored_table_of_release_1_0_is_widened_once_its_column_is_marked_for_the_sink()
    {
        var (database, sink) = await StartAsync("CREATE TABLE items (id bigint PRIMARY KEY, v bigint, _origin text)");
        const string Remedy = """COMMENT ON COLUMN "items"."v" IS 'actorbroker: bigint'""";

        Assert.Contains(Remedy, await sink.FailureAsync(Row(1, """{"v":0.5}""")));
        await database.RunAsync(Remedy);
        await sink.WriteAsync(Row(1, """{"v":0.5}"""));
    }

    [SkippableTheory]
    [InlineData("ALTER TABLE items DROP v", "column v")]
    [InlineData("DROP TABLE items; CREATE TABLE items (id int PRIMARY KEY, v int)", "was dropped")]
    [InlineData("ALTER TABLE items ADD owner int NOT NULL DEFAULT 0; ALTER TABLE items ALTER owner DROP DEFAULT", "owner")]
    [InlineData("ALTER TABLE items DROP CONSTRAINT items_pkey, ADD PRIMARY KEY (v)", "primary key")]
    public async Task Change_of_the_table_stops_the_sink(string change, string expected)
    {
        var (database, sink) = await StartAsync();
        await sink.WriteAsync(Row(1, """{"v":1}"""));

        await database.RunAsync(change);

        Assert.Contains(expected, await sink.FailureAsync(Row(2, """{"v":2}""")));
    }

    [SkippableTheory]
    [InlineData("(id int PRIMARY KEY, _search text)", "_search"), InlineData("(id int PRIMARY KEY) PARTITION BY RANGE (id)", "partition")]
    public async Task Unusable_table_stops_the_sink(string definition, string expected)
    {
        var (_, sink) = await StartAsync($"CREATE TABLE items {definition}", "search=v");

        Assert.Contains(expected, await sink.FailureAsync(Row(1, """{"v":"a"}""")));
    }

    private async Task<(TestDatabase, SinkDriver)> StartAsync(string sql = "SELECT", params string[] settings)
    {
        var database = await server.CreateAsync(sql);
        return (database, new(() => new SqlSink(Batches.Context(".", [$"to={database.Address}", .. settings]))));
    }
}
