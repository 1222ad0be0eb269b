using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.MultiNode.Support;
using ActorBroker.WebConsole.Tests.Support;
using Microsoft.Playwright;
using Xunit.Abstractions;

namespace ActorBroker.Ingest.Tests.Sdks;

/// <summary>Four SDKs and the .NET exporter, set up as in the guides, send through the manual's nginx to three secured nodes.</summary>
[Trait(Tier.Name, Tier.Integration)]
[Collection(nameof(ShopApplication))]
public sealed class FailoverTests(ShopApplication shop, ITestOutputHelper output) : IAsyncLifetime, IDisposable
{
    private const string Tracking = "user-tracking.md", Telemetry = ShopApplication.Page;

    private readonly Terminal _terminal = new();
    private readonly List<IAsyncDisposable> _started = [];
    private readonly ConcurrentQueue<string> _requestedUrls = new();

    /// <summary>By the SDK's name: stops it, and returns how many events it was given.</summary>
    private readonly SortedDictionary<string, Func<Task<int>>> _senders = new(StringComparer.Ordinal);
    private int _requests;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var started in _started) await started.DisposeAsync();
        foreach (var node in _terminal.Nodes) output.WriteLine(string.Join('\n', node.Lines.TakeLast(30)));
    }

    public void Dispose() => _terminal.Dispose();

    [SkippableFact]
    public async Task The_kill_of_a_leader_loses_nothing_and_the_guides_count_everything_once()
    {
        await Task.WhenAll(Nginx.Program.RequireAsync(), JavaScript.Packages.RequireAsync(), ClientPrograms.Chromium.RequireAsync());
        await using var site = await Website.StartAsync();
        await using var nginx = await StartClusterAsync(site);
        using var playwright = await Playwright.CreateAsync();
        await using var browser = await playwright.LaunchOfflineAsync();
        await StartSendersAsync(nginx, site, browser);

        var before = await SendUntilAsync(_senders.Keys.ToDictionary(name => name, _ => 0));
        await _terminal.ExpectOutputAsync("actorbroker topics list | grep -c otel.spans || true", "1");
        var leader = Regex.Match(await _terminal.RunAsync("actorbroker topics describe otel.spans --json"), "\"leader\":(\\d)").Groups[1];
        await shop.RequestAsync(100 + ++_requests);
        _terminal.Nodes[int.Parse(leader.Value, provider: null) - 1].Signal("KILL");
        await SendUntilAsync(await SendUntilAsync(before));

        var expected = "action visitors events";
        foreach (var (name, stop) in _senders) expected += $"\n{name} 1 {await stop()}";
        output.WriteLine($"{expected}\n{_requests} requests");
        var repeat = $"curl -sf --cacert {nginx.CertificateFile} https://127.0.0.1:{nginx.Port}/v1/track -d @-";
        await _terminal.RunAsync($"actorbroker consume clicks | tail -n 1 | {repeat}");
        await _terminal.ExpectOutputAsync(Manual.Block(Tracking, "3. Count visitors", "sh"), expected);
        var countRequests = Manual.Block(Telemetry, "4. Count the requests", "sh").Trim();
        await _terminal.ExpectOutputAsync($"{countRequests} | awk 'NR > 1 {{ print $4 }}'", $"{_requests}");
        const string CountLogs = "select count(distinct trace_id) as n from otel.logs where body like 'Request finished%'";
        await _terminal.ExpectOutputAsync($"actorbroker query \"{CountLogs}\"", $"n\n{_requests}");
        Assert.All(_requestedUrls, url => Assert.True(new Uri(url).IsLoopback, url));
    }

    private async Task<Nginx> StartClusterAsync(Website site)
    {
        var settings = $$"""
            {{IngestNode.Secured}}
            {{Manual.Block(Tracking, "1. Open the ingest port", "hocon")}}
            {{Manual.Block("ingest.md", "On the internet", "hocon")}}
            broker { http.proxies = "127.0.0.1", ingest { host = "127.0.0.1", write-keys.shop-web.origins = "{{site.Origin}}" } }
            """;
        var nodes = await _terminal.StartNodesAsync(3, settings, $"""
            security.protocol=SASL_PLAINTEXT
            sasl.mechanism=SCRAM-SHA-256
            sasl.username=admin
            sasl.password={IngestNode.Password}
            """);
        await _terminal.Nodes[0].AwaitLineAsync("membership is now 1,2,3");
        await _terminal.RunAsync(
            $"{Manual.Block(Tracking, "1. Open the ingest port", "sh")}{SecuredRecipe}");
        return await Nginx.StartAsync(
            FreePorts.Take(), Manual.Block("ingest.md", "On the internet", "nginx"),
            [.. nodes.Select(node => node["ingest"]), .. nodes.Select(node => node["ingest-grpc"])]);
    }

    private static string SecuredRecipe => Manual.Block(Telemetry, "On a secured cluster", "sh");

    private async Task StartSendersAsync(Nginx nginx, Website site, IBrowser browser)
    {
        var address = $"127.0.0.1:{nginx.Port}";
        _started.Add(await shop.StartAsync($"https://{address}", $"""
            {SecuredRecipe.Split('\n')[2]}
            export SSL_CERT_FILE={nginx.CertificateFile} OTEL_BSP_SCHEDULE_DELAY=100 OTEL_BLRP_SCHEDULE_DELAY=100
            export Logging__OpenTelemetry__LogLevel__Default=Information
            """));
        _terminal.Variables["NODE_EXTRA_CA_CERTS"] = nginx.CertificateFile;
        foreach (var vendor in (string[])["RudderStack", "Segment"])
        {
            var server = _terminal.Start($"node '{await JavaScript.BundleAsync(_terminal, $"{vendor} in Node.js", address)}'");
            _started.Add(server);
            _senders[$"{vendor} in Node.js"] = async () =>
            {
                server.EndInput();
                Assert.True(await server.ExitAsync(Terminal.TimeLimit) == 0, server.Output);
                return int.Parse(Regex.Match(server.Output, @"sent (\d+)").Groups[1].Value, provider: null);
            };

            var bundle = await JavaScript.BundleAsync(_terminal, $"{vendor} in a browser", address);
            site.Files[$"/{vendor}.js"] = await File.ReadAllTextAsync(bundle);
            site.Files[$"/{vendor}"] = $"<!doctype html><meta charset=utf-8><body><script src=/{vendor}.js></script>";
            var page = await browser.NewPageAsync(new() { IgnoreHTTPSErrors = true });
            page.Request += (_, request) => _requestedUrls.Enqueue(request.Url);
            await page.GotoAsync($"{site.Origin}/{vendor}");
            _senders[$"{vendor} in a browser"] = () => page.EvaluateAsync<int>("stopSending()");
        }
    }

    /// <summary>Requests the application's page until each SDK has stored more events than before.</summary>
    /// <returns>The stored events of each SDK.</returns>
    private Task<Dictionary<string, int>> SendUntilAsync(Dictionary<string, int> before) => Eventually.GetAsync(
        async () =>
        {
            var reading = _terminal.RunAsync("actorbroker consume clicks");
            await Eventually.TrueAsync(
                async () =>
                {
                    await shop.RequestAsync(100 + ++_requests);
                    return reading.IsCompleted;
                },
                Terminal.TimeLimit);
            var stored = await reading;
            return before.Keys.ToDictionary(name => name, name => Regex.Count(stored, $"\"event\":\"{name}\""));
        },
        stored => stored.All(sdk => sdk.Value > before[sdk.Key]), Terminal.TimeLimit);
}
