namespace ActorBroker.WebConsole.Tests.Support;

/// <summary>What all tests share, each created on first use: an unsecured node, a secured one, and a browser.</summary>
public sealed class ConsoleFixture : IAsyncLifetime
{
    public const string Name = "console";

    private readonly Lazy<Task<TestCluster>> _unsecured = new(() => TestCluster.StartAsync());
    private readonly Lazy<Task<TestCluster>> _secured = new(() => TestCluster.StartAsync(isSecured: true));
    private readonly Lazy<Task<Chromium>> _browser = new(Chromium.StartAsync);

    internal Task<TestCluster> UnsecuredAsync() => _unsecured.Value;

    internal Task<TestCluster> SecuredAsync() => _secured.Value;

    /// <summary>Skips the calling test where there is no Chromium.</summary>
    internal async Task<Chromium> BrowserAsync()
    {
        await Clients.Acceptance.Programs.ClientPrograms.Chromium.RequireAsync();
        return await _browser.Value;
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        if (_browser.IsValueCreated) await (await _browser.Value).DisposeAsync();
        foreach (var cluster in new[] { _unsecured, _secured }.Where(each => each.IsValueCreated))
        {
            await (await cluster.Value).DisposeAsync();
        }
    }
}

[CollectionDefinition(ConsoleFixture.Name)]
public sealed class ConsoleFixtureDefinition : ICollectionFixture<ConsoleFixture>;
