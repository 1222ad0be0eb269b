using System.IO.Hashing;
using System.Runtime.InteropServices;

namespace ActorBroker.Partitions.Keys.Index;

/// <summary>96 bits of a key's XXH128 hash, which stand for the key. It is stored in the log, so it must never change.</summary>
[StructLayout(LayoutKind.Sequential, Pack = 4)]
internal readonly record struct KeyHash(ulong High, uint Low)
{
    public const int Bytes = 12;

    /// <summary>A pseudo key whose "version" is the offset before which this key's records are erased. It is carried like any version, and
    /// lies next to the key in a run.</summary>
    public KeyHash ErasedEnd() => this with { Low = Low ^ 1 };

    /// <summary>Likewise, a pseudo key with this key's highest erased version.</summary>
    public KeyHash ErasedVersion() => this with { Low = Low ^ 2 };

    public static KeyHash Of(ReadOnlySpan<byte> key)
    {
        var hash = XxHash128.HashToUInt128(key);
        return new KeyHash((ulong)(hash >> 64), (uint)hash);
    }

    /// <inheritdoc cref="Log.ErasureBatch.HashOfRecord"/>
    public static KeyHash OfRecord(long offset, int place)
    {
        var hash = Log.ErasureBatch.HashOfRecord(offset, place);
        return new KeyHash((ulong)(hash >> 64), (uint)hash);
    }

    public int CompareTo(KeyHash other) => High != other.High ? High.CompareTo(other.High) : Low.CompareTo(other.Low);

    public override int GetHashCode() => (int)Low;
}

[Flags]
internal enum KeyEntryKind : byte
{
    /// <summary>A record with a value, whose version is in its header.</summary>
    Stamped = 0,
    Tombstone = 1,

    /// <summary>No record: the version comes from a <see cref="Log.VersionBatch"/>.</summary>
    Carried = 2,

    /// <summary>The record was written while the leader had no complete index, so its version is one more than its predecessor's.</summary>
    Counted = 4,

    /// <summary>Counted, and so are all its predecessors. The count is too low if some of them had been deleted.</summary>
    Early = 8,
}

/// <summary>One version of a key and its place in the log. Run files store these 32 bytes as they are.</summary>
[StructLayout(LayoutKind.Sequential, Pack = 4)]
internal readonly struct KeyEntry(KeyHash hash, long offset, long version, KeyEntryKind kind, long transaction = KeyEntry.NoTransaction)
{
    public const int Bytes = 32;
    public const long NoTransaction = -1;

    private const int VersionBits = 60;

    public readonly KeyHash Hash = hash;
    private readonly uint _transactionDistance = transaction == NoTransaction ? 0 : checked((uint)(offset - transaction + 1));
    public readonly long Offset = offset;
    private readonly ulong _versionAndKind = (ulong)version | ((ulong)kind << VersionBits);

    public long Version => (long)(_versionAndKind & ((1UL << VersionBits) - 1));

    public KeyEntryKind Kind => (KeyEntryKind)(_versionAndKind >> VersionBits);

    /// <summary>The first offset of the record's transaction, which identifies that transaction.</summary>
    public long Transaction => _transactionDistance == 0 ? NoTransaction : Offset - _transactionDistance + 1;

    /// <summary>Increases with the offset among the entries of a key. It is negative for early entries.</summary>
    public long Rank => Is(KeyEntryKind.Early) ? EarlyRank(Version) : Version;

    public static long EarlyRank(long version) => long.MinValue + version;

    public bool Is(KeyEntryKind any) => (Kind & any) != 0;
}
