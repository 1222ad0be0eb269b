namespace ActorBroker.Tests.Support;

/// <summary>A node with the default settings, shared by the tests of a class.</summary>
public sealed class PlainNode : IAsyncLifetime
{
    public BrokerNode Node { get; private set; } = null!;

    public async Task InitializeAsync() => Node = await BrokerNode.StartAsync();

    public async Task DisposeAsync() => await Node.DisposeAsync();
}
