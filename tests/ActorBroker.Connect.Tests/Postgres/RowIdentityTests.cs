using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Capture;
using ActorBroker.Connect.Postgres;
using static ActorBroker.Connect.Tests.Postgres.CaptureHarness;

namespace ActorBroker.Connect.Tests.Postgres;

[Trait(Tier.Name, Tier.Integration)]
public sealed class RowIdentityTests(PostgresServer server, SharedHarness shared) : IClassFixture<PostgresServer>,
    IClassFixture<SharedHarness>
{
    private const string Users = "CREATE TABLE t (id int PRIMARY KEY, mail text NOT NULL UNIQUE); INSERT INTO t VALUES (1, 'a'), (2, 'b')";
    private const string OtherIdentity = """
        ALTER TABLE t REPLICA IDENTITY USING INDEX t_mail_key; DELETE FROM t WHERE id = 1; UPDATE t SET id = 20;
        ALTER TABLE t REPLICA IDENTITY DEFAULT
        """;

    private const string Partitioned = """
        CREATE TABLE t (id int PRIMARY KEY) PARTITION BY LIST (id); CREATE TABLE a PARTITION OF t FOR VALUES IN (1);
        CREATE TABLE b PARTITION OF t FOR VALUES IN (2); INSERT INTO t VALUES (1), (2); CREATE TABLE c (id int PRIMARY KEY);
        INSERT INTO c VALUES (3)
        """;

    [SkippableTheory]
    [InlineData("json", OtherIdentity, "t", "r{id:20,mail:b}")]
    [InlineData("avro", OtherIdentity, "t", "r{id:20,mail:b}")]
    [InlineData("json", "ALTER TABLE t RENAME id TO n; DELETE FROM t WHERE n = 2", "t", "d{n:2}", "tombstone", "t", "r{n:1,mail:a}")]
    [InlineData("json", "ALTER PUBLICATION $own DROP TABLE t; DELETE FROM t; ALTER PUBLICATION $own ADD TABLE t", "t")]
    [InlineData("typed-json", "ALTER TABLE t RENAME id TO n", "t", "r{n:1,mail:a}", "r{n:2,mail:b}")]
    public async Task Keys_that_no_longer_match_are_preceded_by_a_truncate(string encoding, string sql, params string[] expected)
    {
        await using var capture = await CreateAsync(server, shared, Users);
        await capture.StartAsync("tables=t", $"encoding={encoding}", "heartbeat=100ms");
        await capture.ValuesAsync("t", 2);

        await capture.RunAsync(sql);

        await capture.ExpectAsync("t", ["r{id:1,mail:a}", "r{id:2,mail:b}", .. expected]);
    }

    [SkippableFact]
    public async Task Without_snapshots_a_new_key_raises_an_alarm_and_a_change_without_its_key_stops_the_connector()
    {
        await using var capture = await CreateAsync(server, shared, Users);
        var connector = await capture.StartAsync("tables=t", "on-schema-change=go-on");
        await capture.ValuesAsync("t", 2);

        await capture.RunAsync("ALTER TABLE t RENAME id TO n; INSERT INTO t VALUES (3, 'c'); ALTER TABLE t RENAME n TO id");
        await AlarmAsync(connector, "the keys of public.t have changed");
        await capture.RunAsync(OtherIdentity.Replace("20", "id + 10", StringComparison.Ordinal));
        Assert.Contains("lacks its key", await shared.Harness.ErrorAsync(connector), StringComparison.Ordinal);
        connector = await shared.Harness.Catalog.PutAsync(
            connector with { Settings = ConnectHarness.Settings($"from={capture.Database.Address}", "tables=t") });

        await capture.ExpectAsync("t", "r{id:1,mail:a}", "r{id:2,mail:b}", "c{n:3,mail:c}", "t", "r{id:12,mail:b}", "r{id:13,mail:c}");
        await shared.Harness.StatusAsync(connector, status => status.Lag is { Alarm: null });
    }

    [SkippableTheory]
    [InlineData("DROP TABLE a", "auto")]
    [InlineData("TRUNCATE a", "alarm")]
    public async Task A_lost_partition_raises_an_alarm_until_a_snapshot_removes_its_rows(string sql, string setting)
    {
        await using var capture = await CreateAsync(server, shared, Partitioned);
        var connector = await capture.StartAsync("tables=t", "heartbeat=100ms", $"dropped-partitions={setting}");
        await capture.ValuesAsync("t", 2);

        await capture.RunAsync(sql);
        await AlarmAsync(connector, "a partition of public.t");
        (await capture.ToolAsync("snapshot", capture.Name, "t")).Ok();

        await capture.ExpectAsync("t", "r{id:1}", "r{id:2}", "t", "r{id:2}");
        await shared.Harness.StatusAsync((await shared.Harness.Catalog.ListAsync())[capture.Name], status => status.Lag is { Alarm: null });
    }

    [SkippableTheory]
    [InlineData("ALTER TABLE t DETACH PARTITION a", "t", "r{id:2}")]
    [InlineData("ALTER TABLE t ATTACH PARTITION c DEFAULT", "r{id:1}", "r{id:2}", "r{id:3}")]
    public async Task A_table_is_read_again_when_a_partition_takes_or_brings_rows(string sql, params string[] expected)
    {
        await using var capture = await CreateAsync(server, shared, Partitioned);
        await capture.StartAsync("tables=t", "heartbeat=100ms", "dropped-partitions=snapshot");
        await capture.ValuesAsync("t", 2);

        await capture.RunAsync(sql);

        await capture.ExpectAsync("t", ["r{id:1}", "r{id:2}", .. expected]);
    }

    [SkippableFact]
    public async Task Each_change_of_a_backlog_names_the_columns_and_types_of_its_time()
    {
        await using var capture = await CreateAsync(
            server, shared, "CREATE TABLE t (id int PRIMARY KEY, kg float8, n numeric(78,0)); INSERT INTO t VALUES (1, 2, 3)");
        var connector = await capture.StartAsync("tables=t", "on-schema-change=go-on", "rename.id=key");
        await capture.ValuesAsync("t", 1);
        await shared.Harness.PauseAsync(connector);

        await capture.RunAsync("ALTER TABLE t RENAME kg TO g; UPDATE t SET id = id");
        await capture.RunAsync("ALTER TABLE t DROP n, ADD n numeric(78,0); UPDATE t SET id = id");
        await capture.RunAsync("ALTER TABLE t RENAME g TO t; ALTER TABLE t ALTER t TYPE real; UPDATE t SET id = id");
        await shared.Harness.Catalog.PutAsync(connector);

        var all = (await shared.Harness.ReadAsync($"{capture.Name}.public.t", 4)).ConvertAll(each => ChangeColumns.Read(each.Headers)!);
        Assert.Equal(
            [
                "1 key int32?, 2 kg float64?, 3 n decimal(78,0)?",
                "1 key int32?, 2 g float64?, 3 n decimal(78,0)?",
                "1 key int32?, 2 g float64?, 4 n decimal(78,0)?",
                "1 key int32?, 2 t float32?, 4 n decimal(78,0)?",
            ],
            all.Select(each => string.Join(", ", each.Columns.Select(column => $"{column.Id} {column.Name} {column.Type}"))));
        Assert.Equal(all.Select(each => each.Version).Distinct().Order(), all.Select(each => each.Version));
    }

    [Fact]
    public void Columns_of_a_table_that_was_dropped_since_keep_their_numbers()
    {
        PublishedColumn[] before = [new(1, "id", 23, true), new(3, "a", 25, false), new(4, "b", 25, false)];

        Assert.Equal([1, 4], ColumnNumbers.Find([("id", 23), ("b", 25)], before, []));
        Assert.Equal([1, 3, 4, 5], ColumnNumbers.Find([("id", 23), ("a", 25), ("b", 25), ("c", 25)], before, []));
    }

    private Task<ConnectorStatus> AlarmAsync(ConnectorDescription connector, string part) =>
        shared.Harness.StatusAsync(connector, status => status.Lag?.Alarm?.Contains(part, StringComparison.Ordinal) == true);
}
