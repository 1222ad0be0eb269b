using ActorBroker.Clients.Acceptance.Programs;

namespace ActorBroker.Connect.Tests.Postgres;

/// <summary>Runs the commands of docs/cdc-to-iceberg.md, in its variant for one machine.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class IcebergGuideTests(PostgresServer postgres) : IClassFixture<PostgresServer>, IDisposable
{
    private const string Page = "cdc-to-iceberg.md", Capture = "3. Capture the database", Query = "5. Query it";

    private readonly Terminal _terminal = new();

    public void Dispose() => _terminal.Dispose();

    [SkippableFact]
    public async Task A_secured_cluster_keeps_a_table_of_the_database_that_an_analyst_can_query()
    {
        await CreateShopAsync();
        var setup = new Recipe(Page, "On one machine");
        await _terminal.RunAsync($"{setup.Next("security init")}\n{setup.Next("mkdir")}");
        _terminal.LocalizeFiles("secure");
        var (export, start) = (setup.Next("export"), setup.Next("node-1/node.hocon"));
        setup.AssertFinished();
        await using ChildProcess first = StartNode(1), second = StartNode(2), third = StartNode(3);
        _terminal.Variables["ACTORBROKER_CLIENT_CONFIG"] = await _terminal.RunAsync($"{export}\nprintenv ACTORBROKER_CLIENT_CONFIG");
        await _terminal.RetryAsync("actorbroker cluster nodes", "(?s)(online.*){3}");

        await CaptureAsync();
        var tables = new Recipe(Page, "4. Enable the tables");
        await _terminal.RunAsync(tables.Next("table.enable"));
        await _terminal.RetryAsync(tables.Next("connect status"), "(?m)^table-shop-public-orders-.* running");
        tables.AssertFinished();
        await QueryAsAnalystAsync();

        ChildProcess StartNode(int id) => _terminal.Start($"{export}\n{start.Replace("node-1", $"node-{id}", StringComparison.Ordinal)}");
    }

    private async Task CreateShopAsync()
    {
        var server = await postgres.CreateAsync("CREATE ROLE shop LOGIN");
        await server.RunAsync("CREATE DATABASE shop");
        await postgres.Of("shop").RunAsync(
            "CREATE TABLE orders (id int PRIMARY KEY, item text); ALTER TABLE orders OWNER TO shop; INSERT INTO orders VALUES (1, 'tea')");
        _terminal.Write("prepare.sql", Manual.Block(Page, Capture, "sql"));
        await _terminal.RunAsync(
            $"'{PostgresServer.Psql}' -h 127.0.0.1 -p {postgres.Port} -U postgres -v ON_ERROR_STOP=1 -f prepare.sql shop");
        _terminal.Replacements["db.example.com"] = $"127.0.0.1;Port={postgres.Port}";
        foreach (var id in Enumerable.Range(1, 3)) _terminal.Replacements[$"broker-{id}.example.com"] = "127.0.0.1";
    }

    private async Task CaptureAsync()
    {
        var recipe = new Recipe(Page, Capture);
        await _terminal.RunAsync(recipe.Next("connect postgres"));
        await _terminal.RetryAsync("actorbroker topics list", "shop.public.orders");
        await using var consumer = await _terminal.StartAsync(recipe.Next("--follow"), "tea");
        recipe.AssertFinished();

        await postgres.Of("shop").RunAsync("INSERT INTO orders VALUES (2, 'milk')");
        await Eventually.TrueAsync(() => consumer.Output.Contains("milk", StringComparison.Ordinal), Terminal.TimeLimit);
    }

    private async Task QueryAsAnalystAsync()
    {
        var recipe = new Recipe(Page, Query);
        await _terminal.RunAsync($"echo analyst-password | {recipe.Next("users set")}");
        await _terminal.RunAsync($"{recipe.Next("acls allow")}\ncp secure/authority.crt .");
        var properties = Manual.Block(Page, Query, "properties").Replace("…", "analyst-password", StringComparison.Ordinal);
        _terminal.Write("analyst.properties", _terminal.Localize(properties));

        await _terminal.RetryAsync(recipe.Next("query -F analyst.properties"), "(?m)^2$");
        await _terminal.RetryAsync("actorbroker consume shop.public.orders --decode -F analyst.properties", "\"item\":\"milk\"");
        recipe.AssertFinished();
    }
}
