using ActorBroker.Log;

namespace ActorBroker.Backup;

/// <summary>Translates source offsets into ranks. A rank is the number of backed-up records before the offset. An offset without a record
/// maps to the next record, and one beyond the backup's end maps to that end.</summary>
internal static class OffsetRanks
{
    /// <summary>Reads only the files that contain one of the offsets, each once.</summary>
    /// <param name="folder">The partition's folder.</param>
    /// <exception cref="DamagedBackupException">A checksum is wrong.</exception>
    public static async Task<IReadOnlyDictionary<long, long>> OfAsync(
        BackupPath folder, BackedUpPartition partition, IEnumerable<long> offsets, CancellationToken cancellationToken)
    {
        var pending = new Queue<long>(offsets.Distinct().Order());
        var ranks = new Dictionary<long, long>();
        long rank = 0;
        for (var at = 0; at < partition.Files.Count; at++)
        {
            var file = partition.Files[at];
            AssignRanks(pending, file.From, ranks, rank);
            var end = at + 1 < partition.Files.Count ? partition.Files[at + 1].From : partition.End;
            if (pending.TryPeek(out var next) && next < end) await RankFileAsync(folder, file, pending, ranks, rank, cancellationToken);
            rank += file.Records;
        }

        AssignRanks(pending, long.MaxValue, ranks, rank);
        return ranks;
    }

    private static void AssignRanks(Queue<long> pending, long upTo, Dictionary<long, long> ranks, long rank)
    {
        while (pending.TryPeek(out var offset) && offset <= upTo) ranks[pending.Dequeue()] = rank;
    }

    private static async Task RankFileAsync(
        BackupPath folder, BackedUpFile file, Queue<long> pending, Dictionary<long, long> ranks, long rank,
        CancellationToken cancellationToken)
    {
        using var batches = new StoredBatches(folder, new BackedUpPartition { Files = { file } });
        while (pending.Count > 0 && await batches.NextAsync(cancellationToken))
        {
            RankBatch(batches.Current.Span, pending, ranks, rank + batches.RecordsBefore);
        }

        await batches.FinishFileAsync(cancellationToken);    // a batch's own checksum does not cover its offset
    }

    private static void RankBatch(ReadOnlySpan<byte> bytes, Queue<long> pending, Dictionary<long, long> ranks, long rank)
    {
        Check.That(BatchView.ReadHeader(bytes, int.MaxValue, out var batch) == BatchError.None);
        AssignRanks(pending, batch.BaseOffset.Value, ranks, rank);
        while (pending.TryPeek(out var offset) && offset < batch.NextOffset.Value)
        {
            ranks[pending.Dequeue()] = rank + CountBefore(batch, offset);
        }
    }

    private static long CountBefore(BatchView batch, long offset)
    {
        if (batch.RecordCount == batch.LastOffsetDelta + 1L) return offset - batch.BaseOffset.Value;
        var count = 0;
        using var records = new RecordReader(batch);
        foreach (var record in records) count += record.Offset.Value < offset ? 1 : 0;
        return count;
    }
}
