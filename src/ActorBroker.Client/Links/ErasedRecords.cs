using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Client.Links;

/// <summary>Tells whether an erasure explains a record that only a source or only its copy has. Each cluster removes erased records on its
/// own schedule.</summary>
internal sealed class ErasedRecords(BrokerAdmin source, BrokerAdmin target, TopicSnapshot original, TopicPartition partition)
{
    private const int FetchBytes = 4 * ByteSizes.MiB;

    /// <returns>The lowest of the offsets that no erasure explains, or null.</returns>
    public async Task<long?> FirstOtherAsync(IEnumerable<long> offsets, CancellationToken ct)
    {
        var isIndexed = bool.TryParse(original.ValueOf(KeyNames.Index), out var isOn) && isOn;
        ErasedKeys? logged = null;
        foreach (var offset in offsets.Order())
        {
            if (!isIndexed && !original.SupportsCopies) return offset;
            if (!isIndexed && (logged ??= await ReadErasuresAsync(offset, ct)).End.Value <= offset) return offset;

            // If neither cluster has it, the second has removed it meanwhile.
            if ((await FindAsync(source, offset, ct) ?? await FindAsync(target, offset, ct)) is not var (key, version)) continue;
            if (isIndexed && key is not null && await IsVersionErasedAsync(key, version, offset, ct)) continue;

            logged ??= await ReadErasuresAsync(offset, ct);
            if (!logged.Erases(key, new Offset(offset), place: 0, epoch: int.MaxValue)) return offset;
        }

        return null;
    }

    private async Task<bool> IsVersionErasedAsync(byte[] key, long version, long offset, CancellationToken ct) =>
        await source.Keys(partition.Topic).ReadAsync(key, maxRecords: 1, ct: ct) is { ErasedVersion: > 0 } page
        && version <= page.ErasedVersion && page.Records.All(kept => kept.Offset > offset);

    /// <summary>Reads the source's log from an offset on, for the erasures that no index tells of.</summary>
    private async Task<ErasedKeys> ReadErasuresAsync(long from, CancellationToken ct)
    {
        var log = new PartitionBatches(source, partition) { IsolationLevel = IsolationLevel.ReadUncommitted };
        var erasures = new ErasedKeys();
        for (var (next, end) = (from, long.MaxValue); original.SupportsCopies && next < end;)
        {
            var (fetched, before) = (await log.FetchAsync(new Offset(next), FetchBytes, LinkNames.WithDelayed, ct: ct), next);
            foreach (var batch in new BatchSequence(fetched.Records.GetValueOrDefault().Span, int.MaxValue))
            {
                if (!erasures.TryMap(batch, Offset.Zero)) return erasures;
                next = batch.NextOffset.Value;
            }

            end = next > before ? Math.Min(end, fetched.HighWatermark) : next;
        }

        return erasures;
    }

    /// <returns>No key for a marker, and no version for a record of a transaction, which takes none if it is aborted.</returns>
    private async Task<(byte[]? Key, long Version)?> FindAsync(BrokerAdmin admin, long offset, CancellationToken ct)
    {
        var batches = new PartitionBatches(admin, partition) { IsolationLevel = IsolationLevel.ReadUncommitted };
        var fetched = await batches.FetchAsync(new Offset(offset), bytesMax: 1, ct: ct);
        if (BatchView.Read(fetched.Records.GetValueOrDefault().Span, int.MaxValue, out var batch) != BatchError.None)
        {
            throw new BrokerException(SessionError.LeaderNotAvailable, $"{partition} has no readable batch at offset {offset}");
        }

        using var records = new RecordReader(batch);
        foreach (var record in records)
        {
            if (record.Offset.Value != offset) continue;
            return (batch.IsControl ? null : record.Key.ToArray(), batch.IsTransactional ? 0 : VersionHeaders.Stored(record));
        }

        return null;
    }
}
