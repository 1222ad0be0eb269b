using System.Net;
using System.Text.Json;
using ActorBroker.Administration.Lineage;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Observability;
using ActorBroker.WebConsole.Http;
using static ActorBroker.WebConsole.Tests.Support.TestCluster;

namespace ActorBroker.WebConsole.Tests.Api;

[Collection(ConsoleFixture.Name)]
[Trait(Tier.Name, Tier.Integration)]
public sealed class LineageTests(ConsoleFixture fixture)
{
    [Fact]
    public async Task HTTP_users_appear_by_name_and_are_counted_once()
    {
        var cluster = await fixture.SecuredAsync();
        await cluster.CreateAsync("posted");
        foreach (var user in new[] { "ann", "ben" })
        {
            using var client = await PermissionsTests.UserAsync(cluster, user, "Write Topic posted");
            await client.SendAsync("POST", "/topics/posted", "{}");
        }

        using var administrator = new ConsoleClient(cluster.Address, Administrator);
        var map = await MapAsync(administrator, "lineage/posted", map => map.Edges.Count >= 2);

        Assert.Equal(["producer:http/ann/http", "producer:http/ben/http"], map.Edges.Select(edge => edge.From));
        Assert.Empty(map.Warnings);
    }

    [Fact]
    public async Task Caller_sees_only_what_its_ACLs_allow()
    {
        var cluster = await fixture.SecuredAsync();
        foreach (var topic in new[] { "lin-open", "lin-secret" }) await cluster.CreateAsync(topic);
        await cluster.SendAsync(Record("lin-open", null, "a"), Record("lin-secret", null, "b"));
        Dictionary<TopicPartition, Offset> offsets = new() { [new("lin-open", 0)] = Offset.Zero, [new("lin-secret", 0)] = Offset.Zero };
        await cluster.Admin.AlterGroupOffsetsAsync("lin-open", offsets);
        await cluster.Admin.AlterGroupOffsetsAsync("lin-secret", offsets);
        await new ConnectorCatalog(cluster.Client, "lin").PutAsync(
            new("secret-sink", "http", new Dictionary<string, string> { ["topics"] = "lin-*" }));
        var node = cluster.Nodes[0];
        var producer = new TopicProducer(node.Metadata.Current.Topic("lin-open")!.Id, "lin-open", "secret-user", "secret-client");
        node.Services.Activity.OnViolations(producer, 2, "secret field", isRejected: false);
        using var administrator = new ConsoleClient(cluster.Address, Administrator);
        using var user = await PermissionsTests.UserAsync(cluster, "lin", "Describe Topic lin-open", "Describe Group lin-open");

        var all = await MapAsync(administrator, "lineage/lin-open", map => map.Vertices.Any(vertex => vertex.User == "secret-user"));
        var some = await MapAsync(user, "lineage", _ => true);

        Assert.Equal(
            ["connector:lin/secret-sink", "group:lin-open", "group:lin-secret"],
            all.Edges.Where(edge => edge.From == "topic:lin-open").Select(edge => edge.To));
        Assert.Equal(["other clients", "lin-open", "lin-open"], some.Vertices.Select(vertex => vertex.Name));
        Assert.Equal([(2, null), (null, 1)], some.Edges.Select(edge => (edge.Violations?.Records, edge.Lag)));
        Assert.Contains("your ACLs", Assert.Single(some.Warnings), StringComparison.Ordinal);
        Assert.DoesNotContain("secret", JsonSerializer.Serialize(some), StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.Forbidden, (await user.TryAsync("GET", "lineage/lin-secret")).Status);
        Assert.Equal(HttpStatusCode.Forbidden, (await user.TryAsync("GET", "lineage/lin-missing")).Status);
        Assert.Equal(HttpStatusCode.NotFound, (await administrator.TryAsync("GET", "lineage/lin-missing")).Status);
    }

    private static Task<LineageMap> MapAsync(ConsoleClient client, string route, Func<LineageMap, bool> isWanted) =>
        Eventually.GetAsync(async () => (await client.GetAsync(route)).Deserialize<LineageMap>(ApiJson.Options)!, isWanted);
}
