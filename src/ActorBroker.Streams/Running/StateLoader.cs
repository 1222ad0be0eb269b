using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Streams.State;
using ActorBroker.Streams.Tasks;

namespace ActorBroker.Streams.Running;

/// <summary>Fills the stores of a task with what was committed before it, here or elsewhere.</summary>
internal static class StateLoader
{
    /// <summary>Records that are put into a store at once.</summary>
    private const int BatchMax = 10_000;

    /// <param name="consumer">Of the group, which has these partitions, and gives out none of their records meanwhile.</param>
    /// <exception cref="PartitionGoneException">The group has given one to somebody else.</exception>
    /// <returns>Records that were read.</returns>
    public static async Task<long> FillAsync(BrokerClient client, Consumer<byte[], byte[]> consumer, StreamTask task, IReadOnlyList<TopicPartition> partitions, CancellationToken ct)
    {
        if (task.Stores.Count == 0)
        {
            return 0;
        }

        // The position is known when the transaction of whoever had the partition before is over: then its changes are there, too.
        var positions = new Dictionary<TopicPartition, Offset>();
        foreach (var partition in partitions)
        {
            positions.Add(partition, await PositionAsync(consumer, partition, ct).ConfigureAwait(false));
        }

        var stores = task.Stores.ToDictionary(store => new TopicPartition(store.Key.Topic, task.Partition));
        var ends = await client.Admin.OffsetsAsync([.. stores.Keys], OffsetSpec.ConfirmedLatest, ct: ct).ConfigureAwait(false);
        var missing = stores.Select(each => Missing(each.Key, each.Value.Value, each.Value.Key.IsSource ? positions[each.Key] : ends[each.Key].Offset)).ToArray();
        var count = 0L;
        await foreach (var record in PresentRecords.ReadAsync(client, missing, ct).ConfigureAwait(false))
        {
            var (node, store) = stores[record.TopicPartition];
            node.Load(store, record.Key, record.Value);
            count++;
            if (store.Changes.Count >= BatchMax)
            {
                store.Commit(record.Offset + 1);
            }
        }

        foreach (var (partition, (node, store)) in stores)
        {
            store.Commit(node.IsSource ? positions[partition] : ends[partition].Offset);
        }

        return count;
    }

    /// <summary>What a store has not seen yet. One that has seen more than there is belongs to another past.</summary>
    private static TopicPartitionStart Missing(TopicPartition partition, StateStore store, Offset end)
    {
        if (store.Next > end)
        {
            store.Clear();
        }

        return new TopicPartitionStart(partition, store.Next is { } next ? Start.At(next) : Start.Earliest) { End = end };
    }

    /// <summary>The committed one, or where a new group begins.</summary>
    private static async Task<Offset> PositionAsync(Consumer<byte[], byte[]> consumer, TopicPartition partition, CancellationToken ct)
    {
        while (true)
        {
            ct.ThrowIfCancellationRequested();
            try
            {
                await consumer.SeekAsync(partition, Start.Committed).ConfigureAwait(false);
            }
            catch (InvalidOperationException gone)
            {
                throw new PartitionGoneException(gone.Message, gone);
            }

            if (consumer.Position(partition) is { } position)    // null: somebody else has sought meanwhile
            {
                return position;
            }
        }
    }
}

/// <summary>A partition went to somebody else before its state was here.</summary>
internal sealed class PartitionGoneException(string message, Exception cause) : Exception(message, cause);
