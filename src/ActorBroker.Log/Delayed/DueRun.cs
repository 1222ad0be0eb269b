using System.Runtime.InteropServices;

namespace ActorBroker.Log.Delayed;

/// <summary>A file of delayed records sorted by due time, written once and read sequentially.</summary>
/// <remarks>The file is open only while it is read: there may be hundreds.</remarks>
internal sealed class DueRun
{
    private const int BufferedMax = 64;

    private readonly IndexFolder _folder;
    private readonly int _count;
    private WaitingRecord[] _buffer = [];
    private int _bufferFrom;
    private int _next;

    private DueRun(IndexFolder folder, long number, int level, int count, int next) =>
        (_folder, Number, Level, _count, _next) = (folder, number, level, count, next);

    public long Number { get; }

    /// <summary>How often its records were merged.</summary>
    public int Level { get; }

    public int Left => _count - _next;

    /// <param name="records">In their order.</param>
    public static DueRun Write(IndexFolder folder, int level, ReadOnlySpan<WaitingRecord> records)
    {
        var run = new DueRun(folder, folder.NewNumber(), level, records.Length, 0);
        using var file = folder.Open(run.Number);
        file.Write(MemoryMarshal.AsBytes(records), 0);
        return run;
    }

    public static DueRun Load(IndexFolder folder, BinaryReader saved)
    {
        var run = new DueRun(folder, saved.ReadInt64(), saved.ReadInt32(), saved.ReadInt32(), saved.ReadInt32());
        folder.Expect(run.Number, (long)run._count * WaitingRecord.Bytes);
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
    public WaitingRecord Peek()
    {
        if (_next >= _bufferFrom + _buffer.Length)
        {
            if (_buffer.Length < BufferedMax) _buffer = new WaitingRecord[_buffer.Length == 0 ? 1 : BufferedMax];
            _bufferFrom = _next;
            Read(_buffer.AsSpan(0, Math.Min(_buffer.Length, Left)));
        }

        return _buffer[_next - _bufferFrom];
    }

    public void Advance() => _next++;

    /// <summary>Fills the span with the next records without consuming them.</summary>
    public void Read(Span<WaitingRecord> records)
    {
        using var file = _folder.Open(Number);
        var bytes = MemoryMarshal.AsBytes(records);
        if (file.Read(bytes, (long)_next * WaitingRecord.Bytes) != bytes.Length)
        {
            throw new LogIOException(
                $"{file.Path}: is shorter than it was written; the index of delayed records is rebuilt at the next start", file.Path);
        }
    }
}
