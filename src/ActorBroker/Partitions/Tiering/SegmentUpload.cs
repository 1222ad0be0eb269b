using ActorBroker.Log;
using ActorBroker.Objects;

namespace ActorBroker.Partitions.Tiering;

/// <summary>Copies slices of the local log into remote segments, several at a time.</summary>
/// <param name="diskThreads">Read and checksum the segments, which would hold pool threads for too long. Null does that inline.</param>
internal sealed class SegmentUpload(ManifestEditor editor, TierResources resources, BlockingCalls? diskThreads)
{
    /// <summary>A backlog is committed in steps of about this size, so that a failure repeats little.</summary>
    public const int StepBytes = 8 * TierResources.SegmentBytes;

    /// <summary>Left free before the batches, so that the index can precede them without a copy.</summary>
    private const int IndexRoom = 32 * ByteSizes.KiB;

    private readonly List<Task> _puts = [];

    public async Task RunAsync(IEnumerable<LogSlice> slices)
    {
        try
        {
            long total = 0;
            foreach (var slice in slices)
            {
                for (var position = 0; position < slice.Length && total < StepBytes && !_puts.Exists(put => put.IsFaulted);)
                {
                    var length = await BeginAsync(slice, position);
                    (position, total) = (position + length, total + length);
                }
            }
        }
        finally
        {
            await Task.WhenAll(_puts);
        }
    }

    /// <summary>Adds the next segment to the manifest and starts its upload.</summary>
    /// <returns>The size of its batches.</returns>
    private async Task<int> BeginAsync(LogSlice slice, int position)
    {
        await resources.Uploads.WaitAsync(editor.Cancel);
        var rented = resources.Buffers.Rent(Math.Min(TierResources.SegmentBytes, IndexRoom + slice.Length - position));
        try
        {
            var (segment, content) = diskThreads is null
                ? Read(slice, position, rented)
                : await diskThreads.RunAsync(() => Read(slice, position, rented), editor.Cancel);
            _puts.Add(PutAsync(segment, content, rented));
            return (int)segment.Bytes;
        }
        catch
        {
            Release(rented);
            throw;
        }
    }

    private (RemoteExtent Segment, Memory<byte> Content) Read(LogSlice slice, int position, byte[] buffer)
    {
        var length = slice.ReadBatches(position, buffer.AsSpan(IndexRoom));
        if (IndexRoom + length > buffer.Length)
        {
            buffer = new byte[IndexRoom + length];
            slice.ReadBatches(position, buffer.AsSpan(IndexRoom));
        }

        var (batches, from) = (buffer.AsMemory(IndexRoom, length), editor.Summary.End);
        var index = SegmentIndex.Of(batches.Span, from, slice.Aborted);
        var head = index.Encode();
        var segment = new RemoteExtent(
            editor.NextId(), head.Length + length, from, index.Blocks[^1].End, length, index.Blocks.Max(block => block.MaxTimestamp),
            Inspect(batches.Span, from));
        editor.Append(segment);

        var content = head.Length <= IndexRoom
            ? buffer.AsMemory(IndexRoom - head.Length, segment.Length)
            : (byte[])[.. head, .. batches.Span];
        head.CopyTo(content);
        return (segment, content);
    }

    private async Task PutAsync(RemoteExtent segment, ReadOnlyMemory<byte> content, byte[] rented)
    {
        try
        {
            await editor.Objects.Store.PutAsync(editor.Objects.SegmentName(segment.Id), content, editor.Cancel);
        }
        finally
        {
            Release(rented);
        }
    }

    private void Release(byte[] rented)
    {
        resources.Buffers.Return(rented);
        resources.Uploads.Release();
    }

    /// <summary>Records the epochs, and checks the offsets, which no local checksum covers.</summary>
    /// <returns>See <see cref="RemoteExtent.NewestMs"/>.</returns>
    private long Inspect(ReadOnlySpan<byte> batches, long next)
    {
        long newestMs = 0;
        for (var at = 0; at < batches.Length;)
        {
            var batch = SegmentIndex.HeaderAt(batches, at);
            if (at == 0 ? batch.BaseOffset.Value > next || batch.LastOffset.Value < next : batch.BaseOffset.Value != next)
            {
                throw new InvalidDataException($"the local log is damaged: it has offset {batch.BaseOffset} where {next} must follow");
            }

            editor.RecordEpoch(batch.Epoch.Value, next);
            newestMs = Math.Max(newestMs, batch is { MaxTimestamp: < 0, RecordCount: > 0 } ? editor.NowMs : batch.MaxTimestamp);
            (at, next) = (at + batch.SizeInBytes, batch.NextOffset.Value);
        }

        return newestMs;
    }
}
