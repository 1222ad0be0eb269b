using System.IO.Hashing;

namespace ActorBroker.Log;

/// <summary>The last offset of each key in a part of a log. Only a 128-bit hash of each key is stored, to bound memory. A crafted collision
/// gains nothing: its producer could overwrite the other key directly.</summary>
/// <remarks>Owner: one <see cref="LogCleaning"/>. 24 bytes for each slot, three quarters of which are used at most.</remarks>
/// <param name="keysMax">The capacity in keys.</param>
internal sealed class KeyMap(int keysMax)
{
    /// <summary>By index; an offset of 0 is stored as 1, and 0 says that a slot is free.</summary>
    private readonly (UInt128 Hash, long OffsetPlusOne)[] _slots = new (UInt128, long)[checked((int)((keysMax * 4L / 3) + 1))];

    public int Count { get; private set; }

    /// <summary>Adds a record. Call in offset order.</summary>
    /// <returns>False if the key is new and the map is full.</returns>
    public bool TryAdd(ReadOnlySpan<byte> key, Offset offset)
    {
        ref var slot = ref Find(key, out var hash);
        if (slot.OffsetPlusOne == 0)
        {
            if (Count == keysMax) return false;
            Count++;
            slot.Hash = hash;
        }

        slot.OffsetPlusOne = offset.Value + 1;
        return true;
    }

    /// <summary>Whether a later record has the same key.</summary>
    public bool HasLater(ReadOnlySpan<byte> key, Offset offset) => Count > 0 && Find(key, out _).OffsetPlusOne > offset.Value + 1;

    /// <summary>The slot of a key, or the free one where it belongs.</summary>
    private ref (UInt128 Hash, long OffsetPlusOne) Find(ReadOnlySpan<byte> key, out UInt128 hash)
    {
        hash = XxHash128.HashToUInt128(key);
        var at = (int)((ulong)hash % (ulong)_slots.Length);
        while (_slots[at].OffsetPlusOne != 0 && _slots[at].Hash != hash)
        {
            at = at + 1 == _slots.Length ? 0 : at + 1;
        }

        return ref _slots[at];
    }
}
