using System.Buffers.Binary;
using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>The aborted transactions of a log, in a file beside its segments, by the offsets of their markers.</summary>
/// <remarks>Not thread-safe; only its log uses it. Entries lost in a crash are rebuilt from the log with the producer table, whose
/// snapshots record the last entry. A damaged entry is rebuilt when it is read. Big endian; also drawn in README, "Aborted transactions".
/// <code>
///  0  8  producer id
///  8  8  first offset
/// 16  8  offset of the marker
/// 24  8  last stable offset once the marker was appended
/// 32  4  CRC-32C of all before
/// </code></remarks>
internal sealed class AbortedIndex(ILogFiles files, string folder, SegmentList segments) : IDisposable
{
    public const string FileName = "transactions.aborted";

    private const int EntryBytes = 36;

    /// <summary>The file is rewritten once obsolete entries exceed both this size and half of the file.</summary>
    private const int DeadBytesMax = 64 * ByteSizes.KiB;

    private SharedFile? _file;
    private int _count = -1;
    private long _flushedAdditions;

    /// <summary>Counts the entries that this instance has written.</summary>
    public long Additions { get; private set; }

    /// <summary>The offset of the newest abort marker, or <see cref="Offset.None"/>.</summary>
    public Offset Newest
    {
        get
        {
            while (Count > 0)
            {
                if (TryReadOrRebuild(Count - 1, out var last, out _)) return last.Last;
            }

            return Offset.None;
        }
    }

    /// <summary>Most logs have no aborted transactions and no file.</summary>
    private int Count
    {
        get
        {
            if (_count < 0) _count = files.FileExists(PathOfFile) ? (int)(File.Length / EntryBytes) : 0;
            return _count;
        }
    }

    private string PathOfFile => Path.Combine(folder, FileName);

    private ILogFile File => (_file ??= new SharedFile(files.Open(PathOfFile))).File;

    /// <param name="lastStableOffset">The first offset of the oldest open transaction, or else the offset after the marker.</param>
    public void Add(in AbortedTransaction aborted, Offset lastStableOffset)
    {
        Span<byte> entry = stackalloc byte[EntryBytes];
        Encode(entry, aborted, lastStableOffset);
        File.Write(entry, (long)Count * EntryBytes);
        (_count, Additions) = (Count + 1, Additions + 1);
    }

    /// <summary>The aborted transactions that have a record or their marker between two offsets.</summary>
    /// <exception cref="LogCorruptException">The file is damaged, and so is a batch that would restore it.</exception>
    public List<AbortedTransaction> Find(Offset from, Offset end)
    {
        List<AbortedTransaction> found = [];
        for (var i = FirstFrom(from); i < Count; i++)
        {
            if (!TryReadOrRebuild(i, out var aborted, out var lastStableOffset)) return Find(from, end);
            if (aborted.First < end) found.Add(aborted);
            if (lastStableOffset >= end) break;
        }

        return found;
    }

    /// <summary>Truncates the file at the first invalid entry after a crash.</summary>
    public void Repair()
    {
        var whole = 0;
        while (whole < Count && TryRead(whole, out _, out _)) whole++;
        if (whole == Count) return;
        File.SetLength((long)whole * EntryBytes);
        _count = whole;
    }

    /// <summary>Removes the entries whose marker is at or after an offset.</summary>
    public void TruncateTo(Offset end)
    {
        if (Count == 0 || FirstFrom(end) is var kept && kept == Count) return;
        File.SetLength((long)kept * EntryBytes);
        _count = kept;
    }

    /// <summary>Removes entries below the log start offset if there are enough to justify a rewrite. Always keeps the last one.</summary>
    public void DeleteBefore(Offset start)
    {
        if (Count * EntryBytes <= DeadBytesMax) return;
        var dead = Math.Min(FirstFrom(start), Count - 1);
        if (dead * EntryBytes <= DeadBytesMax || dead < Count / 2) return;
        var alive = new byte[(Count - dead) * EntryBytes];
        File.Read(alive, (long)dead * EntryBytes);
        Replace(alive);
    }

    /// <summary>The file, for a flush; null if all of it is durable. A flush that has only begun does not count, because a later one may
    /// end first.</summary>
    public SharedFile? ShareIfDirty() => _flushedAdditions < Additions ? _file!.Share() : null;

    /// <param name="additions">The value of <see cref="Additions"/> when the flush began.</param>
    public void Flushed(long additions) => _flushedAdditions = Math.Max(_flushedAdditions, additions);

    public void Clear()
    {
        Dispose();
        files.DeleteFile(PathOfFile);
        (_count, _flushedAdditions) = (0, Additions);
    }

    public void Dispose()
    {
        _file?.Release();
        _file = null;
    }

    /// <summary>The index of the first entry whose marker is at or after an offset.</summary>
    private int FirstFrom(Offset offset)
    {
        var (low, high) = (0, Count);
        while (low < high)
        {
            var middle = low + ((high - low) / 2);
            if (!TryReadOrRebuild(middle, out var aborted, out _)) (low, high) = (0, Count);
            else if (aborted.Last < offset) low = middle + 1;
            else high = middle;
        }

        return low;
    }

    private static void Encode(Span<byte> entry, in AbortedTransaction aborted, Offset lastStableOffset)
    {
        BinaryPrimitives.WriteInt64BigEndian(entry, aborted.ProducerId);
        BinaryPrimitives.WriteInt64BigEndian(entry[8..], aborted.First.Value);
        BinaryPrimitives.WriteInt64BigEndian(entry[16..], aborted.Last.Value);
        BinaryPrimitives.WriteInt64BigEndian(entry[24..], lastStableOffset.Value);
        BinaryPrimitives.WriteUInt32BigEndian(entry[32..], Crc32C.Of(entry[..32]));
    }

    private void Replace(byte[] entries)
    {
        Dispose();
        files.Replace(PathOfFile, entries);
        (_count, _flushedAdditions) = (-1, Additions);
    }

    /// <returns>False if the file was rebuilt. Entries may then have other indexes: those of deleted records are not restored.</returns>
    private bool TryReadOrRebuild(int index, out AbortedTransaction aborted, out Offset lastStableOffset)
    {
        if (TryRead(index, out aborted, out lastStableOffset)) return true;
        Rebuild();
        for (var i = 0; i < Count; i++)
        {
            if (!TryRead(i, out _, out _))
            {
                throw new LogIOException($"{PathOfFile}: is damaged again after it was rebuilt: replace the disk", PathOfFile);
            }
        }

        return false;
    }

    /// <summary>Keeps the intact entries, and restores each damaged entry by scanning the batches between its intact neighbours.</summary>
    private void Rebuild()
    {
        List<(AbortedTransaction Aborted, Offset LastStable)> entries = [];
        var damaged = 0;
        for (var i = 0; i < Count; i++)
        {
            if (!TryRead(i, out var aborted, out var lastStableOffset))
            {
                damaged++;
                continue;
            }

            RestoreBefore(aborted.Last);
            entries.Add((aborted, lastStableOffset));
        }

        RestoreBefore(segments.Active.End);
        var bytes = new byte[entries.Count * EntryBytes];
        for (var i = 0; i < entries.Count; i++) Encode(bytes.AsSpan(i * EntryBytes), entries[i].Aborted, entries[i].LastStable);
        Replace(bytes);

        void RestoreBefore(Offset end)
        {
            if (damaged == 0) return;
            var (from, after) = entries is [.., var last] ? (last.LastStable, last.Aborted.Last) : (Offset.Zero, Offset.None);
            entries.AddRange(AbortedScan.Run(segments, from, after, end, damaged));
            damaged = 0;
        }
    }

    private bool TryRead(int index, out AbortedTransaction aborted, out Offset lastStableOffset)
    {
        Span<byte> entry = stackalloc byte[EntryBytes];
        var isComplete = File.Read(entry, (long)index * EntryBytes) == EntryBytes
            && BinaryPrimitives.ReadUInt32BigEndian(entry[32..]) == Crc32C.Of(entry[..32]);
        lastStableOffset = new Offset(BinaryPrimitives.ReadInt64BigEndian(entry[24..]));
        aborted = new AbortedTransaction(
            BinaryPrimitives.ReadInt64BigEndian(entry), new Offset(BinaryPrimitives.ReadInt64BigEndian(entry[8..])),
            new Offset(BinaryPrimitives.ReadInt64BigEndian(entry[16..])));
        return isComplete;
    }
}
