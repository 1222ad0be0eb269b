using ActorBroker.Client;
using ActorBroker.Connect.Tests.Postgres;

namespace ActorBroker.Connect.Tests.Capture;

/// <summary>A source's topic holds every current row, unless its user has chosen a retention.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class SourceRetentionTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    private const string Kept = "min.compaction.lag.ms=604800000 retention.ms=-1", Compacted = $"cleanup.policy=compact,delete {Kept}";
    private const string Large = "UPDATE items SET body = repeat('x', 10000)";

    [SkippableTheory]
    [InlineData("7d", "", Compacted)]
    [InlineData("30d", "", "cleanup.policy=compact,delete min.compaction.lag.ms=2592000000 retention.ms=-1")]
    [InlineData("infinite", "", "retention.ms=-1")]
    [InlineData("7d", "retention.ms=1000000", "retention.ms=1000000")]
    [InlineData("7d", "cleanup.policy=compact", "cleanup.policy=compact")]
    public async Task A_topic_keeps_at_least_what_the_cluster_or_its_user_would(string byDefault, string own, string expected)
    {
        await using var node = await AgingHarness.StartAsync($"broker.log.retention-age={byDefault}");
        await using var capture = await CreateAsync(node, CaptureHarness.Items);
        var configs = ConnectHarness.Settings(own.Split(' ', StringSplitOptions.RemoveEmptyEntries));
        await node.Connect.Client.Admin.CreateTopicAsync(new NewTopic(TopicOf(capture), 1, Configs: configs));

        await capture.StartAsync("tables=items");

        await capture.ExpectAsync("items", "r{id:1,body:a}");
        Assert.Equal(expected, await node.RetentionOfAsync(TopicOf(capture)));
    }

    [SkippableFact]
    public async Task Compaction_follows_the_key_of_the_table()
    {
        await using var node = await AgingHarness.StartAsync();
        await using var capture = await CreateAsync(node, $"{CaptureHarness.Items} ALTER TABLE items REPLICA IDENTITY FULL");
        await capture.StartAsync("tables=items", "heartbeat=100ms");
        await capture.ValuesAsync("items", 1);

        await capture.RunAsync("ALTER TABLE items DROP CONSTRAINT items_pkey");
        await capture.ExpectAsync("items", "r{id:1,body:a}", "t", "r{id:1,body:a}");
        Assert.Equal(Kept, await node.RetentionOfAsync(TopicOf(capture)));

        await capture.RunAsync("ALTER TABLE items ADD PRIMARY KEY (id)");
        await capture.ValuesAsync("items", 5);
        Assert.Equal(Compacted, await node.RetentionOfAsync(TopicOf(capture)));
    }

    [SkippableFact]
    public async Task A_topic_that_tables_share_is_not_compacted_because_their_keys_can_be_equal()
    {
        await using var node = await AgingHarness.StartAsync();
        await using var capture = await CreateAsync(
            node, $"{CaptureHarness.Items} CREATE TABLE more AS TABLE items; ALTER TABLE more ADD PRIMARY KEY (id)");

        await capture.StartAsync("tables=items,more", "route=merged");

        await node.Connect.ReadAsync("merged", 2);
        Assert.Equal(Kept, await node.RetentionOfAsync("merged"));
    }

    [SkippableTheory]
    [InlineData("postgres")]
    [InlineData("scan")]
    public async Task Rows_that_expired_under_the_default_retention_are_read_again(string kind)
    {
        await using var node = await AgingHarness.StartAsync();
        await using var capture = await CreateAsync(node, CaptureHarness.Items);
        await node.Connect.CreateAsync(capture.Name, kind, $"from={capture.Database.Address}", "tables=public.items");
        var user = await PauseWithDefaultRetentionAsync(node, capture);
        await node.SkipAsync(8);
        await Eventually.TrueAsync(async () => await node.StartOfAsync(TopicOf(capture)) > 0);

        await user.RunAsync("resume");

        await capture.ExpectAsync("items", "r{id:1,body:a}");
        Assert.Equal(Compacted, await node.RetentionOfAsync(TopicOf(capture)));
    }

    [SkippableTheory]
    [InlineData("SELECT", "rc")]
    [InlineData(Large, "rrc")]
    public async Task A_whole_topic_gets_a_snapshot_only_if_its_updates_may_lack_large_values(string sql, string operations)
    {
        await using var node = await AgingHarness.StartAsync();
        await using var capture = await CreateAsync(node, CaptureHarness.Items + sql);
        await capture.StartAsync("tables=items");
        var user = await PauseWithDefaultRetentionAsync(node, capture);

        await user.RunAsync("resume");
        await user.ExpectEqualAsync(1);
        Assert.Contains(Kept, await node.RetentionOfAsync(TopicOf(capture)), StringComparison.Ordinal);
        await capture.RunAsync("INSERT INTO items VALUES (2)");
        await user.ExpectEqualAsync(2);

        Assert.Equal(operations, await capture.OperationsAsync("items"));
    }

    [SkippableFact]
    public async Task A_first_snapshot_truncates_what_another_program_has_written_under_its_name()
    {
        await using var node = await AgingHarness.StartAsync();
        await using var capture = await CreateAsync(node, CaptureHarness.Items);
        await node.Connect.ProduceAsync(TopicOf(capture), ("7", """{"op":"c","after":{"id":7}}"""));

        await capture.StartAsync("tables=items", "compact=on", "truncate-first=on");    // as stored by release 1.5.0

        await capture.ExpectAsync("items", "c{id:7}", "t", "r{id:1,body:a}");
    }

    [SkippableFact]
    public async Task A_reset_does_not_truncate_the_rows_of_another_source()
    {
        await using var node = await AgingHarness.StartAsync();
        await using var first = await CreateAsync(node, CaptureHarness.Items);
        await using var second = await CreateAsync(node, $"{CaptureHarness.Items} UPDATE items SET id = 2");
        await first.StartAsync("tables=items", "route=merged");
        await node.Connect.ReadAsync("merged", 1);
        await second.StartAsync("tables=items", "route=merged");
        await node.Connect.ReadAsync("merged", 2);
        var user = new RemedyDriver(node.Connect, first.Name);

        await user.ResetAsync();

        var records = await node.Connect.ReadAsync("merged", 3);
        Assert.Equal(["""{"id":1}""", """{"id":2}""", """{"id":1}"""], records.Select(each => each.Key));
        await user.FollowAllAsync("rows from before a reset");
        await user.ExpectHealthyAsync();
        await Eventually.TrueAsync(async () => (await node.Connect.ReadAsync("merged", 3))
            .Select(each => each.Key).Reverse().TakeWhile(key => key != "{}").Distinct().Count() == 2);
    }

    [Fact]
    public async Task Dead_letters_do_not_expire()
    {
        await using var node = await AgingHarness.StartAsync();
        await node.Connect.ProduceAsync("old-dead-letters", (null, "from the last release"));
        await node.Connect.ProduceAsync("events", (null, "not JSON"));
        foreach (var name in (string[])["old", "new"]) await node.Connect.CreateAsync(name, "sql", "topics=events", $"to=sqlite:{name}.db");
        await node.Connect.ReadAsync("old-dead-letters", 2);
        await node.Connect.ReadAsync("new-dead-letters", 1);

        await node.SkipAsync(400);
        await node.SkipAsync(8);

        Assert.Equal((0, 0), (await node.StartOfAsync("old-dead-letters"), await node.StartOfAsync("new-dead-letters")));
    }

    [SkippableFact]
    public async Task Verify_fails_if_the_users_retention_has_deleted_rows()
    {
        await using var node = await AgingHarness.StartAsync();
        await using var capture = await CreateAsync(node, CaptureHarness.Items);
        await capture.StartAsync("tables=items");
        await capture.ValuesAsync("items", 1);
        await node.Connect.Client.Admin.AlterConfigsAsync(TopicOf(capture), ConnectHarness.Settings("retention.ms=1000"));
        await node.SkipAsync(8);
        await Eventually.TrueAsync(async () => await node.StartOfAsync(TopicOf(capture)) > 0);
        await new RemedyDriver(node.Connect, capture.Name).ExpectHealthyAsync();

        var run = await capture.ToolAsync("verify", capture.Name);

        Assert.Equal(1, run.ExitCode);
        Assert.Contains("0 rows equal, 1 NOT COMPARED", run.Output + run.Error, StringComparison.Ordinal);
    }

    private static string TopicOf(CaptureHarness capture) => $"{capture.Name}.public.items";

    /// <summary>Leaves the topic as release 1.5.0 has created it.</summary>
    private static async Task<RemedyDriver> PauseWithDefaultRetentionAsync(AgingHarness node, CaptureHarness capture)
    {
        var user = new RemedyDriver(node.Connect, capture.Name);
        await user.ExpectEqualAsync(1);
        await user.RunAsync("pause");
        await node.Connect.Client.Admin.AlterConfigsAsync(
            TopicOf(capture), reset: ["cleanup.policy", "retention.ms", "retention.bytes", "min.compaction.lag.ms"]);
        return user;
    }

    private async Task<CaptureHarness> CreateAsync(AgingHarness node, string sql)
    {
        var database = await server.CreateAsync(sql);
        return new(node.Connect, database, await database.RunAsync("SELECT current_database()"));
    }
}
