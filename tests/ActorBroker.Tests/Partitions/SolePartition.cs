using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Replication;
using ActorBroker.Tests.Support;
using Akka.Actor;

namespace ActorBroker.Tests.Partitions;

/// <summary>A node with one single-replica partition, and metadata that the test controls.</summary>
internal sealed class SolePartition : IAsyncDisposable
{
    public static readonly TopicPartition Name = new("t", 0);
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(30);
    private readonly TemporaryFolder _folder = new();
    private readonly string[] _settings;
    private int _calls;

    private SolePartition(string[] settings) => _settings = settings;

    public TopicImage Topic { get; private set; } = new(
        Guid.NewGuid(), "t", false, [new PartitionImage(0, [new NodeId(1)], new NodeId(1), LeaderEpoch.None)],
        ImmutableDictionary<string, string>.Empty);

    public PartitionImage Partition => Topic.Partitions[0];

    /// <summary>The current node instance.</summary>
    public PartitionsNode Node { get; private set; } = null!;

    public static async Task<SolePartition> StartAsync(params string[] settings)
    {
        var sole = new SolePartition(settings);
        await sole.StartNodeAsync();
        sole.Publish(sole.Partition);
        await sole.Node.NextAsync<LeaderElected>();
        return sole;
    }

    /// <summary>Starts a node on the previous instance's data directory.</summary>
    public async Task StartNodeAsync() =>
        Node = await PartitionsNode.StartAsync(1, _folder.Path, _ => null, new NoPeers(), settings: _settings);

    /// <summary>Publishes changed metadata to the node.</summary>
    public void Publish(PartitionImage partition)
    {
        Topic = Topic with { Partitions = [partition] };
        Node.Tell(Topic);
    }

    public void Configure(ImmutableDictionary<string, string> configs)
    {
        Topic = Topic with { Configs = configs };
        Publish(Partition);
    }

    /// <summary>Deletes the topic and creates another with the same name.</summary>
    public void RecreateTopic()
    {
        Topic = Topic with { Id = Guid.NewGuid() };
        Publish(new PartitionImage(0, [new NodeId(1)], new NodeId(1), LeaderEpoch.None));
    }

    /// <summary>Waits until the node has no data of the partition.</summary>
    public async Task GoneAsync()
    {
        await Eventually.TrueAsync(() => !Node.Storage.Files.FolderExists(Node.Storage.FolderOf(Name)));
        Assert.Null(Node.Directory.Find(Name));
    }

    public IActorRef Leader => Node.Directory.Find(Name)!.Actor;

    public Append Append(byte[] batch) => new(new RequestId(Interlocked.Increment(ref _calls), 0), BatchLease.CopyOf(batch), Acks.All);

    public Task<IReply> AppendAsync(byte[] batch) => Leader.Ask<IReply>(Append(batch), TimeLimit);

    public async Task<long> StoreAsync(params string[] values) =>
        Assert.IsType<Appended>(await AppendAsync(KafkaRequests.Batch(values))).BaseOffset.Value;

    public async Task<(List<string> Values, List<int> Epochs, Fetched Last)> ReadAllAsync()
    {
        var values = new List<string>();
        var epochs = new List<int>();
        var earliest = Assert.IsType<OffsetFound>(
            await Leader.Ask<IReply>(new FindOffset(default, OffsetQuery.Earliest, 0, LeaderEpoch.None), TimeLimit));
        var from = earliest.Offset;
        while (true)
        {
            var fetched = Assert.IsType<Fetched>(
                await Leader.Ask<IReply>(new Fetch(default, from, 1 << 20, 0, LeaderEpoch.None), TimeLimit));
            if (fetched.Batches is null)
            {
                return (values, epochs, fetched);
            }

            using var lease = fetched.Batches;
            foreach (var batch in new BatchSequence(lease.Bytes.Span, int.MaxValue))
            {
                Assert.True(batch.NextOffset > from);
                epochs.Add(batch.Epoch.Value);
                using var records = new RecordReader(batch);
                while (records.MoveNext())
                {
                    if (records.Current.Offset >= earliest.Offset)
                    {
                        values.Add(System.Text.Encoding.UTF8.GetString(records.Current.Value.Span));
                    }
                }
            }

            from = fetched.Next;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Node.DisposeAsync();
        _folder.Dispose();
    }

    private sealed class NoPeers : IReplicaPeers
    {
        public void Send(ReplicaEnvelope envelope) => Assert.Fail("a sole replica has no peers");

        public void Send(PeerHeartbeat heartbeat) => Assert.Fail("a sole replica has no peers to watch");
    }
}
