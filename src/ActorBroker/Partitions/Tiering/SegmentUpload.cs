using ActorBroker.Log;
using ActorBroker.Objects;

namespace ActorBroker.Partitions.Tiering;

/// <summary>Copies slices of the local log into remote segments, several at a time.</summary>
internal sealed class SegmentUpload(ManifestEditor editor, TierResources resources)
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
                    await resources.Uploads.WaitAsync(editor.Cancel);
                    var length = 0;
                    _puts.Add(UploadAsync(slice, position, read => length = read));
                    (position, total) = (position + length, total + length);
                }
            }
        }
        finally
        {
            await Task.WhenAll(_puts);
        }
    }

    /// <summary>Reads and lists the next segment before it first waits, so segments are listed in order.</summary>
    private async Task UploadAsync(LogSlice slice, int position, Action<int> onRead)
    {
        var rented = resources.Buffers.Rent(Math.Min(TierResources.SegmentBytes, IndexRoom + slice.Length - position));
        try
        {
            var (buffer, length) = (rented, slice.ReadBatches(position, rented.AsSpan(IndexRoom)));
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
            onRead(length);

            var content = head.Length <= IndexRoom
                ? buffer.AsMemory(IndexRoom - head.Length, segment.Length)
                : (byte[])[.. head, .. batches.Span];
            head.CopyTo(content);
            await editor.Objects.Store.PutAsync(editor.Objects.SegmentName(segment.Id), content, editor.Cancel);
        }
        finally
        {
            resources.Buffers.Return(rented);
            resources.Uploads.Release();
        }
    }

    /// <summary>Notes the epochs, and checks the offsets, which no local checksum covers.</summary>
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

            editor.NoteEpoch(batch.Epoch.Value, next);
            newestMs = Math.Max(newestMs, batch is { MaxTimestamp: < 0, RecordCount: > 0 } ? editor.NowMs : batch.MaxTimestamp);
            (at, next) = (at + batch.SizeInBytes, batch.NextOffset.Value);
        }

        return newestMs;
    }
}
