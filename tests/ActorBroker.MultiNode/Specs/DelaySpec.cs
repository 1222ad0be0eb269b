using System.Text;
using ActorBroker.Client;
using ActorBroker.Messages;
using ActorBroker.Messages.Delivery;
using Akka.Actor;
using Xunit.Abstractions;

namespace ActorBroker.MultiNode.Specs;

/// <summary>Delayed records survive killed nodes and clock steps.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class DelaySpec(ITestOutputHelper output)
{
    private const string Retry = "billing.retry";
    private const string DeadLetters = "billing.dead-letters";

    /// <summary>The number of records of each kind; more than the index keeps in memory.</summary>
    private const int Count = 1500;

    [Fact]
    public Task Each_delayed_record_is_delivered_once_when_due_despite_leader_failures() => Cluster.RunAsync(3, output, async cluster =>
    {
        await cluster.StartAsync();
        await cluster.AwaitVotersAsync(1, 2, 3);
        using var application = ActorSystem.Create(
            "application",
            $"akka.loglevel = ERROR, actorbroker.client.contact-points = "
                + $"[{string.Join(", ", cluster.Nodes.Select(node => $"\"127.0.0.1:{node.KafkaPort}\""))}]");
        var client = BrokerClient.Get(application);
        await client.Admin.CreateTopicAsync(new NewTopic(DeadLetters, 1, 3));
        await client.Admin.CreateTopicAsync(
            new NewTopic(Retry, 1, 3, new Dictionary<string, string> { [DeliverySettingNames.RetryDelays] = "1h" }));
        await using var producer = client.CreateProducer<string, string>();
        await using var consumer = client.CreateConsumer<string, string>();
        consumer.Assign(
            new[] { Retry, DeadLetters }.Select(topic => new TopicPartitionStart(new TopicPartition(topic, 0), Start.Earliest)));
        await using var records = consumer.GetAsyncEnumerator();
        var (released, dead) = (new List<string>(), new HashSet<string>());

        // The leader dies while some records are being released, others are being dead-lettered, and the rest are pending.
        await SendAsync("later", _ => new(RetryHeaders.Reason, null));
        await cluster.AwaitImagesAsync(image => image.Topic(Retry)?.IsStable == true, "all know its leader");
        var leader = (await cluster[1].ImageAsync()).Topic(Retry)!.Partitions[0].Leader;
        await SendAsync("soon", number => new(DeliveryHeaders.After, Encoding.UTF8.GetBytes($"{number}")));
        await SendAsync("dead", _ => new(RetryHeaders.GiveUp, null));
        await cluster.Kill9Async(leader);
        await ReadAsync(Count);
        Assert.Equal(Names("soon"), released);

        // The killed node must learn which records were released in its absence, and then lead.
        await cluster.StartAsync(leader);
        await cluster.AwaitImagesAsync(image => image.IsComplete(3), "all nodes are there");
        await client.Admin.ReassignPartitionsAsync([new TopicPartition(Retry, 0)], [new NodeId(leader)]);
        await cluster.AwaitImagesAsync(
            image => image.Topic(Retry)!.Partitions[0] is { Replicas: [var only], IsMoving: false } && only == leader,
            "it is the only replica");
        await Task.WhenAll(cluster.Nodes.Select(node => node.StepClockAsync(TimeSpan.FromHours(1))));
        await ReadAsync(2 * Count);
        await Task.WhenAll(cluster.Nodes.Select(node => node.StepClockAsync(TimeSpan.Zero)));
        await cluster.AwaitAllAsync(
            async node => await client.Admin.DescribeMetricsAsync(new NodeId(node.Id)) is { ClockProblem: null }, "all trust their clocks");
        await SendAsync("last", _ => new(DeliveryHeaders.After, "10"u8.ToArray()));
        await ReadAsync(3 * Count);

        Assert.Equal([.. Names("soon"), .. Names("later"), .. Names("last")], released);
        Assert.Equal(Names("dead").ToHashSet(), dead);

        Task SendAsync(string kind, Func<int, Log.RecordHeader> header) =>
            Task.WhenAll(
                Names(kind).Select(
                    (name, number) =>
                        producer.SendAsync(new ProducerRecord<string, string>(Retry, name, name) { Headers = [header(number)] })));

        async Task ReadAsync(int count)
        {
            while ((released.Count < count || dead.Count < Count) && await records.MoveNextAsync().AsTask().WaitAsync(Cluster.TimeLimit))
            {
                (records.Current.Topic == Retry ? released : (ICollection<string>)dead).Add(records.Current.Value!);
            }
        }
    }, hasSteppedClocks: true);

    private static IEnumerable<string> Names(string kind) => Enumerable.Range(0, Count).Select(number => $"{kind}-{number}");
}
