using ActorBroker.Log;
using ActorBroker.Objects;
using ActorBroker.Raft;
using ActorBroker.Topics;

namespace ActorBroker.Partitions.Tiering;

/// <summary>Builds the next manifest from the committed one. It deletes nothing: that waits until the result is committed.</summary>
/// <remarks>The root is the replicated pointer to the committed manifest. A page is an object that lists older segments, and a sweep
/// deletes the objects that no manifest lists. Owner: the one background job that a partition runs at a time.</remarks>
internal sealed class ManifestEditor(
    RemoteObjects objects, RemoteRoot root, Func<ObjectId> nextId, long nowMs, CancellationToken cancel, long? deletionMs = null)
{
    public const int PageSegments = 256;

    private readonly List<RemoteExtent> _pages = [];
    private readonly List<RemoteExtent> _segments = [];
    private readonly List<EpochStart> _epochs = [];
    private readonly List<string> _garbage = [];
    private bool _needsSweep;
    private long? _pendingFrom;

    public RemoteObjects Objects => objects;

    public long NowMs => nowMs;

    /// <summary>See <see cref="RetentionTime.DeletionMs"/>.</summary>
    public long DeletionMs => deletionMs ?? nowMs;

    private RetentionTime Time => new(nowMs, DeletionMs, 0);

    public CancellationToken Cancel => cancel;

    public RemoteSummary Summary { get; set; } = root.Summary with { Start = root.Start, End = root.End.Value };

    public PendingStart[] PendingStarts { get; init; } = [];

    public ObjectId NextId() => nextId();

    /// <summary>The time from which an extent's age counts. If its newest timestamp is in the future, its upload time is used. If that is
    /// in the future too, the next extent's time is used.</summary>
    /// <param name="page">The entries of its page, if it is in one.</param>
    /// <remarks>Extents keep their timestamps, so a clock that is behind for a while cannot make them look old afterwards.</remarks>
    public long RetentionTimeOf(RemoteExtent extent, IEnumerable<RemoteExtent>? page = null)
    {
        var time = Time;
        return !time.IsFuture(extent.NewestMs) ? extent.NewestMs
            : (page ?? []).Concat(_pages).Concat(_segments).Where(each => each.Base >= extent.End).Prepend(extent)
                .Select(each => time.IsFuture(each.NewestMs) ? each.Id.Stamp : each.NewestMs)
                .FirstOrDefault(date => !time.IsFuture(date), extent.NewestMs);
    }

    public async Task LoadAsync()
    {
        var (name, manifest) = await objects.ManifestOrLaterAsync(root.Manifest, cancel);
        if (name != root.Manifest)
        {
            Summary = Summary with { Start = Math.Clamp(manifest.Summary.Start, Summary.Start, Summary.End) };
        }

        _pendingFrom = root.Manifest == default ? 0 : manifest.Summary.End <= Summary.End ? manifest.PendingFrom : null;
        _pages.AddRange(RemoteExtent.Within(manifest.Pages, 0, root.Summary.End));
        _segments.AddRange(RemoteExtent.Within(manifest.Segments, 0, root.Summary.End));
        _epochs.AddRange(manifest.Epochs.Where(each => each.StartOffset < root.Summary.End));
    }

    public void RecordEpoch(int epoch, long offset)
    {
        if (_epochs.Count == 0 || _epochs[^1].Epoch < epoch)
        {
            _epochs.Add(new EpochStart(epoch, offset));
        }
    }

    public void Append(RemoteExtent segment)
    {
        Check.That(segment.Base == Summary.End && segment.End > segment.Base);
        _segments.Add(segment);
        Summary = Summary.DirtyBytes > 0 ? Summary : Summary with { DirtySinceMs = nowMs, DirtyNewestMs = RetentionTimeOf(segment) };
        Summary = Summary with { End = segment.End, DirtyBytes = Summary.DirtyBytes + segment.Bytes };
    }

    /// <summary>The segments that overlap [from, end), in offset order.</summary>
    public IAsyncEnumerable<RemoteExtent> SegmentsAsync(long from, long end) => objects.SegmentsAsync(
        RemoteManifest.Empty with { Pages = [.. _pages], Segments = [.. _segments] }, each => each.End > from && each.Base < end, cancel);

    /// <summary>Exchanges segments for their compacted form. Only the pages that list them are written again.</summary>
    /// <param name="replaced">In offset order.</param>
    public async Task ReplaceAsync(IReadOnlyList<RemoteExtent> replaced, IReadOnlyList<RemoteExtent> added)
    {
        if (replaced.Count == 0)
        {
            return;
        }

        // The page before them is included, so that pages which compaction has shrunk are joined.
        var first = Math.Max(0, _pages.Count(page => page.End <= replaced[0].Base) - 1);
        var pages = _pages[first.._pages.Count(page => page.Base < replaced[^1].End)];
        var hasTail = first + pages.Count == _pages.Count;
        var listing = RemoteManifest.Empty with { Pages = [.. pages], Segments = hasTail ? [.. _segments] : [] };
        var listed = await objects.SegmentsAsync(listing, _ => true, cancel).ToListAsync(cancel);
        List<RemoteExtent> entries =
            [.. listed.ExceptBy(replaced.Select(each => each.Id), each => each.Id).Concat(added).OrderBy(each => each.End)];
        Check.That(entries.Count == listed.Count - replaced.Count + added.Count);

        _garbage.AddRange(pages.Select(page => objects.PageName(page.Id)));
        replaced.ToList().ForEach(Discard);
        _pages.RemoveRange(first, pages.Count);
        if (first == 0)
        {
            RecordOldest(entries[0], entries);
        }

        if (hasTail)
        {
            _segments.Clear();
            _segments.AddRange(entries);
            return;
        }

        foreach (var page in entries.Chunk(PageSegments))
        {
            _pages.Insert(first++, await PutPageAsync(page));
        }
    }

    /// <summary>Uploads other batches for a segment's offsets. <see cref="ReplaceAsync"/> lists the result.</summary>
    public async Task<RemoteExtent> PutInsteadAsync(RemoteExtent segment, ReadOnlyMemory<byte> batches, AbortedTransaction[] aborted)
    {
        byte[] content = [.. SegmentIndex.Of(batches.Span, segment.Base, aborted).Encode(), .. batches.Span];
        var added = segment with { Id = nextId(), Length = content.Length, Bytes = batches.Length };
        await objects.Store.PutAsync(objects.SegmentName(added.Id), content, cancel);
        return added;
    }

    public void DiscardKeys(ObjectId id) => _garbage.Add(CompactionObjects.KeysName(objects, id));

    /// <summary>Drops the segments before the log start, and those that retention no longer keeps.</summary>
    /// <inheritdoc cref="RemoteRoot.IsExpiryDue"/>
    public async Task ExpireAsync(TopicSettings topic, long pendingBytes, long startMax)
    {
        var total = _pages.Concat(_segments).Sum(each => each.Bytes) + pendingBytes;

        // Whole pages are dropped unread, so that a damaged one cannot stop retention. A sweep finds their segments.
        _needsSweep |= DropExpired(_pages).Count > 0;
        var first = _pages.Count == 0 ? _segments : [.. await objects.PageAsync(_pages[0], cancel)];
        DropExpired(first).ForEach(Discard);
        if (_pages.Count > 0 && first.Count == 0)
        {
            _pages.RemoveAt(0);
            _needsSweep = true;
        }
        else if (_pages.Count > 0)
        {
            _pages[0] = RemoteExtent.OfPage(_pages[0].Id, _pages[0].Length, first);
            RecordOldest(first[0], first);
        }

        List<RemoteExtent> DropExpired(List<RemoteExtent> extents)
        {
            var count = 0;
            for (; count < extents.Count && IsExpired(extents[count], extents); count++)
            {
                total -= extents[count].Bytes;
                Summary = Summary with { Start = Math.Max(Summary.Start, extents[count].End) };
            }

            var dropped = extents[..count];
            extents.RemoveRange(0, count);
            return dropped;
        }

        bool IsExpired(RemoteExtent extent, List<RemoteExtent> others) => extent.End <= Summary.Start
            || (extent.End <= startMax
                && RemoteSummary.IsExpired(topic, RetentionTimeOf(extent, others), total - extent.Bytes, DeletionMs));
    }

    /// <summary>Writes the manifest last, so that its name sorts after those of all its objects.</summary>
    public async Task<ManifestWritten> SaveAsync()
    {
        if (_pages.Count == 0)
        {
            RecordOldest(_segments.FirstOrDefault());
        }

        var paged = 0;
        for (; _segments.Count - paged > PageSegments; paged += PageSegments)
        {
            _pages.Add(await PutPageAsync(_segments.GetRange(paged, PageSegments)));
        }

        _segments.RemoveRange(0, paged);
        _epochs.RemoveRange(0, Math.Max(0, _epochs.FindLastIndex(each => each.StartOffset <= Summary.Start)));
        RemoteExtent[] all = [.. _pages, .. _segments];
        var summary = Summary with
        {
            Bytes = all.Sum(each => each.Bytes),
            MaxTimestamp = all.Select(each => each.MaxTimestamp).DefaultIfEmpty(-1).Max(),
            DirtySinceMs = ClampToNow(Summary.DirtySinceMs),
            DirtyNewestMs = ClampToNow(Summary.DirtyNewestMs),
            Progress = Summary.Progress with { DeletedMs = ClampToNow(Summary.Progress.DeletedMs) },
            TombstonesMs = Summary.TombstonesMs == RemoteSummary.AwaitsLocalLogs ? Summary.TombstonesMs : ClampToNow(Summary.TombstonesMs),
        };
        var manifest = new RemoteManifest(summary, [.. _epochs], [.. _pages], [.. _segments])
        {
            PendingFrom = PendingStarts.Where(each => each.End <= summary.End).Select(each => (long?)each.From).Append(_pendingFrom).Max(),
        };
        var bytes = manifest.Encode();
        var name = new ManifestRef(nextId(), bytes.Length);
        await objects.Store.PutAsync(objects.ManifestName(name.Id), bytes, cancel);
        objects.Remember(name, manifest);
        return new ManifestWritten(name, summary, _garbage, _needsSweep);
    }

    private async Task<RemoteExtent> PutPageAsync(IReadOnlyList<RemoteExtent> entries)
    {
        var (id, page) = (nextId(), RemoteCoding.Encode(writer => RemoteExtent.WriteAll(writer, entries)));
        await objects.Store.PutAsync(objects.PageName(id), page, cancel);
        return RemoteExtent.OfPage(id, page.Length, entries);
    }

    private void Discard(RemoteExtent segment)
    {
        _garbage.Add(objects.SegmentName(segment.Id));
        if (MayHaveKeys(segment))
        {
            DiscardKeys(segment.Id);
        }
    }

    /// <summary>Whether compaction may have stored a list of the segment's keys. The check avoids a delete request for each segment of a
    /// topic that is not compacted. Lists that a failed compaction step left behind are found by a sweep.</summary>
    private bool MayHaveKeys(RemoteExtent segment) =>
        segment.Base < Math.Max(Summary.DeletedTo, Summary.Progress.Pass?.RewrittenTo ?? 0) || segment.Base < root.Erasure.AppliedTo;

    /// <summary>A wait that begins in the future would never end.</summary>
    private long ClampToNow(long sinceMs) => Time.IsFuture(sinceMs) ? nowMs : sinceMs;

    private void RecordOldest(RemoteExtent segment, List<RemoteExtent>? page = null) =>
        Summary = Summary with { OldestEnd = segment.End, OldestBytes = segment.Bytes, OldestMs = RetentionTimeOf(segment, page) };
}

/// <param name="Garbage">The segments and pages that only the previous manifest lists.</param>
/// <param name="NeedsSweep">There are further unused objects, which only a listing of the partition's folder finds.</param>
internal sealed record ManifestWritten(ManifestRef Name, RemoteSummary Summary, IReadOnlyList<string> Garbage, bool NeedsSweep)
{
    /// <summary>The schedule of later sweeps, after the one that <c>NeedsSweep</c> asks for.</summary>
    public SweepPlan Sweep { get; init; }

    /// <summary>The pass after this job, if the job was one of its steps.</summary>
    public ErasurePass? Erasure { get; init; }
}
