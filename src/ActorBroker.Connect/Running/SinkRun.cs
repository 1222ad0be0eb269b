using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Codecs;
using ActorBroker.Log;
using ActorBroker.Messages;
using Record = ActorBroker.Client.ConsumeResult<byte[], byte[]>;

namespace ActorBroker.Connect.Running;

/// <summary>Consumes topics and delivers their records to a sink in batches.</summary>
/// <remarks>Stored offsets: <c>orders-3</c>, the next offset; <c>writing orders-3</c>, the end of the repeatable batch in flight; <c>topic
/// orders</c>, the ID of the topic that the offsets refer to; <c>tasks</c>, the task count that wrote them. All tasks share one set of
/// entries, and each writes those of its partitions.</remarks>
internal sealed class SinkRun(WorkerContext site, SinkConnector sink, CommonSettings common, ConnectorTransactions log)
{
    public const string RecoveryAdvice = "`actorbroker connect offsets NAME --reset` starts over with the retained records";
    private const string Note = "note ";

    /// <summary>Marks offsets that began under release 1.0, which stored no task count.</summary>
    private const string FirstRelease = "created by 1.0";

    /// <summary>An idle sink checks its target once in this many lag measurements.</summary>
    private const int IdleRoundsMax = 5;

    /// <summary>Without a minimum linger, every fetch response would end a batch.</summary>
    private static readonly TimeSpan LingerMin = TimeSpan.FromMilliseconds(20);
    private static readonly OffsetSpec CommittedEnd = OffsetSpec.Latest with { IsolationLevel = IsolationLevel.ReadCommitted };
    private readonly SinkBatching _batching = sink.Batching;
    private readonly TimeProvider _clock = site.Options.Clock;
    private readonly SinkInput _input = new(new RecordCodecs(site.Client), common, sink.DecodesRecords);

    public static async Task<ConnectorLag> MeasureAsync(
        BrokerAdmin admin, CommonSettings common, ConnectorTask task, IReadOnlyDictionary<string, string> positions, CancellationToken ct)
    {
        var topics = await TopicsAsync(admin, common, ct);
        var alarm = common.AlarmFor(topics.Select(topic => topic.Name));
        var partitions = PartitionsOf(topics, task);
        if (partitions.Length == 0) return new(0, "records", alarm);
        var starts = await admin.OffsetsAsync(partitions, OffsetSpec.Earliest, ct: ct);
        var ends = await admin.OffsetsAsync(partitions, CommittedEnd, ct: ct);

        // The offsets of a recreated topic refer to the records of the deleted one.
        var same = topics.Where(topic => positions.GetValueOrDefault(IdOf(topic)) == $"{topic.Id}").Select(topic => topic.Name).ToHashSet();
        return new(partitions.Sum(each => Math.Max(0, ends[each].Offset - NextOf(each))), "records", alarm);

        Offset NextOf(TopicPartition partition) =>
            (same.Contains(partition.Topic) ? OffsetOf(positions, $"{partition}") : null) ?? starts[partition].Offset;
    }

    public async Task RunAsync(CancellationToken ct)
    {
        await log.FenceOtherTasksAsync(ct);
        await sink.OpenAsync(ct);
        await CheckAsync(PartitionsOf(await TopicsAsync(site.Client.Admin, common, ct), log.Part), ct);
        Dictionary<string, string?> opened = new() { [ConnectorTask.Setting] = $"{log.Part.Count}" };
        if (!log.Positions.IsEmpty && !log.Positions.ContainsKey(ConnectorTask.Setting)) opened[FirstRelease] = "true";
        await log.CommitAsync([], [], opened, 0, ct);
        try
        {
            while (true)
            {
                var partitions = await FindPartitionsAsync(ct);
                await RepeatAsync(partitions, ct);
                await (partitions.Length > 0 ? FollowAsync(partitions, ct) : Task.Delay(site.Options.MeasureInterval, _clock, ct));
            }
        }
        catch (OffsetOutOfRangeException gone)
        {
            throw new ConnectorException(
                $"records of {gone.Partition} from offset {gone.Offset} on were deleted before they were read: {RecoveryAdvice}", gone);
        }
    }

    private static async Task<TopicDescription[]> TopicsAsync(BrokerAdmin admin, CommonSettings common, CancellationToken ct) =>
        [.. (await admin.ListTopicsAsync(ct: ct)).Where(topic => common.Reads(topic.Name))];

    private static TopicPartition[] PartitionsOf(TopicDescription[] topics, ConnectorTask task) =>
        [.. topics.SelectMany(topic => topic.Partitions.Select(each => new TopicPartition(topic.Name, each.Number))).Where(task.Owns)];

    private static Offset? OffsetOf(IReadOnlyDictionary<string, string> positions, string name) =>
        positions.TryGetValue(name, out var text) ? new Offset(long.Parse(text, CultureInfo.InvariantCulture)) : null;

    private static string IdOf(TopicDescription topic) => $"topic {topic.Name}";

    private static string Writing(TopicPartition partition) => $"writing {partition}";

    private Dictionary<string, string> Notes() => log.Positions.Where(each => each.Key.StartsWith(Note, StringComparison.Ordinal))
        .ToDictionary(each => each.Key[Note.Length..], each => each.Value);

    private Task CheckAsync(TopicPartition[] partitions, CancellationToken ct) =>
        sink.CheckAsync(Notes(), partitions.ToLookup(partition => common.Transforms.Route(partition.Topic)), ct);

    private async Task<TopicPartition[]> FindPartitionsAsync(CancellationToken ct)
    {
        var topics = await TopicsAsync(site.Client.Admin, common, ct);
        Dictionary<string, string?> ids = [];
        foreach (var (name, id) in topics.Select(topic => (IdOf(topic), $"{topic.Id}")))
        {
            if (!log.Positions.TryGetValue(name, out var known)) ids[name] = id;
            else if (known != id)
            {
                throw new ConnectorException(
                    $"{name} was deleted and created again, so the stored offsets refer to other records: {RecoveryAdvice}");
            }
        }

        if (ids.Count > 0) await log.CommitAsync([], [], ids, 0, ct);
        return PartitionsOf(topics, log.Part);
    }

    private Consumer<byte[], byte[]> Read(IEnumerable<TopicPartition> partitions)
    {
        var consumer = site.Client.CreateConsumer<byte[], byte[]>(
            new() { IsolationLevel = IsolationLevel.ReadCommitted, OffsetReset = OffsetReset.Error });
        consumer.Assign(
            partitions.Select(
                each => new TopicPartitionStart(each, OffsetOf(log.Positions, $"{each}") is { } next ? Start.At(next) : Start.Earliest)
                {
                    End = OffsetOf(log.Positions, Writing(each)),
                }));
        return consumer;
    }

    /// <summary>Redelivers the batch that was in flight when the previous run ended.</summary>
    private async Task RepeatAsync(TopicPartition[] partitions, CancellationToken ct)
    {
        var ends = partitions.Where(each => log.Positions.ContainsKey(Writing(each)))
            .ToDictionary(each => each, each => OffsetOf(log.Positions, Writing(each))!.Value);
        if (ends.Count == 0) return;
        await using var consumer = Read(ends.Keys);
        await DeliverAsync(await consumer.ToListAsync(ct), ends, ct);
    }

    /// <summary>Consumes until the set of partitions changes.</summary>
    private async Task FollowAsync(TopicPartition[] partitions, CancellationToken ct)
    {
        await using var consumer = Read(partitions);
        await using var feed = new Feed<Record>(consumer, _clock, ct);
        for (var (checkedAt, idleRounds) = (_clock.GetTimestamp(), 0L); ;)
        {
            var records = await CollectAsync(feed);
            if (records.Count == 0 && ++idleRounds % IdleRoundsMax == 0) await CheckAsync(partitions, ct);
            if (_clock.GetElapsedTime(checkedAt) >= site.Options.MeasureInterval)
            {
                if (!partitions.ToHashSet().SetEquals(await FindPartitionsAsync(ct))) return;
                checkedAt = _clock.GetTimestamp();
            }

            // The consumer's position skips transaction markers, but never a record that is not yet delivered.
            var ends = partitions.Select(each => (each, Position: consumer.Position(each)))
                .Where(at => at.Position > (OffsetOf(log.Positions, $"{at.each}") ?? Offset.Zero))
                .ToDictionary(at => at.each, at => at.Position!.Value);
            foreach (var record in records.Where(record => ends.GetValueOrDefault(record.TopicPartition) <= record.Offset))
            {
                ends[record.TopicPartition] = record.Offset + 1;
            }

            if (ends.Count > 0) await DeliverAsync(records, ends, ct);
        }
    }

    private async Task<List<Record>> CollectAsync(Feed<Record> feed)
    {
        List<Record> records = [];
        if (!await feed.WaitAsync(site.Options.MeasureInterval)) return records;
        var (began, bytes) = (_clock.GetTimestamp(), 0L);
        do
        {
            var record = feed.Take();
            records.Add(record);
            bytes += SourceBatch.BytesOf(record.Key, record.Value, record.Headers);
        }
        while (records.Count < _batching.RecordsMax && bytes < _batching.BytesMax
            && await feed.WaitAsync(_batching.Linger + LingerMin - _clock.GetElapsedTime(began)));
        return records;
    }

    private async Task DeliverAsync(List<Record> records, Dictionary<TopicPartition, Offset> ends, CancellationToken ct)
    {
        if (_batching.IsRepeatable && records.Count > 0)
        {
            await log.CommitAsync([], [], ends.ToDictionary(end => Writing(end.Key), string? (end) => $"{end.Value}"), 0, ct);

            // Such batches are rare and become files, which should have the types that other tasks have settled on.
            if (log.Part.Count > 1) await log.ReloadAsync(ct);
        }

        var changed = new List<Record>(records.Count);
        var batch = new SinkBatch(changed, ends.Keys.ToDictionary(each => each, each => OffsetOf(log.Positions, $"{each}") ?? Offset.Zero))
        {
            Notes = Notes(),
            Task = log.Part,
            IsOfFirstRelease = log.Positions.ContainsKey(FirstRelease),
            Route = common.Transforms.Route,
            StopsAtRejection = common.DeadLetterTopic is null,
        };
        changed.AddRange(await _input.PrepareAsync(records, batch, ct));
        if (changed.Count > 0) await sink.WriteAsync(batch, ct);
        Rejection[] rejections =
        [
            .. from record in records
               let key = (record.TopicPartition, record.Offset)
               where batch.Rejected.ContainsKey(key)
               select new Rejection(
                   record.Key, record.Value, record.Headers, $"{record.TopicPartition}@{record.Offset}", batch.Rejected[key]),
        ];
        var positions = batch.Notes.ToDictionary(each => Note + each.Key, string? (each) => each.Value);
        foreach (var (partition, end) in ends) (positions[$"{partition}"], positions[Writing(partition)]) = ($"{end}", null);
        await log.CommitAsync([], rejections, positions, records.Count - rejections.Length, ct);
    }
}
