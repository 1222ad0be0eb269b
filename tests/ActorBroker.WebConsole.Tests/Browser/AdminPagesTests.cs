using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Messages;
using static ActorBroker.WebConsole.Tests.Support.TestCluster;

namespace ActorBroker.WebConsole.Tests.Browser;

[Collection(ConsoleFixture.Name)]
[Trait(Tier.Name, Tier.Integration)]
public sealed class AdminPagesTests(ConsoleFixture fixture)
{
    [SkippableFact]
    public async Task A_user_gets_a_password_an_ACL_and_a_quota_and_loses_them()
    {
        var (browser, cluster) = (await fixture.BrowserAsync(), await fixture.SecuredAsync());
        await using var tab = await browser.OpenAsync(cluster, "security");
        await SubmitAsync("Log in", ("User", Administrator), ("Password", Password));
        await tab.PressAsync("Create user");
        await SubmitAsync("Create", ("Name", "grocer"), ("Password", Password), ("Repeat the password", Password));
        await tab.FollowAsync("grocer");
        using var grocer = new ConsoleClient(cluster.Address, "grocer");
        Assert.Equal("grocer", $"{(await grocer.GetAsync("session"))["user"]}");

        await tab.PressAsync("Add ACLs");
        await tab.Field("Read").CheckAsync();
        await tab.InspectAsync("add-acls");
        await SubmitAsync("Add", ("User", "User:grocer"), ("Name", "fruit*"));
        await tab.SeeRowsAsync("ACLs", "allow Read");
        await tab.InspectAsync("acls");
        Assert.Contains(
            new(ResourceKind.Topic, "fruit", true, "User:grocer", "*", AccessOperation.Read, true), await cluster.Admin.ListAclsAsync());
        await tab.PressAsync("Delete: allow User:grocer Read on Topic fruit*");
        await tab.PressAsync("Delete");
        await tab.SeeAsync("No matching ACLs.");

        await tab.Page.GotoAsync("security/quotas?filter=grocer");
        await tab.PressAsync("Add quota");
        await SubmitAsync("Save", ("User", "grocer"), ("Produce", "1048576"));
        await tab.SeeRowsAsync("Quotas", "Produce 1.0 MiB/s");
        await tab.PressAsync("Change User grocer");
        await SubmitAsync("Save", ("Produce", ""));
        await tab.SeeAsync("No matching quotas.");

        await tab.FollowAsync("Users");
        await tab.PressAsync("Delete grocer");
        await tab.PressAsync("Delete permanently");
        await tab.SeeAsync("User grocer is deleted.");
        Assert.DoesNotContain("grocer", (await cluster.Admin.ListUsersAsync()).Keys);

        async Task SubmitAsync(string button, params (string Label, string Text)[] fields)
        {
            foreach (var (label, text) in fields) await tab.FillAsync(label, text);
            await tab.PressAsync(button);
        }
    }

    [SkippableFact]
    public async Task A_cluster_link_shows_its_progress_and_a_stale_lag_once_it_is_paused()
    {
        var (browser, source) = (await fixture.BrowserAsync(), await fixture.UnsecuredAsync());
        await source.CreateAsync("ledger");
        await source.SendAsync(Record("ledger", null, "a"));
        await using var target = await StartAsync();
        Dictionary<string, string> settings = new() { ["from"] = source.Nodes[0].Bootstrap, ["topics"] = "ledger", ["schemas"] = "off" };
        await new ConnectorCatalog(target.Client).PutAsync(new("migration", "link", settings));

        await using var tab = await browser.OpenAsync(target, "links");
        await tab.SeeRowsAsync("Topics of migration", "following100%0");
        await tab.SeeAsync("All topics have caught up.");
        await tab.InspectAsync("links");
        await target.Api.SendAsync("POST", "connectors/main/migration", new { action = "pause" });
        await tab.SeeRowsAsync("Topics of migration", "stale 0");
    }
}
