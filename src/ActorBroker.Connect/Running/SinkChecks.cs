using System.IO.Hashing;
using System.Runtime.ExceptionServices;
using System.Text;
using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;
using static ActorBroker.Connect.Running.SinkOffsets;

namespace ActorBroker.Connect.Running;

/// <summary>Checks a sink's topics, server and targets, and decides which partitions a failure stops.</summary>
internal sealed class SinkChecks(
    WorkerContext workerContext, SinkConnector sink, CommonSettings common, ConnectorTransactions transactions, SinkOffsets offsets)
{
    /// <summary>A sink checks its targets, and retries the stopped ones, once in this many lag measurements.</summary>
    private const int MeasurementsPerCheck = 5;

    /// <summary>A busy sink with many targets writes at least this many times as long as it checks.</summary>
    private const int WriteTimePerCheckTime = 30;

    private readonly TimeProvider _clock = workerContext.Options.Clock;
    private readonly SinkAdvice _advice = new(new(workerContext), sink, common.Name);
    private readonly MergedEvents? _merged = sink.Modes is { } modes ? new(workerContext.Client, common, modes) : null;
    private long? _checkedAt;
    private TimeSpan _checkTime;
    private TopicPartition[] _partitions = [];

    public SinkStops Stops { get; } = new(common, offsets.Deferred);

    public SinkLosses Losses => field ??= new(common, _advice, offsets.Deferred);

    /// <summary>The task's partitions that are not stopped.</summary>
    public TopicPartition[] Active => Array.FindAll(_partitions, partition => !Stops.IsStopped(partition));

    public static async Task<TopicDescription[]> TopicsAsync(BrokerAdmin admin, CommonSettings common, CancellationToken ct) =>
        [.. (await admin.ListTopicsAsync(ct: ct)).Where(topic => common.Reads(topic.Name))];

    public static TopicPartition[] PartitionsOf(TopicDescription[] topics, ConnectorTask task) =>
        [.. topics.SelectMany(topic => topic.Partitions.Select(each => new TopicPartition(topic.Name, each.Number))).Where(task.Owns)];

    public static bool IsFailure(Exception thrown, CancellationToken ct) => thrown is not RewindException && !ct.IsCancellationRequested;

    public string TargetOf(TopicPartition partition) => common.Transforms.Route(partition.Topic);

    public async Task OpenAsync(CancellationToken ct)
    {
        offsets.Deferred[SinkState.Server] =
            sink.Address is { } to ? $"{XxHash32.HashToUInt32(Encoding.UTF8.GetBytes(to)) >> 16:x4}" : null;
        _partitions = PartitionsOf(await TopicsAsync(workerContext.Client.Admin, common, ct), transactions.AssignedTask);
        await CheckServerAsync(sink.OpenAsync, ct);
        await SinkReset.ReviewAsync(offsets, transactions.AssignedTask, common.Transforms, async (target, partition, earlierState) =>
        {
            try
            {
                return await sink.HasRowsAsync(target, partition, earlierState, ct);
            }
            catch (Exception failure) when (IsFailure(failure, ct))
            {
                // A target that cannot be read keeps its loss, and must not stop the others.
                await RecoverAsync(failure, ct);
                return true;
            }
        });
    }

    public void MakeDue() => _checkedAt = null;

    public async Task<ConnectorException> ExplainAsync(OffsetOutOfRangeException gone, CancellationToken ct)
    {
        var (partition, offset) = (gone.Partition!.Value, gone.Offset);
        var starts = await workerContext.Client.Admin.OffsetsAsync([partition], OffsetSpec.Earliest, ct: ct);

        // New records soon make a shortened log long enough to hide its loss.
        return offset < starts[partition].Offset
            ? new($"records of {partition} from offset {offset} on were deleted before they were read",
                new SinkLossException(SinkLoss.Skipped))
            : new($"{partition} has lost records before offset {offset}, and the sink skips the new ones there",
                new SinkLossException(SinkLoss.Ahead));
    }

    /// <summary>Finds the task's partitions, and checks their targets if that is due.</summary>
    public async Task RefreshAsync(bool isBusy, CancellationToken ct)
    {
        var topics = await TopicsAsync(workerContext.Client.Admin, common, ct);
        _partitions = PartitionsOf(topics, transactions.AssignedTask);
        var age = _checkedAt is { } last ? _clock.GetElapsedTime(last) : TimeSpan.MaxValue;

        // Only a check ends the report of a wait, or turns it into an alarm.
        var hasWait = _partitions.Select(each => SinkState.WaitingRows[each]).Any(offsets.All.Has);
        var isDue = age >= MeasurementsPerCheck * workerContext.Options.MeasureInterval
            && (!isBusy || hasWait || age >= WriteTimePerCheckTime * _checkTime);
        if (isDue) Stops.Retry();
        Stops.RetryBusy(since => _clock.GetElapsedTime(since) >= workerContext.Options.MeasureInterval / 2);
        var positions = offsets.All;
        foreach (var topic in topics.Where(topic => positions[SinkState.TopicIds[topic.Name]] != $"{topic.Id}"))
        {
            if (!positions.Has(SinkState.TopicIds[topic.Name])) offsets.Deferred[SinkState.TopicIds[topic.Name]] = $"{topic.Id}";
            else if (Active.Any(partition => partition.Topic == topic.Name))
            {
                var reason = $"topic {topic.Name} was deleted and created again, so the stored offsets refer to other records";
                var failure = new ConnectorException(reason, new SinkLossException(SinkLoss.Skipped));
                await StopAsync(common.Transforms.Route(topic.Name), failure, [], ct);
            }
        }

        if (isDue) await CheckAsync(ct);
        if (offsets.Deferred.Count > 0) await offsets.CommitAsync([], ct);
    }

    /// <summary>Stops reading the partitions of a target. The run fails instead if no other target could continue.</summary>
    /// <param name="ends">The ends of the batch that failed.</param>
    public async Task StopAsync(string target, Exception failure, Dictionary<TopicPartition, Offset> ends, CancellationToken ct)
    {
        var partitions = Array.FindAll(_partitions, partition => TargetOf(partition) == target);
        if (failure is TargetBusyException)
        {
            foreach (var each in partitions) Stops.Defer(each, failure.Message, ends.GetValueOrDefault(each), _clock.GetTimestamp());
            await offsets.CommitAsync([], ct);
            return;
        }

        failure = await ReportAsync(partitions, failure, ct);
        if (!Active.Except(partitions).Any()) ExceptionDispatchInfo.Throw(failure);
        await RecoverAsync(failure, ct);
        foreach (var partition in partitions) Stops.Stop(partition, failure.Message, ends.GetValueOrDefault(partition));

        // A failure may take longer than the time between two retries, and the other targets need their turn.
        if (ends.Count > 0) _checkedAt = _clock.GetTimestamp();
        await offsets.CommitAsync([], ct);
    }

    /// <summary>Stores damage that stops no write, before a write can hide it.</summary>
    /// <returns>False for any other failure.</returns>
    public async Task<bool> TryStoreDamageAsync(string target, Exception failure, CancellationToken ct)
    {
        if (failure.InnerException is not SinkLossException { Stops: false } loss) return false;
        if (loss.IsEmptied && await MayBeEmptyAsync(target, ct)) Forget(loss);
        else await ReportAsync(Array.FindAll(_partitions, partition => TargetOf(partition) == target), failure, ct);
        await RecoverAsync(failure, ct);
        return true;
    }

    /// <summary>Rethrows a failure, unless the sink and its server can go on.</summary>
    public async Task RecoverAsync(Exception failure, CancellationToken ct)
    {
        if (!sink.IsolatesTargets) ExceptionDispatchInfo.Throw(failure);
        try
        {
            await CheckServerAsync(sink.CheckServerAsync, ct);
        }
        catch (Exception consequence) when (IsFailure(consequence, ct))
        {
            ExceptionDispatchInfo.Throw(failure);
        }
    }

    private async Task CheckAsync(CancellationToken ct)
    {
        var (startedAt, positions, notes) = (_clock.GetTimestamp(), offsets.All, NotesOf(offsets.All));
        var sinkState = new StateEditor(notes);
        await CheckServerAsync(sink.CheckServerAsync, ct);
        foreach (var partitions in Active.GroupBy(TargetOf))
        {
            try
            {
                var replaced = partitions.Where(each => positions.Has(SinkState.Losses[(SinkLoss.Replaced, each)])).ToList();
                if (replaced.Max(each => positions[SinkState.Losses[(SinkLoss.Replaced, each)]]) is { } loss)
                {
                    throw new ConnectorException($"{loss}. {KnownLosses.AcceptAdvice(common.Name, replaced.Select(each => each.Topic))}");
                }

                foreach (var partition in partitions) await (_merged?.ReviewAsync(partition, sinkState, ct) ?? Task.CompletedTask);
                RowWait? wait = null;
                var targets = from partition in partitions
                              from name in sinkState[SinkInput.Routes[partition]].DefaultIfEmpty(partitions.Key)
                              group partition by common.Transforms.RoutesByField ? name : partitions.Key;
                foreach (var target in targets)
                {
                    if (await sink.CheckAsync(sinkState, target, ct) is { } found && wait?.IsOverdue != true) wait = found;
                }

                foreach (var partition in partitions)
                {
                    // A restart does not turn an alarm back into a wait.
                    var isAlarm = wait?.IsOverdue == true || positions.Has(SinkState.OverdueRows[partition]);
                    offsets.Deferred[SinkState.OverdueRows[partition]] = isAlarm ? wait?.Alarm : null;
                    offsets.Deferred[SinkState.WaitingRows[partition]] = isAlarm ? null : wait?.Wait;
                    Stops.Advance(partition, NextOf(positions, partition) ?? Offset.Zero);
                }
            }
            catch (Exception failure) when (IsFailure(failure, ct))
            {
                if (!await TryStoreDamageAsync(partitions.Key, failure, ct)) await StopAsync(partitions.Key, failure, [], ct);
            }
        }

        // A note that a loss has deleted meanwhile stays deleted.
        var remaining = offsets.All;
        foreach (var (name, note) in notes.Except(NotesOf(positions)))
        {
            if (remaining.Has(SinkState.Notes[name])) offsets.Deferred[SinkState.Notes[name]] = note;
        }

        (_checkedAt, _checkTime) = (_clock.GetTimestamp(), _clock.GetElapsedTime(startedAt));
    }

    /// <summary>With a route by field, any topic can have rows in the target.</summary>
    private async Task<bool> MayBeEmptyAsync(string target, CancellationToken ct)
    {
        if (common.Transforms.RoutesByField) return false;
        var (all, stored) = (PartitionsOf(await TopicsAsync(workerContext.Client.Admin, common, ct), ConnectorTask.Single), offsets.All);
        var written = all.Where(each => TargetOf(each) == target)
            .ToDictionary(each => each, each => transactions.AssignedTask.Owns(each) ? NextOf(stored, each) : null);
        return await new DeletedRows(workerContext.Client, _clock).IncludeAllAsync(written, ct);
    }

    private void Forget(SinkLossException loss)
    {
        foreach (var note in offsets.All.KeysOf(SinkState.Notes).Where(loss.Invalidates)) offsets.Deferred[SinkState.Notes[note]] = null;
    }

    /// <summary>A loss of the server affects all that was written to it.</summary>
    private async Task CheckServerAsync(Func<CancellationToken, Task> check, CancellationToken ct)
    {
        try
        {
            await check(ct);
        }
        catch (ConnectorException failure) when (failure.InnerException is RebuildException)
        {
            var positions = offsets.All;
            throw await ReportAsync(Array.FindAll(_partitions, partition => positions.Has(SinkState.Next[partition])), failure, ct);
        }
    }

    /// <summary>Stores the loss that a failure reports, if any.</summary>
    /// <returns>The failure with its remedy.</returns>
    private async Task<Exception> ReportAsync(TopicPartition[] partitions, Exception failure, CancellationToken ct)
    {
        if (failure.InnerException is not RebuildException remedy) return failure;
        var advice = remedy is SinkLossException && _advice.ForEvents(partitions, offsets.All) is { } replay
            ? replay
            : await _advice.RebuildAsync(partitions, remedy.ObsoleteTopic, ct);
        failure = new ConnectorException($"{failure.Message}. {advice}", failure);
        if (remedy is not SinkLossException loss || partitions is []) return failure;

        // A mistaken change of the address must not leave a loss behind when it is undone.
        if (transactions.State[SinkState.Server] is { } server && server != offsets.All[SinkState.Server])
        {
            ExceptionDispatchInfo.Throw(failure);
        }

        foreach (var partition in partitions) Losses.Raise(loss.Cause, partition, failure.Message);
        Forget(loss);
        await offsets.StoreAsync(ct);
        return failure;
    }
}
