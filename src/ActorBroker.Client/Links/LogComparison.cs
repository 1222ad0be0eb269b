using ActorBroker.Messages;

namespace ActorBroker.Client.Links;

/// <summary>How to judge a record that only one of two logs has.</summary>
internal enum MissingRecords
{
    Differ,

    /// <summary>Each cluster compacts on its own schedule, so it is enough that both have the key's latest record.</summary>
    MayBeCompacted,

    Ignored,
}

/// <summary>Compares the records of a partition in two clusters by their checksums.</summary>
internal sealed class LogComparison(BrokerAdmin source, BrokerAdmin target, TopicPartition partition)
{
    private const int TailOffsets = 100;
    private const int Attempts = 5;

    /// <summary>Null if an erased record counts like any other that is missing.</summary>
    public ErasedRecords? Erased { get; init; }

    /// <summary>Finds out whether the logs have diverged, which shows in the last records that both have.</summary>
    public Task<long?> FindDivergenceAsync(long end, CancellationToken ct) =>
        FindDifferenceAsync(end, TailOffsets, MissingRecords.Ignored, ct);

    /// <summary>Compares the last <paramref name="count"/> offsets before <paramref name="end"/>, unless they are deleted.</summary>
    /// <returns>An offset at which the logs differ, or null.</returns>
    public async Task<long?> FindDifferenceAsync(long end, long count, MissingRecords missing, CancellationToken ct)
    {
        for (var attempt = 1; end > 0; attempt++)
        {
            var from = Math.Max(end - count, Math.Max(await StartAsync(source, ct), await StartAsync(target, ct)));
            var bytes = count <= TailOffsets ? 128 * ByteSizes.KiB : ByteSizes.MiB;
            try
            {
                return await CompareAsync(new(source, partition, from, end, bytes), new(target, partition, from, end, bytes), missing, ct);
            }
            catch (OffsetOutOfRangeException) when (attempt < Attempts)
            {
                // Retention has moved a log start in the meantime.
            }
        }

        return null;
    }

    private async Task<long?> CompareAsync(RecordDigests left, RecordDigests right, MissingRecords missing, CancellationToken ct)
    {
        Dictionary<ulong, long> unmatchedKeys = [];
        var (a, b) = (await left.NextAsync(ct), await right.NextAsync(ct));
        while ((b is null || a?.Offset <= b.Value.Offset ? a : b) is { } record)
        {
            var isInBoth = a?.Offset == b?.Offset;
            if (isInBoth ? a?.Checksum != b?.Checksum
                : missing == MissingRecords.Differ && await FirstUnexplainedAsync([record.Offset], ct) is not null)
            {
                return record.Offset;
            }

            if (isInBoth || record.IsTombstone)
            {
                unmatchedKeys.Remove(record.Key);
            }
            else if (missing == MissingRecords.MayBeCompacted && !record.IsDisposable)
            {
                unmatchedKeys[record.Key] = record.Offset;
            }

            a = a?.Offset == record.Offset ? await left.NextAsync(ct) : a;
            b = b?.Offset == record.Offset ? await right.NextAsync(ct) : b;
        }

        return await FirstUnexplainedAsync(unmatchedKeys.Values, ct);
    }

    private Task<long?> FirstUnexplainedAsync(IEnumerable<long> offsets, CancellationToken ct) =>
        Erased?.FirstOtherAsync(offsets, ct) ?? Task.FromResult(offsets.Min(offset => (long?)offset));

    private async Task<long> StartAsync(BrokerAdmin admin, CancellationToken ct) =>
        (await admin.OffsetsAsync([partition], OffsetSpec.Earliest, ct: ct))[partition].Offset.Value;
}
