using ActorBroker.Client;
using ActorBroker.Messages;
using ActorBroker.Simulation.Network;
using ActorBroker.Simulation.World;

namespace ActorBroker.Simulation.Workload;

/// <summary>Under load, nodes change, swap and inherit addresses, and second processes claim their IDs. After each change, exactly
/// the running nodes are online, each at its present address, and they hold all replicas in sync.</summary>
/// <remarks>Besides the <paramref name="nodeCount"/> running nodes, one spare node stays stopped until it inherits the address of a lost
/// node.</remarks>
internal sealed class ReusedAddresses(int seed, int nodeCount, Trace trace) : ClusterScenario(seed, nodeCount + 1, trace)
{
    private const string Topic = "orders";
    private const int Partitions = 4;
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);
    private List<Node> _running = [];
    private SteadyLoad? _load;
    private int _addresses;
    private int _read;

    protected override int InitialNodes => Nodes.Length - 1;

    protected override string Summary => $"{_load?.Acknowledged} records acknowledged";

    private Node AnyRunning => _running[World.Random.Next(_running.Count)];

    protected override async Task RunAsync()
    {
        _running = [.. Nodes[..InitialNodes]];
        await Client.Admin.CreateTopicAsync(new NewTopic(Topic, Partitions, 3));
        _load = new SteadyLoad(World, Client, Topic, Partitions);
        _load.Start();
        _ = ReadAsync();
        (string Name, Func<Task> Run)[] changes =
        [
            ("a move to a new address", MoveAsync),
            ("a swap of two addresses", () => RotateAsync(2)),
            ("a rotation of all addresses", () => RotateAsync(_running.Count)),
            ("a second process with a running node's ID", DuplicateAsync),
            ("the replacement of an isolated node", ReplaceIsolatedAsync),
            ("a new node at a lost node's address", InheritAsync),
        ];
        World.Random.Shuffle(changes);
        foreach (var (name, run) in changes)
        {
            await World.Pause(World.UpTo(TimeSpan.FromSeconds(3)));
            await run();
            if (!await WithinAsync(Limit, () => !Violations().Any()) || _running.Exists(node => node.Refusal is not null))
            {
                Report($"after {name}: {Violations().First()}");
                return;
            }

            await World.Pause(TimeSpan.FromSeconds(20));    // the dead members are removed, and the metadata quorum is whole again
        }

        foreach (var problem in await _load.StopAndCheckAsync())
        {
            Report(problem);
        }

        if (!await WithinAsync(Limit, () => _read == _load.Acknowledged))
        {
            Report($"a consumer that ran all the time has read {_read} records");
        }
    }

    private async Task ReadAsync()
    {
        await using var consumer = Client.CreateConsumer<string, string>();
        consumer.Assign(Enumerable.Range(0, Partitions).Select(number => new TopicPartitionStart(new(Topic, number), Start.Earliest)));
        await foreach (var _ in consumer)
        {
            _read++;
        }
    }

    private async Task MoveAsync()
    {
        var node = AnyRunning;
        node.Kill();
        node.Host.Name = NewAddress();
        await World.Pause(World.UpTo(TimeSpan.FromSeconds(1)));
        node.Start();
    }

    private async Task RotateAsync(int count)
    {
        Node[] nodes = [.. _running];
        World.Random.Shuffle(nodes);
        nodes = nodes[..count];
        var names = Array.ConvertAll(nodes, node => node.Host.Name);
        for (var i = 0; i < count; i++)
        {
            nodes[i].Kill();
            nodes[i].Host.Name = names[(i + 1) % count];
        }

        foreach (var node in nodes)
        {
            await World.Pause(World.UpTo(TimeSpan.FromSeconds(2)));
            node.Start();
        }
    }

    private async Task DuplicateAsync()
    {
        var duplicate = AddDuplicateNode(AnyRunning, NewAddress());
        duplicate.Start();
        await RequireRefusalAsync(duplicate, "is in use");
    }

    /// <summary>Replaces a node that is cut off. The network heals before Akka.Cluster downs the old process, so that process must find out
    /// by itself that it was replaced.</summary>
    private async Task ReplaceIsolatedAsync()
    {
        var old = AnyRunning;
        var duplicate = AddDuplicateNode(old, NewAddress());
        (Host From, Host To)[] links = [.. _running.Append(duplicate).Where(node => node != old)
            .SelectMany(node => new[] { (old.Host, node.Host), (node.Host, old.Host) })];
        Array.ForEach(links, link => Network.Cut(link.From, link.To));
        await World.Pause(TimeSpan.FromSeconds(5));
        duplicate.Start();
        await duplicate.ReadyAsync();
        Array.ForEach(links, link => Network.Heal(link.From, link.To));
        _running[_running.IndexOf(old)] = duplicate;
        await RequireRefusalAsync(old, "has run with another data folder");
    }

    private async Task InheritAsync()
    {
        var (lost, successor) = (AnyRunning, Nodes[^1]);
        lost.Kill();
        (lost.Host.Name, successor.Host.Name) = (successor.Host.Name, lost.Host.Name);
        await World.Pause(World.UpTo(TimeSpan.FromSeconds(World.Random.Next(2) == 0 ? 1 : 30)));
        successor.Start();
        await successor.ReadyAsync();
        _running[_running.IndexOf(lost)] = successor;
        await World.Pause(TimeSpan.FromSeconds(5));
        if (successor.Metadata.Current.IsOnline(lost.Id))
        {
            Report($"the lost node {lost.Id} is online while node {successor.Id} has its address");
            return;
        }

        await Client.Admin.RemoveNodeAsync(lost.Id);
    }

    private async Task RequireRefusalAsync(Node node, string reason)
    {
        if (!await WithinAsync(Limit, () => node.Refusal?.Contains(reason, StringComparison.Ordinal) == true))
        {
            Report($"a second process of node {node.Id} is not refused because it {reason}: {node.Refusal ?? "it runs on"}");
        }

        node.IsKeptDown = true;
        node.Kill();
    }

    private IEnumerable<string> Violations()
    {
        foreach (var node in _running.Where(node => node.Refusal is not null))
        {
            yield return node.Refusal!;
        }

        var expected = string.Join(", ", _running.OrderBy(node => node.Id.Value)
            .Select(node => $"{node.Id} at {node.Host.Name} and {RemoteProvider.AddressOf(node.Host.Name)}"));
        foreach (var (id, image) in _running.Select(node => (node.Id, node.Metadata.Current)))
        {
            var online = string.Join(", ", image.OnlineNodes.Select(node => $"{node.Id} at {node.Host} and {node.AkkaAddress}"));
            if (online != expected)
            {
                yield return $"node {id} has [{online}] online, and not [{expected}]";
                continue;
            }

            foreach (var partition in image.Topic(Topic)!.Partitions)
            {
                var name = new TopicPartition(Topic, partition.Number);

                if (partition.IsReassigning || partition.Replicas.Count(replica => image.IsInSync(partition, replica)) != 3
                    || _running.Find(node => node.Id == partition.Leader)?.Directory.FindLeader(name) is null)
                {
                    yield return $"{name} lacks its leader or a replica in the metadata of node {id}";
                }
            }
        }
    }

    private string NewAddress() => $"address-{++_addresses}";
}
