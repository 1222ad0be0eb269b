using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.Connect.Tests.Hosting;

namespace ActorBroker.Connect.Tests.Catalogs;

[Collection(nameof(CatalogNode))]
[Trait(Tier.Name, Tier.Integration)]
public sealed class TableQueryTests(SecuredNode node)
{
    [Fact]
    public async Task Every_query_sees_each_record_once_while_the_table_commits()
    {
        await node.CreateTableAsync("counted", "append", ("a", """{"n":1}"""));
        for (var n = 2; n <= 6; n++)
        {
            await node.SendAsync("counted", ("a", $$"""{"n":{{n}}}"""));

            var run = (await node.QueryAsync("admin", "select count(*), count(distinct n), max(n) from counted")).Ok();

            Assert.Equal(($"{n},{n},{n}", ""), (run.Lines[1], run.Error));
        }
    }

    [Fact]
    public async Task Updates_deletes_and_new_columns_in_the_log_apply_to_the_snapshot_for_any_reader_of_the_topic()
    {
        const string Sql = "select _key, n, note from db.public.stock order by 1";
        string[] expected = ["_key,n,note", "b,20,new", "d,4,", "e,5,"], catalog = ["--catalog", $"{node.Url}/iceberg"];
        await node.CreateTableAsync("db.public.stock", "upsert", [.. "abcd".Select((key, i) => ($"{key}", $$"""{"n":{{i + 1}}}"""))]);
        await node.CommitAsync("db.public.stock", ("c", null));
        await node.PauseTableAsync("db.public.stock");
        await node.SendAsync("db.public.stock", ("a", null), ("b", """{"n":20,"note":"new"}"""), ("e", """{"n":5}"""));
        await node.AddReaderAsync("clerk", "db.public.stock");

        var direct = (await node.QueryAsync("admin", Sql)).Ok();
        var throughNode = (await node.QueryAsync("clerk", Sql, catalog)).Ok();

        Assert.Equal(expected, direct.Lines);
        Assert.Equal(expected, throughNode.Lines);
        Assert.Empty(direct.Error + throughNode.Error);
        Assert.Contains("--catalog", (await node.QueryAsync("clerk", Sql)).FailedWith(1).Error, StringComparison.Ordinal);
        Assert.Contains("ends in /iceberg", (await node.QueryAsync("clerk", Sql, "--catalog", node.Url)).Error, StringComparison.Ordinal);
        Assert.Empty((await node.QueryAsync("shop", Sql, catalog)).FailedWith(1).Output);
    }

    [Fact]
    public async Task Only_a_declared_type_can_turn_a_value_into_a_null()
    {
        await node.CreateTableAsync("dated", "append", ("a", """{"n":1}"""));
        await Declare("paid:date");
        await node.CommitAsync("dated", ("b", """{"n":2,"paid":"2026-01-02"}"""), ("c", """{"n":3,"paid":"soon"}"""));
        Assert.Equal("1", (await node.QueryAsync("admin", "select count(paid) from dated")).Ok().Lines[1]);

        await Declare("n:long");
        await node.CommitAsync("dated", ("d", """{"n":4}"""));

        var refused = await node.QueryAsync("admin", "select count(paid) from dated");
        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("add WHERE _errors IS NULL", refused.Error, StringComparison.Ordinal);
        Assert.Equal("1", (await node.QueryAsync("admin", "select count(paid) from dated WHERE _errors IS NULL")).Ok().Lines[1]);
        Assert.Equal("10", (await node.QueryAsync("admin", "select sum(n) from dated")).Ok().Lines[1]);

        async Task Declare(string columns)
        {
            await node.Administrator.Admin.AlterConfigsAsync("dated", new Dictionary<string, string> { [TableNames.Columns] = columns });

            // The writer reads its settings before each step, so the second of two commits has them.
            await node.CommitAsync("dated", ("z", "{}"));
            await node.CommitAsync("dated", ("z", "{}"));
        }
    }

    [Fact]
    public async Task Query_computes_the_key_files_that_another_engine_has_deleted()
    {
        await node.CreateTableAsync("swept", "upsert", ("a", """{"n":1}"""), ("b", """{"n":2}"""));
        var location = (string)(await node.CommitAsync("swept", ("c", """{"n":3}""")))["location"]!;
        await node.PauseTableAsync("swept");
        var keyFiles = Directory.GetFiles(Path.Combine(new Uri(location).LocalPath, "data"), "*.keys");
        Array.ForEach(keyFiles, File.Delete);
        await node.SendAsync("swept", ("a", """{"n":10}"""));

        var throughNode = (await node.QueryAsync("admin", "select sum(n) from swept", "--catalog", $"{node.Url}/iceberg")).Ok();
        var direct = (await node.QueryAsync("admin", "select sum(n) from swept")).Ok();

        Assert.NotEmpty(keyFiles);
        Assert.Equal(("15", "15"), (throughNode.Lines[1], direct.Lines[1]));
    }

    [Fact]
    public async Task A_column_may_have_the_name_that_DuckDB_gives_to_row_numbers()
    {
        await node.CreateTableAsync(
            "numbered", "upsert", [.. "abcdef".Select((key, i) => ($"{key}", $$"""{"File_Row_Number":{{5 - i}}}"""))]);
        await node.CommitAsync("numbered", ("b", null));

        var run = await node.QueryAsync("admin", "select _key, file_row_number from numbered where file_row_number < 5 order by 1");

        Assert.Equal(["c,3", "d,2", "e,1", "f,0"], run.Ok().Lines[1..]);
    }

    [Theory, InlineData("gapped"), InlineData("unkeyed")]
    public async Task A_table_that_lacks_records_fails_its_queries_until_the_loss_is_accepted(string topic)
    {
        string[] catalog = ["--catalog", $"{node.Url}/iceberg"];
        var (sql, connectors) = ($"select sum(n) from {topic}", new ConnectorCatalog(node.Administrator));
        await node.CreateTableAsync(topic, "upsert", ("a", """{"n":1}"""));
        await node.AddReaderAsync($"{topic}-reader", topic);
        await node.PauseTableAsync(topic);
        await node.SendAsync(topic, (topic == "gapped" ? "b" : null!, """{"n":2}"""));
        if (topic == "gapped") await node.Administrator.Admin.DeleteRecordsAsync(new(topic, 0), new(2));

        var inLog = (await node.QueryAsync("admin", sql)).FailedWith(1);
        var writer = (await connectors.ListAsync()).Values.Single(each => each.Settings["topic"] == topic);
        await connectors.PutAsync(writer with { Goal = ConnectorGoal.Run });
        await node.CommitAsync(topic, ("c", """{"n":4}"""));
        var inTable = (await node.QueryAsync("admin", sql)).FailedWith(1);
        var throughNode = (await node.QueryAsync($"{topic}-reader", sql, catalog)).FailedWith(1);

        var accept = $"connect accept {writer.Name} {topic}";
        Assert.All([inLog, inTable, throughNode], run => Assert.Contains($"`actorbroker {accept} --", run.Error, StringComparison.Ordinal));
        (await CliRun.OfAsync([.. accept.Split(' '), "-b", node.Bootstrap, "-F", $"{node.Process.Folder}/client.properties"])).Ok();
        Assert.All(
            [await node.QueryAsync("admin", sql), await node.QueryAsync($"{topic}-reader", sql, catalog)],
            run => Assert.Equal(("5", ""), (run.Ok().Lines[1], run.Error)));
    }

    [Fact]
    public async Task The_cache_is_private_and_keeps_only_the_files_of_the_current_version()
    {
        var cache = Path.Combine(node.Process.Folder, "it's [a] cache");
        await node.CreateTableAsync("cached", "upsert", ("a", """{"n":1}"""));
        var first = await CachedAfterQueryAsync();

        await node.CommitAsync("cached", ("a", """{"n":2}"""));
        var second = await CachedAfterQueryAsync();

        Assert.Contains(second, file => file.EndsWith(".parquet", StringComparison.Ordinal));
        Assert.Empty(first.Intersect(second));
        foreach (var file in second)
        {
            if (!OperatingSystem.IsWindows()) Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file));
        }

        async Task<string[]> CachedAfterQueryAsync()
        {
            (await node.QueryAsync("admin", "select n from cached", "--catalog", $"{node.Url}/iceberg")).Ok();
            var files = Directory.GetFiles(cache, "0*", SearchOption.AllDirectories);
            return Array.FindAll(files, file => file.Contains("table-cached-", StringComparison.Ordinal));
        }
    }

    [Theory]
    [InlineData("anonymous", "", "set basic.auth.user.info")]
    [InlineData("mistyped", "basic.auth.user.info=admin:wrong", "wrong user or password")]
    public async Task A_failed_authentication_at_the_catalog_names_the_property(string topic, string credentials, string remedy)
    {
        await node.CreateTableAsync(topic, "append", ("a", """{"n":1}"""));
        using var folder = new TemporaryFolder();
        var config = Path.Combine(folder.Path, "client.properties");
        await File.WriteAllTextAsync(config, await File.ReadAllTextAsync($"{node.Process.Folder}/client.properties") + credentials);

        var run = await CatalogNode.QueryAsync(
            node.Bootstrap, folder.Path, [$"select * from {topic}", "-F", config, "--catalog", $"{node.Url}/iceberg"]);

        Assert.Contains(remedy, run.FailedWith(1).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_main_tool_starts_the_engine_and_passes_on_its_arguments_and_exit_code()
    {
        await node.CreateTableAsync("by-process", "append", ("a", """{"n":41}"""));

        // Runs the CLI from ActorBroker.Query's output directory. The tests' directory lacks libraries that the programs need, because the
        // tests get those from the ASP.NET Core shared framework.
        var tests = new DirectoryInfo(AppContext.BaseDirectory);
        var tool = Path.Combine(tests.FullName, "..", "..", "ActorBroker.Query", tests.Name, "ActorBroker.Cli.dll");
        string[] command =
            [tool, "-b", node.Bootstrap, "query", "-F", $"{node.Process.Folder}/client.properties", "--cache", node.Process.Folder];

        var done = await ChildProcess.RunAsync(
            "dotnet", [.. command, "--json", "select n + 1 m from \"by-process\""], ConnectHarness.TimeLimit);
        var refused = await ChildProcess.RunAsync("dotnet", [.. command, "drop table orders"], ConnectHarness.TimeLimit);

        Assert.Equal((0, """{"m":42}""", 2), (done.ExitCode, done.Output.Trim(), refused.ExitCode));
    }
}
