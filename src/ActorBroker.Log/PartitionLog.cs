using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>One partition's log: record batches in segment files, in Kafka's format, found by offset or by time.</summary>
/// <remarks>An append has two steps: <c>Stage</c> validates a batch, assigns its offsets and buffers it, and <c>WriteStaged</c> writes all
/// staged batches. The partition's actor owns the log, which is not thread-safe, except for running its tickets. After a failed
/// change the instance refuses all work with <see cref="LogIOException"/>, except reading where <see cref="HasFailedToAppend"/>: dispose it
/// and open the folder again, which recovers. What happens at opening is in README, "Recovery".</remarks>
internal sealed class PartitionLog : IDisposable
{
    private readonly TimeProvider _clock;
    private readonly SegmentList _segments;
    private readonly EpochHistory _epochs;
    private readonly ProducerTable _producers;
    private readonly SnapshotStore _snapshots;
    private readonly LogCheckpoints _checkpoints;
    private readonly FlushProgress _flushes;
    private readonly LogReader _reader;
    private readonly TimestampSearch _search;
    private readonly ILogFiles _files;
    private readonly DeferredWrites _deferred;
    private readonly LogGuard _guard;
    private readonly LogWriter _writer;
    private readonly LogStartMover _start;
    private readonly LogCompactor _compactor;
    private readonly LogTruncator _truncator;
    private readonly WrittenEnd? _writtenEnd;
    private LogFacts _facts = LogFacts.None;

    private PartitionLog(ILogFiles files, string folder, LogSettings settings, TimeProvider clock, OpenedLog opened)
    {
        (_files, Folder, Settings, _clock) = (files, folder, settings, clock);
        (_segments, Offsets, _epochs, _producers) = (opened.Segments, opened.Offsets, opened.Epochs, opened.Producers);
        (_snapshots, _checkpoints, Recovery, _writtenEnd) = (opened.Snapshots, opened.Checkpoints, opened.Report, opened.WrittenEnd);
        _flushes = new FlushProgress(files, folder, _segments, Offsets, _epochs, _checkpoints, _producers.Aborted, _snapshots);
        _deferred = new DeferredWrites(folder);
        _reader = new LogReader(_segments);
        _search = new TimestampSearch(_segments);
        _guard = new LogGuard(folder, opened, _deferred);
        _guard.Enrollment = opened.SharedLog is { } shared ? new SharedLogEnrollment(shared, folder, _guard.FlushFailed) : null;
        _writer = new LogWriter(files, folder, opened, _guard, _flushes, _deferred, clock, BeforeControlBatch);
        _start = new LogStartMover(opened, _guard, _writer, _deferred, _reader, clock);
        _compactor = new LogCompactor(files, folder, opened, _guard, _start, _reader, _deferred, clock);
        Damage = new LogDamage(this, files);
        if (opened.HasDamageFile && _segments.First.Damage.IsKept) Damage.Load();
        if (opened.HasCutTailFile) Damage.LoadCutTail();
        else Damage.CutTail = opened.Facts.CutTail;
        Erasures = new LogErasures(this, files, _deferred);
        _truncator = new LogTruncator(opened, _writer, _start, _compactor, Erasures, _flushes, _reader, clock);
        DelayedRecords = WaitingRecords.Open(this, files, clock, opened.Facts.DelayedFrom);
    }

    public string Folder { get; }

    /// <summary>What opening found and repaired.</summary>
    public RecoveryReport Recovery { get; }

    public LogOffsets Offsets { get; }

    /// <summary>May be replaced at any time. A new <see cref="LogSettings.IndexIntervalBytes"/> applies from the next segment.</summary>
    public LogSettings Settings { get; set; }

    /// <summary>Whether rolls, flushes, retention and compaction leave their checkpoints and deletions to
    /// <see cref="BeginMaintenance"/>, and so do not wait for the disk.</summary>
    public bool DefersMaintenance
    {
        get => _deferred.IsEnabled;
        set => _deferred.IsEnabled = value;
    }

    /// <summary>Whether <see cref="BeginMaintenance"/> has work even without a new start.</summary>
    public bool HasDeferredMaintenance => _deferred.IsPending;

    public int PendingSharedFlushes => _guard.Enrollment?.Pending ?? 0;

    /// <summary>The delayed records, or null if there are none. Retention and compaction preserve the data that they need.</summary>
    public WaitingRecords? DelayedRecords { get; internal set; }

    /// <summary>The first offset that the delayed records still need; null if there are none.</summary>
    public Offset? DelayedFrom => DelayedRecords?.Kept;

    /// <summary>What reads and checks have found damaged.</summary>
    public LogDamage Damage { get; }

    /// <summary>The removal of erased keys from the segments.</summary>
    public LogErasures Erasures { get; }

    /// <summary>Whether recovery had to skip damaged batches, so that a producer's retry may not be recognized until their
    /// repair.</summary>
    public bool LacksProducerState => _producers.MissingFrom >= Offsets.Start;

    /// <summary>What the log cannot derive from its batches, in at most 4 KiB. Keep a copy outside its folder, for
    /// <see cref="RecoveryOptions.Facts"/>. It is the same array until something changes.</summary>
    public byte[] Facts => (_guard.IsUsable ? _facts = _facts.Refresh(this, _producers) : _facts).Encoded;

    internal SegmentList Segments => _segments;

    internal EpochHistory EpochHistory => _epochs;

    /// <summary>The offset of the next staged record.</summary>
    public Offset StagedEnd => _writer.StagedEnd;

    /// <summary>The base offset of the batch that contains the log start offset.</summary>
    /// <exception cref="LogIOException">A disk operation failed.</exception>
    public Offset FirstBatch => _start.FirstBatch;

    /// <summary>Epoch of the last batch; <see cref="LeaderEpoch.None"/> in a log that never had one.</summary>
    public LeaderEpoch LastEpoch => _epochs.Last;

    /// <summary>Size of all segments, without indexes and other side files.</summary>
    public long SizeInBytes => _segments.SizeInBytes;

    public int SegmentCount => _segments.Count;

    /// <summary>The base offset of the segment that is being written.</summary>
    public Offset ActiveSegmentStart => _segments.Active.BaseOffset;

    /// <summary>The oldest segment's largest timestamp, in milliseconds since 1970, and its size; null if it is empty.</summary>
    public (long NewestMs, long Bytes)? Oldest =>
        _segments.First.SizeInBytes == 0 ? null : (Retention.NewestMs(_segments, 0, Time()), _segments.First.SizeInBytes);

    /// <summary>Idempotent and transactional producers that are remembered.</summary>
    public IEnumerable<KnownProducer> Producers => _producers.All.Select(each => each.Describe());

    /// <summary>First offset of the oldest open transaction; <see cref="Offset.None"/> when none is open.</summary>
    public Offset FirstOpenTransaction => _producers.FirstOpenTransaction;

    /// <summary>The last stable offset, up to which read_committed consumers read.</summary>
    /// <remarks>Never before the log start, even if an open transaction began in records that are deleted.</remarks>
    public Offset LastStable => FirstUndecided is var first && first == Offset.None
        ? Offsets.HighWatermark
        : Offset.Max(Offsets.Start, Offset.Min(Offsets.HighWatermark, first));

    /// <summary>
    /// Whether writing new batches or their side files failed, for example on a full disk. Existing data is intact and readable; any other
    /// operation requires reopening the log.
    /// </summary>
    /// <remarks>False after any other failure: a failed flush may have lost data that is still in the page cache, and an interrupted change
    /// leaves files that this instance does not know.</remarks>
    public bool HasFailedToAppend => _guard.HasFailedToAppend;

    /// <summary>Opens the log in a folder, which is created when missing; recovers it when it was not closed properly.</summary>
    /// <exception cref="LogCorruptException">Something that was durable is damaged or missing. Nothing was changed.</exception>
    /// <exception cref="LogIOException">A disk operation failed.</exception>
    public static PartitionLog Open(ILogFiles files, string folder, LogSettings settings, TimeProvider clock) =>
        new(files, folder, settings, clock, new LogOpener(files, folder, settings, clock, options: null).Open());

    /// <summary>Opens a log that lists its damage for repair.</summary>
    /// <exception cref="LogCorruptException">The damage leaves the log's offsets or epochs unknown.</exception>
    /// <exception cref="LogIOException">A disk operation failed.</exception>
    public static PartitionLog Open(ILogFiles files, string folder, LogSettings settings, TimeProvider clock, RecoveryOptions options) =>
        new(files, folder, settings, clock, new LogOpener(files, folder, settings, clock, options).Open());

    /// <summary>Ignores producer state from before an offset: those batches were copied from a cluster with its own producer ids.</summary>
    /// <param name="end">The end of the copied batches, or zero if there are none. The value is not persisted.</param>
    public void IgnoreProducersBefore(Offset end) => _producers.CopiedEnd = end;

    /// <summary>Whether the log still has state for this producer.</summary>
    public bool HasProducer(long producerId) => _producers.Has(producerId);

    /// <summary>Whether a retry of this producer may go unrecognized, because the log <see cref="LacksProducerState"/>.</summary>
    public bool MayLackLastBatchOf(long producerId) => LacksProducerState && _producers.MayLackLastBatchOf(producerId);

    /// <summary>Produce path 4/8 (a): checks the sequence numbers, stamps the offsets in place, and stages the batch for
    /// <see cref="WriteStaged"/>. Next: <c>LeaderState.WriteStagedBatches</c>.</summary>
    /// <param name="batch">One whole batch that <see cref="BatchCheck"/> passed. Base offset and epoch are overwritten in place. The
    /// caller keeps the buffer alive and untouched until <see cref="WriteStaged"/> returns.</param>
    /// <param name="epoch">The leader's; not below the last one written.</param>
    /// <param name="isAfterUnwritten">An earlier batch of this producer may not have been written, so the batch is out of order if the
    /// producer is unknown.</param>
    /// <param name="before">A control batch for delayed records, staged directly before the batch if that is accepted.</param>
    /// <returns>The offsets, or why nothing will be written; a producer's duplicate gets the original offsets.</returns>
    /// <remarks>Allocates nothing, except for a producer id that is new.</remarks>
    public AppendResult Stage(Memory<byte> batch, LeaderEpoch epoch, bool isAfterUnwritten = false, byte[]? before = null) =>
        _writer.Stage(batch, epoch, isAfterUnwritten, before, Settings);

    /// <summary>Whether a batch continues its producer's sequence, and so is neither a retry nor out of order. Changes nothing.</summary>
    public bool IsNextOfProducer(BatchView batch, bool isAfterUnwritten) =>
        _producers.Validate(batch, isAfterUnwritten, Time().DeletionMs, Settings.ProducerExpiry, out _) == AppendVerdict.Appended;

    /// <summary>Like <see cref="Stage"/>, for a batch from the leader's log. Keeps its offsets and epoch, and checks neither sequence
    /// numbers nor size: the segment size may have been lowered since the leader wrote it.</summary>
    /// <param name="batch">One whole batch, its CRC checked, that begins where this log ends.</param>
    public AppendResult StageReplicated(ReadOnlyMemory<byte> batch) => _writer.StageReplicated(batch, Settings);

    /// <summary>Writes everything staged: one write per segment it goes to. Readable afterwards, durable after a flush.</summary>
    /// <exception cref="LogIOException">A disk operation failed. The tail is unknown: dispose and reopen.</exception>
    public void WriteStaged() => _writer.WriteStaged(Settings, mayBuffer: false);

    /// <summary>Like <see cref="WriteStaged"/>, for batches that count only once they are durable. If the shared log is about to get them,
    /// they stay in memory until there are enough for a write, and the end of the process takes those that are not durable.</summary>
    public void BufferStaged() => _writer.WriteStaged(Settings, mayBuffer: DelayedRecords is null);

    /// <summary>Writes what <see cref="BufferStaged"/> has kept in memory.</summary>
    public void WriteBuffered() => _writer.WriteBuffered();

    /// <summary>A copy of the staged batches, which saves reading them back after <see cref="WriteStaged"/>.</summary>
    /// <returns>Null if there are none, or more than <paramref name="bytesMax"/> bytes.</returns>
    public BatchLease? CopyStaged(int bytesMax) => _writer.CopyStaged(bytesMax);

    /// <summary>Whether the log has done more than appending and reading data batches since the last call: a control batch, a roll, a
    /// flush, or any other change of its files. Damage is reported by <see cref="Damage"/>.</summary>
    public bool TakeMark()
    {
        var wasMarked = _guard.IsMarked;
        _guard.IsMarked = false;
        return wasMarked;
    }

    /// <summary><see cref="Stage"/> and <see cref="WriteStaged"/>.</summary>
    public AppendResult Append(Memory<byte> batch, LeaderEpoch epoch)
    {
        var result = Stage(batch, epoch);
        WriteStaged();
        return result;
    }

    /// <summary>Reads whole batches, from the one that holds <paramref name="from"/> on; it may begin before.</summary>
    /// <param name="from">Where to read, <see cref="LogOffsets.Start"/> to <see cref="LogOffsets.End"/>.</param>
    /// <param name="end">Batches that begin at or after this offset are not returned. Pass the high watermark, the last stable offset or
    /// the log end.</param>
    /// <param name="bytesMax">The maximum size of the result.</param>
    /// <param name="firstBatchWhole">Return the first batch even when it alone is above the bound.</param>
    /// <returns>The batches below <paramref name="end"/>, from one segment only.</returns>
    /// <exception cref="LogCorruptException">The first batch is damaged. In a log opened without <see cref="RecoveryOptions"/>, damage in
    /// any of the batches throws.</exception>
    public LogRead Read(Offset from, Offset end, int bytesMax, bool firstBatchWhole)
    {
        _guard.EnsureReadable();
        Check.That(!_writer.HasStaged);
        if (from < Offsets.Start || from > Offsets.End) return new LogRead(ReadOutcome.OffsetOutOfRange, null, from);
        end = Offset.Min(end, Offsets.End);
        return from >= end ? new LogRead(ReadOutcome.Ok, null, from) : _reader.Read(from, end, bytesMax, firstBatchWhole);
    }

    /// <summary>The disk reads that <see cref="Read"/> would wait for, or null if its bytes are in the page cache. The caller must run the
    /// result.</summary>
    public ColdRead? FindColdRead(Offset from, int bytesMax)
    {
        _guard.EnsureReadable();
        return from < Offsets.Start || from >= Offsets.End ? null : _reader.FindCold(from, bytesMax);
    }

    /// <summary>Reads the one batch that holds an offset. It needs fewer system calls than <see cref="Read"/> unless reads are
    /// sequential.</summary>
    /// <returns>Null if the offset is not in the log.</returns>
    /// <exception cref="LogCorruptException">The batch is damaged.</exception>
    public BatchLease? ReadBatch(Offset offset)
    {
        _guard.EnsureReadable();
        Check.That(!_writer.HasStaged);
        return offset < Offsets.Start || offset >= Offsets.End ? null : _reader.ReadBatch(offset).Batches;
    }

    /// <summary>The aborted transactions with records between two offsets, except those that compaction has removed.</summary>
    public IReadOnlyList<AbortedTransaction> AbortedBetween(Offset from, Offset end) => _compactor.AbortedBetween(from, end);

    /// <summary>Whether a producer's transaction, begun in that epoch, is open here.</summary>
    public bool HasOpenTransaction(long producerId, short epoch) => _producers.HasOpenTransaction(producerId, epoch);

    /// <summary>
    /// The first offset at which <see cref="Read"/> finds a consumer-visible record, or <paramref name="end"/> if there is none before it.
    /// Reads only headers.
    /// </summary>
    public Offset SkipEmpty(Offset from, Offset end)
    {
        _guard.EnsureReadable();
        Check.That(!_writer.HasStaged && from >= Offsets.Start);
        return _reader.SkipEmpty(from, Offset.Min(end, Offsets.End));
    }

    /// <summary>About how many bytes of batches lie from an offset on to the end of the log; never less than there are.</summary>
    /// <param name="from"><see cref="LogOffsets.Start"/> to <see cref="LogOffsets.End"/>.</param>
    public long BytesFrom(Offset from)
    {
        _guard.EnsureReadable();
        Check.That(Offsets.Start <= from && from <= Offsets.End);
        if (from == Offsets.End) return 0;
        var index = _segments.IndexOf(from);
        long bytes = _segments[index].SizeInBytes - _segments[index].PositionOf(from);
        for (var later = index + 1; later < _segments.Count; later++)
        {
            bytes += _segments[later].SizeInBytes;
        }

        return bytes;
    }

    /// <summary>The first record below <paramref name="end"/> whose timestamp is at least <paramref name="timestampMs"/>.</summary>
    public TimestampHit? FindByTimestamp(long timestampMs, Offset end) => FindByTimestamp(timestampMs, Offsets.Start, end);

    /// <summary>The same from an offset on, which must be in the log or at its end.</summary>
    public TimestampHit? FindByTimestamp(long timestampMs, Offset start, Offset end)
    {
        _guard.EnsureReadable();
        Check.That(!_writer.HasStaged);
        return _search.FirstFrom(timestampMs, start, Offset.Min(end, Offsets.End));
    }

    /// <summary>The record below <paramref name="end"/> with the largest timestamp, the first of several; null when none has one.</summary>
    public TimestampHit? FindMaxTimestamp(Offset end) => FindMaxTimestamp(Offsets.Start, end);

    /// <summary>The same from an offset on, which must be in the log or at its end.</summary>
    public TimestampHit? FindMaxTimestamp(Offset start, Offset end)
    {
        _guard.EnsureReadable();
        Check.That(!_writer.HasStaged);
        return _search.Largest(start, Offset.Min(end, Offsets.End));
    }

    /// <summary>Where an epoch ends here: OffsetForLeaderEpoch.</summary>
    public EpochEnd EndOfEpoch(LeaderEpoch requested)
    {
        var end = _epochs.EndOf(requested, Offsets.End);
        return end.EndOffset == Offset.None ? end : end with { EndOffset = Offset.Max(end.EndOffset, Offsets.Start) };
    }

    /// <summary>The start offset of each epoch, in ascending order. The first may start just below the log start offset, because the epoch
    /// of the last deleted record is kept.</summary>
    public IEnumerable<(LeaderEpoch Epoch, Offset Start)> Epochs
    {
        get
        {
            var before = FirstBatch + -1;    // opening keeps the epochs of the whole first segment
            for (var i = 0; i < _epochs.Count; i++)
            {
                if (i == _epochs.Count - 1 || _epochs[i + 1].Start > before)
                {
                    yield return (_epochs[i].Epoch, Offset.Max(_epochs[i].Start, before));
                }
            }
        }
    }

    /// <summary>Epoch of the batch at an offset; <see cref="LeaderEpoch.None"/> when it is not known.</summary>
    public LeaderEpoch EpochAt(Offset offset) => _epochs.At(offset);

    /// <summary>The location of the batch that contains an offset, for diagnostics.</summary>
    /// <param name="offset">From <see cref="LogOffsets.Start"/>, below <see cref="LogOffsets.End"/>.</param>
    public (string File, long Position) PlaceOf(Offset offset)
    {
        _guard.EnsureReadable();
        Check.That(Offsets.Start <= offset && offset < Offsets.End);
        var segment = _segments[_segments.IndexOf(offset)];
        return (segment.Path, segment.PositionOf(offset));
    }

    /// <summary>Durably removes everything from <paramref name="end"/> on, including the whole batch that contains it.</summary>
    /// <param name="end">From the high watermark to the log's end.</param>
    public void TruncateTo(Offset end)
    {
        EnsureChangeable();
        Check.That(Offsets.HighWatermark <= end && end <= Offsets.End);
        if (end == Offsets.End) return;
        _guard.Change(() => _truncator.TruncateTo(end, Damage, Settings));
    }

    /// <summary>Moves the log's start up, durably, and deletes the segments that lie wholly below it.</summary>
    /// <param name="newStart">At most the high watermark. The call has no effect unless it is above the current start.</param>
    public void DeleteBefore(Offset newStart)
    {
        EnsureChangeable();
        Check.That(newStart <= Offsets.HighWatermark);
        if (newStart <= Offsets.Start) return;
        _guard.Change(() => _start.MoveTo(newStart, Settings));
    }

    /// <summary>Makes a new start durable ahead of <see cref="DeleteBefore"/>, which then needs no fsync for it. Blocks; any thread.
    /// The owner must not move the start until this returns.</summary>
    /// <param name="newStart">Above the current start, and at most the high watermark.</param>
    /// <exception cref="LogIOException">A disk operation failed. After reopening, the log has either the old or the new start.</exception>
    public void PrepareDeleteBefore(Offset newStart) => _checkpoints.WriteLogStart(newStart);

    /// <summary>Whether a deletion up to this offset would move the start, or remove a segment that lies below it.</summary>
    public bool HasRecordsBefore(Offset start) =>
        start > Offsets.Start || (start == Offsets.Start && _segments.First.SizeInBytes > 0 && _segments.First.End <= start);

    /// <summary>Begins the deferred checkpoints and deletions. Give the ticket to a thread that may block, then call
    /// <see cref="CompleteMaintenance"/>. One may be under way; the log stays usable meanwhile.</summary>
    /// <param name="newStart">A start to make durable, from the current one to the high watermark, or null.</param>
    public MaintenanceTicket BeginMaintenance(Offset? newStart) => _start.BeginMaintenance(newStart, Settings);

    /// <summary>Moves the start to the ticket's, if it still has one. The segments below it are deleted by the next ticket.</summary>
    /// <exception cref="LogIOException">The ticket or its flush failed. The log rejects further changes.</exception>
    public void CompleteMaintenance(MaintenanceTicket ticket) => _start.CompleteMaintenance(ticket, Settings);

    /// <summary>Deletes the oldest segments that are too old or too many.</summary>
    /// <param name="age">Since the largest timestamp of a segment; null: keep regardless of age.</param>
    /// <param name="bytes">At least this much stays; null: keep regardless of size.</param>
    /// <param name="highWatermark">Only segments entirely below it are deleted.</param>
    /// <returns>Number of segments deleted.</returns>
    public int ApplyRetention(TimeSpan? age, long? bytes, Offset highWatermark)
    {
        EnsureChangeable();
        var expired = CountExpired(age, bytes, highWatermark);
        if (expired > 0) _guard.Change(() => _start.DeleteOldest(expired, Settings));
        return expired;
    }

    /// <summary>Where the log would start after <see cref="ApplyRetention"/>.</summary>
    public Offset RetentionStart(TimeSpan? age, long? bytes, Offset highWatermark) =>
        CountExpired(age, bytes, highWatermark) is > 0 and var count ? Offset.Max(Offsets.Start, _segments[count - 1].End) : Offsets.Start;

    /// <summary>The offset up to which the log is compacted. Below it, each key occurs at most once. Survives a restart.</summary>
    public Offset CleanedTo => _compactor.CleanedTo;

    /// <summary>Whether compaction has work now or later: a sealed segment is uncompacted, or tombstones remain.</summary>
    public bool HasCleaningAhead => _compactor.HasCleaningAhead;

    /// <summary>When the active segment began, by its first timestamp; null if it is empty.</summary>
    /// <remarks>The time of the last write replaces a timestamp that cannot be the time of writing, as in a backfill.</remarks>
    public long? ActiveSinceMs
    {
        get
        {
            if (_segments.Active.SizeInBytes == 0) return null;
            var (first, written) = (_segments.Active.FirstTimestamp(), _segments.Active.LastWriteMs(Time()));
            return first >= 0 && first <= written && written - first <= Settings.SegmentAge.TotalMilliseconds ? first : written;
        }
    }

    /// <summary>Closes the active segment, which must not be empty, so that it can be compacted after the next flush.</summary>
    public void Roll()
    {
        EnsureChangeable();
        _guard.ChangeConcurrently(() => _writer.Roll(Settings));
    }

    /// <summary>Whether the log meets the compaction thresholds.</summary>
    public bool IsCleaningDue(CleaningRules rules)
    {
        _guard.EnsureUsable();
        return PlanCleaning(rules) is not null;
    }

    /// <summary>Starts a compaction, replacing any unfinished one.</summary>
    /// <param name="keysMax">The capacity of the key map, at 32 bytes per key. Further keys are left for the next compaction.</param>
    /// <returns>Null if no compaction is due.</returns>
    public LogCleaning? BeginCleaning(CleaningRules rules, int keysMax)
    {
        _guard.EnsureUsable();
        Check.That(keysMax > 0);
        return PlanCleaning(rules) is { } plan ? _compactor.Begin(plan, keysMax, Settings) : null;
    }

    /// <summary>Applies a finished compaction step, replacing its input segments with its output.</summary>
    public void CompleteStep(LogCleaning cleaning, CleaningStep step)
    {
        _guard.EnsureUsable();
        cleaning.Complete(step, FirstBatch, SwapInCleaned);
    }

    /// <summary>Checkpoints how far the log is compacted. Call after the last step.</summary>
    public void CompleteCleaning(LogCleaning cleaning) => _compactor.Complete(cleaning);

    /// <summary>Resets the log to empty at a higher offset, for a follower that is behind the leader's log start offset.</summary>
    /// <param name="before">Epoch of the record before <paramref name="at"/>; null: not known.</param>
    public void StartOver(Offset at, LeaderEpoch? before = null) => StartOverWith(at, before, producers: null);

    /// <summary>A snapshot of the producer state that the batches from <paramref name="start"/> on do not restore.</summary>
    /// <param name="start">At most the last stable offset.</param>
    public byte[] ProducersBefore(Offset start) => ProducerSnapshot.Encode(_producers.Before(start), start);

    /// <summary>Like <see cref="StartOver"/>, for a log whose earlier records are stored elsewhere.</summary>
    /// <param name="producers">The leader's <see cref="ProducersBefore"/> for this offset, or null.</param>
    public void StartOverWith(Offset at, LeaderEpoch? before, byte[]? producers)
    {
        EnsureChangeable();
        Check.That(at >= Offsets.Start);
        _guard.Change(() => _truncator.StartOver(at, before, producers, Settings));
    }

    /// <summary>Begins a flush of everything written so far. Give <see cref="FlushTicket.Run"/> to a thread that may block, then call
    /// <see cref="CompleteFlush"/>. Several may be under way.</summary>
    /// <param name="isAwaited">Acknowledgements wait for it, so the log prepares to use the shared log.</param>
    public FlushTicket BeginFlush(bool isAwaited = false) => _writer.BeginFlush(isAwaited);

    /// <summary>Begins to make everything written so far durable in the <see cref="RecoveryOptions.SharedLog"/>. Give the result to its
    /// writer, then call <see cref="CompleteSharedFlush"/>. A few may be under way.</summary>
    /// <returns>Null if that takes a flush of the log's own, or has to wait for the <see cref="PendingSharedFlushes"/>.</returns>
    public SharedFlush? TryBeginSharedFlush() => _writer.TryBeginSharedFlush();

    /// <returns>Whether the records before the flush's end are durable now.</returns>
    public bool CompleteSharedFlush(SharedFlush flush) => _writer.CompleteSharedFlush(flush);

    /// <summary>Records the result of a flush.</summary>
    /// <exception cref="LogIOException">The flush failed. Durability is unknown, and the log rejects further operations.</exception>
    public void CompleteFlush(FlushTicket ticket) => _writer.CompleteFlush(ticket, Settings);

    /// <summary>Notes the high watermark for <see cref="RecoveryReport.Committed"/> now, as each write and flush does.</summary>
    public void NoteOffsets() => _writer.NoteOffsets();

    /// <summary>Makes everything written so far durable; blocks.</summary>
    public void Flush() => _writer.Flush(Settings);

    /// <summary>Flushes, writes the clean-close marker so that the next open need not scan, and closes the files.</summary>
    public void Close()
    {
        EnsureChangeable();
        if (_guard.HasCleanMarker)
        {
            _checkpoints.Deferred?.Run();
        }
        else
        {
            DefersMaintenance = false;
            _guard.ChangeSideFiles(_guard.FinishMaintenance);
            Flush();
            _guard.ChangeSideFiles(() => _guard.Enrollment?.Leave());
            var closer = new LogCloser(this, _files, _checkpoints, _producers, _snapshots);
            _guard.ChangeSideFiles(() => closer.Close(_flushes, _deferred, _clock));
        }

        if (Recovery.LostEnd is null) ConsumeLostTailMarker();
        _writtenEnd?.Close();
        DelayedRecords?.Save();
        Dispose();
    }

    /// <summary>Closes the file handles as a crash would. It flushes only a segment that depends on the shared log.</summary>
    public void Dispose()
    {
        _guard.MarkClosed();
        _guard.Enrollment?.Close();
        _deferred.Close();
        _segments.Dispose();
        _writtenEnd?.Dispose();
        DelayedRecords?.Dispose();
        _producers.Aborted?.Dispose();
    }

    /// <summary>Changes a segment for a <see cref="RangeRepair"/>.</summary>
    internal void Repair(Action change)
    {
        EnsureChangeable();
        _guard.Change(change);
        _reader.Forget();
    }

    /// <summary>Abandons a compaction that may have read a segment before its repair.</summary>
    /// <param name="mustStartOver">The repair may bring back superseded records, which must go before their tombstones do.</param>
    internal void ForgetCompaction(bool mustStartOver)
    {
        _compactor.Abandon();
        if (!mustStartOver) return;
        _compactor.ClearCheckpoint();
        _flushes.FlushFolder();
    }

    /// <summary>Completes the producer state that recovery had to build without some batches.</summary>
    /// <param name="isUrgent">If false, the replay is postponed until all skipped batches are repaired, because it may read a whole
    /// segment.</param>
    internal void ReplayProducersAfterRepair(bool isUrgent)
    {
        if (_producers.MissingFrom != Offset.None && (isUrgent || Damage.Find(_producers.MissingFrom, Offsets.End) is null))
        {
            Repair(() => ProducerReplay.Run(_segments, _snapshots, _producers, Offsets.End, _clock, Settings, []));
        }
    }

    /// <summary>Replaces segments with the one in the staging directory.</summary>
    internal void SwapInCleaned(IReadOnlyList<Segment> covered, int sizeInBytes) => _compactor.SwapIn(covered, sizeInBytes, Settings);

    internal void ConsumeLostTailMarker() => _writer.ConsumeLostTailMarker();

    /// <summary>The transaction markers in [from, end) that the log remembers without their batches.</summary>
    internal Dictionary<Offset, byte[]> MarkersBetween(Offset from, Offset end) => LostMarkers.Between(_producers, from, end, Time().NowMs);

    internal bool MayHaveUnknownMarker(Offset from, Offset end) => LostMarkers.MayBeUnknown(_producers, from, end);

    /// <summary>The first offset whose transaction has no known outcome.</summary>
    private Offset FirstUndecided => _producers.UndecidedFrom != Offset.None && LacksProducerState
        ? _producers.UndecidedFrom
        : FirstOpenTransaction;

    /// <summary>Plans the next compaction. A damaged log is not compacted until it is repaired. The control batches of delayed records
    /// expire like transaction markers, but only below <c>DelayedRecords.Kept</c>.</summary>
    private CleaningPlan? PlanCleaning(CleaningRules rules) => Damage.Ranges.Count > 0
        ? null
        : _compactor.Plan(
            DelayedRecords?.Kept < rules.TombstonesMax ? rules with { TombstonesMax = DelayedRecords.Kept } : rules, LastStable);

    private void BeforeControlBatch(BatchView batch)
    {
        WaitingRecords.BeforeAppend(this, _files, _clock, batch);
        Erasures.BeforeAppend(batch);
    }

    private int CountExpired(TimeSpan? age, long? bytes, Offset end)
    {
        // A follower's Kept can be below the start that its leader has set.
        var kept = DelayedRecords is null ? end : Offset.Max(DelayedRecords.Kept, Offsets.Start);
        end = Offset.Min(Offset.Min(end, Offsets.HighWatermark), kept);
        return Retention.CountExpired(_segments, Offsets.Start, age, bytes, end, Time());
    }

    private void EnsureChangeable()
    {
        _guard.EnsureUsable();
        Check.That(!_writer.HasStaged);
    }

    private RetentionTime Time() => RetentionTime.Of(_clock);
}
