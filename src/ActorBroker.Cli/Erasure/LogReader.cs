using ActorBroker.Backup.Trash;
using ActorBroker.Cli.Commands;
using ActorBroker.Client;
using ActorBroker.Client.Wire;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Log.Delayed;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Erasure;

/// <summary>Reads every record that a topic's log and its entries in the trash have, including those that no consumer gets: aborted,
/// uncommitted and delayed ones.</summary>
internal sealed class LogReader(CommandContext context, ErasureTarget target, Func<StoredRecord, ValueTask> visit)
{
    private const int FetchBytes = 4 * ByteSizes.MiB;

    private readonly Progress _progress = new(context.Io);

    /// <summary>Describes what could not be read.</summary>
    public HashSet<string> Unread { get; } = [];

    private BrokerAdmin Admin => context.Admin;

    private CancellationToken Ct => context.Cancellation;

    /// <summary>The log comes first, because retention moves records from there to the trash.</summary>
    public async Task ReadAsync()
    {
        foreach (var partition in target.IsDeleted ? [] : target.Topic.Partitions) await ReadLogAsync(new(target.Name, partition.Number));

        var trash = await Admin.ListTrashAsync(TrashNames.OwnNameOf(target.Name), Ct);
        foreach (var item in trash.Items.Where(each => each.Entry.TopicId == target.Topic.Id))
        {
            if (!item.IsDeliberate) Unread.Add($"the trash entry {item.Entry.EntryId}, which was not searched: purge it");
            foreach (var partition in item.IsDeliberate ? target.Topic.Partitions : []) await ReadTrashAsync(item, partition, trash.Absent);
        }
    }

    /// <returns>The records, and the offset after the last batch.</returns>
    private static (List<StoredRecord> Records, long Next) RecordsIn(ReadOnlySpan<byte> batches, StoredIn store, int partition, long from)
    {
        var (found, next) = (new List<StoredRecord>(), from);
        foreach (var batch in new BatchSequence(batches, int.MaxValue))
        {
            next = Math.Max(next, batch.NextOffset.Value);
            if (batch.IsControl) AddDelayed(batch);
            else AddOrdinary(batch);
        }

        return (found, next);

        void AddOrdinary(BatchView batch)
        {
            using var records = new RecordReader(batch);
            foreach (var record in records) found.Add(Copy(record, record.Offset, place: 0));
        }

        void AddDelayed(BatchView batch)
        {
            for (var rest = DelayControlBatch.EntriesOf(batch); !rest.IsEmpty; rest = rest[new DelayedRecordView(rest).Bytes.Length..])
            {
                var entry = new DelayedRecordView(rest);
                Check.That(batch.Bytes.Overlaps(rest, out var place));
                if (!entry.IsErased) found.Add(Copy(entry.At(0), batch.BaseOffset, place));
            }
        }

        StoredRecord Copy(in Record record, Offset offset, int place) => new(
            store, partition, offset.Value, record.Timestamp, record.Key.ToArray(), record.Value.ToArray(),
            record.HeaderCount == 0 ? Array.Empty<RecordHeader>() : record.Headers.ToList())
        { Place = place };
    }

    private async Task ReadLogAsync(TopicPartition partition)
    {
        var log = new PartitionBatches(Admin, partition) { IsolationLevel = IsolationLevel.ReadUncommitted };
        var (next, end) = (await OffsetAsync(OffsetSpec.Earliest), await OffsetAsync(OffsetSpec.ConfirmedLatest));
        var mode = LinkNames.WithDelayed;
        while (next < end)
        {
            try
            {
                var fetched = await log.FetchAsync(new Offset(next), FetchBytes, mode, ct: Ct);
                next = await VisitAsync(fetched.Records, StoredIn.Log, partition.Partition, next) is var after && after > next
                    ? after
                    : throw new CliException($"{partition} has returned no records at offset {next}: repeat the command");
            }
            catch (OffsetOutOfRangeException)
            {
                var start = await OffsetAsync(OffsetSpec.Earliest);
                if (start <= next) throw;
                next = start;
            }
            catch (BrokerException denied)
                when (mode != 0 && KafkaErrors.Parse(denied.Reason)?.Code == ErrorCode.ClusterAuthorizationFailed)
            {
                mode = 0;
                Unread.Add($"the delayed records of {target.Name}, whose search needs DescribeConfigs on the cluster");
            }
        }

        async Task<long> OffsetAsync(OffsetSpec spec) => (await Admin.OffsetsAsync([partition], spec, ct: Ct))[partition].Offset.Value;
    }

    /// <summary>Each replica has removed its own segments, so any of them may have records that the others lack.</summary>
    private async Task ReadTrashAsync(TrashItem item, PartitionDescription partition, NodeId[] absent)
    {
        NodeId[] nodes = item.IsHiddenTopic && partition.Leader != NodeId.None ? [partition.Leader] : [.. partition.Replicas];
        if (nodes.Intersect(absent).Any()) Unread.Add($"the trash entry {item.Entry.EntryId} on an offline node, which was not searched");
        foreach (var node in nodes.Except(absent))
        {
            var request =
                new ReadTrashEntryRequest { EntryId = item.Entry.EntryId, Topic = item.Entry.Topic, PartitionIndex = partition.Number };
            for (long? before = null; request.Offset != before;)
            {
                before = request.Offset;
                var response = await Admin.AskAsync<ReadTrashEntryResponse>(node, request, timeout: null, Ct);
                request.Offset = await VisitAsync(response.Records, StoredIn.Trash, partition.Number, request.Offset);
            }
        }
    }

    private async Task<long> VisitAsync(ReadOnlyMemory<byte>? batches, StoredIn store, int partition, long from)
    {
        _progress.Report($"searching {target.Name}-{partition} at offset {from}");
        var (records, next) = RecordsIn(batches.GetValueOrDefault().Span, store, partition, from);
        foreach (var record in records) await visit(record);
        return next;
    }
}
