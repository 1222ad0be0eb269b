using System.Globalization;
using System.IO.Hashing;
using System.Runtime.CompilerServices;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Client.Links;

/// <summary>Finds out whether the source's cleaner has removed a tombstone or a transaction marker before it was copied.</summary>
/// <remarks>The source keeps both only for <c>delete.retention.ms</c>. A copy that misses one keeps a deleted key, or shows aborted
/// records as committed. That is possible only where the copy has holes: offsets that the source no longer had.</remarks>
internal sealed class CompactionCheck(BrokerAdmin source, BrokerAdmin target, TopicSnapshot original, TopicPartition partition)
{
    private const string Remedy = "delete the topic here to copy it again, or keep it with `migrate promote --force`";
    private const int LaterRounds = 3;

    private static readonly OffsetSpec Stable = OffsetSpec.ConfirmedLatest with { IsolationLevel = IsolationLevel.ReadCommitted };

    /// <summary>Bounds the memory to about 40 MB. With more keys, the logs are read once for each part of the key space.</summary>
    public int KeysMax { get; init; } = 1_000_000;

    /// <summary>Checks the copy up to <paramref name="end"/>, or to its first open transaction.</summary>
    /// <param name="from">The copy is known to be right up to here.</param>
    /// <returns>The offset up to which the copy is now known to be right.</returns>
    /// <exception cref="LinkException">The copy has missed a tombstone or a transaction marker.</exception>
    public async Task<long> RunAsync(long from, long end, CancellationToken ct)
    {
        var start = Math.Max(await OffsetAsync(source, OffsetSpec.Earliest, ct), await OffsetAsync(target, OffsetSpec.Earliest, ct));
        if (await FindHoleAsync(Math.Max(from, start), end, ct) is not { } hole)
        {
            return end;
        }

        await RequireMarkersAsync(start, end, ct);
        var stable = Math.Min(end, await OffsetAsync(target, Stable, ct));
        if (stable <= hole)
        {
            return hole;    // the link has yet to copy the marker of a transaction that spans the hole
        }

        return await FindDifferenceAsync(start, stable, mask: 0, part: 0, ct) is not { } offset ? stable : throw new LinkException(
            $"the source's cleaner has overtaken the link, and the key of the record at offset {offset} now has another value or none "
            + $"at the source: {Remedy}");
    }

    /// <summary>Throws if the copy has an open transaction whose marker the source may have removed. If copying continued, the marker of
    /// the producer's next transaction would commit or abort the open one too.</summary>
    /// <remarks>A marker stays while the source has a record of its transaction, and for <c>delete.retention.ms</c> after that.</remarks>
    /// <param name="start">The source's log start.</param>
    /// <param name="end">The end of the copy.</param>
    public async Task RequireMarkersAsync(long start, long end, CancellationToken ct)
    {
        var now = target.Options.Clock.GetUtcNow();
        var retentionMs = long.TryParse(original.ValueOf("delete.retention.ms"), CultureInfo.InvariantCulture, out var value) ? value : 0;
        foreach (var open in await target.ActiveProducersAsync([partition], ct: ct))
        {
            var (first, isRecent) = (open.TransactionStart.Value, (now - open.LastWrite)?.TotalMilliseconds < retentionMs);
            if (first >= start && first < end && !isRecent && !await HasRecordAsync(open, end, ct))
            {
                throw new LinkException(
                    $"the source's cleaner has overtaken the link, and the outcome of the transaction at offset {first} is lost: {Remedy}");
            }
        }
    }

    private static bool HasRecord(CopySlice slice, long producerId, long end)
    {
        foreach (var batch in new BatchSequence(slice.Batches.Span, int.MaxValue))
        {
            if (batch is { IsTransactional: true, IsControl: false, RecordCount: > 0 } && batch.ProducerId == producerId
                && batch.BaseOffset.Value < end)
            {
                return true;
            }
        }

        return false;
    }

    private async Task<bool> HasRecordAsync(ActiveProducer open, long end, CancellationToken ct)
    {
        await foreach (var slice in SlicesAsync(open.TransactionStart.Value, end, ct))
        {
            if (HasRecord(slice, open.ProducerId, end))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Holes are permanent, so a range that has none now had none when it was copied.</summary>
    /// <returns>An offset before which the range has no hole; null if it has none at all.</returns>
    private async Task<long?> FindHoleAsync(long from, long end, CancellationToken ct)
    {
        await foreach (var slice in SlicesAsync(from, end, ct))
        {
            if (slice.Inspect().HasHoles)
            {
                return slice.From;
            }
        }

        return null;
    }

    private async IAsyncEnumerable<CopySlice> SlicesAsync(long from, long end, [EnumeratorCancellation] CancellationToken ct)
    {
        var batches = new PartitionBatches(source, partition) { IsolationLevel = IsolationLevel.ReadUncommitted };
        var mode = original.SupportsCopies ? LinkNames.WithDelayed : default;
        while (from < end)
        {
            var fetched = await batches.FetchAsync(new Offset(from), ByteSizes.MiB, mode, ct: ct);
            var slice = CopySlice.Of(fetched.Records.GetValueOrDefault(), from, end);
            from = slice.End;
            yield return slice;
        }
    }

    /// <summary>Compares what a read_committed consumer of each log ends up with, for the keys whose hash has these bits.</summary>
    /// <returns>The offset of a record that only one log has, and that no later record replaces in either.</returns>
    private async Task<long?> FindDifferenceAsync(long start, long end, ulong mask, ulong part, CancellationToken ct)
    {
        Dictionary<ulong, long> unmatched = [];
        var (there, here) = (new KeyReader(source, partition, start), new KeyReader(target, partition, start));
        var (a, b) = (await there.PeekAsync(end, ct), await here.PeekAsync(end, ct));
        while ((b is null || a?.Offset <= b.Value.Offset ? a : b) is { } record && unmatched.Count <= KeysMax)
        {
            if (a?.Offset == b?.Offset || record.IsTombstone)
            {
                unmatched.Remove(record.Key);
            }
            else if ((record.Key & mask) == part)
            {
                unmatched[record.Key] = record.Offset;
            }

            a = a?.Offset == record.Offset ? await there.NextAsync(end, ct) : a;
            b = b?.Offset == record.Offset ? await here.NextAsync(end, ct) : b;
        }

        if (unmatched.Count > KeysMax)
        {
            unmatched = [];
            return await FindDifferenceAsync(start, end, (2 * mask) + 1, part, ct)
                ?? await FindDifferenceAsync(start, end, (2 * mask) + 1, part + mask + 1, ct);
        }

        // A newer record beyond the range may have replaced an unmatched record. Compaction may replace that newer record too during the
        // search, so the search is repeated.
        for (var round = 0; round < LaterRounds && unmatched.Count > 0; round++)
        {
            foreach (var (admin, reader) in new[] { (source, there), (target, here) })
            {
                var stable = await OffsetAsync(admin, Stable, ct);
                for (var later = await reader.PeekAsync(stable, ct); later is { } record && unmatched.Count > 0;)
                {
                    unmatched.Remove(record.Key);
                    later = await reader.NextAsync(stable, ct);
                }
            }
        }

        return await new ErasedRecords(source, target, original, partition).FirstOtherAsync(unmatched.Values, ct);
    }

    private async Task<long> OffsetAsync(BrokerAdmin admin, OffsetSpec spec, CancellationToken ct) =>
        (await admin.OffsetsAsync([partition], spec, ct: ct))[partition].Offset.Value;

    private readonly record struct KeyedRecord(long Offset, ulong Key, bool IsTombstone);

    /// <summary>Reads the key hashes of a partition's committed records.</summary>
    private sealed class KeyReader(BrokerAdmin admin, TopicPartition partition, long from)
    {
        private readonly PartitionBatches _batches = new(admin, partition);
        private readonly Queue<KeyedRecord> _records = [];
        private long _next = from;

        /// <returns>Null if there is no further record before <paramref name="end"/>.</returns>
        public async ValueTask<KeyedRecord?> PeekAsync(long end, CancellationToken ct)
        {
            while (_records.Count == 0 && _next < end)
            {
                var slice = await _batches.ReadAsync(new Offset(_next), ByteSizes.MiB, ct: ct);
                _next = slice.Next.Value > _next ? slice.Next.Value
                    : throw new BrokerException(SessionError.LeaderNotAvailable, $"{partition} cannot be read at offset {_next} yet");
                foreach (var piece in slice.Pieces)
                {
                    Add(piece.Span);
                }
            }

            return _records.TryPeek(out var record) && record.Offset < end ? record : null;
        }

        public ValueTask<KeyedRecord?> NextAsync(long end, CancellationToken ct)
        {
            _records.Dequeue();
            return PeekAsync(end, ct);
        }

        private void Add(ReadOnlySpan<byte> batches)
        {
            foreach (var batch in new BatchSequence(batches, int.MaxValue))
            {
                using var records = new RecordReader(batch);
                while (records.MoveNext())
                {
                    var record = records.Current;
                    if (!record.Key.IsNull)
                    {
                        _records.Enqueue(new(record.Offset.Value, XxHash3.HashToUInt64(record.Key.Span), record.Value.IsNull));
                    }
                }

                if (records.Error != BatchError.None) throw CopySlice.Unreadable(batch.BaseOffset.Value, records.Error);
            }
        }
    }
}
