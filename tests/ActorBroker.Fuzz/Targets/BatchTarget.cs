using ActorBroker.Fuzz.Running;
using ActorBroker.Log;
using ActorBroker.Testing;

namespace ActorBroker.Fuzz.Targets;

/// <summary>Record batches, usually with a valid length and checksum, so that the counts, codecs and records are parsed.</summary>
internal sealed class BatchTarget : FuzzTarget
{
    private const int BatchBytesMax = 1 << 20;
    private const int PlainBytesMax = 1 << 20;

    private PartitionLog? _log;

    public override string Name => "batches";

    public override int Weight => 40;

    public override IReadOnlyList<FuzzSeed> Seeds => Batches.Seeds;

    public override byte[] Repair(FuzzSeed seed, byte[] input, Random random)
    {
        if (random.Next(8) > 0)
        {
            Batches.FixLengthAndCrc(input);
        }

        return input;
    }

    public override void Try(FuzzSeed seed, byte[] input)
    {
        Walk(input);
        var validationError = BatchCheck.Check(input, BatchBytesMax, out _, out var times);
        if (BatchView.Read(input, BatchBytesMax, out var batch) != BatchError.None)
        {
            return;
        }

        using var records = new RecordReader(batch, PlainBytesMax);
        var (count, newest) = (0, -1L);
        while (records.MoveNext())
        {
            count++;
            newest = Math.Max(newest, records.Current.Timestamp);
            Read(records.Current);
        }

        if (validationError != BatchError.None || records.Error == BatchError.TooLarge)
        {
            return;
        }

        // A batch that passes validation must be readable, and its header must match its records.
        var usesLogAppendTime = batch.TimestampType == TimestampType.LogAppendTime;
        if (records.Error != BatchError.None || count != batch.RecordCount || (!usesLogAppendTime && newest != times.Newest))
        {
            throw new FuzzFailure(
                $"accepted, and read: {records.Error} after {count} of {batch.RecordCount} records, largest time {newest} for "
                    + $"{times.Newest}");
        }

        Search(input, times.Newest);
    }

    /// <summary>Also allows for decompression, into buffers that double in size.</summary>
    public override long AllocatedMax(FuzzSeed seed, int inputBytes) => base.AllocatedMax(seed, inputBytes) + (6L * PlainBytesMax);

    /// <summary>Stores the batch and finds it by its time.</summary>
    private void Search(byte[] batch, long newest)
    {
        BatchView.StampCreateTime(batch, newest);
        var log = _log ??= PartitionLog.Open(new MemoryDisk(), "/log", LogSettings.Default with { ProducersMax = 10 }, TimeProvider.System);

        log.StartOver(log.Offsets.End);
        var stored = log.Append(batch, new LeaderEpoch(1));
        if (stored.Verdict != AppendVerdict.Appended)
        {
            return;    // its sequence number is out of order
        }

        log.Offsets.Committed(log.Offsets.End);
        var (found, largest) = (log.FindByTimestamp(Math.Max(newest, 0), log.Offsets.End), log.FindMaxTimestamp(log.Offsets.End));
        if (found != largest || found?.Unreadable is not null || (found?.Timestamp ?? -1) != newest)
        {
            throw new FuzzFailure($"accepted, and searched by timestamp {newest}: {found}, {largest}");
        }
    }

    private static void Walk(byte[] input)
    {
        var batches = new BatchSequence(input, 1 << 20);
        var bytes = 0L;
        while (batches.MoveNext())
        {
            bytes += batches.Current.SizeInBytes;
        }

        if (bytes > input.Length)
        {
            throw new FuzzFailure($"walk: {bytes} bytes of batches in {input.Length}");
        }
    }

    public override void Dispose()
    {
        _log?.Dispose();
        base.Dispose();
    }

    private static void Read(Log.Record record)
    {
        var bytes = record.Key.Span.Length + record.Value.Span.Length;
        foreach (var header in record.Headers)
        {
            bytes += header.Key.Length + header.Value.Span.Length;
        }

        if (bytes < 0)
        {
            throw new FuzzFailure($"record: {bytes} bytes");
        }
    }
}
