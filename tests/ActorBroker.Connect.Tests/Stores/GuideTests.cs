namespace ActorBroker.Connect.Tests.Stores;

/// <summary>Runs the commands of docs/connect-your-stores.md, with the ports of the test's servers.</summary>
[Trait(Tier.Name, Tier.Integration)]
[Collection(nameof(SinkServers))]
public sealed class GuideTests(SinkServers sinks, StoreServers stores) : IClassFixture<StoreServers>
{
    [SkippableFact]
    public async Task The_guide_takes_two_databases_to_three_targets()
    {
        using var terminal = new Terminal();
        await using var mariaDb = new MySqlServer(MySqlServers.MariaDb);
        var search = sinks.SearchAsync();
        await Task.WhenAll(search, stores.Redis.StartAsync(), FillAsync(mariaDb));
        terminal.Replacements["3306"] = $"{mariaDb.Port}";
        terminal.Replacements["27017"] = $"{stores.Mongo.Port}";
        terminal.Replacements["6379"] = $"{stores.Redis.Port}";
        terminal.Replacements["9200"] = $"{new Uri(await search).Port}";
        var recipe = new Recipe("connect-your-stores.md");

        await using var node = await terminal.StartNodeAsync(recipe.Next("actorbroker-node"));
        foreach (var step in (string[])["connect mysql", "connect mongodb", "connect redis", "connect opensearch", "UPDATE orders"])
        {
            await terminal.RunAsync(recipe.Next(step));
        }

        await terminal.RetryAsync(recipe.Next("redis-cli"), "^5$");
        await terminal.RetryAsync(recipe.Next("curl"), "Red apples");
        await terminal.RetryAsync(recipe.Next("query"), "Red apples,5");
        await terminal.RetryAsync(recipe.Next("connect verify"), "equal");
        recipe.AssertFinished();
    }

    private async Task FillAsync(MySqlServer mariaDb)
    {
        await mariaDb.CreateAsync("""
            CREATE DATABASE shop; CREATE TABLE shop.orders (id int PRIMARY KEY, product varchar(20), amount int);
            INSERT INTO shop.orders VALUES (1, 'a1', 2), (2, 'p1', 3); CREATE USER shop@localhost IDENTIFIED BY 'secret';
            GRANT SELECT, UPDATE ON shop.* TO shop@localhost; GRANT REPLICATION SLAVE, BINLOG MONITOR ON *.* TO shop@localhost
            """);
        await stores.Mongo.StartAsync();
        await stores.Mongo.Client.GetDatabase("catalog").InsertAsync(
            "products", """{ _id: "a1", title: "Red apples", tags: ["fruit"] }""", """{ _id: "p1", title: "Pears" }""");
    }
}
