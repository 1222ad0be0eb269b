using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Sql;
using static ActorBroker.Connect.Tests.Support.SinkDriver;

namespace ActorBroker.Connect.Tests.Sql;

/// <summary>The application uses the tables that the sink writes.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class TargetLockTests(MySqlServers servers, PostgresServer postgres, SharedHarness shared)
    : SqlTargetTests(servers, postgres, shared)
{
    [SkippableTheory]
    [InlineData("postgres", "SELECT * FROM $"), InlineData("mariadb", "SELECT * FROM $"), InlineData("mysql", "SELECT * FROM $")]
    [InlineData("postgres", "LOCK $ IN SHARE MODE")]
    public async Task A_table_in_use_is_a_wait_that_blocks_neither_readers_nor_other_tables(string kind, string use)
    {
        var copy = await CreateAsync(kind);
        await Harness.ProduceAsync(copy.Name, Change(1, """{"v":1}"""));
        await using var sink = await RemedyDriver.StartSinkAsync(Harness, copy.Name, "sql", copy.To);
        await sink.ExpectCopiedAsync(1);
        await using var application = Connect(copy, kind);
        await application.QueryAsync($"BEGIN; {use.Replace("$", copy.Name, StringComparison.Ordinal)}", default);

        await Harness.ProduceAsync(copy.Name, Change(2, """{"v":2,"added":2}"""));

        var status = await sink.StatusAsync(status => status.Lag?.Waiting is not null);
        Assert.Contains($"table {copy.Name}", status.Lag!.Waiting, StringComparison.Ordinal);
        if (kind == "postgres")
        {
            var process = (await application.QueryAsync("SELECT pg_backend_pid()", default))[0][0];
            Assert.Contains($"process {process}", status.Lag.Waiting, StringComparison.Ordinal);
        }

        await Harness.ProduceAsync($"{copy.Name}_other", Change(1, "{}"));
        status = await sink.StatusAsync(status => status.Records == 2);
        Assert.True(status is { State: ConnectorState.Running, Lag.Alarm: null }, $"{status}");
        Assert.Equal("1", await copy.RunAsync($"SELECT v FROM {copy.Name}").WaitAsync(ConnectHarness.TimeLimit));
        await application.QueryAsync("COMMIT", default);
        await sink.ExpectCopiedAsync(3);
    }

    [Fact]
    public async Task A_locked_file_is_a_wait()
    {
        var copy = await CreateAsync("sqlite");
        await Harness.ProduceAsync(copy.Name, Change(1, "{}"));
        await using var sink = await RemedyDriver.StartSinkAsync(Harness, copy.Name, "sql", copy.To);
        await sink.ExpectCopiedAsync(1);
        await using var application = new SqliteTarget($"{copy.Folder}/{copy.Name}.db");
        await application.QueryAsync("BEGIN IMMEDIATE", default);

        await Harness.ProduceAsync(copy.Name, Change(2, "{}"));

        Assert.Null((await sink.StatusAsync(status => status.Lag?.Waiting is not null)).Lag!.Alarm);
        await application.QueryAsync("COMMIT", default);
        await sink.ExpectCopiedAsync(2);
    }

    [SkippableFact]
    public async Task PostgreSQL_writes_the_rows_after_it_has_released_the_lock_of_a_new_column()
    {
        var copy = await CreateAsync("postgres");
        var sink = copy.Driver();
        await sink.WriteAsync(Change(1, "{}"));

        await sink.WriteAsync(Change(2, """{"added":2}"""));

        Assert.Equal("0", await copy.RunAsync("""
            SELECT count(*) FROM pg_attribute a, actorbroker_positions p
            WHERE attrelid = 'items'::regclass AND attname = 'added' AND origin = 'items-0' AND age(a.xmin) <= age(p.xmin)
            """));
    }

    private static ISqlTarget Connect(SqlCopy copy, string kind) => kind == "postgres"
        ? new PostgresTarget(Batches.Context(copy.Folder, copy.To))
        : new MySqlTarget(Batches.Context(copy.Folder, copy.To), $"{kind}:");
}
