using System.Buffers;
using ActorBroker.Log;
using ActorBroker.Objects;

namespace ActorBroker.Partitions.Tiering;

/// <summary>Reads and writes the objects of one compaction step, at the compaction rate, and counts what the step has cost.</summary>
/// <remarks>A key list holds the key fingerprints of one segment, and the key map is the saved offset map of a compaction pass. Both are
/// derived from the segments, so a missing or damaged one is returned as null, and is not an error.</remarks>
internal sealed class CompactionObjects(RemoteObjects objects, CleanerSettings settings, TimeProvider clock, CancellationToken cancel)
{
    /// <summary>A step has at most this many segments, however small they are.</summary>
    public const int StepSegments = 1024;

    /// <summary>The key lists that are downloaded in parallel.</summary>
    public const int ListsAtOnce = 8;

    private const int StepSeconds = 4;

    private long _downloaded;

    /// <summary>Whether the step should end, so that its work is committed and other work gets a turn.</summary>
    public bool IsStepFull => _downloaded >= settings.BytesPerSecond * StepSeconds;

    /// <summary>The name of a key list or a key map.</summary>
    public static string KeysName(RemoteObjects objects, ObjectId id) => $"{objects.Folder}/keys/{id}";

    /// <param name="buffer">Its content is replaced with the segment's batches.</param>
    public async Task<AbortedTransaction[]> DownloadAsync(RemoteExtent segment, ArrayBufferWriter<byte> buffer)
    {
        buffer.ResetWrittenCount();
        var into = buffer.GetMemory((int)segment.Bytes)[..(int)segment.Bytes];
        var index = await objects.IndexAsync(segment, cancel);
        await Task.WhenAll(ChargeAsync(into.Length), objects.ReadAsync(segment, index.Blocks, into, ahead: null, cancel));
        buffer.Advance(into.Length);
        return index.Aborted;
    }

    /// <param name="listedEnd">Segments from here on were never compacted, and have no list.</param>
    public async Task<SegmentKeys?[]> KeysAsync(RemoteExtent[] segments, long listedEnd)
    {
        var all = await Task.WhenAll(segments.Select(each => each.Base < listedEnd ? TryReadAsync(each.Id) : Task.FromResult<byte[]>([])));
        await ChargeAsync(all.Sum(bytes => (long)bytes.Length));
        return [.. all.Select((bytes, i) =>
            RemoteCoding.Decode(bytes, SegmentKeys.Read) is { } keys && keys.Segment == segments[i].Id ? keys : null)];
    }

    public Task PutAsync(SegmentKeys keys) => objects.Store.PutAsync(KeysName(objects, keys.Segment), keys.Encode(), cancel);

    /// <summary>Downloads the key map. Its bytes do not count towards the step's limit, because the step must make progress however large
    /// the map is.</summary>
    public async Task<BatchCompactor?> KeyMapAsync(CompactionPass pass, int keysMax) =>
        BatchCompactor.Resume(await TryReadAsync(pass.KeyMap), keysMax, new Offset(pass.TombstonesEnd));

    public Task PutAsync(ObjectId id, BatchCompactor compactor) => objects.Store.PutAsync(KeysName(objects, id), compactor.Save(), cancel);

    private Task ChargeAsync(long bytes)
    {
        _downloaded += bytes;
        return Task.Delay(TimeSpan.FromSeconds((double)bytes / settings.BytesPerSecond), clock, cancel);
    }

    private async Task<byte[]> TryReadAsync(ObjectId id)
    {
        try
        {
            return await objects.Store.ReadAllAsync(KeysName(objects, id), Array.MaxLength, cancel);
        }
        catch (ObjectStoreException cause) when (RemoteObjects.IsLoss(cause))
        {
            return [];
        }
    }
}
