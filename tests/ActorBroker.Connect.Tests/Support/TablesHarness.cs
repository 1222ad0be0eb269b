using ActorBroker.Client;
using ActorBroker.Connect.Tests.Tables;
using ActorBroker.Objects;
using ActorBroker.Tables;

namespace ActorBroker.Connect.Tests.Support;

/// <summary>One <see cref="ConnectHarness"/> with an object store, which all tests of a class share.</summary>
public sealed class TablesHarness : IAsyncLifetime
{
    internal ConnectHarness Harness { get; private set; } = null!;

    internal MemoryObjectStore Store { get; } = new();

    public async Task InitializeAsync() =>
        Harness = await ConnectHarness.StartAsync(options => TableConnector.AddTo(options, new(Store, concurrencyMax: 2)));

    public async Task DisposeAsync() => await Harness.DisposeAsync();

    /// <returns>The name of the table's connector.</returns>
    internal async Task<string> CreateTableAsync(string topic, int partitions)
    {
        await Harness.CreateTableTopicAsync(topic, partitions);
        return await StartTableAsync(topic);
    }

    /// <summary>Does for a topic with <c>table.enable</c> what a node with an object store does.</summary>
    /// <inheritdoc cref="CreateTableAsync"/>
    internal async Task<string> StartTableAsync(string topic)
    {
        var created = (await Harness.Client.Admin.FindTopicAsync(topic))!;
        await TableConnector.EnsureAsync(Harness.Catalog, [(created.Name, created.Id)], default);
        return (await Harness.TableOfAsync(topic)).Name;
    }
}
