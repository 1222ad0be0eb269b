using System.Collections.Concurrent;
using Deque.AxeCore.Commons;
using Microsoft.Playwright;

namespace ActorBroker.WebConsole.Tests.Support;

/// <summary>The Chromium that is on the path, driven by Playwright.</summary>
internal sealed class Chromium(IPlaywright playwright, IBrowser browser) : IAsyncDisposable
{
    private const int TimeoutMs = 60_000;

    public static async Task<Chromium> StartAsync()
    {
        var playwright = await Playwright.CreateAsync();
        Assertions.SetDefaultExpectTimeout(TimeoutMs);
        return new Chromium(playwright, await playwright.LaunchOfflineAsync());
    }

    /// <param name="page">The path after <c>/console/</c>.</param>
    public Task<Tab> OpenAsync(TestCluster cluster, string page) => OpenAsync(new Uri($"{cluster.Address}/console/"), page);

    public async Task<Tab> OpenAsync(Uri console, string page)
    {
        var context = await browser.NewContextAsync(new()
        {
            BaseURL = console.ToString(),
            ViewportSize = Tab.Desktop,
            ReducedMotion = ReducedMotion.Reduce,
            IgnoreHTTPSErrors = true,    // a proxy's certificate is self-signed
        });
        context.SetDefaultTimeout(TimeoutMs);
        var tab = new Tab(await context.NewPageAsync());
        await tab.Page.GotoAsync(page);
        return tab;
    }

    public async ValueTask DisposeAsync()
    {
        await browser.DisposeAsync();
        playwright.Dispose();
    }
}

/// <summary>A browser tab that finds elements by their accessible names. Script errors and content security policy violations fail the test
/// on disposal.</summary>
internal sealed class Tab : IAsyncDisposable
{
    public static readonly ViewportSize Desktop = new() { Width = 1280, Height = 800 };

    /// <summary>The folder for the screenshots of <see cref="InspectAsync"/>, if any.</summary>
    public static readonly string? Screenshots = Environment.GetEnvironmentVariable("ACTORBROKER_SCREENSHOTS");

    /// <summary>Runs axe in the page itself, because its Playwright binding opens another page and loads twice for each check.</summary>
    private const string Violations = """
        async () => (await axe.run({ resultTypes: ['violations'], preload: false })).violations
          .map(({ help, nodes: [first] }) => `${help}: ${first.html} ${first.failureSummary}`)
        """;

    private static readonly ViewportSize Phone = new() { Width = 390, Height = 800 };
    private readonly ConcurrentQueue<string> _errors = new();

    public Tab(IPage page)
    {
        Page = page;
        page.PageError += (_, error) => _errors.Enqueue(error);
        page.Console += (_, message) =>
        {
            // The browser logs the node's error responses, which are expected.
            if (message.Type == "error" && !message.Text.StartsWith("Failed to load resource", StringComparison.Ordinal))
            {
                _errors.Enqueue(message.Text);
            }

        };
    }

    public IPage Page { get; }

    /// <summary>The dialog that is open, or else the page.</summary>
    private ILocator DialogOrPage => Page.Locator("dialog[open], body:not(:has(dialog[open]))");

    public ILocator Field(string label) =>
        DialogOrPage.GetByLabel(label, new() { Exact = true }).And(Page.Locator("input, select, textarea"));

    public ILocator Button(string name) => DialogOrPage.GetByRole(AriaRole.Button, new() { Name = name, Exact = true });

    public Task FollowAsync(string link) => DialogOrPage.GetByRole(AriaRole.Link, new() { Name = link, Exact = true }).First.ClickAsync();

    public Task PressAsync(string button) => Button(button).ClickAsync();

    public async Task<byte[]> DownloadAsync(string button) =>
        await File.ReadAllBytesAsync(await (await Page.RunAndWaitForDownloadAsync(() => PressAsync(button))).PathAsync());

    public Task FillAsync(string label, string text) => Field(label).FillAsync(text);

    public Task SeeAsync(string text) => Assertions.Expect(Page.Locator("body")).ToContainTextAsync(text);

    public ILocator Rows(string table) => DialogOrPage.GetByRole(AriaRole.Group, new() { Name = table, Exact = true }).Locator("tbody tr");

    /// <summary>Asserts that the table has exactly these rows, each containing its text.</summary>
    public async Task SeeRowsAsync(string table, params string[] rows)
    {
        await Assertions.Expect(Rows(table)).ToHaveCountAsync(rows.Length);
        if (rows.Length > 0) await Assertions.Expect(Rows(table)).ToContainTextAsync(rows);
    }

    /// <summary>Checks accessibility and that the page fits the screen's width: in the light theme on a desktop, and in the dark theme on a
    /// phone.</summary>
    public async Task InspectAsync(string name)
    {
        if (await Page.EvaluateAsync<bool>("typeof axe === 'undefined'"))
        {
            await Page.EvaluateAsync(new BundledAxeScriptProvider().GetScript());
        }

        await CheckAsync("light", ColorScheme.Light, Desktop);
        if (Screenshots is not null) await CheckAsync("dark", ColorScheme.Dark, Desktop);
        await CheckAsync("phone", ColorScheme.Dark, Phone);
        await ShowAsync(ColorScheme.Light, Desktop);

        async Task CheckAsync(string variant, ColorScheme scheme, ViewportSize size)
        {
            await ShowAsync(scheme, size);
            if (Screenshots is not null) await Page.ScreenshotAsync(new() { Path = Path.Combine(Screenshots, $"{name}-{variant}.png") });
            foreach (var violation in await Page.EvaluateAsync<string[]>(Violations)) _errors.Enqueue($"{name}, {variant}: {violation}");
            if (await Page.EvaluateAsync<int>("document.documentElement.scrollWidth") > size.Width)
            {
                _errors.Enqueue($"{name}, {variant}: wider than the screen");
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Page.Context.DisposeAsync();
        Assert.True(_errors.IsEmpty, string.Join('\n', _errors));
    }

    private async Task ShowAsync(ColorScheme scheme, ViewportSize size)
    {
        await Page.EmulateMediaAsync(new() { ColorScheme = scheme });
        await Page.SetViewportSizeAsync(size.Width, size.Height);
    }
}
