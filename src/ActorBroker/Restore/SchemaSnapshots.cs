using System.Collections.Immutable;
using ActorBroker.Controller;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Objects;
using ActorBroker.Partitions;
using ActorBroker.Topics;

namespace ActorBroker.Restore;

/// <summary>Saves and restores the records of the schema registry's topic, on the node that leads it.</summary>
internal sealed class SchemaSnapshots(BucketContext node, CancellationToken ct)
{
    private const int RecordsPerBatch = 100;
    private readonly SnapshotWriter _writer = new(node.Store, ct);
    private (Guid Topic, long End) _saved;

    private PartitionRoute? Leader => node.Partitions.FindLeader(new TopicPartition(InternalNames.Schemas, 0));

    public async Task SaveAsync()
    {
        if (Leader is { } leader && _saved != (leader.TopicId, leader.Metrics?.HighWatermark))
        {
            var (records, end) = await ReadAsync(leader);
            await WriteAsync(leader, [.. records]);
            _saved = (leader.TopicId, end);
        }
    }

    /// <summary>Appends the schemas to their topic. This cluster's first snapshot of them marks them as restored.</summary>
    /// <returns>Whether the schemas are restored.</returns>
    public async Task<bool> RestoreAsync(SnapshotRecord[] records)
    {
        if (await node.Store.ListAsync(node.Names.Schemas, ct).AnyAsync(ct))
        {
            return true;
        }

        if (node.LeadsMetadata && node.Image.Topic(InternalNames.Schemas) is null)
        {
            var configs = ImmutableDictionary<string, string>.Empty.Add("cleanup.policy", "compact").Add(TieringSettings.Enable, "false");
            await node.AskAsync<TopicReady>(
                node.Metadata.Controller,
                id => new CreateTopic(id, InternalNames.Schemas, 1, -1, [], configs, ValidateOnly: false, IsInternal: false));
        }

        if (Leader is not { } leader)
        {
            return false;
        }

        var keys = records.Select(KeyOf).ToHashSet();
        var (existing, _) = await ReadAsync(leader);
        if (!existing.TrueForAll(record => keys.Contains(KeyOf(record))))
        {
            throw new StepFailedException(
                $"this cluster has schemas of its own, whose IDs would clash: delete topic {InternalNames.Schemas}");
        }

        foreach (var batch in records.Skip(existing.Count).Chunk(RecordsPerBatch))
        {
            await node.AskAsync<Appended>(leader.Actor, id => new Append(id, BatchOf(batch), Acks.All) { CurrentEpoch = leader.Epoch });
        }

        await WriteAsync(leader, records);
        return true;
    }

    private static string KeyOf(SnapshotRecord record) => Convert.ToHexString(record.Key ?? []);

    private static BatchLease BatchOf(SnapshotRecord[] records)
    {
        var batch = new BatchWriter();
        Array.ForEach(records, record => batch.Add(record.Timestamp, record.Key, record.Value));
        return batch.ToLease();
    }

    private static BatchError Decode(ReadOnlySpan<byte> bytes, List<SnapshotRecord> into)
    {
        var batches = new BatchSequence(bytes, int.MaxValue);
        while (batches.MoveNext())
        {
            using var records = new RecordReader(batches.Current);
            while (!batches.Current.IsControl && records.MoveNext())
            {
                into.Add(new(records.Current.Timestamp, Copy(records.Current.Key), Copy(records.Current.Value)));
            }

            if (records.Error != BatchError.None)
            {
                return records.Error;
            }
        }

        return batches.Error;

        static byte[]? Copy(NullableBytes field) => field.IsNull ? null : field.Span.ToArray();
    }

    private Task WriteAsync(PartitionRoute leader, SnapshotRecord[] records) =>
        _writer.WriteAsync(node.Names.Schemas, leader.Epoch, CheckedObjects.Encode(records, SnapshotJson.Default.SnapshotRecordArray));

    private async Task<(List<SnapshotRecord> Records, long End)> ReadAsync(PartitionRoute leader)
    {
        List<SnapshotRecord> records = [];
        var next = (await node.AskAsync<OffsetFound>(
            leader.Actor, id => new FindOffset(id, OffsetQuery.Earliest, -1, leader.Epoch))).Offset;
        while (true)
        {
            var fetched = await node.AskAsync<Fetched>(leader.Actor, id => new Fetch(id, next, ByteSizes.MiB, 0, leader.Epoch));
            using var batches = fetched.Batches;
            if (batches is { } read && Decode(read.Bytes.Span, records) is not BatchError.None and var error)
            {
                throw new StepFailedException($"{InternalNames.Schemas} has a damaged batch after offset {next} ({error})");
            }

            if (fetched.Next >= fetched.HighWatermark)
            {
                return (records, fetched.HighWatermark.Value);
            }

            next = fetched.Next > next ? fetched.Next
                : throw new StepFailedException($"{InternalNames.Schemas} cannot be read at offset {next}");
        }
    }
}
