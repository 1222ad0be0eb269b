using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace ActorBroker.Streams.State;

/// <summary>What a <see cref="DiskTable"/> has of the keys that were asked for, also that it has nothing: RocksDB takes longer to find one than a count takes for all the rest.</summary>
/// <remarks>A full one keeps what it has, which serves a part of the keys where they come in turns. When it has turned away many, others are in use by now, and it begins anew.</remarks>
/// <param name="bytesMax">Its share of the memory, which shrinks when more tables are opened.</param>
internal sealed class KeyCache(Func<long> bytesMax)
{
    /// <summary>The heads of two arrays, and a place in the dictionary.</summary>
    private const int EntryBytes = 96;

    /// <summary>For each key that it has.</summary>
    private const int RefusalsMax = 8;

    private Dictionary<byte[], byte[]?> _entries = new(ByteOrder.Instance);
    private long _refusals;
    private long _bytes;

    public bool TryGet(byte[] key, out byte[]? value) => _entries.TryGetValue(key, out value);

    /// <summary>A key that it does not have was read from the disk.</summary>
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

    /// <param name="value">Null: the key is deleted.</param>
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
