using RocksDbSharp;

namespace ActorBroker.Streams.State;

#pragma warning disable RS0030 // RocksDB has files of its own

/// <summary>Stores on disk, in RocksDB: more than memory holds, and a process that starts again reads only what is missing.</summary>
/// <remarks>Measured with a million keys that are read and written again: ZoneTree is a third faster and takes twice the memory; LightningDB's native library did not load on a plain Debian. What is here can be
/// made anew from its topics: so nothing is forced to the disk, and a damaged folder is deleted.</remarks>
internal sealed class StateFolder : IDisposable
{
    public const long KeyCacheBytesDefault = 128 << 20;
    private const int BloomBitsEach = 10;
    private const long CacheBytes = 64 << 20;
    private readonly RocksDb _db;
    private readonly ColumnFamilyOptions _options = new();
    private readonly TimeProvider _clock;
    private readonly HashSet<string> _opened = [];
    private readonly long _keyCacheBytes;

    private StateFolder(string path, TimeProvider clock, long keyCacheBytes)
    {
        (_clock, _keyCacheBytes) = (clock, keyCacheBytes);
        _options.SetCompression(Compression.No);
        _options.SetBlockBasedTableFactory(new BlockBasedTableOptions().SetFilterPolicy(BloomFilterPolicy.Create(BloomBitsEach, false)).SetBlockCache(Cache.CreateLru(CacheBytes)));
        var options = new DbOptions().SetCreateIfMissing(true);
        var families = new ColumnFamilies(_options);
        if (File.Exists(Path.Combine(path, "CURRENT")))
        {
            foreach (var name in RocksDb.ListColumnFamilies(options, path))
            {
                families.Add(name, _options);
            }
        }

        _db = RocksDb.Open(options, path, families);
    }

    /// <exception cref="InvalidOperationException">Another run uses it, or it cannot be made.</exception>
    public static StateFolder Open(string path, TimeProvider clock, long keyCacheBytes = KeyCacheBytesDefault)
    {
        try
        {
            Directory.CreateDirectory(path);
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            throw new InvalidOperationException($"State folder '{path}' cannot be created: {cause.Message}", cause);
        }

        try
        {
            return new StateFolder(path, clock, keyCacheBytes);
        }
        catch (RocksDbException locked) when (locked.Message.Contains("lock", StringComparison.OrdinalIgnoreCase))
        {
            throw new InvalidOperationException($"State folder '{path}' is in use: each run of a topology needs one of its own. {locked.Message}", locked);
        }
        catch (RocksDbException)
        {
            Directory.Delete(path, recursive: true);
            Directory.CreateDirectory(path);
            return new StateFolder(path, clock, keyCacheBytes);
        }
    }

    /// <param name="name">With the id of its topic: one that was made anew has other records.</param>
    public IStateTable Table(string name)
    {
        if (!_db.TryGetColumnFamily(name, out var family))
        {
            family = _db.CreateColumnFamily(_options, name);
        }

        _opened.Add(name);
        return new DiskTable(_db, name, family, new KeyCache(() => _keyCacheBytes / _opened.Count), _clock);
    }

    public void Dispose() => _db.Dispose();
}
