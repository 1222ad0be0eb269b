namespace ActorBroker.Connect.Tests.Support;

/// <summary>One <see cref="ConnectHarness"/> that all tests of a class share.</summary>
public sealed class SharedHarness : IAsyncLifetime
{
    internal ConnectHarness Harness { get; private set; } = null!;

    public async Task InitializeAsync() => Harness = await ConnectHarness.StartAsync();

    public async Task DisposeAsync() => await Harness.DisposeAsync();
}
