using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Client;

/// <summary>The history of a cluster: what has happened to groups, partitions, clients and nodes, and why.</summary>
public static class EventAdmin
{
    /// <summary>The history is read backwards in windows of this size, until enough events match.</summary>
    private const int WindowSize = 2000;

    /// <summary>Returns the newest matching events, oldest first.</summary>
    /// <remarks>Requires Read on <see cref="CausalEvent.Topic"/> and Describe on the cluster. The timeout applies per request.</remarks>
    /// <param name="filter">Null: the newest 100 of all.</param>
    /// <exception cref="BrokerException">Authorization failed, or the topic has no leader.</exception>
    public static async Task<IReadOnlyList<CausalEvent>> ReadEventsAsync(
        this BrokerAdmin admin, EventFilter? filter = null, TimeSpan? timeout = null, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(admin);
        filter ??= new EventFilter();
        if (await admin.FindTopicAsync(CausalEvent.Topic, ct).ConfigureAwait(false) is null)
        {
            return [];
        }

        var history = new PartitionBatches(admin, new TopicPartition(CausalEvent.Topic, 0));
        var start = await OffsetAsync(OffsetSpec.Earliest).ConfigureAwait(false);
        var end = await OffsetAsync(OffsetSpec.Latest).ConfigureAwait(false);
        Dictionary<(int, long, DateTimeOffset), CausalEvent> found = [];
        while (end > start && found.Count < filter.Limit)
        {
            var from = Offset.Max(start, new Offset(end.Value - WindowSize));
            try
            {
                foreach (var entry in (await ReadAsync(history, from, end, timeout, ct).ConfigureAwait(false)).Select(filter.Narrow)
                    .OfType<CausalEvent>())
                {
                    found[(entry.Reporter, entry.Sequence, entry.Time)] = entry;
                }

                end = from;
            }
            catch (OffsetOutOfRangeException)
            {
                // Retention has deleted the oldest events in the meantime.
                start = Offset.Max(from + 1, await OffsetAsync(OffsetSpec.Earliest).ConfigureAwait(false));
            }
        }

        return [.. found.Values.OrderBy(entry => entry.Time).ThenBy(entry => entry.Reporter).ThenBy(entry => entry.Sequence)
            .TakeLast(filter.Limit)];

        async Task<Offset> OffsetAsync(OffsetSpec spec) =>
            (await admin.OffsetsAsync([history.Partition], spec, timeout, ct).ConfigureAwait(false))[history.Partition].Offset;
    }

    private static async Task<List<CausalEvent>> ReadAsync(
        PartitionBatches history, Offset from, Offset end, TimeSpan? timeout, CancellationToken ct)
    {
        List<CausalEvent> events = [];
        while (from < end && await history.ReadAsync(from, ByteSizes.MiB, timeout, ct).ConfigureAwait(false) is var slice
            && slice.Next > from)
        {
            foreach (var piece in slice.Pieces)
            {
                Take(piece.Span, end, events);
            }

            from = slice.Next;
        }

        return events;
    }

    /// <summary>A topic in the trash has a hidden name in the metadata, which its user neither knows nor searches for.</summary>
    private static CausalEvent WithOwnNames(CausalEvent entry)
    {
        foreach (var hidden in entry.Partitions.Select(each => each.Topic).Where(TrashNames.IsHiddenName).Distinct())
        {
            var own = TrashNames.OwnNameOf(hidden);
            entry = entry with
            {
                What = entry.What.Replace(hidden, own, StringComparison.Ordinal),
                Cause = entry.Cause.Replace(hidden, own, StringComparison.Ordinal),
                Partitions = [.. entry.Partitions.Select(each => each.Topic == hidden ? new TopicPartition(own, each.Partition) : each)],
            };
        }

        return entry;
    }

    private static void Take(ReadOnlySpan<byte> batches, Offset end, List<CausalEvent> events)
    {
        while (BatchView.Read(batches, int.MaxValue, out var batch) == BatchError.None && batch.BaseOffset < end)
        {
            using var records = new RecordReader(batch);
            foreach (var record in records)
            {
                if (CausalEvent.FromJson(record.Value.Span) is { } entry)
                {
                    events.Add(WithOwnNames(entry));
                }
            }

            batches = batches[batch.SizeInBytes..];
        }
    }
}
