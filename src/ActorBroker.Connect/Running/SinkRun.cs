using System.Collections.Immutable;
using System.Globalization;
using System.IO.Hashing;
using System.Runtime.ExceptionServices;
using System.Text;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Codecs;
using ActorBroker.Log;
using ActorBroker.Messages;
using Record = ActorBroker.Client.ConsumeResult<byte[], byte[]>;

namespace ActorBroker.Connect.Running;

/// <summary>Consumes topics and delivers their records to a sink in batches.</summary>
/// <remarks>Stored offsets: <c>orders-3</c>, the next offset; <c>writing orders-3</c>, the end of the batch in flight, for a sink that
/// needs exactly the same batch again after a failure; <c>topic orders</c>, the ID of the topic that the offsets refer to; <c>tasks</c>,
/// the task count that wrote them; <c>note NAME</c>, an entry of the sink's state; <c>stopped orders-3</c> and
/// <c>checked orders-3</c>, alarms. All tasks share one set of entries, and each writes those of its partitions.</remarks>
internal sealed class SinkRun(WorkerContext workerContext, SinkConnector sink, CommonSettings common, ConnectorTransactions transactions)
{
    public const string RecoveryAdvice = "`actorbroker connect offsets NAME --reset` starts over with the retained records. "
        + "For an equal copy of a table, empty the target before that, and run `actorbroker connect snapshot SOURCE TABLE` after it "
        + "if the topic no longer has every row";

    private const string SinkStatePrefix = "note ";

    /// <summary>Marks offsets that began under release 1.0, which stored no task count.</summary>
    private const string CreatedByFirstReleaseKey = "created by 1.0";

    /// <summary>Has a hash of the <see cref="SinkConnector.Address"/> with which the sink last started. It is too short to reveal a
    /// password in that setting.</summary>
    private const string ServerKey = "server";

    /// <summary>A sink checks its targets, and retries the stopped ones, once in this many lag measurements.</summary>
    private const int MeasurementsPerCheck = 5;

    /// <summary>A busy sink with many targets writes at least this many times as long as it checks.</summary>
    private const int WriteTimePerCheckTime = 30;

    private const int AlarmsMax = 5;

    private static readonly OffsetSpec CommittedEnd = OffsetSpec.Latest with { IsolationLevel = IsolationLevel.ReadCommitted };
    private readonly SinkBatching _batching = sink.Batching;
    private readonly TimeProvider _clock = workerContext.Options.Clock;
    private readonly SinkInput _input = new(new RecordCodecs(workerContext.Client), common, sink.DecodesRecords, sink.KeepsCurrentRows);

    /// <summary>The offsets and the number of records whose commit is deferred; see <see cref="SinkConnector.CommitInterval"/>.</summary>
    private readonly Dictionary<string, string?> _deferred = [];
    private int _deferredRecords;
    private long _committedAt;
    private long? _checkedAt;
    private TimeSpan _checkTime;
    private TopicPartition[] _partitions = [];

    private SinkStops Stops => field ??= new(common, _deferred);

    private SinkLosses Losses => field ??= new(common, _deferred);

    private TopicPartition[] Active => Array.FindAll(_partitions, partition => !Stops.IsStopped(partition));

    /// <summary>Includes the deferred offsets.</summary>
    private ImmutableDictionary<string, string> Positions => _deferred.Aggregate(
        transactions.Positions, (all, each) => each.Value is null ? all.Remove(each.Key) : all.SetItem(each.Key, each.Value));

    public static async Task<ConnectorLag> MeasureAsync(
        BrokerAdmin admin, CommonSettings common, ConnectorTask task, IReadOnlyDictionary<string, string> offsets, CancellationToken ct)
    {
        var topics = await TopicsAsync(admin, common, ct);
        var partitions = PartitionsOf(topics, task);
        string[] alarms = [.. partitions.Select(SinkStops.NameOf).Concat(partitions.Select(AlarmKeyOf)).Select(offsets.GetValueOrDefault)
            .Append(common.AlarmFor(topics.Select(topic => topic.Name))).OfType<string>().Distinct()];
        var alarm = alarms is [] ? null : string.Join(". Also, ", alarms.Take(AlarmsMax))
            + (alarms.Length > AlarmsMax ? $". `actorbroker connect offsets NAME` shows {alarms.Length - AlarmsMax} more" : "");
        if (partitions.Length == 0) return new(0, "records", alarm);
        var starts = await admin.OffsetsAsync(partitions, OffsetSpec.Earliest, ct: ct);
        var ends = await admin.OffsetsAsync(partitions, CommittedEnd, ct: ct);

        // The offsets of a recreated topic refer to the records of the deleted one.
        var same = topics.Where(topic => offsets.GetValueOrDefault(IdOf(topic)) == $"{topic.Id}").Select(topic => topic.Name).ToHashSet();
        return new(partitions.Sum(each => Math.Max(0, ends[each].Offset - NextOf(each))), "records", alarm);

        Offset NextOf(TopicPartition partition) =>
            (same.Contains(partition.Topic) ? OffsetOf(offsets, $"{partition}") : null) ?? starts[partition].Offset;
    }

    public static Dictionary<string, string> SinkStateOf(IReadOnlyDictionary<string, string> offsets) => offsets
        .Where(each => each.Key.StartsWith(SinkStatePrefix, StringComparison.Ordinal))
        .ToDictionary(each => each.Key[SinkStatePrefix.Length..], each => each.Value);

    public async Task RunAsync(CancellationToken ct)
    {
        await transactions.FenceOtherTasksAsync(ct);
        if (!Positions.IsEmpty && !Positions.ContainsKey(ConnectorTask.Setting)) _deferred[CreatedByFirstReleaseKey] = "true";
        _deferred[ConnectorTask.Setting] = $"{transactions.AssignedTask.Count}";
        _deferred[ServerKey] = sink.Address is { } to ? $"{XxHash32.HashToUInt32(Encoding.UTF8.GetBytes(to)) >> 16:x4}" : null;
        _partitions = PartitionsOf(await TopicsAsync(workerContext.Client.Admin, common, ct), transactions.AssignedTask);
        await CheckServerAsync(sink.OpenAsync, ct);
        while (true)
        {
            try
            {
                await RefreshAsync(isBusy: false, ct);
                await RedeliverAsync(Active, ct);
                if (Active is [_, ..] active) await FollowAsync(active, ct);
                else await Task.Delay(workerContext.Options.MeasureInterval, _clock, ct);
            }
            catch (RewindException lost)
            {
                (_deferred[$"{lost.Partition}"], _deferred[SinkStatePrefix + lost.Note.Key]) = ($"{lost.Offset}", lost.Note.Value);
                _checkedAt = null;
                await CommitAsync([], ct);
            }
            catch (OffsetOutOfRangeException gone) when (gone is { Partition: { } partition, Offset: { } offset })
            {
                await StopAsync(TargetOf(partition), await ExplainAsync(gone, ct), new() { [partition] = offset + 1 }, ct);
            }
        }
    }

    private static async Task<TopicDescription[]> TopicsAsync(BrokerAdmin admin, CommonSettings common, CancellationToken ct) =>
        [.. (await admin.ListTopicsAsync(ct: ct)).Where(topic => common.Reads(topic.Name))];

    private static TopicPartition[] PartitionsOf(TopicDescription[] topics, ConnectorTask task) =>
        [.. topics.SelectMany(topic => topic.Partitions.Select(each => new TopicPartition(topic.Name, each.Number))).Where(task.Owns)];

    private static Offset? OffsetOf(IReadOnlyDictionary<string, string> offsets, string name) =>
        offsets.TryGetValue(name, out var text) ? new Offset(long.Parse(text, CultureInfo.InvariantCulture)) : null;

    private static string IdOf(TopicDescription topic) => $"topic {topic.Name}";

    private static string InFlightKeyOf(TopicPartition partition) => $"writing {partition}";

    private static string AlarmKeyOf(TopicPartition partition) => $"checked {partition}";

    private static bool IsFailure(Exception thrown, CancellationToken ct) => thrown is not RewindException && !ct.IsCancellationRequested;

    private Dictionary<string, string> SinkState() => SinkStateOf(Positions);

    private string TargetOf(TopicPartition partition) => common.Transforms.Route(partition.Topic);

    private async Task<ConnectorException> ExplainAsync(OffsetOutOfRangeException gone, CancellationToken ct)
    {
        var (partition, offset) = (gone.Partition!.Value, gone.Offset);
        var starts = await workerContext.Client.Admin.OffsetsAsync([partition], OffsetSpec.Earliest, ct: ct);

        // New records soon make a shortened log long enough to hide its loss.
        return offset < starts[partition].Offset
            ? new($"records of {partition} from offset {offset} on were deleted before they were read: {RecoveryAdvice}", gone)
            : new($"{partition} has lost records before offset {offset}, and the sink skips the new ones there: {RecoveryAdvice}",
                new SinkLossException(SinkLoss.Ahead));
    }

    /// <summary>Finds the task's partitions, and checks their targets if that is due.</summary>
    private async Task RefreshAsync(bool isBusy, CancellationToken ct)
    {
        var topics = await TopicsAsync(workerContext.Client.Admin, common, ct);
        _partitions = PartitionsOf(topics, transactions.AssignedTask);
        var age = _checkedAt is { } last ? _clock.GetElapsedTime(last) : TimeSpan.MaxValue;
        var isDue = age >= MeasurementsPerCheck * workerContext.Options.MeasureInterval
            && (!isBusy || age >= WriteTimePerCheckTime * _checkTime);
        if (isDue) Stops.Retry();
        var positions = Positions;
        foreach (var topic in topics.Where(topic => positions.GetValueOrDefault(IdOf(topic)) != $"{topic.Id}"))
        {
            if (!positions.ContainsKey(IdOf(topic))) _deferred[IdOf(topic)] = $"{topic.Id}";
            else if (Active.Any(partition => partition.Topic == topic.Name))
            {
                var reason = $"{IdOf(topic)} was deleted and created again, so the stored offsets refer to other records: {RecoveryAdvice}";
                await StopAsync(common.Transforms.Route(topic.Name), new ConnectorException(reason), [], ct);
            }
        }

        if (isDue) await CheckAsync(ct);
        if (_deferred.Count > 0) await CommitAsync([], ct);
    }

    private async Task CheckAsync(CancellationToken ct)
    {
        var (startedAt, positions, sinkState) = (_clock.GetTimestamp(), Positions, SinkState());
        await CheckServerAsync(sink.CheckServerAsync, ct);
        foreach (var partitions in Active.GroupBy(TargetOf))
        {
            try
            {
                if (partitions.Select(each => positions.GetValueOrDefault(SinkLosses.NameOf(SinkLoss.Replaced, each))).Max() is { } loss)
                {
                    throw new ConnectorException($"{loss}. `actorbroker connect accept NAME` continues with the copy as it is");
                }

                string? alarm = null;
                var targets = from partition in partitions
                              from name in SinkInput.RoutesOf(partition, sinkState).DefaultIfEmpty(partitions.Key)
                              group partition by common.Transforms.RoutesByField ? name : partitions.Key;
                foreach (var target in targets) alarm = await sink.CheckAsync(sinkState, target, ct) ?? alarm;
                foreach (var partition in partitions)
                {
                    _deferred[AlarmKeyOf(partition)] = alarm;
                    Stops.Advance(partition, OffsetOf(positions, $"{partition}") ?? Offset.Zero);
                }
            }
            catch (Exception failure) when (IsFailure(failure, ct))
            {
                await StopAsync(partitions.Key, failure, [], ct);
            }
        }

        (_checkedAt, _checkTime) = (_clock.GetTimestamp(), _clock.GetElapsedTime(startedAt));
    }

    /// <summary>A loss of the server affects all that was written to it.</summary>
    private async Task CheckServerAsync(Func<CancellationToken, Task> check, CancellationToken ct)
    {
        try
        {
            await check(ct);
        }
        catch (ConnectorException failure)
        {
            var positions = Positions;
            await StoreLossAsync(Array.FindAll(_partitions, partition => positions.ContainsKey($"{partition}")), failure, ct);
            throw;
        }
    }

    private async Task StoreLossAsync(TopicPartition[] partitions, Exception failure, CancellationToken ct)
    {
        if (failure.InnerException is not SinkLossException loss || partitions is []) return;

        // A mistaken change of the address must not leave a loss behind when it is undone.
        if (transactions.Positions.TryGetValue(ServerKey, out var server) && server != Positions.GetValueOrDefault(ServerKey))
        {
            ExceptionDispatchInfo.Throw(failure);
        }

        foreach (var partition in partitions) Losses.Raise(loss.Cause, partition, failure.Message);
        foreach (var note in SinkState().Keys.Where(loss.Invalidates)) _deferred[SinkStatePrefix + note] = null;
        await transactions.StoreAsync([], [], _deferred, ct);
    }

    /// <summary>Stops reading the partitions of a target. The run fails instead if no other target could continue.</summary>
    /// <param name="ends">The ends of the batch that failed.</param>
    private async Task StopAsync(string target, Exception failure, Dictionary<TopicPartition, Offset> ends, CancellationToken ct)
    {
        var partitions = Array.FindAll(_partitions, partition => TargetOf(partition) == target);
        await StoreLossAsync(partitions, failure, ct);
        if (!Active.Except(partitions).Any()) ExceptionDispatchInfo.Throw(failure);
        await RecoverAsync(failure, ct);
        foreach (var partition in partitions) Stops.Stop(partition, failure.Message, ends.GetValueOrDefault(partition));

        // A failure may take longer than the time between two retries, and the other targets need their turn.
        if (ends.Count > 0) _checkedAt = _clock.GetTimestamp();
        await CommitAsync([], ct);
    }

    /// <summary>Rethrows a failure, unless the sink and its server can go on.</summary>
    private async Task RecoverAsync(Exception failure, CancellationToken ct)
    {
        if (!sink.IsolatesTargets) ExceptionDispatchInfo.Throw(failure);
        _input.ForgetFailure();
        try
        {
            await CheckServerAsync(sink.CheckServerAsync, ct);
        }
        catch (Exception consequence) when (IsFailure(consequence, ct))
        {
            ExceptionDispatchInfo.Throw(failure);
        }
    }

    private async Task CommitAsync(Rejection[] rejections, CancellationToken ct)
    {
        await transactions.CommitAsync([], rejections, _deferred, _deferredRecords, ct);
        _deferred.Clear();
        (_deferredRecords, _committedAt) = (0, _clock.GetTimestamp());
    }

    private Consumer<byte[], byte[]> Read(IEnumerable<TopicPartition> partitions)
    {
        var consumer = workerContext.Client.CreateConsumer<byte[], byte[]>(
            new() { IsolationLevel = IsolationLevel.ReadCommitted, OffsetReset = OffsetReset.Error });
        consumer.Assign(
            partitions.Select(
                each => new TopicPartitionStart(
                    each, OffsetOf(Positions, $"{each}") is { } next ? Start.At(next) : Start.Earliest)
                {
                    End = OffsetOf(Positions, InFlightKeyOf(each)),
                }));
        return consumer;
    }

    /// <summary>Redelivers the batch that was in flight when the previous run ended.</summary>
    private async Task RedeliverAsync(TopicPartition[] partitions, CancellationToken ct)
    {
        var ends = partitions.Where(each => Positions.ContainsKey(InFlightKeyOf(each)))
            .ToDictionary(each => each, each => OffsetOf(Positions, InFlightKeyOf(each))!.Value);
        if (ends.Count == 0) return;
        await using var consumer = Read(ends.Keys);
        await DeliverAsync(await consumer.ToListAsync(ct), ends, ct);
    }

    /// <summary>Consumes until the set of active partitions changes.</summary>
    private async Task FollowAsync(TopicPartition[] partitions, CancellationToken ct)
    {
        await using var consumer = Read(partitions);
        await using var feed = new Feed<Record>(consumer, _clock, ct);
        for (var refreshedAt = _clock.GetTimestamp(); !partitions.Any(Stops.IsStopped);)
        {
            if (_deferred.Count > 0 && !await feed.WaitAsync(sink.CommitInterval)) await CommitAsync([], ct);
            var records = await CollectAsync(feed);
            if (_clock.GetElapsedTime(refreshedAt) >= workerContext.Options.MeasureInterval)
            {
                await RefreshAsync(isBusy: records.Count > 0, ct);
                if (!partitions.ToHashSet().SetEquals(Active)) return;
                refreshedAt = _clock.GetTimestamp();
            }

            // The consumer's position skips transaction markers, but never a record that is not yet delivered.
            var positions = Positions;
            var ends = partitions.Select(each => (each, Position: consumer.Position(each)))
                .Where(at => at.Position > (OffsetOf(positions, $"{at.each}") ?? Offset.Zero))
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
        if (!await feed.WaitAsync(workerContext.Options.MeasureInterval)) return records;
        var (startedAt, bytes) = (_clock.GetTimestamp(), 0L);
        var recordsMax = Math.Min(_batching.RecordsMax, _input.RecordsMax);
        do
        {
            var record = feed.Take();
            records.Add(record);
            bytes += SourceBatch.BytesOf(record.Key, record.Value, record.Headers);
        }
        while (records.Count < recordsMax && bytes < _batching.BytesMax
            && await feed.WaitAsync(_batching.Linger + sink.LingerMin - _clock.GetElapsedTime(startedAt)));
        return records;
    }

    private async Task DeliverAsync(List<Record> records, Dictionary<TopicPartition, Offset> ends, CancellationToken ct)
    {
        if (_batching.IsRepeatable && records.Count > 0)
        {
            await transactions.CommitAsync(
                [], [], ends.ToDictionary(end => InFlightKeyOf(end.Key), string? (end) => $"{end.Value}"), 0, ct);

            // Sinks that need repeatable batches write each batch as a file. Reload the shared sink state, so that the file gets the column
            // types that other tasks have chosen. These batches are infrequent, so the reload is cheap.
            if (transactions.AssignedTask.Count > 1) await transactions.ReloadAsync(ct);
        }

        var (changed, positions) = (new List<Record>(records.Count), Positions);
        var batch = new SinkBatch(
            changed, ends.Keys.ToDictionary(each => each, each => OffsetOf(positions, $"{each}") ?? Offset.Zero))
        {
            // Notes is the state that the sink keeps between batches.
            Notes = SinkState(),
            Task = transactions.AssignedTask,
            IsOfFirstRelease = Positions.ContainsKey(CreatedByFirstReleaseKey),
            Route = common.Transforms.Route,
            MovesRows = common.Transforms.MovesRows,
            StopsAtRejection = common.DeadLetterTopic is null,
        };
        try
        {
            changed.AddRange(await _input.PrepareAsync(records, batch, ct));
            if (changed.Count > 0) await sink.WriteAsync(batch, ct);
        }
        catch (Exception failure) when (IsFailure(failure, ct))
        {
            await IsolateAsync(records, ends, failure, ct);
            return;
        }

        Losses.Apply(batch, records, positions, sink.KeepsCurrentRows);
        Rejection[] rejections =
        [
            .. from record in records
               let key = (record.TopicPartition, record.Offset)
               where batch.Rejected.ContainsKey(key)
               select new Rejection(
                   record.Key, record.Value, record.Headers, $"{record.TopicPartition}@{record.Offset}", batch.Rejected[key]),
        ];
        foreach (var (name, note) in batch.Notes) _deferred[SinkStatePrefix + name] = note;
        foreach (var (partition, end) in ends) (_deferred[$"{partition}"], _deferred[InFlightKeyOf(partition)]) = ($"{end}", null);
        foreach (var (partition, end) in ends) Stops.Advance(partition, end);
        _deferredRecords += records.Count - rejections.Length;
        var isDue = sink.CommitInterval == TimeSpan.Zero || _clock.GetElapsedTime(_committedAt) >= sink.CommitInterval;
        if (isDue || rejections.Length > 0) await CommitAsync(rejections, ct);
    }

    /// <summary>Finds the target that a batch has failed at, by delivering each one's records alone.</summary>
    private async Task IsolateAsync(List<Record> records, Dictionary<TopicPartition, Offset> ends, Exception failure, CancellationToken ct)
    {
        var targets = ends.GroupBy(end => TargetOf(end.Key)).ToArray();
        if (targets is [var only])
        {
            await StopAsync(only.Key, failure, ends, ct);
            return;
        }

        await RecoverAsync(failure, ct);
        foreach (var part in targets.Select(target => target.ToDictionary()))
        {
            await DeliverAsync(records.FindAll(record => part.ContainsKey(record.TopicPartition)), part, ct);
        }
    }
}
