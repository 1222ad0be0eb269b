using System.Buffers.Binary;
using ActorBroker.Log.Files;
using static ActorBroker.BatchHeaderLayout;

namespace ActorBroker.Log;

/// <summary>Finds where a segment's batches continue after a damaged one.</summary>
/// <remarks>A valid CRC does not prove that a batch belongs here: a record's value or a misdirected write may hold batches of another
/// log. So a batch ends the damage only if something independent confirms it: the damaged batch's own header, the offset index, the end of
/// the segment, or a run of batches that is longer than any one write. Any thread.</remarks>
/// <param name="end">The segment's end offset; <see cref="Offset.None"/> while recovery is still looking for it.</param>
/// <param name="index">Null if it cannot be used.</param>
internal sealed class DamageExtent(ILogFile file, int size, Offset end, OffsetIndex? index = null)
{
    private const int TrustedRunBytes = 2 * ByteSizes.MiB;

    /// <summary>Limits the search for a batch's end, because a record's value may contain many byte sequences that look like batch
    /// headers.</summary>
    private const int LengthGuessesMax = 8;

    /// <summary>Measures the damage that begins with the batch at a position.</summary>
    /// <returns>The damaged range. If no batch follows, the range ends at the segment's end offset, which may be unknown.</returns>
    public DamagedRange Measure(int position, Offset expected, string reason)
    {
        var (next, offset) = FindNext(position, expected) ?? (size, end);
        return new DamagedRange(expected, offset, file.Path, position, next - position, reason);
    }

    /// <summary>The end offset of a damaged batch that ends the file; <see cref="Offset.None"/> if its header does not tell.</summary>
    public Offset EndOfLastBatch(int position, Offset expected)
    {
        if (UnverifiedHeaderAt(position) is not { } claim || (claim.Offsets <= 0 && claim.Records <= 0)) return Offset.None;
        var bytes = size - position;
        if (claim.Bytes != bytes) return HasValidCrc(position, bytes) ? expected + claim.Offsets : Offset.None;
        return claim.Offsets == claim.Records || HasValidCrc(position, bytes) ? expected + claim.Offsets
            : HasValidCrc(position, bytes, LastOffsetDeltaAt, (int)(claim.Records - 1)) ? expected + claim.Records
            : HasValidCrc(position, bytes, RecordCountAt, (int)claim.Offsets) ? expected + claim.Offsets
            : Offset.None;
    }

    /// <summary>The epoch in a range's first header, if enough of that is intact; otherwise <see cref="LeaderEpoch.None"/>.</summary>
    public LeaderEpoch EpochOf(DamagedRange range) =>
        UnverifiedHeaderAt(range.Position) is { } claim
            && (claim.Bytes == range.Bytes || (claim.BaseOffset == range.From && claim.Records > 0))
            ? claim.Epoch
            : LeaderEpoch.None;

    /// <summary>Whether the range is one batch whose header has the expected offset, so that only its length or contents are
    /// damaged.</summary>
    public bool HasOwnHeader(DamagedRange range) =>
        UnverifiedHeaderAt(range.Position) is { } claim && claim.BaseOffset == range.From
        && (claim.Bytes == range.Bytes || claim.Offsets == range.End - range.From);

    /// <summary>The header fields at a position, which may all be wrong; null if the file ends inside the header.</summary>
    private UnverifiedHeader? UnverifiedHeaderAt(long position)
    {
        Span<byte> header = stackalloc byte[BatchView.HeaderBytes];
        if (position > size - header.Length || file.Read(header, position) < header.Length) return null;
        return new UnverifiedHeader(
            new Offset(BinaryPrimitives.ReadInt64BigEndian(header[BaseOffsetAt..])),
            (long)BytesBeforeLengthCounts + BinaryPrimitives.ReadInt32BigEndian(header[LengthAt..]),
            new LeaderEpoch(BinaryPrimitives.ReadInt32BigEndian(header[EpochAt..])),
            BinaryPrimitives.ReadInt32BigEndian(header[LastOffsetDeltaAt..]) + 1L,
            BinaryPrimitives.ReadInt32BigEndian(header[RecordCountAt..]));
    }

    private (int Position, Offset Offset)? FindNext(int position, Offset expected)
    {
        if (StepOver(position, expected) is { } next) return next;
        (int, Offset)? unconfirmed = null;
        for (var at = FindHeader(position + 1, expected, out var offset); at >= 0; at = FindHeader(at + 1, expected, out offset))
        {
            var first = at;
            if (IsConfirmed(ref at, offset) && !IsUnsupportedJump(position, expected, first, offset, isAlone: at == first))
            {
                return (first, offset);
            }

            if (end == Offset.None && at > first) unconfirmed ??= (first, offset);
        }

        // During recovery, accept an unconfirmed run of batches, which would otherwise have to be truncated.
        return unconfirmed;
    }

    /// <summary>Whether only the last batch's own base offset says that the damaged bytes held more offsets than bytes. The damage may
    /// reach into that field, which no CRC covers, and a log that claims offsets it never had would win elections.</summary>
    private bool IsUnsupportedJump(int position, Offset expected, int next, Offset offset, bool isAlone) =>
        isAlone && end == Offset.None && offset - expected > next - position;

    /// <summary>Finds where a batch ends, if two header fields agree on its end. This tolerates one damaged field in the batch's header or
    /// in the next header.</summary>
    private (int Position, Offset Offset)? StepOver(int position, Offset expected)
    {
        if (UnverifiedHeaderAt(position) is not { } claim) return null;
        var (at, offset) = (position + claim.Bytes, expected + claim.Offsets);
        if (claim.Bytes >= BatchView.HeaderBytes && UnverifiedHeaderAt(at) is { } next)
        {
            if (IsLater(offset, expected) && (next.BaseOffset == offset || HasConsistentSuccessor(at, offset, next)))
            {
                return ((int)at, offset);
            }

            if (next.BaseOffset == expected + claim.Records && IsLater(next.BaseOffset, expected)
                && (claim.BaseOffset == expected || HasValidCrc(position, (int)claim.Bytes, LastOffsetDeltaAt, (int)(claim.Records - 1))))
            {
                return ((int)at, next.BaseOffset);
            }
        }

        // The length may be damaged. Then the CRC shows at which of the next headers the batch ends.
        var found = position;
        for (var guess = 0; guess < LengthGuessesMax && IsLater(offset, expected) && claim.Records > 0; guess++)
        {
            if ((found = FindHeader(found + 1, Offset.None, out _)) < 0) break;
            if (claim.BaseOffset != expected && UnverifiedHeaderAt(found)?.BaseOffset != offset) continue;
            if (HasValidCrc(position, found - position)) return (found, offset);
        }

        return null;
    }

    /// <summary>Whether a batch's length and offset count lead to the next batch or the segment's end, even though its base offset is
    /// damaged.</summary>
    private bool HasConsistentSuccessor(long position, Offset baseOffset, UnverifiedHeader claim) =>
        claim is { Bytes: >= BatchView.HeaderBytes, Offsets: > 0 }
        && (position + claim.Bytes == size ? end : UnverifiedHeaderAt(position + claim.Bytes)?.BaseOffset) == baseOffset + claim.Offsets;

    private bool IsLater(Offset offset, Offset expected) =>
        offset > expected && (end == Offset.None ? offset - expected <= int.MaxValue : offset < end);

    /// <param name="expected"><see cref="Offset.None"/> accepts any base offset.</param>
    /// <returns>The position of the next plausible header with a later offset, or −1.</returns>
    private int FindHeader(int from, Offset expected, out Offset offset)
    {
        const int ChunkBytes = 8 * BatchWalk.NearbyChunkBytes;
        var buffer = BufferPool<byte>.Shared.Rent(ChunkBytes);
        try
        {
            for (long at = from; at <= size - BatchView.HeaderBytes; at += ChunkBytes - BatchView.HeaderBytes + 1)
            {
                var chunk = buffer.AsSpan(0, file.Read(buffer.AsSpan(0, (int)Math.Min(ChunkBytes, size - at)), at));
                for (var i = 0; i + BatchView.HeaderBytes <= chunk.Length; i++)
                {
                    if (chunk[i + MagicAt] == Magic
                        && BatchView.ReadHeader(chunk[i..], (int)(size - at - i), out var header) == BatchError.None
                        && (expected == Offset.None || IsLater(header.BaseOffset, expected)))
                    {
                        offset = header.BaseOffset;
                        return (int)(at + i);
                    }
                }
            }

            offset = Offset.None;
            return -1;
        }
        finally
        {
            BufferPool<byte>.Shared.Return(buffer);
        }
    }

    /// <summary>Whether the run of batches that starts at a header is confirmed to belong to this segment. The run may include batches with
    /// one damaged field.</summary>
    /// <param name="position">Advanced to the last header of the run, where the search continues.</param>
    private bool IsConfirmed(ref int position, Offset offset)
    {
        for (var first = position; UnverifiedHeaderAt(position) is { } claim;)
        {
            if (position - first >= TrustedRunBytes || index?.HasEntry(offset + (claim.Offsets - 1), position) == true) return true;
            if (position + claim.Bytes == size)
            {
                return end == Offset.None ? HasValidCrc(position, size - position) : offset + claim.Offsets == end;
            }

            if (StepOver(position, offset) is not { } next) break;
            (position, offset) = next;
        }

        return false;
    }

    /// <summary>Whether the bytes have the CRC in their header, optionally with one field replaced.</summary>
    private bool HasValidCrc(int position, int bytes, int fieldAt = -1, int value = 0)
    {
        if (bytes is < BatchView.HeaderBytes or > RecordReader.DecompressedBytesMax) return false;
        Span<byte> header = stackalloc byte[BatchView.HeaderBytes];
        if (file.Read(header, position) < header.Length) return false;
        if (fieldAt >= 0) BinaryPrimitives.WriteInt32BigEndian(header[fieldAt..], value);
        var crc = LargeBatches.AppendCrc(Crc32C.Of(header[CrcFrom..]), file, position + header.Length, (long)position + bytes);
        return crc == BinaryPrimitives.ReadUInt32BigEndian(header[CrcAt..]);
    }

    /// <param name="Offsets">The number of offsets that the batch covers.</param>
    private readonly record struct UnverifiedHeader(Offset BaseOffset, long Bytes, LeaderEpoch Epoch, long Offsets, long Records);
}
