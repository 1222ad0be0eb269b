using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Messages.Delivery;
using ActorBroker.Simulation.World;
using ActorBroker.Storage;

namespace ActorBroker.Simulation.Workload;

/// <summary>One node's clock at a time jumps by years, also across a restart and while the node is cut off. Nothing may be deleted early,
/// no delayed record may be delivered early, retention must stay on time, and only that node may report a wrong clock.</summary>
internal sealed class ClockJumps(int seed, int nodeCount, Trace trace) : ClusterScenario(seed, nodeCount, trace, Settings)
{
    private const string Settings = """
        broker.storage.retention-check-interval = 1s
        broker.partition.idle-timeout = 3s
        broker.groups { offsets-retention = 2m, offsets-retention-check-interval = 1s }
        broker.transactions.id-expiry = 2m
        """;

    private const string Created = "created", Appended = "appended", Idle = "idle", Delayed = "delayed";
    private const int Rounds = 6;
    private static readonly TimeSpan Retention = TimeSpan.FromSeconds(25), StateRetention = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan JumpTime = TimeSpan.FromSeconds(8), TimeLimit = TimeSpan.FromSeconds(30);

    /// <summary>How late retention may delete a record: its segment is kept until the last record expires, and the partition may have to
    /// wait for a leader or for the object store.</summary>
    private static readonly TimeSpan LateMax = TimeSpan.FromSeconds(45);

    /// <summary>A single node that restarts with its clock in the past falls back on the time that it stores once a minute, so its time can
    /// be this far behind.</summary>
    private static readonly TimeSpan LostTimeMax = TimeSpan.FromSeconds(62);

    private readonly Dictionary<TopicPartition, List<(long Offset, TimeSpan SentAt, TimeSpan AckedAt)>> _kept = [];
    private readonly Dictionary<string, TimeSpan> _usedAt = [];
    private Producer<string, string> _producer = null!;
    private bool _isEnding;
    private bool _hasLostTime;
    private int _deleted;

    protected override string Summary => $"{Rounds} jumps, {_deleted} records deleted on time";

    protected override async Task RunAsync()
    {
        await CreateTopicsAsync();
        _producer = Client.CreateProducer(new ProducerOptions<string, string> { DeliveryTimeout = TimeLimit });
        await SendToAllAsync(Created, VirtualWorld.Epoch.AddYears(50));
        await Task.WhenAll(Nodes.Select((_, partition) => _producer.SendAsync(new ProducerRecord<string, string>(Delayed, null, "later")
        {
            Partition = partition,
            Headers = [new(DeliveryHeaders.After, "1d"u8.ToArray())],
        })));
        _ = WatchDelayedAsync();
        var load = Task.WhenAll(WriteAsync(), WatchRetentionAsync());
        for (var round = 0; round < Rounds && Problems.Count == 0; round++)
        {
            await JumpAsync(round);
        }

        _isEnding = true;
        await load;
        await World.Pause(Retention + LateMax);
        await CheckRetentionAsync();
        if (Problems.Count == 0 && (_deleted == 0 || _kept.Values.Any(records => records.Count > 0)))
        {
            Report($"{_deleted} records were deleted, and {_kept.Values.Sum(records => records.Count)} are left after their retention");
        }

        await World.Pause(StateRetention - Retention);

        // After a failover, a coordinator begins to expire offsets only once a request has loaded it.
        await Task.WhenAll(_usedAt.Keys.Select(name => Client.Admin.GroupOffsetsAsync(name, timeout: TimeLimit)));
        await World.Pause(TimeSpan.FromSeconds(3));
        await CheckCoordinatorsAsync();
    }

    private async Task CreateTopicsAsync()
    {
        foreach (var topic in (string[])[Created, Appended, Idle, Delayed])
        {
            var settings = new Dictionary<string, string>
            {
                ["retention.ms"] = $"{(long)Retention.TotalMilliseconds}",
                ["segment.ms"] = "2000",
                ["message.timestamp.type"] = topic == Appended ? "LogAppendTime" : "CreateTime",
                ["message.timestamp.after.max.ms"] = $"{long.MaxValue}",
            };

            // A single replica keeps its leader when its node is cut off.
            await Client.Admin.CreateTopicAsync(new NewTopic(topic, Nodes.Length, topic == Idle ? 1 : Math.Min(Nodes.Length, 3), settings));
        }
    }

    private async Task JumpAsync(int round)
    {
        await SendToAllAsync(Idle);
        await UseCoordinatorsAsync($"before-{round}");
        await World.Pause(TimeSpan.FromSeconds(5));
        var node = AnyNode;
        var heal = round / 2 == 2 && Nodes.Length > 2 ? Isolate(node) : null;
        node.ClockStep = TimeSpan.FromDays(365 * (1 + World.Random.Next(20)) * (round % 2 == 0 ? 1 : -1));
        World.AddTrace(node.Host.Name, $"its clock jumps by {node.ClockStep.TotalDays} days");
        if (round / 2 == 1)
        {
            _hasLostTime = Nodes.Length == 1 && node.ClockStep < TimeSpan.Zero;
            node.Kill();
            node.Start();
            await node.ReadyAsync();
        }

        await World.Pause(JumpTime);
        CheckReports(node);
        heal?.Invoke();
        await SendToAllAsync(Idle);
        await UseCoordinatorsAsync($"during-{round}");
        node.ClockStep = TimeSpan.Zero;
        await World.Pause(TimeSpan.FromSeconds(5));
        _hasLostTime = false;
        CheckReports(null);
        await CheckCoordinatorsAsync();
    }

    private void CheckReports(Node? wrong)
    {
        foreach (var node in Nodes.Where(node => node.Machine is not null))
        {
            var problem = ClusterClock.ReadingsOf(NodeStorage.Of(node.Machine!.System).Clock).Problem;
            if (node == wrong != problem is not null)
            {
                Report($"node {node.Id}, whose clock is {(node == wrong ? "wrong" : "right")}, reports: {problem ?? "nothing"}");
            }
        }
    }

    private async Task WriteAsync()
    {
        for (; !_isEnding; await World.Pause(TimeSpan.FromSeconds(1)))
        {
            await Task.WhenAll(SendToAllAsync(Created), SendToAllAsync(Appended));
        }
    }

    private Task SendToAllAsync(string topic, DateTimeOffset? timestamp = null) => Task.WhenAll(Nodes.Select(async (_, partition) =>
    {
        var (name, sentAt) = (new TopicPartition(topic, partition), World.Now);
        try
        {
            var sent = await _producer.SendAsync(new(topic, null, "record") { Partition = partition, Timestamp = timestamp });
            var behind = VirtualWorld.Epoch + sentAt - sent.Timestamp;
            var isUnknowable = _hasLostTime && behind > TimeSpan.Zero && behind <= LostTimeMax;
            _kept.TryAdd(name, []);
            _kept[name].Add((sent.Offset.Value, isUnknowable ? sentAt - behind : sentAt, World.Now));
        }
        catch (BrokerException refused)
        {
            Report($"{name} refused a record: {refused.Message}");
        }
    }));

    private async Task WatchRetentionAsync()
    {
        for (; !_isEnding; await World.Pause(TimeSpan.FromSeconds(1)))
        {
            await CheckRetentionAsync();
        }
    }

    private async Task CheckRetentionAsync()
    {
        var askedAt = World.Now;
        foreach (var (name, found) in await Client.Admin.OffsetsAsync([.. _kept.Keys], OffsetSpec.Earliest, TimeLimit))
        {
            var records = _kept[name];
            if (records.FindLast(
                each => each.Offset < found.Offset.Value && World.Now - each.SentAt < Retention) is { SentAt.Ticks: > 0 } early)
            {
                Report($"{name} lost offset {early.Offset} after {World.Now - early.SentAt}, and its retention is {Retention}");
            }

            _deleted += records.RemoveAll(each => each.Offset < found.Offset.Value);
            if (records is [var oldest, ..] && askedAt - oldest.AckedAt > Retention + LateMax)
            {
                Report($"{name} still has offset {oldest.Offset} after {askedAt - oldest.AckedAt}, and its retention is {Retention}");
                records.Clear();
            }
        }
    }

    private async Task WatchDelayedAsync()
    {
        await using var reader = Client.CreateConsumer<string, string>();
        reader.Assign(Nodes.Select((_, partition) => new TopicPartitionStart(new TopicPartition(Delayed, partition), Start.Earliest)));
        await foreach (var record in reader)
        {
            // A single node cannot know that its clock is wrong, and only delays irreversible actions.
            if (Nodes.Length > 1)
            {
                Report($"{record.Topic} released a record a day early");
            }
        }
    }

    /// <summary>Commits an offset for a group, and registers a transactional ID, both of this name.</summary>
    private async Task UseCoordinatorsAsync(string name)
    {
        _usedAt[name] = World.Now;
        await Client.Admin.AlterGroupOffsetsAsync(
            name, new Dictionary<TopicPartition, Offset> { [new(Delayed, 0)] = Offset.Zero }, TimeLimit);
        await using var producer = Client.CreateProducer(new ProducerOptions<string, string> { TransactionalId = name });
        await using var transaction = await producer.BeginTransactionAsync();
    }

    private async Task CheckCoordinatorsAsync()
    {
        foreach (var (name, usedAt) in _usedAt)
        {
            var hasOffsets = (await Client.Admin.GroupOffsetsAsync(name, timeout: TimeLimit)).Count > 0;
            var hasId = await Client.Admin.DescribeTransactionAsync(name, TimeLimit) is not null;
            var age = World.Now - usedAt;
            if (age < StateRetention && !(hasOffsets && hasId))
            {
                Report($"{name} has expired after {age}, and its retention is {StateRetention}: offsets {hasOffsets}, ID {hasId}");
            }
            else if (age > StateRetention + LateMax && hasOffsets && Nodes.Length > 1)
            {
                Report($"the offsets of {name} have not expired after {age}, and their retention is {StateRetention}");
            }
        }
    }
}
