using System.Text;
using ActorBroker.Client.Tests.Support;
using ActorBroker.Client.Wire;
using ActorBroker.Log;
using ActorBroker.Messages;
using Akka.Actor;

namespace ActorBroker.Client.Tests.Consuming;

/// <summary>A broker node, a client connected to it, and an actor that appends raw batches.</summary>
internal sealed class RecordStore : IAsyncDisposable
{
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(60);
    private readonly BrokerNode _node;
    private readonly IActorRef _writer;

    private RecordStore(BrokerNode node)
    {
        _node = node;
        System = Applications.Remote("actorbroker.client.consumer { heartbeat-interval = 50ms, session-timeout = 30s }", node.Bootstrap);
        Client = BrokerClient.Get(System);
        var client = Client;
        _writer = System.ActorOf(Props.Create(() => new BatchWriterActor(client.Cluster.RouteTo(node.Bootstrap))));
    }

    public BrokerClient Client { get; }

    public ActorSystem System { get; }

    public static async Task<RecordStore> StartAsync() => new(await BrokerNode.StartAsync(new BrokerNodeOptions
    {
        Set = ["broker.groups.session-timeout-min=100ms", "broker.groups.consumer.heartbeat-interval-min=50ms"],
    }));

    public static Task<T> Outcome<T>(Task<T> task) => task.WaitAsync(TimeLimit);

    public static Task Outcome(Task task) => task.WaitAsync(TimeLimit);

    public static TopicPartition At(string topic, int partition = 0) => new(topic, partition);

    public static byte[] Batch(
        IEnumerable<string> values, long timestampMs = 1000, CompressionCodec codec = CompressionCodec.None, bool isControl = false)
    {
        var batch = new BatchWriter { Codec = codec, IsControl = isControl };
        foreach (var value in values)
        {
            batch.Add(timestampMs, Encoding.UTF8.GetBytes("k" + value), Encoding.UTF8.GetBytes(value));
        }

        return batch.ToArray();
    }

    public Task CreateTopicAsync(string topic, int partitions = 1) =>
        Outcome(Client.Admin.CreateTopicAsync(new NewTopic(topic, partitions)));

    public Task AddAsync(string topic, int partition, params string[] values) => AddBatchAsync(topic, partition, Batch(values));

    public async Task AddBatchAsync(string topic, int partition, byte[] batch)
    {
        var response = await _writer.Ask<object>(new StoreBatch(0, At(topic, partition), -1, batch), TimeLimit);
        Assert.IsType<BatchStored>(response);
    }

    public Consumer<string, string> Consumer(ConsumerOptions<string, string>? options = null) => Client.CreateConsumer(options);

    /// <summary>Reads this many values in a new enumeration.</summary>
    public static async Task<List<string>> ReadAsync(Consumer<string, string> consumer, int count)
    {
        await using var records = new ConsumerEnumeration(consumer);
        return await records.NextAsync(count);
    }

    public async ValueTask DisposeAsync()
    {
        await System.Terminate();
        await _node.DisposeAsync();
    }

    /// <summary>Sends one batch at a time.</summary>
    private sealed class BatchWriterActor : ReceiveActor, IWithStash
    {
        private readonly ICanTell _node;
        private IActorRef _session = ActorRefs.Nobody;

        public BatchWriterActor(ICanTell node)
        {
            _node = node;
            Receive<ProducerOpened>(_ =>
            {
                _session = Sender;
                Become(Idle);
                Stash.UnstashAll();
            });
            Receive<BrokerUnreachable>(_ => Open());
            ReceiveAny(_ => Stash.Stash());
        }

        public IStash Stash { get; set; } = null!;

        protected override void PreStart() => Open();

        private void Open() =>
            _node.Tell(new OpenProducer(false, -1, -1), Self);

        private void Idle() => Receive<StoreBatch>(store =>
        {
            var sender = Sender;
            _session.Tell(store);
            BecomeStacked(() => Waiting(sender));
        });

        private void Waiting(IActorRef sender)
        {
            Receive<StoreBatch>(_ => Stash.Stash());
            ReceiveAny(response =>
            {
                sender.Tell(response);
                UnbecomeStacked();
                Stash.Unstash();
            });
        }
    }
}

/// <summary>One enumeration of a consumer.</summary>
internal sealed class ConsumerEnumeration(Consumer<string, string> consumer, CancellationToken ct = default) : IAsyncDisposable
{
    private readonly IAsyncEnumerator<ConsumeResult<string, string>> _records = consumer.GetAsyncEnumerator(ct);

    public async Task<ConsumeResult<string, string>> NextAsync()
    {
        Assert.True(await RecordStore.Outcome(_records.MoveNextAsync().AsTask()));
        return _records.Current;
    }

    public async Task<List<string>> NextAsync(int count)
    {
        var values = new List<string>();
        while (values.Count < count)
        {
            values.Add((await NextAsync()).Value);
        }

        return values;
    }

    /// <summary>Requests the next record without awaiting it, which marks the delivered ones as processed.</summary>
    public Task<bool> MoveNextAsync() => _records.MoveNextAsync().AsTask();

    public ConsumeResult<string, string> Current => _records.Current;

    public ValueTask DisposeAsync() => _records.DisposeAsync();
}
