using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>Whether one log may use the shared log, and for which segment. While it is enrolled, that segment only grows, so a replay
/// can never bring back what a truncation, a compaction or an erasure has removed.</summary>
/// <remarks>Owner: the log. Its flushes enroll it and end the enrollment of a sealed segment, on their own threads.</remarks>
internal sealed class SharedLogEnrollment(SharedLog shared, string folder, Action<LogIOException> failed)
{
    /// <summary>Enrolling and leaving take four fsyncs, which a log that gets only a record or two would not save again.</summary>
    private const int OwnFlushesBefore = 2;

    /// <summary>More than one, so that records that arrive during a flush are in the very next one.</summary>
    private const int PendingMax = 4;

    private readonly Lock _gate = new();
    private volatile SharedTail? _tail;
    private int _generation;
    private int _ownFlushes;
    private bool _wasDeclined;
    private (SharedTail? Tail, int Bytes) _handedOver;

    /// <summary>The flushes that have begun and are not completed.</summary>
    public int Pending { get; private set; }

    /// <summary>Whether the shared log is likely to take this segment's next bytes.</summary>
    public bool Covers(Segment active) => _tail?.BaseOffset == active.BaseOffset && !_wasDeclined && shared.EntryBytesMax > 0;

    /// <returns>Null if the log has to flush by itself, or wait for a pending flush.</returns>
    public SharedFlush? TryBegin(Segment active, Offset end)
    {
        if (_tail is not { } tail || tail.BaseOffset != active.BaseOffset || !Covers(active) || Pending == PendingMax) return null;

        var from = Math.Max(active.FlushedBytes, _handedOver.Tail == tail ? _handedOver.Bytes : 0);
        if (active.SizeInBytes - from > shared.EntryBytesMax) return null;

        (_handedOver, Pending) = ((tail, active.SizeInBytes), Pending + 1);
        return new SharedFlush(this, tail, active.FlushedBytes, active.SizeInBytes, end);
    }

    /// <returns>Whether it has made records of this log durable. One from before a truncation or a reopening has not.</returns>
    public bool Complete(SharedFlush flush)
    {
        if (flush.Owner != this) return false;
        Pending--;
        _wasDeclined |= !flush.IsDone;
        return flush.IsDone && flush.Tail == _tail;
    }

    /// <summary>The work that follows a flush of the log that begins now.</summary>
    /// <param name="isAwaited">Acknowledgements wait for the flush.</param>
    /// <returns>Null if there is none.</returns>
    public Step? AfterFlush(Segment active, bool isAwaited)
    {
        _wasDeclined = false;
        var isSmallWrite = isAwaited && active.SizeInBytes - active.FlushedBytes <= SharedLogWriter.EntryBytesLimit;
        if (isSmallWrite) shared.OnOwnFlush();
        if (_tail?.BaseOffset == active.BaseOffset) return null;

        var enrolls = isSmallWrite && ++_ownFlushes > OwnFlushesBefore && shared.EntryBytesMax > 0;
        return enrolls || _tail is not null ? new Step(this, _generation, active.BaseOffset, enrolls ? active.ShareLog() : null) : null;
    }

    /// <summary>Flushes the enrolled segment, and durably voids its entries. Precedes every change other than an append.</summary>
    /// <exception cref="LogIOException">A disk operation failed.</exception>
    public void Leave()
    {
        lock (_gate)
        {
            _generation++;
            EndTail();
        }
    }

    /// <summary>Leaves if the disk allows it. Otherwise the shared log keeps the entries until the log is opened again.</summary>
    public void Close()
    {
        try
        {
            Leave();
        }
        catch (LogIOException)
        {
            _tail?.End(isFlushed: false);
            _tail = null;
        }
    }

    private void EndTail()
    {
        if (_tail is not { } tail) return;
        if (!tail.Flush()) throw new LogIOException($"{folder}: a flush has failed", folder);

        SharedTailFile.Delete(shared.Files, folder);
        _tail = null;
        tail.End(isFlushed: true);
    }

    private void Run(Step step)
    {
        lock (_gate)
        {
            if (step.Generation != _generation || _tail?.BaseOffset >= step.Active) return;

            EndTail();
            if (step.Segment is not { } segment) return;

            var token = shared.NewToken();
            new SharedTailFile(token, step.Active).Write(shared.Files, folder);
            _tail = new SharedTail(shared.Files, folder, token, segment.Share(), failed) { BaseOffset = step.Active };
        }
    }

    /// <summary>Ends the enrollment of a sealed segment, and may enroll the active one. The flush that it follows has made that segment's
    /// name and all earlier segments durable.</summary>
    /// <param name="Segment">Null if the log is not to be enrolled. The flush releases it.</param>
    internal sealed record Step(SharedLogEnrollment Owner, int Generation, Offset Active, SharedFile? Segment)
    {
        public void Run() => Owner.Run(this);
    }
}
