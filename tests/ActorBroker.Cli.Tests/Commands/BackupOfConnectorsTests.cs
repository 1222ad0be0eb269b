using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;

namespace ActorBroker.Cli.Tests.Commands;

/// <summary>The internal topics of connectors and the schema registry need care in a restore. Nodes start the connectors that they find in
/// those topics, and they protect the topics by name, so a renamed copy would be unprotected.</summary>
public sealed class BackupOfConnectorsTests : IAsyncLifetime
{
    private const string Descriptions = "__connect.main.descriptions", Offsets = "__connect.main.positions.files.1",
        State = "__connect.main.state.scan";
    private BackupFixture _fixture = null!;

    public async Task InitializeAsync()
    {
        _fixture = await BackupFixture.StartAsync();
        foreach (var topic in new[] { Descriptions, Offsets, State, "__schemas", "orders" }) await _fixture.CreateAsync(topic, 1, "a");
        (await _fixture.BackUpAsync()).Ok();
    }

    [Fact]
    public async Task Only_the_state_of_sources_is_restored_as_it_is_and_an_invalid_description_is_skipped()
    {
        (await _fixture.RestoreAsync()).Ok();
        (await _fixture.RestoreAsync("--topics", "__connect.*")).Ok();

        Assert.Equal([State, "__schemas", "orders"], await NamesAsync());
        await _fixture.AssertSameAsync(State);
    }

    [Fact]
    public async Task Prefix_does_not_turn_protected_topics_into_ordinary_ones()
    {
        (await _fixture.RestoreAsync("--prefix", "old-", "--topics", "*")).Ok();

        Assert.Equal(["old-orders"], await NamesAsync());
    }

    public async Task DisposeAsync() => await _fixture.DisposeAsync();

    private async Task<string[]> NamesAsync() => [.. (await _fixture.TargetAdmin.ListTopicsAsync()).Select(topic => topic.Name)];
}
