using System.Buffers;
using ActorBroker.Log;
using ActorBroker.Objects;
using ActorBroker.Topics;

namespace ActorBroker.Partitions.Tiering;

/// <summary>How far erasures have reached the object store. Each offset covers the erasure batches before it.</summary>
/// <param name="Wanted">Kept in the root, because the next leader may have those batches only in the object store.</param>
/// <param name="AppliedTo">The manifest lists no object with their records.</param>
/// <param name="DeletedTo">The objects that had them are deleted.</param>
internal readonly record struct ErasureProgress(long Wanted, long AppliedTo, long DeletedTo);

/// <summary>A pass that has begun. Only its leader knows it; the next one begins again, and skips segments by their key lists.</summary>
/// <param name="At">How far the current phase has read.</param>
/// <param name="End">The pass applies the erasures before this offset.</param>
internal sealed record ErasurePass(ErasedKeys Keys, long At, long End, bool IsMapped = false)
{
    public long PhaseEnd => IsMapped ? Keys.End.Value : End;

    public bool IsDone => IsMapped && At >= PhaseEnd;
}

/// <summary>One step of a pass that removes erased keys from a partition's remote segments, as <see cref="LogErasures"/> does locally.
/// It stores the key list of each segment that it downloads, so a later pass downloads only those that have its keys.</summary>
internal sealed class RemoteErasure(ManifestEditor editor, CompactionObjects objects, UndecodableObjects undecodable)
{
    private readonly ArrayBufferWriter<byte> _read = new(), _rewritten = new();
    private readonly List<RemoteExtent> _replaced = [], _added = [];

    /// <summary>A pass finds the erasures among the uploaded batches.</summary>
    public static string? WhyImpossible(RemoteRoot? root, TopicSettings topic) =>
        root is { Summary.Bytes: > 0 } && topic.Tiering is { Uploads: false, DeletesAll: false }
            ? "keys cannot be erased from the bucket while uploads are off: set remote.log.copy.disable=false"
            : null;

    /// <summary>Whether the object store may have records that the erasures before an offset remove.</summary>
    public static bool MayHold(RemoteRoot? root, TopicSettings topic, Offset end) => root is not null && root.Erasure.DeletedTo < end.Value
        && (root.HasGarbage || (!root.IsDisabled && (topic.Tiering.Uploads || root.Summary.Bytes > 0)));

    public async Task<ErasurePass> RunAsync(ErasurePass pass)
    {
        pass = await AdvanceAsync(pass);
        if (!pass.IsMapped && pass.At >= pass.End)
        {
            pass = await AdvanceAsync(pass with { IsMapped = true, At = 0 });
        }

        await editor.ReplaceAsync(_replaced, _added);
        return pass;
    }

    private async Task<ErasurePass> AdvanceAsync(ErasurePass pass)
    {
        var segments = await editor.SegmentsAsync(pass.At, pass.PhaseEnd).Take(CompactionObjects.StepSegments).ToArrayAsync(editor.Cancel);
        foreach (var group in segments.Chunk(CompactionObjects.ListsAtOnce))
        {
            foreach (var (segment, list) in group.Zip(await objects.KeysAsync(group, long.MaxValue)))
            {
                var isNeeded = list is not { HasAllKeys: true }
                    || (pass.IsMapped
                        ? pass.Keys.MayBeIn(list.Fingerprints, segment.Base, segment.End)
                        : ErasedKeys.MayHaveErasure(list.Fingerprints));
                pass = (isNeeded ? await TakeAsync(pass, segment, hasList: list is not null) : pass) with { At = segment.End };
                if (objects.IsStepFull || pass.At >= pass.PhaseEnd) return pass;
            }
        }

        return segments.Length < CompactionObjects.StepSegments ? pass with { At = pass.PhaseEnd } : pass;
    }

    private async Task<ErasurePass> TakeAsync(ErasurePass pass, RemoteExtent segment, bool hasList)
    {
        var (aborted, start) = (await objects.DownloadAsync(segment, _read), new Offset(editor.Summary.Start));
        var unreadable = UndecodableObjects.In(_read.WrittenSpan);
        if (unreadable.Any(range => range.End > start))
        {
            undecodable.Add(unreadable);
            throw new ObjectStoreException(ObjectStoreError.Damaged, $"{UndecodableObjects.Reason}, and may have an erased key");
        }

        _rewritten.ResetWrittenCount();
        if (pass.IsMapped && pass.Keys.Rewrite(_read.WrittenSpan, start, _rewritten))
        {
            _replaced.Add(segment);
            _added.Add(await editor.PutInsteadAsync(segment, _rewritten.WrittenMemory, aborted));
            await objects.PutAsync(SegmentKeys.OfUncompacted(_added[^1].Id, _rewritten.WrittenSpan));
        }
        else if (!hasList && unreadable.IsEmpty)
        {
            await objects.PutAsync(SegmentKeys.OfUncompacted(segment.Id, _read.WrittenSpan));
        }

        var stoppedAt = pass.IsMapped ? null : pass.Keys.Map(_read.WrittenSpan, new Offset(pass.At));
        return pass with { End = Math.Min(pass.End, stoppedAt?.Value ?? pass.End) };
    }
}
