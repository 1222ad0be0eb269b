using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Client.Wire;
using ActorBroker.Connect;
using ActorBroker.Messages;
using ActorBroker.Simulation.Network;
using ActorBroker.Simulation.World;
using Akka.Configuration;

namespace ActorBroker.Simulation.Workload;

/// <summary>Runs a sink connector's tasks on several workers, first without faults, then while workers and nodes fail and the task count
/// changes.</summary>
internal sealed class SinkTasks(int seed, int nodeCount, Trace trace) : ClusterScenario(seed, nodeCount, trace, Settings)
{
    private const string Settings = "broker.groups.offsets-partitions = 1";
    private const string Name = "orders";
    private const int PartitionCount = 4;
    private const int WorkerCount = 3;

    /// <summary>How many records were produced, and how many the sink has written, by partition. A record's value is its number in its
    /// partition.</summary>
    private readonly int[] _produced = new int[PartitionCount], _written = new int[PartitionCount];
    private readonly HashSet<string> _writers = [];
    private int _repeats;
    private int _machines;
    private bool _isProducing;

    protected override string Summary => $"{_machines - WorkerCount} workers killed, {_written.Sum()} records, {_repeats} repeated";

    protected override async Task RunAsync()
    {
        var catalog = new ConnectorCatalog(Client);
        await Client.Admin.CreateTopicAsync(new NewTopic(Name, PartitionCount));
        Host[] hosts = [.. Enumerable.Range(1, WorkerCount).Select(number => Network.Add($"worker-{number}"))];
        Array.ForEach(hosts, StartWorker);
        await World.Pause(TimeSpan.FromSeconds(20));
        await catalog.PutAsync(SinkWith(PartitionCount));

        await LoadAsync(() => World.Pause(TimeSpan.FromSeconds(5)));
        if (_repeats > 0 || _writers.Count < 2)
        {
            Report($"without faults, {_writers.Count} workers wrote, and repeated {_repeats} records");
        }

        var faults = new Faults(World, Network, Nodes, true, mayLoseFolder: false, () => Task.FromResult(0), _ => Task.CompletedTask);
        await LoadAsync(() => Task.WhenAll(faults.InjectAsync(TimeSpan.FromSeconds(40)), DisturbAsync(catalog, hosts)));
        // PositionsOf is the connector's offsets topic.
        await CheckOffsetsAsync(new(catalog.PositionsOf(SinkWith(1)).Name, 0));
    }

    // Lineage is the ID of the connector's stored offsets.
    private static ConnectorDescription SinkWith(int tasks) =>
        new(Name, Name, new Dictionary<string, string> { ["topics"] = Name, ["tasks"] = $"{tasks}" }) { Lineage = "first" };

    /// <summary>Produces during a phase, and then waits until the sink has every record.</summary>
    private async Task LoadAsync(Func<Task> phase)
    {
        _isProducing = true;
        var producing = ProduceAsync();
        await phase();
        _isProducing = false;
        await producing;
        if (!await WithinAsync(TimeSpan.FromMinutes(3), () => _written.SequenceEqual(_produced)))
        {
            Report($"after three minutes the sink has {string.Join('/', _written)} of {string.Join('/', _produced)} records");
        }
    }

    private async Task ProduceAsync()
    {
        await using var producer = Client.CreateProducer<string, string>();
        for (; _isProducing; await World.Pause(World.UpTo(TimeSpan.FromSeconds(1))))
        {
            await Task.WhenAll(Enumerable.Range(0, PartitionCount).Select(partition =>
                producer.SendAsync(new ProducerRecord<string, string>(Name, "", $"{_produced[partition]++}") { Partition = partition })));
        }
    }

    private async Task DisturbAsync(ConnectorCatalog catalog, Host[] hosts)
    {
        for (var round = 0; round < 4; round++)
        {
            await World.Pause(World.UpTo(TimeSpan.FromSeconds(10)));
            try
            {
                await catalog.PutAsync(SinkWith(World.Random.Next(1, PartitionCount + 1)));
            }
            catch (BrokerException outage)
            {
                World.AddTrace(Name, outage.Message);
            }

            await World.Pause(World.UpTo(TimeSpan.FromSeconds(10)));
            var host = hosts[World.Random.Next(hosts.Length)];
            host.Machine!.Stop();
            (World.Random.Next(4) > 0 ? (Action<Host>)Network.Killed : Network.PowerCut)(host);
            await World.Pause(World.UpTo(TimeSpan.FromSeconds(2)));
            StartWorker(host);
        }
    }

    /// <summary>A replaced task that was not fenced would commit an offset behind its successor's.</summary>
    private async Task CheckOffsetsAsync(TopicPartition offsets)
    {
        await using var consumer = Client.CreateConsumer<string, string>(new() { IsolationLevel = IsolationLevel.ReadCommitted });
        consumer.Assign(new TopicPartitionStart(offsets, Start.Earliest) { End = (await consumer.EndOffsetsAsync([offsets]))[offsets] });
        var commits = await consumer.ToListAsync();
        foreach (var partition in Enumerable.Range(0, PartitionCount).Select(number => $"{Name}-{number}"))
        {
            var values = commits.Where(each => each.Key == partition)
                .Select(each => long.Parse(each.Value, CultureInfo.InvariantCulture)).ToArray();
            if (values.Length == 0 || !values.SequenceEqual(values.Distinct().Order()))
            {
                Report($"the committed offsets of {partition} do not increase: {string.Join(' ', values)}");
            }
        }
    }

    private void StartWorker(Host host)
    {
        var contacts = string.Join(", ", Nodes.Select(node => $"\"{node.Host}:{Node.Port}\""));
        var config = ConfigurationFactory.ParseString($"actorbroker.client {{ contact-points = [{contacts}], request-timeout = 8s }}")
            .WithFallback(BrokerClient.DefaultConfig());
        var (number, ids) = (++_machines, 0);
        var machine = Machine.Start(World, host.Name, host.Name, config, "local", started =>
            [new ClientSetup(new HostNetwork(Network, host), started.Clock) { NewId = () => new(++ids, (short)number, 0, new byte[8]) }]);
        Network.ProcessStarted(host, machine);
        var options = new ConnectOptions { Worker = host.Name, Clock = machine.Clock };
        _ = ConnectWorker.Start(machine.System, options.WithKind(Name, _ => new SlowSink(this, machine)));
    }

    /// <summary>A record may be repeated, but none may overtake an earlier one of its partition.</summary>
    private void Write(string worker, int partition, int number)
    {
        _writers.Add(worker);
        if (number > _written[partition])
        {
            Report($"{worker} wrote record {number} of partition {partition} before record {_written[partition]}");
        }

        _repeats += number < _written[partition] ? 1 : 0;
        _written[partition] = Math.Max(_written[partition], number + 1);
    }

    private sealed class SlowSink(SinkTasks scenario, Machine machine) : SinkConnector
    {
        public override async Task WriteAsync(SinkBatch batch, CancellationToken ct)
        {
            foreach (var record in batch.Records.TakeWhile(_ => machine.IsUp))
            {
                scenario.Write(machine.Name, record.TopicPartition.Partition, int.Parse(record.Value, CultureInfo.InvariantCulture));
                await machine.World.Pause(machine.World.UpTo(TimeSpan.FromMilliseconds(100)));
            }
        }
    }
}
