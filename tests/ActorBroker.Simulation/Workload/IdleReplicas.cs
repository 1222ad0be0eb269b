using ActorBroker.Client;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Simulation.World;

namespace ActorBroker.Simulation.Workload;

/// <summary>Replicas are passivated after a moment, so passivation races with appends, parked fetches, retention, reassignments and every
/// kind of fault. No acknowledged record may be lost, and no epoch may have two leaders. Afterwards all replicas must become passivated,
/// and stay so through a failover, a restart and the return of the leaderships.</summary>
internal sealed class IdleReplicas(int seed, int nodeCount, Trace trace) : ClusterScenario(seed, nodeCount, trace, SettingsOf(seed))
{
    private const string Kept = "kept";
    private const string Expiring = "expiring";
    private const int Used = 8;
    private const int Unused = 4;
    private static readonly TimeSpan FaultsFor = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan RecoveryMax = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(5);
    private static readonly TopicPartition[] All =
        [new(Expiring, 0), .. Enumerable.Range(0, Used + Unused).Select(number => new TopicPartition(Kept, number))];

    private readonly Dictionary<(TopicPartition, long Offset), string> _seen = [];
    private readonly Dictionary<(TopicPartition, int Epoch), NodeId> _leaders = [];
    private readonly HashSet<PartitionRef> _passivated = new(ReferenceEqualityComparer.Instance);
    private readonly bool _isFlushed = seed % 2 == 0;
    private readonly bool _reassigns = seed % 3 == 0;
    private readonly List<string> _activations = [];
    private bool _isEnding;

    protected override string Summary => $"{_seen.Count} records, {_activations.Count} activations, {_leaders.Count} leaderships";

    private IEnumerable<(Node Node, TopicPartition Name, PartitionRoute Route)> Routes =>
        from node in Nodes
        where node.Machine is not null
        from name in All
        let route = node.Directory.Find(name)
        where route is not null
        select (node, name, route);

    protected override async Task RunAsync()
    {
        await Client.Admin.CreateTopicAsync(new NewTopic(Kept, Used + Unused, 3));
        await Client.Admin.CreateTopicAsync(new NewTopic(Expiring, 1, 3, new Dictionary<string, string> { ["retention.ms"] = "3000" }));
        _ = WatchAsync();
        var load = Task.WhenAll([.. All[..(Used + 1)].Select(WriteAsync), ReadNowAndThenAsync(), ReassignAsync()]);
        await new Faults(World, Network, Nodes, _isFlushed, !_reassigns, CountVotersAsync, _ => Task.CompletedTask).InjectAsync(FaultsFor);
        _isEnding = true;
        await load;
        if (await ExpectAsync("after the faults", RecoveryMax, () => LeaderInvariant.Violations(Nodes).Concat(NotIdle())))
        {
            await FailOverAsync();
            await CheckRecordsAsync();
        }
    }

    /// <remarks>A retried reassignment can change the preferred leader, which then takes over after 30 seconds. With the default retry
    /// delay, those two waits alone would use up <see cref="RecoveryMax"/>.</remarks>
    private static string SettingsOf(int seed) => $$"""
        broker.partition { idle-timeout = {{100 + (seed % 5 * 300)}}ms, opening-max = {{1 + (seed % 7)}} }
        broker.partition.prepared-max = {{(seed % 3 == 0 ? 64 : 0)}}
        broker.log.flush-policy = {{(seed % 2 == 0 ? "before-ack" : "os")}}
        broker.storage.retention-check-interval = 1s
        broker.cluster.reassignment-retry-delay = 20s
        broker.events.enabled = off
        """;

    private async Task FailOverAsync()
    {
        await AwaitReadyAsync();
        var (victim, before) = (AnyNode, _activations.Count);
        victim.Kill();
        await ExpectAsync("after a node was killed", TimeSpan.FromSeconds(8), () =>
            All.Where(name => Routes.Count(each => each.Name == name) > 1)
                .Except(Routes.Where(each => each.Route.Role == PartitionRole.Leader).Select(each => each.Name))
                .Select(name => $"{name} has no leader"));
        await World.Pause(World.UpTo(2 * PauseMax));
        victim.Start();
        await victim.ReadyAsync();
        await ExpectAsync("after its restart", RecoveryMax, () => LeaderInvariant.Violations(Nodes).Concat(
            All.Where(name => victim.Metadata.Current.Partition(name) is { } partition && partition.Leader != partition.Replicas[0])
                .Select(name => $"{name} is not led by its preferred leader")));
        if (_activations.Count > before && !_reassigns && Nodes.Length == 3)    // otherwise the balancer may reassign replicas
        {
            Report($"a failover and a restart activated {string.Join(", ", _activations.Skip(before))}");
        }
    }

    private IEnumerable<string> NotIdle() =>
        Routes.Where(each => each.Route.Actor is PartitionRef { IsPassivated: false })
            .Select(each => $"{each.Name} is active on {each.Node.Id}")
            .Concat(Routes.Where(each => each.Name.Topic == Expiring && each.Route is { Role: PartitionRole.Leader, Metrics.Bytes: > 0 })
                .Select(each => $"{each.Name} keeps expired records"))
            .Concat(Routes.GroupBy(each => each.Name, each => each.Route.Metrics!.HighWatermark).Where(ends => ends.Distinct().Count() > 1)
                .Select(ends => $"{ends.Key} shows the high watermarks {string.Join(", ", ends)}"));

    private async Task<bool> ExpectAsync(string when, TimeSpan limit, Func<IEnumerable<string>> violations)
    {
        await WithinAsync(limit, () => !violations().Any());
        violations().ToList().ForEach(problem => Report($"{problem}, {limit.TotalSeconds} s {when}"));
        return Problems.Count == 0;
    }

    private async Task WatchAsync()
    {
        while (Problems.Count == 0)
        {
            foreach (var (node, name, route) in Routes)
            {
                var key = (name, route.Epoch.Value);
                if (route is { Role: PartitionRole.Leader, IsOffline: false } && !_leaders.TryAdd(key, node.Id) && _leaders[key] != node.Id)
                {
                    Report($"{name} has the leaders {_leaders[key]} and {node.Id} in epoch {route.Epoch}");
                }

                var replica = (PartitionRef)route.Actor;
                if (replica.IsPassivated)
                {
                    _passivated.Add(replica);
                }
                else if (_passivated.Remove(replica) && name.Topic == Kept)    // retention may activate a new leader
                {
                    _activations.Add($"{name} on node {node.Id} at {World.Now}");
                }
            }

            await World.Pause(TimeSpan.FromMilliseconds(100));
        }
    }

    private async Task WriteAsync(TopicPartition name)
    {
        await using var producer = Client.CreateProducer<string, string>();
        for (var number = 0; !_isEnding; number++)
        {
            await World.Pause(World.UpTo(PauseMax * (1 + (name.Partition % 3))));
            var record = new ProducerRecord<string, string>(name.Topic, null, $"{number}") { Partition = name.Partition };
            CheckRead(name, (await producer.SendAsync(record)).Offset.Value, $"{number}");
        }
    }

    private async Task ReadNowAndThenAsync()
    {
        while (!_isEnding)
        {
            var name = new TopicPartition(Kept, World.Random.Next(Used));
            await using var consumer = Client.CreateConsumer<string, string>();
            using var end = new CancellationTokenSource(World.UpTo(PauseMax), Client.Cluster.Clock);
            consumer.Assign([new TopicPartitionStart(name, Start.Earliest)]);
            try
            {
                await foreach (var record in consumer.WithCancellation(end.Token))
                {
                    CheckRead(name, record.Offset.Value, record.Value);
                }
            }
            catch (OperationCanceledException)
            {
                World.AddTrace("reader", $"leaves {name}");
            }
        }
    }

    /// <summary>Reassigns random partitions. A sole replica loses its unflushed records in a power failure, so a partition is reduced to
    /// one replica only if records are flushed before they are acknowledged.</summary>
    private async Task ReassignAsync()
    {
        while (_reassigns && !_isEnding)
        {
            var replicas = Nodes.Select(node => node.Id).ToArray();
            World.Random.Shuffle(replicas);
            try
            {
                await Client.Admin.ReassignPartitionsAsync(
                    [All[World.Random.Next(All.Length)]], replicas[..World.Random.Next(_isFlushed ? 1 : 2, 4)], PauseMax);
            }
            catch (BrokerException refused)
            {
                World.AddTrace("reassignment", refused.Message);
            }

            await World.Pause(World.UpTo(PauseMax));
        }
    }

    private void CheckRead(TopicPartition name, long offset, string value)
    {
        if (!_seen.TryAdd((name, offset), value) && _seen[(name, offset)] != value)
        {
            Report($"{name} has had the records {_seen[(name, offset)]} and {value} at offset {offset}");
        }
    }

    private async Task CheckRecordsAsync()
    {
        await using var producer = Client.CreateProducer<string, string>();
        foreach (var name in All.Where(name => name.Topic == Kept))
        {
            var last = await producer.SendAsync(new ProducerRecord<string, string>(Kept, null, "last") { Partition = name.Partition });
            var missing = _seen.Keys.Where(key => key.Item1 == name).Select(key => key.Offset).ToHashSet();
            HashSet<string> values = [];
            await using var consumer = Client.CreateConsumer<string, string>();
            consumer.Assign([new TopicPartitionStart(name, Start.Earliest) { End = last.Offset + 1 }]);
            await foreach (var record in consumer)
            {
                CheckRead(name, record.Offset.Value, record.Value);
                missing.Remove(record.Offset.Value);
                if (!values.Add(record.Value))
                {
                    Report($"{name} has the record {record.Value} twice");
                }
            }

            missing.ToList().ForEach(offset => Report($"{name} has lost the record at offset {offset}"));
        }
    }

    private async Task<int> CountVotersAsync()
    {
        try
        {
            return (await Client.Admin.DescribeQuorumAsync(timeout: TimeSpan.FromSeconds(2))).Members.Count(member => member.IsVoter);
        }
        catch (BrokerException)
        {
            return 0;
        }
    }
}
