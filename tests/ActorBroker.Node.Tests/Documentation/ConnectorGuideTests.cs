namespace ActorBroker.Node.Tests.Documentation;

/// <summary>Runs the first commands of the connectors' guide and of the file source's guide, on one node as a reader would.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class ConnectorGuideTests : IDisposable
{
    private const string Page = "connectors.md", Node = "exec actorbroker-node";

    private readonly Terminal _terminal = new();

    public void Dispose() => _terminal.Dispose();

    [Fact]
    public async Task Files_reach_a_topic_a_database_and_a_lake()
    {
        await using var node = await _terminal.StartNodeAsync(Node);
        Recipe first = new(Page, "Connectors"), files = new("connectors/files.md");

        await _terminal.RunAsync(first.Next("mkdir"));
        await _terminal.RunAsync($"{first.Next("connect files")} 2>&1", "is running on node 1$");
        await _terminal.RunAsync(first.Next("connect sql"), "is running on node 1$");
        await _terminal.RetryAsync(first.Next("connect status"), "(?m)^sql sql running node 1 0 records 2 0 0$");
        first.AssertFinished();
        Assert.True(File.Exists(_terminal.PathOf("connect/shop.db")));

        _terminal.Write("archive.hocon", Manual.Block(Page, "Manage connectors", "hocon"));
        await _terminal.RunAsync("actorbroker connect create archive.hocon", "archive is running");

        await _terminal.RunAsync(files.Next("mkdir"));
        await _terminal.RunAsync(files.Next("connect files"), "users is running");
        files.AssertFinished();
        await _terminal.RetryAsync(@"actorbroker consume users --format '%k %v\n'", """^\{"id":"1"\} \{"id":"1","name":"Ada"\}\n.*Grace""");
    }

    [Fact]
    public async Task Creating_a_connector_names_a_mistyped_file_topic_or_database()
    {
        await using var node = await _terminal.StartNodeAsync(Node);
        _terminal.Write("connect/items.csv", "id,item\n1,apples\n");

        await _terminal.RunAsync(
            "actorbroker connect files --from itmes.csv --topic items 2>&1", @"\nwarning: there is no text file \S+itmes\.csv yet$");
        await _terminal.RunAsync("actorbroker connect files --from items.csv --topic items --replace 2>&1", "is running on node 1$");
        await _terminal.RunAsync(
            "! actorbroker connect sql --topics items --to sqllite:shop.db 2>&1", "the unknown prefix sqllite:.* sqlite:FILE");
        await _terminal.RunAsync(
            "actorbroker connect sql --topics itmes --to sqlite:shop.db 2>&1", @"\nwarning: there is no topic itmes yet$");
    }
}
