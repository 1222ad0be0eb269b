using ActorBroker.Client;
using ActorBroker.Connect.Postgres;

namespace ActorBroker.Connect.Tests.Postgres;

/// <summary>Each loss outlasts its cause, and its printed remedy gives an equal copy.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class PostgresLossTests(PostgresServer server, SharedHarness shared)
    : IClassFixture<PostgresServer>, IClassFixture<SharedHarness>, IAsyncLifetime
{
    private const string Tables = """
        CREATE TABLE "A b" (id int PRIMARY KEY, day date); INSERT INTO "A b" VALUES (1), (2);
        CREATE TABLE t_old (id int PRIMARY KEY) PARTITION BY LIST (id); CREATE TABLE part PARTITION OF t_old FOR VALUES IN (1, 2);
        INSERT INTO t_old VALUES (1)
        """;

    private CaptureHarness? _capture;

    private CaptureHarness Capture => _capture!;

    private RemedyDriver User => new(shared.Harness, Capture.Name);

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _capture?.DisposeAsync().AsTask() ?? Task.CompletedTask;

    [SkippableTheory]
    [InlineData("publication was altered", 1, 1, """
        ALTER PUBLICATION $own SET (publish = 'insert'); DELETE FROM "A b" WHERE id = 1;
        ALTER PUBLICATION $own SET (publish = 'insert, update, delete, truncate')
        """)]
    [InlineData("dead letter", 2, 1, """UPDATE "A b" SET day = '10000-01-01'; UPDATE "A b" SET day = NULL""")]
    [InlineData("was attached", 2, 2, """
        CREATE TABLE more (LIKE t_old); INSERT INTO more VALUES (3); ALTER TABLE t_old ATTACH PARTITION more DEFAULT
        """)]
    [InlineData("a partition of", 2, 0, "DROP TABLE part")]
    [InlineData("the keys of", 2, 1, """ALTER TABLE "A b" ALTER id TYPE bigint""")]
    [InlineData("is lost", 0, 1, """DELETE FROM "A b"; SELECT pg_drop_replication_slot('$own')""")]
    public async Task The_printed_remedy_gives_an_equal_copy(string alarm, int first, int second, string sql)
    {
        await StartAsync("on-schema-change=go-on", "encoding=avro");
        await User.RunAsync("pause");
        await Capture.Database.AwaitResultAsync("", $"SELECT 1 FROM pg_replication_slots WHERE active AND database = '{Capture.Name}'");
        await Capture.RunAsync(sql);
        await User.TryAsync("resume");

        await User.FollowAsync(alarm);

        await User.ExpectEqualAsync(first, second);
    }

    [SkippableTheory]
    [InlineData("was dropped or renamed", "DROP TABLE t_old")]
    [InlineData("a partition of", "DROP TABLE part")]
    [InlineData("the keys of", """ALTER TABLE "A b" ALTER id TYPE text""")]
    public async Task An_accepted_loss_does_not_return(string alarm, string sql)
    {
        await StartAsync("on-schema-change=go-on");
        await Capture.RunAsync(sql);
        await User.ExpectAsync(alarm);

        await User.RunAsync("accept");

        // Only a heartbeat finds the new table, and it checks the others too.
        await Capture.RunAsync("CREATE TABLE later (id int PRIMARY KEY); INSERT INTO later VALUES (1)");
        await Capture.ValuesAsync("later", 1);
        Assert.Contains("no known loss", (await User.TryAsync("accept")).Error, StringComparison.Ordinal);
    }

    [SkippableFact]
    public async Task A_reset_removes_the_rows_that_were_deleted_meanwhile()
    {
        await StartAsync();
        await User.RunAsync("pause");
        await Capture.RunAsync("DELETE FROM t_old");
        await User.RunAsync("offsets", "--reset");
        await User.RunAsync("resume");

        await User.ExpectEqualAsync(2, 0);
    }

    [SkippableFact]
    public async Task A_deleted_topic_is_a_loss()
    {
        await StartAsync();
        await shared.Harness.Client.Admin.DeleteTopicAsync($"{Capture.Name}.public.t_old");
        await Capture.RunAsync("INSERT INTO t_old VALUES (2)");

        await User.FollowAsync("so it lacks rows");

        await User.ExpectEqualAsync(2, 2);
    }

    [SkippableFact]
    public async Task A_reset_truncates_the_topics_of_a_route_by_field()
    {
        _capture = await CaptureHarness.CreateAsync(server, shared, CaptureHarness.Items);
        await Capture.StartAsync("tables=items", "route={topic}_{field:body}");
        await Capture.ValuesAsync("items_a", 1);

        await User.RunAsync("offsets", "--reset");

        await Capture.ExpectAsync("items_a", "r{id:1,body:a}", "t", "r{id:1,body:a}");
    }

    [SkippableTheory]
    [InlineData("would share", "CREATE TABLE \"t.old\" (id int PRIMARY KEY)", "DROP TABLE \"t.old\"")]
    [InlineData("not logged", "ALTER TABLE part SET UNLOGGED", "ALTER TABLE part SET LOGGED")]
    [InlineData("no primary key", "ALTER TABLE t_old DROP CONSTRAINT t_old_pkey", "ALTER TABLE t_old ADD PRIMARY KEY (id)")]
    public async Task One_tables_problem_does_not_stop_the_others(string alarm, string cause, string remedy)
    {
        await StartAsync();
        await Capture.RunAsync(cause);
        await User.ExpectAsync(alarm);

        await Capture.RunAsync("""INSERT INTO t_old VALUES (2); INSERT INTO "A b" VALUES (3)""");

        Assert.Null((await User.StatusAsync(_ => true)).Error);
        await Capture.ValuesAsync("A_20b", 3);
        await Capture.RunAsync(remedy);
        await User.ExpectEqualAsync(3, 2);
    }

    [SkippableFact]
    public async Task A_named_authority_refuses_a_server_without_its_certificate()
    {
        StoreServers.WriteCertificate(shared.Harness.Folder);
        var context = shared.Harness.Context("tls", $"to={(await server.CreateAsync()).Address};Root Certificate=certificate.pem");
        await using var database = new Database(Database.AddressOf(context, "to"));

        var refusal = await Assert.ThrowsAsync<Npgsql.NpgsqlException>(() => database.VersionAsync(default));

        Assert.Contains("SSL", refusal.Message, StringComparison.Ordinal);
        Assert.Contains("SSL Mode=VerifyCA", Database.AddressOf(context, "to"), StringComparison.Ordinal);
    }

    private async Task StartAsync(params string[] settings)
    {
        _capture = await CaptureHarness.CreateAsync(server, shared, Tables);
        await Capture.StartAsync(["tables=public.*", "heartbeat=100ms", .. settings]);
        await User.ExpectEqualAsync(2, 1);
    }
}
