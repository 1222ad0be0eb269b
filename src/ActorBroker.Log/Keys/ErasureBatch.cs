using System.Buffers.Binary;
using System.IO.Hashing;

namespace ActorBroker.Log;

/// <summary>A view of a <see cref="VersionBatch"/> that erases keys or single records. See docs/development/erasure.md.</summary>
internal readonly ref struct ErasureBatch
{
    private const int HeaderBytes = 18, HashBytes = 12, PairBytes = HashBytes + sizeof(long), KeyBytes = 3 * PairBytes;
    private const long RecordSeed = 0x7265_636F_7264;

    private readonly ReadOnlySpan<byte> _keys;

    private ErasureBatch(ReadOnlySpan<byte> keys) => _keys = keys;

    public int Count => _keys.Length / KeyBytes;

    /// <summary>A key, and the offset before which its records are erased.</summary>
    public (UInt128 Hash, long End) this[int index]
    {
        get
        {
            var key = _keys[(index * KeyBytes)..];
            return (new UInt128(BinaryPrimitives.ReadUInt64BigEndian(key), BinaryPrimitives.ReadUInt32BigEndian(key[sizeof(ulong)..])),
                BinaryPrimitives.ReadInt64BigEndian(key[(PairBytes + HashBytes)..]));
        }
    }

    /// <summary>Whether an entry erases one record, which then has the offset before the entry's end.</summary>
    public bool IsRecord(int index)
    {
        var place = BinaryPrimitives.ReadInt64BigEndian(_keys[((index * KeyBytes) + (2 * PairBytes) + HashBytes)..]);
        return place is >= 0 and <= int.MaxValue && this[index].Hash == HashOfRecord(this[index].End - 1, (int)place);
    }

    /// <summary>The 96 bits of a key's hash that the log stores.</summary>
    public static UInt128 HashOf(ReadOnlySpan<byte> key) => XxHash128.HashToUInt128(key) & new UInt128(ulong.MaxValue, uint.MaxValue);

    /// <summary>Stands for one record, whatever its key. The seed keeps it apart from a key that has the offset's bytes.</summary>
    /// <param name="offset">For a delayed record, that of the control batch that stores it.</param>
    /// <param name="place">A delayed record's first byte in that batch; 0 for any other record.</param>
    public static UInt128 HashOfRecord(long offset, int place = 0)
    {
        Span<byte> bytes = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(bytes, offset);
        return XxHash128.HashToUInt128(bytes, RecordSeed + place) & new UInt128(ulong.MaxValue, uint.MaxValue);
    }

    /// <param name="batch">Whole.</param>
    public static bool TryRead(BatchView batch, out ErasureBatch erasure)
    {
        var isErasure = VersionBatch.TryRead(batch, out var value) && value is [0, 0, ..] && value.Length >= HeaderBytes
            && BinaryPrimitives.ReadInt64BigEndian(value[sizeof(short)..]) == -1;
        erasure = isErasure ? new ErasureBatch(value[HeaderBytes..]) : default;
        return isErasure;
    }
}
