using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.WebConsole.Records;

/// <summary>The state that the partitions of one search share: its filter, and its cost so far.</summary>
/// <remarks>Not thread-safe.</remarks>
internal sealed class SharedSearchState(SearchQuery query, RecordFilter filter)
{
    private const int CountedPerStepMax = 50_000;

    public RecordFilter Filter => filter;

    public bool IsBackward => query.Order == SearchOrder.Newest;

    /// <summary>The matches that one partition may hold. A count has no limit, and takes them in steps of this size.</summary>
    public int Limit => query.IsCount ? CountedPerStepMax : query.Limit;

    public long Records { get; set; }

    /// <summary>The bytes read, plus the bytes decompressed.</summary>
    public long Bytes { get; set; }

    /// <summary>The remaining memory for copies of matches that are not returned yet. Matches without a copy are read again
    /// later.</summary>
    public long BytesLeft { get; set; } = query.IsCount ? 0 : 16 * ByteSizes.MiB;
}

/// <param name="Copy">Null if the memory budget was used up.</param>
/// <param name="BytesLeft">The size of the copy, which is returned to the search's memory budget when the match is taken.</param>
internal readonly record struct SearchMatch(long Offset, long TimestampMs, StoredRecord? Copy, int BytesLeft);

/// <summary>Searches one partition, one window of offsets at a time. Logs can be read only forward, so in a backward search each window is
/// read forward and ends where the previous window began.</summary>
/// <remarks>Not thread-safe.</remarks>
/// <param name="from">The first offset to search.</param>
/// <param name="to">The end offset, exclusive.</param>
internal sealed class PartitionScan(BrokerAdmin admin, TopicPartition partition, long from, long to, SharedSearchState work)
{
    private const int ReadBytesMin = 32 * ByteSizes.KiB;
    private const int ReadBytesMax = ByteSizes.MiB;

    /// <summary>Large enough that rereading the batches at a window's edges is negligible.</summary>
    private const int WindowBytes = 8 * ByteSizes.MiB;

    private const int HeaderRoomBytes = 100;
    private readonly PartitionBatches _batches = new(admin, partition);
    private Queue<SearchMatch> _found = [];
    private long _windowRecords = 64;
    private int _readBytes = ReadBytesMin;

    /// <summary>The timestamp at which scanning stopped; initially the value that sorts first, so that a partition that is not scanned yet
    /// gets its turn before any match is returned.</summary>
    private long _edgeMs = work.IsBackward ? long.MaxValue : long.MinValue;

    public int Partition => partition.Partition;

    /// <summary>The start of the range that is not scanned yet.</summary>
    public long From { get; private set; } = from;

    /// <summary>The end of that range, exclusive.</summary>
    public long To { get; private set; } = to;

    public bool HasFound => _found.Count > 0;

    public bool IsDone => !HasFound && From >= To;

    /// <summary>The merge priority, lowest first: the timestamp of the next match, or an estimate of it.</summary>
    public long Rank => (HasFound ? _found.Peek().TimestampMs : _edgeMs) is var time && work.IsBackward ? ~time : time;

    /// <summary>The range that a continuation must scan to find every match that was not taken from this scan.</summary>
    public (long From, long To) RemainingRange =>
        !HasFound ? (From, To) : work.IsBackward ? (From, _found.Peek().Offset + 1) : (_found.Peek().Offset, To);

    public SearchMatch Take()
    {
        var found = _found.Dequeue();
        work.BytesLeft += found.BytesLeft;
        return found;
    }

    /// <summary>Scans further. Call it once all matches are taken.</summary>
    public async Task StepAsync(CancellationToken ct)
    {
        try
        {
            await (work.IsBackward ? StepBackAsync(ct) : StepForwardAsync(ct));
            _readBytes = Math.Min(4 * _readBytes, ReadBytesMax);
        }
        catch (OffsetOutOfRangeException)
        {
            // Retention deleted the records, or the topic was recreated.
            while (HasFound) Take();
            var start = (await admin.OffsetsAsync([partition], OffsetSpec.Earliest, ct: ct))[partition].Offset.Value;
            From = start > From ? Math.Min(start, To) : To;
        }
    }

    private async Task StepForwardAsync(CancellationToken ct)
    {
        var slice = await _batches.ReadAsync(new Offset(From), _readBytes, ct: ct);
        var (next, _) = ScanSlice(slice, From, To);
        work.Records += next - From;
        From = next;
    }

    private async Task StepBackAsync(CancellationToken ct)
    {
        var (start, bytesBefore, hasDropped) = (Math.Max(From, To - _windowRecords), work.Bytes, false);
        _edgeMs = long.MaxValue;
        for (var at = start; at < To;)
        {
            if (work.Bytes - bytesBefore > 4 * WindowBytes && To - start > 1)
            {
                // The records are much larger here: retry with a smaller window, so that the newest come first.
                while (HasFound) Take();
                _windowRecords = Math.Max(1, Math.Min(at - start, To - start) / 4);
                return;
            }

            (at, var dropped) = ScanSlice(await _batches.ReadAsync(new Offset(at), _readBytes, ct: ct), at, To);
            hasDropped |= dropped;
        }

        var fitting = (double)(To - start) * WindowBytes / Math.Max(1, work.Bytes - bytesBefore);
        _windowRecords = (long)Math.Clamp(fitting, 1, 8.0 * Math.Max(To - start, 64));
        var scannedFrom = hasDropped ? _found.Peek().Offset : start;
        work.Records += To - scannedFrom;
        (To, _found) = (scannedFrom, new Queue<SearchMatch>(_found.Reverse()));
    }

    /// <returns>The next offset, and whether the oldest matches were dropped because there were more than the limit.</returns>
    private (long Next, bool HasDropped) ScanSlice(BatchSlice slice, long start, long end)
    {
        var (hasDropped, bytesBefore) = (false, work.Bytes);
        foreach (var piece in slice.Pieces)
        {
            for (var rest = piece.Span; BatchView.Read(rest, int.MaxValue, out var batch) == BatchError.None;
                rest = rest[batch.SizeInBytes..])
            {
                if (batch.BaseOffset.Value >= end) return (end, hasDropped);
                work.Bytes += batch.SizeInBytes;
                _edgeMs = work.IsBackward ? Math.Min(_edgeMs, batch.MaxTimestamp) : batch.MaxTimestamp;
                if (work.Filter.MayBeIn(batch) && ScanBatch(batch, end, ref hasDropped) is { } stop) return (stop, hasDropped);

                // Small batches can decompress to a huge size.
                if (work.Bytes - bytesBefore > WindowBytes) return (Math.Min(batch.NextOffset.Value, end), hasDropped);
            }
        }

        // If nothing was returned, an open transaction blocks the read.
        return (slice.Next.Value > start ? Math.Min(slice.Next.Value, end) : end, hasDropped);
    }

    /// <returns>The offset at which the limit was reached, or null if the whole batch was scanned.</returns>
    private long? ScanBatch(BatchView batch, long end, ref bool hasDropped)
    {
        var isCompressed = batch.Codec != CompressionCodec.None;
        using var records = new RecordReader(batch);
        while (records.MoveNext() && records.Current is var record && record.Offset.Value < end)
        {
            work.Bytes += isCompressed ? record.SizeInBytes : 0;
            if (!work.Filter.Matches(record)) continue;
            if (_found.Count == work.Limit)
            {
                if (!work.IsBackward) return record.Offset.Value;
                Take();
                hasDropped = true;
            }

            Keep(record);
        }

        return records.Error == BatchError.None ? null : throw StoredRecord.Undecodable(batch, records.Error);
    }

    private void Keep(in Record record)
    {
        var bytes = record.SizeInBytes + ((long)record.HeaderCount * HeaderRoomBytes);
        var hasRoom = bytes <= work.BytesLeft;
        work.BytesLeft -= hasRoom ? bytes : 0;
        _found.Enqueue(
            new SearchMatch(
                record.Offset.Value, record.Timestamp, hasRoom ? StoredRecord.Of(Partition, record) : null, hasRoom ? (int)bytes : 0));
    }
}
