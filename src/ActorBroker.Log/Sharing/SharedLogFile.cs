using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>The shared log's file: a header, and a ring of numbered sectors. It is written in full before its first use, so that a flush
/// needs neither space nor a change of the file system's metadata.</summary>
/// <remarks>The writer and one job may use it at the same time, for different sectors. Members throw
/// <see cref="LogIOException"/>.</remarks>
internal sealed class SharedLogFile : IDisposable
{
    public const int HeaderBytes = SharedLogSector.PerPage * SharedLogSector.Bytes;

    /// <summary>A flush of records may wait behind so many zeros.</summary>
    private const int SectorsPerWipe = 512;

    private const int HeaderValues = 3;

    private readonly ILogFile _file;
    private readonly int _process;
    private long _writableEnd;

    private SharedLogFile(ILogFile file, long sectors, int process) =>
        (_file, Sectors, _process, _writableEnd) = (file, sectors, process, 2 * sectors);

    /// <summary>The size of the ring. It is also the number of the first sector that is written, so that none has the number 0.</summary>
    public long Sectors { get; }

    /// <summary>A write must end before this number.</summary>
    public long WritableEnd { get => Volatile.Read(ref _writableEnd); set => Volatile.Write(ref _writableEnd, value); }

    /// <summary>Replaces the file, which must hold nothing that is needed.</summary>
    public static SharedLogFile Create(ILogFiles files, string path, long bytes, int process)
    {
        var (temporary, sectors) = (path + DiskFiles.TemporarySuffix, ((bytes / HeaderBytes) - 1) * SharedLogSector.PerPage);
        try
        {
            using (var created = new SharedLogFile(files.Open(temporary), sectors, process))
            {
                created.WriteHeader(firstNeeded: sectors);
                created.Wipe(sectors, 2 * sectors);
            }

            files.Rename(temporary, path);
        }
        finally
        {
            files.DeleteFile(temporary);
        }

        files.FlushFolder(Path.GetDirectoryName(path)!);
        return new SharedLogFile(files.Open(path), sectors, process);
    }

    /// <summary>Leaves only a header. A missing file would not tell whether records went with it.</summary>
    /// <param name="process">0 if no log is enrolled.</param>
    public static void Empty(ILogFiles files, string path, int process) => files.Replace(path, Header(sectors: 0, firstNeeded: 0, process));

    /// <returns>Null if both copies are damaged.</returns>
    public static (long Sectors, long FirstNeeded, int Process)? ReadHeader(ILogFile file)
    {
        (long Sectors, long FirstNeeded, int Process)? newest = null;
        for (var position = 0; position < 2 * SharedLogSector.Bytes; position += SharedLogSector.Bytes)
        {
            var copy = new byte[Checkpoint.SizeOf(HeaderValues)];
            file.Read(copy, position);
            var values = Checkpoint.Decode(copy, CheckpointKind.SharedLog, HeaderValues);
            if (values is [>= 0 and var sectors, >= 0 and var first, var process] && first >= (newest?.FirstNeeded ?? 0))
            {
                newest = (sectors, first, (int)process);
            }
        }

        return newest;
    }

    public static long PositionOf(long number, long sectors) => HeaderBytes + (number % sectors * SharedLogSector.Bytes);

    /// <summary>Writes a group, and makes it durable.</summary>
    public void Append(ReadOnlySpan<byte> group, long first)
    {
        Check.AtMost(first + (group.Length / SharedLogSector.Bytes), WritableEnd);
        Write(group, first);
        _file.FlushData();
    }

    /// <summary>Durably gives up the sectors before this one.</summary>
    public void WriteHeader(long firstNeeded)
    {
        _file.Write(Header(Sectors, firstNeeded, _process), 0);
        _file.FlushData();
    }

    /// <summary>Overwrites sectors that were given up, and lets the writer have each part as soon as that is durable.</summary>
    public void Wipe(long from, long end)
    {
        var zeros = new byte[Math.Clamp(end - from, 0, SectorsPerWipe) * SharedLogSector.Bytes];
        while (from < end)
        {
            var count = (int)Math.Min(SectorsPerWipe, end - from);
            Write(zeros.AsSpan(0, count * SharedLogSector.Bytes), from);
            _file.FlushData();
            from += count;
            WritableEnd = from + Sectors;
        }
    }

    public void Dispose() => _file.Dispose();

    private static byte[] Header(long sectors, long firstNeeded, int process)
    {
        var header = new byte[2 * SharedLogSector.Bytes];
        var copy = Checkpoint.Encode(CheckpointKind.SharedLog, sectors, firstNeeded, process);
        copy.CopyTo(header, 0);
        copy.CopyTo(header, SharedLogSector.Bytes);
        return header;
    }

    private void Write(ReadOnlySpan<byte> sectors, long first)
    {
        var beforeWrap = (int)Math.Min(sectors.Length, (Sectors - (first % Sectors)) * SharedLogSector.Bytes);
        _file.Write(sectors[..beforeWrap], PositionOf(first, Sectors));
        if (beforeWrap < sectors.Length) _file.Write(sectors[beforeWrap..], HeaderBytes);
    }
}
