using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Streams.State;
using ActorBroker.Streams.Tasks;

namespace ActorBroker.Streams.Running;

/// <summary>Completes the changelog of a table that reads a topic, if the group has consumed rows that the changelog lacks. Version 1.1
/// kept no such changelog, and an operator may have moved the group's offsets or deleted the changelog.</summary>
/// <param name="commit">Changes the task's stores on the worker's loop, and commits them as any other change, so that a former owner of
/// the partition cannot overwrite newer rows.</param>
internal sealed class TableSeeder(Topology topology, BrokerClient client, StreamTask task, Func<Action, Task> commit)
{
    private const int BatchMax = 5_000;

    /// <param name="committed">The group's offset in the source topic.</param>
    /// <param name="earlier">The table as version 1.1 left it on disk, which may have rows that have left the topic; or null.</param>
    /// <returns>The number of records added.</returns>
    public async Task<long> SeedAsync(StoreNode node, Offset committed, IStateTable? earlier, CancellationToken ct)
    {
        var (store, source, count) = (task.Stores[node], new TopicPartition(node.SourceTopic!, task.Partition), 0L);
        var from = SourcePosition.Read(store);
        if (from is null && earlier?.Next is { } next && next <= committed)
        {
            foreach (var rows in earlier.Range([], null).Chunk(BatchMax))
            {
                await commit(() => Array.ForEach(rows, row => node.Load(store, row.Key, row.Value, 0))).ConfigureAwait(false);
                count += rows.Length;
            }

            await commit(() => SourcePosition.Write(store, next, 0)).ConfigureAwait(false);
            from = next;
        }

        if ((from ?? Offset.Zero) >= committed)
        {
            return count;
        }

        var first = (await client.Admin.OffsetsAsync([source], OffsetSpec.Earliest, ct: ct).ConfigureAwait(false))[source].Offset;
        if (first > (from ?? Offset.Zero) && await HasRetentionAsync(source.Topic, ct).ConfigureAwait(false))
        {
            throw Refusal(node, $"{source} no longer has those before offset {first}");
        }

        var partitions = topology.Sources.Find(each => each.MovedFrom?.Topic == source.Topic)?.MovedFrom?.Partitions;
        var missing = new TopicPartitionStart(source, from > first ? Start.At(from.Value) : Start.Earliest) { End = committed };
        await foreach (var records in BoundedReader.ReadAsync(client, [missing], ct).Chunk(BatchMax).ConfigureAwait(false))
        {
            if (partitions is { } all && records.Any(
                record => record.Key is { } key && topology.Partitioner.Choose(source.Topic, key, all) != source.Partition))
            {
                throw Refusal(node, $"some in {source} belong to other partitions");
            }

            await commit(() =>
            {
                foreach (var record in records.Select(each => task.WithEventTime(InputRecords.Of(each))))
                {
                    node.Load(store, record.Key, record.Value, record.TimestampMs);
                }

                SourcePosition.Write(store, records[^1].Offset + 1, 0);
            }).ConfigureAwait(false);
            count += records.Length;
        }

        return count;
    }

    /// <summary>Compaction may advance a log's start too, but it keeps every current row.</summary>
    private async Task<bool> HasRetentionAsync(string topic, CancellationToken ct) =>
        (await client.Admin.DescribeConfigsAsync(topic, ct: ct).ConfigureAwait(false))
        .All(config => config is not { Name: "cleanup.policy", Value: "compact" });

    private InvalidOperationException Refusal(StoreNode table, string reason) => new(
        $"The changelog of table '{table.Name}' of topology {topology.Name} lacks rows that its group has read, and {reason}. "
            + TopicPlan.StartOver(topology));
}

internal static class InputRecords
{
    public static InputRecord Of(in ConsumeResult<byte[], byte[]> record) =>
        new(record.TopicPartition, record.Offset, record.TimestampMs, record.Key, record.Value, record.Headers);
}
