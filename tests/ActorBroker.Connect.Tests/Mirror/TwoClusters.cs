namespace ActorBroker.Connect.Tests.Mirror;

/// <summary>A source and a target cluster, each with a worker.</summary>
public sealed class TwoClusters : IAsyncLifetime
{
    internal ConnectHarness Source { get; private set; } = null!;

    internal ConnectHarness Target { get; private set; } = null!;

    public async Task InitializeAsync() => (Source, Target) = (await ConnectHarness.StartAsync(), await ConnectHarness.StartAsync());

    public Task DisposeAsync() => Task.WhenAll(Target.DisposeAsync().AsTask(), Source.DisposeAsync().AsTask());
}
