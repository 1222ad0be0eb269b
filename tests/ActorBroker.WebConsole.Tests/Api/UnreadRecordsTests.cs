using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.WebConsole.Tests.Api;

[Collection(ConsoleFixture.Name)]
public sealed class UnreadRecordsTests(ConsoleFixture fixture)
{
    [Fact]
    public async Task Partitions_without_a_commit_are_unread_from_their_start_and_the_lag_keeps_its_meaning()
    {
        var cluster = await fixture.UnsecuredAsync();
        await cluster.Admin.CreateTopicAsync(new NewTopic("pallets", 3));
        await cluster.SendAsync(Enumerable.Range(0, 20).Select(i => TestCluster.Record("pallets", null, "a") with { Partition = i % 2 }));
        await cluster.Admin.DeleteRecordsAsync(new("pallets", 1), new Offset(7));
        await cluster.Admin.AlterGroupOffsetsAsync("couriers", new Dictionary<TopicPartition, Offset> { [new("pallets", 0)] = new(4) });

        var view = await Eventually.GetAsync(() => cluster.Api.GetAsync("groups/couriers"), shown => LagsOf(shown["group"]) == (6, 9));
        var listed = await Eventually.GetAsync(
            async () => (await cluster.Api.GetAsync("groups?topic=pallets"))["items"]![0]!,
            row => (float?)row["unreadTrend"]!["values"]!.AsArray().LastOrDefault() == 9);

        Assert.Equal([(6, 6), (null, 3), (null, 0)], view["partitions"]!["items"]!.AsArray().Select(LagsOf));
        Assert.Equal((6, 9), LagsOf(listed));
        Assert.Equal(6, (float?)listed["trend"]!["values"]!.AsArray()[^1]);
        await cluster.Api.SendAsync("DELETE", "groups/couriers");
    }

    private static (long? Lag, long? Unread) LagsOf(JsonNode? row) => ((long?)row!["lag"], (long?)row["unread"]);
}
