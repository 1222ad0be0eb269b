using System.Net;
using ActorBroker.Client;
using ActorBroker.Messages;
using static ActorBroker.WebConsole.Tests.Support.TestCluster;
using static Microsoft.Playwright.Assertions;

namespace ActorBroker.WebConsole.Tests.Browser;

/// <summary>What the console accepts or ends takes effect.</summary>
[Collection(ConsoleFixture.Name)]
[Trait(Tier.Name, Tier.Integration)]
public sealed class AccessPagesTests(ConsoleFixture fixture)
{
    [SkippableFact]
    public async Task A_user_is_spelled_alike_in_quotas_and_in_ACLs_for_a_range()
    {
        var (browser, cluster) = (await fixture.BrowserAsync(), await fixture.SecuredAsync());
        await using var tab = await browser.OpenAsync(cluster, "security/quotas?filter=baker");
        await SubmitAsync(tab, "Log in", ("User", Administrator), ("Password", Password));

        await tab.PressAsync("Add quota");
        await SubmitAsync(tab, "Save", ("User", "User:shop:baker"), ("Request time", "50"));
        await tab.SeeRowsAsync("Quotas", "50%");
        Assert.Contains(new("user", "shop:baker"), (await cluster.Admin.ListQuotasAsync()).SelectMany(quota => quota.Client));

        await tab.Page.GotoAsync("security/acls?filter=baker");
        await tab.PressAsync("Add ACLs");
        await tab.Field("Read").CheckAsync();
        await SubmitAsync(tab, "Add", ("User", "shop:baker"), ("Name", "bread"), ("Host", "10.0.7.0/33"));
        await tab.SeeAsync("is not an IP address or range");
        await SubmitAsync(tab, "Add", ("Host", "10.0.7.0/24"));
        await tab.SeeRowsAsync("ACLs", "10.0.7.0/24");
        var acl = new AccessRule(ResourceKind.Topic, "bread", false, "User:shop:baker", "10.0.7.0/24", AccessOperation.Read, true);
        Assert.Equal(1, await cluster.Admin.DeleteAclsAsync([acl]));
        await cluster.Admin.AlterQuotaAsync([new("user", "shop:baker")], remove: ["request_percentage"]);
    }

    [SkippableFact]
    public async Task A_logout_ends_the_session_on_every_node_and_no_other_session()
    {
        var browser = await fixture.BrowserAsync();
        await using var cluster = await StartAsync(
            nodes: 2, isSecured: true, allServeHttp: true, settings: $"broker.http.session-secret = {new string('s', 32)}");
        await using var tab = await browser.OpenAsync(cluster, "topics");
        await SubmitAsync(tab, "Log in", ("User", Administrator), ("Password", Password));
        await tab.SeeAsync("Create topic");
        var cookie = Assert.Single(await tab.Page.Context.CookiesAsync());
        using ConsoleClient copy = PageOfSecondNode(), other = PageOfSecondNode();
        copy.Http.DefaultRequestHeaders.Add("Cookie", $"{cookie.Name}={cookie.Value}");
        await other.SendAsync("POST", "session", new { user = Administrator, password = Password });
        await copy.GetAsync("session");

        await tab.PressAsync("Log out");

        await Expect(tab.Field("Password")).ToBeVisibleAsync();
        await Eventually.TrueAsync(async () => (await copy.TryAsync("GET", "session")).Status == HttpStatusCode.Unauthorized);
        await other.GetAsync("session");

        ConsoleClient PageOfSecondNode()
        {
            var client = new ConsoleClient($"http://{cluster.HttpAddresses[1]}");
            client.Http.DefaultRequestHeaders.Add(Http.ConsoleSessions.PageHeader, "1");
            return client;
        }
    }

    private static async Task SubmitAsync(Tab tab, string button, params (string Label, string Text)[] fields)
    {
        foreach (var (label, text) in fields) await tab.FillAsync(label, text);
        await tab.PressAsync(button);
    }
}
