using System.Buffers;
using ActorBroker.Log;
using ActorBroker.Objects;
using ActorBroker.Topics;

namespace ActorBroker.Partitions.Tiering;

/// <summary>One compaction pass over a partition's remote segments. Changed and small neighbours are merged into new objects.</summary>
internal sealed class RemoteCompaction(ManifestEditor editor, TopicSettings topic, CleanerSettings settings, TimeProvider clock)
{
    private readonly ArrayBufferWriter<byte> _read = new();
    private readonly ArrayBufferWriter<byte> _rewritten = new();
    private readonly ArrayBufferWriter<byte> _merged = new();
    private readonly List<RemoteExtent> _sources = [];
    private readonly List<RemoteExtent> _result = [];
    private bool _isChanged;

    /// <summary>Writes the new segments, and leaves the manifest to <see cref="CompactedPrefix.ApplyAsync"/>.</summary>
    /// <param name="localCleanEnd">See <see cref="Maintenance.LogMaintenance.LocalCleanEnd"/>.</param>
    public async Task<CompactedPrefix> RunAsync(long keptFrom, long localCleanEnd)
    {
        await editor.LoadAsync();
        var (before, segments) = (editor.Summary, await editor.FlattenAsync());
        var areTombstonesDue = before.AreTombstonesDue(topic, Math.Min(keptFrom, localCleanEnd), editor.DeletionMs);
        var tombstonesEnd = areTombstonesDue ? before.TombstonesNext : before.TombstonesEnd;
        var cleanedTo = Math.Max(before.CleanedTo, before.Start);
        var compactor = new BatchCompactor((int)Math.Clamp(before.End - cleanedTo, 1, settings.KeysMax), new Offset(tombstonesEnd));
        cleanedTo = await MapAsync(compactor, segments, cleanedTo);

        var count = segments.Count(each => each.Base < cleanedTo);
        foreach (var segment in segments[..count])
        {
            await RewriteAsync(compactor, segment with { Base = Math.Max(segment.Base, before.Start) });
        }

        await FlushAsync();
        var keepsWaiting = before.TombstonesNext > 0 && !areTombstonesDue;
        return new CompactedPrefix(count, _result, before with
        {
            CleanedTo = cleanedTo,
            TombstonesEnd = tombstonesEnd,
            TombstonesNext = keepsWaiting ? before.TombstonesNext : compactor.HasTombstones ? cleanedTo : 0,
            TombstonesMs = keepsWaiting ? before.TombstonesMs
                : cleanedTo > localCleanEnd ? RemoteSummary.AwaitsLocalLogs
                : clock.GetUtcNow().ToUnixTimeMilliseconds(),
        });
    }

    private async Task<long> MapAsync(BatchCompactor compactor, List<RemoteExtent> segments, long from)
    {
        var dirty = segments.FindAll(each => each.End > from);
        foreach (var segment in dirty.TakeWhile(each => RemoteSummary.IsCompactable(topic, editor.DateOf(each), editor.DeletionMs)))
        {
            var aborted = await DownloadAsync(segment);
            from = compactor.Map(_read.WrittenSpan, new Offset(from), new Offset(segment.End), aborted).Value;
            if (from < segment.End)
            {
                break;
            }
        }

        return from;
    }

    private async Task RewriteAsync(BatchCompactor compactor, RemoteExtent segment)
    {
        if (segment.Base >= segment.End)
        {
            return;
        }

        var aborted = await DownloadAsync(segment);
        _rewritten.ResetWrittenCount();
        compactor.Rewrite(_read.WrittenSpan, new Offset(segment.Base), new Offset(segment.End), aborted, _rewritten);

        // Retention deletes whole segments, so merging must not keep making old records young.
        if (_merged.WrittenCount + _rewritten.WrittenCount > TierResources.SegmentBytes
            || (_sources.Count > 0 && PeriodOf(_sources[0]) != PeriodOf(segment)))
        {
            await FlushAsync();
        }

        _isChanged |= _sources.Count > 0 || !_rewritten.WrittenSpan.SequenceEqual(_read.WrittenSpan);
        _sources.Add(segment);
        _merged.Write(_rewritten.WrittenSpan);
    }

    private long PeriodOf(RemoteExtent segment) => topic.AgeMax is { } age ? segment.NewestMs / (((long)age.TotalMilliseconds / 8) + 1) : 0;

    private async Task FlushAsync()
    {
        if (_isChanged)
        {
            var index = SegmentIndex.Of(_merged.WrittenSpan, _sources[0].Base, []);
            byte[] content = [.. index.Encode(), .. _merged.WrittenSpan];
            var segment = new RemoteExtent(
                editor.NextId(), content.Length, _sources[0].Base, _sources[^1].End, _merged.WrittenCount,
                index.Blocks.Max(block => block.MaxTimestamp), _sources.Max(each => each.NewestMs));
            await editor.Objects.Store.PutAsync(editor.Objects.SegmentName(segment.Id), content, editor.Cancel);
            _result.Add(segment);
        }
        else
        {
            _result.AddRange(_sources);
        }

        _sources.Clear();
        _merged.ResetWrittenCount();
        _isChanged = false;
    }

    private async Task<AbortedTransaction[]> DownloadAsync(RemoteExtent segment)
    {
        var (index, length) = (await editor.Objects.IndexAsync(segment, editor.Cancel), (int)segment.Bytes);
        _read.ResetWrittenCount();
        await Task.WhenAll(
            Task.Delay(TimeSpan.FromSeconds((double)length / settings.BytesPerSecond), clock, editor.Cancel),
            editor.Objects.ReadAsync(segment, index.Blocks, _read.GetMemory(length)[..length], ahead: null, editor.Cancel));
        _read.Advance(length);
        return index.Aborted;
    }
}

/// <summary>The segments that replace the first <paramref name="Replaced"/> ones. Uploads may have added others meanwhile.</summary>
internal sealed record CompactedPrefix(int Replaced, IReadOnlyList<RemoteExtent> Segments, RemoteSummary Progress)
{
    public async Task ApplyAsync(ManifestEditor editor)
    {
        var all = await editor.FlattenAsync();
        foreach (var segment in all[..Replaced].ExceptBy(Segments.Select(each => each.Id), each => each.Id))
        {
            editor.Discard(segment);
        }

        all.RemoveRange(0, Replaced);
        all.InsertRange(0, Segments);
        var dirty = all.FindAll(each => each.End > Progress.CleanedTo);
        editor.Summary = editor.Summary with
        {
            CleanedTo = Progress.CleanedTo,
            DirtyBytes = dirty.Sum(each => each.Bytes),
            DirtySinceMs = Progress.CleanedTo < Progress.End ? editor.Summary.DirtySinceMs : editor.NowMs,
            DirtyNewestMs = editor.DateOf(dirty.FirstOrDefault()),
            TombstonesEnd = Progress.TombstonesEnd,
            TombstonesNext = Progress.TombstonesNext,
            TombstonesMs = Progress.TombstonesMs,
        };
    }
}
