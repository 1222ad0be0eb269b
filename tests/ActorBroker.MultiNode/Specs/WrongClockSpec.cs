using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;
using Akka.Actor;
using Xunit.Abstractions;

namespace ActorBroker.MultiNode.Specs;

/// <summary>The clock of a partition's leader is wrong by a year.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class WrongClockSpec(ITestOutputHelper output)
{
    private const string Config = "broker.storage.retention-check-interval = 200ms";
    private const int Count = 1000;
    private static readonly TopicPartition Orders = new("orders", 0), Expired = new("expired", 0);
    private static readonly TimeSpan Year = TimeSpan.FromDays(365);

    [Fact]
    public Task One_wrong_clock_deletes_nothing_and_is_reported_and_a_majority_is_followed() => Cluster.RunAsync(3, output, async cluster =>
    {
        await cluster.StartAsync();
        await cluster.AwaitVotersAsync(1, 2, 3);
        var contacts = string.Join(", ", cluster.Nodes.Select(node => $"\"127.0.0.1:{node.KafkaPort}\""));
        using var application = ActorSystem.Create(
            "application", $"akka.loglevel = ERROR, actorbroker.client.contact-points = [{contacts}]");
        var client = BrokerClient.Get(application);
        var appendTime = new Dictionary<string, string> { ["message.timestamp.type"] = "LogAppendTime" };
        await client.Admin.CreateTopicAsync(new NewTopic(Orders.Topic, 1, 3, appendTime));
        await client.Admin.CreateTopicAsync(new NewTopic(Expired.Topic, 1, 3));
        await using var producer = client.CreateProducer<string, string>();
        await Task.WhenAll(Enumerable.Range(0, Count).Select(number => producer.SendAsync(new(Orders.Topic, null, $"{number}"))));
        await cluster.AwaitImagesAsync(image => image.Topic(Orders.Topic)?.IsStable == true, "all know its leader");
        var leader = (await cluster[1].ImageAsync()).Topic(Orders.Topic)!.Partitions[0].Leader;
        await client.Admin.ReassignPartitionsAsync([Expired], [new NodeId(leader)]);
        await cluster.AwaitImagesAsync(
            image => image.Topic(Expired.Topic)!.Partitions[0] is { Replicas: [_], IsMoving: false }, "that node has the only replica");

        foreach (var (step, side) in new[] { (Year, "ahead of"), (-Year, "behind") })
        {
            await cluster[leader].StepClockAsync(step);
            await AwaitProblemAsync($"the clock of node {leader} is 365 days {side} the cluster's time");

            // The deletion of an expired record shows that the node has applied retention with its wrong clock.
            var old = await producer.SendAsync(new(Expired.Topic, null, "old") { Timestamp = TimeProvider.System.GetUtcNow().AddDays(-8) });
            await AwaitStartAsync(Expired, old.Offset + 1);
            var sent = await producer.SendAsync(new(Orders.Topic, null, "new"));

            Assert.Equal(Offset.Zero, await StartAsync(Orders));
            Assert.InRange(sent.Timestamp - TimeProvider.System.GetUtcNow(), TimeSpan.FromDays(-1), TimeSpan.FromDays(1));
        }

        await cluster[leader].StepClockAsync(TimeSpan.Zero);
        await AwaitProblemAsync(null);
        Assert.Equal(Offset.Zero, await StartAsync(Orders));

        await Task.WhenAll(cluster.Nodes.ExceptBy([leader], node => node.Id).Select(node => node.StepClockAsync(Year)));
        await AwaitStartAsync(Orders, new Offset(Count + 2));

        async Task<Offset> StartAsync(TopicPartition name) => (await client.Admin.OffsetsAsync([name], OffsetSpec.Earliest))[name].Offset;

        Task AwaitStartAsync(TopicPartition name, Offset start) =>
            cluster.AwaitAllAsync(async _ => await StartAsync(name) == start, $"{name} starts at {start}");

        Task AwaitProblemAsync(string? text) => cluster.AwaitAllAsync(
            async node => (await client.Admin.DescribeMetricsAsync(new NodeId(node.Id)))!.ClockProblem is var problem
                && (node.Id == leader && text is not null ? problem?.StartsWith(text, StringComparison.Ordinal) == true : problem is null),
            $"only node {leader} may report its clock: {text}");
    }, Config, hasSteppedClocks: true);
}
