using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Log;
using ActorBroker.Messages;
using static ActorBroker.Connect.Running.SinkChecks;
using static ActorBroker.Connect.Running.SinkOffsets;
using Record = ActorBroker.Client.ConsumeResult<byte[], byte[]>;

namespace ActorBroker.Connect.Running;

/// <summary>Consumes topics and delivers their records to a sink in batches.</summary>
/// <remarks>What it stores is declared in <see cref="SinkState"/>.</remarks>
internal sealed class SinkRun(
    WorkerContext workerContext, SinkConnector sink, CommonSettings common, ConnectorTransactions transactions, LossCopies copies)
{
    private const int AlarmsMax = 5;

    private readonly SinkBatching _batching = sink.Batching;
    private readonly TimeProvider _clock = workerContext.Options.Clock;
    private readonly SinkInput _input = new(new RecordCodecs(workerContext.Client), common, sink.DecodesRecords, sink.KeepsCurrentRows)
    {
        Modes = sink.Modes,
        Samples = new(workerContext.Client, common, transactions),
    };

    private readonly SinkOffsets _offsets = new(transactions, copies, workerContext.Options.Clock);

    private SinkChecks Checks => field ??= new(workerContext, sink, common, transactions, _offsets);

    private SinkTruncates Truncates => field ??= new(workerContext, transactions, _offsets);

    private TopicPartition[] Readable => Array.FindAll(Checks.Active, partition => !Truncates.Holds(partition));

    public static async Task<ConnectorLag> MeasureAsync(
        BrokerAdmin admin, CommonSettings common, ConnectorTask task, StateView offsets, PendingRecords pending, TimeSpan linger,
        CancellationToken ct)
    {
        var topics = await TopicsAsync(admin, common, ct);
        var partitions = PartitionsOf(topics, task);
        string[] alarms = [.. partitions.Select(StopOf).Concat(partitions.Select(each => offsets[SinkState.OverdueRows[each]]))
            .Append(MergedEvents.AlarmOf(common, partitions is [] ? [] : topics.Select(topic => topic.Name), offsets))
            .Append(common.AlarmFor(topics.Select(topic => topic.Name))).OfType<string>().Distinct()];
        var alarm = alarms is [] ? null : string.Join(". Also, ", alarms.Take(AlarmsMax))
            + (alarms.Length > AlarmsMax ? $". `actorbroker connect offsets {common.Name}` shows {alarms.Length - AlarmsMax} more" : "");
        if (partitions.Length == 0) return new(0, "records", alarm);
        var starts = await admin.OffsetsAsync(partitions, OffsetSpec.Earliest, ct: ct);
        var ends = await admin.OffsetsAsync(partitions, OffsetSpec.CommittedEnd, ct: ct);

        // The offsets of a recreated topic refer to the records of the deleted one.
        var same = topics.Where(topic => offsets[SinkState.TopicIds[topic.Name]] == $"{topic.Id}").Select(topic => topic.Name).ToHashSet();
        var waits = partitions.Select(each => offsets[SinkState.BusyTargets[each]])
            .Concat(partitions.Select(each => offsets[SinkState.WaitingRows[each]]));
        var ids = topics.ToDictionary(topic => topic.Name, topic => topic.Id);
        var ranges = partitions.Select(each => new PendingRange(ids[each.Topic], each, NextOf(each).Value, ends[each].Offset.Value));
        return new(await pending.CountAsync(ranges, linger, ct), "records", alarm)
        {
            Waiting = string.Join("; ", waits.OfType<string>().Distinct().Take(AlarmsMax)) is [_, ..] text ? text : null,
        };

        // The alarm about a loss gives the reason.
        string? StopOf(TopicPartition partition) =>
            offsets.Has(SinkState.Stops[partition]) && offsets.Has(SinkState.Losses[(SinkLoss.Replaced, partition)])
                ? $"topic {partition.Topic} is stopped"
                : offsets[SinkState.Stops[partition]];

        Offset NextOf(TopicPartition partition) =>
            (same.Contains(partition.Topic) ? SinkOffsets.NextOf(offsets, partition) : null) ?? starts[partition].Offset;
    }

    public async Task RunAsync(CancellationToken ct)
    {
        await transactions.FenceOtherTasksAsync(ct);
        _offsets.Deferred[SinkState.Tasks] = transactions.AssignedTask.Count;
        await _offsets.InheritLossesAsync(ct);
        await Checks.OpenAsync(ct);
        Truncates.Resume(Checks.Active);
        while (true)
        {
            try
            {
                await Checks.RefreshAsync(isBusy: false, ct);
                await RedeliverAsync(Checks.Active, ct);
                await Truncates.ReleaseAsync(ct);
                if (Readable is [_, ..] readable) await FollowAsync(readable, ct);
                else await Task.Delay(Truncates.PollInterval, _clock, ct);
            }
            catch (RewindException lost)
            {
                _offsets.Deferred[SinkState.Next[lost.Partition]] = lost.Offset;
                _offsets.Deferred[SinkState.NoteOf(lost.Note)] = lost.Offset;
                Truncates.Forget(lost.Partition);
                Checks.MakeDue();
                await _offsets.CommitAsync([], ct);
            }
            catch (OffsetOutOfRangeException recreated) when (recreated.Offset is null)
            {
                // The next refresh finds the topic's new ID, and stops its target.
            }
            catch (OffsetOutOfRangeException gone) when (gone is { Partition: { } partition, Offset: { } offset })
            {
                var failure = await Checks.ExplainAsync(gone, ct);
                await Checks.StopAsync(Checks.TargetOf(partition), failure, new() { [partition] = offset + 1 }, ct);
            }
        }
    }

    private Offset? InFlightEndOf(TopicPartition partition) => _offsets.All[SinkState.InFlight[partition]] is { } end ? new(end) : null;

    private Consumer<byte[], byte[]> Read(IEnumerable<TopicPartition> partitions)
    {
        var consumer = workerContext.Client.CreateConsumer<byte[], byte[]>(
            new() { IsolationLevel = IsolationLevel.ReadCommitted, OffsetReset = OffsetReset.Error });
        consumer.Assign(partitions.Select(each =>
            new TopicPartitionStart(each, NextOf(_offsets.All, each) is { } next ? Start.At(next) : Start.Earliest)
            {
                End = InFlightEndOf(each),
            }));
        return consumer;
    }

    /// <summary>Redelivers the batch that was in flight when the previous run ended.</summary>
    private async Task RedeliverAsync(TopicPartition[] partitions, CancellationToken ct)
    {
        var ends = partitions.Where(each => InFlightEndOf(each) is not null).ToDictionary(each => each, each => InFlightEndOf(each)!.Value);
        if (ends.Count == 0) return;
        await using var consumer = Read(ends.Keys);
        await DeliverAsync(await consumer.ToListAsync(ct), ends, ct);
    }

    /// <summary>Consumes until the set of readable partitions changes.</summary>
    private async Task FollowAsync(TopicPartition[] partitions, CancellationToken ct)
    {
        await using var consumer = Read(partitions);
        await using var feed = new Feed<Record>(consumer, _clock, ct);
        for (var refreshedAt = _clock.GetTimestamp(); !partitions.Any(Checks.Stops.IsStopped);)
        {
            if (_offsets.Deferred.Count > 0 && !await feed.WaitAsync(sink.CommitInterval)) await _offsets.CommitAsync([], ct);
            var records = await CollectAsync(feed);
            if (_clock.GetElapsedTime(refreshedAt) >= workerContext.Options.MeasureInterval)
            {
                await Checks.RefreshAsync(isBusy: records.Count > 0, ct);
                if (!partitions.ToHashSet().SetEquals(Readable)) return;
                refreshedAt = _clock.GetTimestamp();
            }

            // The consumer's position skips transaction markers, but never a record that is not yet delivered.
            var positions = _offsets.All;
            var ends = partitions.Select(each => (each, Position: consumer.Position(each)))
                .Where(at => at.Position > (NextOf(positions, at.each) ?? Offset.Zero))
                .ToDictionary(at => at.each, at => at.Position!.Value);
            foreach (var record in records.Where(record => ends.GetValueOrDefault(record.TopicPartition) <= record.Offset))
            {
                ends[record.TopicPartition] = record.Offset + 1;
            }

            var isCut = sink.AlignsTruncates && await Truncates.CutAsync(records, ends, ct);
            if (ends.Count > 0) await DeliverAsync(records, ends, ct);
            if (isCut || await Truncates.ReleaseAsync(ct)) return;
        }
    }

    private async Task<List<Record>> CollectAsync(Feed<Record> feed)
    {
        List<Record> records = [];
        if (!await feed.WaitAsync(Truncates.PollInterval)) return records;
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

    /// <summary>Change path 7/10: has a batch written, and then commits its ends. Next: <c>SinkInput.PrepareAsync</c>.</summary>
    private async Task DeliverAsync(List<Record> records, Dictionary<TopicPartition, Offset> ends, CancellationToken ct)
    {
        Check.That(records.TrueForAll(record => record.Offset < ends[record.TopicPartition]));
        if (_batching.IsRepeatable && records.Count > 0)
        {
            StateChanges inFlight = [];
            foreach (var (partition, end) in ends) inFlight[SinkState.InFlight[partition]] = end.Value;
            await transactions.CommitAsync([], [], inFlight, 0, ct);

            // Sinks that need repeatable batches write each batch as a file. Reload the shared sink state, so that the file gets the column
            // types that other tasks have chosen. These batches are infrequent, so the reload is cheap.
            if (transactions.AssignedTask.Count > 1) await transactions.ReloadAsync(ct);
        }

        var (changed, positions) = (new List<Record>(records.Count), _offsets.All);
        var batch = new SinkBatch(
            changed, ends.Keys.ToDictionary(each => each, each => NextOf(positions, each) ?? Offset.Zero))
        {
            Notes = NotesOf(positions),
            Task = transactions.AssignedTask,
            IsOfFirstRelease = positions[SinkState.IsOfFirstRelease],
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

        await Checks.Losses.ApplyAsync(batch, records, positions, sink.KeepsCurrentRows, ct);
        Rejection[] rejections =
        [
            .. from record in records
               let key = (record.TopicPartition, record.Offset)
               where batch.Rejected.ContainsKey(key)
               select new Rejection(
                   record.Key, record.Value, record.Headers, $"{record.TopicPartition}@{record.Offset}", batch.Rejected[key]),
        ];
        foreach (var (name, note) in batch.Notes) _offsets.Deferred[SinkState.Notes[name]] = note;
        foreach (var (partition, end) in ends)
        {
            Check.That(transactions.AssignedTask.Owns(partition) && batch.Starts[partition] <= end);
            (_offsets.Deferred[SinkState.Next[partition]], _offsets.Deferred[SinkState.InFlight[partition]]) = (end.Value, null);
            Checks.Stops.Advance(partition, end);
            Truncates.Advance(partition);
        }

        _offsets.DeferredRecords += records.Count - rejections.Length;
        var isDue = sink.CommitInterval == TimeSpan.Zero || _clock.GetElapsedTime(_offsets.CommittedAt) >= sink.CommitInterval;
        if (isDue || rejections.Length > 0) await _offsets.CommitAsync(rejections, ct);
    }

    /// <summary>Finds the target that a batch has failed at, by delivering each one's records alone.</summary>
    private async Task IsolateAsync(List<Record> records, Dictionary<TopicPartition, Offset> ends, Exception failure, CancellationToken ct)
    {
        _input.ForgetFailure();
        var targets = ends.GroupBy(end => Checks.TargetOf(end.Key)).ToArray();
        if (targets is [var only])
        {
            if (await Checks.TryStoreDamageAsync(only.Key, failure, ct)) await DeliverAsync(records, ends, ct);
            else await Checks.StopAsync(only.Key, failure, ends, ct);
            return;
        }

        await Checks.RecoverAsync(failure, ct);
        foreach (var part in targets.Select(target => target.ToDictionary()))
        {
            await DeliverAsync(records.FindAll(record => part.ContainsKey(record.TopicPartition)), part, ct);
        }
    }
}
