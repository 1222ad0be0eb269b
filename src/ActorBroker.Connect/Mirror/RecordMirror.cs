using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Connect.Mirror;

/// <summary>Fills batches with the source's committed records, round-robin over its partitions.</summary>
internal sealed class RecordMirror(BrokerAdmin source, MirrorSettings settings, MirrorOffsets positions)
{
    private const int ReadsAtOnce = 4;
    private readonly Dictionary<TopicPartition, long> _servedAt = [];
    private readonly TombstoneLossDetector _tombstones = new(positions, settings.Source.Clock);
    private long _turn;

    public async Task FillAsync(Dictionary<TopicPartition, MirroredPartition> mirrored, CancellationToken ct)
    {
        if (mirrored.Count == 0) return;
        var ends = await source.OffsetsAsync(mirrored.Keys, OffsetSpec.CommittedEnd, ct: ct);
        foreach (var (name, partition) in mirrored) await _tombstones.FollowAsync(partition, ends[name].Offset, ct);
        TopicPartition[] due =
            [.. mirrored.Keys.Where(each => positions.NextOf(each) != ends[each].Offset)
                .OrderBy(each => _servedAt.GetValueOrDefault(each))];
        if (due.Length == 0) return;
        var starts = await source.OffsetsAsync(due, OffsetSpec.Earliest, ct: ct);
        foreach (var some in due.Chunk(ReadsAtOnce).TakeWhile(_ => !positions.Batch.IsFull))
        {
            var slices = await Task.WhenAll(some.Select(each => ReadAsync(mirrored[each], starts[each].Offset, ends[each].Offset, ct)));
            foreach (var (partition, slice) in some.Zip(slices).TakeWhile(_ => !positions.Batch.IsFull))
            {
                var next = Add(slice, partition, mirrored[partition].Provenance, mirrored[partition].Rules);
                Check.That(next >= (positions.NextOf(partition) ?? Offset.Zero));
                positions[MirrorOffsets.Next[partition]] = next.Value;
                _servedAt[partition] = ++_turn;
            }
        }
    }

    private async Task<BatchSlice> ReadAsync(MirroredPartition mirrored, Offset start, Offset end, CancellationToken ct)
    {
        var partition = mirrored.Source.Partition;
        var next = positions.NextOf(partition) ?? start;
        if (next < start && !settings.SkipsGaps)
        {
            throw new ConnectorException(
                $"the source has deleted offsets {next} to {start.Value - 1} of {partition} before they were copied: the setting gaps = "
                    + "skip continues without them");
        }

        try
        {
            return await mirrored.Source.ReadAsync(Offset.Max(next, start), Partitions.SliceBytes, ct: ct);
        }
        catch (OffsetOutOfRangeException) when (next > end)
        {
            throw new ConnectorException($"{partition} ends at offset {end} at the source, and was copied up to {next}: delete "
                + $"{mirrored.Target.Partition.Topic} here to have it copied again, or name it in the setting exclude");
        }
    }

    /// <returns>The next offset to read.</returns>
    private Offset Add(BatchSlice slice, TopicPartition partition, ProvenanceHeader provenance, RecordRules rules)
    {
        var nowMs = settings.Source.Clock.GetUtcNow().ToUnixTimeMilliseconds();
        foreach (var record in Partitions.RecordsOf(slice, partition))
        {
            if (positions.Batch.IsFull) return record.Offset;
            if (provenance.Extend(record.Headers, record.Offset) is not { } headers) continue;
            if (rules.WhyRefused(record.Key, record.TimestampMs, nowMs) is not null)
            {
                // Apply the transforms and check again, because a transform may supply the missing key. If the record is still refused, its
                // dead letter must have the masked fields too.
                var (key, value) = (record.Key, record.Value);
                if ((settings.Transforms.Apply(ref key, ref value, headers) ?? rules.WhyRefused(key, record.TimestampMs, nowMs))
                    is { } reason)
                {
                    positions.Batch.Rejections.Add(new Rejection(key, value, headers, settings.Route(partition.Topic), reason));
                    continue;
                }
            }

            positions.Batch.Add(
                new(partition.Topic, record.Key, record.Value)
                {
                    Partition = partition.Partition,
                    Headers = headers,
                    Timestamp = record.Timestamp,
                });
        }

        return slice.Next;
    }
}
