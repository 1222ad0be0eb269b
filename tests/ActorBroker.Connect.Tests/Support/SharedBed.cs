namespace ActorBroker.Connect.Tests.Support;

/// <summary>One <see cref="ConnectBed"/> that all tests of a class share.</summary>
public sealed class SharedBed : IAsyncLifetime
{
    internal ConnectBed Bed { get; private set; } = null!;

    public async Task InitializeAsync() => Bed = await ConnectBed.StartAsync();

    public async Task DisposeAsync() => await Bed.DisposeAsync();
}
