using ActorBroker.Client;
using static ActorBroker.Connect.Tests.Support.SinkDriver;

namespace ActorBroker.Connect.Tests.Sql;

/// <summary>A table of the user's has a unique column, whose values move between rows of different partitions.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class UniqueValueTests(MySqlServers servers, PostgresServer postgres, SharedHarness shared)
    : SqlTargetTests(servers, postgres, shared)
{
    [SkippableTheory, MemberData(nameof(Kinds))]
    public async Task A_row_waits_for_the_delete_or_update_that_frees_its_value(string kind)
    {
        var copy = await CreateAsync(kind);
        await copy.RunAsync("CREATE TABLE items (id int PRIMARY KEY, v int NOT NULL UNIQUE)");
        var sink = copy.Driver();
        await sink.WriteAsync(Put(1, 1), Put(2, 2), Put(3, 3));

        sink.Partition = 1;
        await sink.WriteAsync(Put(4, 4), Put(11, 1), Put(13, 3), Put(4, 2));
        await sink.WriteAsync(Row(13, null));
        sink.Partition = 2;
        await sink.WriteAsync(Put(14, 4));
        sink.Partition = 0;
        await sink.WriteAsync(Row(1, null), Row(3, null));
        await sink.WriteAsync(Put(2, 20));

        Assert.Equal("2|20\n4|2\n11|1\n14|4", await copy.RunAsync("SELECT id, v FROM items ORDER BY id"));
    }

    [SkippableTheory, InlineData("postgres", 3), InlineData("mariadb", 1)]
    public async Task Rows_that_return_under_new_keys_raise_no_alarm(string kind, int tasks)
    {
        var copy = await CreateOwnAsync(kind, partitions: 3);
        await Harness.ProduceAsync(copy.Name, [.. Enumerable.Range(0, 30).Select(id => Put(id, id))]);
        await Harness.ProduceAsync(copy.Name, [.. Enumerable.Range(0, 30).Select(id => Row(id, null))]);
        await Harness.ProduceAsync(copy.Name, [.. Enumerable.Range(0, 30).Select(id => Put(100 + id, id))]);

        await using var sink = await RemedyDriver.StartSinkAsync(Harness, copy.Name, "sql", copy.To, $"tasks={tasks}");

        Assert.Null((await sink.StatusAsync(status => status.Lag?.Amount == 0)).Lag!.Alarm);
        await sink.ExpectCopiedAsync(30);
    }

    [SkippableTheory, InlineData("sqlite"), InlineData("postgres"), InlineData("mariadb")]
    public async Task Rows_that_exchange_their_values_are_written_together(string kind)
    {
        var copy = await CreateOwnAsync(kind);
        await Harness.ProduceAsync(copy.Name, Put(1, 1), Put(2, 2), Put(3, 3));
        await using var sink = await RemedyDriver.StartSinkAsync(Harness, copy.Name, "sql", copy.To);
        await sink.ExpectCopiedAsync(3);

        await Harness.ProduceAsync(copy.Name, Put(4, 3), Put(1, 2), Put(2, 1));

        await sink.ExpectAsync("lacks 1 row");
        Assert.Equal("1|2\n2|1\n3|3", await copy.RunAsync($"SELECT id, v FROM {copy.Name} ORDER BY id"));
    }

    [SkippableTheory, InlineData("sqlite"), InlineData("postgres"), InlineData("mariadb")]
    public async Task An_exchange_deletes_no_rows_of_another_table(string kind)
    {
        var copy = await CreateOwnAsync(kind);
        await Harness.ProduceAsync(copy.Name, Put(1, 1), Put(2, 2));
        await using var sink = await RemedyDriver.StartSinkAsync(Harness, copy.Name, "sql", copy.To);
        await sink.ExpectCopiedAsync(2);
        await copy.RunAsync($"""
            CREATE TABLE notes (id int, FOREIGN KEY (id) REFERENCES {copy.Name} (id) ON DELETE CASCADE); INSERT INTO notes VALUES (1)
            """);

        await Harness.ProduceAsync(copy.Name, Put(1, 2), Put(2, 1));

        await sink.ExpectAsync("lacks 2 rows");
        Assert.Equal("1", await copy.RunAsync("SELECT id FROM notes"));
    }

    [SkippableTheory]
    [InlineData("postgres", "DROP CONSTRAINT once"), InlineData("mariadb", "DROP INDEX once")]
    public async Task A_real_duplicate_is_a_wait_and_then_an_alarm_until_the_index_is_dropped(string kind, string remedy)
    {
        var copy = await CreateOwnAsync(kind);
        await Harness.ProduceAsync(copy.Name, Put(1, 1), Put(2, 1));
        await using var sink = await RemedyDriver.StartSinkAsync(Harness, copy.Name, "sql", copy.To);

        var lag = (await sink.StatusAsync(status => status.Lag is { Waiting: not null } or { Alarm: not null })).Lag!;
        Assert.Null(lag.Alarm);
        Assert.Contains($"table {copy.Name}", lag.Waiting, StringComparison.Ordinal);
        await sink.ExpectAsync("drop the unique index");
        Assert.Equal(1, Assert.Single(await sink.VerifyAsync()).Different);
        await copy.RunAsync($"ALTER TABLE {copy.Name} {remedy}");

        await sink.ExpectCopiedAsync(2);
    }

    private static (string?, string?) Put(int id, int value) => Change(id, $$"""{"id":{{id}},"v":{{value}}}""");

    private async Task<SqlCopy> CreateOwnAsync(string kind, int partitions = 1)
    {
        var copy = await CreateAsync(kind);
        await copy.RunAsync($"CREATE TABLE {copy.Name} (id int PRIMARY KEY, v int NOT NULL, CONSTRAINT once UNIQUE (v))");
        await Harness.Client.Admin.EnsureTopicAsync(new NewTopic(copy.Name, partitions));
        return copy;
    }
}
