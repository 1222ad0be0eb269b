using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.WebConsole.Records;

/// <summary>What the partitions of one search share: what is looked for, and what it has cost so far.</summary>
/// <remarks>One thread at a time.</remarks>
internal sealed class SearchWork(SearchQuery query, RecordFilter filter)
{
    public RecordFilter Filter => filter;

    public bool IsBackward => query.Order == SearchOrder.Newest;

    public int Limit => query.Limit;

    public long Records { get; set; }

    /// <summary>Read, and once more what had to be unpacked.</summary>
    public long Bytes { get; set; }

    /// <summary>For copies of records that are found and wait for their turn. Those for which there is none are read again then.</summary>
    public long RoomBytes { get; set; } = 16 * ByteSizes.MiB;
}

/// <param name="Copy">Null: there was no room.</param>
/// <param name="RoomBytes">That the copy takes.</param>
internal readonly record struct Found(long Offset, long TimestampMs, StoredRecord? Copy, int RoomBytes);

/// <summary>The search of one partition, a window of offsets at a time. Logs are read forward only: backward, each window lies before the last.</summary>
/// <remarks>One thread at a time.</remarks>
/// <param name="from">The first offset that is wanted.</param>
/// <param name="to">Behind the last one.</param>
internal sealed class PartitionScan(BrokerAdmin admin, TopicPartition partition, long from, long to, SearchWork work)
{
    private const int ReadBytesMin = 32 * ByteSizes.KiB;
    private const int ReadBytesMax = ByteSizes.MiB;

    /// <summary>Of a window: enough that the batches at its edges, which are read twice, do not count.</summary>
    private const int WindowBytes = 8 * ByteSizes.MiB;

    private const int HeaderRoomBytes = 100;
    private readonly PartitionBatches _batches = new(admin, partition);
    private Queue<Found> _found = [];
    private long _windowRecords = 64;
    private int _readBytes = ReadBytesMin;

    /// <summary>Of the record at which it has stopped looking; at first the best that there can be.</summary>
    private long _edgeMs = work.IsBackward ? long.MaxValue : long.MinValue;

    public int Partition => partition.Partition;

    /// <summary>The offsets from here ...</summary>
    public long From { get; private set; } = from;

    /// <summary>... to here are not looked at yet.</summary>
    public long To { get; private set; } = to;

    public bool HasFound => _found.Count > 0;

    public bool IsDone => !HasFound && From >= To;

    /// <summary>The lowest goes first: by the time of the record that it has to offer, or may find next.</summary>
    public long Rank => (HasFound ? _found.Peek().TimestampMs : _edgeMs) is var time && work.IsBackward ? ~time : time;

    /// <summary>What a later search has to look at, so that it finds all that was not taken from this one.</summary>
    public (long From, long To) Rest => !HasFound ? (From, To) : work.IsBackward ? (From, _found.Peek().Offset + 1) : (_found.Peek().Offset, To);

    public Found Take()
    {
        var found = _found.Dequeue();
        work.RoomBytes += found.RoomBytes;
        return found;
    }

    /// <summary>Looks at more, when all that was found is taken.</summary>
    public async Task StepAsync(CancellationToken ct)
    {
        try
        {
            await (work.IsBackward ? StepBackAsync(ct) : StepOnAsync(ct));
            _readBytes = Math.Min(4 * _readBytes, ReadBytesMax);
        }
        catch (OffsetOutOfRangeException)
        {
            // Retention was faster, or the topic was made anew.
            while (HasFound) Take();
            var start = (await admin.OffsetsAsync([partition], OffsetSpec.Earliest, ct: ct))[partition].Offset.Value;
            From = start > From ? Math.Min(start, To) : To;
        }
    }

    private async Task StepOnAsync(CancellationToken ct)
    {
        var slice = await _batches.ReadAsync(new Offset(From), _readBytes, ct: ct);
        var (next, _) = Look(slice, From, To);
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
                // Records are much larger here than they were: the newest come first, in a smaller window.
                while (HasFound) Take();
                _windowRecords = Math.Max(1, Math.Min(at - start, To - start) / 4);
                return;
            }

            (at, var dropped) = Look(await _batches.ReadAsync(new Offset(at), _readBytes, ct: ct), at, To);
            hasDropped |= dropped;
        }

        var fitting = (double)(To - start) * WindowBytes / Math.Max(1, work.Bytes - bytesBefore);
        _windowRecords = (long)Math.Clamp(fitting, 1, 8.0 * Math.Max(To - start, 64));
        var looked = hasDropped ? _found.Peek().Offset : start;
        work.Records += To - looked;
        (To, _found) = (looked, new Queue<Found>(_found.Reverse()));
    }

    /// <returns>Where to go on; and whether more was found than a search can want, of which the oldest are forgotten.</returns>
    private (long Next, bool HasDropped) Look(BatchSlice slice, long start, long end)
    {
        var (hasDropped, bytesBefore) = (false, work.Bytes);
        foreach (var piece in slice.Pieces)
        {
            for (var rest = piece.Span; BatchView.Read(rest, int.MaxValue, out var batch) == BatchError.None; rest = rest[batch.SizeInBytes..])
            {
                if (batch.BaseOffset.Value >= end) return (end, hasDropped);
                work.Bytes += batch.SizeInBytes;
                _edgeMs = work.IsBackward ? Math.Min(_edgeMs, batch.MaxTimestamp) : batch.MaxTimestamp;
                if (work.Filter.MayBeIn(batch) && LookInto(batch, end, ref hasDropped) is { } stop) return (stop, hasDropped);

                // Small batches may unpack to very much.
                if (work.Bytes - bytesBefore > WindowBytes) return (Math.Min(batch.NextOffset.Value, end), hasDropped);
            }
        }

        // Where nothing comes, an open transaction stands in the way.
        return (slice.Next.Value > start ? Math.Min(slice.Next.Value, end) : end, hasDropped);
    }

    /// <returns>The offset at which it has found enough for now; null: it has seen all.</returns>
    private long? LookInto(BatchView batch, long end, ref bool hasDropped)
    {
        var isPacked = batch.Codec != CompressionCodec.None;
        using var records = new RecordReader(batch);
        while (records.MoveNext() && records.Current is var record && record.Offset.Value < end)
        {
            work.Bytes += isPacked ? record.SizeInBytes : 0;
            if (!work.Filter.Fits(record)) continue;
            if (_found.Count == work.Limit)
            {
                if (!work.IsBackward) return record.Offset.Value;
                Take();
                hasDropped = true;
            }

            Keep(record);
        }

        return null;
    }

    private void Keep(in Record record)
    {
        var bytes = record.SizeInBytes + ((long)record.HeaderCount * HeaderRoomBytes);
        var hasRoom = bytes <= work.RoomBytes;
        work.RoomBytes -= hasRoom ? bytes : 0;
        _found.Enqueue(new Found(record.Offset.Value, record.Timestamp, hasRoom ? StoredRecord.Of(Partition, record) : null, hasRoom ? (int)bytes : 0));
    }
}
