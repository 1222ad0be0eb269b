using System.Text.Json;
using ActorBroker.Administration.Lineage;
using ActorBroker.Client;
using ActorBroker.Observability;
using ActorBroker.WebConsole.Http;
using static Microsoft.Playwright.Assertions;

namespace ActorBroker.WebConsole.Tests.Browser;

[Collection(ConsoleFixture.Name)]
[Trait(Tier.Name, Tier.Integration)]
public sealed class LineagePagesTests(ConsoleFixture fixture)
{
    private const string Markup = "<img src=x onerror=alert(1)>\u202e";

    [SkippableFact]
    public async Task Schema_versions_and_violations_are_shown_and_client_IDs_stay_text()
    {
        var (browser, cluster) = (await fixture.BrowserAsync(), await fixture.UnsecuredAsync());
        await Payments.FillAsync(cluster, "tills");
        await cluster.Api.SendAsync(
            "POST", "schemas/tills-value", new { schema = Payments.Schema[..^2] + """, {"name": "tip", "type": "int", "default": 0}]}""" });
        var node = cluster.Nodes[0];
        node.Services.Activity.OnViolations(
            new TopicProducer(node.Metadata.Current.Topic("tills")!.Id, "tills", "eve", Markup), 3, "field <b>tip</b>", isRejected: true);

        await using var tab = await browser.OpenAsync(cluster, "topics/tills");
        await tab.Page.Locator(".heading").GetByText("Lineage").ClickAsync();

        await tab.SeeRowsAsync("Upstream", "<img src=x onerror=alert(1)>\\u202e", "v1 of 2");
        await tab.SeeAsync("field <b>tip</b>");
        await tab.SeeAsync("No reader of this topic is known.");
        await Expect(tab.Page.Locator("main img, main b")).ToHaveCountAsync(0);
        await tab.InspectAsync("lineage-violations");
    }

    [SkippableFact]
    public async Task Topic_that_stores_invalid_records_shows_them_on_the_overview_and_in_its_header()
    {
        var browser = await fixture.BrowserAsync();
        await using var cluster = await TestCluster.StartAsync();
        await cluster.CreateAsync("tills");
        await cluster.Api.SendAsync("POST", "schemas/tills-value", new { schema = Payments.Schema });
        await cluster.Admin.AlterConfigsAsync(
            "tills", new Dictionary<string, string> { ["schema.validation.value"] = "full", ["schema.validation.action"] = "warn" });
        await cluster.SendAsync(TestCluster.Record("tills", null, "no"), TestCluster.Record("tills", null, "Avro"));

        await using var tab = await browser.OpenAsync(cluster, "");
        await tab.SeeAsync("The cluster has warnings");
        await tab.SeeAsync("tills receives records that fail schema validation: 2 stored, 0 rejected");
        await tab.InspectAsync("overview-violations");

        await tab.FollowAsync("Open");
        await tab.FollowAsync("Open topic");
        await tab.SeeAsync("value: full · warn");
        await Expect(tab.Page.Locator(".facts a")).ToHaveTextAsync("2");
        await tab.InspectAsync("topic-violations");
    }

    [SkippableFact]
    public async Task Chain_fits_the_page_with_one_box_for_each_application_and_no_edge_through_a_label()
    {
        const string Crossed = """
            map => {
              const points = [...map.querySelectorAll('path')]
                .flatMap(path => Array.from({ length: path.getTotalLength() }, (_, at) => path.getPointAtLength(at)));
              const isCrossed = ({ x, y, width, height }) => points.some(p => p.x > x && p.x < x + width && p.y > y && p.y < y + height);
              return [...map.querySelectorAll('.rate')].filter(label => isCrossed(label.getBBox())).map(label => label.textContent);
            }
            """;
        const string Scrolls = "map => map.scrollWidth > map.clientWidth";
        await using var tab = await (await fixture.BrowserAsync()).OpenAsync(await fixture.UnsecuredAsync(), "links");
        await ServeAsync(tab, Chain());
        await tab.FollowAsync("Lineage");
        var map = tab.Page.Locator(".lineage");

        await Expect(map.Locator("rect")).ToHaveCountAsync(10);
        await Expect(map.Locator(".rate")).ToHaveCountAsync(22);
        Assert.Empty(await map.EvaluateAsync<string[]>(Crossed));
        Assert.False(await map.EvaluateAsync<bool>(Scrolls));
        await tab.InspectAsync("lineage-chain");

        await tab.Page.SetViewportSizeAsync(390, 800);
        Assert.True(await map.EvaluateAsync<bool>(
            "map => [...map.children].every(svg => svg.getBoundingClientRect().width >= svg.getAttribute('width') - 1)"));
        await tab.Page.SetViewportSizeAsync(Tab.Desktop.Width, Tab.Desktop.Height);

        await tab.PressAsync("Actual size");
        await Expect(tab.Button("Fit to width")).ToBeVisibleAsync();
        Assert.True(await map.EvaluateAsync<bool>(Scrolls));
    }

    /// <summary>The browser gets a prepared map, because creating its topics would take most of the time.</summary>
    [SkippableFact]
    public async Task A_thousand_topics_stay_readable()
    {
        var (browser, cluster) = (await fixture.BrowserAsync(), await fixture.UnsecuredAsync());
        await using var tab = await browser.OpenAsync(cluster, "links");
        await ServeAsync(tab, Large());

        await tab.FollowAsync("Lineage");
        await tab.SeeAsync("The map of 1,000 topics is too large to draw.");
        await Expect(tab.Rows("Topics")).ToHaveCountAsync(50);
        await tab.InspectAsync("lineage-large");

        await tab.FillAsync("Filter by topic, client, user or group", "job-777");
        await tab.SeeRowsAsync("Topics", "topic-000", "topic-777");
        await tab.FollowAsync("topic-000");
        await tab.SeeAsync("A change to its schema can break 999 readers");
        await tab.SeeAsync("992 more");
        await Expect(tab.Page.Locator(".lineage rect")).ToHaveCountAsync(18);
        await tab.InspectAsync("lineage-large-topic");

        await tab.FillAsync("Filter the lists", "topic-999");
        await tab.SeeRowsAsync("Downstream", "topic-999", "back");
        await tab.FollowAsync("topic-999");
        await tab.SeeAsync("A change to its schema can break 1 reader: back.");
        await tab.SeeAsync("in a cycle");
    }

    /// <summary>A step of <see cref="ClusterPagesTests"/>, whose cluster has three nodes.</summary>
    internal static async Task FollowTheShopAsync(Tab tab, Shop shop)
    {
        await shop.SellUntilAsync(
            async () => (await shop.Cluster.Api.GetAsync("lineage")).Deserialize<LineageMap>(ApiJson.Options)!,
            map => map.Edges.Any(edge => edge is { From: "group:best-sellers", To: "topic:sales", Rate: not null })
                && map.Edges.Any(edge => edge is { From: "connector:main/customers", To: "topic:customers" }));
        await tab.FollowAsync("Lineage");
        await Expect(tab.Rows("Topics").Filter(new() { HasText = "page-views" })).ToContainTextAsync("analytics");
        await tab.InspectAsync("lineage");

        await tab.Rows("Topics").GetByText("orders", new() { Exact = true }).ClickAsync();
        await tab.SeeAsync("A change to its schema can break 3 readers");
        await Expect(tab.Rows("Downstream").Filter(new() { HasText = "sales" })).ToContainTextAsync("best-sellers");
        await Expect(tab.Rows("Upstream").First).ToContainTextAsync("application");
        await tab.InspectAsync("lineage-topic");
    }

    private static async Task ServeAsync(Tab tab, LineageMap map) =>
        await tab.Page.RouteAsync(
            url => url.Contains("/api/v1/lineage", StringComparison.Ordinal),
            route => route.FulfillAsync(new()
            {
                ContentType = "application/json",
                Body = JsonSerializer.Serialize(
                    route.Request.Url.Split("/lineage/") is [_, var topic] ? map.Around(topic) : map, ApiJson.Options),
            }));

    /// <summary>Three topics with an application between each two. The first has more readers, whose edges cross.</summary>
    private static LineageMap Chain()
    {
        string[][] paths =
        [
            ["producer:checkout", "topic:orders", "group:billing", "producer:billing", "topic:invoices", "group:shipping",
                "producer:shipping", "topic:parcels", "group:tracking"],
            ["producer:import", "topic:orders", "group:audit"], ["producer:import", "topic:refunds", "group:audit"],
            ["topic:refunds", "group:billing"], ["topic:orders", "group:tracking"], ["producer:shipping", "topic:invoices"],
        ];
        var vertices = paths.SelectMany(path => path).Distinct()
            .Select(id => new LineageVertex(id, Enum.Parse<VertexKind>(id.Split(':')[0], ignoreCase: true), id.Split(':')[1]));
        var edges = paths.SelectMany(path => path.Zip(path[1..], (from, to) => to.Split(':')[0] switch
        {
            "producer" => new LineageEdge(from, to) { Reason = "same client ID" },
            "group" => new(from, to) { Rate = 52, Lag = 1200 },
            _ => new(from, to) { Rate = 52, Violations = from == "producer:import" ? new(17, 0, 1) : null },
        }));
        return new([.. vertices], [.. edges]);
    }

    /// <summary>Each job reads the first topic and writes one of its own. The last job's topic leads back to the first.</summary>
    private static LineageMap Large()
    {
        List<LineageVertex> vertices = [new("group:back", VertexKind.Topology, "back")];
        List<LineageEdge> edges = [new("topic:topic-999", "group:back"), new("group:back", "topic:topic-000")];
        for (var i = 0; i < 1000; i++)
        {
            var (topic, job) = ($"topic-{i:000}", $"job-{i:000}");
            vertices.Add(new($"topic:{topic}", VertexKind.Topic, topic) { Rate = 1000 - i });
            if (i == 0) continue;
            vertices.Add(new($"group:{job}", VertexKind.Topology, job) { State = "Stable" });
            edges.Add(new("topic:topic-000", $"group:{job}") { Rate = 1000, Lag = i % 7 * 100 });
            edges.Add(new($"group:{job}", $"topic:{topic}") { Rate = 1000 - i });
        }

        return new(vertices, edges) { ObservedSeconds = 7200 };
    }
}
