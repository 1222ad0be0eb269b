using System.Threading.Channels;
using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.Objects;
using ActorBroker.Partitions;
using ActorBroker.Partitions.Hosting;
using ActorBroker.Replication;
using ActorBroker.Storage;
using ActorBroker.Tests.Support;
using Akka.Actor;

namespace ActorBroker.Tests.Partitions;

/// <summary>The partitions of one node, in isolation. The test acts as the controller, and reads the events that the partitions send to the
/// controller from <see cref="NextAsync"/>.</summary>
internal sealed class PartitionsNode : IAsyncDisposable
{
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(30);
    private readonly ChannelReader<object> _events;

    private PartitionsNode(
        int id, ActorSystem system, ChannelReader<object> events, IActorRef partitions, IActorRef watch, FailingFiles files,
        NodeStorage storage, PartitionDirectory directory)
    {
        (Id, System, _events, Partitions, Watch, Files, Storage, Directory) =
            (new NodeId(id), system, events, partitions, watch, files, storage, directory);
    }

    public NodeId Id { get; }

    public ActorSystem System { get; }

    public FailingFiles Files { get; }

    public NodeStorage Storage { get; }

    public PartitionDirectory Directory { get; }

    /// <summary>Called with every event on the node's threads, in addition to <see cref="NextAsync"/>.</summary>
    public Action<object>? OnEvent { get; set; }

    /// <param name="peers">The routes to replicas on other nodes.</param> <param name="boot">The machine's boot id, see
    /// <see cref="Log.Files.ILogFiles.Boot"/>.</param> <param name="time">Null: the real clock.</param>
    public static async Task<PartitionsNode> StartAsync(
        int id, string folder, Func<NodeId, NodeThrottle?> throttles, IReplicaPeers peers, int? boot = 0, AutoAdvancingTime? time = null,
        IObjectStore? bucket = null, params string[] settings)
    {
        var config = NodeConfig.Build(new BrokerNodeOptions
        {
            Set = ["akka.actor.provider=local", "akka.loglevel=OFF", "akka.stdout-loglevel=OFF", .. settings],
        });
        var read = BrokerSettings.Read(config);
        var system = time?.CreateSystem($"node{id}", config) ?? ActorSystem.Create($"node{id}", config);
        var files = new FailingFiles(isDurable: false) { Boot = boot is null ? null : $"boot {boot}" };
        var clock = time?.Clock ?? TimeProvider.System;
        var storage = new NodeStorage(files, folder, clock) { Bucket = new(read.ObjectStore, files, folder, clock, bucket) };
        NodeStorage.Register(system, storage);
        var directory = new PartitionDirectory();
        var events = Channel.CreateUnbounded<object>();
        PartitionsNode? node = null;
        Action<object> onEvent = message =>
        {
            node?.OnEvent?.Invoke(message);
            events.Writer.TryWrite(message);
        };
        var watch = system.ActorOf(PeerLivenessActor.Props(peers, ProcessId.From(Guid.NewGuid())), "peers");
        var created = new TaskCompletionSource<IActorRef>(TaskCreationOptions.RunContinuationsAsynchronously);
        system.ActorOf(
            Props.Create(() => new Parent(
                Props.Create(
                    () => new PartitionHostActor(
                        new NodeId(id), read.TopicDefaults, read.Partition, read.Cleaning, 1, storage, directory, throttles, peers, watch)),
                            onEvent, created)),
            "broker");
        node = new PartitionsNode(id, system, events.Reader, await created.Task.WaitAsync(TimeLimit), watch, files, storage, directory);
        return node;
    }

    public void Tell(TopicImage topic) => Partitions.Tell(new HostPartitions(topic));

    public IActorRef Partitions { get; }

    /// <summary>Receives the other nodes' heartbeats.</summary>
    public IActorRef Watch { get; }

    /// <summary>The next event of a type; skips other events.</summary>
    public async Task<T> NextAsync<T>(Func<T, bool>? matches = null)
    {
        using var timeout = new CancellationTokenSource(TimeLimit);
        var others = new List<object>();
        try
        {
            while (true)
            {
                var next = await _events.ReadAsync(timeout.Token);
                if (next is T found && matches?.Invoke(found) != false)
                {
                    return found;
                }

                others.Add(next);
            }
        }
        catch (OperationCanceledException)
        {
            throw new TimeoutException($"node {Id}: no {typeof(T).Name} within {TimeLimit}, only: {string.Join("; ", others)}");
        }
    }

    /// <summary>Completes when the shards have handled all that was sent to the host before.</summary>
    public async Task AwaitIdleAsync()
    {
        await Partitions.Ask<ActorIdentity>(new Identify(0), TimeLimit);
        await Task.WhenAll(((ActorRefWithCell)Partitions).Children.Select(child => child.Ask<ActorIdentity>(new Identify(0), TimeLimit)));
    }

    /// <summary>The shard that holds a partition, with the default settings.</summary>
    public Task<IActorRef> ShardAsync(TopicPartition partition) =>
        System.ActorSelection(Partitions.Path / ShardId.Of(partition, count: 4).Name).ResolveOne(TimeLimit);

    public async Task CloseAsync()
    {
        await Partitions.Ask<PartitionsClosed>(new ClosePartitions(), TimeLimit);
        await System.Terminate();
    }

    /// <summary>Stops like a killed process.</summary>
    public async ValueTask DisposeAsync() => await System.Terminate();

    private sealed class Parent : ReceiveActor
    {
        public Parent(Props partitions, Action<object> events, TaskCompletionSource<IActorRef> created)
        {
            created.SetResult(Context.ActorOf(partitions, "partitions"));
            ReceiveAny(events);
        }
    }
}
