using System.Text;
using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Simulation.World;

namespace ActorBroker.Simulation.Workload;

/// <summary>Writers race for the versions of keys, and readers watch them, under all the faults of the mixed scenario and damage to the
/// index files. One topic keeps everything, one is compacted and gets its index late, and one loses its records to retention and
/// DeleteRecords. At the end, every index is deleted, and must be rebuilt with the same versions.</summary>
internal sealed class KeyVersions(int seed, int nodeCount, Trace trace) : ClusterScenario(seed, nodeCount, trace, SettingsOf(seed))
{
    private const string Kept = "kept", Compacted = "compacted", Expiring = "expiring";
    private const int Partitions = 2, Writers = 4, Readers = 2, HotKeys = 2, Keys = 40, TransactionalKeys = 4;

    private static readonly string[] Topics = [Kept, Compacted, Expiring];
    private static readonly string[] Codecs = ["producer", "gzip", "snappy", "lz4", "zstd"];
    private static readonly TimeSpan Length = TimeSpan.FromSeconds(20), RecoveryMax = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan PauseMax = TimeSpan.FromMilliseconds(60);

    private readonly Dictionary<(string Topic, int Key), KeyChecker> _checkers = [];
    private readonly string _codec = Codecs[seed % Codecs.Length];
    private (int Won, int Conflicts, int Unknown, int Reads, int Faults, int Damaged) _counts;
    private bool _isEnding;
    private int _ids;

    protected override string Summary => $"{_counts.Won} appends, {_counts.Conflicts} conflicts, {_counts.Unknown} unknown, "
        + $"{_counts.Reads} reads, {_counts.Faults} faults, {_counts.Damaged} damaged index files";

    private int Replicas => Math.Min(Nodes.Length, 3);

    protected override async Task RunAsync()
    {
        await CreateTopicsAsync();
        var isReassigned = Nodes.Length > 1 && World.Random.Next(3) == 0;
        var (isFlushed, isDamaged) = (IsFlushed(World.Seed), World.Seed % 2 == 1);
        var served = new ServedBatchChecker(World);
        var faults = new Faults(
            World, Network, Nodes, isFlushed, mayLoseFolder: !isReassigned, Operator.CountVotesAsync, Operator.RemoveAsync)
        {
            IsMixed = true,
            Damage = isDamaged ? new DiskDamage(World, Nodes, served, isFlushed) : null,
        };
        Task[] clients =
        [
            .. Enumerable.Range(0, Writers).Select(_ => RepeatAsync(RaceAsync, PauseMax)),
            .. Enumerable.Range(0, Readers).Select(_ => RepeatAsync(ReadAnyAsync, PauseMax)),
            RepeatAsync(_ => ChangeAsync(isReassigned), TimeSpan.FromSeconds(3)), WriteTransactionsAsync(),
        ];
        await faults.InjectAsync(Length);
        (_isEnding, _counts.Faults) = (true, faults.Count);
        Nodes[0].Bucket?.IsFaulty = false;
        if (await InTimeAsync("the last calls are not answered", Task.WhenAll(clients))
            && await InTimeAsync("keys cannot be read and written", CheckAllAsync()))
        {
            await World.Pause(TimeSpan.FromSeconds(8));    // for retention and compaction
            foreach (var node in Nodes)
            {
                await node.StopAsync();
                IndexFoldersOf(node).ForEach(node.Disk.DeleteFolder);
            }

            Array.ForEach(Nodes, node => node.Start());
            await InTimeAsync("the indexes are not rebuilt", CheckAllAsync());
            await InTimeAsync("retention does not proceed", AwaitRetentionAsync());
        }

        if (served.Problem is { } problem) Report(problem);
    }

    private ClusterOperator Operator => new(World, Client.Admin);

    private static bool IsFlushed(int seed) => seed % 8 < 4;

    private static string SettingsOf(int seed) => $$"""
        broker.log { flush-policy = {{(IsFlushed(seed) ? "before-ack" : "os")}}, index-interval-bytes = 1k }
        broker.storage { retention-check-interval = 1s, scrub-interval = {{(seed % 7 < 3 ? "10s" : "1d")}} }
        broker.partition { key-index-memory = {{(seed % 5 == 0 ? "1 MiB" : "16 KiB")}} }
        broker.partition { idle-timeout = {{(seed % 3 == 2 ? "200ms" : "60s")}} }
        broker.events.enabled = off
        broker.transactions.state-partitions = 1
        """;

    private static List<string> IndexFoldersOf(Node node) =>
        [.. node.Folders.Select(folder => Path.Combine(Node.PartitionsFolder, folder, "keys")).Where(node.Disk.FolderExists)];

    private static KeyValue ValueOf(string id, bool isTombstone) => new(
        isTombstone ? default(ReadOnlyMemory<byte>?) : Encoding.UTF8.GetBytes(id), [new(KeyChecker.IdHeader, Encoding.UTF8.GetBytes(id))]);

    private KeyChecker CheckerOf(string topic, int key) =>
        _checkers.TryGetValue((topic, key), out var known) ? known : _checkers[(topic, key)] = new KeyChecker($"{topic}/k{key}", Report);

    private (string Topic, KeyChecker Checker) AnyKey(int keys)
    {
        var topic = Topics[World.Random.Next(Topics.Length)];
        return (topic, CheckerOf(topic, World.Random.Next(World.Random.Next(4) == 0 ? keys : HotKeys)));
    }

    private async Task CreateTopicsAsync()
    {
        await CreateAsync(Kept, "key.index=true", $"compression.type={_codec}");
        await CreateAsync(Expiring, "key.index=true", "retention.ms=3000", $"segment.ms={(World.Random.Next(2) == 0 ? 1000 : 3600000)}");
        await CreateAsync(
            Compacted, "cleanup.policy=compact", "segment.ms=1000", "min.cleanable.dirty.ratio=0", "delete.retention.ms=1000");

        // The replicas compact this history at different times, and so count different versions.
        await using var producer = Client.CreateProducer<byte[], byte[]?>();
        for (var i = 0; i < 2 * Keys; i++)
        {
            await producer.SendAsync(NewRecord(Compacted, CheckerOf(Compacted, World.Random.Next(Keys)), out _));
            await World.Pause(World.UpTo(PauseMax));
        }

        await Client.Admin.AlterConfigsAsync(
            Compacted, new Dictionary<string, string> { ["key.index"] = "true", ["key.partitioner"] = "murmur2" });

        Task CreateAsync(string topic, params string[] settings) => Client.Admin.CreateTopicAsync(
            new NewTopic(
                topic, Partitions, Replicas, settings.Select(each => each.Split('=')).ToDictionary(each => each[0], each => each[1])));
    }

    private ProducerRecord<byte[], byte[]?> NewRecord(string topic, KeyChecker checker, out string id)
    {
        checker.Sent(id = $"r{++_ids}", version: null, isTombstone: false);
        var bytes = Encoding.UTF8.GetBytes(id);
        return new(topic, checker.Key, bytes) { Headers = [new RecordHeader(KeyChecker.IdHeader, bytes)] };
    }

    /// <summary>Each caller has its own stores, and so its own producers.</summary>
    private async Task RepeatAsync(Func<Dictionary<string, KeyStore>, Task> call, TimeSpan pauseMax)
    {
        var stores = Topics.ToDictionary(
            topic => topic, topic => World.Random.Next(2) == 0 ? new(Client.Admin, topic) : Client.Keys(topic));
        for (; !_isEnding; await World.Think(pauseMax))
        {
            await TryAsync(() => call(stores));
        }
    }

    private async Task<bool> TryAsync(Func<Task> call)
    {
        try
        {
            await call();
            return true;
        }
        catch (BrokerException failure)
        {
            World.AddTrace("keys", failure.Message);
            return false;
        }
    }

    private async Task RaceAsync(Dictionary<string, KeyStore> stores)
    {
        var (topic, checker) = AnyKey(Keys);
        var expected = World.Random.Next(6) switch
        {
            0 => null,
            1 => await ReadLatestAsync(stores[topic], checker),
            _ => (long?)checker.Floor,
        };
        await World.Think(PauseMax / 4);
        await AppendAsync(stores[topic], checker, expected);
    }

    private async Task AppendAsync(KeyStore store, KeyChecker checker, long? expected)
    {
        var (floor, isTombstone) = (checker.Floor, World.Random.Next(5) == 0);
        var ids = Enumerable.Range(0, World.Random.Next(1, 4)).Select(_ => $"r{++_ids}").ToList();
        ids.ForEach(id => checker.Sent(id, expected + ids.IndexOf(id) + 1, isTombstone));
        try
        {
            await store.AppendAsync(checker.Key, expected ?? KeyStore.AnyVersion, ids.ConvertAll(id => ValueOf(id, isTombstone)));
            checker.Appended(floor, expected, ids);
            _counts.Won++;
        }
        catch (VersionConflictException conflict)
        {
            ids.ForEach(checker.Refused);
            checker.Conflicted(floor, conflict);
            _counts.Conflicts++;
        }
        catch (ProduceException)
        {
            ids.ForEach(checker.Refused);
            throw;
        }
        catch (BrokerException)
        {
            _counts.Unknown++;
            throw;
        }
    }

    private async Task<long> ReadLatestAsync(KeyStore store, KeyChecker checker)
    {
        var floor = checker.Floor;
        var page = await store.GetLatestAsync(checker.Key);
        checker.ReadLatest(floor, page, mayExpire: store.Topic == Expiring);
        _counts.Reads++;
        return page.Version;
    }

    private async Task ReadHistoryAsync(KeyStore store, KeyChecker checker, long from, int recordsMax)
    {
        var floor = checker.Floor;
        var page = await store.ReadAsync(checker.Key, from, recordsMax);
        checker.ReadHistory(floor, from, page, isComplete: store.Topic == Kept && checker.Aborted == 0);
        _counts.Reads++;
    }

    private Task ReadAnyAsync(Dictionary<string, KeyStore> stores)
    {
        var (topic, checker) = AnyKey(Keys + TransactionalKeys);
        return World.Random.Next(3) > 0
            ? ReadLatestAsync(stores[topic], checker)
            : ReadHistoryAsync(stores[topic], checker, World.Random.NextInt64(checker.Floor + 1) + 1, World.Random.Next(1, 20));
    }

    /// <summary>These keys have no other writer. A record counts as sent only once its commit begins.</summary>
    private async Task WriteTransactionsAsync()
    {
        while (!_isEnding)
        {
            await TryAsync(async () =>
            {
                await using var producer = Client.CreateProducer(new ProducerOptions<byte[], byte[]?> { TransactionalId = "keys" });
                while (!_isEnding)
                {
                    var topic = Topics[World.Random.Next(Topics.Length)];
                    var checker = CheckerOf(topic, Keys + World.Random.Next(TransactionalKeys));
                    var record = NewRecord(topic, checker, out var id);
                    checker.Refused(id);
                    checker.Aborted++;
                    await using var transaction = await producer.BeginTransactionAsync();
                    await producer.SendAsync(record);
                    await World.Think(10 * PauseMax);
                    if (World.Random.Next(3) > 0)
                    {
                        checker.Sent(id, version: null, isTombstone: false);
                        await transaction.CommitAsync();
                    }
                }
            });
            await World.Pause(TimeSpan.FromSeconds(1));
        }
    }

    private async Task ChangeAsync(bool mayReassign)
    {
        var partition = new TopicPartition(Topics[World.Random.Next(Topics.Length)], World.Random.Next(Partitions));
        DamageIndex(AnyNode);
        if (mayReassign && World.Random.Next(2) == 0)
        {
            var nodes = Nodes.Select(node => node.Id).ToArray();
            World.Random.Shuffle(nodes);
            await Client.Admin.ReassignPartitionsAsync([partition], nodes[..World.Random.Next(2, Replicas + 1)]);
        }
        else if (partition.Topic == Expiring)
        {
            await Client.Admin.DeleteRecordsAsync(partition, Offset.None);
        }
    }

    private void DamageIndex(Node node)
    {
        var files = node.IoErrorsOneIn > 0 ? [] : IndexFoldersOf(node)
            .SelectMany(folder => node.Disk.ListFiles(folder).Select(file => Path.Combine(folder, file))).ToArray();
        if (files.Length > 0 && files[World.Random.Next(files.Length)] is var path && node.Disk.Peek(path) is { Length: > 0 } bytes)
        {
            var at = World.Random.Next(bytes.Length);
            World.AddTrace("damage", $"{node.Host} {path} at {at}");
            node.Disk.Corrupt(path, at, [(byte)~bytes[at]]);
            _counts.Damaged++;
        }
    }

    private async Task CheckAllAsync()
    {
        foreach (var topic in Topics)
        {
            await Task.WhenAll(Enumerable.Range(0, Keys + TransactionalKeys).Select(async key =>
            {
                var (store, checker) = (Client.Keys(topic), CheckerOf(topic, key));
                while (!await TryAsync(async () =>
                {
                    var version = await ReadLatestAsync(store, checker);
                    await ReadHistoryAsync(store, checker, 1, int.MaxValue);
                    await (key < HotKeys ? AppendAsync(store, checker, version) : Task.CompletedTask);
                }))
                {
                    await World.Pause(TimeSpan.FromSeconds(1));
                }
            }));
        }
    }

    private async Task AwaitRetentionAsync()
    {
        var checker = CheckerOf(Expiring, 0);
        for (var isDeleted = false; !isDeleted; await World.Pause(TimeSpan.FromSeconds(1)))
        {
            await TryAsync(async () => isDeleted = await Client.Keys(Expiring).GetAsync(checker.Key) is null);
        }

        await TryAsync(() => ReadLatestAsync(Client.Keys(Expiring), checker));
    }

    private async Task<bool> InTimeAsync(string problem, Task task)
    {
        if (await Task.WhenAny(task, World.Pause(RecoveryMax)) != task)
        {
            Report($"{problem} within {RecoveryMax}");
            return false;
        }

        await task;
        return true;
    }
}
