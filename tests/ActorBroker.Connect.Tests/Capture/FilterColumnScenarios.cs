namespace ActorBroker.Connect.Tests.Capture;

/// <summary>The ways in which a filter can lack its column, for every source that reads a database's log.</summary>
internal sealed class FilterColumnScenarios(ConnectHarness harness, string connector, string schema, Func<string, Task> run)
{
    public const string Jobs =
        "CREATE TABLE jobs (id int PRIMARY KEY, st text, note text); INSERT INTO jobs VALUES (1, 'open', ''), (2, 'done', 'secret');";

    public const string Filter = "filter=st = 'open'";
    private const string Both = "filter=(st = 'open') and (state = 'open')";

    private const string Migration = """
        INSERT INTO jobs VALUES (3, 'done', 'secret'); ALTER TABLE jobs RENAME COLUMN st TO state;
        INSERT INTO jobs VALUES (4, 'done', 'secret'), (5, 'open', '')
        """;

    private RemedyDriver User => new(harness, connector);

    /// <param name="others">The rows of each table that comes before <c>jobs</c>.</param>
    public async Task ExpectRenameNoticedAsync(params long[] others)
    {
        await User.RunAsync("pause");
        await run(Migration);

        // With no other table to continue, the connector stops, and the command may already report that.
        var resumed = await User.TryAsync("resume");
        if (others is not []) resumed.Ok();

        await User.ExpectAsync("jobs has lost the column st");
        await User.RunAsync("restart", "--set", Both);
        await FinishMigrationAsync(others);
    }

    public async Task ExpectPreparedRenameToContinueAsync()
    {
        await User.RunAsync("restart", "--set", Both);
        await User.ExpectAsync("filter names state, which no captured table has");

        await run(Migration);

        await FinishMigrationAsync([]);
    }

    public async Task ExpectMisspelledColumnReportedAsync()
    {
        await User.RunAsync("restart", "--set", "filter=ts = 'open'");
        await User.ExpectAsync("filter names ts, which no captured table has");
        await run("INSERT INTO jobs VALUES (3, 'done', '')");
        await PublishedAsync("\"id\":3");

        await User.RunAsync("restart", "--set", Filter);
        await User.RunAsync("snapshot", $"{schema}.jobs");

        await User.ExpectEqualAsync(1);
    }

    private async Task FinishMigrationAsync(long[] others)
    {
        await PublishedAsync("\"id\":5");
        await User.ExpectAsync("filter names st, which no captured table has");
        await User.RunAsync("restart", "--set", "filter=state = 'open'");
        await User.ExpectEqualAsync([.. others, 2]);
        Assert.DoesNotContain("secret", await PublishedAsync(""), StringComparison.Ordinal);
    }

    private Task<string> PublishedAsync(string awaited) => Eventually.GetAsync(
        async () => string.Concat((await harness.ReadAsync($"{connector}.{schema}.jobs", 1)).Select(record => record.Value)),
        published => published.Contains(awaited, StringComparison.Ordinal), ConnectHarness.TimeLimit);
}
