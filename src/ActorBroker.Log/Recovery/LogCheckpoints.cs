using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>The three checkpoint files of one log.</summary>
internal sealed class LogCheckpoints(ILogFiles files, string folder)
{
    public const string RecoveryPointName = "recovery-point.checkpoint";
    public const string LogStartName = "log-start.checkpoint";
    public const string CleanCloseName = "clean-close.checkpoint";

    /// <summary>A larger offset indicates corruption. The limit also leaves room for appends without overflow.</summary>
    private const long OffsetMax = long.MaxValue >> 1;

    private long _writtenStart = -1;

    /// <summary>What the clean-close file holds, if a small log wrote it.</summary>
    public SmallLogClose? SmallClose { get; private set; }

    /// <summary>Everything before this offset is on the disk, as far as the file says.</summary>
    public Offset RecoveryPoint { get; private set; } = Offset.Zero;

    /// <summary>Reads <see cref="RecoveryPoint"/>; 0 when there is no such file, or a damaged one.</summary>
    public Offset ReadRecoveryPoint(out bool isDamaged)
    {
        var values = Checkpoint.Read(files, PathOf(RecoveryPointName), CheckpointKind.RecoveryPoint, 1, out isDamaged);
        return RecoveryPoint = values is [>= 0 and var value] ? new Offset(value) : Offset.Zero;
    }

    /// <summary>Raises the recovery point. Not durable, except the first time: a crash may bring the older one back, which only means
    /// more to scan.</summary>
    public void RaiseRecoveryPoint(Offset to)
    {
        var bytes = Checkpoint.Encode(CheckpointKind.RecoveryPoint, to.Value);
        var path = PathOf(RecoveryPointName);
        if (files.FileExists(path))
        {
            using var file = files.Open(path);
            file.Write(bytes, 0);
        }
        else
        {
            files.Replace(path, bytes);
        }

        RecoveryPoint = to;
    }

    /// <summary>Lowers the recovery point, durably, if it is higher: it must never claim what truncation is about to undo.</summary>
    public void LowerRecoveryPoint(Offset to)
    {
        if (SmallClose?.End > to)
        {
            WriteSmallClose(SmallClose with { End = to, LogBytes = SmallLogClose.Changed });
        }

        if (RecoveryPoint <= to) return;
        files.Replace(PathOf(RecoveryPointName), Checkpoint.Encode(CheckpointKind.RecoveryPoint, to.Value));
        RecoveryPoint = to;
    }

    public Offset? ReadLogStart(out bool isDamaged)
    {
        var values = Checkpoint.Read(files, PathOf(LogStartName), CheckpointKind.LogStart, 1, out isDamaged);
        isDamaged |= values is [< 0 or > OffsetMax];
        return values is not null && !isDamaged ? new Offset(values[0]) : null;
    }

    /// <summary>Durable, because files below it are deleted next.</summary>
    public void WriteLogStart(Offset start)
    {
        if (Volatile.Read(ref _writtenStart) is var written && written != start.Value)
        {
            Write(LogStartName, Checkpoint.Encode(CheckpointKind.LogStart, start.Value), isInPlace: written >= 0);
            Volatile.Write(ref _writtenStart, start.Value);
        }
    }

    /// <summary>Returns null, and sets <see cref="SmallClose"/>, if a small log wrote the marker.</summary>
    public CleanClose? ReadCleanClose()
    {
        var path = PathOf(CleanCloseName);
        if (Checkpoint.Read(files, path, CheckpointKind.SmallLogClose, 3, out var isOtherKind) is [var flushed, var bytes, var lastWrite])
        {
            SmallClose = new SmallLogClose(new Offset(flushed), bytes, lastWrite);
        }

        var values = isOtherKind ? Checkpoint.Read(files, path, CheckpointKind.CleanClose, 5, out _) : null;
        return values is [var end, var active, var log, var index, var times]
            ? new CleanClose(new Offset(end), new Offset(active), log, index, times)
            : null;
    }

    /// <summary>Creates an empty marker before a new log's directory is flushed, which saves closing that flush.</summary>
    public void ReserveSmallClose() => files.Open(PathOf(CleanCloseName)).Dispose();

    /// <summary>Durable.</summary>
    public void WriteSmallClose(SmallLogClose close)
    {
        var bytes = Checkpoint.Encode(CheckpointKind.SmallLogClose, close.End.Value, close.LogBytes, close.LastWriteMs);
        Write(CleanCloseName, bytes, isInPlace: true);
        SmallClose = close;
    }

    /// <summary>Durable; the last thing that closing does.</summary>
    public void WriteCleanClose(CleanClose close) => files.Replace(
        PathOf(CleanCloseName),
        Checkpoint.Encode(
            CheckpointKind.CleanClose, close.End.Value, close.ActiveBase.Value, close.LogBytes, close.IndexBytes, close.TimeIndexBytes));

    /// <summary>Durable; precedes the first change to the log.</summary>
    public void InvalidateCleanClose()
    {
        if (SmallClose is { } close)
        {
            WriteSmallClose(close with { LogBytes = SmallLogClose.Changed });
        }
        else
        {
            RemoveCleanClose();
        }
    }

    /// <summary>Durable.</summary>
    public void RemoveCleanClose()
    {
        SmallClose = null;
        if (files.FileExists(PathOf(CleanCloseName)))
        {
            files.DeleteFile(PathOf(CleanCloseName));
            files.FlushFolder(folder);
        }
    }

    /// <summary>Durable. Overwriting is atomic within a sector, and takes one fsync instead of two.</summary>
    private void Write(string name, byte[] bytes, bool isInPlace)
    {
        var path = PathOf(name);
        if (isInPlace && files.FileExists(path))
        {
            using var file = files.Open(path);
            file.Write(bytes, 0);
            file.Flush();
        }
        else
        {
            files.Replace(path, bytes);
        }
    }

    /// <summary>Not cached, because it is rarely needed and a node may have very many logs.</summary>
    private string PathOf(string name) => Path.Combine(folder, name);
}
