using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Replication;
using ActorBroker.Sessions.Transport;
using ActorBroker.Simulation.Network;
using ActorBroker.Simulation.World;
using ActorBroker.Storage;
using ActorBroker.Testing;
using Akka.Actor;

namespace ActorBroker.Simulation.Workload;

/// <summary>A broker, and a disk that outlives its processes.</summary>
/// <param name="settings">HOCON; wins over the defaults.</param>
internal sealed class Node(VirtualWorld world, VirtualNetwork network, Gossip gossip, NodeId id, string settings, InjectedBug bug)
{
    public const int Port = 9092;
    public const string PartitionsFolder = $"{DataFolder}/partitions";
    private const string DataFolder = "/data";
    private static readonly TimeSpan StartAgain = TimeSpan.FromSeconds(1);
    private IActorRef _broker = ActorRefs.Nobody;
    private int _startCount;
    private int _folders;
    private int _ids;

    private DiskBugInjector? _diskBugs;

    public NodeId Id { get; } = id;

    /// <summary>Tells apart the machines that have one node ID.</summary>
    public byte Generation { get; init; }

    public Guid FolderId => new(Id.Value, (short)_folders, Generation, new byte[8]);

    public string Rack { get; init; } = $"rack-{id}";

    public Host Host { get; } = network.Add($"node-{id}");

    /// <summary>With one, every topic is tiered.</summary>
    public VirtualBucket? Bucket { get; init; }

    public MemoryDisk Disk { get; } = new();

    /// <summary>The metadata of its latest process.</summary>
    public PublishedImage Metadata { get; private set; } = new();

    /// <summary>The roles of the replicas in its latest process.</summary>
    public Partitions.PartitionDirectory Directory { get; private set; } = new();

    /// <summary>Null while it is down.</summary>
    public Machine? Machine { get; private set; }

    /// <summary>Why the cluster rejected this node, if it did.</summary>
    public string? Refusal { get; private set; }

    /// <summary>Whether it stays down until its replacement machine arrives.</summary>
    public bool IsAwaited { get; set; }

    /// <summary>How far its wall clock is ahead. Survives restarts.</summary>
    public TimeSpan ClockStep
    {
        get;
        set
        {
            field = value;
            Machine?.ClockStep = value;
        }
    }

    /// <summary>Does nothing while it is up.</summary>
    public void Start()
    {
        if (Machine is not null || IsAwaited)
        {
            return;
        }

        var hocon = Bucket is null ? settings : $"{settings}\n{VirtualBucket.Settings}";
        var config = NodeConfig.Build(new BrokerNodeOptions { Config = hocon, NodeId = Id.Value });
        var read = BrokerSettings.Read(config);
        var machine = Machine.Start(
            world, $"{Host}.{++_startCount}", NodeConfig.SystemName, config, typeof(RemoteProvider).AssemblyQualifiedName!,
            _ => [new RemoteSetup(world, network, Host)]);
        (Machine, machine.ClockStep) = (machine, ClockStep);
        network.Up(Host, machine);
        Disk.Clock = machine.Clock;
        _diskBugs ??= new DiskBugInjector(Disk, DataFolder, bug);
        _diskBugs.Begin();
        var storage = new NodeStorage(Disk, DataFolder, ClusterClock.Open(machine.Clock, read.Clock, Disk, DataFolder))
        {
            Bucket = new NodeBucket(read.ObjectStore, Disk, DataFolder, machine.Clock, Bucket?.For(machine)),
        };
        try
        {
            Disk.CreateFolder(DataFolder);
            Disk.FlushFolder("/");
            storage.TakeOver();
        }
        catch (LogIOException)
        {
            _ = EndAsync(machine);
            return;
        }

        NodeStorage.Register(machine.System, storage);
        IReadOnlyList<IClientListener> listeners = [Host.Listener!];
        var image = new NodeImage(Id, Host.Name, Port, Rack, RemoteProvider.AddressOf(Host.Name).ToString(), FolderId: FolderId);
        (Metadata, Directory) = (new(), new());
        var views = new NodeViews(Metadata, Directory, null);
        var secret = new byte[PeerKey.Bytes];
        world.Random.NextBytes(secret);
        var identity = new PeerIdentity(Id.Value, new PeerKey(secret), [new PeerEndpoint(Host.Name, Port)], new HostNetwork(network, Host));
        var surroundings = new NodeEnvironment(gossip.MembersOf(this), identity, new Random(world.Random.Next()), NewId);
        _broker = machine.System.ActorOf(
            Props.Create(() => new BrokerActor(read, storage, listeners, image, views, surroundings)), "broker");
        _ = WatchAsync(machine);
    }

    /// <summary>Completes when the current process first serves clients.</summary>
    public Task<BrokerReady> ReadyAsync() => _broker.Ask<BrokerReady>(new AwaitReady(), Timeout.InfiniteTimeSpan);

    /// <summary>The folders of its replicas.</summary>
    public IReadOnlyList<string> Folders => Disk.ListFolders(PartitionsFolder);

    /// <summary>All batches that it has of a partition, as they are on its disk.</summary>
    public byte[] LogOf(TopicPartition partition)
    {
        var folder = Path.Combine(PartitionsFolder, PartitionFolder.NameOf(partition));
        return [.. Disk.ListFiles(folder).Where(file => file.EndsWith(".log", StringComparison.Ordinal))
            .SelectMany(file => Disk.ReadAll(Path.Combine(folder, file))!)];
    }

    /// <summary>Simulates <c>kill -9</c>: written data survives.</summary>
    public void Kill()
    {
        if (Machine is not null)
        {
            Down(CrashKind.LoseNothing);
            network.Killed(Host);
        }
    }

    /// <summary>Replaces the machine with one that has the same name and an empty disk.</summary>
    public void Replace()
    {
        Kill();
        IsAwaited = true;
        _folders++;
        Disk.DeleteFolder(DataFolder);
        Disk.FlushFolder("/");
    }

    /// <param name="kind">What happens to unflushed data.</param>
    public void CutPower(CrashKind kind)
    {
        Down(kind);
        network.PowerCut(Host);
    }

    /// <summary>Shuts down gracefully.</summary>
    public async Task StopAsync()
    {
        if (Machine is not { } stopping)
        {
            return;
        }

        await Task.WhenAny(_broker.Ask<BrokerStopped>(new StopBroker(), Timeout.InfiniteTimeSpan), stopping.Ended);
        if (stopping == Machine)
        {
            gossip.Leave(this);
            Kill();
        }
    }

    private void Down(CrashKind kind)
    {
        world.Note(Host.Name, $"ends: {kind}");
        Machine?.Stop();
        Machine = null;
        Disk.Crash(kind, world.Random);
        _diskBugs!.Forget();
    }

    /// <summary>A node stops itself if it cannot start or was removed from the cluster.</summary>
    private async Task WatchAsync(Machine machine)
    {
        try
        {
            await ReadyAsync();
        }
        catch (NodeStartException refused)
        {
            Refusal ??= refused.Message.Contains("may not be part of the cluster", StringComparison.Ordinal) ? refused.Message : null;
            await EndAsync(machine);
        }

        await machine.System.WhenTerminated;
        await EndAsync(machine);
    }

    /// <summary>Ends the process and restarts it, as a service manager would.</summary>
    private async Task EndAsync(Machine machine)
    {
        if (Machine == machine)
        {
            Kill();
            await world.Pause(StartAgain);
            Start();
        }
    }

    /// <summary>An ID that is unique across all processes of all nodes.</summary>
    private Guid NewId() => new(++_ids, (short)Id.Value, Generation, new byte[8]);
}
