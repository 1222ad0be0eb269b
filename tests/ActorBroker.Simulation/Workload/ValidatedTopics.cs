using System.Text;
using ActorBroker.Client;
using ActorBroker.Connect.Schemas;
using ActorBroker.Messages;
using ActorBroker.Registry.Schemas;
using ActorBroker.Simulation.World;

namespace ActorBroker.Simulation.Workload;

/// <summary>Schemas are registered while the leader of the registry's topic is cut off or restarts. A record with a schema that was just
/// registered is never rejected as invalid, not even by the deposed leader, and no invalid record is ever stored.</summary>
internal sealed class ValidatedTopics(int seed, int nodeCount, Trace trace) : ClusterScenario(seed, nodeCount, trace)
{
    private const string Orders = "orders";
    private const int Rounds = 8;
    private static readonly TopicPartition Registry = new(SchemaRegistry.Topic, 0);
    private int _stored, _rejected;

    protected override string Summary => $"{_stored} records stored, {_rejected} rejected";

    protected override async Task RunAsync()
    {
        // With one replica, a node that is cut off still leads its partition.
        await Client.Admin.CreateTopicAsync(new NewTopic(Registry.Topic, 1, 3));
        await Client.Admin.CreateTopicAsync(
            new NewTopic(Orders, Nodes.Length, 1, new Dictionary<string, string> { ["schema.validation.value"] = "full" }));
        for (var id = 1; id <= Rounds; id++)
        {
            var leader = Nodes.MaxBy(node => node.Directory.FindLeader(Registry)?.Epoch.Value ?? -1)!;
            var restore = id == 1 ? null : World.Random.Next(3) switch { 0 => Isolate(leader), 1 => Restart(leader), _ => null };
            await RegisterAsync(id);
            var writes = Task.WhenAll(Enumerable.Range(0, Nodes.Length).Select(partition => WriteAsync(partition, id)).ToArray());
            await World.Pause(World.UpTo(TimeSpan.FromSeconds(4)));
            restore?.Invoke();
            await writes;
            await AwaitReadyAsync();
        }

        if (_stored == 0 || _rejected == 0)
        {
            Report($"{Summary}, so nothing was checked");
        }
    }

    private static Action Restart(Node node)
    {
        node.Kill();
        return node.Start;
    }

    /// <summary>Writes the registry's records itself, because the registry continues on the thread pool.</summary>
    private async Task RegisterAsync(int id)
    {
        await using var producer = Client.CreateProducer<string, byte[]>();
        var text = new SchemaText("JSON", $$"""{"const":{{id}}}""", []);
        var change = new VersionAdded($"{Orders}-value", id, id) { Number = id - 1 };
        await producer.SendAsync(new(Registry.Topic, RegistryState.TextKeyOf($"{id}"), RegistryJson.Write(text)));
        await producer.SendAsync(new(Registry.Topic, RegistryState.ChangeKey + id, RegistryJson.Write<RegistryChange>(change)));
    }

    private async Task WriteAsync(int partition, int id)
    {
        await using var producer = Client.CreateProducer<string, byte[]>();
        foreach (var (schema, number) in new[] { (id, id), (id, 0), (id + 100, id) })
        {
            var isValid = schema == number;
            try
            {
                byte[] value = [0, 0, 0, 0, (byte)schema, .. Encoding.UTF8.GetBytes($"{number}")];
                await producer.SendAsync(new(Orders, null, value) { Partition = partition });
                _stored++;
                if (!isValid)
                {
                    Report($"partition {partition} has stored the number {number} with schema {schema}");
                }
            }
            catch (BrokerException refusal)
            {
                _rejected++;
                if (isValid || refusal.Error != SessionError.InvalidBatch)
                {
                    Report($"partition {partition}, the number {number} with schema {schema}: {refusal.Message}");
                }
            }
        }
    }
}
