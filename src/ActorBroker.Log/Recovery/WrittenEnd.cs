using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>A checkpoint of the log's end offset, which follows every write and every flush, and is flushed only when it is lowered. It
/// lets recovery tell a log that has lost its last batches from one whose last write was interrupted.</summary>
/// <remarks>Owner: the log. Inside the log's folder, the file exists only from the first write until the log is closed or recovered.
/// Outside, it lasts as long as the log, and also holds the committed offset.</remarks>
/// <param name="outside">See <see cref="RecoveryOptions.WrittenEndPath"/>.</param>
internal sealed class WrittenEnd(ILogFiles files, string folder, string? outside) : IDisposable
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
        return values is [var end, var epoch, var durable, .. var rest]
            ? new(new EpochEnd(new LeaderEpoch((int)epoch), new Offset(end)), new Offset(durable), new Offset(rest.FirstOrDefault()))
            : null;
    }

    /// <summary>Continues from a recovered log. After a reboot the note may claim too much, and the next opening would trust it.</summary>
    /// <param name="committed"><see cref="Offset.None"/> if it was not tracked. The note says so until the log's next write.</param>
    public void Resume(Note? found, LogOffsets offsets, LeaderEpoch epoch, Offset committed)
    {
        _committed = committed;
        var noted = found is null ? default : (found.Written.EndOffset, found.Durable, found.Committed);
        if (outside is not null && noted != (offsets.End, offsets.End, committed))
        {
            using (this) Write(offsets, epoch);
        }

        _committed = Offset.Max(committed, Offset.Zero);
    }

    /// <summary>The offsets must not claim more than the segments have. Only the first call allocates.</summary>
    public void Write(LogOffsets offsets, LeaderEpoch epoch)
    {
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
        Store(_file, offsets.Written, _epoch, offsets.Durable, _committed == Offset.None ? _committed : Committed(offsets));
    }

    /// <summary>Call it before the log is shortened, because a claim that reappeared after a power failure would report a loss. A note
    /// outside the folder stays, so that an interrupted change leaves the committed offset known.</summary>
    /// <param name="kept">The end that the log has at least, whichever step of the change is the last.</param>
    /// <param name="newEnd">The end after the change. Other records will follow it, which are not committed.</param>
    public void LowerDurably(LogOffsets offsets, EpochEnd kept, Offset newEnd)
    {
        Dispose();
        if (outside is null || _hasFileInside)
        {
            files.DeleteFile(InsidePath);
            files.FlushFolder(folder);
            _hasFileInside = false;
        }

        if (outside is null) return;
        _committed = Offset.Min(Committed(offsets), newEnd);
        using var file = files.Open(outside);
        Store(file, kept.EndOffset, kept.Epoch, Offset.Min(offsets.Durable, kept.EndOffset), _committed);
        file.Flush();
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

    private Offset Committed(LogOffsets offsets) => Offset.Max(_committed, offsets.HighWatermark);

    private void Store(ILogFile file, Offset end, LeaderEpoch epoch, Offset durable, Offset committed)
    {
        Span<byte> bytes = stackalloc byte[Checkpoint.SizeOf(ValueCount)];
        ReadOnlySpan<long> values = [end.Value, epoch.Value, durable.Value, committed.Value];
        Checkpoint.EncodeInto(bytes, CheckpointKind.WrittenEnd, values[..ValueCount]);
        if (file is DiskFile onDisk) onDisk.Overwrite(bytes);
        else file.Write(bytes, 0);
    }

    /// <param name="Written">The end offset, with the epoch of the batch before it.</param>
    /// <param name="Committed"><see cref="Offset.None"/> if it was not tracked when the log was last written.</param>
    public sealed record Note(EpochEnd Written, Offset Durable, Offset Committed);
}
