using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;

namespace ActorBroker.Cli.Tests.Commands;

/// <summary>Nodes act on the topics of connectors and the schema registry, and protect them by name.</summary>
public sealed class BackupOfConnectorsTests : IAsyncLifetime
{
    private const string Descriptions = "__connect.main.descriptions", Offsets = "__connect.main.positions.files.1";
    private BackupFixture _bed = null!;

    public async Task InitializeAsync()
    {
        _bed = await BackupFixture.StartAsync();
        foreach (var topic in new[] { Descriptions, Offsets, "__schemas", "orders" }) await _bed.CreateAsync(topic, 1, "a");
        (await _bed.BackUpAsync()).Ok();
    }

    [Fact]
    public async Task Connectors_are_restored_only_when_they_are_named()
    {
        var restored = (await _bed.RestoreAsync()).Ok();

        Assert.Equal(["__schemas", "orders"], await NamesAsync());
        Assert.Contains("--topics '__connect.*'", restored.Error, StringComparison.Ordinal);

        (await _bed.RestoreAsync("--topics", "__connect.*")).Ok();
        await _bed.AssertSameAsync(Descriptions);
        await _bed.AssertSameAsync(Offsets);
    }

    [Fact]
    public async Task Prefix_does_not_turn_protected_topics_into_ordinary_ones()
    {
        (await _bed.RestoreAsync("--prefix", "old-", "--topics", "*")).Ok();

        Assert.Equal(["old-orders"], await NamesAsync());
    }

    public async Task DisposeAsync() => await _bed.DisposeAsync();

    private async Task<string[]> NamesAsync() => [.. (await _bed.TargetAdmin.ListTopicsAsync()).Select(topic => topic.Name)];
}
