using ActorBroker.Cli.Administration;
using ActorBroker.Cli.Output;
using ActorBroker.Client;
using ActorBroker.Client.Consuming;
using ActorBroker.Client.Wire;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Commands.Records;

/// <summary>Prints what a consumer reads, and commits the group's offsets. A chunk holds the fetched batches of one partition, and
/// <c>chunk.Of</c> is that partition.</summary>
/// <param name="countMax">Null for no limit.</param>
/// <param name="group">Null to commit nothing.</param>
internal sealed class RecordPrinter(
    CommandContext context, Consumer<Ignore?, Ignore?> consumer, string topic, IRecordWriter writer, long? countMax, string? group)
{
    private static readonly TimeSpan CommitInterval = TimeSpan.FromSeconds(1);
    private readonly ChunkSource _chunks = consumer.Chunks(context.Cancellation);
    private long _count;
    private long _committed = context.Io.Clock.GetTimestamp();

    public RecordDecoder? Decoder { get; init; }

    public bool HasReachedLimit => _count >= countMax;

    /// <summary>Prints until the end offsets or the count are reached. Ctrl-C ends it without an error, as the normal end of
    /// <c>--follow</c>.</summary>
    public async Task RunAsync()
    {
        try
        {
            var next = _chunks.TakeAsync(null);
            while (!HasReachedLimit && !consumer.Shared.IsAtEnd && await WaitAsync(next) is { } chunk)
            {
                next = _chunks.TakeAsync(new ReturnedChunk(chunk, ChunkState.Consumed));    // prefetches while this chunk is printed
                if (Decoder is not null) await Decoder.PrepareAsync(chunk);
                Print(chunk);
                if (Decoder is not null) await Decoder.ReportAsync();
                await context.Output.FlushAsync(context.Cancellation);
                if (group is not null && context.Io.Clock.GetElapsedTime(_committed) >= CommitInterval) await CommitAsync();
            }
        }
        catch (OperationCanceledException) when (context.Cancellation.IsCancellationRequested)
        {
            // What was read is printed and committed.
        }

        await context.Output.FlushAsync(CancellationToken.None);
        if (group is not null) await CommitAsync();
    }

    private async Task<Chunk?> WaitAsync(Task<Chunk?> next)
    {
        while (true)
        {
            try
            {
                return await next.WaitAsync(context.Admin.Options.RequestTimeout, context.Io.Clock);
            }
            catch (TimeoutException)
            {
                await CheckAsync();
            }
            catch (OffsetOutOfRangeException gone) when (gone is { Partition: not null, Offset: not null })
            {
                await SeekToLogStartAsync(gone.Partition.Value, gone.Offset.Value);
                next = _chunks.TakeAsync(null);
            }
            catch (OffsetOutOfRangeException)
            {
                throw new CliException($"topic '{topic}' was deleted and created again: run the command again to read the new topic");
            }
        }
    }

    private void Print(Chunk chunk)
    {
        var aborted = new AbortedTransactions(chunk.Aborted);
        var batches = new BatchSequence(chunk.Batches.Span, int.MaxValue);
        while (!HasReachedLimit && batches.MoveNext())
        {
            if (!aborted.IsAborted(batches.Current) && !batches.Current.IsControl) Print(chunk.Of, batches.Current);
        }

        if (batches.Error != BatchError.None) throw Damaged(chunk.Of, batches.Error);
        if (!HasReachedLimit) chunk.Of.MoveTo(chunk.Next);
    }

    private void Print(AssignedPartition partition, BatchView batch)
    {
        using var records = new RecordReader(batch);
        while (!HasReachedLimit && records.MoveNext())
        {
            var offset = records.Current.Offset;
            if (offset < partition.Position) continue;    // a batch may begin before the requested offset
            if (offset >= partition.End) return;
            writer.Write(partition.Partition.Partition, records.Current);
            partition.MoveTo(offset + 1);
            _count++;
            if (context.Output.ShouldFlush) context.Output.Flush();
        }

        if (records.Error == BatchError.None) return;
        var number = partition.Partition.Partition;
        throw new CliException(
            $"topic '{topic}' partition {number}: the records of offsets {batch.BaseOffset} to {batch.LastOffset} cannot be read, as their "
                + $"producer wrote them ({records.Error}): --partition {number} --offset {batch.NextOffset} skips them");
    }

    private CliException Damaged(AssignedPartition partition, BatchError error) =>
        new($"topic '{topic}' partition {partition.Partition.Partition}: the batch at offset {partition.Position} is damaged ({error}): "
            + "see the broker's log");

    /// <summary>Checks why no records arrive, because the consumer itself retries forever.</summary>
    /// <exception cref="CliException">The topic was deleted, or a partition has no leader.</exception>
    private async Task CheckAsync()
    {
        var info = await context.Admin.TopicAsync(topic, context.Cancellation);
        if (info.Partitions.Any(
            partition => partition.Leader == NodeId.None && consumer.Assignment.Contains(new TopicPartition(topic, partition.Number))))
        {
            throw new CliException($"topic '{topic}': a partition has no leader: see `actorbroker topics describe {topic}`");
        }
    }

    private async Task SeekToLogStartAsync(TopicPartition partition, Offset gone)
    {
        var start = (await context.Admin.OffsetsAsync(
            topic, [partition.Partition], OffsetSpec.Earliest, context.Cancellation))[partition.Partition];
        if (gone.Value >= start)
        {
            throw new CliException(
                $"topic '{topic}' partition {partition.Partition}: offset {gone} is beyond its end: give another --from");
        }

        await context.Io.WarnAsync(
            $"topic '{topic}' partition {partition.Partition}: offsets {gone} to {start - 1} are deleted, resuming at {start}");
        await consumer.SeekAsync(partition, new Offset(start));
    }

    private async Task CommitAsync()
    {
        try
        {
            await consumer.CommitAsync();
            _committed = context.Io.Clock.GetTimestamp();
        }
        catch (GroupException refused)
            when (refused.Error is SessionError.UnknownMember or SessionError.IllegalGeneration or SessionError.RebalanceInProgress)
        {
            throw new CliException(
                $"group '{group}' has members: offsets can be committed from here only while it has none; choose another --group", refused);
        }
    }
}
