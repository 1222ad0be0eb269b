using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.Tests.Conventions;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Logging;
using Microsoft.Playwright;

namespace ActorBroker.WebConsole.Tests.Browser;

/// <summary>The manual's site, which <c>.ci/full site</c> builds first.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class SiteTests
{
    private static readonly string Folder = Path.Combine(Repository.Root, "artifacts", "site");

    private static readonly ClientProgram Site = new(
        "The site", "dotnet run --project docs/site", () => Task.FromResult(Directory.Exists(Folder)));

    private static IEnumerable<string> Pages => Directory.EnumerateFiles(Folder, "*.html", SearchOption.AllDirectories);

    /// <summary>DocFX checks the links of the manual, but not those that it generates for the API reference.</summary>
    [SkippableFact]
    public async Task Every_link_leads_to_a_file()
    {
        await Site.RequireAsync();
        var dead =
            from page in Pages
            from link in Regex.Matches(File.ReadAllText(page), """<\w[^<>]* (?:href|src)="([^:#"]+)[#"]""")
            where !File.Exists(Path.Combine(Path.GetDirectoryName(page)!, Uri.UnescapeDataString(link.Groups[1].Value)))
            select $"{Path.GetRelativePath(Folder, page)}: {link.Groups[1]}";
        Assert.True(!dead.Any(), string.Join('\n', dead));
    }

    [SkippableFact]
    public async Task The_API_reference_has_each_package_of_the_manual_and_no_internal_type()
    {
        await Site.RequireAsync();
        var assemblies = Pages.Select(page => Regex.Match(File.ReadAllText(page), @"<dd>([\w.]+)\.dll</dd>").Groups[1].Value).ToHashSet();
        var packages = Regex.Matches(Repository.Read("docs/dotnet-client.md").Text, @"(?m)(?<=^\| `)ActorBroker[\w.]*");

        Assert.NotEmpty(packages);
        Assert.All(packages, package => Assert.Contains(package.Value, assemblies));
        Assert.True(HasPage(typeof(BrokerNode)));
        Assert.False(HasPage(typeof(BrokerSettings)));

        static bool HasPage(Type type) => File.Exists(Path.Combine(Folder, "api", $"{type.FullName}.html"));
    }

    [SkippableFact]
    public async Task Navigation_search_diagrams_and_the_API_reference_work_without_other_hosts()
    {
        await Site.RequireAsync();
        await ClientPrograms.Chromium.RequireAsync();
        await using var server = await ServeAsync();
        var address = new Uri($"{server.Urls.Single()}/manual/");
        await using var browser = await Chromium.StartAsync();
        await using var tab = await browser.OpenAsync(address, "about:blank");
        var (page, failures) = (tab.Page, WatchRequests(tab.Page.Context));

        await page.GotoAsync("index.html");
        await SeeAsync("home", "article", "Five minutes");
        await page.Locator("#navbar").GetByText("Manual").ClickAsync();
        await page.Locator("#toc").GetByText("Deploy and operate").ClickAsync();
        await SeeAsync("entry", "h1", "Deploy and operate");
        await page.Locator("#toc").GetByText("Monitoring").ClickAsync();
        await SeeAsync("page", "h1", "Monitoring");
        await tab.FollowAsync("config/prometheus");
        await tab.FollowAsync("alerts.yml");
        await SeeAsync("source", "article", "alert: BrokerNodeDown");

        await tab.FillAsync("Search", "omkafka");
        await SeeAsync("search", "#search-results", "Logs from rsyslog");
        await tab.FillAsync("Search", "--accept-loss");
        await SeeAsync("search-option", "#search-results", "Disaster recovery");
        await tab.FillAsync("Search", "sasl.oauthbearer.expected.issuer");
        await SeeAsync("search-setting", "#search-results", "Coming from Kafka");

        await page.GotoAsync("index.html");
        await page.Locator("#navbar").GetByText("API reference").ClickAsync();
        await tab.FollowAsync("BrokerClient");
        await SeeAsync("api", "article", "CreateProducer");

        string[] illustrated = [.. Pages.Where(path => File.ReadAllText(path).Contains("\"lang-mermaid\"", StringComparison.Ordinal))];
        Assert.NotEmpty(illustrated);
        foreach (var path in illustrated)
        {
            await page.GotoAsync(Path.GetRelativePath(Folder, path));
            var drawn = page.Locator(".mermaid > svg:not([aria-roledescription=error])");
            await Assertions.Expect(drawn).ToHaveCountAsync(Regex.Count(await File.ReadAllTextAsync(path), "\"lang-mermaid\""));
            await drawn.First.ScrollIntoViewIfNeededAsync();
            await SaveScreenshotAsync(page, Path.GetFileNameWithoutExtension(path));
        }

        Assert.Empty(failures);

        async Task SeeAsync(string name, string selector, string text)
        {
            await Assertions.Expect(page.Locator(selector)).ToContainTextAsync(text);
            await SaveScreenshotAsync(page, name);
        }
    }

    /// <summary>Serves the site below a path, as GitHub Pages would.</summary>
    private static async Task<WebApplication> ServeAsync()
    {
        var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { WebRootPath = Folder });
        builder.Logging.ClearProviders();
        var server = builder.Build();
        server.Urls.Add("http://127.0.0.1:0");
        server.UseStaticFiles("/manual");
        await server.StartAsync();
        return server;
    }

    /// <summary>Collects failed requests. They include any request to another host, whose name this browser cannot resolve.</summary>
    private static ConcurrentQueue<string> WatchRequests(IBrowserContext context)
    {
        var failures = new ConcurrentQueue<string>();
        context.Response += (_, response) =>
        {
            if (response.Status >= 400) failures.Enqueue($"{response.Url}: {response.Status}");
        };
        context.RequestFailed += (_, request) =>
        {
            // Leaving a page aborts what it is still loading.
            if (request.Failure != "net::ERR_ABORTED") failures.Enqueue($"{request.Url}: {request.Failure}");
        };
        return failures;
    }

    private static async Task SaveScreenshotAsync(IPage page, string name)
    {
        if (Tab.Screenshots is { } folder) await page.ScreenshotAsync(new() { Path = Path.Combine(folder, $"site-{name}.png") });
    }
}
