using ActorBroker.Client;
using ActorBroker.Client.Wire;
using ActorBroker.Messages;
using ActorBroker.Messages.Delivery;
using ActorBroker.Partitions;
using ActorBroker.Simulation.Network;
using ActorBroker.Simulation.World;
using Akka.Configuration;

namespace ActorBroker.Simulation.Workload;

/// <summary>
/// Workers of a share group take jobs, first undisturbed, then while they and the nodes fail and replicas are reassigned. A second group
/// is stopped all that time, while its topic grows.
/// </summary>
internal sealed class ShareGroups(int seed, int nodeCount, Trace trace) : ClusterScenario(seed, nodeCount, trace, Settings)
{
    private const string Settings = """
        broker.log.segment-age = 10s
        broker.groups { offsets-partitions = 1, share { record-lock-duration = 1s, heartbeat-interval = 1s, session-timeout = 5s } }
        broker.partition.idle-timeout = 15s
        broker.groups.share.record-locks-max = 100
        """;

    private const string Name = "jobs";
    private const string DeadLetters = "dlq.jobs";
    private const int WorkerCount = 4;

    private readonly ShareChecker _checker = new();
    private int _faults;
    private int _machines;
    private bool _isEnding;

    protected override string Summary => $"{_faults} faults, {_machines - WorkerCount} workers killed, {_checker}";

    protected override async Task RunAsync()
    {
        _checker.IsOrdered = World.Random.Next(3) > 0;
        await Client.Admin.CreateTopicAsync(new NewTopic(Name, 1, 3));
        await Client.Admin.AlterGroupConfigsAsync(Name, new Dictionary<string, string>
        {
            [ShareSettingNames.Ordering] = _checker.IsOrdered ? "key" : "none",
            [ShareSettingNames.Backoff] = $"{ShareChecker.BackoffMs}",
        });
        var stopped = new StoppedShareGroup(World, Client, Report);
        await stopped.BeginAsync();
        Host[] hosts = [.. Enumerable.Range(1, WorkerCount).Select(number => Network.Add($"worker-{number}"))];
        Array.ForEach(hosts, StartWorker);
        var producing = ProduceAsync();
        await World.Pause(TimeSpan.FromSeconds(8));

        _checker.FaultFreeUntil = World.Now;
        var disturbing = Task.WhenAll(DisturbAsync(hosts), stopped.GrowAsync(() => _isEnding));
        var faults = new Faults(World, Network, Nodes, true, mayLoseFolder: false, () => Task.FromResult(0), _ => Task.CompletedTask);
        await faults.InjectAsync(TimeSpan.FromSeconds(40));
        (_faults, _isEnding) = (faults.Count, true);
        await Task.WhenAll(producing, disturbing);

        for (var end = World.Now + TimeSpan.FromMinutes(2); await LagAsync() is var lag and not 0;)
        {
            await World.Pause(TimeSpan.FromSeconds(1));
            if (World.Now > end)
            {
                Report($"the group has a lag of {lag} two minutes after the last fault");
                return;
            }
        }

        _checker.Problems(await Client.Admin.ReadDeadLettersAsync(DeadLetters).ToListAsync()).ToList().ForEach(Report);
        await stopped.CheckAsync();
        await ExpectPassivationAsync(new TopicPartition(StoppedShareGroup.Name, 0));
    }

    /// <summary>After a late reassignment, the leader stays active until it has handed over. The idle time then begins again.</summary>
    private async Task ExpectPassivationAsync(TopicPartition partition)
    {
        var epoch = Epoch();
        if (!await IsPassivatedInTimeAsync() && (Epoch() == epoch || !await IsPassivatedInTimeAsync()))
        {
            Report("a share group without members keeps its partition active");
        }

        int? Epoch() => Nodes.Max(node => node.Directory.Find(partition)?.Epoch.Value);

        Task<bool> IsPassivatedInTimeAsync() => WithinAsync(TimeSpan.FromSeconds(45), () => Nodes.All(node =>
            node.Directory.Find(partition)?.Actor is null or PartitionRef { IsPassivated: true }));
    }

    private async Task<long?> LagAsync() =>
        (await Client.Admin.ShareGroupOffsetsAsync(Name, TimeSpan.FromMinutes(1))).Values.FirstOrDefault().Lag;

    private async Task ProduceAsync()
    {
        await using var producer = Client.CreateProducer<string, string>();
        for (; !_isEnding; await World.Pause(World.UpTo(TimeSpan.FromMilliseconds(400))))
        {
            await Task.WhenAll(Enumerable.Range(0, 8).Select(async _ =>
            {
                var key = $"{World.Random.Next(8)}";
                var kind = World.Random.Next(80) switch { 0 => "poison", < 4 => "invalid", 4 => "slow", _ => "plain" };
                _checker.Produced((await producer.SendAsync(new ProducerRecord<string, string>(Name, key, kind))).Offset.Value, key);
            }));
        }
    }

    private async Task DisturbAsync(Host[] hosts)
    {
        for (; !_isEnding; await World.Pause(World.UpTo(TimeSpan.FromSeconds(15))))
        {
            var host = hosts[World.Random.Next(hosts.Length)];
            host.Machine!.Stop();
            (World.Random.Next(2) == 0 ? (Action<Host>)Network.Killed : Network.PowerCut)(host);
            await World.Pause(World.UpTo(TimeSpan.FromSeconds(2)));
            StartWorker(host);

            var ids = Array.ConvertAll(Nodes, node => node.Id);
            World.Random.Shuffle(ids);
            try
            {
                await Client.Admin.ReassignPartitionsAsync([new TopicPartition(Name, 0)], ids[..3]);
            }
            catch (BrokerException refused)
            {
                World.AddTrace(Name, refused.Message);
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
        _ = KeepWorkingAsync(machine);
    }

    private async Task KeepWorkingAsync(Machine machine)
    {
        for (; machine.IsUp; await World.Pause(TimeSpan.FromSeconds(1)))
        {
            try
            {
                await WorkAsync(machine);
            }
            catch (BrokerUnavailableException outage)
            {
                World.AddTrace(machine.Name, outage.Message);
                // The worker started while no node was up, so it tries again.
            }
            catch (Exception failure)
            {
                Report($"{machine.Name} failed: {failure}");
            }
        }
    }

    /// <summary>Processes jobs with at most one unacknowledged record. The worker fetches only after it has acknowledged the previous
    /// record, so the checker knows the earliest time at which each record can have been acquired.</summary>
    private async Task WorkAsync(Machine machine)
    {
        var options = new ShareConsumerOptions<string, string> { GroupId = Name, Topics = [Name], MaxUnacked = 1 };
        await using var consumer = BrokerClient.Get(machine.System).CreateShareConsumer(options);
        var requested = World.Now;
        while (await consumer.ReceiveAsync() is { } job)
        {
            var delivery = _checker.Received(job.Record.Offset.Value, job.DeliveryCount, requested, World.Now);
            await World.Pause(job.Value == "slow" ? TimeSpan.FromSeconds(1.6) : World.UpTo(TimeSpan.FromMilliseconds(100)));
            if (!machine.IsUp)
            {
                return;
            }

            delivery.IsFinal = job.Value != "poison" && World.Random.Next(10) > 0;
            delivery.IsAccepted = delivery.IsFinal && job.Value != "invalid";
            (delivery.IsAccepted ? job.Accept : delivery.IsFinal ? job.Reject : (Action)job.Release)();
            delivery.AcknowledgedAt = requested = World.Now;
            if (await consumer.CommitAsync() && delivery.IsFinal)
            {
                delivery.Confirmed = World.Now;
            }
        }
    }
}
