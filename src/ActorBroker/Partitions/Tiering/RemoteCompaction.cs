using System.Buffers;
using ActorBroker.Log;
using ActorBroker.Topics;

namespace ActorBroker.Partitions.Tiering;

/// <summary>One step of a compaction pass over a partition's remote segments. It resumes from the checkpoint in the partition's
/// replicated tiering state.</summary>
/// <remarks>A pass downloads every new segment, and an older one only if it may contain a key of the offset map.</remarks>
internal sealed class RemoteCompaction(ManifestEditor editor, TopicSettings topic, TierResources resources, TimeProvider clock)
{
    /// <summary>Limits the offset map, because it must fit into one array when it is saved.</summary>
    private const int KeysMax = 1 << 26;
    private const int ListsAtOnce = CompactionObjects.ListsAtOnce;

    private readonly CompactionObjects _objects = new(editor.Objects, resources.Cleaning, clock, editor.Cancel);
    private readonly ArrayBufferWriter<byte> _read = new();
    private readonly ArrayBufferWriter<byte> _rewritten = new();

    /// <inheritdoc cref="CleaningRules.DirtyEndMax"/>
    public long DirtyEndMax { get; init; } = long.MaxValue;

    private RemoteSummary Before => editor.Summary;

    /// <summary>Writes the new objects, and leaves the manifest to <see cref="CompactionStep.ApplyAsync"/>.</summary>
    /// <param name="localCleanEnd">See <see cref="Maintenance.LogMaintenance.LocalCleanEnd"/>.</param>
    public async Task<CompactionStep> RunAsync(long keptFrom, long localCleanEnd)
    {
        await editor.LoadAsync();
        var (pass, compactor) = await ResumeAsync() ?? Begin(Math.Min(keptFrom, localCleanEnd));
        var isMapSaved = pass.KeyMap != default && pass.MappedTo >= pass.MapEnd;
        var merger = new SegmentMerger(editor, _objects, topic, resources.CompactedBytes);
        pass = await MapAsync(pass, compactor);
        if (pass.MappedTo >= pass.MapEnd)
        {
            pass = await RewriteAsync(pass, compactor, merger);
            if (pass.RewrittenTo >= EndOf(pass))
            {
                return new CompactionStep(merger.Replaced, merger.Added, Finish(pass, localCleanEnd));
            }
        }

        if (!isMapSaved)
        {
            pass = pass with { KeyMap = editor.NextId() };
            await _objects.PutAsync(pass.KeyMap, compactor);
        }

        resources.KeyMaps.Keep(editor.Objects, pass.KeyMap, compactor, editor.Cancel);
        return new CompactionStep(merger.Replaced, merger.Added, Before with { Progress = Before.Progress with { Pass = pass } });
    }

    private async Task<(CompactionPass, BatchCompactor)?> ResumeAsync()
    {
        var kept = resources.KeyMaps.Take(editor.Objects, Before.Progress.Pass?.KeyMap);
        return Before.Progress.Pass is { } pass && (kept ?? await _objects.KeyMapAsync(pass, KeysOf(pass))) is { } compactor
            ? (pass, compactor)
            : null;
    }

    private (CompactionPass, BatchCompactor) Begin(long keptFrom)
    {
        var mapsAll = Before.IsFullPassDue(topic, editor.DeletionMs);
        var areTombstonesDue = Before.AreTombstonesDue(topic, keptFrom, editor.DeletionMs);
        var pass = new CompactionPass(
            MapsOnlyTombstones: !mapsAll,
            TombstonesEnd: Math.Max(Before.TombstonesEnd, areTombstonesDue ? Before.TombstonesNext : 0),
            MappedTo: Math.Max(mapsAll ? Before.CleanedTo : Before.DeletedTo, Before.Start),
            MapEnd: Before.End);
        return (pass, new BatchCompactor(KeysOf(pass), new Offset(pass.TombstonesEnd)));
    }

    /// <summary>The capacity of the offset map. It needs at most one key for each offset that the pass maps.</summary>
    private int KeysOf(CompactionPass pass) => (int)Math.Clamp(
        pass.MapEnd - (pass.MapsOnlyTombstones ? Before.DeletedTo : Before.CleanedTo), 1, Math.Min(resources.Cleaning.KeysMax, KeysMax));

    /// <summary>Where rewriting ends. If the offset map filled up, expired tombstones may lie past its end.</summary>
    private long EndOf(CompactionPass pass) => Math.Max(pass.MappedTo, Before.DeletedTo);

    private RemoteSummary Finish(CompactionPass pass, long localCleanEnd)
    {
        var (end, keepsWaiting) = (EndOf(pass), Before.TombstonesNext > pass.TombstonesEnd);
        var (cleanedTo, nowMs) = (pass.MapsOnlyTombstones ? Before.CleanedTo : pass.MappedTo, clock.GetUtcNow().ToUnixTimeMilliseconds());
        return Before with
        {
            CleanedTo = cleanedTo,
            TombstonesEnd = pass.TombstonesEnd,
            TombstonesNext = keepsWaiting ? Before.TombstonesNext : pass.HasTombstones ? end : 0,
            TombstonesMs = keepsWaiting ? Before.TombstonesMs : end > localCleanEnd ? RemoteSummary.AwaitsLocalLogs : nowMs,
            Progress = end == cleanedTo && !pass.MapsOnlyTombstones ? default
                : new(end, pass.IsMapFull ? Before.Progress.DeletedMs : nowMs, null),
        };
    }

    private async Task<CompactionPass> MapAsync(CompactionPass pass, BatchCompactor compactor)
    {
        var (segments, hasMore) = await SegmentsAsync(pass.MappedTo, pass.MapEnd);
        foreach (var segment in segments)
        {
            if (_objects.IsStepFull)
            {
                return pass;
            }

            if (segment.End > DirtyEndMax
                || !RemoteSummary.IsCompactable(topic, editor.RetentionTimeOf(segment, segments), editor.DeletionMs))
            {
                return pass with { MapEnd = pass.MappedTo };
            }

            var (aborted, from, end) = (await DownloadAsync(segment), new Offset(pass.MappedTo), new Offset(segment.End));
            var mappedTo = pass.MapsOnlyTombstones
                ? compactor.MapTombstones(_read.WrittenSpan, from, end, aborted)
                : compactor.Map(_read.WrittenSpan, from, end, aborted);
            pass = pass with { MappedTo = mappedTo.Value };
            if (mappedTo < end)
            {
                return pass with { MapEnd = pass.MappedTo, IsMapFull = true };
            }
        }

        return hasMore ? pass : pass with { MappedTo = Math.Max(pass.MappedTo, pass.MapEnd) };
    }

    private async Task<CompactionPass> RewriteAsync(CompactionPass pass, BatchCompactor compactor, SegmentMerger merger)
    {
        var (segments, hasMore) = await SegmentsAsync(Math.Max(pass.RewrittenTo, Before.Start), EndOf(pass));
        var (done, hasTombstones) = (0, pass.HasTombstones);
        SegmentKeys?[] lists = [];
        for (; done < segments.Length && (done == 0 || !_objects.IsStepFull); done++)
        {
            if (done % ListsAtOnce == 0)
            {
                lists = await _objects.KeysAsync(segments[done..Math.Min(done + ListsAtOnce, segments.Length)], Before.DeletedTo);
            }

            var segment = segments[done];
            if (lists[done % ListsAtOnce] is { } keys && keys.FirstTombstone >= pass.TombstonesEnd && segment.Base >= Before.Start
                && !merger.WouldMerge(segment, done + 1 < segments.Length ? segments[done + 1] : null)
                && !compactor.MaySupersede(keys.Fingerprints, new Offset(segment.Base)))
            {
                await merger.FlushAsync();
                hasTombstones |= keys.HasTombstones;
            }
            else
            {
                await RewriteAsync(segment with { Base = Math.Max(segment.Base, Before.Start) }, compactor, merger);
            }
        }

        await merger.FlushAsync();
        return pass with
        {
            RewrittenTo = hasMore || done < segments.Length ? segments[done - 1].End : EndOf(pass),
            HasTombstones = hasTombstones || merger.HasTombstones,
        };
    }

    private async Task RewriteAsync(RemoteExtent segment, BatchCompactor compactor, SegmentMerger merger)
    {
        var aborted = await DownloadAsync(segment);
        _rewritten.ResetWrittenCount();
        compactor.Rewrite(_read.WrittenSpan, new Offset(segment.Base), new Offset(segment.End), aborted, _rewritten);
        await merger.AddAsync(segment, _rewritten.WrittenMemory, isChanged: !_rewritten.WrittenSpan.SequenceEqual(_read.WrittenSpan));
    }

    /// <summary>The segments of [from, end) that this step may take, and whether more follow.</summary>
    private async Task<(RemoteExtent[] Segments, bool HasMore)> SegmentsAsync(long from, long end)
    {
        const int CountMax = CompactionObjects.StepSegments;
        var found = from < end ? await editor.SegmentsAsync(from, end).Take(CountMax + 1).ToArrayAsync(editor.Cancel) : [];
        return found.Length > CountMax ? (found[..CountMax], true) : (found, false);
    }

    private Task<AbortedTransaction[]> DownloadAsync(RemoteExtent segment) => _objects.DownloadAsync(segment, _read);
}

/// <summary>What a step has written. Uploads may have added other segments meanwhile.</summary>
/// <param name="After">Only its fields about compaction count.</param>
internal sealed record CompactionStep(IReadOnlyList<RemoteExtent> Replaced, IReadOnlyList<RemoteExtent> Added, RemoteSummary After)
{
    public async Task ApplyAsync(ManifestEditor editor)
    {
        await editor.ReplaceAsync(Replaced, Added);
        if (editor.Summary.Progress.Pass is { } before && before.KeyMap != After.Progress.Pass?.KeyMap)
        {
            editor.DiscardKeys(before.KeyMap);
        }

        editor.Summary = editor.Summary with { Progress = After.Progress };
        if (After.Progress.Pass is not null)
        {
            return;
        }

        var dirty = await editor.SegmentsAsync(After.CleanedTo, long.MaxValue).ToListAsync(editor.Cancel);
        editor.Summary = editor.Summary with
        {
            CleanedTo = After.CleanedTo,
            DirtyBytes = dirty.Sum(each => each.Bytes),
            DirtySinceMs = After.CleanedTo < After.End ? editor.Summary.DirtySinceMs : editor.NowMs,
            DirtyNewestMs = editor.RetentionTimeOf(dirty.FirstOrDefault(), dirty),
            TombstonesEnd = After.TombstonesEnd,
            TombstonesNext = After.TombstonesNext,
            TombstonesMs = After.TombstonesMs,
        };
    }
}
