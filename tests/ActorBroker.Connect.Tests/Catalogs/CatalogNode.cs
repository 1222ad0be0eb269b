using System.Text;
using System.Text.Json.Nodes;
using ActorBroker.Cli;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Tests.Hosting;
using ActorBroker.Messages;
using ActorBroker.Query;

namespace ActorBroker.Connect.Tests.Catalogs;

[CollectionDefinition(nameof(CatalogNode))]
public sealed class WithCatalogNode : ICollectionFixture<SecuredNode>;

/// <summary>Helpers for tables on a secured node. The collection has a separate node, because other tests expect theirs to have no
/// connectors.</summary>
internal static class CatalogNode
{
    public const string TablesPath = "/iceberg/v1/namespaces/default/tables";

    /// <summary>Creates a topic with a table, and waits until the records are committed to it.</summary>
    public static async Task CreateTableAsync(
        this SecuredNode node, string topic, string mode, params (string Key, string? Value)[] records)
    {
        Dictionary<string, string> configs =
            new() { ["table.enable"] = "true", ["table.commit.interval.ms"] = "100", ["table.mode"] = mode };
        await node.Administrator.Admin.CreateTopicAsync(new NewTopic(topic, 1, Configs: configs));
        await node.CommitAsync(topic, records);
    }

    /// <returns>The table's metadata.</returns>
    public static async Task<JsonNode> CommitAsync(this SecuredNode node, string topic, params (string Key, string? Value)[] records)
    {
        var end = await node.SendAsync(topic, records);
        var table = await Eventually.GetAsync(
            () => node.RequestAsync("admin", $"GET {TablesPath}/{topic}"),
            response => response.Body.Contains($"\"actorbroker.offsets\":\"{end}\"", StringComparison.Ordinal), ConnectHarness.TimeLimit);
        return JsonNode.Parse(table.Body)!["metadata"]!;
    }

    /// <returns>The offset after the last record.</returns>
    public static async Task<long> SendAsync(this SecuredNode node, string topic, params (string Key, string? Value)[] records)
    {
        await using var producer = node.Administrator.CreateProducer<string, string>();
        var sent = await Task.WhenAll(records.Select(record => producer.SendAsync(new(topic, record.Key, record.Value))));
        return sent[^1].Offset.Value + 1;
    }

    /// <summary>Pauses the connector that writes the topic's table, so that records produced later stay out of the table.</summary>
    public static async Task PauseTableAsync(this SecuredNode node, string topic)
    {
        var connectors = new ConnectorCatalog(node.Administrator);
        var writer = (await connectors.ListAsync()).Values.Single(each => each.Settings["topic"] == topic);
        await connectors.PutAsync(writer with { Goal = ConnectorGoal.Pause });
        await Eventually.TrueAsync(
            async () => (await connectors.ReadStatusesAsync()).GetValueOrDefault(writer.Name)?.State == ConnectorState.Paused,
            ConnectHarness.TimeLimit);
    }

    /// <summary>Creates a user whose only permission is to read one topic.</summary>
    public static async Task AddReaderAsync(this SecuredNode node, string user, string topic)
    {
        await node.Administrator.Admin.SetPasswordAsync(user, node.Password);
        await node.Administrator.Admin.CreateAclsAsync(
            [new(ResourceKind.Topic, topic, false, $"User:{user}", "*", AccessOperation.Read, true)]);
        await Eventually.GetAsync(() => node.RequestAsync(user, $"GET {TablesPath}/{topic}"), response => response.Status == 200);
    }

    public static async Task<CliRun> QueryAsync(this SecuredNode node, string user, string sql, params string[] options)
    {
        var folder = node.Process.Folder;
        var config = Path.Combine(folder, $"{user}.properties");
        var administrators = await File.ReadAllTextAsync(Path.Combine(folder, "client.properties"));
        var users = administrators.Replace("username=admin", $"username={user}", StringComparison.Ordinal);
        await File.WriteAllTextAsync(config, $"{users}basic.auth.user.info={user}:{node.Password}\n");
        return await QueryAsync(node.Bootstrap, Path.Combine(folder, "it's [a] cache"), [sql, "-F", config, "--format", "csv", .. options]);
    }

    public static Task<CliRun> QueryAsync(string bootstrap, string cache, string[] arguments) =>
        RunEngineAsync(["query", "-b", bootstrap, "--cache", cache, .. arguments]);

    /// <summary>Runs <c>actorbroker-query</c> in this process.</summary>
    public static async Task<CliRun> RunEngineAsync(string[] arguments)
    {
        using var output = new MemoryStream();
        using var error = new StringWriter { NewLine = "\n" };
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        var io = new CliIo(Stream.Null, output, error, IsInteractive: false, TimeProvider.System)
        {
            QueryEngine = QueryRun.RunAsync,
            TableReader = TableSearch.ReadAsync,
        };
        var exitCode = await CommandLine.RunAsync(arguments, io, timeout.Token);
        return new CliRun(exitCode, output.ToArray(), error.ToString());
    }

    public static byte[] ToBytes(this JsonNode json) => Encoding.UTF8.GetBytes(json.ToJsonString());
}
