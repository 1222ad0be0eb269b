using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Client.Links;

/// <summary>Tells whether an erasure explains a record that only a source or only its copy has. Each cluster removes erased records on its
/// own schedule.</summary>
internal sealed class ErasedRecords(BrokerAdmin source, BrokerAdmin target, TopicSnapshot original, TopicPartition partition)
{
    /// <returns>The lowest of the offsets that no erasure explains, or null.</returns>
    public async Task<long?> FirstOtherAsync(IEnumerable<long> offsets, CancellationToken ct)
    {
        var isIndexed = bool.TryParse(original.ValueOf(KeyNames.Index), out var isOn) && isOn;
        foreach (var offset in offsets.Order())
        {
            if (!isIndexed || !await IsErasedAsync(offset, ct)) return offset;
        }

        return null;
    }

    private async Task<bool> IsErasedAsync(long offset, CancellationToken ct)
    {
        if ((await FindAsync(source, offset, ct) ?? await FindAsync(target, offset, ct)) is not var (key, version))
        {
            return true;    // the second cluster has removed it meanwhile
        }

        return key is not null && await source.Keys(partition.Topic).ReadAsync(key, maxRecords: 1, ct: ct) is { ErasedVersion: > 0 } page
            && version <= page.ErasedVersion && page.Records.All(kept => kept.Offset > offset);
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
