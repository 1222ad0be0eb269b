using ActorBroker.Log;
using ActorBroker.Log.Files;
using ActorBroker.Messages;
using ActorBroker.Storage.Disposal;
using ActorBroker.Storage.Sharing;
using ActorBroker.Versions;
using Akka.Actor;

namespace ActorBroker.Storage;

/// <summary>The node's disk, clock and data directory layout. One per actor system.</summary>
/// <remarks>Any thread.</remarks>
internal sealed class NodeStorage(ILogFiles files, string dataFolder, TimeProvider clock) : IExtension
{
    public ILogFiles Files { get; } = files;

    public string DataFolder { get; } = dataFolder;

    public TimeProvider Clock { get; } = clock;

    public DiskSpace Space { get; } = new();

    internal DamageRegistry Damage { get; } = new();

    /// <summary>Null until the node has registered.</summary>
    internal NodeStart? Start { get; set; }

    internal bool HasRebooted => Start?.HasRebooted == true;

    internal bool HadTornJournal { get; set; }

    internal bool HasJustStarted => Start?.IsRecent(Clock) == true;

    internal RestoreDetector Restore => field ?? LazyInitializer.EnsureInitialized(ref field, () => new(this));

    internal DiskStamps Stamps => field ?? LazyInitializer.EnsureInitialized(ref field, () => new(this));

    /// <summary>A restored volume snapshot often looks like a reboot, and a journal that was cut off like an interrupted write. See
    /// <see cref="Raft.RaftCore.MayBeRestored"/>.</summary>
    internal bool MayBeRestored => (HasRebooted || HadTornJournal) && HasJustStarted;

    /// <summary>Null for storage that no node has claimed.</summary>
    internal DataIdentity? Identity { get; init; }

    internal int PeerVersionMin => Identity?.PeerVersionMin ?? 0;

    internal RecordDisposal Disposal =>
        field ?? LazyInitializer.EnsureInitialized(ref field, () => new(Files, DataFolder, Clock, Space) { SharedLog = SharedLog });

    internal SharedLog SharedLog { get; } = new(files, dataFolder);

    internal SharedFlushQueue SharedFlushes { get; } = new();

    /// <summary>Whether the directory's format keeps out the release that would ignore the shared log.</summary>
    internal bool MayShareLog => PeerVersionMin >= ClusterFeature.SharedLog.Version;

    /// <summary>Whether the directory's format keeps out the release that cannot read a replica's summary with delayed records.</summary>
    internal bool MaySummarizeDelayedRecords => PeerVersionMin >= BrokerRelease.Current.Version;

    /// <summary>What <see cref="Prepare"/> has recovered from the shared log; null if it was empty.</summary>
    internal SharedLogReplay? Replay { get; private set; }

    /// <summary>The <c>RetentionSchedulerActor</c> replaces it.</summary>
    internal SinkHolds SinkHolds { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = SinkHolds.None;

    internal DiskSpeed Speed { get; } = new();

    internal NodeRanks Ranks => field ?? LazyInitializer.EnsureInitialized(ref field, () => new(Space));

    internal NodeBucket Bucket
    {
        get => field ?? LazyInitializer.EnsureInitialized(ref field, () => new(ObjectStoreSettings.Default, Files, DataFolder, Clock));
        init => (field, value.Space) = (value, Space);
    }

    /// <summary>Folder whose children are the partitions' folders.</summary>
    public string PartitionsFolder => Path.Combine(DataFolder, "partitions");

    /// <summary>Folder of one partition: its log and its Raft hard state.</summary>
    public string FolderOf(TopicPartition partition) => Path.Combine(PartitionsFolder, PartitionFolder.NameOf(partition));

    /// <summary>The folder of the metadata log. It is outside the partitions' folder, so that no topic name can refer to it.</summary>
    public string MetadataFolder => Path.Combine(DataFolder, MetadataId);

    /// <summary>Persistence id of the metadata's replica.</summary>
    public const string MetadataId = "metadata";

    /// <summary>Precedes the topic ID in a partition's persistence ID, so that a recreated topic does not inherit the old state.</summary>
    public const char TopicMark = '/';

    private const string PartitionIdPrefix = "partition:";

    public static string PersistenceIdOf(TopicPartition partition, Guid topicId) =>
        PersistenceIdOf(PartitionFolder.NameOf(partition), topicId);

    internal static string PersistenceIdOf(string folderName, Guid topicId) => $"{PartitionIdPrefix}{folderName}{TopicMark}{topicId:N}";

    /// <summary>Parses a partition's persistence ID into its folder name and topic ID. Returns null for the metadata's ID.</summary>
    public static (string Folder, Guid Topic)? PartitionOf(string persistenceId) =>
        persistenceId.StartsWith(PartitionIdPrefix, StringComparison.Ordinal) && persistenceId.LastIndexOf(TopicMark) is var mark and > 0
            ? (persistenceId[PartitionIdPrefix.Length..mark], Guid.ParseExact(persistenceId.AsSpan(mark + 1), "N"))
            : null;

    /// <summary>Folder of the log that a persistent actor's state belongs to.</summary>
    public string LogFolderOf(string persistenceId) =>
        persistenceId.StartsWith(PartitionIdPrefix, StringComparison.Ordinal)
            ? Path.Combine(PartitionsFolder, persistenceId[PartitionIdPrefix.Length..persistenceId.LastIndexOf(TopicMark)])
            : Path.Combine(DataFolder, persistenceId);

    /// <summary>Frees space for the start on a full disk, replays the shared log, and reads the stored alarms and the disk's stamp. Call it
    /// before using any folder.</summary>
    /// <exception cref="LogIOException">A disk operation failed.</exception>
    public void Prepare()
    {
        DiskReserve.ReleaseForStartup(this);
        Replay = MayShareLog || Files.FileExists(SharedLog.FilePath) ? SharedLog.Recover(PartitionsFolder) : null;
        Disposal.SetAside.Load();
        Stamps.Load();
    }

    /// <summary>Why an erasure is not complete yet; null once the wipe with this mark has ended.</summary>
    internal string? WhyInSharedLog(long wipe) => SharedLog.HasWiped(wipe) ? null : "the node's shared log is being overwritten";

    public static NodeStorage Of(ActorSystem system) => system.GetExtension<NodeStorage>()
        ?? throw new InvalidOperationException("The actor system was not started as a broker node.");

    /// <summary>Puts the storage into a system before any of its actors needs it.</summary>
    public static void Register(ActorSystem system, NodeStorage storage) => system.RegisterExtension(new Id(storage));

    private sealed class Id(NodeStorage storage) : ExtensionIdProvider<NodeStorage>
    {
        public override NodeStorage CreateExtension(ExtendedActorSystem system) => storage;
    }
}
