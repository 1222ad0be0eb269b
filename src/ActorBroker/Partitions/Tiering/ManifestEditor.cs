using ActorBroker.Log;
using ActorBroker.Objects;
using ActorBroker.Raft;
using ActorBroker.Topics;

namespace ActorBroker.Partitions.Tiering;

/// <summary>Builds the next manifest from the committed one. It deletes nothing: that waits until the result is committed.</summary>
/// <remarks>Owner: the one background job that a partition runs at a time.</remarks>
internal sealed class ManifestEditor(
    RemoteObjects objects, RemoteRoot root, Func<ObjectId> nextId, long nowMs, CancellationToken cancel, long? deletionMs = null)
{
    public const int PageSegments = 256;

    private readonly List<RemoteExtent> _pages = [];
    private readonly List<RemoteExtent> _segments = [];
    private readonly List<EpochStart> _epochs = [];
    private readonly List<string> _garbage = [];
    private bool _needsSweep;

    public RemoteObjects Objects => objects;

    public long NowMs => nowMs;

    /// <summary>See <see cref="UpkeepTime.DeletionMs"/>.</summary>
    public long DeletionMs => deletionMs ?? nowMs;

    private UpkeepTime Time => new(nowMs, DeletionMs, 0);

    public CancellationToken Cancel => cancel;

    public RemoteSummary Summary { get; set; } = root.Summary with { Start = root.Start, End = root.End.Value };

    public ObjectId NextId() => nextId();

    /// <summary>The time from which an extent's age counts. The upload stands in for a future timestamp, and the next extent for an
    /// upload that was dated in the future.</summary>
    /// <param name="page">The entries of its page, if it is in one.</param>
    /// <remarks>Extents keep their timestamps, so a clock that is behind for a while cannot make them look old afterwards.</remarks>
    public long DateOf(RemoteExtent extent, IEnumerable<RemoteExtent>? page = null)
    {
        var time = Time;
        return !time.IsFuture(extent.NewestMs) ? extent.NewestMs
            : (page ?? []).Concat(_pages).Concat(_segments).Where(each => each.Base >= extent.End).Prepend(extent)
                .Select(each => time.IsFuture(each.NewestMs) ? each.Id.Stamp : each.NewestMs)
                .FirstOrDefault(date => !time.IsFuture(date), extent.NewestMs);
    }

    public async Task LoadAsync()
    {
        RemoteManifest manifest;
        try
        {
            manifest = await objects.ManifestAsync(root.Manifest, cancel);
        }
        catch (ObjectStoreException cause) when (cause.Error == ObjectStoreError.NotFound)
        {
            // After an unclean election the root can be so old that its manifest is collected. A later one has the same records.
            if (await RemoteObjects.NewestAsync(objects.Store, objects.Folder, cancel) is not { } newest
                || !root.Manifest.Id.IsBefore(newest.Name.Id))
            {
                throw;
            }

            manifest = newest.Manifest;
            Summary = Summary with { Start = Math.Clamp(manifest.Summary.Start, Summary.Start, Summary.End) };
        }

        _pages.AddRange(RemoteExtent.Within(manifest.Pages, 0, root.Summary.End));
        _segments.AddRange(RemoteExtent.Within(manifest.Segments, 0, root.Summary.End));
        _epochs.AddRange(manifest.Epochs.Where(each => each.StartOffset < root.Summary.End));
    }

    public void NoteEpoch(int epoch, long offset)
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
        Summary = Summary.DirtyBytes > 0 ? Summary : Summary with { DirtySinceMs = nowMs, DirtyNewestMs = DateOf(segment) };
        Summary = Summary with { End = segment.End, DirtyBytes = Summary.DirtyBytes + segment.Bytes };
    }

    /// <summary>Dissolves the pages, and returns the list of all segments for the caller to change.</summary>
    public async Task<List<RemoteExtent>> FlattenAsync()
    {
        var paged = RemoteManifest.Empty with { Pages = [.. _pages] };
        _segments.InsertRange(0, await objects.SegmentsAsync(paged, _ => true, cancel).ToListAsync(cancel));
        _garbage.AddRange(_pages.Select(page => objects.PageName(page.Id)));
        _pages.Clear();
        return _segments;
    }

    public void Discard(RemoteExtent segment) => _garbage.Add(objects.SegmentName(segment.Id));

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
            NoteOldest(first[0], first);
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
            || (extent.End <= startMax && RemoteSummary.IsExpired(topic, DateOf(extent, others), total - extent.Bytes, DeletionMs));
    }

    /// <summary>Writes the manifest last, so that its name sorts after those of all its objects.</summary>
    public async Task<ManifestWritten> SaveAsync()
    {
        if (_pages.Count == 0)
        {
            NoteOldest(_segments.FirstOrDefault());
        }

        var paged = 0;
        for (; _segments.Count - paged > PageSegments; paged += PageSegments)
        {
            var (id, entries) = (nextId(), _segments.GetRange(paged, PageSegments));
            var page = RemoteCoding.Encode(writer => RemoteExtent.WriteAll(writer, entries));
            await objects.Store.PutAsync(objects.PageName(id), page, cancel);
            _pages.Add(RemoteExtent.OfPage(id, page.Length, entries));
        }

        _segments.RemoveRange(0, paged);
        _epochs.RemoveRange(0, Math.Max(0, _epochs.FindLastIndex(each => each.StartOffset <= Summary.Start)));
        RemoteExtent[] all = [.. _pages, .. _segments];
        var summary = Summary with
        {
            Bytes = all.Sum(each => each.Bytes),
            MaxTimestamp = all.Select(each => each.MaxTimestamp).DefaultIfEmpty(-1).Max(),
            DirtySinceMs = NotFuture(Summary.DirtySinceMs),
            DirtyNewestMs = NotFuture(Summary.DirtyNewestMs),
            TombstonesMs = Summary.TombstonesMs == RemoteSummary.AwaitsLocalLogs ? Summary.TombstonesMs : NotFuture(Summary.TombstonesMs),
        };
        var manifest = new RemoteManifest(summary, [.. _epochs], [.. _pages], [.. _segments]);
        var bytes = manifest.Encode();
        var name = new ManifestRef(nextId(), bytes.Length);
        await objects.Store.PutAsync(objects.ManifestName(name.Id), bytes, cancel);
        objects.Remember(name, manifest);
        return new ManifestWritten(name, summary, _garbage, _needsSweep);
    }

    /// <summary>A wait that begins in the future would never end.</summary>
    private long NotFuture(long sinceMs) => Time.IsFuture(sinceMs) ? nowMs : sinceMs;

    private void NoteOldest(RemoteExtent segment, List<RemoteExtent>? page = null) =>
        Summary = Summary with { OldestEnd = segment.End, OldestBytes = segment.Bytes, OldestMs = DateOf(segment, page) };
}

/// <param name="Garbage">The segments and pages that only the previous manifest lists.</param>
/// <param name="NeedsSweep">There are more of them, which only a listing finds.</param>
internal sealed record ManifestWritten(ManifestRef Name, RemoteSummary Summary, IReadOnlyList<string> Garbage, bool NeedsSweep)
{
    /// <summary>The sweep after that one.</summary>
    public SweepPlan Sweep { get; init; }
}
