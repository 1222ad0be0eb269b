using System.Text.RegularExpressions;
using ActorBroker.Client;
using ActorBroker.Messages;
using static ActorBroker.WebConsole.Tests.Support.TestCluster;
using static Microsoft.Playwright.Assertions;

namespace ActorBroker.WebConsole.Tests.Browser;

[Collection(ConsoleFixture.Name)]
[Trait(Tier.Name, Tier.Integration)]
public sealed partial class ClusterPagesTests(ConsoleFixture fixture)
{
    /// <summary>All steps run in one test, because starting the cluster takes most of the time. Other tests cannot share the cluster,
    /// because the last step stops a node.</summary>
    [SkippableFact]
    public async Task Busy_cluster_is_monitored_and_managed_and_loses_a_node()
    {
        var browser = await fixture.BrowserAsync();
        await using var shop = new Shop(await StartAsync(nodes: 3));
        await shop.OpenAsync();
        await using var tab = await browser.OpenAsync(shop.Cluster, "");

        await WatchAsync(tab, shop);
        await LineagePagesTests.FollowTheShopAsync(tab, shop);
        await InspectGroupsAsync(tab, shop.Cluster);
        await ControlConnectorsAsync(tab, shop.Cluster);
        await shop.CloseAsync();
        await ReassignAndDrainAsync(tab, shop.Cluster);
        await LoseANodeAsync(tab, shop.Cluster);
        await tab.FollowAsync("Lineage");
        await tab.SeeAsync("its producers and consumers are missing");
    }

    [SkippableFact]
    public async Task Dead_letters_are_shown_by_reason_and_replayed_edited_or_all_at_once()
    {
        var (browser, cluster) = (await fixture.BrowserAsync(), await fixture.UnsecuredAsync());
        await cluster.CreateAsync("prices");
        await cluster.CreateAsync("pricing-dead-letters");
        (string Value, string Reason)[] failed =
            [("""{"price":"1,50"}""", "The price is no number"), ("tea", "The database is away"), ("figs", "The database is away")];
        await cluster.SendAsync(failed.Select((letter, i) => Record("pricing-dead-letters", $"item-{i}", letter.Value) with
        {
            Headers = DeadLetter.HeadersFor([], letter.Reason, $"prices-0@{i}", DateTimeOffset.UtcNow, new FormatException(letter.Reason)),
        }));
        await using var tab = await browser.OpenAsync(cluster, "");
        await tab.SeeAsync("pricing-dead-letters has 3 dead letters not yet replayed");
        await Expect(tab.Page.Locator(".tally .badge")).ToBeVisibleAsync();
        await tab.FollowAsync("Dead letters");
        await tab.SeeAsync("pricing-dead-letters");
        await tab.InspectAsync("dead-letter-topics");
        await tab.FollowAsync("pricing-dead-letters");
        await tab.SeeRowsAsync("By reason", "The database is away", "The price is no number");
        await tab.InspectAsync("dead-letters");

        await tab.FollowAsync("The database is away");
        await tab.SeeRowsAsync("Dead letters", "tea", "figs");
        await tab.PressAsync("Replay these 2");
        await tab.PressAsync("Replay");
        await tab.SeeAsync("2 dead letters replayed to prices.");
        await tab.FollowAsync("All reasons");
        await tab.SeeRowsAsync("Dead letters", "1,50");
        await tab.FollowAsync("0@0");
        await tab.SeeAsync("System.FormatException");
        await Expect(tab.Page.Locator("dialog dd a")).ToHaveAttributeAsync("href", "/console/topics/prices?record=0%400");
        await tab.InspectAsync("dead-letter");
        await tab.PressAsync("Edit and replay");
        await tab.FillAsync("Value", """{"price":1.5}""");
        await tab.PressAsync("Replay");

        await tab.SeeAsync("No dead letters to replay.");
        Assert.Equal(["tea", "figs", """{"price":1.5}"""], await cluster.ValuesAsync("prices"));
    }

    private static async Task WatchAsync(Tab tab, Shop shop)
    {
        // Screenshots need charts with data.
        var points = Tab.Screenshots is null ? 1 : 20;
        await shop.SellUntilAsync(() => shop.Cluster.Api.GetAsync("overview"), overview =>
            overview["rates"]!["recordsIn"]!.AsArray().Count(rate => (double?)rate > 0) >= points);
        await tab.SeeAsync("files connector suppliers is failing");
        await tab.SeeAsync("The cluster has problems");
        await tab.Page.Locator("summary", new() { HasText = "Advice" }).ClickAsync();
        await tab.SeeAsync("group billing has no members");
        await Expect(tab.Rows("Worst lags").First).ToContainTextAsync("billing");
        await Expect(tab.Rows("Nodes")).ToContainTextAsync([DiskLeft(), DiskLeft(), DiskLeft()]);
        await shop.SellUntilAsync(() => tab.Page.Locator(".metric .value").First.TextContentAsync(), rate =>
            rate is not ("0/s" or "unknown"));
        await tab.InspectAsync("overview");

        await tab.FollowAsync("Streams");
        await tab.SeeRowsAsync("Streams", "best-sellers");
        await tab.InspectAsync("streams");
        await tab.FollowAsync("best-sellers");
        await shop.SellUntilAsync(tab.Page.Locator(".graph .flowing").CountAsync, edges => edges == 4);
        await Expect(tab.Page.Locator(".graph .part text")).ToContainTextAsync(["where", "key by", "sold"]);
        await tab.InspectAsync("stream");

        await tab.FollowAsync("Topics");
        await tab.SeeAsync("page-views");
        await tab.InspectAsync("topics");
        await tab.FillAsync("Filter topics", "ORD");
        await tab.SeeRowsAsync("Topics", "orders");
        await tab.FollowAsync("orders");
        await tab.SeeAsync("50 found");
        await tab.InspectAsync("topic");
        await tab.PressAsync("More");
        await tab.SeeAsync("100 found");
        await tab.FollowAsync("Partitions");
        await Expect(tab.Rows("Partitions")).ToHaveCountAsync(6);
        await tab.InspectAsync("partitions");
    }

    private static async Task InspectGroupsAsync(Tab tab, TestCluster cluster)
    {
        await tab.FollowAsync("Groups");
        await tab.SeeAsync("fraud-check");
        await tab.InspectAsync("groups");
        await tab.FollowAsync("shipping");
        await tab.SeeRowsAsync("Members", "orders-", "orders-");
        await tab.InspectAsync("group");
        await tab.PressAsync("Reset offsets");
        await tab.PressAsync("Preview");
        await tab.SeeAsync("The group has 2 members.");
        await Expect(tab.Button("Reset offsets")).ToHaveCountAsync(0);

        await tab.Page.GotoAsync("groups/billing");
        await tab.PressAsync("Reset offsets");
        await tab.Field("Reset to").SelectOptionAsync("shift");
        await tab.FillAsync("Number", "5");
        await tab.PressAsync("Preview");
        await tab.SeeRowsAsync("What the reset would do", [.. Enumerable.Repeat("skips 5", 6)]);
        await tab.InspectAsync("reset");
        Assert.All((await cluster.Admin.GroupOffsetsAsync("billing")).Values, each => Assert.Equal(0, each.Offset.Value));
        await tab.PressAsync("Reset offsets");
        await tab.SeeAsync("Offsets of 6 partitions are reset.");
        Assert.All((await cluster.Admin.GroupOffsetsAsync("billing")).Values, each => Assert.Equal(5, each.Offset.Value));
    }

    private static async Task ControlConnectorsAsync(Tab tab, TestCluster cluster)
    {
        await tab.FollowAsync("Connectors");
        var (good, bad) = (tab.Page.Locator(".node").First, tab.Page.Locator(".node").Last);
        await Expect(good).ToContainTextAsync("running");
        await Expect(bad.Locator("[role=alert]")).ToContainTextAsync("from");
        await tab.InspectAsync("connectors");
        foreach (var (verb, state) in new[] { ("Pause", "paused"), ("Resume", "running"), ("Restart", "running") })
        {
            var revision = await RevisionAsync();
            await tab.PressAsync($"{verb} customers");
            await tab.PressAsync(verb);
            await Eventually.GetAsync(RevisionAsync, now => now.Length > 0 && now != revision);
            await Expect(good).ToContainTextAsync(state);
        }

        await tab.PressAsync("Pause suppliers");
        await tab.PressAsync("Pause");
        await Expect(bad).ToContainTextAsync("paused");
        await tab.FollowAsync("Overview");
        await tab.SeeAsync("The cluster works, but see this advice");

        async Task<string> RevisionAsync() => $"{(await cluster.Api.GetAsync("connectors"))[0]!["status"]?["revision"]}";
    }

    private static async Task ReassignAndDrainAsync(Tab tab, TestCluster cluster)
    {
        await cluster.CreateAsync("alone", replicas: 1);
        await cluster.Admin.ReassignPartitionsAsync([new TopicPartition("alone", 0)], [new NodeId(2)]);
        await tab.FollowAsync("Nodes");
        await tab.PressAsync("alone-0 on node 2: leader");
        await tab.Field("Node 2").UncheckAsync();
        await tab.Field("Node 3").CheckAsync();
        await tab.PressAsync("Reassign");
        await Expect(tab.Button("alone-0 on node 3: leader")).ToBeVisibleAsync();
        await tab.InspectAsync("nodes");

        await tab.PressAsync("Drain node 2");
        await tab.PressAsync("Drain");
        await Expect(tab.Page.Locator(".node").Nth(1)).ToContainTextAsync(Drained());
        await tab.PressAsync("Return to service: node 2");
        await tab.PressAsync("Return to service");
        await Expect(tab.Page.Locator(".node").Nth(1)).ToContainTextAsync("online");
    }

    private static async Task LoseANodeAsync(Tab tab, TestCluster cluster)
    {
        await cluster.SendAsync(Enumerable.Repeat(Record("alone", null, "x"), 21));
        await cluster.Admin.AlterGroupOffsetsAsync("lonely", new Dictionary<TopicPartition, Log.Offset> { [new("alone", 0)] = new(0) });
        await Eventually.GetAsync(() => cluster.Api.GetAsync("groups/lonely"), view => (int?)view["group"]!["lag"] == 21);
        await tab.FollowAsync("Overview");
        await cluster.Nodes[2].StopAsync();
        await tab.SeeAsync("Node 3 is offline.");
        await tab.SeeAsync("offline: no leader serves producers and consumers. alone");
        await tab.SeeAsync("are under-replicated");
        await tab.InspectAsync("overview-trouble");

        await tab.Page.GotoAsync("groups?filter=lonely");
        await tab.SeeRowsAsync("Groups", "stale 21");
        await tab.Page.GotoAsync("topics?filter=alone");
        await tab.SeeRowsAsync("Topics", "deleteunknownunknown");

        await tab.FollowAsync("Overview");
        await tab.FollowAsync("See why");
        await Expect(tab.Page.Locator(".events li").First).ToBeVisibleAsync();
        await tab.InspectAsync("why");
        await tab.FillAsync("Group", "shipping");
        await tab.Field("Kind").SelectOptionAsync(EventKinds.MemberLeft);
        await Expect(tab.Page.Locator(".events li", new() { HasNotTextRegex = LeftShipping() })).ToHaveCountAsync(0);
        await tab.SeeAsync("client shipping-1");
        await tab.SeeAsync("client shipping-2");
    }

    [GeneratedRegex("iB left of")]
    private static partial Regex DiskLeft();

    [GeneratedRegex("drained.*Leads0")]
    private static partial Regex Drained();

    [GeneratedRegex("member left.*shipping")]
    private static partial Regex LeftShipping();
}
