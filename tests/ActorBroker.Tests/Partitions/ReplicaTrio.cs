using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Objects;
using ActorBroker.Partitions;
using ActorBroker.Partitions.Hosting;
using ActorBroker.Replication;
using ActorBroker.Tests.Replication;
using ActorBroker.Tests.Support;
using Akka.Actor;

namespace ActorBroker.Tests.Partitions;

/// <summary>Three nodes that host one partition, with metadata that the test controls. Replica messages pass directly between actors.
/// <c>StartAsync</c> creates the partition while the three nodes run, and node 1 leads it.</summary>
internal sealed class ReplicaTrio : IAsyncDisposable
{
    public static readonly TopicPartition Name = new("t", 0);
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(30);
    private readonly TemporaryFolder _folder = new();
    private readonly AutoAdvancingTime _time = new();
    private readonly ConcurrentDictionary<int, PartitionsNode> _nodes = [];
    private readonly ConcurrentDictionary<(int From, int To), bool> _cut = [];
    private readonly ConcurrentDictionary<long, (GroupChanged Change, int Leader)> _done = [];
    private readonly ConcurrentDictionary<int, int> _boots = [];
    private string[] _settings = [];
    private int _calls;
    private int _envelopes;

    public TopicImage Topic { get; private set; } = new(
        Guid.NewGuid(), "t", false,
        [new PartitionImage(0, [new NodeId(1), new NodeId(2), new NodeId(3)], new NodeId(1), new LeaderEpoch(1))],
        ImmutableDictionary<string, string>.Empty);

    public PartitionsNode this[int node] => _nodes[node];

    /// <summary>Shared by all three nodes.</summary>
    public TimeProvider Clock => _time.Clock;

    public MemoryObjectStore Bucket => field ??= new(Clock);

    public PartitionImage Partition => Topic.Partitions[0];

    /// <summary>Sees each Raft message that is delivered, and may change its records.</summary>
    public Action<ReplicaEnvelope>? Delivering { get; set; }

    /// <summary>False for nodes that start as they do outside Linux.</summary>
    public bool HasBootIds { get; set; } = true;

    /// <summary>The replication throttle of each node.</summary>
    public Func<NodeId, NodeThrottle?> ThrottleOf { get; set; } = _ => null;

    public static Task<ReplicaTrio> StartAsync(params (string Key, string Value)[] configs) => StartAsync([1, 2, 3], configs);

    /// <param name="replicas">The nodes that hold the partition at first.</param>
    public static Task<ReplicaTrio> StartAsync(int[] replicas, params (string Key, string Value)[] configs) =>
        StartAsync(replicas, settings: [], configs);

    /// <param name="settings">The nodes' settings, each as path=value.</param>
    public static async Task<ReplicaTrio> StartAsync(int[] replicas, string[] settings, (string Key, string Value)[] configs)
    {
        var trio = new ReplicaTrio { _settings = settings };
        trio.Topic = trio.Topic with { Partitions = [trio.Partition with { Replicas = [.. replicas.Select(node => new NodeId(node))] }] };
        trio.Topic = trio.Topic with { Configs = configs.ToImmutableDictionary(config => config.Key, config => config.Value) };
        foreach (var node in (int[])[1, 2, 3])
        {
            await trio.StartNodeAsync(node);
            trio[node].Partitions.Tell(new SweepFolders(ClusterImage.Empty));
        }

        trio.Publish();
        Assert.Equal(new LeaderEpoch(1), (await trio[1].NextAsync<LeaderElected>()).Epoch);
        await Eventually.TrueAsync(() => replicas.All(node => trio[node].Directory.Find(Name) is not null));

        // The clock stands still while any actor has work. Once it has advanced by a tick, the nodes have exchanged their first heartbeats.
        var hosted = trio.Clock.GetTimestamp();
        await Eventually.TrueAsync(() => trio.Clock.GetElapsedTime(hosted) >= RaftTiming.Tick);
        return trio;
    }

    /// <summary>Makes a single replica reopen its log in the next epoch.</summary>
    public static ReplicaAssignment ElectionAbove(int epoch) => new(new LeaderEpoch(epoch), Move: null) { IsSoleSurvivor = true };

    public async Task StartNodeAsync(int id)
    {
        var node = await PartitionsNode.StartAsync(
            id, Path.Combine(_folder.Path, $"node{id}"), throttled => ThrottleOf(throttled), new Peers(this, id),
            HasBootIds ? _boots.GetValueOrDefault(id) : null, _time,
            Bucket, _settings);
        _nodes[id] = node;
        node.OnEvent = seen =>
        {
            if (seen is GroupChanged done)
            {
                _done[done.Move] = (done, id);
            }
        };
    }

    public void Publish()
    {
        foreach (var node in _nodes.Values)
        {
            node.Tell(Topic);
        }
    }

    public void Configure(string key, string value)
    {
        Topic = Topic with { Configs = Topic.Configs.SetItem(key, value) };
        Publish();
    }

    public void Publish(PartitionImage partition)
    {
        Topic = Topic with { Partitions = [partition] };
        Publish();
    }

    /// <summary>Acknowledges a replica's report that its log is gone, as the metadata would.</summary>
    public async Task ListLostLogAsync(int node)
    {
        await this[node].NextAsync<ReplicaLost>();
        Publish(Partition with { ReplicasWithLostLog = [new NodeId(node)] });
    }

    /// <summary>Publishes one reassignment step as the metadata would, and waits until the group completes it.</summary>
    /// <param name="from">−1: a replica is added.</param> <param name="to">−1: a replica is removed.</param>
    public async Task ReassignAsync(long number, int from, int to)
    {
        Publish(
            Partition with
            {
                Move = new PartitionMove(number, from < 0 ? NodeId.None : new NodeId(from), to < 0 ? NodeId.None : new NodeId(to)),
            });
        await FinishReassignmentAsync();
    }

    /// <summary>Waits until the group completes the current reassignment.</summary>
    public async Task FinishReassignmentAsync()
    {
        while (Partition.Move is { } move)
        {
            await Eventually.TrueAsync(() => _done.ContainsKey(move.Number));
            var (done, leader) = _done[move.Number];
            Publish(Partition.With(new MoveFinished(Topic.Id, 0, move.Number, done.Epoch, leader), keepsIsr: true));
        }
    }

    /// <summary>Waits for the leader's next ISR report that lists a follower as out of sync.</summary>
    public Task<FollowersLag> ShrunkIsrAsync(int leader) => IsrAsync(leader, report => !report.OutOfSync.IsEmpty);

    /// <summary>The leader's next report that confirms this follower, and does not show it as lagging.</summary>
    public Task<FollowersLag> RejoinedIsrAsync(int leader, int follower) =>
        IsrAsync(leader, report => report.Confirmed.Except(report.OutOfSync).Contains(new NodeId(follower)));

    private async Task<FollowersLag> IsrAsync(int leader, Predicate<FollowersLag> matches)
    {
        while (true)
        {
            if (await this[leader].NextAsync<FollowersLag>() is var report && matches(report))
            {
                return report;
            }
        }
    }

    /// <summary>Isolates a node from the others.</summary>
    public void CutOff(int node, bool isCut = true)
    {
        foreach (var other in (int[])[1, 2, 3])
        {
            (_cut[(node, other)], _cut[(other, node)]) = (isCut, isCut);
        }
    }

    /// <summary>Drops the messages from one node to another.</summary>
    public void Cut(int from, int to, bool isCut = true) => _cut[(from, to)] = isCut;

    /// <summary>Waits until no replica sends anything for a second, in which an active leader sends five heartbeats.</summary>
    public async Task QuiescedAsync()
    {
        var (envelopes, since) = (-1, 0L);
        await Eventually.TrueAsync(() =>
        {
            if (envelopes != Volatile.Read(ref _envelopes))
            {
                (envelopes, since) = (Volatile.Read(ref _envelopes), Clock.GetTimestamp());
            }

            return Clock.GetElapsedTime(since) > TimeSpan.FromSeconds(1);
        });
    }

    /// <summary>Stops the node like a killed process.</summary>
    public async Task KillAsync(int node)
    {
        _nodes.TryRemove(node, out var killed);
        await killed!.DisposeAsync();
    }

    /// <summary>Kills the node and deletes its log and its hard state.</summary>
    public async Task KillAndWipeAsync(int node)
    {
        await KillAsync(node);
        Directory.Delete(Path.Combine(_folder.Path, $"node{node}"), recursive: true);
    }

    /// <summary>The node's machine loses power.</summary>
    /// <param name="losesAll">Nothing of the partition had reached the disk; false: all had.</param>
    public async Task CutPowerAsync(int node, bool losesAll)
    {
        var folder = this[node].Storage.FolderOf(Name);
        await KillAsync(node);
        _boots.AddOrUpdate(node, 1, (_, boot) => boot + 1);
        foreach (var path in losesAll ? Directory.GetFiles(folder, "*.log") : [])
        {
            using var file = new FileStream(path, FileMode.Open);
            file.SetLength(0);
        }
    }

    /// <summary>Starts a node that was killed, or closed, with the folder that it had.</summary>
    public async Task RestartAsync(int node)
    {
        await StartNodeAsync(node);
        this[node].Tell(Topic with { Partitions = [Topic.Partitions[0] with { Epoch = new LeaderEpoch(2) }] });
    }

    /// <summary>Waits until one of these nodes leads in an epoch after <paramref name="above"/>.</summary>
    public async Task<int> LeaderAsync(int above, params int[] among)
    {
        var leader = 0;
        await Eventually.TrueAsync(() =>
        {
            leader = among.FirstOrDefault(
                node => _nodes.TryGetValue(node, out var there) && there.Directory.FindLeader(Name) is { } route
                    && route.Epoch.Value > above);
            return leader > 0;
        });
        return leader;
    }

    public int EpochOf(int node) => this[node].Directory.Find(Name)!.Epoch.Value;

    public Task<IReply> AppendAsync(int node, byte[] batch, Acks acks = Acks.All) =>
        this[node].Directory.Find(Name)!.Actor.Ask<IReply>(
            new Append(new RequestId(Interlocked.Increment(ref _calls), 0), BatchLease.CopyOf(batch), acks), TimeLimit);

    public async Task<long> StoreAsync(int node, params string[] values) =>
        Assert.IsType<Appended>(await AppendAsync(node, KafkaRequests.Batch(values))).BaseOffset.Value;

    public Task<IReply> AskAsync(int node, IPartitionMessage request) =>
        this[node].Directory.Find(Name)!.Actor.Ask<IReply>(request, TimeLimit);

    /// <summary>What consumers can read at the leader.</summary>
    public async Task<List<string>> ReadAsync(int node, long from = 0)
    {
        List<string> values = [];
        while (true)
        {
            var fetched = Assert.IsType<Fetched>(await AskAsync(node, new Fetch(default, new Offset(from), 1 << 20, 0, LeaderEpoch.None)));
            if (fetched.Batches is null)
            {
                return values;
            }

            using var lease = fetched.Batches;
            foreach (var batch in new BatchSequence(lease.Bytes.Span, int.MaxValue))
            {
                // Clients without transaction support would treat its record as user data.
                Assert.False(batch is { IsControl: true, RecordCount: > 0 });
                using var records = new RecordReader(batch);
                while (records.MoveNext())
                {
                    values.Add(Encoding.UTF8.GetString(records.Current.Value.Span));
                }
            }

            from = fetched.Next.Value;
        }
    }

    /// <summary>Waits until the segment files of these nodes hold identical batches, from the highest log start offset on.</summary>
    public Task AreSameAsync(params int[] nodes) => Eventually.GetAsync(() => TextOf(nodes), text => text.Distinct().Count() == 1);

    /// <summary>The records in a node's segment files, as key=value; empty while the files change.</summary>
    public IReadOnlyList<string> RecordsOf(int node)
    {
        List<string> found = [];
        try
        {
            foreach (var batch in new BatchSequence(LogOf(node), int.MaxValue))
            {
                using var records = new RecordReader(batch);
                while (!batch.IsControl && records.MoveNext())
                {
                    found.Add($"{Encoding.UTF8.GetString(records.Current.Key.Span)}={Encoding.UTF8.GetString(records.Current.Value.Span)}");
                }
            }

            return found;
        }
        catch (FileNotFoundException)
        {
            return [];
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var node in _nodes.Values)
        {
            await node.DisposeAsync();
        }

        _time.Dispose();
        _folder.Dispose();
    }

    private PartitionsNode? Reach(int from, int to) => _cut.GetValueOrDefault((from, to)) ? null : _nodes.GetValueOrDefault(to);

    private string[] TextOf(int[] nodes)
    {
        try
        {
            var logs = nodes.Select(node => BatchesOf(LogOf(node))).ToArray();
            var from = logs.Max(log => log.Count == 0 ? 0 : log[0].Offset);
            return [.. logs.Select(
                log => string.Join(' ', log.Where(batch => batch.Offset >= from).Select(batch => $"{batch.Offset}:{batch.Bytes}")))];
        }
        catch (FileNotFoundException)
        {
            return ["a segment has just been deleted", "look again"];
        }
    }

    private static List<(long Offset, string Bytes)> BatchesOf(byte[] log)
    {
        List<(long, string)> found = [];
        var batches = new BatchSequence(log, int.MaxValue);
        for (var at = 0; batches.MoveNext(); at = batches.BytesRead)
        {
            found.Add(
                (batches.Current.BaseOffset.Value, Convert.ToHexString(SHA256.HashData(log.AsSpan(at, batches.Current.SizeInBytes)))[..8]));
        }

        return found;
    }

    private byte[] LogOf(int node)
    {
        var folder = this[node].Storage.FolderOf(Name);
        return !Directory.Exists(folder) ? [] : [.. Directory.EnumerateFiles(folder, "*.log").Order().SelectMany(path =>
        {
            using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
            using var bytes = new MemoryStream();
            file.CopyTo(bytes);
            return bytes.ToArray();
        })];
    }

    private sealed class Peers(ReplicaTrio trio, int from) : IReplicaPeers
    {
        public void Send(ReplicaEnvelope envelope)
        {
            var to = envelope.Message.To.Node;
            if (trio.Reach(from, to)?.Directory.Find(Name with { Partition = envelope.Partition }) is { } route)
            {
                Interlocked.Increment(ref trio._envelopes);
                trio.Delivering?.Invoke(envelope);
                route.Actor.Tell(envelope with { Session = envelope.Session.Mirrored() });
            }
            else
            {
                envelope.Records?.Dispose();
            }
        }

        public void Send(int node, IReplicaRpc message) => trio.Reach(from, node)?.Directory.Find(Name)?.Actor.Tell(message);

        public void Send(PeerHeartbeat heartbeat) =>
            trio.Reach(from, heartbeat.Node)?.Watch.Tell(new PeerHeartbeat(from, heartbeat.Session.Mirrored()));
    }
}
