using ActorBroker.Client;
using ActorBroker.Connect;
using ActorBroker.Connect.Running;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Tables;

/// <param name="TimeMax">How long one batch is read. The reading fails if no record has arrived by then.</param>
/// <param name="OnRecord">Receives each record, with its rejection if it did not become a row.</param>
internal sealed record TailReading(
    TimeProvider Clock, TimeSpan TimeMax, Action<ConsumeResult<byte[], byte[]>, Rejection?>? OnRecord = null);

/// <summary>Reads the committed records that follow a table's offsets.</summary>
internal static class TableTail
{
    /// <summary>Limits memory, because a consumer buffers at least one record batch of each of its partitions.</summary>
    public const int PartitionsAtOnceMax = 32;

    /// <summary>Kept small, because records that are still prefetched when a table batch fills up are discarded and fetched again for the
    /// next batch.</summary>
    private const int PrefetchBytes = 4 * ByteSizes.MiB;

    /// <summary>An unavailable partition must not keep the worker's other tables waiting.</summary>
    public static readonly TimeSpan ReadTimeMax = TimeSpan.FromSeconds(10);

    /// <summary>Applies all records that were committed before the call, without preparing a version.</summary>
    public static async Task CatchUpAsync(
        TableWriter table, BrokerClient client, RecordCodecs codecs, TailReading reading, CancellationToken ct)
    {
        var topic = await RequireTopicAsync(table, client, ct);
        var ends = await OffsetsAsync(client.Admin, topic, OffsetSpec.ConfirmedLatest, ct);
        while (LagOf(table.Offsets, ends) > 0)
        {
            var batch = await ReadAsync(table, ends, client, codecs, reading, ct);
            if (batch.Gap is { } gap) throw GapFailure(table, topic, gap);
            await table.WriteAsync(batch, ct);

            // A column conversion recognizes the files that it has yet to rewrite by their version, so each batch needs a new version.
            table.Folder.NextVersion++;
        }
    }

    /// <returns>An offset for each partition. An end offset is the last stable offset, so it excludes open transactions.</returns>
    public static Task<long[]> OffsetsAsync(BrokerAdmin admin, TopicDescription topic, OffsetSpec spec, CancellationToken ct) =>
        OffsetsAsync(admin, topic.Name, topic.Partitions.Length, spec with { IsolationLevel = IsolationLevel.ReadCommitted }, ct);

    /// <returns>An offset for each partition, at the spec's own isolation level.</returns>
    public static async Task<long[]> OffsetsAsync(BrokerAdmin admin, string topic, int partitions, OffsetSpec spec, CancellationToken ct)
    {
        TopicPartition[] all = [.. Enumerable.Range(0, partitions).Select(number => new TopicPartition(topic, number))];
        var found = await admin.OffsetsAsync(all, spec, ct: ct);
        return Array.ConvertAll(all, partition => found[partition].Offset.Value);
    }

    public static long LagOf(IReadOnlyList<long> offsets, long[] ends) =>
        ends.Select((end, partition) => Math.Max(0, end - offsets.ElementAtOrDefault(partition))).Sum();

    /// <summary>Reads up to the ends, or until the batch is full.</summary>
    public static Task<TableBatch> ReadAsync(
        TableWriter table, long[] ends, BrokerClient client, RecordCodecs codecs, TimeProvider clock, CancellationToken ct) =>
        ReadAsync(table, ends, client, codecs, new TailReading(clock, ReadTimeMax), ct);

    private static async Task<TableBatch> ReadAsync(
        TableWriter table, long[] ends, BrokerClient client, RecordCodecs codecs, TailReading reading, CancellationToken ct)
    {
        var batch = table.NewBatch();
        codecs.ForgetUnknown();
        var ranges = await RangesAsync(batch, table.Metadata.Topic, ends, client.Admin, ct);
        using var timeout = new CancellationTokenSource(reading.TimeMax, reading.Clock);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(ct, timeout.Token);
        foreach (var group in ranges.Chunk(PartitionsAtOnceMax).TakeWhile(_ => !batch.IsFull && !timeout.IsCancellationRequested))
        {
            await using var consumer = client.CreateConsumer<byte[], byte[]>(
                new() { IsolationLevel = IsolationLevel.ReadCommitted, OffsetReset = OffsetReset.Error, BufferBytes = PrefetchBytes });
            consumer.Assign(group);
            var isComplete = false;
            try
            {
                await foreach (var record in consumer.WithCancellation(limit.Token))
                {
                    var rejected = batch.Rejections.Count;
                    await batch.AddAsync(record, codecs, ct);
                    reading.OnRecord?.Invoke(record, batch.Rejections.Count > rejected ? batch.Rejections[^1] : null);
                    if (batch.IsFull) break;
                }

                isComplete = !batch.IsFull;
            }
            catch (OperationCanceledException) when (timeout.IsCancellationRequested && !ct.IsCancellationRequested)
            {
                // The records that have arrived still form a batch.
            }

            // The position is past aborted records and markers, but may also be past records beyond the end that were not delivered.
            foreach (var partition in group.Select(range => range.Partition))
            {
                var end = ends[partition.Partition];
                batch.Advance(partition.Partition, isComplete ? end : Math.Min(end, consumer.Position(partition)?.Value ?? 0));
            }
        }

        var topic = await RequireTopicAsync(table, client, ct);
        if (ends.Length > 1 && (batch.Changes.HasDeletes || batch.State.Keys.Deletes is not null))
        {
            batch.Changes.LogEnds = await OffsetsAsync(client.Admin, topic.Name, ends.Length, OffsetSpec.Latest, ct);
        }

        return LagOf(batch.Offsets, ends) < LagOf(table.Offsets, ends) ? batch : throw new ConnectorException(
            $"no records of {ranges[0].Partition} arrived within {reading.TimeMax.TotalSeconds} s: check that the partition has a leader");
    }

    private static ConnectorException GapFailure(TableWriter table, TopicDescription topic, Rejection gap) => new(table.Version is null
        ? $"{gap.Origin}: the records were deleted while they were being read: repeat the query"
        : $"{gap.Origin}: {gap.Reason}. To go without them, wait for the table's next commit, and run "
            + KnownLosses.AcceptCommand(TableNames.ConnectorOf(topic.Name, topic.Id), topic.Name));

    private static async Task<TopicDescription> RequireTopicAsync(TableWriter table, BrokerClient client, CancellationToken ct) =>
        await client.Admin.FindTopicAsync(table.Metadata.Topic, ct) is { } topic && topic.Id == table.Metadata.TopicId
            ? topic
            : throw new ConnectorException($"topic {table.Metadata.Topic} was deleted");

    /// <summary>The longest ranges come first, so that no partition starves while batches are full.</summary>
    private static async Task<List<TopicPartitionStart>> RangesAsync(
        TableBatch batch, string topic, long[] ends, BrokerAdmin admin, CancellationToken ct)
    {
        batch.TopicPartitions = ends.Length;
        batch.Advance(ends.Length - 1, 0);
        TopicPartition[] behind = [.. Enumerable.Range(0, ends.Length).Where(number => batch.Offsets[number] < ends[number])
            .OrderBy(number => batch.Offsets[number] - ends[number]).Select(number => new TopicPartition(topic, number))];
        var starts = await admin.OffsetsAsync(behind, OffsetSpec.Earliest, ct: ct);
        List<TopicPartitionStart> ranges = [];
        foreach (var partition in behind)
        {
            var (next, start, end) = (batch.Offsets[partition.Partition], starts[partition].Offset.Value, ends[partition.Partition]);
            if (next > 0 && next < start)
            {
                var gap = $"offsets {next} to {start - 1} were deleted from the log before they were in the table";
                batch.AddGap(partition.Partition, new(null, null, [], $"{partition}@{next}", gap));
            }

            batch.Advance(partition.Partition, start);
            if (start < end) ranges.Add(new(partition, Start.At(new Offset(Math.Max(next, start)))) { End = new Offset(end) });
        }

        return ranges;
    }
}
