using System.Runtime.InteropServices;

namespace ActorBroker.Log.Delayed;

/// <summary>A file of delayed records sorted by due time, written once and read sequentially.</summary>
/// <remarks>The file is open only while it is read: there may be hundreds. Each record is followed by a checksum.</remarks>
internal sealed class SortedRun
{
    private const int BufferedMax = 64;
    private const int EntryBytes = DelayedIndexEntry.Bytes + sizeof(uint);

    private readonly IndexFolder _folder;
    private readonly int _count;
    private DelayedIndexEntry[] _buffer = [];
    private int _bufferFrom;
    private int _next;

    private SortedRun(IndexFolder folder, long number, int level, int count, int next) =>
        (_folder, Number, Level, _count, _next) = (folder, number, level, count, next);

    public long Number { get; }

    /// <summary>How often its records were merged.</summary>
    public int Level { get; }

    public int Remaining => _count - _next;

    /// <param name="records">Sorted by due time.</param>
    public static SortedRun Write(IndexFolder folder, int level, ReadOnlySpan<DelayedIndexEntry> records)
    {
        var run = new SortedRun(folder, folder.NewNumber(), level, records.Length, 0);
        using var file = folder.Open(run.Number);
        var bytes = BufferPool<byte>.Shared.Rent(records.Length * EntryBytes);
        for (var i = 0; i < records.Length; i++)
        {
            var entry = bytes.AsSpan(i * EntryBytes, EntryBytes);
            MemoryMarshal.Write(entry, in records[i]);
            MemoryMarshal.Write(entry[DelayedIndexEntry.Bytes..], run.ChecksumOf(entry, i));
        }

        file.Write(bytes.AsSpan(0, records.Length * EntryBytes), 0);
        BufferPool<byte>.Shared.Return(bytes);
        return run;
    }

    public static SortedRun Load(IndexFolder folder, BinaryReader saved)
    {
        var run = new SortedRun(folder, saved.ReadInt64(), saved.ReadInt32(), saved.ReadInt32(), saved.ReadInt32());
        folder.Expect(run.Number, (long)run._count * EntryBytes);
        return run;
    }

    public void Save(BinaryWriter to)
    {
        to.Write(Number);
        to.Write(Level);
        to.Write(_count);
        to.Write(_next);
    }

    /// <summary>The next record. The buffer grows beyond one record only once the run is being consumed.</summary>
    public DelayedIndexEntry Peek()
    {
        if (_next >= _bufferFrom + _buffer.Length)
        {
            if (_buffer.Length < BufferedMax) _buffer = new DelayedIndexEntry[_buffer.Length == 0 ? 1 : BufferedMax];
            _bufferFrom = _next;
            Read(_buffer.AsSpan(0, Math.Min(_buffer.Length, Remaining)));
        }

        return _buffer[_next - _bufferFrom];
    }

    public void Advance() => _next++;

    /// <summary>Fills the span with the next records without consuming them.</summary>
    public void Read(Span<DelayedIndexEntry> records)
    {
        using var file = _folder.Open(Number);
        var bytes = BufferPool<byte>.Shared.Rent(records.Length * EntryBytes);
        var whole = file.Read(bytes.AsSpan(0, records.Length * EntryBytes), (long)_next * EntryBytes) / EntryBytes;
        for (var i = 0; i < records.Length; i++)
        {
            var entry = bytes.AsSpan(i * EntryBytes, EntryBytes);
            records[i] = i < whole && MemoryMarshal.Read<uint>(entry[DelayedIndexEntry.Bytes..]) == ChecksumOf(entry, _next + i)
                ? MemoryMarshal.Read<DelayedIndexEntry>(entry)
                : throw _folder.Damaged(file, (long)(_next + i) * EntryBytes);
        }

        BufferPool<byte>.Shared.Return(bytes);
    }

    /// <summary>The checksum includes the file number and the entry's index, so that an entry written to the wrong place is detected
    /// too.</summary>
    private uint ChecksumOf(ReadOnlySpan<byte> entry, int index) =>
        Crc32C.Of(entry[..DelayedIndexEntry.Bytes]) ^ unchecked((uint)((Number << 17) + index));
}
