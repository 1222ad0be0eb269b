using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Streams;
using Akka.Actor;

namespace ActorBroker.Samples.Streams;

/// <summary>Runs a topology on generated events, and prints its output.</summary>
internal static class StreamSample
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    public static async Task RunAsync(
        ActorSystem system, Topology topology, string results, Func<Random, IEnumerable<(string Topic, string Key, object Value)>> events,
        CancellationToken end)
    {
        var client = BrokerClient.Get(system);
        foreach (var topic in events(new Random()).Select(e => e.Topic).Append(results))
        {
            try
            {
                await client.Admin.CreateTopicAsync(new NewTopic(topic, Partitions: 3), ct: end);
            }
            catch (TopicExistsException)
            {
                // An earlier run has created it.
            }
        }

        Console.WriteLine($"Producing events. The output of {topology.Name} follows; a window's result appears when it closes.");
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(end);
        Task[] all =
            [topology.RunAsync(system, ct: stop.Token), FeedAsync(client, events, stop.Token), PrintAsync(client, results, stop.Token)];
        await Task.WhenAny(all);    // until one fails or the sample is stopped
        await stop.CancelAsync();
        await Task.WhenAll(all);
    }

    private static async Task FeedAsync(
        BrokerClient client, Func<Random, IEnumerable<(string Topic, string Key, object Value)>> events, CancellationToken end)
    {
        await using var producer = client.CreateProducer<string, string>();
        for (var random = new Random(); ; await Task.Delay(Pause, TimeProvider.System, end))
        {
            foreach (var (topic, key, value) in events(random))
            {
                await producer.SendAsync(new(topic, key, JsonSerializer.Serialize(value)), end);
            }
        }
    }

    private static async Task PrintAsync(BrokerClient client, string topic, CancellationToken end)
    {
        await using var consumer = client.CreateConsumer(
            new ConsumerOptions<byte[], string> { IsolationLevel = IsolationLevel.ReadCommitted });
        var partitions = (await client.Admin.DescribeTopicsAsync([topic], ct: end))[0].Partitions;
        consumer.Assign(partitions.Select(partition => new TopicPartitionStart(new(topic, partition.Number), Start.Latest)));
        await foreach (var record in consumer.WithCancellation(end))
        {
            Console.WriteLine(record.Value);
        }
    }
}
