using ActorBroker.Client;
using ActorBroker.Connect.Sql;
using static ActorBroker.Connect.Tests.Support.SinkDriver;

namespace ActorBroker.Connect.Tests.Sql;

[Trait(Tier.Name, Tier.Integration)]
[Collection(nameof(MySqlServers))]
public sealed class MySqlSinkTests(MySqlServers servers, SharedHarness shared) : IClassFixture<SharedHarness>
{
    public static TheoryData<string> Kinds => MySqlServers.Kinds;

    [SkippableTheory]
    [MemberData(nameof(Kinds))]
    public async Task Columns_are_added_and_widened_without_losing_a_value(string kind)
    {
        var (database, sink) = await CreateAsync(kind);
        await sink.WriteAsync(Row(0, """{"n":1,"late":null,"flag":true,"doc":{"x":0.12345678901234567890123}}"""));
        await sink.WriteAsync(Row(1, """{"n":0.25,"late":18446744073709551615}"""), Typed(2, "bytes", "\"AP8=\""));
        Assert.Equal("1.25", await database.RunAsync("SELECT CAST(SUM(n) AS DECIMAL(3,2)) FROM items"));
        await sink.WriteAsync(Row(3, """{"n":1e-40,"a`b ?$1":"'); DROP TABLE items; -- \\ 😀"}"""), Row(1, """{"flag":false}"""));

        Assert.Equal(
            """
            0||1|{"x":0.12345678901234567890123}||
            1|1|0|||
            2||||00FF|
            3|||||'); DROP TABLE items; -- \ 😀
            """,
            await database.RunAsync("SELECT id, late = 18446744073709551615, flag, doc, HEX(v), `a``b ?$1` FROM items ORDER BY id"));
        Assert.Equal("1e-40", await database.RunAsync("SELECT n FROM items WHERE id = 3"));
        Assert.Equal(2, (await sink.RejectedAsync(Row(4, """{"N":1}"""), Row(5, "{}"), Row(6, """{"x ":1}"""))).Count());
    }

    [SkippableTheory]
    [MemberData(nameof(Kinds))]
    public async Task Keys_are_exact_and_replays_deletes_and_truncates_apply_once(string kind)
    {
        var (database, sink) = await CreateAsync(kind);
        (string?, string?)[] first = [("a", "{}"), ("A", "{}"), ("a ", "{}"), ("0", "{}"), (new string('k', 769), "{}")];
        Assert.Single(await sink.RejectedAsync(first));
        await sink.WriteAsync(("A", null), ("b", null));
        await using var late = new SqlSink(Batches.Context(".", $"to={kind}:{database.Address}"));
        await late.WriteAsync(Batches.At(0, first), default);
        Assert.Equal("[0]\n[a]\n[a ]", await database.RunAsync("SELECT CONCAT('[', _key, ']') FROM items ORDER BY _key"));

        await sink.WriteAsync(
            ("{}", """{"op":"t","source":{"connector":"x"}}"""), (null, Keyless("c", "null")), (null, Keyless("c", "null")));
        await sink.WriteAsync((null, Keyless("d", """{"v":"x","w":null}""")));

        Assert.Equal("x", await database.RunAsync("SELECT v FROM items"));
        await database.RunAsync("DROP TABLE items");
        Assert.Contains("was dropped", await sink.FailureAsync(("a", "{}")), StringComparison.Ordinal);

        static string Keyless(string op, string before) =>
            $$"""{"op":"{{op}}","source":{},"before":{{before}},"after":{"v":"x","w":null} }""";
    }

    [SkippableTheory]
    [MemberData(nameof(Kinds))]
    public async Task A_table_of_the_user_refuses_rows_instead_of_changing_them_or_other_rows(string kind)
    {
        var (database, sink) = await CreateAsync(kind, """
            CREATE TABLE items (id int PRIMARY KEY, code varchar(3) UNIQUE, body text NOT NULL, n tinyint unsigned, at datetime(3),
                                twice int AS (id * 2))
            """);
        await sink.WriteAsync(Change(0, """{"id":0,"code":"a","body":"long","n":"","at":"2026-01-02 03:04:05.6+02","twice":7}"""));

        var rejected = await sink.RejectedAsync(
            Row(2, """{"code":"a","body":""}"""), Row(3, """{"code":"long","body":""}"""), Row(4, """{"n":1.5,"body":""}"""),
            Row(5, """{"n":256,"body":""}"""), Row(6, """{"body":null}"""), ("""{"id":"zero"}""", null), Row(7, """{"at":"x","body":""}"""),
            Change(0, """{"id":0,"code":"b","n":1,"at":"2026-01-02T01:04:05.6Z","_unchanged":["body"]}"""));

        Assert.Equal(7, rejected.Count());
        Assert.Equal(
            "0|b|long|1|2026-01-02 01:04:05.600", await database.RunAsync("SELECT id, code, body, n, CAST(at AS CHAR) FROM items"));
        await database.RunAsync("ALTER TABLE items ENGINE=MyISAM");
        Assert.Contains("ENGINE=InnoDB", await sink.FailureAsync(Row(8, "{}")), StringComparison.Ordinal);
    }

    [SkippableTheory]
    [MemberData(nameof(Kinds))]
    public async Task The_printed_grant_suffices_for_two_tasks_and_for_verify(string kind)
    {
        var (database, _) = await CreateAsync(kind);
        var (harness, name) = (shared.Harness, database.Name);
        await database.RunAsync($"CREATE USER {name} IDENTIFIED BY 'secret'; GRANT SELECT ON {name}.* TO {name}");
        await harness.Client.Admin.EnsureTopicAsync(new(name, 4));
        await harness.ProduceAsync(
            name, [.. Enumerable.Range(0, 100).Select(id => Row(id, $$"""{"v{{id % 3}}":{{id}}.50,"doc":[1],"ok":true}"""))]);
        var address = TestSecrets.Referenced(
            $"Host=127.0.0.1;Port={servers[kind].Port};Database={name};Username={name};Password=secret;SSL Mode=Required");
        var connector = await harness.CreateAsync(name, "sql", $"topics={name}", $"to={kind}:{address}", "tasks=2");
        await database.RunAsync((await harness.ErrorAsync(connector)).Split(": run ")[1]);
        Assert.True(await harness.VerifyAsync(name, default) is [{ Equal: 100, Different: 0 }]);

        await database.RunAsync($"UPDATE {name} SET v0 = 1 WHERE id = 0");

        Assert.Equal("differs in v0", Assert.Single(Assert.Single(await harness.VerifyAsync(name, default)).Keys).Problem);
        await harness.PauseAsync(connector);
    }

    private async Task<(MySqlTestDatabase, SinkDriver)> CreateAsync(string kind, string sql = "DO 0")
    {
        var database = await servers[kind].CreateAsync(sql);
        return (database, new(() => new SqlSink(Batches.Context(".", $"to={kind}:{database.Address}"))));
    }
}
