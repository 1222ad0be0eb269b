namespace ActorBroker.Log;

/// <summary>Writes all waiting flushes to the shared log as one group, and decides which <see cref="SharedLogJob"/> is due.</summary>
/// <remarks>It has one owner, on a thread that may block.</remarks>
/// <param name="bytes">The size of the file; 0 if none is to be created.</param>
internal sealed class SharedLogWriter(SharedLog shared, long bytes) : IDisposable
{
    public const int FileBytesMin = 64 * ByteSizes.KiB;

    /// <summary>Writing more than this twice costs more than a flush of the log's own.</summary>
    public const int EntryBytesLimit = 256 * ByteSizes.KiB;

    private const int GroupBytesLimit = ByteSizes.MiB;

    /// <summary>The logs with entries that no job is flushing yet.</summary>
    private List<SharedTail> _tails = [.. shared.Unrecovered];

    private SharedLogFile? _file;
    private SharedLogJob? _job;
    private bool _isClosing;
    private byte[] _payload = [], _sectors = [];
    private long _end, _firstNeeded, _wipedEnd, _endAtLastSweep, _wipeMark;

    /// <summary>The file is to be emptied: it has failed, an earlier process has left it, or the node stops.</summary>
    private bool _isRetiring = shared.MayHaveRecords;

    /// <summary>The file is created after so many flushes that it would have saved, so that a quiet node does not pay for it.</summary>
    public long OwnFlushesBeforeCreation => Math.Max(1, bytes / EntryBytesLimit);

    /// <summary>Whether a later <see cref="Sweep"/> will have work.</summary>
    public bool HasRecords => _file is not null && _wipedEnd < _end;

    public bool IsBusy => _job is not null;

    /// <summary>Copies the ends of the first flushes' segments to the file, and flushes that once. A flush that finds no room is
    /// declined.</summary>
    /// <returns>How many of the flushes are over; at least one.</returns>
    /// <exception cref="LogIOException">The write has failed, and all are declined. The file is never flushed again.</exception>
    public int Write(ReadOnlySpan<SharedFlush> flushes)
    {
        if (_file is not { } file || _isRetiring) return flushes.Length;

        var room = Math.Min(_payload.Length, (file.WritableEnd - _end) * SharedLogSector.PayloadBytes);
        var (count, length) = (0, 0);
        for (; count < flushes.Length && length + SharedLogSector.EntryHeaderBytes + shared.EntryBytesMax <= _payload.Length; count++)
        {
            length += Add(flushes[count], _payload.AsSpan(length, (int)room - length));
        }

        try
        {
            Append(file, length);
            return count;
        }
        catch (LogIOException)
        {
            foreach (var flush in flushes) flush.IsDone = false;
            Retire();
            throw;
        }
    }

    /// <summary>Has the records wiped, unless the ring overwrites them by itself. Called at intervals, so that records that were deleted
    /// from their logs do not stay here.</summary>
    public void Sweep()
    {
        if (HasRecords && _end - _endAtLastSweep < _file!.Sectors) shared.RequestWipe();
        _endAtLastSweep = _end;
    }

    /// <summary>Call it when all logs are closed. The remaining jobs empty the file.</summary>
    public void BeginClose() => _isClosing = true;

    /// <summary>Run the job on another thread, and then call <see cref="Complete"/>.</summary>
    /// <param name="mayCreate">Whether the file may be created now.</param>
    /// <returns>Null if none is due, or one is running.</returns>
    public SharedLogJob? NextJob(bool mayCreate)
    {
        if (_job is not null) return null;
        if (_isClosing) Retire();
        if (_isRetiring) return _job = new SharedLogJob.Retirement(shared, _file, TakeTails(), shared.LastWipe, _isClosing);
        if (_file is { } file) return _job = NextReclaiming(file);

        var isWanted = mayCreate && !_isClosing && bytes > 0 && shared.OwnFlushes >= OwnFlushesBeforeCreation;
        return _job = isWanted ? new SharedLogJob.Creation(shared, bytes) : null;
    }

    /// <returns>False if the job is to be tried again after a pause.</returns>
    public bool Complete(SharedLogJob job)
    {
        Check.That(job == _job);
        _job = null;
        job.Tails.ForEach(List);
        switch (job)
        {
            case SharedLogJob.Creation { File: { } created }:
                Open(created);
                break;
            case SharedLogJob.Reclaiming { IsDone: true } done:
                (_firstNeeded, _wipedEnd) = (done.End, done.WipeFrom is null ? _wipedEnd : done.End);
                shared.OnWiped(_wipeMark = done.WipeMark);
                break;
            case SharedLogJob.Reclaiming { Failure: not null }:
                Retire();
                break;
            case SharedLogJob.Retirement { IsDone: true } done:
                (_file, _isRetiring, shared.MayHaveRecords) = (null, false, false);
                shared.OnWiped(_wipeMark = done.WipeMark);
                break;
        }

        return job.IsDone;
    }

    /// <summary>Closes the file, as a crash would. No job may be running.</summary>
    public void Dispose()
    {
        shared.EntryBytesMax = 0;
        _file?.Dispose();
        (_job as SharedLogJob.Creation)?.File?.Dispose();
    }

    /// <summary>Takes no more entries. The next job flushes the logs and empties the file.</summary>
    private void Retire() => (_isRetiring, shared.EntryBytesMax) = (shared.MayHaveRecords, 0);

    private void Open(SharedLogFile file)
    {
        var groupSectors = SharedLogSector.CountFor((int)Math.Min(GroupBytesLimit, bytes / 4));
        (_payload, _sectors) = (new byte[groupSectors * SharedLogSector.PayloadBytes], new byte[groupSectors * SharedLogSector.Bytes]);
        (_file, _end, _firstNeeded, _wipedEnd, _endAtLastSweep) = (file, file.Sectors, file.Sectors, file.Sectors, file.Sectors);
        shared.MayHaveRecords = true;
        shared.OnWiped(_wipeMark = shared.LastWipe);
        shared.EntryBytesMax = (int)Math.Min(EntryBytesLimit, bytes / 8);
    }

    /// <summary>The entry begins where the tail's last one ended, so it also covers a flush that was declined.</summary>
    /// <returns>The bytes that it takes of <paramref name="room"/>.</returns>
    private int Add(SharedFlush flush, Span<byte> room)
    {
        var (tail, from) = (flush.Tail, Math.Max(flush.Tail.LoggedBytes, flush.FlushedBytes));
        var length = flush.Bytes - from;
        flush.IsDone = length <= 0;
        if (flush.IsDone || length > Math.Min(shared.EntryBytesMax, room.Length - SharedLogSector.EntryHeaderBytes)) return 0;
        if (!tail.TryRead(room.Slice(SharedLogSector.EntryHeaderBytes, length), from)) return 0;

        SharedLogSector.WriteEntryHeader(room, tail.Token, from, length);
        (tail.LoggedBytes, flush.IsDone) = (flush.Bytes, true);
        List(tail);
        return SharedLogSector.EntryHeaderBytes + length;
    }

    private void Append(SharedLogFile file, int payloadBytes)
    {
        if (payloadBytes == 0) return;

        var count = SharedLogSector.CountFor(payloadBytes);
        var group = _sectors.AsSpan(0, count * SharedLogSector.Bytes);
        SharedLogSector.WriteGroup(group, _payload.AsSpan(0, payloadBytes), _end);
        file.Append(group, _end);
        _end += count;
    }

    private SharedLogJob.Reclaiming? NextReclaiming(SharedLogFile file)
    {
        var mark = shared.LastWipe;
        if (mark == _wipeMark && _end - _firstNeeded < file.Sectors / 4) return null;

        long? wipeFrom = mark == _wipeMark ? null : Math.Max(_wipedEnd, _end - file.Sectors);
        if (wipeFrom is { } from) file.WritableEnd = Math.Min(file.WritableEnd, from + file.Sectors);
        return new SharedLogJob.Reclaiming(file, TakeTails(), _end, wipeFrom, mark);
    }

    private void List(SharedTail tail)
    {
        if (!tail.IsListed) _tails.Add(tail);
        tail.IsListed = true;
    }

    private List<SharedTail> TakeTails()
    {
        (var taken, _tails) = (_tails, []);
        taken.ForEach(static tail => tail.IsListed = false);
        return taken;
    }
}
