using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Simulation.Network;
using ActorBroker.Simulation.World;
using ActorBroker.Storage;
using ActorBroker.Topics;

namespace ActorBroker.Simulation.Workload;

/// <summary>One simulation run of nodes and clients, from empty disks to the final check of the clients' histories.</summary>
/// <param name="length">The virtual time until the last fault.</param>
internal sealed class SimulationRun(int seed, int nodeCount, TimeSpan length, InjectedBug bug, Trace trace) : IScenario
{
    private const string Topic = "events";
    private const int Partitions = 3;
    private const int ReplicasUsual = 3;
    private const int Writers = 3;
    private const int Readers = 2;
    private const int OpenSendsMax = 20;

    /// <summary>A topology costs half as much as the rest of the run.</summary>
    private const int TallyOneIn = 4;

    /// <summary>After the last fault everything has to work again within this time.</summary>
    private static readonly TimeSpan RecoveryMax = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan SendPauseMax = TimeSpan.FromMilliseconds(100);

    private readonly VirtualWorld _world = new(seed, trace);
    private readonly History _history = new();
    private readonly List<string> _problems = [];
    private Faults? _faults;
    private VirtualBucket? _bucket;
    private RackAwareReader? _near;
    private KeyedState _state = null!;
    private Accounts _accounts = null!;
    private Ledger _ledger = null!;
    private Tally? _tally;
    private Reminders? _reminders;
    private Workers _workers = null!;
    private BrokerClient _client = null!;
    private bool _isEnding;
    private TimeSpan _wasMended;
    private TimeSpan? _wasWritten;

    public IReadOnlyList<string> Problems => _problems;

    /// <summary>All workloads run on tiered topics.</summary>
    public bool IsTiered { get; init; }

    public void Run(TimeSpan timeout) => _world.Run(ServeAsync, _problems, timeout);

    public override string ToString() =>
        $"seed {seed} hash {trace.Hash()}: {_faults?.Count ?? 0} faults, {_history.Acknowledged} records acknowledged, {_history.Failed} "
            + $"not, {_history.Read} read, {_near?.ReadFromFollowers ?? 0} of them from followers, {_accounts?.Committed ?? 0} transfers, "
            + $"{_tally?.Counted ?? 0} counted, "
        + $"{_reminders?.Seen ?? 0} reminders, {_world.Steps} steps, {_world.Now.TotalSeconds:0} s, "
        + $"all written again {(_wasWritten is { } written ? $"after {(written - _wasMended).TotalSeconds:0.0} s" : "never")}, "
        + $"{_problems.Count} problems";

    /// <summary>The event history is off with an injected bug, since none affects it.</summary>
    private string Events => $"broker.events.enabled = {(bug == InjectedBug.None ? "on" : "off")}";

    /// <summary>On every third seed, a replica is passivated whenever a fault interrupts its traffic. On every fifth, the metadata takes
    /// snapshots often.</summary>
    private string Tuning => $"broker.partition.idle-timeout = {(seed % 3 == 2 && bug == InjectedBug.None ? "200ms" : "60s")}"
        + (seed % 5 == 0 && bug == InjectedBug.None ? ", broker.cluster.records-per-snapshot = 10" : "");

    private async Task ServeAsync()
    {
        if (bug != InjectedBug.None)
        {
            _world.Intercept = new MessageBugInjector(bug).Intercept;
        }

        var network = new VirtualNetwork(_world);
        var isFlushed = _world.Random.Next(2) == 0 || bug is InjectedBug.UnflushedRecords or InjectedBug.UnflushedVotes;
        var nodes = StartNodes(network, isFlushed);
        await Task.WhenAll(nodes.Select(node => node.ReadyAsync()));

        // With the short timeout, producers fail records during outages and continue with the next ones.
        var timeout = TimeSpan.FromSeconds(_world.Random.Next(2) == 0 ? 2 : 120);
        (var clients, _client) = ClientHost.Start(_world, network, nodes);
        var replicas = nodeCount > ReplicasUsual && _world.Random.Next(2) == 0 ? nodeCount : Math.Min(nodeCount, ReplicasUsual);
        await _client.Admin.CreateTopicAsync(new NewTopic(Topic, Partitions, replicas));
        _state = new KeyedState(_world, _client);
        await _state.CreateAsync(replicas);
        _accounts = new Accounts(_world, _client);
        await _accounts.CreateAsync(replicas);
        _ledger = new Ledger(_world, _client);
        await _ledger.CreateAsync(replicas);
        _tally = _world.Random.Next(TallyOneIn) == 0 ? await Tally.StartAsync(_world, _client, clients.Machine!.System, replicas) : null;
        // Other injected bugs are found without them.
        _reminders = bug is InjectedBug.None or InjectedBug.ForgottenDelays ? new Reminders(_world, _client, nodes) : null;
        await (_reminders?.StartAsync(replicas, timeout) ?? Task.CompletedTask);

        for (var reader = 0; reader < Readers; reader++)
        {
            _ = FollowAsync();
        }

        _ = IsTiered ? ReplayAsync() : null;
        _ = _accounts.WatchAsync();
        _ = _ledger.WriteAsync(timeout);
        var calls = new NodeCalls(_world, new HostNetwork(network, clients), nodeCount);
        _near = new RackAwareReader(_world, calls, nodeCount, Topic, Partitions, _history.NewReader());
        _near.Start();
        _workers = new Workers(_world, _client, calls);
        _ = _workers.ComeAndGoAsync();

        var isChanged = nodeCount > 1 && _world.Random.Next(2) == 0;
        _faults = new Faults(_world, network, nodes, isFlushed, mayLoseFolder: !isChanged, CountVotesAsync, RemoveAsync);
        var writing = Enumerable.Range(0, Writers).Select(writer => WriteAsync(writer, timeout))
            .Append(_state.WriteAsync(() => _isEnding, timeout)).Append(_accounts.MoveAsync(() => _isEnding, timeout))
            .Append(_reminders?.WriteAsync(() => _isEnding, mayReassign: isChanged) ?? Task.CompletedTask).ToArray();
        var changing = isChanged ? new Changes(_world, _client, (await _client.Admin.DescribeTopicsAsync([Topic]))[0], nodeCount, _history)
            .HappenAsync(length) : Task.CompletedTask;
        await _faults.InjectAsync(length);
        (_isEnding, _wasMended) = (true, _world.Now);
        _bucket?.IsFaulty = false;

        await Soon("the last change is not answered", changing);
        await Soon("the last sends are not answered", Task.WhenAll(writing));
        if (await Soon("partitions cannot be written", EndsAsync()) is { } ends)
        {
            _wasWritten = _world.Now;
            await Soon("partitions cannot be read", CheckAsync(ends));
        }

        await AgreeAsync(nodes);

        _problems.AddRange(nodes.Where(node => node.Refusal is not null).Select(node => $"node {node.Id} was refused: {node.Refusal}"));
    }

    private Node[] StartNodes(VirtualNetwork network, bool isFlushed)
    {
        var policy = isFlushed ? "before-ack" : "os";
        _bucket = IsTiered ? new VirtualBucket(_world) : null;
        var gossip = new Gossip(_world, network);
        var nodes = Enumerable.Range(1, nodeCount)
            .Select(
                id => new Node(
                    _world, network, gossip, new NodeId(id),
                    $"broker.log {{ flush-policy = {policy}, segment-age = 10s, index-interval-bytes = 1k }}, "
                        + $"broker.storage.retention-check-interval = 1s, {Events}, {Tuning}, {Workers.Settings}", bug)
                {
                    Bucket = _bucket,
                }).ToArray();
        foreach (var node in nodes)
        {
            node.Start();
        }

        gossip.Begin(nodes);
        return nodes;
    }

    private async Task<int> CountVotesAsync()
    {
        try
        {
            return (await _client.Admin.DescribeQuorumAsync(timeout: TimeSpan.FromSeconds(2))).Members.Count(member => member.IsVoter);
        }
        catch (BrokerException unknown)
        {
            _world.Note("votes", unknown.Message);
            return 0;
        }
    }

    /// <summary>Decommissions a node. The cluster reports it as online for some seconds, until it detects the failure.</summary>
    private async Task RemoveAsync(NodeId node)
    {
        for (var attempt = 0; attempt < 10; attempt++)
        {
            try
            {
                await _client.Admin.RemoveNodeAsync(node, timeout: TimeSpan.FromSeconds(2));
                return;
            }
            catch (BrokerException refused)
            {
                _world.Note("remove", refused.Message);
                await _world.Pause(TimeSpan.FromSeconds(1));
            }
        }
    }

    /// <summary>Records a violation if the task takes too long.</summary>
    private async Task<bool> Soon(string problem, Task task)
    {
        if (await Task.WhenAny(task, _world.Pause(_wasMended + RecoveryMax - _world.Now)) == task)
        {
            await task;
            return true;
        }

        _problems.Add($"{problem} {RecoveryMax} after the last fault");
        return false;
    }

    private async Task<T?> Soon<T>(string problem, Task<T> task)
        where T : class => await Soon(problem, (Task)task) ? await task : null;

    /// <summary>Readers that start during the faults, and so have to cross from one tier to the other.</summary>
    private async Task ReplayAsync()
    {
        for (var reader = 0; reader < Readers; reader++)
        {
            await _world.Pause(_world.UpTo(length / Readers));
            _ = FollowAsync();
        }
    }

    private async Task FollowAsync()
    {
        try
        {
            await ReadAsync(_client.CreateConsumer<string, string>(), null, _history.NewReader());
        }
        catch (BrokerException failure)
        {
            _problems.Add($"a consumer was told: {failure.Message}");
        }
    }

    private async Task WriteAsync(int writer, TimeSpan timeout)
    {
        await using var producer = _client.CreateProducer(new ProducerOptions<string, string> { DeliveryTimeout = timeout });
        using var room = new SemaphoreSlim(OpenSendsMax);
        var open = new List<Task>();
        for (var number = 0; !_isEnding; number++)
        {
            await room.WaitAsync();
            open.RemoveAll(send => send.IsCompleted);
            open.Add(SendAsync(producer, _world.Random.Next(Partitions), new Item(writer, number), room));
            if (_world.Random.Next(4) == 0)
            {
                await _world.Pause(_world.UpTo(SendPauseMax));
            }
        }

        await Task.WhenAll(open);
    }

    private async Task SendAsync(Producer<string, string> producer, int partition, Item item, SemaphoreSlim room)
    {
        _history.Sent(partition, item);
        try
        {
            var written = await producer.SendAsync(RecordOf(partition, item));
            _history.SendAcknowledged(partition, item, written.Offset.Value);
        }
        catch (BrokerException)
        {
            _history.SendFailed();
        }

        room.Release();
    }

    private static ProducerRecord<string, string> RecordOf(int partition, Item item) =>
        new(Topic, null, item.ToString()) { Partition = partition };

    /// <summary>Finds the end of each partition by writing one more record.</summary>
    private async Task<long[]> EndsAsync()
    {
        await using var producer = _client.CreateProducer<string, string>();
        var ends = new long[Partitions];
        for (var partition = 0; partition < Partitions; partition++)
        {
            var item = new Item(Writers, partition);
            _history.Sent(partition, item);
            var written = await producer.SendAsync(RecordOf(partition, item));
            ends[partition] = written.Offset.Value + 1;
        }

        return ends;
    }

    private async Task CheckAsync(long[] ends)
    {
        var stored = ends.Select(_ => new SortedList<long, Item>()).ToArray();
        await using var reader = _client.CreateConsumer<string, string>();
        await ReadAsync(reader, ends, (partition, offset, item) => stored[partition].Add(offset, item));
        await Soon("consumers are behind", UntilAsync(() => _history.HaveAllRead(stored)));
        _problems.AddRange(_history.Problems(stored));
        if (_near!.Problem is { } problem)
        {
            _problems.Add(problem);
        }

        _problems.AddRange(await _state.ProblemsAsync());
        _problems.AddRange(await Soon("a transaction is still open", _accounts.ProblemsAsync()) ?? []);
        _problems.AddRange(await Soon("the ledger is not complete", _ledger.ProblemsAsync(await _accounts.CommittedAsync())) ?? []);
        if (_tally is not null)
        {
            _problems.AddRange(await Soon("the tally is not complete", _tally.ProblemsAsync()) ?? []);
        }

        if (_reminders is not null)
        {
            await Soon("records still wait", UntilAsync(() => _reminders.IsDone));
            _problems.AddRange(_reminders.Problems);
        }

        _problems.AddRange(await Soon("a partition has no owner", _workers.ProblemsAsync()) ?? []);
    }

    /// <summary>Checks that all replicas of a partition are equal: byte for byte, or record for record if compacted. No node may keep a
    /// replica that is not assigned to it.</summary>
    private async Task AgreeAsync(Node[] nodes)
    {
        for (; ; await _world.Pause(TimeSpan.FromSeconds(1)))
        {
            var topics = await _client.Admin.ListTopicsAsync(withInternal: true);
            var held = topics.SelectMany(
                topic => topic.Partitions,
                (topic, partition) => (Name: new TopicPartition(topic.Name, partition.Number), partition.Replicas)).ToArray();
            var different = held.Select(
                each => (each.Name, Logs: each.Replicas.Select(node => nodes[node.Value - 1].LogOf(each.Name)).ToArray()))
                .Where(each => !(IsCompacted(each.Name.Topic) ? LogBytes.HaveSameState(each.Logs) : LogBytes.AreSame(each.Logs)))
                .Select(
                    each => $"replicas of {each.Name} differ: they have {string.Join(", ", each.Logs.Select(log => log.Length))} bytes");
            var left = nodes.Select(
                node =>
                    (node.Id, Folders: node.Folders.Except(
                        held.Where(each => each.Replicas.Contains(node.Id)).Select(each => PartitionFolder.NameOf(each.Name))).ToArray()))
                .Where(each => each.Folders.Length > 0)
                .Select(each => $"node {each.Id} has what it should not have: {string.Join(", ", each.Folders)}");
            var problems = different.Concat(left).Concat(LeaderInvariant.Violations(nodes))
                .Concat(_bucket is null ? [] : BucketInvariants.Violations(_bucket, nodes)).ToArray();
            if (problems.Length == 0 || _world.Now > _wasMended + RecoveryMax)
            {
                _problems.AddRange(problems);
                _problems.AddRange(held
                    .Where(each => each.Replicas.Any(node => LogBytes.HasRaftBatch(nodes[node.Value - 1].LogOf(each.Name))))
                    .Select(each => $"an election or a membership change took an offset of {each.Name}"));
                return;
            }
        }
    }

    private bool IsCompacted(string topic) =>
        topic is KeyedState.Topic or TopicNames.ConsumerOffsets or TopicNames.TransactionState || Tally.IsCompacted(topic)
        || (topic == Reminders.Topic && _reminders!.IsCompacted);

    private async Task UntilAsync(Func<bool> isDone)
    {
        while (!isDone())
        {
            await _world.Pause(SendPauseMax);
        }
    }

    /// <param name="ends">Null reads forever.</param>
    private static async Task ReadAsync(Consumer<string, string> consumer, long[]? ends, Action<int, long, Item> take)
    {
        consumer.Assign(
            Enumerable.Range(0, Partitions)
                .Select(partition => new TopicPartitionStart(new TopicPartition(Topic, partition), Start.Earliest)
                {
                    End = ends is null ? null : new Offset(ends[partition]),
                }));
        await foreach (var record in consumer)
        {
            take(record.Partition, record.Offset.Value, Item.Parse(record.Value));
        }
    }
}
