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
        Assert.Contains("or write state? if the field may be absent", (await User.TryAsync("restart", "--set", Both)).FailedWith(1).Error);
        await User.RunAsync("restart", "--set", "filter=(st = 'open') and (state? = 'open')");

        await run(Migration);

        await FinishMigrationAsync([]);
    }

    public async Task ExpectMisspelledColumnReportedAsync()
    {
        var refused = (await User.TryAsync("restart", "--set", "filter=ts = 'open'")).FailedWith(1);
        Assert.Contains("filter names ts, but the fields are id, st, note", refused.Error, StringComparison.Ordinal);

        await run("INSERT INTO jobs VALUES (3, 'done', 'secret'), (4, 'open', '')");

        Assert.DoesNotContain("secret", await PublishedAsync("\"id\":4"), StringComparison.Ordinal);
        await User.ExpectEqualAsync(2);
    }

    private async Task FinishMigrationAsync(long[] others)
    {
        await PublishedAsync("\"id\":5");
        await User.RunAsync("restart", "--set", "filter=state = 'open'");
        await User.ExpectEqualAsync([.. others, 2]);
        Assert.DoesNotContain("secret", await PublishedAsync(""), StringComparison.Ordinal);
    }

    private Task<string> PublishedAsync(string awaited) => Eventually.GetAsync(
        async () => string.Concat((await harness.ReadAsync($"{connector}.{schema}.jobs", 1)).Select(record => record.Value)),
        published => published.Contains(awaited, StringComparison.Ordinal), ConnectHarness.TimeLimit);
}
