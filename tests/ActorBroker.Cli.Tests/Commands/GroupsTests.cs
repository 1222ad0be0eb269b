using System.Text.Json;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using Akka.Actor;

namespace ActorBroker.Cli.Tests.Commands;

public sealed class GroupsTests(BrokerFixture broker) : IClassFixture<BrokerFixture>
{
    [Fact]
    public async Task A_reset_is_shown_before_it_is_done()
    {
        var topic = await broker.NewTopicAsync();
        (await broker.RunAsync("a\nb\nc\n", ["produce", topic])).Ok();
        (await broker.RunAsync("consume", topic, "--group", "resets", "--count", "2")).Ok();

        Assert.Equal((2, 0), await ResetAsync("--to", "beginning"));
        Assert.Equal((2, 3), await ResetAsync("--by", "5"));
        Assert.Equal((2, 1), await ResetAsync("--by", "-1", "--execute"));
        Assert.Equal((1, 3), await ResetAsync("--to", "end", "--topic", topic));
        Assert.Equal("b\n", (await broker.RunAsync("consume", topic, "--group", "resets", "--count", "1")).Ok().Output);

        Assert.Contains(
            "give one of them", (await broker.RunAsync("groups", "reset-offsets", "resets")).FailedWith(2).Error, StringComparison.Ordinal);
        Assert.Contains(
            "--to '-5' is not", (await broker.RunAsync("groups", "reset-offsets", "resets", "--to", "-5")).FailedWith(2).Error,
            StringComparison.Ordinal);
        Assert.Contains(
            "has committed no offsets", (await broker.RunAsync("groups", "reset-offsets", "absent", "--to", "end")).FailedWith(1).Error,
            StringComparison.Ordinal);

        async Task<(long, long)> ResetAsync(params string[] args)
        {
            var step = (await broker.RunAsync(["groups", "reset-offsets", "resets", "--json", .. args])).Ok().Json.Single();
            return (step.GetProperty("committed").GetInt64(), step.GetProperty("new").GetInt64());
        }
    }

    [Fact]
    public async Task Partition_without_a_leader_does_not_hide_the_others()
    {
        await using var cluster = new FakeCluster
        {
            Partitions = { [("orders", 0)] = 1, [("orders", 1)] = 3 },    // node 3 is down
            Records = ([], 5),
            Committed = { [("orders", 0)] = 2, [("orders", 1)] = 4 },
        };

        var offsets = (await cluster.RunAsync("groups describe billing --json")).Ok().Json.Single().GetProperty("offsets").EnumerateArray()
            .ToArray();
        Assert.Equal((3, JsonValueKind.Null), (offsets[0].GetProperty("lag").GetInt64(), offsets[1].GetProperty("lag").ValueKind));

        Assert.Contains(
            "orders/1 does not respond: its offset is unchanged",
            (await cluster.RunAsync("groups reset-offsets billing --to end --execute")).Ok().Error, StringComparison.Ordinal);
        Assert.Equal((5, 4), (cluster.Committed[("orders", 0)], cluster.Committed[("orders", 1)]));
    }

    [Fact]
    public async Task Static_members_that_may_be_stopped_already_are_named()
    {
        await using var cluster = new FakeCluster
        {
            Partitions = { [("orders", 0)] = 1 },
            Records = ([], 5),
            Committed = { [("orders", 0)] = 2 },
            Members = { "billing-2", "billing-1" },
        };

        Assert.Contains("billing-1 (static)", (await cluster.RunAsync("groups describe billing")).Ok().Output, StringComparison.Ordinal);
        Assert.Contains(
            "has 2 members: stop them first. Static members count until their session times out, also when they are stopped: billing-1, "
                + "billing-2",
            (await cluster.RunAsync("groups reset-offsets billing --to end --execute")).FailedWith(1).Error,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_group_is_deleted_with_its_offsets()
    {
        var topic = await broker.NewTopicAsync();
        (await broker.RunAsync("a\n", ["produce", topic])).Ok();
        (await broker.RunAsync("consume", topic, "--group", "leaves", "--count", "1")).Ok();

        Assert.Equal("deleted group leaves\n", (await broker.RunAsync("groups", "delete", "leaves")).Ok().Output);

        (await broker.RunAsync("groups", "describe", "leaves")).FailedWith(1);
        Assert.Contains(
            "no such group", (await broker.RunAsync("groups", "delete", "leaves")).FailedWith(1).Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(GroupProtocol.Classic, "classic")]
    [InlineData(GroupProtocol.Consumer, "consumer")]
    public async Task Group_shows_its_type_and_assignments_even_before_the_first_commit(GroupProtocol protocol, string type)
    {
        var (topic, group) = (await broker.NewTopicAsync(2), $"shown-{type}");
        (await broker.RunAsync("a\n", ["produce", topic, "--partition", "1"])).Ok();
        using var system = ActorSystem.Create("reader", $"""actorbroker.client.contact-points = ["{broker.Bootstrap}"]""");
        await using var consumer = BrokerClient.Get(system)
            .CreateConsumer<string, string>(new() { GroupId = group, GroupProtocol = protocol, CommitMode = CommitMode.Manual });
        consumer.Subscribe(topic);
        await using var records = consumer.GetAsyncEnumerator();
        Assert.True(await records.MoveNextAsync());

        Assert.Contains($"{group} {type} consumer Stable", Rows(await broker.RunAsync("groups", "list")));
        var rows = Rows(await broker.RunAsync("groups", "describe", group));
        var member = Assert.Single(
            (await broker.RunAsync("groups", "describe", group, "--json")).Ok().Json.Single().GetProperty("members").EnumerateArray())
                .GetProperty("member");
        Assert.Equal("TOPIC PARTITION COMMITTED END LAG MEMBER CLIENT HOST", rows[1]);
        Assert.StartsWith($"{topic} 0 no commit 0 0 {member} reader ", rows[2], StringComparison.Ordinal);
        Assert.StartsWith($"{topic} 1 no commit 1 1 {member} reader ", rows[3], StringComparison.Ordinal);

        string[] reset = ["groups", "reset-offsets", group, "--topic", topic, "--to", "end"];
        Assert.EndsWith(
            "--execute applies them, once its 1 member is stopped:", (await broker.RunAsync(reset)).Ok().Lines[0],
            StringComparison.Ordinal);
        Assert.Contains(
            "has 1 member: stop it first", (await broker.RunAsync([.. reset, "--execute"])).FailedWith(1).Error, StringComparison.Ordinal);

        static string[] Rows(CliRun run) =>
            [.. run.Ok().Lines.Select(line => string.Join(' ', line.Split(' ', StringSplitOptions.RemoveEmptyEntries)))];
    }
}
