using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.WebConsole.Tests.Api;

[Collection(ConsoleFixture.Name)]
public sealed class ShareGroupTests(ConsoleFixture fixture)
{
    [Fact]
    public async Task A_share_group_is_shown_and_reset_and_its_dead_letters_are_replayed()
    {
        var cluster = await fixture.UnsecuredAsync();
        await cluster.CreateAsync("chores");
        await cluster.SendAsync(TestCluster.Record("chores", null, "a"), TestCluster.Record("chores", null, "b"));
        await cluster.Admin.AlterShareGroupOffsetsAsync("chores", new Dictionary<TopicPartition, Offset> { [new("chores", 0)] = new(0) });

        await cluster.Api.SendAsync("PUT", "groups/chores/offsets/chores", new Dictionary<int, long> { [0] = 1 });
        var view = await Eventually.GetAsync(() => cluster.Api.GetAsync("groups/chores"), shown => (long?)shown["group"]!["lag"] == 1);
        Assert.Equal((true, 1), ((bool)view["isShare"]!, (int)view["partitions"]!["items"]![0]!["committed"]!));
        await Eventually.TrueAsync(async () => (await cluster.Api.GetAsync("groups?filter=chores"))["items"]!.AsArray()
            .Any(row => (bool)row!["isShare"]!));

        await using (var consumer = cluster.Client.CreateShareConsumer<string, string>(new() { GroupId = "chores", Topics = ["chores"] }))
        {
            (await consumer.ReceiveAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(60)))!.Reject();
        }

        await Eventually.TrueAsync(async () => (await cluster.Admin.ShareGroupOffsetsAsync("chores")).Values.Any(each => each.Lag == 0));
        await cluster.Api.SendAsync("POST", "dead-letters/dlq.chores/replay/chores", new { });
        Assert.Equal(["a", "b", "b"], await cluster.ValuesAsync("chores"));
        await cluster.Api.SendAsync("DELETE", "groups/chores");
    }
}
