using ActorBroker.Cluster;
using ActorBroker.Controller;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Replication;
using ActorBroker.Sessions.Transport;
using ActorBroker.Simulation.Network;
using ActorBroker.Simulation.World;
using ActorBroker.Storage;
using ActorBroker.Storage.Disposal;
using ActorBroker.Testing;
using ActorBroker.Topics;
using ActorBroker.Versions;
using Akka.Actor;

namespace ActorBroker.Simulation.Workload;

/// <summary>A broker, and a disk that outlives its processes.</summary>
/// <param name="settings">HOCON; wins over the defaults.</param>
internal sealed class Node(VirtualWorld world, VirtualNetwork network, Gossip gossip, NodeId id, string settings, InjectedBug bug)
{
    public const int Port = 9092;
    public const string PartitionsFolder = $"{DataFolder}/partitions";
    public const string MetadataFolder = $"{DataFolder}/metadata";
    public const string DataFolder = "/data";
    /// <summary>Holds <c>node.properties</c>, apart from the files that steps change. Tests of real nodes change that file.</summary>
    private const string IdentityFolder = "/identity";
    private const string EarlierDefaults = "broker.log.flush-policy = os";

    private static readonly TimeSpan StartAgain = TimeSpan.FromSeconds(1);
    private IActorRef _broker = ActorRefs.Nobody;
    private int _startCount;
    private int _ids;
    private bool _hadPowerCut;
    private ClusterImage? _earlierImage;

    private DiskBugInjector? _diskBugs;

    public NodeId Id { get; } = id;

    /// <summary>Tells apart the machines that have one node ID.</summary>
    public byte Generation { get; init; }

    /// <summary>Tells the data directories of this node apart.</summary>
    public int DirectoryNumber { get; set; }

    public Guid FolderId => new(Id.Value, (short)DirectoryNumber, Generation, new byte[8]);

    public string Rack { get; init; } = $"rack-{id}";

    public Host Host { get; } = network.Add($"node-{id}");

    /// <summary>The cluster's object store.</summary>
    public VirtualBucket? Bucket { get; init; }

    /// <summary>Whether every topic is tiered if there is a <see cref="Bucket"/>.</summary>
    public bool TiersAllTopics { get; init; } = true;

    /// <summary>Settings of this node alone, by path. They apply from its next start.</summary>
    public Dictionary<string, string> Overrides { get; } = [];

    /// <summary>The installed release. An earlier one is this program with that release's versions and flush policy.</summary>
    public BrokerRelease Release { get; set; } = BrokerRelease.Current;

    /// <summary>The format of its data directory; 0 if it has none.</summary>
    public int Format => NodeProperties.Read(Disk, IdentityFolder)?.Format ?? 0;

    /// <summary>The settings of its latest process.</summary>
    public BrokerSettings Settings { get; private set; } = null!;

    /// <summary>Whether all its processes have flushed records before they acknowledged them, unless a topic says otherwise.</summary>
    public bool HasAlwaysFlushed { get; private set; } = true;

    /// <summary>Whether its disk was replaced, and it has not been part of a cluster since.</summary>
    public bool IsEmptyReplacement { get; private set; }

    /// <summary>Every other pair of seeds has Windows' rules for open files. Odd and even seeds already differ in their faults.
    /// </summary>
    public MemoryDisk Disk { get; } = new() { HasWindowsRules = world.Seed % 4 >= 2, CachesAcrossKills = true };

    /// <summary>The metadata of its latest process.</summary>
    public PublishedImage Metadata { get; private set; } = new();

    /// <summary>The last metadata that its processes have published. A new process has none until it has caught up.</summary>
    public ClusterImage LastImage => Metadata.Current is { Version: > 0 } image ? image : _earlierImage ?? Metadata.Current;

    /// <summary>The roles of the replicas in its latest process.</summary>
    public Partitions.PartitionDirectory Directory { get; private set; } = new();

    /// <summary>Null while it is down.</summary>
    public Machine? Machine { get; private set; }

    /// <summary>Why the cluster rejected this node, if it did.</summary>
    public string? Refusal { get; set; }

    /// <summary>While this is set, <c>Start</c> does nothing, for example until a replacement machine arrives.</summary>
    public bool IsKeptDown { get; set; }

    /// <summary>Whether a power cut may have torn its metadata log, and it has not caught up since.</summary>
    public bool MayLackMetadata => _hadPowerCut && (Machine is null || Metadata.Current.Version == 0);

    /// <summary>One in this many disk operations of its processes fails; 0 for none.</summary>
    public int IoErrorsOneIn
    {
        get;
        set
        {
            field = value;
            Disk.DropsPagesOfFailedFlush = true;
            Disk.Fails = value == 0 ? null : (operation, _) => Machine is not null && world.Random.Next(value) == 0 && MayFail(operation);
        }
    }

    /// <summary>Whether I/O errors spare flushes at the moment.</summary>
    public Func<bool> SparesFlushes { get; set; } = () => false;

    /// <summary>When a flush last failed; null if none has.</summary>
    public TimeSpan? FlushFailedAt { get; private set; }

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
        if (Machine is not null || IsKeptDown)
        {
            return;
        }

        var defaults = Release == BrokerRelease.Current ? SharedLogBytes.SettingOf(world.Seed) : EarlierDefaults;
        var hocon = string.Join('\n', defaults, settings, Bucket is null || !TiersAllTopics ? "" : VirtualBucket.Settings);
        string[] overrides = [.. Overrides.Select(each => $"{each.Key}={each.Value}")];
        var config = NodeConfig.Build(new BrokerNodeOptions { Config = hocon, Set = overrides, NodeId = Id.Value });
        var read = Settings = BrokerSettings.Read(config);
        HasAlwaysFlushed &= read.TopicDefaults.FlushPolicy == FlushPolicy.BeforeAck;
        var machine = Machine.Start(
            world, $"{Host}.{++_startCount}", NodeConfig.SystemName, config, typeof(RemoteProvider).AssemblyQualifiedName!,
            _ => [new RemoteSetup(world, network, Host)]);
        (Machine, machine.ClockStep) = (machine, ClockStep);
        network.ProcessStarted(Host, machine);
        Disk.Clock = machine.Clock;
        _diskBugs ??= new DiskBugInjector(Disk, DataFolder, bug).Begin();
        NodeStorage storage;
        try
        {
            Disk.CreateFolder(IdentityFolder);
            storage = new NodeStorage(Disk, DataFolder, ClusterClock.Open(machine.Clock, read.Clock, Disk, DataFolder))
            {
                Bucket = new NodeBucket(read.ObjectStore, Disk, DataFolder, machine.Clock, Bucket?.For(machine)),
                Identity = new DataIdentity(Disk, IdentityFolder, Id, FolderId, Release),
            };
            Disk.CreateFolder(DataFolder);
            Disk.FlushFolder("/");
            Prepare(storage, machine);
            Migration.DataMigration.Run(storage);
            storage.Bucket.Cache.Clear();
        }
        catch (Exception failure) when (failure is LogIOException or NodeStartException)
        {
            world.AddTrace("fault", $"{Host} cannot start", failure.Message);
            _ = EndAsync(machine);
            return;
        }

        NodeStorage.Register(machine.System, storage);
        storage.Damage.Changed += OnDamage;
        IReadOnlyList<IClientListener> listeners = [Host.Listener!];
        var image = new NodeImage(Id, Host.Name, Port, Rack, RemoteProvider.AddressOf(Host.Name).ToString(), FolderId: FolderId);
        (_earlierImage, Metadata, Directory) = (LastImage, new(), new());
        var views = new NodeViews(Metadata, Directory, null);
        var secret = new byte[PeerKey.Bytes];
        world.Random.NextBytes(secret);
        var identity = new PeerIdentity(Id.Value, new PeerKey(secret), [new PeerEndpoint(Host.Name, Port)], new HostNetwork(network, Host));
        var nodeEnvironment = new NodeEnvironment(gossip.MembersOf(this), identity, new Random(world.Random.Next()), NewId)
        {
            Release = Release,
        };
        _broker = machine.System.ActorOf(
            Props.Create(() => new BrokerActor(read, storage, listeners, image, views, nodeEnvironment)), "broker");
        _ = WatchAsync(machine);
    }

    private void Prepare(NodeStorage storage, Machine machine)
    {
        var hasWrapped = SharedLogBytes.HasWrapped(Disk.Peek(SharedLogBytes.FilePath));
        storage.Prepare();
        if (storage.Replay is not { Bytes: > 0 }) return;
        world.Coverage.Reach(machine.IsUp ? RareState.Replay : RareState.CutInReplay);
        if (hasWrapped) world.Coverage.Reach(RareState.ReplayAfterWrap);
    }

    private bool MayFail(DiskOperation operation)
    {
        var isSpared = operation == DiskOperation.Flush && SparesFlushes();
        FlushFailedAt = operation == DiskOperation.Flush && !isSpared ? world.Now : FlushFailedAt;
        return !isSpared;
    }

    /// <summary>Completes when the current process first serves clients.</summary>
    public Task<BrokerReady> ReadyAsync() => _broker.Ask<BrokerReady>(new AwaitReady(), Timeout.InfiniteTimeSpan);

    /// <summary>Verifies the metadata log, its snapshot and the hard states. Never completes if the controller is down.</summary>
    public async Task<MetadataScrubbed> ScrubMetadataAsync() =>
        await (await ReadyAsync()).Metadata.Controller.Ask<MetadataScrubbed>(new ScrubMetadata(), Timeout.InfiniteTimeSpan);

    /// <summary>What it has set aside for an operator.</summary>
    public IEnumerable<SetAside> Alarms => Machine?.System.GetExtension<NodeStorage>()?.Disposal.SetAside.Alarms ?? [];

    /// <summary>The ranges that its processes have given up.</summary>
    public List<DamageEvent> AcceptedLosses { get; } = [];

    /// <returns>How many there were.</returns>
    public int PurgeAlarms()
    {
        var alarms = Alarms.ToList();
        alarms.ForEach(alarm => NodeStorage.Of(Machine!.System).Disposal.Purge(alarm));
        return alarms.Count;
    }

    /// <summary>The folders of its replicas.</summary>
    public IReadOnlyList<string> Folders => Disk.ListFolders(PartitionsFolder);

    /// <summary>All batches that it has of a partition, as they are on its disk.</summary>
    public byte[] LogOf(TopicPartition partition)
    {
        var folder = Path.Combine(PartitionsFolder, PartitionFolder.NameOf(LastImage.StoredNameOf(partition)));
        var paths = Disk.ListFiles(folder).Select(file => MemoryDisk.Native(Path.Combine(folder, file)));
        var files = SharedLogBytes.Replay(Disk, new(paths.ToDictionary(path => path, path => Disk.Peek(path)), StringComparer.Ordinal));
        return [.. files.Where(file => file.Key.EndsWith(".log", StringComparison.Ordinal)).SelectMany(file => file.Value)];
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
        (IsKeptDown, IsEmptyReplacement, Refusal) = (true, true, null);
        DirectoryNumber++;
        Disk.DeleteFolder(IdentityFolder);
        Disk.DeleteFolder(DataFolder);
        Disk.FlushFolder("/");
    }

    /// <param name="kind">What happens to unflushed data.</param>
    public void CutPower(CrashKind kind)
    {
        _hadPowerCut = true;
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

    private void OnDamage(DamageEvent change)
    {
        if (change.Kind == DamageEventKind.LossAccepted) AcceptedLosses.Add(change);
        if (change.Kind == DamageEventKind.Repaired && change.Range.From < change.Range.End)
        {
            world.Coverage.Reach(RareState.RangeRepair);
        }
    }

    private void Down(CrashKind kind)
    {
        world.AddTrace(Host.Name, $"ends: {kind}");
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
            await await Task.WhenAny(ReadyAsync(), machine.System.WhenTerminated);
            IsEmptyReplacement = false;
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
