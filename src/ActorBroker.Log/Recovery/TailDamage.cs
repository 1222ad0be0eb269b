using System.Buffers.Binary;
using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>Distinguishes a torn tail, which is truncated, from corruption inside a log, which is left untouched.</summary>
/// <remarks>A power loss takes any of the sectors that were not flushed. The log only ever appends, and truncation is flushed at once,
/// so a lost sector of a log file reads as zeros, or the file is shorter. Hence, for the first bytes that are not a batch:
/// before the recovery point it is damage; if nothing valid follows, it is the torn tail; if a valid batch follows,
/// it is a torn tail only when a sector in between is empty. Anything else was written, and has changed since.</remarks>
internal static class TailDamage
{
    /// <summary>The unit in which disks lose data; larger ones are multiples of it.</summary>
    private const int SectorBytes = 512;

    /// <summary>Limits the bytes checksummed per byte of damaged tail, so that a tail full of false headers stays cheap.</summary>
    private const int CheckedBytesPerByte = 4;

    /// <summary>Why the tail from <paramref name="position"/> on must not be truncated; null if it is torn.</summary>
    /// <param name="expected">Offset that the batch at <paramref name="position"/> must have.</param>
    public static string? WhyNotTorn(ILogFile file, int size, int position, Offset expected, bool isBelowRecoveryPoint, bool isLast)
    {
        if (isBelowRecoveryPoint) return $"offset {expected} was flushed before";
        var later = FindLaterBatch(file, size, position, expected);
        if (later < 0 && isLast) return null;
        if (HasEmptySector(file, position, later < 0 ? size : later, size, expected)) return null;
        if (later >= 0) return $"a whole batch follows at byte {later}";

        // A rolled segment that lost its tail ends inside a batch. If its last bytes are a batch whose length alone is wrong,
        // nothing was lost.
        return EndsInsideBatch(file, size, position) ? null : "segments follow this one";
    }

    /// <summary>Whether a power failure can explain damage between two positions.</summary>
    public static bool HasLostSector(ILogFile file, int size, int from, int to, Offset expected) =>
        HasEmptySector(file, from, Math.Min(size, to), size, expected);

    /// <summary>Whether the file just ends inside this batch, as after a write that was interrupted.</summary>
    public static bool IsCutOff(ILogFile file, int size, int position, Offset expected) => size - position < BatchView.HeaderBytes
        || (Extent(file, position, expected).End > size && FindLaterBatch(file, size, position, expected) < 0);

    public static bool HasLaterBatch(ILogFile file, int size, int position, Offset expected) =>
        FindLaterBatch(file, size, position, expected) >= 0;

    /// <summary>The position of the first valid batch after a damaged one, or −1.</summary>
    /// <remarks>A record value may look like a batch, so a candidate needs a higher offset and a valid CRC, and must be followed by another
    /// batch or the end of the file. A value may even hold a copied log, so inside a damaged batch with an intact header only the next
    /// expected offset is accepted.</remarks>
    private static int FindLaterBatch(ILogFile file, int size, int position, Offset expected)
    {
        const int ChunkBytes = BatchWalk.SequentialChunkBytes;
        const int Overlap = BatchView.HeaderBytes - 1;
        var checkedBytesMax = (long)CheckedBytesPerByte * (size - position);
        var (inside, next) = Extent(file, position, expected);
        var buffer = BufferPool<byte>.Shared.Rent(ChunkBytes);
        try
        {
            for (var at = position + 1; at <= size - BatchView.HeaderBytes; at += ChunkBytes - Overlap)
            {
                var chunk = buffer.AsSpan(0, file.Read(buffer.AsSpan(0, Math.Min(ChunkBytes, size - at)), at));
                for (var i = 0; i + BatchView.HeaderBytes <= chunk.Length; i++)
                {
                    if (chunk[i + BatchHeaderLayout.MagicAt] != BatchHeaderLayout.Magic) continue;
                    if (BatchView.ReadHeader(chunk[i..], size - at - i, out var header) != BatchError.None) continue;
                    if (header.BaseOffset <= expected || (at + i < inside && header.BaseOffset != next)) continue;
                    if ((checkedBytesMax -= header.SizeInBytes) < 0) return -1;
                    if (IsBatch(file, size, at + i, header.BaseOffset)) return at + i;
                }
            }

            return -1;
        }
        finally
        {
            BufferPool<byte>.Shared.Return(buffer);
        }
    }

    /// <summary>The end position and next offset of the damaged batch, according to its header.</summary>
    private static (long End, Offset Next) Extent(ILogFile file, int position, Offset expected)
    {
        Span<byte> bytes = stackalloc byte[BatchView.HeaderBytes];
        bytes = bytes[..file.Read(bytes, position)];
        return BatchView.ReadHeader(bytes, int.MaxValue, out var header) == BatchError.None && header.BaseOffset == expected
            ? ((long)position + header.SizeInBytes, header.NextOffset)
            : (position, Offset.None);
    }

    private static bool IsBatch(ILogFile file, int size, int position, Offset baseOffset)
    {
        using var walk = new BatchWalk(file, position, size, baseOffset, BatchWalk.NearbyChunkBytes);
        if (!walk.MoveNext() || !walk.ReadFullBatch()) return false;
        return !walk.MoveNext() ? walk.Position == size || IsEmpty(file, walk.Position, Math.Min(size, walk.Position + SectorBytes)) : true;
    }

    /// <summary>Whether a sector that overlaps [from, to) is empty as far as it belongs to what was appended from <paramref name="from"/>
    /// on.</summary>
    private static bool HasEmptySector(ILogFile file, int from, int to, int size, Offset expected)
    {
        var at = from;
        while (at < to)
        {
            var sectorEnd = Math.Min(at - (at % SectorBytes) + SectorBytes, size);
            if (IsEmpty(file, at, sectorEnd) && (at > from || MustNotBeEmpty(sectorEnd - at, expected))) return true;
            at = sectorEnd;
        }

        return false;
    }

    /// <summary>Whether the first <paramref name="count"/> bytes of a valid batch cannot all be zero, because they include the length field
    /// or a nonzero byte of the base offset.</summary>
    private static bool MustNotBeEmpty(int count, Offset expected)
    {
        if (count >= BatchHeaderLayout.BytesBeforeLengthCounts) return true;
        Span<byte> offset = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(offset, expected.Value);
        return offset[..Math.Min(count, sizeof(long))].ContainsAnyExcept((byte)0);
    }

    private static bool IsEmpty(ILogFile file, int from, int to)
    {
        Check.AtMost(to - from, SectorBytes);
        Span<byte> sector = stackalloc byte[SectorBytes];
        sector = sector[..file.Read(sector[..(to - from)], from)];
        return !sector.ContainsAnyExcept((byte)0);
    }

    private static bool EndsInsideBatch(ILogFile file, int size, int position)
    {
        var left = size - position;
        var bytes = new byte[left];
        if (file.Read(bytes, position) < left || left < BatchView.HeaderBytes) return true;
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(BatchHeaderLayout.LengthAt), left - BatchHeaderLayout.BytesBeforeLengthCounts);
        if (BatchView.Read(bytes, left, out _) == BatchError.None) return false;

        // A length beyond the end of the file means truncation. A length inside the file means a complete but corrupt batch.
        _ = file.Read(bytes.AsSpan(0, BatchView.HeaderBytes), position);
        return BatchView.ReadHeader(bytes, int.MaxValue, out var header) == BatchError.None && header.SizeInBytes > left;
    }
}
