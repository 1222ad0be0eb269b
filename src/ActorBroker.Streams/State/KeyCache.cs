using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace ActorBroker.Streams.State;

/// <summary>A read cache for a <see cref="DiskTable"/>, including misses. A RocksDB lookup costs more than all the other work of a simple
/// count.</summary>
/// <remarks>A full cache evicts nothing, so a cyclic access pattern still gets some hits. After many rejected keys the working set has
/// probably changed, and the cache is cleared.</remarks>
/// <param name="bytesMax">Its share of the memory, which shrinks when more tables are opened.</param>
internal sealed class KeyCache(Func<long> bytesMax)
{
    /// <summary>The overhead of an entry: two array headers and a dictionary slot.</summary>
    private const int EntryBytes = 96;

    /// <summary>The cache is cleared after this many rejections per cached key.</summary>
    private const int RefusalsMax = 8;

    private Dictionary<byte[], byte[]?> _entries = new(ByteOrder.Instance);
    private long _refusals;
    private long _bytes;

    public bool TryGet(byte[] key, out byte[]? value) => _entries.TryGetValue(key, out value);

    /// <summary>Caches a key that was just read from disk, if there is room.</summary>
    public void Offer(byte[] key, byte[]? value)
    {
        var bytes = EntryBytes + key.Length + (value?.Length ?? 0);
        if (_bytes + bytes <= bytesMax())
        {
            _entries.Add(key, value);
            _bytes += bytes;
        }
        else if (++_refusals > (long)_entries.Count * RefusalsMax)
        {
            Clear();
        }
    }

    /// <param name="value">Null if the key was deleted.</param>
    public void Written(byte[] key, byte[]? value)
    {
        ref var kept = ref CollectionsMarshal.GetValueRefOrNullRef(_entries, key);
        if (Unsafe.IsNullRef(ref kept))
        {
            return;
        }

        _bytes += (value?.Length ?? 0) - (kept?.Length ?? 0);
        kept = value;
        if (value is null || _bytes > bytesMax())
        {
            _entries.Remove(key);
            _bytes -= EntryBytes + key.Length + (value?.Length ?? 0);
        }
    }

    public void Clear() => (_entries, _bytes, _refusals) = (new(ByteOrder.Instance), 0, 0);
}
