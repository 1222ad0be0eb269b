using ActorBroker.Clients.Acceptance.Programs;

namespace ActorBroker.Connect.Tests.Scan;

/// <summary>Runs the commands of docs/connectors/scan.md that need no other database. <see cref="TemplateWorker"/> does what the others
/// do.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class ScanGuideTests
{
    [SkippableFact]
    public async Task The_guide_copies_a_table_and_a_query_and_accepts_a_mass_delete()
    {
        await ClientPrograms.Sqlite.RequireAsync();
        using var terminal = new Terminal();
        var (shop, recipe) = (ScanDatabase.Of($"sqlite:{terminal.Write("connect/shop.db", "")}"), new Recipe("connectors/scan.md"));
        await terminal.RunAsync($"{recipe.Next("CREATE TABLE")}\n{recipe.Next("INSERT")}");
        await using var node = await terminal.StartNodeAsync("exec actorbroker-node");

        await terminal.RunAsync(recipe.Next("connect scan"), "is running");
        await terminal.RunAsync(recipe.Next("consume"), "\"op\":\"r\"");
        await terminal.RunAsync(recipe.Next("connect status"), "orders: 2 rows");
        await terminal.RunAsync(recipe.Next("connect verify"), "2 rows equal");
        await terminal.RunAsync(recipe.Next("query.totals"), "is running");
        await terminal.RunAsync(recipe.Next("consume"), "\"total\":5");
        await terminal.RunAsync(recipe.Next("cursor="), "is running");

        await shop.RunAsync(Enumerable.Repeat("INSERT INTO orders (customer, amount) SELECT customer, amount FROM orders", 3));
        await terminal.RetryAsync("actorbroker connect status shop", "orders: 16 rows");
        await shop.RunAsync("DELETE FROM orders");
        await terminal.RetryAsync("actorbroker connect status shop", "orders lacks 16 of its 16 rows");
        await terminal.RunAsync(recipe.Next("connect accept"), "is running");
        await terminal.RetryAsync("actorbroker connect status shop", "orders: 0 rows");
    }
}
