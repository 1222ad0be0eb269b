using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.MultiNode.Support;

namespace ActorBroker.Ingest.Tests.Sdks;

/// <summary>The ASP.NET Core application of the OpenTelemetry guide, made with its commands. Tests with processes share this collection,
/// and so run one at a time.</summary>
[CollectionDefinition(nameof(ShopApplication), DisableParallelization = true)]
public sealed class ShopApplication : IDisposable, ICollectionFixture<ShopApplication>
{
    public const string Page = "opentelemetry.md";

    private readonly Terminal _terminal = new();
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private Task? _created;
    private int _port;

    /// <param name="before">Commands that run first in its shell.</param>
    internal async Task<ChildProcess> StartAsync(string endpoint, string before = "")
    {
        await (_created ??= CreateAsync());
        _port = FreePorts.Take();
        var run = Manual.Block(Page, "3. Run it", "sh").Replace("http://127.0.0.1:4317", endpoint, StringComparison.Ordinal)
            .Replace(":5000", $":{_port}", StringComparison.Ordinal);
        return await _terminal.StartAsync($"{before}\n{run}", "Now listening");
    }

    public Task RequestAsync(int order) => _http.GetStringAsync($"http://127.0.0.1:{_port}/orders/{order}");

    public void Dispose()
    {
        _http.Dispose();
        _terminal.Dispose();
    }

    private async Task CreateAsync()
    {
        await _terminal.RunAsync(Manual.Block(Page, "2. Instrument the application", "sh"));
        _terminal.Write("shop/Program.cs", Manual.Block(Page, "2. Instrument the application", "cs"));
    }
}
