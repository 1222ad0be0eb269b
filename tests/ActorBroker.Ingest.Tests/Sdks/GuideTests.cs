using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.WebConsole.Tests.Support;
using Microsoft.Playwright;

namespace ActorBroker.Ingest.Tests.Sdks;

/// <summary>Follows both guides on one node, with their own settings, programs and commands.</summary>
[Trait(Tier.Name, Tier.Integration)]
[Collection(nameof(ShopApplication))]
public sealed class GuideTests(ShopApplication shop)
{
    private const string Tracking = "user-tracking.md", Telemetry = ShopApplication.Page;

    [SkippableFact]
    public async Task Clicks_in_a_browser_become_visitors_and_a_funnel_and_leave_again()
    {
        await ClientPrograms.Chromium.RequireAsync();
        using var terminal = new Terminal();
        await using var site = await Website.StartAsync();
        var settings = Manual.Block(Tracking, "1. Open the ingest port", "hocon");
        var node = (await terminal.StartNodesAsync(1, settings.Replace("http://localhost:8000", site.Origin, StringComparison.Ordinal)))[0];
        await MistakeIsLoggedAsync("/v1/page?writeKey=shop-web", "actorbroker topics create clicks");
        await terminal.RunAsync(Manual.Block(Tracking, "1. Open the ingest port", "sh"));
        await MistakeIsLoggedAsync("/v1/page?writeKey=typo", "The write key is unknown");
        await MistakeIsLoggedAsync("/v1/track?writeKey=shop-web", "a track event needs its name");
        site.Files["/"] = Manual.Block(Tracking, "2. Send events from a page", "html")
            .Replace("127.0.0.1:4318", node["ingest"], StringComparison.Ordinal);
        using var playwright = await Playwright.CreateAsync();
        await using var browser = await playwright.LaunchOfflineAsync();

        await VisitAsync(browser, site);
        await VisitAsync(browser, site, "Add to cart", "Add to cart");
        var buyer = await VisitAsync(browser, site, "Add to cart");
        var visitor = await buyer.EvaluateAsync<string>("localStorage.visitor");
        await buyer.EvaluateAsync("document.querySelectorAll('button')[1].click(); location = 'about:blank'");

        await terminal.ExpectAsync(Tracking, "3. Count visitors");
        await terminal.ExpectAsync(Tracking, "4. Follow the funnel");
        await terminal.RunAsync("actorbroker topics alter clicks --config table.enable=true --config table.commit.interval.ms=100");
        await terminal.ExpectOutputAsync("actorbroker query 'select 1 from clicks' 2>&1 | grep -c warning || true", "0");
        await terminal.ExpectAsync(Tracking, "4. Follow the funnel");
        await terminal.ExpectOutputAsync("actorbroker query \"select count(properties->>'item') as n from clicks\"", "n\n3");

        var identity = $$"""{"userId":"alice","previousId":"{{visitor}}"}""";
        await terminal.RunAsync($"curl -sf '{node["ingest"]}/v1/alias?writeKey=shop-web' -d '{identity}'");
        var erasure = Manual.Block(Tracking, "Remove a person's data", "sh").Replace("VISITOR_ID", visitor, StringComparison.Ordinal);
        await terminal.RunAsync($"curl -s '{node["ingest"]}/v1/track?writeKey=shop-web' -d '{identity}'");
        await terminal.ExpectOutputAsync("actorbroker consume clicks-rejected | grep -c alice || true", "1");
        Assert.Contains($"id\n{visitor}", await terminal.RunAsync($"echo yes | {{\n{erasure}\n}}"), StringComparison.Ordinal);
        await terminal.ExpectOutputAsync("actorbroker consume clicks-rejected | grep -c alice || true", "0");
        await terminal.ExpectOutputAsync("actorbroker query 'select count(*) as n from clicks'", "n\n4");
        await terminal.ExpectOutputAsync($"actorbroker consume clicks | grep -c -e alice -e {visitor} || true", "0");
        await terminal.ExpectOutputAsync("actorbroker consume clicks | wc -l", "4");
        await terminal.ExpectOutputAsync("actorbroker doctor | grep -ci replay || true", "0");

        async Task MistakeIsLoggedAsync(string path, string text)
        {
            await terminal.RunAsync($"curl -s '{node["ingest"]}{path}' -d '{{}}'");
            await terminal.Nodes[0].AwaitLineAsync(text);
        }
    }

    [Fact]
    public async Task An_ASP_NET_Core_applications_slowest_request_is_found_with_its_log_entry()
    {
        using var terminal = new Terminal();
        var node = (await terminal.StartNodesAsync(1, Manual.Block(Telemetry, "1. Open the ingest ports", "hocon")))[0];
        await using var application = await shop.StartAsync($"http://{node["ingest-grpc"]}", "export OTEL_METRIC_EXPORT_INTERVAL=1000");

        await shop.RequestAsync(1);
        await shop.RequestAsync(13);

        await terminal.ExpectOutputAsync("actorbroker topics list | grep -c otel || true", "3");
        await terminal.ExpectAsync(Telemetry, "4. Count the requests");
        await terminal.ExpectAsync(Telemetry, "5. Find the slowest requests and their log entries");
        await terminal.ExpectOutputAsync(
            "actorbroker query \"select max(count) as n from otel.metrics where name = 'http.server.request.duration'\"", "n\n2");
        await terminal.RunAsync(Manual.Block(Telemetry, "Remove personal data", "sh"));
    }

    /// <summary>A new visitor opens the page, and presses buttons.</summary>
    private static async Task<IPage> VisitAsync(IBrowser browser, Website site, params string[] buttons)
    {
        var page = await browser.NewPageAsync();
        await page.RunAndWaitForResponseAsync(() => page.GotoAsync(site.Origin), "**/v1/page?*");
        foreach (var button in buttons) await page.RunAndWaitForResponseAsync(() => page.GetByText(button).ClickAsync(), "**/v1/track?*");
        return page;
    }
}
