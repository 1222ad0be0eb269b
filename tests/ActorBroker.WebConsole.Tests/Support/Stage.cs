namespace ActorBroker.WebConsole.Tests.Support;

/// <summary>What all tests share, each created on first use: an unsecured node, a secured one, and a browser.</summary>
public sealed class Stage : IAsyncLifetime
{
    public const string Name = "console";

    private readonly Lazy<Task<TestCluster>> _open = new(() => TestCluster.StartAsync());
    private readonly Lazy<Task<TestCluster>> _closed = new(() => TestCluster.StartAsync(isClosed: true));
    private readonly Lazy<Task<Chromium>> _browser = new(Chromium.StartAsync);

    internal Task<TestCluster> OpenAsync() => _open.Value;

    internal Task<TestCluster> ClosedAsync() => _closed.Value;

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
        foreach (var cluster in new[] { _open, _closed }.Where(each => each.IsValueCreated)) await (await cluster.Value).DisposeAsync();
    }
}

[CollectionDefinition(Stage.Name)]
public sealed class StageDefinition : ICollectionFixture<Stage>;
