using ActorBroker.Log;

namespace ActorBroker.Client.Links;

/// <summary>The batches that a cluster link appends to its copy of a partition in one request.</summary>
/// <param name="End">The partition's end afterwards. The broker advances its log over the offsets that have no batch.</param>
internal readonly record struct CopySlice(ReadOnlyMemory<byte> Batches, long From, long End)
{
    /// <summary>An empty slice. Writing it appends nothing, and serves to ask for the partition's end offset.</summary>
    public static readonly CopySlice None = new(default, -1, -1);

    /// <summary>Takes as much as one request can carry.</summary>
    /// <param name="batches">In offset order. Those before <paramref name="from"/> and an incomplete last one are skipped.</param>
    /// <param name="emptyUntil">Where the slice may end if there is no batch left.</param>
    /// <exception cref="LinkException">The first batch cannot be read.</exception>
    public static CopySlice Of(ReadOnlyMemory<byte> batches, long from, long emptyUntil = 0)
    {
        var (start, at, end) = (0, 0, from);
        BatchError error;
        while ((error = BatchView.ReadHeader(batches.Span[at..], int.MaxValue, out var batch)) == BatchError.None && batch.IsWhole)
        {
            if (batch.NextOffset.Value <= from)
            {
                start = at + batch.SizeInBytes;
            }
            else if (batch.BaseOffset.Value < from)
            {
                return RestOf(batch, new Offset(from));
            }
            else if (batch.NextOffset.Value - from > int.MaxValue && batch.BaseOffset.Value > from)
            {
                emptyUntil = batch.BaseOffset.Value;
                break;
            }
            else
            {
                end = batch.NextOffset.Value;
            }

            at += batch.SizeInBytes;
        }

        return end > from ? new CopySlice(batches[start..at], from, end)
            : error is not (BatchError.None or BatchError.Incomplete) ? throw Unreadable(from, error)
            : new CopySlice(default, from, Math.Clamp(emptyUntil, from, from + int.MaxValue));
    }

    /// <summary>Counts the data records, and finds out whether the source's cleaner or retention has removed any offset.</summary>
    public (long Records, bool HasHoles) Inspect()
    {
        var (records, covered, followsDelayedRecords) = (0L, 0L, false);
        for (var at = 0; BatchView.ReadHeader(Batches.Span[at..], int.MaxValue, out var batch) == BatchError.None; at += batch.SizeInBytes)
        {
            // A producer's batch keeps the offsets of its delayed records, which are in the control batch before it.
            covered += followsDelayedRecords ? batch.NextOffset - batch.BaseOffset : batch.RecordCount;
            records += batch.IsControl ? 0 : batch.RecordCount;
            followsDelayedRecords = batch is { IsControl: true, IsTransactional: false, RecordCount: > 0 }
                && !VersionBatch.TryRead(batch, out _);
        }

        return (records, covered < End - From);
    }

    /// <summary>Rebuilds the part of a batch that starts at <paramref name="from"/>. Compaction at the source can extend a batch that is
    /// already copied, so that it also covers later offsets.</summary>
    private static CopySlice RestOf(BatchView batch, Offset from)
    {
        if (BatchView.Read(batch.Bytes, int.MaxValue, out _) is not BatchError.None and var error)
        {
            throw Unreadable(from.Value, error);
        }

        var rest = BatchWriter.Like(batch);
        (rest.BaseOffset, rest.LastOffsetDelta) = (from, (int)(batch.LastOffset - from));
        using var records = new RecordReader(batch);
        while (records.MoveNext())
        {
            if (records.Current.Offset >= from)
            {
                rest.Add(records.Current);
            }
        }

        return records.Error != BatchError.None ? throw Unreadable(from.Value, records.Error)
            : new CopySlice(rest.Count == 0 ? null : rest.ToArray(), from.Value, batch.NextOffset.Value);
    }

    public static LinkException Unreadable(long offset, BatchError error) => new(
        $"the batch at offset {offset} is "
            + $"{(error == BatchError.UnknownMagic ? "in a format from before Kafka 0.11" : $"corrupt ({error})")}: "
        + "delete the source's records up to there, or exclude the topic");
}
