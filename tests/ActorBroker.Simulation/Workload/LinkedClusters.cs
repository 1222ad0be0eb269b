using System.Text;
using ActorBroker.Client;
using ActorBroker.Client.Links;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Simulation.World;
using ActorBroker.Testing;

namespace ActorBroker.Simulation.Workload;

/// <summary>Two instances of one cluster link copy transactions, a compacted topic and record deletions to a second cluster, while nodes of
/// both clusters fail. The run ends with a promotion, which makes the copy writable. On odd seeds it is planned, and both clusters must
/// then show the same records. On even seeds it is forced under load, and the copy must be a prefix of the source. Either way, the link
/// must write nothing more. At one point both instances stop, so that the source compacts records that they have not copied. A group's
/// offset is rewound just before a planned promotion.</summary>
internal sealed class LinkedClusters(int seed, int nodeCount, Trace trace) : ClusterScenario(seed, nodeCount, trace, Settings)
{
    private const string Settings = "broker.storage.retention-check-interval = 2s";
    private const int Faults = 6;
    private static readonly TopicPartition Trimmed = new("orders", 1), Compacted = new("stock", 0);
    private static readonly TopicPartition[] Partitions = [new("orders", 0), Trimmed, Compacted];
    private static readonly LinkOptions Options = new("link") { Interval = TimeSpan.FromSeconds(2) };

    private readonly bool _isForced = seed % 2 == 0;
    private Node[] _standby = [];
    private IReadOnlyDictionary<string, string> _status = new Dictionary<string, string>();
    private TimeSpan _downUntil;
    private int _checks;
    private bool _isLoaded = true;
    private int _committed;
    private int _compared;

    protected override string Summary =>
        $"{_committed} transactions, {_checks} reports of checks, {_compared} records compared, {(_isForced ? "forced" : "planned")}";

    protected override async Task RunAsync()
    {
        using var target = await StartStandbyAsync();
        await Client.Admin.CreateTopicAsync(new NewTopic(Trimmed.Topic, 2, 3));
        await Client.Admin.CreateTopicAsync(new NewTopic(Compacted.Topic, 1, 3, new Dictionary<string, string>
        {
            ["cleanup.policy"] = "compact",
            ["segment.bytes"] = "1000",
            ["min.cleanable.dirty.ratio"] = "0.01",
        }));
        using var end = new CancellationTokenSource();
        var links = Task.WhenAll(LinkAsync(target, end.Token), LinkAsync(target, end.Token));
        var load = ProduceAsync();
        for (var fault = 0; fault < Faults; fault++)
        {
            _downUntil = fault == 1 ? World.Now + TimeSpan.FromSeconds(15) : _downUntil;
            await World.Pause(TimeSpan.FromSeconds(3));
            await FailAsync(fault % 2 == 0 ? Nodes : _standby);
        }

        _isLoaded = _isForced;
        await (_isForced ? World.Pause(TimeSpan.FromSeconds(5)) : load);
        await Client.Admin.AlterGroupOffsetsAsync("billing", new Dictionary<TopicPartition, Offset> { [Partitions[0]] = Offset.Zero });
        await Task.WhenAll(PromoteAsync(target), FailAsync(_standby));
        await World.Pause(TimeSpan.FromSeconds(5));
        _isLoaded = false;
        await load;
        foreach (var partition in Partitions)
        {
            await CheckAsync(target, partition);
        }

        end.Cancel();
        await links;
    }

    private static async Task<List<(long Offset, string Key, string Value)>> ReadAsync(BrokerAdmin admin, TopicPartition partition)
    {
        List<(long, string, string)> records = [];
        var next = (await admin.OffsetsAsync([partition], OffsetSpec.Earliest))[partition].Offset;
        while (await new PartitionBatches(admin, partition).ReadAsync(next, 1 << 20) is var slice && slice.Next > next)
        {
            next = slice.Next;
            foreach (var batch in new BatchSequence(slice.Pieces.SelectMany(piece => piece.ToArray()).ToArray(), int.MaxValue))
            {
                using var reader = new RecordReader(batch);
                foreach (var record in reader)
                {
                    var (key, value) = (Encoding.UTF8.GetString(record.Key.Span), Encoding.UTF8.GetString(record.Value.Span));
                    records.Add((record.Offset.Value, key, $"{value}@{record.Timestamp}"));
                }
            }
        }

        return records;
    }

    private async Task<BrokerAdmin> StartStandbyAsync()
    {
        var gossip = new Gossip(World, Network);
        var bucket = IsTiered ? new VirtualBucket(World) : null;
        _standby = [.. Enumerable.Range(101, 3)
            .Select(id => new Node(World, Network, gossip, new NodeId(id), Settings, InjectedBug.None) { Bucket = bucket })];
        Array.ForEach(_standby, node => node.Start());
        gossip.Begin(_standby);
        await Task.WhenAll(_standby.Select(node => node.ReadyAsync()));
        await World.Pause(TimeSpan.FromSeconds(5));
        return new BrokerAdmin(Client.Admin.Options with { ContactPoints = [.. _standby.Select(node => $"{node.Host}:{Node.Port}")] });
    }

    private async Task FailAsync(Node[] cluster)
    {
        await World.Pause(World.UpTo(TimeSpan.FromSeconds(1)));
        var node = cluster[World.Random.Next(cluster.Length)];
        if (World.Random.Next(2) == 0)
        {
            node.Kill();
        }
        else
        {
            node.CutPower(CrashKind.LoseUnflushed);
        }

        await World.Pause(World.UpTo(TimeSpan.FromSeconds(6)));
        node.Start();
    }

    private async Task LinkAsync(BrokerAdmin target, CancellationToken end)
    {
        while (!end.IsCancellationRequested)
        {
            try
            {
                await foreach (var status in new ClusterLink(Client.Admin, target, Options).RunAsync(_status, end))
                {
                    _status = status;
                    _checks += status.Values.Count(value => value.Contains("checking", StringComparison.Ordinal));
                    foreach (var topic in TopicProgress.ParseAll(status).Where(topic => topic.Value.State == LinkState.Stopped))
                    {
                        Report($"the link has stopped: {topic}");
                    }

                    if (World.Random.Next(20) == 0 || World.Now < _downUntil)
                    {
                        break;    // simulates a restart of the worker that runs this instance
                    }
                }

                await World.Pause(World.Now < _downUntil ? _downUntil - World.Now : TimeSpan.Zero);
            }
            catch (Exception failure) when (failure is BrokerException or OperationCanceledException)
            {
                World.AddTrace("link", failure.Message);
                await World.Pause(TimeSpan.FromSeconds(1));
            }
        }
    }

    private async Task ProduceAsync()
    {
        for (var isClean = false; !isClean;)
        {
            await using var producer = Client.CreateProducer<string, string>(new() { TransactionalId = "shop" });
            try
            {
                do
                {
                    await TransactAsync(producer);
                }
                while (_isLoaded);
                isClean = true;
            }
            catch (BrokerException failure)
            {
                World.AddTrace("load", failure.Message);
            }
        }
    }

    private async Task TransactAsync(Producer<string, string> producer)
    {
        var commits = World.Random.Next(4) > 0;
        var transaction = await producer.BeginTransactionAsync();
        var sent = await Task.WhenAll(Partitions.Select(each => producer.SendAsync(
            new(each.Topic, $"key-{World.Random.Next(8)}", commits ? $"{_committed}" : "aborted") { Partition = each.Partition })));
        await World.Pause(World.UpTo(TimeSpan.FromMilliseconds(400)));
        await (commits ? transaction.CommitAsync() : transaction.AbortAsync());
        if (commits && ++_committed % 10 == 1)
        {
            await Client.Admin.DeleteRecordsAsync(Trimmed, sent[1].Offset);
            await Client.Admin.AlterGroupOffsetsAsync(
                "billing", new Dictionary<TopicPartition, Offset> { [Partitions[0]] = sent[0].Offset });
        }
    }

    /// <summary>A failover may interrupt a promotion, and then the operator repeats it.</summary>
    private async Task PromoteAsync(BrokerAdmin target)
    {
        var promotion = new Promotion(Client.Admin, target, Options)
        {
            IsForced = _isForced,
            QuietPeriod = TimeSpan.FromSeconds(0.3),
            Status = _status,
        };
        var failure = "";
        for (var attempt = 0; attempt < 3 && failure is not null; attempt++)
        {
            try
            {
                failure = (await promotion.RunAsync(Options.Selects, default)).Max(topic => topic.Failure);
            }
            catch (BrokerException interrupted)
            {
                failure = interrupted.Message;
            }
        }

        if (failure is not null)
        {
            Report($"the promotion failed: {failure}");
        }
    }

    private async Task CheckAsync(BrokerAdmin target, TopicPartition partition)
    {
        var (there, here) = (await ReadAsync(Client.Admin, partition), await ReadAsync(target, partition));
        var copy = (await ClusterSnapshot.ReadAsync(target, Options.Selects, default)).Topics[partition.Topic];
        _compared += here.Count;
        Require(partition == Trimmed || here.Count > 0, "is empty");
        Require(!here.Exists(record => record.Value.StartsWith("aborted", StringComparison.Ordinal)), "shows an aborted record");
        if (_isForced)
        {
            var last = here.Count > 0 ? here[^1].Offset : -1;
            Require(!there.Where(record => record.Offset <= last).Except(here).Any() || partition == Compacted, "lacks a record");
            Require(partition != Partitions[0] || here.SequenceEqual(there.Take(here.Count)), "is not a prefix of the source");
        }
        else
        {
            Require(Current(there).SequenceEqual(Current(here)), "differs from the source");
            var (before, after) = (await Client.Admin.GroupOffsetsAsync("billing"), await target.GroupOffsetsAsync("billing"));
            Require(before.GetValueOrDefault(partition) == after.GetValueOrDefault(partition), "has another committed offset");
        }

        // The standby hands out the same producer ids as the source did.
        var producerId = (await Client.Admin.DescribeTransactionAsync("shop"))!.ProducerId;
        var batch = new BatchWriter { ProducerId = producerId, ProducerEpoch = 0, BaseSequence = 0 };
        batch.Add(0, "new"u8, "new"u8);
        await new PartitionBatches(target, partition).AppendAsync([batch.ToArray()]);
        var written = (await ReadAsync(target, partition)).LastOrDefault();
        Require(written.Key == "new" && written.Offset == copy.Promotion?.Offsets[partition.Partition], $"ends with {written}");

        IEnumerable<(long, string, string)> Current(List<(long Offset, string Key, string Value)> records) =>
            partition == Compacted ? records.GroupBy(record => record.Key).Select(key => key.Last()).Order() : records;

        void Require(bool holds, string otherwise)
        {
            if (!holds)
            {
                Report($"after the promotion, {partition} {otherwise}");
            }
        }
    }
}
