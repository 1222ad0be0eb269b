namespace ActorBroker.Connect.Tests.Mirror;

/// <summary>A source and a target cluster, each with a worker.</summary>
public sealed class TwoClusters : IAsyncLifetime
{
    internal ConnectBed There { get; private set; } = null!;

    internal ConnectBed Here { get; private set; } = null!;

    public async Task InitializeAsync() => (There, Here) = (await ConnectBed.StartAsync(), await ConnectBed.StartAsync());

    public Task DisposeAsync() => Task.WhenAll(Here.DisposeAsync().AsTask(), There.DisposeAsync().AsTask());
}
