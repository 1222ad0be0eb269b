using System.Collections.Concurrent;
using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.WebConsole.Tests.Support;
using Microsoft.Playwright;

namespace ActorBroker.Ingest.Tests.Sdks;

[Trait(Tier.Name, Tier.Integration)]
[Collection(nameof(ShopApplication))]
public sealed class TrackingSdkTests
{
    private const string Key = "broker.ingest.write-keys.shop-web { topic = clicks, origins = \"*\" }";

    [SkippableTheory]
    [InlineData("RudderStack in Node.js")]
    [InlineData("Segment in Node.js")]
    public async Task An_imported_event_keeps_its_time(string sdk)
    {
        await JavaScript.Packages.RequireAsync();
        await using var node = await IngestNode.StartAsync(Key);
        await node.CreateAsync("clicks");
        using var terminal = new Terminal { Variables = { ["NODE_PATH"] = JavaScript.Modules } };
        terminal.Write("import.js", $$"""
            {{Manual.Block("user-tracking.md", sdk, "js").Replace("http://127.0.0.1:4318", node.Url, StringComparison.Ordinal)}}
            analytics.track({ userId: 'alice', event: 'Ordered', timestamp: new Date('2024-03-01T10:00:00Z') });
            analytics.flush();
            """);

        await terminal.RunAsync($"'{JavaScript.Modules}/.bin/esbuild' import.js --format=cjs --outfile=import.cjs && node import.cjs");

        Assert.Equal("2024-03-01T10:00:00.000Z", (string?)Assert.Single(await node.EventsAsync("clicks"))["timestamp"]);
    }

    /// <summary>The browser SDK requests the same route as the mobile and .NET SDKs. The browser resolves no name but loopback's.</summary>
    [SkippableFact]
    public async Task Segments_SDK_loads_its_settings_from_the_node_and_sends_only_there()
    {
        await Task.WhenAll(JavaScript.Packages.RequireAsync(), ClientPrograms.Chromium.RequireAsync());
        await using var node = await IngestNode.StartAsync(Key);
        await node.CreateAsync("clicks");
        using var terminal = new Terminal { Variables = { ["NODE_PATH"] = JavaScript.Modules } };
        terminal.Write("page.js", $$"""
            import { AnalyticsBrowser } from '@segment/analytics-next';
            const integrations = { 'Segment.io': { apiHost: '{{node.Ports.Ingest!.HttpAddress}}/v1', protocol: 'http' } };
            window.loaded = AnalyticsBrowser.load({ writeKey: 'shop-web', cdnURL: '{{node.Url}}' }, { integrations });
            """);
        await terminal.RunAsync($"'{JavaScript.Modules}/.bin/esbuild' page.js --bundle --outfile=bundle.js");
        await using var site = await Website.StartAsync();
        site.Files["/bundle.js"] = await File.ReadAllTextAsync(terminal.PathOf("bundle.js"));
        site.Files["/"] = "<!doctype html><meta charset=utf-8><body><script src=/bundle.js></script>";
        using var playwright = await Playwright.CreateAsync();
        await using var browser = await playwright.LaunchOfflineAsync();
        var (page, requested) = (await browser.NewPageAsync(), new ConcurrentQueue<string>());
        page.Request += (_, request) => requested.Enqueue(request.Url);

        await page.GotoAsync(site.Origin);
        await page.EvaluateAsync("async () => { const [analytics] = await loaded; await analytics.track('Ordered'); }");

        await Eventually.GetAsync(() => node.EventsAsync("clicks"), events => events.Length == 1);
        Assert.Contains($"{node.Url}/v1/projects/shop-web/settings", requested);
        Assert.All(requested, url => Assert.True(new Uri(url).IsLoopback, url));
    }
}
