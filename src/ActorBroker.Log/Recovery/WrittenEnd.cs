using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>A checkpoint of the log's end offset, which follows every write and every flush, and is never flushed itself. It lets recovery
/// tell a log that has lost its last batches from one whose last write was interrupted.</summary>
/// <remarks>Owner: the log. Inside the log's folder, the file exists only from the first write until the log is closed or recovered.
/// Outside, it lasts as long as the log, and also holds the committed offset.</remarks>
/// <param name="outside">See <see cref="RecoveryOptions.WrittenEndPath"/>.</param>
/// <param name="laterOutside">See <see cref="RecoveryOptions.LaterWrittenEndPath"/>.</param>
internal sealed class WrittenEnd(ILogFiles files, string folder, string? outside, Func<string?>? laterOutside = null) : IDisposable
{
    public const string FileName = "written-end.checkpoint";

    private const int InsideValueCount = 3, OutsideValueCount = 4;

    private ILogFile? _file;

    /// <summary>Whether the log's folder has the file. One that the note has left stays until the log is shortened or closed, because it
    /// claims too little until then, and its deletion would need a flush.</summary>
    private bool _hasFileInside;
    private LeaderEpoch _epoch;

    /// <summary>The highest offset that was committed before the log was opened. The high watermark begins lower.</summary>
    private Offset _committed;

    /// <summary>Whether <see cref="Read"/> has found a file that holds no note.</summary>
    public bool WasDamaged { get; private set; }

    private string InsidePath => Path.Combine(folder, FileName);

    private string FilePath => outside ?? InsidePath;

    private int ValueCount => outside is null ? InsideValueCount : OutsideValueCount;

    /// <returns>Null if the file is missing or damaged.</returns>
    public Note? Read()
    {
        var values = Checkpoint.Read(files, FilePath, CheckpointKind.WrittenEnd, ValueCount, out var isDamaged);
        WasDamaged = isDamaged;
        return values is [var end, var epoch, var flushed, .. var rest]
            ? new(new EpochEnd(new LeaderEpoch((int)epoch), new Offset(end)), new Offset(flushed), new Offset(rest.FirstOrDefault()))
            : null;
    }

    /// <summary>Continues from a recovered log. After a reboot the note may claim too much, and the next opening would trust it.</summary>
    /// <param name="committed"><see cref="Offset.None"/> if it was not tracked. The note says so until the log's next write.</param>
    public void Resume(Note? found, LogOffsets offsets, LeaderEpoch epoch, Offset committed)
    {
        _committed = committed;
        var noted = found is null ? default : (found.Written.EndOffset, found.Flushed, found.Committed);
        if (outside is not null && noted != (offsets.End, offsets.End, committed))
        {
            using (this) Write(offsets, epoch);
        }

        _committed = Offset.Max(committed, Offset.Zero);
    }

    /// <summary>Call it after the batches are written, so that it never claims more than the segments had. Only the first call
    /// allocates.</summary>
    public void Write(LogOffsets offsets, LeaderEpoch epoch)
    {
        if (outside is null && laterOutside?.Invoke() is { } path)
        {
            Dispose();
            outside = path;
        }

        _epoch = epoch;
        _file ??= files.Open(FilePath);
        _hasFileInside |= outside is null;
        Update(offsets);
    }

    /// <summary>Call it after a flush or a commit.</summary>
    public void Update(LogOffsets offsets)
    {
        if (_file is null) return;
        _committed = Offset.Min(_committed, offsets.End);
        Span<byte> bytes = stackalloc byte[Checkpoint.SizeOf(ValueCount)];
        var committed = _committed == Offset.None ? _committed : Offset.Max(_committed, offsets.HighWatermark);
        ReadOnlySpan<long> values = [offsets.End.Value, _epoch.Value, offsets.Flushed.Value, committed.Value];
        Checkpoint.EncodeInto(bytes, CheckpointKind.WrittenEnd, values[..ValueCount]);
        if (_file is DiskFile onDisk) onDisk.Overwrite(bytes);
        else _file.Write(bytes, 0);
    }

    /// <summary>Call it before the log is shortened. A checkpoint that reappeared after a power failure would report a loss.</summary>
    public void DeleteDurably()
    {
        Dispose();
        if (outside is not null && _hasFileInside) Delete(InsidePath);
        Delete(FilePath);
        _hasFileInside = false;

        void Delete(string path)
        {
            files.DeleteFile(path);
            files.FlushFolder(Path.GetDirectoryName(path)!);
        }
    }

    /// <summary>Call it after the log is closed.</summary>
    public void Close()
    {
        Dispose();
        if (_hasFileInside) files.DeleteFile(InsidePath);
        _hasFileInside = false;
    }

    public void Dispose()
    {
        _file?.Dispose();
        _file = null;
    }

    /// <param name="Written">The end offset, with the epoch of the batch before it.</param>
    /// <param name="Committed"><see cref="Offset.None"/> if it was not tracked when the log was last written.</param>
    public sealed record Note(EpochEnd Written, Offset Flushed, Offset Committed);
}
