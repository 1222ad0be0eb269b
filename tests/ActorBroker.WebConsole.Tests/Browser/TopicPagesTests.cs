using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.WebConsole.Tests.Api;
using Microsoft.Playwright;
using static ActorBroker.WebConsole.Tests.Support.TestCluster;
using static Microsoft.Playwright.Assertions;

namespace ActorBroker.WebConsole.Tests.Browser;

[Collection(ConsoleFixture.Name)]
[Trait(Tier.Name, Tier.Integration)]
public sealed class TopicPagesTests(ConsoleFixture fixture)
{
    [SkippableFact]
    [Trait(Tier.Name, Tier.Gate)]
    public async Task A_topic_is_created_written_searched_copied_changed_and_deleted()
    {
        var (browser, cluster) = (await fixture.BrowserAsync(), await fixture.UnsecuredAsync());
        await cluster.CreateAsync("archive");
        await using var tab = await browser.OpenAsync(cluster, "topics");
        await tab.PressAsync("Create topic");
        await tab.FillAsync("Name", "parcels");
        await tab.FillAsync("Settings", "retention.ms=86400000");
        await tab.InspectAsync("create");
        await tab.PressAsync("Create");
        await tab.SeeAsync("No records here.");

        await tab.PressAsync("Produce");
        await tab.SeeAsync("Produce to parcels");
        await tab.FillAsync("Key", "alice");
        await tab.FillAsync("Value", """{"id":9007199254740993,"items":["tea","milk"],"paid":true}""");
        await tab.FillAsync("Headers", "from=shop");
        await tab.PressAsync("Produce");
        await tab.SeeAsync("Stored in partition 0 at offset 0.");
        await cluster.SendAsync(Record("parcels", "bob", "figs"));
        await tab.SeeRowsAsync("Records", "figs", "tea");    // without a reload

        await tab.FillAsync("Text in key or value", "TEA");
        await tab.PressAsync("Search");
        await tab.SeeRowsAsync("Records", "tea");
        await tab.FollowAsync("0@0");
        await tab.Page.ReloadAsync();    // as when a shared URL is opened
        await tab.SeeAsync("\"id\": 9007199254740993");
        await tab.SeeRowsAsync("Headers", "shop");
        await tab.InspectAsync("record");
        await tab.Page.Keyboard.PressAsync("Escape");

        await tab.PressAsync("Copy to topic");
        await tab.FillAsync("To topic", "archive");
        await tab.PressAsync("Count the records");
        await tab.PressAsync("Copy 1 record");
        await tab.SeeAsync("1 record copied to archive.");
        Assert.Contains("milk", Assert.Single(await cluster.ValuesAsync("archive")), StringComparison.Ordinal);

        await ChangeAndDeleteAsync(tab, cluster);
    }

    [SkippableFact]
    public async Task Fields_become_columns_with_exact_numbers_and_markup_as_text()
    {
        const string Order =
            """{"id": 9007199254740993, "to": {"city": "<img src=x>"}, "a.b,c": 1.50, "lines": [{"id": 2}], "paid": true}""";
        var (browser, cluster) = (await fixture.BrowserAsync(), await fixture.UnsecuredAsync());
        await cluster.CreateAsync("shipments");
        await cluster.SendAsync(
            Record("shipments", "long", $$"""{"id":7,"note":"{{new string('n', 3000)}}","to":{"city":"Oslo"} }"""),
            Record("shipments", "plain", "\"to\": text"), Record("shipments", "gone", null), Record("shipments", "order", Order));
        await using var tab = await browser.OpenAsync(cluster, "topics/shipments");
        var rows = tab.Rows("Records");
        await tab.SeeRowsAsync("Records", Order, "tombstone", "\"to\": text", "nnn");
        await Expect(rows.First.Locator(".literal")).ToHaveTextAsync(["9007199254740993", "1.50", "2", "true"]);
        await Expect(rows.Nth(2).Locator(".name")).ToHaveCountAsync(0);

        await tab.PressAsync("Columns");
        await Expect(tab.Page.Locator("dialog label"))
            .ToHaveTextAsync(["Whole value", "id", "to.city", "to", "\"a.b,c\"", "lines", "paid"]);
        foreach (var field in (string[])["id", "to.city", "\"a.b,c\"", "lines"]) await tab.Field(field).CheckAsync();
        await tab.Field("Whole value").UncheckAsync();
        await tab.InspectAsync("column-choice");
        await tab.Page.ReloadAsync();    // as when a shared URL is opened

        var shown = new LocatorAssertionsToHaveTextOptions { UseInnerText = true };
        await Expect(rows.First.Locator(".picked")).ToHaveTextAsync(["9007199254740993", "<img src=x>", "1.50", """[{"id": 2}]"""], shown);
        await Expect(rows.Last.Locator(".picked")).ToHaveTextAsync(["7", .. Enumerable.Repeat("not in the preview", 3)], shown);
        await Expect(tab.Page.Locator("main img")).ToHaveCountAsync(0);
        await tab.InspectAsync("columns");
    }

    [SkippableFact]
    public async Task A_search_is_repeated_if_its_node_does_not_know_the_topic_yet()
    {
        var (browser, cluster) = (await fixture.BrowserAsync(), await fixture.UnsecuredAsync());
        await cluster.CreateAsync("recent");
        await cluster.SendAsync(Record("recent", "alice", "plums"));
        await using var tab = await browser.OpenAsync(cluster, "topics");
        await tab.Page.RouteAsync(
            "**/search", route => route.FulfillAsync(new() { Status = 404, Json = new { message = "No topic." } }), new() { Times = 1 });

        await tab.Page.GotoAsync("topics/recent");

        await tab.SeeRowsAsync("Records", "plums");
    }

    [SkippableFact]
    public async Task Markup_control_characters_and_gigantic_values_are_only_text()
    {
        const string Markup = "<img src=x onerror=alert(1)><script>alert(2)</script>";
        const string Group = $"../{Markup}\0\u202e?#";
        var (browser, cluster) = (await fixture.BrowserAsync(), await fixture.UnsecuredAsync());
        await cluster.CreateAsync("hostile");
        await cluster.SendAsync(
            Record("hostile", new string('k', 100_000), new string('[', 400_000)),
            Record(
                "hostile", Markup,
                $"{Markup}\u001b[2J\u202egnp.exe") with
            { Headers = [Header(Markup + new string('h', 50_000), Markup)] });
        await cluster.Admin.AlterGroupOffsetsAsync(Group, new Dictionary<TopicPartition, Offset> { [new("hostile", 0)] = Offset.Zero });

        await using var tab = await browser.OpenAsync(cluster, "topics/hostile?record=0@1");
        await tab.SeeAsync($"{Markup}\\u001b[2J\\u202egnp.exe");
        await tab.InspectAsync("hostile");
        await Expect(tab.Page.Locator("main img, dialog img, body script")).ToHaveCountAsync(0);
        await tab.PressAsync("Close");
        await tab.FollowAsync("0@0");
        await tab.SeeAsync("only the beginning is shown");

        await tab.Page.GotoAsync("topics/hostile/groups");
        await tab.Rows("Groups").Locator("a").First.ClickAsync();
        await Expect(tab.Page.Locator("h1")).ToHaveTextAsync($"../{Markup}\\u0000\\u202e?#");
        await tab.SeeRowsAsync("Partitions", "hostile-0");
    }

    [SkippableFact]
    public async Task Secured_cluster_allows_keyboard_sign_in_and_offers_only_permitted_actions()
    {
        var (browser, cluster) = (await fixture.BrowserAsync(), await fixture.SecuredAsync());
        await cluster.CreateAsync("invoices");
        await cluster.CreateAsync("invoices-of-others");
        (await PermissionsTests.UserAsync(cluster, "ada", "Read Topic invoices")).Dispose();
        await using var tab = await browser.OpenAsync(cluster, "topics");
        var keyboard = tab.Page.Keyboard;
        await Expect(tab.Field("User")).ToBeFocusedAsync();
        await keyboard.TypeAsync("ada");
        await keyboard.PressAsync("Tab");
        await keyboard.TypeAsync("wrong\n");
        await tab.SeeAsync("Wrong user or password.");
        await tab.InspectAsync("login");
        await keyboard.PressAsync("Control+A");
        await keyboard.TypeAsync($"{Password}\n");

        await tab.SeeRowsAsync("Topics", "invoices");
        await keyboard.PressAsync("/");
        await Expect(tab.Field("Filter topics")).ToBeFocusedAsync();
        await tab.Rows("Topics").Locator("a").PressAsync("Enter");
        await Expect(tab.Page.Locator("h1")).ToBeFocusedAsync();
        await tab.SeeAsync("No records here.");
        await Expect(tab.Button("Produce")).ToHaveCountAsync(0);
        Assert.Equal("", await tab.Page.EvaluateAsync<string>("document.cookie"));

        await tab.PressAsync("Log out");
        await Expect(tab.Field("Password")).ToBeVisibleAsync();
    }

    private static async Task ChangeAndDeleteAsync(Tab tab, TestCluster cluster)
    {
        await tab.FollowAsync("Settings");
        await Expect(tab.Rows("Settings").First).ToContainTextAsync("86400000 · 1 daythis topic");
        await Expect(tab.Rows("Settings").First).ToContainTextAsync("retention.msRecords older than this are deleted");
        await tab.InspectAsync("settings");
        await tab.PressAsync("Change retention.ms");
        await tab.FillAsync("Value", "soon");
        await tab.PressAsync("Save");
        await Expect(tab.Page.Locator("dialog [role=alert]")).ToContainTextAsync("soon");
        await tab.FillAsync("Value", "7200000");
        await tab.PressAsync("Save");
        await tab.PressAsync("Save this change");
        await tab.SeeAsync("7200000 · 2 hours");
        Assert.Contains(
            new ConfigEntry("retention.ms", "7200000", ConfigSource.Topic), await cluster.Admin.DescribeConfigsAsync("parcels"));

        await tab.FollowAsync("Partitions");
        await tab.PressAsync("Add partitions");
        await tab.PressAsync("Add");
        await tab.PressAsync("Add 1 partition");
        await tab.SeeRowsAsync("Partitions", "#0", "#1");

        await tab.PressAsync("Delete");
        await tab.FillAsync("Type its name", "parcels");
        await tab.PressAsync("Delete topic");
        await tab.SeeAsync("Topic parcels is deleted.");
        Assert.Null(await cluster.Admin.FindTopicAsync("parcels"));
    }
}
