namespace ActorBroker.Connect.Tests.Postgres;

/// <summary>Jobs that replace rows without changes in the WAL end with equal copies, and harmless ones raise no alarm.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class PostgresNightlyJobTests(PostgresServer server, SharedHarness shared)
    : IClassFixture<PostgresServer>, IClassFixture<SharedHarness>, IAsyncLifetime
{
    private const string Tables = """
        CREATE TABLE t (id int PRIMARY KEY) PARTITION BY RANGE (id);
        CREATE TABLE t1 PARTITION OF t FOR VALUES FROM (0) TO (10); CREATE TABLE t2 PARTITION OF t FOR VALUES FROM (10) TO (20);
        CREATE TABLE unused PARTITION OF t FOR VALUES FROM (20) TO (30); INSERT INTO t VALUES (1), (2), (11); CREATE SCHEMA staging
        """;

    private const string Reload = "TRUNCATE t1; INSERT INTO t VALUES (2), (3); ANALYZE t1";
    private const string Exchange = """
        CREATE TABLE staging.t1 (LIKE t INCLUDING ALL); INSERT INTO staging.t1 VALUES (3); DROP TABLE t1;
        ALTER TABLE t ATTACH PARTITION staging.t1 FOR VALUES FROM (0) TO (10)
        """;

    private CaptureHarness? _capture;

    private CaptureHarness Capture => _capture!;

    private RemedyDriver User => new(shared.Harness, Capture.Name);

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _capture?.DisposeAsync().AsTask() ?? Task.CompletedTask;

    [SkippableTheory]
    [InlineData("")]
    [InlineData("ALTER TABLE loaded RENAME TO t4;")]
    public async Task A_table_that_is_loaded_and_then_attached_raises_no_alarm(string rename)
    {
        _capture = await CaptureHarness.CreateAsync(
            server, shared, $"{Tables}; CREATE TABLE loaded (id int PRIMARY KEY); INSERT INTO loaded VALUES (31)");
        await Capture.StartAsync("tables=public.*", "heartbeat=100ms");
        await User.ExpectEqualAsync(1, 3);

        await Capture.RunAsync($"ALTER TABLE t ATTACH PARTITION loaded FOR VALUES FROM (30) TO (40); {rename}");

        await Capture.AwaitReviewAsync();
        await User.ExpectEqualAsync(4);
    }

    [SkippableTheory]
    [InlineData(3, Reload)]
    [InlineData(3, Reload, true)]
    [InlineData(1, "TRUNCATE t1, t2, unused; INSERT INTO t VALUES (2); ANALYZE t")]
    [InlineData(1, "ALTER TABLE t ADD note text; COMMIT; TRUNCATE t1, t2, unused; INSERT INTO t VALUES (2)", true)]
    [InlineData(2, Exchange)]
    [InlineData(2, Exchange, true)]
    public async Task A_reloaded_partition_needs_no_operator(int rows, string job, bool isPaused = false)
    {
        await StartAsync();
        if (isPaused) await User.RunAsync("pause");

        await Capture.RunAsync(job);

        if (isPaused) await User.RunAsync("resume");
        await Capture.AwaitReviewAsync();
        await User.ExpectEqualAsync(rows);
    }

    [SkippableTheory]
    [InlineData("VACUUM FULL t1")]
    [InlineData("VACUUM FULL t")]
    [InlineData("CLUSTER t1 USING t1_pkey")]
    [InlineData("DROP TABLE unused")]
    [InlineData("CREATE TABLE later PARTITION OF t FOR VALUES FROM (30) TO (40)")]
    [InlineData("CREATE ROLE keeper SUPERUSER; ALTER PUBLICATION $own OWNER TO keeper")]
    [InlineData("TRUNCATE t; INSERT INTO t VALUES (4), (5), (6)", "rrrtccc")]
    public async Task Maintenance_raises_no_alarm_and_republishes_no_row(string sql, string operations = "rrr")
    {
        await StartAsync();

        await Capture.RunAsync(sql);

        await Capture.AwaitReviewAsync();
        await User.ExpectEqualAsync(3);
        Assert.Equal(operations, await Capture.OperationsAsync("t"));
    }

    [SkippableTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_migration_that_rewrites_all_partitions_is_no_reload(bool isPaused)
    {
        await StartAsync();
        if (isPaused) await User.RunAsync("pause");

        await Capture.RunAsync("ALTER TABLE t ADD chance float8 DEFAULT random()");

        if (isPaused) await User.RunAsync("resume");
        await Capture.AwaitReviewAsync();
        await User.ExpectEqualAsync(3);
        Assert.Equal("rrrrrr", await Capture.OperationsAsync("t"));
    }

    [SkippableFact]
    public async Task A_reload_does_not_remove_the_history_that_the_user_has_kept()
    {
        await StartAsync();
        await Capture.RunAsync("DROP TABLE t2");
        await User.ExpectAsync("a partition of");
        await User.RunAsync("accept");

        await Capture.RunAsync(Reload);

        await User.ExpectAsync("a partition of");
        Assert.DoesNotContain('t', await Capture.OperationsAsync("t"));
        await User.FollowAsync("a partition of");
        await User.ExpectEqualAsync(2);
        await Capture.RunAsync("TRUNCATE t1; INSERT INTO t VALUES (4)");
        await Capture.AwaitReviewAsync();
        await User.ExpectEqualAsync(1);
    }

    [SkippableTheory]
    [InlineData("INSERT INTO t VALUES (21); DROP TABLE unused", true)]
    [InlineData("INSERT INTO t VALUES (21); DROP TABLE unused", false)]
    [InlineData("CREATE TABLE brief PARTITION OF t DEFAULT; INSERT INTO t VALUES (31); DROP TABLE brief", true)]
    public async Task A_partition_that_was_filled_and_dropped_between_two_reviews_is_a_loss(string sql, bool isPaused)
    {
        await StartAsync();
        if (isPaused) await User.RunAsync("pause");

        await Capture.RunAsync(sql);

        if (isPaused) await User.RunAsync("resume");
        await User.FollowAsync("a partition of");
        await User.ExpectEqualAsync(3);
    }

    [SkippableFact]
    public async Task An_unused_partition_that_was_dropped_during_a_pause_is_no_loss()
    {
        await StartAsync();
        await User.RunAsync("pause");

        await Capture.RunAsync("DROP TABLE unused");

        await User.RunAsync("resume");
        await Capture.AwaitReviewAsync();
        await User.ExpectEqualAsync(3);
    }

    [SkippableFact]
    public async Task Swapping_a_table_needs_no_operator_even_if_a_pattern_selects_the_staging_table()
    {
        _capture = await CaptureHarness.CreateAsync(server, shared, "CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (0)");
        await Capture.StartAsync("tables=public.*", "heartbeat=100ms");
        await User.ExpectEqualAsync(1);

        foreach (var night in (int[])[1, 2])
        {
            string[] steps =
            [
                $"CREATE TABLE t_new (LIKE t INCLUDING ALL); INSERT INTO t_new VALUES ({night}), ({night + 10})",
                "ALTER TABLE t RENAME TO t_old; ALTER TABLE t_new RENAME TO t",
                "DROP TABLE t_old",
            ];
            foreach (var step in steps)
            {
                await Capture.RunAsync(step);
                await Capture.AwaitReviewAsync();
                Assert.All(await User.VerifyAsync(), result => Assert.True(result is { Error: null, Different: 0 }, $"{result}"));
            }
        }

        await User.ExpectEqualAsync(2);
        Assert.Equal(0, (await User.StatusAsync(_ => true)).Failures);
        await Capture.RunAsync("CREATE TABLE t_old (id int PRIMARY KEY); INSERT INTO t_old VALUES (1)");
        await Capture.AwaitReviewAsync();
        await User.ExpectEqualAsync(2, 1);
        await Capture.RunAsync("DROP TABLE t_old");
        await User.ExpectAsync("t_old was dropped or renamed");
    }

    private async Task StartAsync()
    {
        _capture = await CaptureHarness.CreateAsync(server, shared, Tables);
        await Capture.StartAsync("tables=public.*", "heartbeat=100ms");
        await User.ExpectEqualAsync(3);
        await Capture.AwaitReviewAsync();
    }
}
