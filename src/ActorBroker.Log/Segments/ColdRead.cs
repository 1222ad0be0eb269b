using System.Buffers.Binary;
using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>Loads the part of a segment that a read needs into the page cache, so that the log's owner does not wait for the
/// disk.</summary>
/// <remarks>It only warms the cache. The owner then reads and verifies the batches as usual, so the log may change meanwhile.</remarks>
internal sealed class ColdRead
{
    private const int PieceBytes = 64 * ByteSizes.KiB;

    private readonly SharedFile _log;
    private readonly SharedFile? _index;
    private readonly int _entries;
    private readonly long _relativeOffset;
    private readonly int? _position;
    private readonly int _segmentBytes;
    private readonly int _bytesMax;

    private ColdRead(Segment segment, Offset from, int? position, int bytesMax)
    {
        (_relativeOffset, _position, _segmentBytes, _bytesMax) = (from - segment.BaseOffset, position, segment.SizeInBytes, bytesMax);
        _ = segment.Log;    // if opening fails, no reference is taken yet
        _index = position is null ? segment.Index.File.ShareStored(out _entries) : null;
        _log = segment.ShareLog();
    }

    /// <summary>Blocks; call once, on any thread. It reads ahead as much again, and at least a megabyte for a large first batch.</summary>
    public void Run()
    {
        var buffer = BufferPool<byte>.Shared.Rent(PieceBytes);
        try
        {
            var position = FindPosition(mayWait: true)!.Value;
            var end = Math.Min(_segmentBytes, position + Math.Max(2L * _bytesMax, ByteSizes.MiB));
            while (position < end && _log.File.Read(buffer, position) is > 0 and var count) position += count;
        }
        catch (LogIOException)
        {
            // The owner's read reports the error.
        }
        finally
        {
            BufferPool<byte>.Shared.Return(buffer);
            Release();
        }
    }

    /// <summary>Whether so little follows an offset that it was probably just written. The tail is read too often to ask the
    /// system.</summary>
    internal static bool IsNearEnd(Segment segment, Offset from) =>
        segment.SizeInBytes * (segment.End - from) <= PieceBytes * (segment.End - segment.BaseOffset);

    /// <param name="position">That of the batch, if it is known without the index.</param>
    /// <returns>Null if the index entries and both ends of the range are cached.</returns>
    internal static ColdRead? Find(Segment segment, Offset from, int? position, int bytesMax)
    {
        var (read, isCold) = (new ColdRead(segment, from, position, bytesMax), false);
        try
        {
            isCold = read.FindPosition(mayWait: false) is not { } first || !read._log.File.IsCached(first)
                || !read._log.File.IsCached(Math.Clamp(segment.SizeInBytes - 1, first, first + bytesMax));
            return isCold ? read : null;
        }
        finally
        {
            if (!isCold) read.Release();
        }
    }

    /// <summary>The same search as <see cref="OffsetIndex.TryFloor"/>. Null if it would have to wait, and may not.</summary>
    private long? FindPosition(bool mayWait)
    {
        Span<byte> entry = stackalloc byte[OffsetIndex.EntryBytes];
        var position = _position ?? 0;
        for (var (low, high) = (0, _entries); low < high;)
        {
            var middle = (low + high) >>> 1;
            if (!mayWait && !_index!.File.IsCached((long)middle * entry.Length)) return null;
            if (_index!.File.Read(entry, (long)middle * entry.Length) < entry.Length) break;
            if (BinaryPrimitives.ReadInt32BigEndian(entry) > _relativeOffset) high = middle;
            else (low, position) = (middle + 1, BinaryPrimitives.ReadInt32BigEndian(entry[4..]));
        }

        return Math.Clamp(position, 0, _segmentBytes);    // the index may be damaged
    }

    private void Release()
    {
        _index?.Release();
        _log.Release();
    }
}
