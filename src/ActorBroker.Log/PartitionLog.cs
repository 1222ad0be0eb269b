using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>One partition's log: record batches in segment files, in Kafka's format, found by offset or by time.</summary>
/// <remarks>An append has two steps: <c>Stage</c> validates a batch, assigns its offsets and buffers it, and <c>WriteStaged</c> writes all
/// staged batches. The partition's actor owns the log, which is not thread-safe, except for running its tickets. After a failed
/// change the instance refuses all work with <see cref="LogIOException"/>, except reading where <see cref="HasFailedToAppend"/>: dispose it
/// and open the folder again, which recovers. What happens at opening is in README, "Recovery".</remarks>
public sealed class PartitionLog : IDisposable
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
    private readonly List<StagedBatch> _staged = [];
    private readonly ILogFiles _files;
    private readonly DeferredWrites _deferred;
    private readonly LogStartMover _start;
    private readonly WrittenEnd? _writtenEnd;
    private CleanerCheckpoint? _cleanerCheckpoint;
    private LogCleaning? _cleaning;
    private LogFacts _facts = LogFacts.None;
    private Offset _stagedEnd;
    private LeaderEpoch _stagedEpoch;
    private bool _hasCleanMarker;
    private bool _hasLostTailMarker;
    private bool _isClosed;
    private volatile LogIOException? _failure;
    private bool _canBeRead;

    private PartitionLog(ILogFiles files, string folder, LogSettings settings, TimeProvider clock, OpenedLog opened)
    {
        (_files, Folder, Settings, _clock) = (files, folder, settings, clock);
        (_segments, Offsets, _epochs, _producers) = (opened.Segments, opened.Offsets, opened.Epochs, opened.Producers);
        (_snapshots, _checkpoints, Recovery, _hasCleanMarker) =
            (opened.Snapshots, opened.Checkpoints, opened.Report, opened.HasCleanMarker);
        _flushes = new FlushProgress(files, folder, _segments, Offsets, _epochs, _checkpoints, _producers.Aborted, _snapshots);
        _deferred = new DeferredWrites(folder);
        _reader = new LogReader(_segments);
        _search = new TimestampSearch(_segments);
        _start = new LogStartMover(this, opened, _deferred, _reader, clock);
        (_stagedEnd, _stagedEpoch, _writtenEnd) = (Offsets.End, _epochs.Last, opened.WrittenEnd);
        (Damage, _hasLostTailMarker) = (new LogDamage(this, files), Recovery.MayLackTail);
        if (opened.HasDamageFile && _segments.First.Damage.IsKept) Damage.Load();
        if (opened.HasCutTailFile) Damage.LoadCutTail();
        else Damage.CutTail = opened.Facts.CutTail;
        Erasures = new LogErasures(this, files, _deferred);
        Waiting = WaitingRecords.Open(this, files, clock, opened.Facts.DelayedFrom);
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

    /// <summary>The delayed records, or null if there are none. Retention and compaction preserve the data that they need.</summary>
    public WaitingRecords? Waiting { get; internal set; }

    /// <summary>What reads and checks have found damaged.</summary>
    public LogDamage Damage { get; }

    /// <summary>The removal of erased keys from the segments.</summary>
    public LogErasures Erasures { get; }

    /// <summary>Whether recovery had to skip damaged batches, so that a producer's retry may not be recognized until their
    /// repair.</summary>
    public bool LacksProducerState => _producers.MissingFrom >= Offsets.Start;

    /// <summary>What the log cannot derive from its batches, in at most 4 KiB. Keep a copy outside its folder, for
    /// <see cref="RecoveryOptions.Facts"/>. It is the same array until something changes.</summary>
    public byte[] Facts => (_isClosed || _failure is not null ? _facts : _facts = _facts.Refresh(this, _producers)).Encoded;

    internal SegmentList Segments => _segments;

    internal EpochHistory EpochHistory => _epochs;

    /// <summary>The offset of the next staged record.</summary>
    public Offset StagedEnd => _stagedEnd;

    /// <summary>The base offset of the batch that contains the log start offset.</summary>
    /// <exception cref="LogIOException">A disk operation failed.</exception>
    public Offset FirstBatch
    {
        get
        {
            EnsureReadable();
            var start = Offsets.Start;
            if (start == Offsets.End) return start;
            var segment = _segments[_segments.IndexOf(start)];
            return start == segment.BaseOffset ? start : segment.Locate(start).BaseOffset;
        }
    }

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
    public bool HasFailedToAppend => _canBeRead && !_isClosed;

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
    public AppendResult Stage(Memory<byte> batch, LeaderEpoch epoch, bool isAfterUnwritten = false, byte[]? before = null)
    {
        EnsureUsable();
        Check.That(epoch >= _stagedEpoch && epoch != LeaderEpoch.None);
        var view = BatchView.Trust(batch.Span);
        if (batch.Length > Settings.SegmentBytes || before?.Length > Settings.SegmentBytes)
        {
            return AppendResult.Refused(AppendVerdict.TooLargeForSegment);
        }

        var time = Time();
        var verdict = _producers.Validate(view, isAfterUnwritten, time.DeletionMs, Settings.ProducerExpiry, out var original);
        if (verdict == AppendVerdict.Duplicate)
        {
            return new AppendResult(verdict, original.BaseOffset, original.LastOffset, original.Timestamp);
        }

        if (verdict != AppendVerdict.Appended) return AppendResult.Refused(verdict);
        if (before is not null) Stage(before, epoch);
        BatchView.Stamp(batch.Span, _stagedEnd, epoch);
        return StageValidated(batch, view, time);
    }

    /// <summary>Whether a batch continues its producer's sequence, and so is neither a retry nor out of order. Changes nothing.</summary>
    public bool IsNextOfProducer(BatchView batch, bool isAfterUnwritten) =>
        _producers.Validate(batch, isAfterUnwritten, Time().DeletionMs, Settings.ProducerExpiry, out _) == AppendVerdict.Appended;

    /// <summary>Like <see cref="Stage"/>, for a batch from the leader's log. Keeps its offsets and epoch, and checks neither sequence
    /// numbers nor size: the segment size may have been lowered since the leader wrote it.</summary>
    /// <param name="batch">One whole batch, its CRC checked, that begins where this log ends.</param>
    public AppendResult StageReplicated(ReadOnlyMemory<byte> batch)
    {
        EnsureUsable();
        var view = BatchView.Trust(batch.Span);
        Check.That(view.BaseOffset == _stagedEnd);
        Check.That(view.Epoch >= _stagedEpoch);
        return StageValidated(batch, view, Time());
    }

    /// <summary>Writes everything staged: one write per segment it goes to. Readable afterwards, durable after a flush.</summary>
    /// <exception cref="LogIOException">A disk operation failed. The tail is unknown: dispose and reopen.</exception>
    public void WriteStaged()
    {
        EnsureUsable();
        if (_staged.Count == 0) return;
        try
        {
            ConsumeCleanMarker();
            ConsumeLostTailMarker();
            var activeBefore = _segments.Active.BaseOffset;
            _segments.Append(_staged, Settings);
            Check.That(_segments.Active.End == _stagedEnd);
            Offsets.AppendedTo(_stagedEnd);
            _writtenEnd?.Write(Offsets, _stagedEpoch);
            if (_segments.Active.BaseOffset != activeBefore) OnRolled();
        }
        catch (Exception failure)
        {
            _canBeRead = failure is LogIOException and not LogCorruptException && _failure is null;
            throw Failed(failure);
        }
        finally
        {
            _staged.Clear();
        }
    }

    /// <summary>A copy of the staged batches, which saves reading them back after <see cref="WriteStaged"/>.</summary>
    /// <returns>Null if there are none, or more than <paramref name="bytesMax"/> bytes.</returns>
    public BatchLease? CopyStaged(int bytesMax) => StagedBatch.Copy(_staged, bytesMax);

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
        EnsureReadable();
        Check.That(_staged.Count == 0);
        if (from < Offsets.Start || from > Offsets.End) return new LogRead(ReadOutcome.OffsetOutOfRange, null, from);
        end = Offset.Min(end, Offsets.End);
        return from >= end ? new LogRead(ReadOutcome.Ok, null, from) : _reader.Read(from, end, bytesMax, firstBatchWhole);
    }

    /// <summary>The disk reads that <see cref="Read"/> would wait for, or null if its bytes are in the page cache. The caller must run the
    /// result.</summary>
    public ColdRead? FindColdRead(Offset from, int bytesMax)
    {
        EnsureReadable();
        return from < Offsets.Start || from >= Offsets.End ? null : _reader.FindCold(from, bytesMax);
    }

    /// <summary>Reads the one batch that holds an offset. It needs fewer system calls than <see cref="Read"/> unless reads are
    /// sequential.</summary>
    /// <returns>Null if the offset is not in the log.</returns>
    /// <exception cref="LogCorruptException">The batch is damaged.</exception>
    public BatchLease? ReadBatch(Offset offset)
    {
        EnsureReadable();
        Check.That(_staged.Count == 0);
        return offset < Offsets.Start || offset >= Offsets.End ? null : _reader.ReadBatch(offset).Batches;
    }

    /// <summary>The aborted transactions with records between two offsets, except those that compaction has removed.</summary>
    public IReadOnlyList<AbortedTransaction> AbortedBetween(Offset from, Offset end)
    {
        EnsureReadable();
        if (_producers.Aborted is not { Newest: var newest } aborted || newest < from) return [];
        var cleanedTo = CleanedTo;
        return aborted.Find(Offset.Max(from, cleanedTo), end);
    }

    /// <summary>Whether a producer's transaction, begun in that epoch, is open here.</summary>
    public bool HasOpenTransaction(long producerId, short epoch) => _producers.HasOpenTransaction(producerId, epoch);

    /// <summary>
    /// The first offset at which <see cref="Read"/> finds a consumer-visible record, or <paramref name="end"/> if there is none before it.
    /// Reads only headers.
    /// </summary>
    public Offset SkipEmpty(Offset from, Offset end)
    {
        EnsureReadable();
        Check.That(_staged.Count == 0 && from >= Offsets.Start);
        return _reader.SkipEmpty(from, Offset.Min(end, Offsets.End));
    }

    /// <summary>About how many bytes of batches lie from an offset on to the end of the log; never less than there are.</summary>
    /// <param name="from"><see cref="LogOffsets.Start"/> to <see cref="LogOffsets.End"/>.</param>
    public long BytesFrom(Offset from)
    {
        EnsureReadable();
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
        EnsureReadable();
        Check.That(_staged.Count == 0);
        return _search.FirstFrom(timestampMs, start, Offset.Min(end, Offsets.End));
    }

    /// <summary>The record below <paramref name="end"/> with the largest timestamp, the first of several; null when none has one.</summary>
    public TimestampHit? FindMaxTimestamp(Offset end) => FindMaxTimestamp(Offsets.Start, end);

    /// <summary>The same from an offset on, which must be in the log or at its end.</summary>
    public TimestampHit? FindMaxTimestamp(Offset start, Offset end)
    {
        EnsureReadable();
        Check.That(_staged.Count == 0);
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
        EnsureReadable();
        Check.That(Offsets.Start <= offset && offset < Offsets.End);
        var segment = _segments[_segments.IndexOf(offset)];
        return (segment.Path, segment.PositionOf(offset));
    }

    /// <summary>Durably removes everything from <paramref name="end"/> on, including the whole batch that contains it.</summary>
    /// <param name="end">From the high watermark to the log's end.</param>
    public void TruncateTo(Offset end)
    {
        EnsureUsable();
        Check.That(_staged.Count == 0);
        Check.That(Offsets.HighWatermark <= end && end <= Offsets.End);
        if (end == Offsets.End) return;
        Change(() =>
        {
            var segment = _segments[_segments.IndexOf(end)];
            var (position, baseOffset) = segment.Locate(end);
            var damage = baseOffset < end ? Damage.Find(baseOffset, end) : null;
            end = damage is null ? baseOffset : end;    // the earlier part of a damaged range may be committed
            Check.That(Offsets.HighWatermark <= end);
            _writtenEnd?.DeleteDurably();
            _checkpoints.LowerRecoveryPoint(end);
            while (_segments.Active != segment) _segments.RemoveLast();
            _segments.TruncateActive(end, position);
            if (damage is not null)
            {
                segment.Damage.Add(damage with { End = end, Bytes = 0 });
                _segments.Roll(Settings);
                _flushes.OnRolled();
            }

            OnTruncated();
            _epochs.TruncateTo(end);
            _epochs.Save();
            ProducerReplay.Run(_segments, _snapshots, _producers, end, _clock, Settings, []);
            _flushes.FlushFolder();
            Offsets.TruncatedTo(end);
            (_stagedEnd, _stagedEpoch) = (end, _epochs.Last);
            _writtenEnd?.Write(Offsets, _stagedEpoch);
        });
    }

    /// <summary>Moves the log's start up, durably, and deletes the segments that lie wholly below it.</summary>
    /// <param name="newStart">At most the high watermark. The call has no effect unless it is above the current start.</param>
    public void DeleteBefore(Offset newStart)
    {
        EnsureUsable();
        Check.That(_staged.Count == 0);
        Check.That(newStart <= Offsets.HighWatermark);
        if (newStart <= Offsets.Start) return;
        Change(() => _start.MoveTo(newStart));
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
    public MaintenanceTicket BeginMaintenance(Offset? newStart)
    {
        EnsureUsable();
        Check.That(_start.Ticket is null);
        var mustFlush = false;
        if (newStart is { } start)
        {
            Check.That(_staged.Count == 0 && Offsets.Start <= start && start <= Offsets.HighWatermark);
            var emptiesLog = start == Offsets.End && _segments.Active.SizeInBytes > 0;
            if (emptiesLog) Roll();
            ChangeConcurrently(() => _start.Prepare(start));
            mustFlush = emptiesLog || Offsets.Flushed < start || _start.NeedsDurableSnapshot(start);
        }

        return _start.BeginMaintenance(newStart, mustFlush ? BeginFlush() : null);
    }

    /// <summary>Moves the start to the ticket's, if it still has one. The segments below it are deleted by the next ticket.</summary>
    /// <exception cref="LogIOException">The ticket or its flush failed. The log rejects further changes.</exception>
    public void CompleteMaintenance(MaintenanceTicket ticket)
    {
        EnsureUsable();
        Check.That(ticket == _start.Ticket && _staged.Count == 0);
        if (ticket.Failure is { } failure) ChangeSideFiles(() => throw failure);
        if (ticket.Flush is { } flush) CompleteFlush(flush);
        if (ticket.Start > Offsets.HighWatermark) Change(static () => { });    // the commit was forgotten, so the start is cancelled
        _start.EndMaintenance();
        if (ticket.Start is { } start) ChangeConcurrently(() => _start.Adopt(start));
    }

    /// <summary>Deletes the oldest segments that are too old or too many.</summary>
    /// <param name="age">Since the largest timestamp of a segment; null: keep regardless of age.</param>
    /// <param name="bytes">At least this much stays; null: keep regardless of size.</param>
    /// <param name="highWatermark">Only segments entirely below it are deleted.</param>
    /// <returns>Number of segments deleted.</returns>
    public int ApplyRetention(TimeSpan? age, long? bytes, Offset highWatermark)
    {
        EnsureUsable();
        Check.That(_staged.Count == 0);
        var expired = CountExpired(age, bytes, highWatermark);
        if (expired == 0) return 0;
        Change(() =>
        {
            if (expired == _segments.Count)
            {
                _segments.Roll(Settings);
                OnRolled();
                _snapshots.WriteDurably(_producers, Offsets.End);    // no batch will be left to rebuild the producers from
            }

            var newStart = _segments[expired].BaseOffset;
            if (newStart > Offsets.Start)
            {
                _start.MoveTo(newStart);
            }
            else
            {
                _start.DeleteSegmentsBelow();
            }
        });
        return expired;
    }

    /// <summary>Where the log would start after <see cref="ApplyRetention"/>.</summary>
    public Offset RetentionStart(TimeSpan? age, long? bytes, Offset highWatermark) =>
        CountExpired(age, bytes, highWatermark) is > 0 and var count ? Offset.Max(Offsets.Start, _segments[count - 1].End) : Offsets.Start;

    /// <summary>The offset up to which the log is compacted. Below it, each key occurs at most once. Survives a restart.</summary>
    public Offset CleanedTo => Offset.Min(CompactionCheckpoint.DurableTo, Offsets.End);

    /// <summary>Whether compaction has work now or later: a sealed segment is uncompacted, or tombstones remain.</summary>
    public bool HasCleaningAhead =>
        CompactionCheckpoint.To < _segments.Active.BaseOffset || CompactionCheckpoint.FirstTombstone != Offset.None;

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
        EnsureUsable();
        Check.That(_staged.Count == 0);
        ChangeConcurrently(() =>
        {
            _segments.Roll(Settings);
            OnRolled();
        });
    }

    /// <summary>Whether the log meets the compaction thresholds.</summary>
    public bool IsCleaningDue(CleaningRules rules)
    {
        EnsureUsable();
        return PlanCleaning(rules) is not null;
    }

    /// <summary>Starts a compaction, replacing any unfinished one.</summary>
    /// <param name="keysMax">The capacity of the key map, at 32 bytes per key. Further keys are left for the next compaction.</param>
    /// <returns>Null if no compaction is due.</returns>
    public LogCleaning? BeginCleaning(CleaningRules rules, int keysMax)
    {
        EnsureUsable();
        Check.That(keysMax > 0);
        if (PlanCleaning(rules) is not { } plan) return null;
        var keys = new KeyMap((int)Math.Clamp(plan.To - plan.From, 1, keysMax));
        var aborted = new AbortedRecords(AbortedBetween(Offsets.Start, Offsets.End));
        var filter = new RecordFilter(keys, Offsets.Start, plan.TombstonesEnd, aborted, _producers.LastOffsets());
        return _cleaning = new LogCleaning(
            _files, _segments, Settings, new CleaningFiles(_files, Folder), _deferred, NowMs, keys, filter, aborted, FirstBatch, plan.From,
            plan.To);
    }

    /// <summary>Applies a finished compaction step, replacing its input segments with its output.</summary>
    public void CompleteStep(LogCleaning cleaning, CleaningStep step)
    {
        EnsureUsable();
        cleaning.Complete(step, FirstBatch, SwapInCleaned);
    }

    /// <summary>Checkpoints how far the log is compacted. Call after the last step.</summary>
    public void CompleteCleaning(LogCleaning cleaning)
    {
        EnsureUsable();
        if (!cleaning.IsAbandoned)
        {
            ChangeSideFiles(() => CompactionCheckpoint.MarkCleaned(cleaning.End, cleaning.FirstTombstone, NowMs(), _deferred));
        }

        _cleaning = null;
    }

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
        EnsureUsable();
        Check.That(_staged.Count == 0);
        Check.That(at >= Offsets.Start);
        Change(() =>
        {
            _writtenEnd?.DeleteDurably();
            _checkpoints.LowerRecoveryPoint(Offset.Zero);
            _snapshots.Clear();
            var earlier = new ProducerTable();
            if (ProducerSnapshot.TryDecode(producers, at, earlier)) _snapshots.WriteDurably(earlier, at);
            _start.Write(at);
            _segments.ResetLog(at, Settings);
            CompactionCheckpoint.Clear();
            if (_cleaning is { } cleaning) cleaning.IsAbandoned = true;
            OnTruncated();
            _epochs.Clear();
            if (before is { } epoch && at > Offset.Zero) _epochs.Assign(epoch, at + -1);
            _epochs.Save();
            _producers.Clear();
            foreach (var producer in earlier.All) _producers.Add(producer);
            _producers.Aborted?.Clear();
            _flushes.FlushFolder();
            Offsets.ResetAt(at);
            (_stagedEnd, _stagedEpoch) = (at, _epochs.Last);
        });
    }

    /// <summary>Begins a flush of everything written so far. Give <see cref="FlushTicket.Run"/> to a thread that may block, then call
    /// <see cref="CompleteFlush"/>. Several may be under way.</summary>
    public FlushTicket BeginFlush()
    {
        EnsureUsable();
        return _flushes.Begin(failure => _failure ??= failure);
    }

    /// <summary>Records the result of a flush.</summary>
    /// <exception cref="LogIOException">The flush failed. Durability is unknown, and the log rejects further operations.</exception>
    public void CompleteFlush(FlushTicket ticket)
    {
        EnsureUsable();
        _flushes.Complete(ticket);
        NoteOffsets();
        if (_flushes.IsRecoveryPointDue(Settings)) ChangeSideFiles(() => _flushes.WriteRecoveryPoint(_deferred));
    }

    /// <summary>Notes the high watermark for <see cref="RecoveryReport.Committed"/> now, as each write and flush does.</summary>
    public void NoteOffsets()
    {
        try
        {
            _writtenEnd?.Update(Offsets);    // ChangeSideFiles would run the deferred fsyncs on this thread
        }
        catch (LogIOException failure)
        {
            _canBeRead = _failure is null;
            throw Failed(failure);
        }
    }

    /// <summary>Makes everything written so far durable; blocks.</summary>
    public void Flush()
    {
        var ticket = BeginFlush();
        ticket.Run();
        CompleteFlush(ticket);
    }

    /// <summary>Flushes, writes the clean-close marker so that the next open need not scan, and closes the files.</summary>
    public void Close()
    {
        EnsureUsable();
        Check.That(_staged.Count == 0);
        if (_hasCleanMarker)
        {
            _checkpoints.Deferred?.Run();
        }
        else
        {
            DefersMaintenance = false;
            ChangeSideFiles(_start.FinishMaintenance);
            Flush();
            ChangeSideFiles(() => new LogCloser(this, _files, _checkpoints, _producers, _snapshots).Close(_flushes, _deferred, _clock));
        }

        if (Recovery.LostEnd is null) ConsumeLostTailMarker();
        _writtenEnd?.Close();
        Waiting?.Save();
        Dispose();
    }

    /// <summary>Closes the file handles without flushing, as a crash would.</summary>
    public void Dispose()
    {
        _isClosed = true;
        _deferred.Close();
        _segments.Dispose();
        _writtenEnd?.Dispose();
        Waiting?.Dispose();
        _producers.Aborted?.Dispose();
    }

    /// <summary>Changes a segment for a <see cref="RangeRepair"/>.</summary>
    internal void Repair(Action change)
    {
        EnsureUsable();
        Check.That(_staged.Count == 0);
        Change(change);
        _reader.Forget();
    }

    /// <summary>Abandons a compaction that may have read a segment before its repair.</summary>
    /// <param name="mustStartOver">The repair may bring back superseded records, which must go before their tombstones do.</param>
    internal void ForgetCompaction(bool mustStartOver)
    {
        if (_cleaning is { } cleaning) cleaning.IsAbandoned = true;
        if (!mustStartOver) return;
        CompactionCheckpoint.Clear();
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
    internal void SwapInCleaned(IReadOnlyList<Segment> covered, int sizeInBytes) => ChangeConcurrently(() =>
    {
        foreach (var segment in covered) segment.Dispose();    // on Windows, a segment that is still open has to be copied
        new CleaningFiles(_files, Folder).Swap([.. covered.Select(segment => segment.BaseOffset)], _deferred);
        _segments.Replace(covered, sizeInBytes, Settings);
        _reader.Forget();
    });

    internal void ConsumeLostTailMarker()
    {
        if (_hasLostTailMarker) LostTail.Clear(_files, Folder);
        _hasLostTailMarker = false;
    }

    /// <summary>The transaction markers in [from, end) that the log remembers without their batches.</summary>
    internal Dictionary<Offset, byte[]> MarkersBetween(Offset from, Offset end) => LostMarkers.Between(_producers, from, end, NowMs());

    internal bool MayHaveUnknownMarker(Offset from, Offset end) => LostMarkers.MayBeUnknown(_producers, from, end);

    /// <summary>The first offset whose transaction has no known outcome.</summary>
    private Offset FirstUndecided => _producers.UndecidedFrom != Offset.None && LacksProducerState
        ? _producers.UndecidedFrom
        : FirstOpenTransaction;

    /// <summary>Created lazily, because most logs are never compacted.</summary>
    private CleanerCheckpoint CompactionCheckpoint => _cleanerCheckpoint ??= new CleanerCheckpoint(_files, Folder);

    /// <summary>Plans the next compaction. A damaged log is not compacted until it is repaired. The control batches of delayed records
    /// expire like transaction markers, but only below <c>Waiting.Kept</c>.</summary>
    private CleaningPlan? PlanCleaning(CleaningRules rules) => Damage.Ranges.Count > 0 ? null : CleaningPlan.Of(
        _segments, CompactionCheckpoint, LastStable,
        Waiting?.Kept < rules.TombstonesMax ? rules with { TombstonesMax = Waiting.Kept } : rules, Time());

    private AppendResult StageValidated(ReadOnlyMemory<byte> batch, BatchView view, RetentionTime time)
    {
        Check.That(view.BaseOffset == _stagedEnd);
        if (view.IsControl)
        {
            WaitingRecords.BeforeAppend(this, _files, _clock, view);
            Erasures.BeforeAppend(view);
        }

        _producers.Apply(view, time, Settings);
        _epochs.Assign(view.Epoch, view.BaseOffset);
        var staged = new StagedBatch(batch, view.BaseOffset, view.LastOffset, view.MaxTimestamp);
        _staged.Add(staged);
        (_stagedEnd, _stagedEpoch) = (staged.NextOffset, view.Epoch);
        return new AppendResult(AppendVerdict.Appended, staged.BaseOffset, staged.LastOffset, staged.MaxTimestamp);
    }

    private int CountExpired(TimeSpan? age, long? bytes, Offset end)
    {
        // A follower's Kept can be below the start that its leader has set.
        var kept = Waiting is null ? end : Offset.Max(Waiting.Kept, Offsets.Start);
        end = Offset.Min(Offset.Min(end, Offsets.HighWatermark), kept);
        return Retention.CountExpired(_segments, Offsets.Start, age, bytes, end, Time());
    }

    /// <summary>Snapshots the producers to bound recovery. The snapshot is at the log end, not at the new segment's base offset, because
    /// the table already includes all staged batches.</summary>
    private void OnRolled()
    {
        Check.That(_stagedEnd == Offsets.End);
        _flushes.OnRolled();
        _producers.Expire(Time().DeletionMs, Settings.ProducerExpiry);
        _producers.Aborted?.DeleteBefore(Offsets.Start);
        _snapshots.Write(_producers, Offsets.End, _deferred);
    }

    private void OnTruncated()
    {
        Erasures.OnTruncated();
        _flushes.Forget();
        _reader.Forget();
    }

    private void ConsumeCleanMarker()
    {
        if (!_hasCleanMarker) return;
        _checkpoints.InvalidateCleanClose();
        _hasCleanMarker = false;
    }

    /// <summary>Runs a change to the files, after the deferred ones. A failure leaves their state unknown and makes this instance
    /// unusable.</summary>
    private void Change(Action change) => ChangeConcurrently(() =>
    {
        _start.FinishMaintenance();
        change();
    });

    /// <summary>Like <see cref="Change"/>, for a change that neither depends on the deferred ones nor touches their files.</summary>
    private void ChangeConcurrently(Action change)
    {
        try
        {
            ConsumeCleanMarker();
            _checkpoints.Deferred?.Run();
            change();
        }
        catch (Exception failure)
        {
            throw Failed(failure);
        }
    }

    /// <summary>Like <see cref="ChangeConcurrently"/>, for side files. After an I/O error the batches remain readable.</summary>
    private void ChangeSideFiles(Action change)
    {
        try
        {
            ChangeConcurrently(change);
        }
        catch (LogIOException failure)
        {
            _canBeRead = ReferenceEquals(_failure, failure) && failure is not LogCorruptException;
            throw;
        }
    }

    private Exception Failed(Exception failure)
    {
        _failure ??= failure as LogIOException
            ?? new LogIOException($"{Folder}: a change stopped halfway: {failure.Message}", Folder, failure);
        return failure;
    }

    private void EnsureUsable()
    {
        ObjectDisposedException.ThrowIf(_isClosed, this);
        if (_failure is { } failure)
        {
            throw new LogIOException(
                $"{Folder}: refuses further work until it is reopened, because of: {failure.Message}", Folder, failure);
        }
    }

    private void EnsureReadable()
    {
        if (!HasFailedToAppend) EnsureUsable();
    }

    private RetentionTime Time() => RetentionTime.Of(_clock);

    private long NowMs() => Time().NowMs;
}
