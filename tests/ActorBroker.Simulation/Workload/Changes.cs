using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Simulation.World;

namespace ActorBroker.Simulation.Workload;

/// <summary>Admin operations under load: partition reassignments, topic changes and record deletions.</summary>
/// <remarks>An operation may be refused or have an unknown outcome. Both are valid.</remarks>
internal sealed class Changes(VirtualWorld world, BrokerClient client, TopicDescription topic, int nodeCount, History history)
{
    /// <summary>The topics that it creates and deletes.</summary>
    public static readonly IReadOnlyList<string> OtherTopics = ["other-0", "other-1"];

    private static readonly TimeSpan BetweenMax = TimeSpan.FromSeconds(5);

    public async Task RunAsync(Func<bool> isEnding)
    {
        while (!isEnding())
        {
            await world.Pause(world.UpTo(BetweenMax));
            Func<Task> change = world.Random.Next(8) switch
            {
                5 => () => client.Admin.ElectLeadersAsync(),
                6 => DrainAsync,
                0 => CreateAsync,
                1 => DeleteAsync,
                2 when history.Acknowledged > 0 => DeleteRecordsAsync,
                _ => ReassignAsync,
            };
            world.AddTrace("change", change.Method.Name);
            try
            {
                await change();
            }
            catch (BrokerException refused)
            {
                world.AddTrace("change", refused.Message);
            }
        }
    }

    /// <summary>Reassigns to at least two replicas, so that the records survive the loss of one.</summary>
    private Task ReassignAsync()
    {
        var nodes = Enumerable.Range(1, nodeCount).Select(node => new NodeId(node)).ToArray();
        world.Random.Shuffle(nodes);
        var replicas = world.Random.Next(2, Math.Min(nodeCount, 3) + 1);
        var partition = new TopicPartition(topic.Name, world.Random.Next(topic.Partitions.Length));
        return client.Admin.ReassignPartitionsAsync([partition], nodes[..replicas]);
    }

    /// <summary>Drains a node, or cancels its drain.</summary>
    private Task DrainAsync() =>
        client.Admin.DrainNodeAsync(new NodeId(world.Random.Next(1, nodeCount + 1)), isDraining: world.Random.Next(2) == 0);

    /// <summary>Creates a topic, often with a name that was used before.</summary>
    private async Task CreateAsync()
    {
        var name = OtherTopic();
        await client.Admin.CreateTopicAsync(new NewTopic(name, world.Random.Next(1, 3), world.Random.Next(1, Math.Min(nodeCount, 3) + 1)));
        await using var producer = client.CreateProducer<string, string>();
        await producer.SendAsync(new ProducerRecord<string, string>(name, null, "of no interest") { Partition = 0 });
    }

    private Task DeleteAsync() => client.Admin.DeleteTopicAsync(OtherTopic());

    private async Task DeleteRecordsAsync()
    {
        var (partition, before) = history.DeleteSome(world.Random);
        await client.Admin.DeleteRecordsAsync(new TopicPartition(topic.Name, partition), new Offset(before));
    }

    private string OtherTopic() => OtherTopics[world.Random.Next(OtherTopics.Count)];
}
