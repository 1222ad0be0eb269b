using System.Text.RegularExpressions;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.MultiNode.Support;

namespace ActorBroker.Connect.Tests.Stores;

/// <summary>Runs the recipe of docs/connectors/clickhouse.md on the changes of a PostgreSQL table.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class ClickHouseTests(PostgresServer postgres, SharedHarness shared) : IClassFixture<PostgresServer>,
    IClassFixture<SharedHarness>
{
    private const string Server = "/usr/sbin/clickhouse-server", Page = "connectors/clickhouse.md";
    private static readonly ClientProgram Program = new(
        "ClickHouse", "apt-get install -y clickhouse-server", () => Task.FromResult(File.Exists(Server)));
    private readonly ConnectHarness _harness = shared.Harness;
    private readonly int _port = FreePorts.Take();

    [SkippableFact]
    [Trait(Tier.Name, Tier.Gate)]
    public async Task The_recipe_keeps_the_current_rows_skips_aborted_records_and_fails_after_a_truncate_until_it_is_refilled()
    {
        await Program.RequireAsync();
        var database = await postgres.CreateAsync("""
            CREATE TABLE orders (id int PRIMARY KEY, title text); ALTER TABLE orders REPLICA IDENTITY FULL;
            INSERT INTO orders VALUES (1, 'old'), (2, 'gone'), (3, E'a, "after":{ \\ ü\177')
            """);
        await _harness.CreateAsync("shop", "postgres", $"from={database.Address}", "tables=orders", "partitions=2", "tombstones=off");
        await _harness.ReadAsync("shop.public.orders", 3);
        await using (var producer = _harness.Client.CreateProducer<string, string>(new() { TransactionalId = "aborted" }))
        {
            await using var transaction = await producer.BeginTransactionAsync();
            await producer.SendAsync(new("shop.public.orders", "9", """{"after":{"id":9}}"""));
            await transaction.AbortAsync();
        }

        await using var server = await StartAsync();
        var recipe = Manual.BlocksOf(Page, "sql").Replace("127.0.0.1:9092", _harness.Node.Bootstrap, StringComparison.Ordinal);
        foreach (var statement in Regex.Split(recipe.Trim(), ";\n")) Assert.Equal("", await QueryAsync(statement));
        await database.RunAsync(
            "UPDATE orders SET title = 'new' WHERE id = 1; DELETE FROM orders WHERE id = 2; INSERT INTO orders VALUES (4, 'x'), (5, 'y')");

        await Eventually.GetAsync(
            () => server.HasExited
                ? throw new InvalidOperationException(server.Output)
                : QueryAsync("SELECT id, title FROM orders ORDER BY id FORMAT TabSeparatedRaw"),
            rows => rows == "1\tnew\n3\ta, \"after\":{ \\ ü\u007f\n4\tx\n5\ty\n", ConnectHarness.TimeLimit);

        // These rows follow the truncate events of both partitions.
        await database.RunAsync("TRUNCATE orders; INSERT INTO orders SELECT i, 'z' FROM generate_series(11, 20) i");
        await AwaitAsync("SELECT count() FROM orders_changes FINAL WHERE id > 10", "10\n");
        Assert.Contains("throwIf", await QueryAsync("SELECT title FROM orders WHERE id = 1"), StringComparison.Ordinal);
        Assert.Equal("", await QueryAsync("TRUNCATE TABLE orders_changes"));
        (await CliRun.OfAsync("connect", "snapshot", "shop", "public.orders", "-b", _harness.Node.Bootstrap, "--timeout", "90")).Ok();
        await AwaitAsync("SELECT count(), min(id) FROM orders", "10\t11\n");

        Task AwaitAsync(string sql, string expected) =>
            Eventually.GetAsync(() => QueryAsync(sql), rows => rows == expected, ConnectHarness.TimeLimit);
    }

    private async Task<ChildProcess> StartAsync()
    {
        var (folder, settings) = (_harness.Folder, Manual.BlocksOf(Page, "xml").Split('\n'));
        await File.WriteAllTextAsync($"{folder}/config.xml", $"""
            <yandex>
              <listen_host>127.0.0.1</listen_host><http_port>{_port}</http_port><path>{folder}/clickhouse/</path>
              <logger><console>1</console><level>warning</level></logger><mark_cache_size>5368709120</mark_cache_size>
              <users_config>users.xml</users_config>{settings[1]}
            </yandex>
            """);
        await File.WriteAllTextAsync($"{folder}/users.xml", $"""
            <yandex>
              <profiles><default/>{settings[0]}</profiles><quotas><default/></quotas>
              <users><default><password/><networks><ip>127.0.0.1</ip></networks><profile>default</profile><quota>default</quota></default></users>
            </yandex>
            """);
        var server = ChildProcess.Start(Server, [$"--config-file={folder}/config.xml"], workingFolder: folder);
        await Eventually.TrueAsync(
            async () => server.HasExited || await Record.ExceptionAsync(() => QueryAsync("SELECT 1")) is null, ConnectHarness.TimeLimit);
        Assert.False(server.HasExited, server.Output);
        return server;
    }

    private async Task<string> QueryAsync(string sql)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var response = await http.PostAsync($"http://127.0.0.1:{_port}/", new StringContent(sql));
        return await response.Content.ReadAsStringAsync();
    }
}
