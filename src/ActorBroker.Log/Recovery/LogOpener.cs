using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>Opens a log in three phases: read-only inspection, repair of crash damage, and loading.</summary>
/// <remarks>The rules are in README, "Recovery".</remarks>
internal sealed class LogOpener
{
    private readonly ILogFiles _files;
    private readonly string _folder;
    private readonly LogSettings _settings;
    private readonly TimeProvider _clock;
    private readonly LogCheckpoints _checkpoints;
    private readonly EpochHistory _epochs;
    private readonly List<string> _rebuilt = [];
    private readonly List<Segment> _toIndex = [];
    private readonly List<Segment> _segments = [];
    private readonly List<string> _setAside = [];
    private readonly RecoveryOptions? _options;
    private readonly DamageList _damage;
    private readonly LogFacts _facts;
    private readonly WrittenEnd _writtenEnd;
    private readonly WrittenEnd.Note? _note;
    private readonly bool _hasUntrackedCommit;
    private readonly bool _hadCutDamage;
    private readonly Offset _notedEnd;

    /// <summary>The log had every offset before this one, and the crash cannot have taken any of them.</summary>
    private readonly Offset _provenEnd;

    /// <summary>See <see cref="TailScan.LostSharedLog"/>.</summary>
    private readonly string? _lostSharedLog;
    private Offset? _lostEnd;
    private FolderInventory _inventory;
    private TailScan? _scan;
    private bool _hadFailedFlush;
    private bool _isStartFromFacts;
    private bool _isLastEpochGuessed;

    /// <summary>Whether this recovery has written the <see cref="LostTail"/> marker.</summary>
    private bool _hasMarkedLostTail;

    public LogOpener(ILogFiles files, string folder, LogSettings settings, TimeProvider clock, RecoveryOptions? options)
    {
        (_files, _folder, _settings, _clock) = (files, folder, settings, clock);
        _damage = new DamageList(isKept: options is not null);
        _checkpoints = new LogCheckpoints(files, folder) { Deferred = options?.Deferred };
        _epochs = new EpochHistory(files, folder) { WritesChecksum = options is not null };
        EnsureFolder();
        if (options?.SharedLog is { } shared)
        {
            var hasKeptWrites = options.HasKeptPower && !FailedFlush.IsMarked(files, folder);
            var mayLackEntries = SharedLogReplay.BeforeOpening(shared, folder, hasKeptWrites, mayBeClean: !options.DistrustsCleanClose);
            _lostSharedLog = mayLackEntries ? shared.FilePath : null;
        }

        new CleaningFiles(files, folder).Recover();
        var repaired = Path.Combine(folder, SegmentRewrite.FolderName);
        if (options is not null && files.FolderExists(repaired)) files.DeleteFolder(repaired);
        _inventory = FolderInventory.Read(files, folder);
        _hadCutDamage = _inventory.HasLostTail && LostTail.HasCutDamage(files, folder);
        (_facts, _writtenEnd) = (LogFacts.Of(options), new(files, folder, options?.WrittenEndPath));
        var outsideNote = options?.WrittenEndPath is null ? null : _writtenEnd.Read();
        _note = outsideNote ?? (_inventory.HasWrittenEnd ? new WrittenEnd(files, folder, outside: null).Read() : null);

        // The owner's state may be an older copy. The note has a checksum, so its epoch is no damage.
        _options = _note?.Written.Epoch.Value > options?.EpochMax ? options! with { EpochMax = _note!.Written.Epoch.Value } : options;
        _hasUntrackedCommit = outsideNote is null
            ? options?.WrittenEndPath is null || _note is not null || HasKeptWrites
            : outsideNote.Committed == Offset.None;
        _notedEnd = _note is null ? Offset.None : HasKeptWrites ? _note.Written.EndOffset : _note.Durable;
        _provenEnd = Offset.Max(_notedEnd, _hadCutDamage ? LostTail.ReadLostEnd(files, folder) : Offset.None);
    }

    private bool MayBeClean => _options is not { DistrustsCleanClose: true };

    /// <summary>Neither a power failure nor a failed flush can have taken anything that was written.</summary>
    private bool HasKeptWrites => _options is { HasKeptPower: true } && !FailedFlush.IsMarked(_files, _folder);

    private bool HasCutDamage => _hadCutDamage || _scan?.HasCutDamage == true || _lostEnd is not null;

    /// <exception cref="LogCorruptException">Damage that no crash explains; nothing was changed.</exception>
    /// <exception cref="LogIOException">A disk operation failed.</exception>
    public OpenedLog Open()
    {
        try
        {
            return Inspect();
        }
        catch
        {
            foreach (var segment in _segments) segment.Dispose();
            throw;
        }
    }

    private OpenedLog Inspect()
    {
        if (_inventory.WasCompacted && _options is not null) SetAsideCoveredSegments();
        var start = ReadStart();
        var recoveryPoint = _checkpoints.ReadRecoveryPoint(out var isDamaged);
        if (isDamaged) _rebuilt.Add(LogCheckpoints.RecoveryPointName);
        var marker = _checkpoints.ReadCleanClose();
        if (_checkpoints.SmallClose is { } small)
        {
            if (MayBeClean && _inventory.Segments is [{ BaseOffset.Value: 0 } only] && only.SizeInBytes == small.LogBytes
                && small.End >= Offset.Max(start, _notedEnd))
            {
                return OpenSmall(start, small);
            }

            recoveryPoint = Offset.Max(recoveryPoint, small.End);
        }

        var flushed = Offset.Max(recoveryPoint, marker?.End ?? Offset.Zero);
        var needsPlaceholder = flushed > start ? _options is not null : _provenEnd > start;
        if (_inventory.Segments.Count == 0 && needsPlaceholder) AddPlaceholderForMissingSegments(start);
        if (_inventory.Segments.Count == 0) return OpenWithoutSegments(start, flushed);

        var isClean = MayBeClean && marker is not null && marker.End >= _notedEnd && Matches(marker);
        var hasEpochs = TryLoadEpochs();
        if (!hasEpochs) _rebuilt.Add(EpochHistory.FileName);
        if (isClean)
        {
            TakeSegments(_inventory.Segments.Count - 1, marker!.End, _inventory.Segments[^1].SizeInBytes);
            if (!_inventory.HasAllIndexes || !SealedSegments.TryTrust(_files, _folder, _segments))
            {
                foreach (var segment in _segments.SkipLast(1)) CheckSealed(segment);
            }
        }
        else
        {
            Scan(_options is null ? recoveryPoint : flushed, start);
        }

        var end = _segments[^1].End;
        ThrowIfOlderThanItsStart(end);
        if (!isClean) Repair(end, start);
        if (isClean && !hasEpochs) CollectEpochs();
        IndexAndVerifyEpochs(start, isClean, wasRebuilt: !hasEpochs);
        return Load(start, end, isClean, hasCleanMarker: isClean);
    }

    /// <summary>Completes the merges whose replaced segments are still there, or are there again.</summary>
    private void SetAsideCoveredSegments()
    {
        var covered = CoveredSegments.Find(_files, _folder, _inventory.Segments, _facts.FirstSegment);
        if (covered.Count == 0) return;
        foreach (var segment in covered) SetAsideSegment(segment.BaseOffset);
        _files.FlushFolder(_folder);
        _inventory = FolderInventory.Read(_files, _folder);
    }

    private void SetAsideSegment(Offset baseOffset)
    {
        var name = SegmentFileName.Of(baseOffset, SegmentFileName.Log);
        _files.Rename(Path.Combine(_folder, name), Path.Combine(_folder, name + SegmentFileName.TruncatedSuffix));
        SegmentList.DeleteFiles(_files, _folder, baseOffset);
        _setAside.Add(name);
    }

    /// <summary>Rebuilds in memory what <see cref="LogSettings.SmallLogBytes"/> let closing omit.</summary>
    private OpenedLog OpenSmall(Offset start, SmallLogClose close)
    {
        TakeSegments(0, close.End, (int)close.LogBytes);
        _toIndex.Add(_segments[0]);
        var hasEpochs = TryLoadEpochs();
        if (!hasEpochs) CollectEpochs();
        IndexAndVerifyEpochs(start, isClean: true, wasRebuilt: !hasEpochs);
        return Load(start, close.End, isClean: true, hasCleanMarker: true);
    }

    private bool TryLoadEpochs() => _epochs.TryLoad()
        || (_checkpoints.SmallClose?.End >= _checkpoints.RecoveryPoint && !_files.FileExists(_epochs.FilePath)
            && _epochs.LoadFrom(_checkpoints.SmallClose));

    /// <summary>Where the epochs and a batch disagree, the batch is damaged if the epochs have a checksum or were just rebuilt from the
    /// batches.</summary>
    private void IndexAndVerifyEpochs(Offset start, bool isClean, bool wasRebuilt)
    {
        var isTrusted = _options is not null && _epochs.Count > 0 && (_epochs.IsVerified || wasRebuilt);
        foreach (var segment in _toIndex) segment.RebuildIndexes();
        if (isTrusted ? !wasRebuilt && EpochCheck.IsOutdated(_epochs, _segments) : !EpochCheck.MatchesBatches(_epochs, _segments, start))
        {
            CorrectEpochs(isClean);
        }

        if (_epochs.Count == 0 && _segments[^1].End > start && _options is not null)
        {
            throw new LogCorruptException(_segments[0].Path, 0, "every batch is damaged, and no file has their leader epochs")
            {
                IsWholeLog = true,
            };
        }
    }

    private void EnsureFolder()
    {
        if (_files.FolderExists(_folder)) return;
        _files.CreateFolder(_folder);
        if (Path.GetDirectoryName(_folder) is { Length: > 0 } parent) _files.FlushFolder(parent);
    }

    /// <summary>The start offset; without its file, the first segment's base.</summary>
    private Offset ReadStart()
    {
        var first = _inventory.Segments.Count == 0 ? Offset.Zero : _inventory.Segments[0].BaseOffset;
        var stored = _checkpoints.ReadLogStart(out var isDamaged);
        _isStartFromFacts = _facts.Start > (stored ?? (isDamaged ? first : Offset.Zero));
        if ((_isStartFromFacts ? _facts.Start : stored) is not { } start)
        {
            // A log that never moved its start has no file and begins at 0. Using the first segment's base as the start would make the
            // other replicas delete their copies of the missing segments, because the start offset is replicated.
            if (!isDamaged && first != Offset.Zero && _options is not null)
            {
                AddPlaceholderForMissingSegments(Offset.Zero);
                return Offset.Zero;
            }

            if (isDamaged || first != Offset.Zero) _rebuilt.Add(LogCheckpoints.LogStartName);
            return first;
        }

        if (isDamaged || _isStartFromFacts) _rebuilt.Add(LogCheckpoints.LogStartName);
        if (_inventory.Segments.Count > 0 && first > start && _options is not null)
        {
            AddPlaceholderForMissingSegments(start);
        }
        else if (_inventory.Segments.Count > 0 && first > start)
        {
            throw new LogCorruptException(
                _inventory.Segments[0].Path, 0, $"the log starts at offset {start}, but its first segments are missing");
        }

        return start;
    }

    private void ThrowIfOlderThanItsStart(Offset end)
    {
        if (!_isStartFromFacts || end >= _facts.Start) return;
        throw new LogCorruptException(
            _folder, 0, $"the log ends at offset {end}, but began at {_facts.Start}, so the directory is an older copy; put the newer "
            + "one back, or delete this one")
        {
            IsWholeLog = true,
        };
    }

    /// <summary>Creates an empty segment in place of the missing ones, so that their offsets become an ordinary damaged range.</summary>
    private void AddPlaceholderForMissingSegments(Offset start)
    {
        // Other replicas can supply only whole batches, and the start may lie inside one.
        var baseOffset = start == _facts.Start ? _facts.FirstBatch : start;
        _files.Replace(Path.Combine(_folder, SegmentFileName.Of(baseOffset, SegmentFileName.Log)), []);
        _inventory = FolderInventory.Read(_files, _folder);
    }

    private OpenedLog OpenWithoutSegments(Offset start, Offset flushed)
    {
        ThrowIfOlderThanItsStart(flushed);
        if (flushed > start)
        {
            throw new LogCorruptException(_folder, 0, $"there is no segment file, but the log was flushed up to offset {flushed}")
            {
                IsWholeLog = true,
            };
        }

        foreach (var name in _inventory.Leftovers) _files.DeleteFile(Path.Combine(_folder, name));
        foreach (var orphan in _inventory.OrphanedIndexes) SegmentList.DeleteFiles(_files, _folder, orphan);
        _checkpoints.RemoveCleanClose();

        // A crash during a log reset leaves a start offset but no segments. Keep the epochs, because a replica without its last epoch would
        // vote for candidates that lack committed records.
        if (start > Offset.Zero && _epochs.TryLoad())
        {
            _epochs.TruncateTo(start);
            _epochs.Save();
        }

        var first = NewSegment(start, start, 0, isNew: true);
        _ = first.Log;
        _segments.Add(first);
        if (_settings.SmallLogBytes > 0)
        {
            _checkpoints.ReserveSmallClose();
        }

        if (_options?.Deferred?.TryAdd(_folder, isFolder: true) != true) _files.FlushFolder(_folder);
        return Load(start, start, MayBeClean, hasCleanMarker: false);
    }

    /// <summary>Whether the last segment and its indexes are what the marker says.</summary>
    private bool Matches(CleanClose marker)
    {
        var active = _inventory.Segments[^1];
        if (marker.ActiveBase != active.BaseOffset || marker.End < active.BaseOffset || marker.LogBytes != active.SizeInBytes) return false;
        return SizeOf(active, SegmentFileName.OffsetIndex) == marker.IndexBytes
            && SizeOf(active, SegmentFileName.TimeIndex) == marker.TimeIndexBytes;
    }

    private long SizeOf(SegmentFile segment, string suffix)
    {
        var path = Path.Combine(_folder, SegmentFileName.Of(segment.BaseOffset, suffix));
        if (!_files.FileExists(path)) return -1;
        using var file = _files.Open(path);
        return file.Length;
    }

    /// <summary>Verifies all batches from the recovery point on. Earlier segments get only a consistency check.</summary>
    private void Scan(Offset recoveryPoint, Offset start)
    {
        _epochs.TruncateTo(Offset.Max(recoveryPoint, start));    // only the file has the epochs below the log start offset

        // Start at the segment of the last flushed record: it may have been sealed since, and its indexes not flushed.
        var first = Math.Max(0, _inventory.Segments.FindLastIndex(segment => segment.BaseOffset < recoveryPoint));
        if (_epochs.Count == 0) first = 0;
        var options = _options is null ? null : _options with { HasKeptPower = HasKeptWrites };
        _scan = new TailScan(_files, _inventory, recoveryPoint, _epochs, options)
        {
            Written = options is { HasKeptPower: true, KeepsLostOffsets: true } ? _note?.Written : null,
            LostSharedLog = _lostSharedLog,
            EpochsKnownTo = EndOfCheckpointedEpochs(recoveryPoint, start),
        };
        _scan.Run(first);
        _scan.Damaged.ForEach(_damage.Add);
        TakeSegments(_scan.LastSegment, _scan.End, _scan.Position);
        for (var i = 0; i < _segments.Count; i++)
        {
            if (i >= first)
            {
                _toIndex.Add(_segments[i]);
                _rebuilt.Add(Path.GetFileName(_segments[i].Index.File.Path));
                _rebuilt.Add(Path.GetFileName(_segments[i].TimestampIndex.File.Path));
            }
            else
            {
                CheckSealed(_segments[i]);
            }
        }
    }

    /// <summary>The epoch checkpoint is written before the recovery point and, unless checkpoints are deferred, before the log start.
    /// A checkpoint without a checksum is verified against the deleted batches instead.</summary>
    private Offset EndOfCheckpointedEpochs(Offset recoveryPoint, Offset start)
    {
        if (_epochs.Count == 0) return Offset.Zero;
        var coversDeleted = _epochs.IsVerified && !_settings.DefersCheckpoints;
        return Offset.Max(recoveryPoint, coversDeleted ? start : _epochs[_epochs.Count - 1].Start + 1);
    }

    private void TakeSegments(int last, Offset end, int lastSize)
    {
        _lostEnd = _provenEnd > end ? _provenEnd : null;
        for (var i = 0; i <= last; i++)
        {
            var file = _inventory.Segments[i];
            var isLast = i == last;
            var segment = NewSegment(
                file.BaseOffset, isLast ? end : _inventory.Segments[i + 1].BaseOffset, isLast ? lastSize : file.SizeInBytes, isNew: false);
            segment.FlushedTo(segment.SizeInBytes, withIndexes: false);
            if (!isLast) segment.TrustAsSealed();
            _segments.Add(segment);
        }
    }

    private Segment NewSegment(Offset baseOffset, Offset end, int size, bool isNew) =>
        new(_files, _folder, baseOffset, end, size, _settings.IndexIntervalBytes, _clock.GetUtcNow().ToUnixTimeMilliseconds(), isNew)
        {
            Damage = _damage,
        };

    /// <summary>Checks that a flushed segment's index leads to the end of its file. If not, scans the batches and schedules an index
    /// rebuild.</summary>
    private void CheckSealed(Segment segment)
    {
        if (IndexCheck.IsConsistentWithSegment(_files, segment, _settings.IndexIntervalBytes)) return;
        using (var walk = new VerifiedWalk(segment, new BatchPosition(0, segment.BaseOffset), BatchWalk.SequentialChunkBytes))
        {
            while (walk.MoveNextIntact())
            {
            }
        }

        _toIndex.Add(segment);
        _rebuilt.Add(Path.GetFileName(segment.Index.File.Path));
        _rebuilt.Add(Path.GetFileName(segment.TimestampIndex.File.Path));
    }

    /// <summary>The first phase that writes: truncates the torn tail, sets later segments aside, deletes leftovers and flushes.</summary>
    private void Repair(Offset end, Offset start)
    {
        Check.That(_scan is not null);

        // Only the note could prove a cut tail to be an interrupted write, and no crash explains damage to it.
        var isCutUnexplained = _scan.Reason is not null && _writtenEnd.WasDamaged && HasKeptWrites;
        _hasMarkedLostTail = _scan.MayLackTail || isCutUnexplained || _lostEnd is not null;
        if (_hasMarkedLostTail) LostTail.Mark(_files, _folder, HasCutDamage, _lostEnd);
        if (_checkpoints.SmallClose is not null && _epochs.IsVerified) _epochs.Save();    // the marker may hold the only copy
        _checkpoints.RemoveCleanClose();
        for (var i = _inventory.Segments.Count - 1; i > _scan.LastSegment; i--) SetAsideSegment(_inventory.Segments[i].BaseOffset);
        foreach (var name in _inventory.Leftovers) _files.DeleteFile(Path.Combine(_folder, name));
        foreach (var orphan in _inventory.OrphanedIndexes) SegmentList.DeleteFiles(_files, _folder, orphan);
        var last = _segments[^1];
        if (last.SizeInBytes < _inventory.Segments[_scan.LastSegment].SizeInBytes)
        {
            if (_scan.MayCutRecords && _options is not null) _setAside.Add(LostTail.CopyCutBytes(_files, _folder, last));
            last.Log.SetLength(last.SizeInBytes);
        }

        // What was scanned may still be in the operating system's memory only.
        _hadFailedFlush = FailedFlush.IsMarked(_files, _folder);
        for (var i = _scan.LastSegment - _scan.SegmentsScanned + 1; i <= _scan.LastSegment; i++)
        {
            if (_hadFailedFlush) FailedFlush.Rewrite(_segments[i].Log);
            FailedFlush.FlushOrMark(_files, _segments[i].Log);
        }

        if (_hadFailedFlush) FailedFlush.Clear(_files, _folder);
        _files.FlushFolder(_folder);
        _epochs.TruncateTo(Offset.Max(end, start));
        _epochs.Save();
        _checkpoints.RaiseRecoveryPoint(end);
    }

    /// <summary>Rebuilds the epochs from the batches. The file is written before its batches are flushed, so a later epoch in a batch means
    /// corruption: the CRC does not cover that field.</summary>
    private void CorrectEpochs(bool isClean)
    {
        var (last, isLast) = (_epochs.Last, !_epochs.IsVerified && EpochCheck.IsInLog(_epochs, _segments));
        var stored = _epochs.Copy();
        _epochs.Clear();
        CollectEpochs();
        if (isLast && _epochs.Last > last && _options is not null)
        {
            _epochs.Clear();
            for (var i = 0; i < stored.Count; i++) _epochs.Assign(stored[i].Epoch, stored[i].Start);
            return;    // keep the stored epochs: verifying the batches against them later reports the damaged batch
        }

        if (isLast && _epochs.Last > last)
        {
            var (epoch, from) = _epochs[_epochs.Count - 1];
            var segment = _segments.Last(each => each.BaseOffset <= from);
            throw new LogCorruptException(
                segment.Path, segment.PositionOf(from),
                $"the batch at offset {from} has leader epoch {epoch}, and {EpochHistory.FileName} ends with {last}; without that file the "
                    + "epochs are rebuilt from the batches");
        }

        _rebuilt.Add(EpochHistory.FileName);
        if (!isClean) _epochs.Save();
    }

    private void CollectEpochs()
    {
        if (_options is not null)
        {
            var collector = new EpochCollector(_epochs, _options.EpochMax);
            _segments.ForEach(collector.AddAll);
            _isLastEpochGuessed = collector.IsLastEpochGuessed;
            return;
        }

        foreach (var segment in _segments)
        {
            using var walk = segment.Walk(0, segment.BaseOffset, BatchWalk.SequentialChunkBytes);
            while (walk.MoveNext()) _epochs.Assign(walk.Current.Epoch, walk.Current.BaseOffset);
            if (walk.Problem is { } problem) throw new LogCorruptException(segment.Path, walk.Position, problem);
        }
    }

    private OpenedLog Load(Offset start, Offset end, bool isClean, bool hasCleanMarker)
    {
        _damage.Epochs = _epochs;
        if (start > Offset.Zero && _rebuilt.Contains(LogCheckpoints.LogStartName)) _checkpoints.WriteLogStart(start);
        var snapshots = new SnapshotStore(_files, _folder);
        var segments = new SegmentList(_files, _folder, _clock, _segments) { BeforeRemovalOfFirst = _options?.BeforeSegmentDeletion };
        if (end < start)
        {
            // The log start offset is beyond the surviving records.
            snapshots.KeepOnly(start);
            segments.ResetLog(start, _settings);
            end = start;
        }

        while (segments.Count > 1 && segments.First.End <= start) segments.RemoveFirst();
        if (end > Offset.Zero && segments.First.BaseOffset == end) RestoreEpochOfEmptyLog(end);
        _epochs.AdvanceStart(segments.First.BaseOffset);    // the start may be inside a batch, and the epoch before that batch must stay
        var aborted = new AbortedIndex(_files, _folder, segments);
        if (!isClean) aborted.Repair();
        snapshots.RestoreFrom(_facts, segments.First.BaseOffset, end, aborted);
        if (_options is { NeedsEarlierProducers: true } && (isClean || _options.HasKeptPower))
        {
            snapshots.RequireIntact(segments.First.BaseOffset, end, aborted);
        }

        var producers = new ProducerTable(aborted);
        ProducerReplay.Run(segments, snapshots, producers, end, _clock, _settings, _rebuilt, _checkpoints.SmallClose?.LastWriteMs);
        if (hasCleanMarker && _settings.DefersCheckpoints)
        {
            _checkpoints.InvalidateCleanClose();
            hasCleanMarker = false;
        }

        // Appends directly behind missing batches would look like damage themselves.
        if (_scan?.Damaged is [.., var last] && last.End == segments.Active.End && last.End > segments.Active.BaseOffset)
        {
            segments.Roll(_settings);
        }

        // A deleted snapshot of truncated batches must not reappear after the log has grown past it again.
        if (!isClean) _files.FlushFolder(_folder);

        // The recovery point has taken its place. After a reboot it may claim too much, and the next opening would trust it.
        if (_inventory.HasWrittenEnd) _files.DeleteFile(Path.Combine(_folder, WrittenEnd.FileName));
        var (offsets, report) = (new LogOffsets(start, end, end), Report(end, isClean));
        var committed = _hasUntrackedCommit && end > start ? Offset.None : Offset.Min(report.Committed, end);
        _writtenEnd.Resume(_note, offsets, _epochs.Last, report.MayLackTail ? Offset.Zero : committed);
        return new OpenedLog(segments, offsets, _epochs, producers, snapshots, _checkpoints, report, hasCleanMarker)
        {
            HasDamageFile = _inventory.HasDamageFile,
            HasCutTailFile = _inventory.HasCutTailFile,
            WrittenEnd = _settings.TracksWrittenEnd ? _writtenEnd : null,
            Facts = _facts,
            SharedLog = _options?.SharedLog,
        };
    }

    /// <summary>No batch is left to show that the epoch file is missing or old, but the note has the last epoch too. With a lower one,
    /// a replica would vote for candidates that lack committed records.</summary>
    private void RestoreEpochOfEmptyLog(Offset end)
    {
        if (_note is { Written: var written } && written.EndOffset == end && written.Epoch > _epochs.Last)
        {
            _epochs.Clear();
            _epochs.Assign(written.Epoch, end + -1);
            _epochs.Save();
        }

        _isLastEpochGuessed |= _epochs.Count == 0 && _options is { EpochMax: < int.MaxValue };
    }

    private RecoveryReport Report(Offset end, bool isClean)
    {
        var hasCut = _scan?.Reason is not null;
        return new RecoveryReport(
            isClean,
            hasCut ? _inventory.Segments[_scan!.LastSegment].SizeInBytes - _scan.Position : 0,
            end,
            hasCut ? _inventory.Segments[_scan!.LastSegment].Path : null,
            hasCut ? _scan!.Position : 0,
            _scan?.Reason,
            _scan?.SegmentsScanned ?? 0,
            _scan?.BytesScanned ?? 0,
            _rebuilt.ToArray())
        {
            SetAside = _setAside.ToArray(),
            HadFailedFlush = _hadFailedFlush,
            HasCutDamage = HasCutDamage,
            LostEnd = _lostEnd,
            HasLostWrites = _note?.Written.EndOffset > end,
            Committed = Offset.Max(_note?.Committed ?? Offset.Zero, Offset.Zero),
            HasUntrackedCommit = _hasUntrackedCommit,
            MayLackTail = _hasMarkedLostTail || _inventory.HasLostTail || _lostEnd is not null || _isLastEpochGuessed,
        };
    }
}
