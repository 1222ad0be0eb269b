using System.Runtime.InteropServices;
using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>The segments of one log in offset order, without gaps; at least one, and only the last one grows.</summary>
internal sealed class SegmentList : IDisposable
{
    /// <summary>Segments other than the last that keep their files open: enough for a few consumers that catch up at different
    /// places, so that a log costs a bounded number of handles.</summary>
    private const int OpenForReadingMax = 4;

    private readonly ILogFiles _files;
    private readonly string _folder;
    private readonly TimeProvider _clock;
    private readonly List<Segment> _segments;
    private readonly DamageList _damage;
    private readonly List<Segment> _openForReading = [];
    private readonly List<ReadOnlyMemory<byte>> _buffers = [];

    public SegmentList(ILogFiles files, string folder, TimeProvider clock, IReadOnlyCollection<Segment> segments)
    {
        Check.That(segments.Count > 0);
        (_files, _folder, _clock) = (files, folder, clock);
        _segments = [.. segments];
        _damage = First.Damage;
        foreach (var segment in _segments) SizeInBytes += segment.SizeInBytes;
        for (var i = 1; i < _segments.Count; i++) Check.That(_segments[i - 1].End == _segments[i].BaseOffset);
    }

    public int Count => _segments.Count;

    public long SizeInBytes { get; private set; }

    public Segment Active => _segments[^1];

    /// <summary>See <see cref="RecoveryOptions.BeforeSegmentDeletion"/>.</summary>
    public Action<string>? BeforeRemovalOfFirst { get; init; }

    public Segment First => _segments[0];

    /// <summary>Counts the files that were created and deleted.</summary>
    public int FolderChanges { get; private set; }

    public Segment this[int index] => _segments[index];

    public bool Contains(Segment segment) => _segments.Contains(segment);

    /// <summary>Index of the segment that holds <paramref name="offset"/>; the last for the end offset.</summary>
    public int IndexOf(Offset offset)
    {
        Check.That(First.BaseOffset <= offset && offset <= Active.End);
        var (low, high) = (0, _segments.Count - 1);
        while (low < high)
        {
            var middle = (low + high + 1) >>> 1;
            if (_segments[middle].BaseOffset <= offset)
            {
                low = middle;
            }
            else
            {
                high = middle - 1;
            }
        }

        return low;
    }

    /// <summary>Returns a segment and marks it as recently read, closing the files of the least recently read one if needed.</summary>
    public Segment ForReading(int index)
    {
        var segment = _segments[index];
        if (index == _segments.Count - 1 || (_openForReading.Count > 0 && _openForReading[^1] == segment)) return segment;
        _openForReading.Remove(segment);
        _openForReading.Add(segment);
        if (_openForReading.Count > OpenForReadingMax)
        {
            var oldest = _openForReading[0];
            _openForReading.RemoveAt(0);
            if (!oldest.IsDirty && oldest != Active) oldest.CloseFiles();
        }

        return segment;
    }

    /// <summary>Writes staged batches: one write per segment they go to.</summary>
    /// <param name="mayBuffer">Applies only to the segment that is active now.</param>
    public void Append(List<StagedBatch> staged, LogSettings settings, bool mayBuffer = false)
    {
        var batches = CollectionsMarshal.AsSpan(staged);
        var nowMs = _clock.GetUtcNow().ToUnixTimeMilliseconds();
        var (first, runBytes) = (0, 0L);
        for (var i = 0; i < batches.Length; i++)
        {
            if (Active.MustRollBefore(batches[i], batches[first..i], runBytes, settings, nowMs))
            {
                Write(batches[first..i], runBytes, nowMs, mayBuffer: false);
                (first, runBytes, mayBuffer) = (i, 0, false);
                Roll(settings);
            }

            runBytes += batches[i].Bytes.Length;
        }

        Write(batches[first..], runBytes, nowMs, mayBuffer);
    }

    /// <summary>Ends the active segment and begins the next one.</summary>
    public void Roll(LogSettings settings)
    {
        Check.That(Active.End > Active.BaseOffset);
        Active.Seal();
        if (!Active.IsDirty) Active.CloseFiles();
        Add(Active.End, settings);
    }

    /// <summary>Deletes the first segment with its files.</summary>
    /// <param name="deferred">Takes over the deletion of the files, if it is given.</param>
    public void RemoveFirst(DeferredWrites? deferred = null)
    {
        Check.That(_segments.Count > 1);
        Remove(0, deferred, BeforeRemovalOfFirst);
    }

    /// <summary>Deletes the last segment and its files. The previous segment becomes active again.</summary>
    public void RemoveLast()
    {
        Check.That(_segments.Count > 1);
        Remove(_segments.Count - 1);
        Active.Unseal();
        _openForReading.Remove(Active);
    }

    /// <summary>Truncates the active segment.</summary>
    public void TruncateActive(Offset end, int position)
    {
        SizeInBytes -= Active.SizeInBytes - position;
        _damage.Remove(end, Active.End);
        Active.TruncateTo(end, position);
    }

    /// <summary>Replaces adjacent segments with their compacted segment, whose files are already in place and durable.</summary>
    public void Replace(IReadOnlyList<Segment> covered, int sizeInBytes, LogSettings settings)
    {
        var index = _segments.IndexOf(covered[0]);
        var (first, end) = (covered[0], covered[^1].End);
        Check.That(index >= 0 && index + covered.Count < _segments.Count && _segments[index + covered.Count - 1] == covered[^1]);
        foreach (var segment in covered)
        {
            _openForReading.Remove(segment);
            SizeInBytes -= segment.SizeInBytes;
            segment.Dispose();
        }

        var cleaned = new Segment(
            _files, _folder, first.BaseOffset, end, sizeInBytes, settings.IndexIntervalBytes, first.OpenedAtMs, isNew: false)
        {
            Damage = _damage,
        };
        _damage.Remove(first.BaseOffset, end);
        cleaned.FlushedTo(sizeInBytes, withIndexes: false);
        cleaned.TrustAsSealed();
        _segments.RemoveRange(index, covered.Count);
        _segments.Insert(index, cleaned);
        SizeInBytes += sizeInBytes;
        FolderChanges++;
    }

    /// <summary>Splits a sealed segment that lacks its batches from <paramref name="at"/> on. A new, durable, empty segment takes over
    /// those offsets.</summary>
    /// <returns>What is left of the segment.</returns>
    public Segment SplitMissingTail(Segment segment, Offset at, LogSettings settings)
    {
        Check.That(segment.IsSealed && segment.BaseOffset < at && at < segment.End);
        var (head, tail) = (Sealed(segment.BaseOffset, at, segment.SizeInBytes), Sealed(at, segment.End, 0));
        _files.Replace(tail.Path, []);
        var index = _segments.IndexOf(segment);
        _openForReading.Remove(segment);
        segment.Dispose();
        _segments[index] = head;
        _segments.Insert(index + 1, tail);
        _damage.Remove(at, tail.End);
        tail.RebuildIndexes();    // also records the missing offsets as a damaged range
        tail.CloseFiles();
        FolderChanges++;
        return head;

        Segment Sealed(Offset from, Offset end, int bytes)
        {
            var part = new Segment(_files, _folder, from, end, bytes, settings.IndexIntervalBytes, segment.OpenedAtMs, isNew: false)
            {
                Damage = _damage,
            };
            part.FlushedTo(bytes, withIndexes: false);
            part.TrustAsSealed();
            return part;
        }
    }

    /// <summary>Deletes everything, newest first so that a crash in between leaves no hole, and begins again at an offset.</summary>
    public void ResetLog(Offset at, LogSettings settings)
    {
        while (_segments.Count > 0) Remove(_segments.Count - 1);
        Add(at, settings);
    }

    public void Dispose()
    {
        foreach (var segment in _segments) segment.Dispose();
    }

    private void Write(ReadOnlySpan<StagedBatch> run, long runBytes, long nowMs, bool mayBuffer)
    {
        if (run.IsEmpty) return;
        _buffers.Clear();
        foreach (ref readonly var batch in run) _buffers.Add(batch.Bytes);
        Active.Append(run, _buffers, nowMs, mayBuffer);
        SizeInBytes += runBytes;
        _buffers.Clear();
    }

    private void Add(Offset baseOffset, LogSettings settings)
    {
        var openedAtMs = _clock.GetUtcNow().ToUnixTimeMilliseconds();
        var segment = new Segment(_files, _folder, baseOffset, baseOffset, 0, settings.IndexIntervalBytes, openedAtMs, isNew: true)
        {
            Damage = _damage,
        };
        _ = segment.Log;
        _segments.Add(segment);
        FolderChanges++;
    }

    private void Remove(int index, DeferredWrites? deferred = null, Action<string>? beforeDeletion = null)
    {
        var segment = _segments[index];
        _segments.RemoveAt(index);
        _damage.Remove(segment.BaseOffset, segment.End);
        _openForReading.Remove(segment);
        SizeInBytes -= segment.SizeInBytes;
        segment.Dispose();
        if (deferred is null) Delete();
        else deferred.Add(Delete);
        FolderChanges++;

        void Delete()
        {
            beforeDeletion?.Invoke(segment.Path);
            DeleteFiles(_files, _folder, segment.BaseOffset);
        }
    }

    /// <summary>Deletes the log file last, so that an interrupted deletion leaves a segment whose indexes can be rebuilt.</summary>
    internal static void DeleteFiles(ILogFiles files, string folder, Offset baseOffset)
    {
        files.DeleteFile(Path.Combine(folder, SegmentFileName.Of(baseOffset, SegmentFileName.OffsetIndex)));
        files.DeleteFile(Path.Combine(folder, SegmentFileName.Of(baseOffset, SegmentFileName.TimeIndex)));
        files.DeleteFile(Path.Combine(folder, SegmentFileName.Of(baseOffset, SegmentFileName.Log)));
    }
}
