using ActorBroker.Log.Files;
using ActorBroker.Objects;
using ActorBroker.Observability;

namespace ActorBroker.Storage;

/// <summary>The node's object store, with its cache and the state of its uploads. Safe from any thread.</summary>
internal sealed class NodeBucket : IDisposable
{
    public const string NotShared = "a cluster needs an object store that all nodes share: set broker.object-store.url on every node";

    private static readonly TimeSpan LeaseMax = TimeSpan.FromSeconds(5);
    private readonly TimeProvider _clock;
    private readonly ClaimMarker _marker;

    /// <param name="store">Replaces the configured store, in tests and the simulation.</param>
    public NodeBucket(ObjectStoreSettings settings, ILogFiles files, string dataFolder, TimeProvider clock, IObjectStore? store = null)
    {
        (Settings, _clock, _marker) = (settings, clock, new(files, dataFolder));
        IsShared = store is not null || settings.IsConfigured;
        Options = settings.IsConfigured ? settings.Options : new(Path.Combine(dataFolder, "objects"));
        Store = Unfenced = store ?? (settings.IsConfigured ? settings.Open() : new FolderObjectStore(Options.Url));
        Cache = new ObjectCache(Store, files, Path.Combine(dataFolder, "object-cache"), settings.Cache)
        {
            DiskThreads = store is MemoryObjectStore || files is not DiskFiles ? null : new(),
            HasDiskSpace = () => Space?.Shortage is null,
        };
        Uploads = new UploadLag(clock);
    }

    public ObjectStoreSettings Settings { get; }

    public ObjectStoreOptions Options { get; }

    /// <summary>False for the default folder, which other nodes cannot read.</summary>
    public bool IsShared { get; }

    /// <summary>Refuses changes unless this cluster owns the store's key prefix.</summary>
    public IObjectStore Store { get; private set; }

    /// <summary>The store without that check, used only to take over ownership of the prefix.</summary>
    public IObjectStore Unfenced { get; }

    /// <summary>Null before <see cref="Fence"/>.</summary>
    public PrefixOwnership? Ownership { get; private set; }

    /// <summary>The free space of the disk that the cache is on.</summary>
    public DiskSpace? Space { get; set; }

    public ObjectCache Cache { get; }

    public UploadLag Uploads { get; }

    /// <summary>Why the node cannot keep its snapshots in the store current; null if it can.</summary>
    public string? Problem { get; set; }

    /// <summary>On the metadata leader: the topics that have objects, and that were neither created nor deleted as far as it
    /// knows.</summary>
    public IReadOnlyList<Guid> UnknownTopics { get; set; } = [];

    public ObjectStoreReadings Readings()
    {
        var lags = Uploads.Partitions.ToList();
        return new(
            lags.Sum(lag => lag.PendingBytes),
            lags.Select(lag => lag.Overdue).DefaultIfEmpty().Max(),
            Cache.Bytes,
            Problem ?? lags.Find(lag => lag.Error is not null)?.Error,
            lags.Sum(lag => lag.LostObjects.Count));
    }

    /// <summary>Makes <c>Store</c> refuse changes unless this cluster owns the store's key prefix. Call it once, before the node's actors
    /// start.</summary>
    public PrefixOwnership Fence(Func<StoreUser> user)
    {
        Ownership = new PrefixOwnership(
            Unfenced, user, _clock, Settings.SnapshotInterval < LeaseMax ? Settings.SnapshotInterval : LeaseMax, _marker);
        Store = new FencedObjectStore(Unfenced, Ownership);
        return Ownership;
    }

    public void Dispose()
    {
        Cache.Dispose();
        Store.Dispose();
    }
}
