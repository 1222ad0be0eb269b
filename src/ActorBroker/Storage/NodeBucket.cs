using ActorBroker.Log.Files;
using ActorBroker.Objects;

namespace ActorBroker.Storage;

/// <summary>The node's object store, with its cache and the state of its uploads. Safe from any thread.</summary>
internal sealed class NodeBucket : IDisposable
{
    public const string NotShared = "a cluster needs an object store that all nodes share: set broker.object-store.url on every node";

    /// <param name="store">Replaces the configured store, in tests and the simulation.</param>
    public NodeBucket(ObjectStoreSettings settings, ILogFiles files, string dataFolder, TimeProvider clock, IObjectStore? store = null)
    {
        Settings = settings;
        IsShared = store is not null || settings.Options.Url.Length > 0;
        Options = settings.Options.Url.Length > 0 ? settings.Options : new(Path.Combine(dataFolder, "objects"));
        Store = store ?? (Options.Folder is { } folder ? new FolderObjectStore(folder) { MustExist = IsShared } : ObjectStores.Open(Options));
        Cache = new ObjectCache(Store, files, Path.Combine(dataFolder, "object-cache"), settings.Cache);
        Uploads = new UploadLag(clock);
    }

    public ObjectStoreSettings Settings { get; }

    public ObjectStoreOptions Options { get; }

    /// <summary>False for the default folder, which other nodes cannot read.</summary>
    public bool IsShared { get; }

    public IObjectStore Store { get; }

    public ObjectCache Cache { get; }

    public UploadLag Uploads { get; }

    public void Dispose()
    {
        Cache.Dispose();
        Store.Dispose();
    }
}
