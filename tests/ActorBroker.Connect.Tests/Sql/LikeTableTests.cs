using ActorBroker.Connect.Tests.MySql;

namespace ActorBroker.Connect.Tests.Sql;

/// <summary>Copies a MariaDB or MySQL table into one that was created <c>LIKE</c> it.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class LikeTableTests(MySqlServers servers, SharedHarness shared) : MySqlTests(servers, shared)
{
    /// <summary>A type, a value, and one that is close to it.</summary>
    private static readonly (string Type, string Value, string Damaged)[] Columns =
    [
        ("blob", "X'0102ff'", @"'\\x0102ff'"), ("binary(4)", "X'01'", "X'0101'"), ("point", "POINT(1, 2)", "POINT(2, 1)"),
        ("float", "1.2345678", "1.2345679"), ("float(7,2)", "0.1", "0.11"), ("double", "0.30000000000000004", "0.3"),
        ("decimal(10,2) zerofill", "1.5", "1.51"), ("bigint unsigned", "~0", "~1"), ("bit(1)", "1", "0"), ("bit(64)", "~0", "~1"),
        ("year", "0", "2000"), ("date", "'1000-01-01'", "'1000-01-02'"), ("time(2)", "'-838:00:00.01'", "'838:00:00.01'"),
        ("datetime(6)", "'1969-12-31 23:59:59.000001'", "'1969-12-31 23:59:59'"), ("char(9)", "'ä😀 '", "'a😀'"),
        ("timestamp(3) NULL", "'2026-01-02 03:04:05.6'", "NULL"), ("varchar(9) CHARSET latin1", "'€ '", "'€'"), ("text", "NULL", "''"),
        ("enum('2', '1')", "'1'", "'2'"), ("set('a', 'b')", "'b,a'", "'a'"), ("json", "'{\"a\": [1.5]}'", "'{\"a\": [\"1.5\"]}'"),
    ];

    [SkippableTheory]
    [InlineData("mariadb", "json"), InlineData("mariadb", "typed-json"), InlineData("mariadb", "avro"), InlineData("mysql", "json")]
    public async Task Every_type_is_copied_and_verify_finds_the_smallest_damage(string kind, string encoding)
    {
        (string Type, string Value, string Damaged)[] columns =
            encoding == "avro" ? Columns : [.. Columns, ("timestamp(2) NULL", "0", "NULL")];
        await using var capture = await StartAsync(kind, $"""
            CREATE TABLE t (id varchar(9), part binary(16), {Each(i => $"c{i} {columns[i].Type}")}, PRIMARY KEY (id, part));
            CREATE TABLE copy LIKE t;
            INSERT INTO t VALUES {Each(row => $"('k{row}', X'ff', {Each(i => columns[i].Value)})")}
            """, "tables=t", "partitions=3", $"encoding={encoding}");
        await capture.RunAsync("UPDATE t SET id = UPPER(id)");
        await capture.VerifyAsync(columns.Length);

        await using var sink = new RemedyDriver(capture.Connect, $"{capture.Name}-copy");
        await capture.Connect.CreateAsync(
            $"{capture.Name}-copy", "sql", $"topics={capture.TopicOf("t")}", $"to={kind}:{capture.Database.Address}", "route=copy");

        await sink.ExpectCopiedAsync(columns.Length);
        Assert.Equal($"{columns.Length}", await capture.RunAsync($"""
            SELECT count(*) FROM t JOIN copy
            ON (HEX(t.id), t.part, {Each(i => $"t.c{i}")}) <=> (HEX(copy.id), copy.part, {Each(i => $"copy.c{i}")})
            """));
        foreach (var (i, column) in columns.Index()) await capture.RunAsync($"UPDATE copy SET c{i} = {column.Damaged} WHERE id = 'k{i}'");
        Assert.Equal(columns.Length, Assert.Single(await sink.VerifyAsync()).Different);

        string Each(Func<int, string> text) => string.Join(", ", Enumerable.Range(0, columns.Length).Select(text));
    }
}
