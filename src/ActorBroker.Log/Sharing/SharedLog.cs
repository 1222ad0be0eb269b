using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>A second copy of the unflushed ends of a node's logs, so that one flush makes the records of all of them durable. This is the
/// side that the logs use; <see cref="SharedLogWriter"/> writes the file.</summary>
/// <remarks>Any thread. The rules are in README, "The shared log".</remarks>
internal sealed class SharedLog(ILogFiles files, string dataFolder)
{
    public const string FileName = "shared.log";

    private volatile int _entryBytesMax;
    private volatile bool _mayHaveRecords;
    private long _lastToken;
    private long _ownFlushes;
    private long _ownFlushesPerCall = long.MaxValue;
    private long _wipesRequested;
    private long _wipesDone = -1;
    private Action? _wakeWriter;

    public ILogFiles Files => files;

    public string FilePath { get; } = Path.Combine(dataFolder, FileName);

    /// <summary>The upper half of this process's tokens.</summary>
    public int Process => ProcessOf(Volatile.Read(ref _lastToken));

    /// <summary>The most that a log may hand over at once. Zero while the file takes nothing.</summary>
    public int EntryBytesMax { get => _entryBytesMax; set => _entryBytesMax = value; }

    /// <summary>False while the file is known to have only its header.</summary>
    public bool MayHaveRecords { get => _mayHaveRecords; set => _mayHaveRecords = value; }

    /// <summary>The logs that <see cref="Recover"/> could not write to. The file stays as it is until they have been opened.</summary>
    public List<SharedTail> Unrecovered { get; } = [];

    /// <summary>How often a log has flushed its own segment for a small write.</summary>
    public long OwnFlushes => Volatile.Read(ref _ownFlushes);

    /// <summary>The mark of the latest <see cref="RequestWipe"/>.</summary>
    public long LastWipe => Volatile.Read(ref _wipesRequested);

    /// <summary>Writes what the file has into the logs' segments, and empties it. Call it before any log is opened or moved.</summary>
    /// <param name="logsFolder">The parent of the logs' folders.</param>
    /// <returns>Null if there was nothing to recover.</returns>
    /// <exception cref="LogIOException">The file or the list of folders cannot be read.</exception>
    public SharedLogReplay? Recover(string logsFolder)
    {
        files.DeleteFile(FilePath + DiskFiles.TemporarySuffix);
        var scan = SharedLogScan.Read(files, FilePath);
        if (scan is { IsDamaged: false, Process: 0 }) return null;

        var replay = new SharedLogReplay(files, scan);
        foreach (var folder in files.ListFolders(logsFolder).Select(name => Path.Combine(logsFolder, name)))
        {
            try
            {
                replay.Run(folder);
            }
            catch (LogIOException)
            {
                Unrecovered.Add(SharedTail.Unrecovered(files, folder));    // the log's owner meets the error again, and reports it
            }
        }

        MayHaveRecords = Unrecovered.Count > 0 || !TryEmpty();
        return replay;
    }

    /// <param name="process">Tells this process's tokens from those of earlier ones. Not zero.</param>
    /// <param name="ownFlushesPerCall">The writer is woken after each so many <see cref="OwnFlushes"/>.</param>
    /// <param name="wakeWriter">Makes the writer's owner ask for <see cref="SharedLogWriter.NextJob"/>. Called on any thread.</param>
    public void Connect(int process, long ownFlushesPerCall, Action wakeWriter) =>
        (_lastToken, _ownFlushesPerCall, _wakeWriter) = ((long)process << 32, ownFlushesPerCall, wakeWriter);

    /// <summary>Has all records that the file holds now overwritten.</summary>
    /// <returns>A mark for <see cref="HasWiped"/>.</returns>
    public long RequestWipe()
    {
        var mark = Interlocked.Increment(ref _wipesRequested);
        if (MayHaveRecords) _wakeWriter?.Invoke();
        return mark;
    }

    public bool HasWiped(long mark) => !MayHaveRecords || Volatile.Read(ref _wipesDone) >= mark;

    internal static int ProcessOf(long token) => (int)(token >> 32);

    internal void OnWiped(long mark) => Volatile.Write(ref _wipesDone, mark);

    internal long NewToken() => Interlocked.Increment(ref _lastToken);

    internal void OnOwnFlush()
    {
        if (Interlocked.Increment(ref _ownFlushes) % _ownFlushesPerCall == 0 && EntryBytesMax == 0) _wakeWriter?.Invoke();
    }

    private bool TryEmpty()
    {
        try
        {
            SharedLogFile.Empty(files, FilePath, process: 0);
            return true;
        }
        catch (LogIOException)
        {
            return false;    // the writer tries again, and reports the error
        }
    }
}
