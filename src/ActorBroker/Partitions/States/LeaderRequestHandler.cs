using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Observability;
using ActorBroker.Partitions.Appends;
using ActorBroker.Partitions.Maintenance;
using ActorBroker.Partitions.Passivation;
using ActorBroker.Partitions.Reads;
using ActorBroker.Partitions.Tiering;
using ActorBroker.Raft;
using ActorBroker.Replication;
using ActorBroker.Storage;
using ActorBroker.Topics;
using Akka.Actor;

namespace ActorBroker.Partitions.States;

/// <summary>Handles client requests on the leader: writes appends, acknowledges them according to their <c>acks</c>, and serves
/// fetches.</summary>
/// <remarks>Owner: <see cref="LeaderState"/>. A <see cref="LogIOException"/> takes the replica offline.</remarks>
/// <param name="replica">The leading Raft replica of the same log.</param>
internal sealed class LeaderRequestHandler(
    ReplicatedLog replica, PartitionLog log, TieredLog tier, FlushSchedule flushes, PartitionContext identity, TopicSettings topic,
    IActorRef self)
{
    private readonly List<BatchLease> _collected = [];
    private readonly PendingAcks _written = new();
    private readonly PendingAcks _committed = new();
    private readonly Queue<(IActorRef Client, FindOffset Request, long Mark)> _unconfirmedOffsets = [];
    private readonly UnknownProducers _unknown = new(log, identity.Storage.Clock);
    private readonly PartitionSettings _settings = identity.Settings;
    private TransactionStarts? _starts;
    private TopicSettings _topic = topic;
    private CopiedHistory _history = CopiedHistory.Apply(topic.Link, identity, log);
    private FetchReader? _readers;
    private TracedAppends? _traced;
    private PendingDeletions? _deletions;
    private int _collectedBytes;
    private bool _isStopped;
    private bool _hasFollowerReaders;
    private long _announced;

    /// <summary>The leader epoch, fixed for this instance.</summary>
    public LeaderEpoch Epoch { get; } = new(replica.Epoch);

    /// <summary>The number of lagging replicas. Below the minimum ISR, appends with <c>acks=all</c> are refused.</summary>
    public int OutOfSync { get; set; }

    /// <summary>Null unless the log is tiered, or about to be.</summary>
    public TierLeader? Tiering { get; set; }

    public bool TakesProposals => !_isStopped && replica.TakesProposals && !replica.IsBusy;

    /// <summary>A DeleteRecords request waits for followers, so the group must not quiesce.</summary>
    public bool HasPendingDeletions => _deletions is { Count: > 0 };

    /// <summary>No request, flush, transaction or delayed record is pending.</summary>
    public bool IsIdle => !_isStopped && !replica.IsFlushing && _collected.Count == 0 && AcksCount == 0 && !_unknown.AwaitsRetry
        && (_readers?.Count ?? 0) + _unconfirmedOffsets.Count == 0 && log.FirstOpenTransaction == Offset.None && log.Waiting is null;

    /// <summary>Whether due delayed records can be written now.</summary>
    public bool TakesReleases => TakesProposals && !_topic.Link.IsLinked && Tiering?.ServesClients != false && !IsDiskCritical;

    /// <summary>Serves consumers. Created lazily.</summary>
    public FetchReader Readers => _readers ??= new FetchReader(replica, log, tier, identity, WriteCollected, self);

    private int Voters => replica.Membership.Voters.Length;

    /// <summary>As in Kafka, <c>min.insync.replicas</c> asks for no more replicas than the partition has.</summary>
    private int InSyncMin => Math.Min(_topic.InSyncMin, Voters);

    private bool IsUnderMinInSync => Voters - OutOfSync < InSyncMin;

    /// <summary>Sessions refuse producers long before. This also stops offset commits, transaction markers and delayed records.</summary>
    private bool IsDiskCritical => identity.Storage.Space.Pressure == DiskPressure.Critical;

    private int AcksCount => _written.Count + _committed.Count + (_starts?.Count ?? 0);

    /// <summary>Produce path 3/8 (b): stages the batch and queues its acknowledgement. All appends in the mailbox are collected, so that
    /// one <see cref="WriteCollected"/> writes and replicates them. Next: <see cref="PartitionLog.Stage"/>.</summary>
    public void OnAppend(Append command, IActorRef producer)
    {
        if (Refusal(command) is { } error)
        {
            command.Batch.Dispose();
            Refuse(command, error, producer);
            if (IsDiskCritical && Voters > 1)
            {
                self.Tell(LeaveFullDisk.Instance, self);
            }

            return;
        }

        if (command.Copy is { } copy)
        {
            OnCopy(command, copy, producer);
            return;
        }

        if (command.Transaction is not null && (_starts ??= new TransactionStarts(log, Epoch, identity, self)).TryHold(command, producer))
        {
            return;
        }

        long logAppendTime = -1;
        if (_topic.LogAppendTime)
        {
            logAppendTime = identity.Storage.Clock.GetUtcNow().ToUnixTimeMilliseconds();
            BatchView.StampLogAppendTime(command.Batch.Bytes.Span, logAppendTime);
        }

        var result = Stage(command, producer);
        switch (result.Verdict)
        {
            case AppendVerdict.Appended:
                var records = command.RecordsSent > 0 ? command.RecordsSent : result.LastOffset + 1 - result.BaseOffset;
                identity.Metrics.Traffic.Wrote(records, command.Batch.Length + (command.Held?.Length ?? 0));
                _collectedBytes += command.Held?.Length ?? 0;
                AcksOf(command).Add(producer, command.Id, result.BaseOffset, result.LastOffset + 1, logAppendTime);
                Collect(command.Batch);
                break;
            case AppendVerdict.Duplicate:
                command.Batch.Dispose();
                logAppendTime = _topic.LogAppendTime ? result.Timestamp : -1;
                AcksOf(command).Add(producer, command.Id, result.BaseOffset, result.LastOffset + 1, logAppendTime, isDuplicate: true);
                RespondIfNothingCollected();
                break;
            default:
                command.Batch.Dispose();
                Refuse(command, AppendErrors.Of(result.Verdict), producer);
                break;
        }
    }

    /// <summary>Continues or refuses the appends that waited for the coordinator to verify their transaction.</summary>
    public void OnTransactionChecked(TransactionChecked response)
    {
        foreach (var (command, producer) in _starts?.TakeChecked(response) ?? [])
        {
            if (response.Error is { } error)
            {
                command.Batch.Dispose();
                Refuse(command, error, producer);
            }
            else
            {
                OnAppend(command with { Transaction = null }, producer);
            }
        }
    }

    /// <summary>Writes a transaction marker, which is acknowledged like an append.</summary>
    public void OnEndTransaction(EndTransaction command, IActorRef coordinator)
    {
        _starts?.Ended(command.ProducerId);
        if (_topic.Link.IsLinked
            && !log.Producers.Any(each => each.ProducerId == command.ProducerId && each.TransactionStart != Offset.None))
        {
            // The transaction's records were refused here, and its marker would take an offset that belongs to the source.
            coordinator.Tell(new Appended(command.Id, log.Offsets.End, -1, tier.Start) { IsDuplicate = true }, self);
            return;
        }

        OnAppend(
            new Append(command.Id, BatchLease.CopyOf(command.Marker.Span), Acks.All) { CurrentEpoch = command.CurrentEpoch }, coordinator);
    }

    /// <summary>Writes the control batch that releases delayed records, followed by those records if they stay in this partition. Requires
    /// <see cref="TakesReleases"/>.</summary>
    /// <returns>False: they are larger than a segment, and nothing is written.</returns>
    public bool TryRelease(byte[] note, byte[]? records)
    {
        var batch = BatchLease.CopyOf(records ?? note);
        if (log.Stage(batch.Bytes, Epoch, before: records is null ? null : note).Verdict != AppendVerdict.Appended)
        {
            batch.Dispose();
            return false;
        }

        _collected.Add(batch);
        WriteCollected();
        return true;
    }

    private void OnCopy(Append command, CopyRange copy, IActorRef link)
    {
        WriteCollected();
        if (Epoch < copy.EpochMin)
        {
            command.Batch.Dispose();
            Refuse(command, AppendError.NotLeader, link);
            replica.RaiseEpoch(copy.EpochMin.Value);    // this role ends when the new epoch is durable
            return;
        }

        var isNext = copy.From == log.StagedEnd && copy.End > copy.From;
        var end = isNext ? copy.End : log.StagedEnd;
        _committed.Add(link, command.Id, end, end, logAppendTime: -1);
        if (isNext)
        {
            _collected.Add(command.Batch);
        }
        else
        {
            command.Batch.Dispose();
        }

        var start = Offset.Min(copy.LogStart, log.Offsets.HighWatermark);
        if (start > tier.Start && LimitByDelayedRecords(start) is var allowed && allowed > tier.Start)
        {
            if (tier.Active is null)
            {
                replica.DeleteBefore(allowed);
                replica.Wake();
            }
            else
            {
                Tiering?.DeleteBefore(allowed);
            }
        }

        if (isNext)
        {
            identity.Metrics.Traffic.Wrote(copy.Stage(command.Batch.Bytes, log, Epoch), command.Batch.Length);
            WriteCollected();
        }

        Advance();
    }

    private AppendResult Stage(Append command, IActorRef producer)
    {
        try
        {
            var result = log.Stage(command.Batch.Bytes, Epoch, command.IsAfterUnwritten, command.Held);
            if (result.Verdict != AppendVerdict.Duplicate || BatchView.Of(command.Batch).IsControl)
            {
                return result;
            }

            WriteCollected();
            return Duplicates.Differs(log, result.BaseOffset, BatchView.Of(command.Batch), command.Held)
                ? new AppendResult(AppendVerdict.SequenceReused, Offset.None, Offset.None, -1)
                : result;
        }
        catch (LogIOException)
        {
            // A flush has failed meanwhile, and the partition has not been notified yet.
            command.Batch.Dispose();
            Refuse(command, AppendError.DiskFailed, producer);
            throw;
        }
    }

    /// <summary>Writes all collected batches with one system call per segment, and then flushes or acknowledges them.</summary>
    public void WriteCollected()
    {
        if (_collected.Count == 0)
        {
            return;
        }

        replica.ProposeStaged();
        var written = 0L;
        foreach (var batch in _collected)
        {
            written += batch.Length;
            batch.Dispose();
        }

        identity.Storage.Space.OnWritten(written);
        _collected.Clear();
        _collectedBytes = 0;
        flushes.AfterWrite(_topic);
        Advance();
    }

    /// <summary>Completes the requests that waited for a write or a commit.</summary>
    public void Advance()
    {
        _traced?.Advance(new Offset(replica.DurableEnd), log.Offsets.HighWatermark, Voters);
        _written.Release(new Offset(replica.DurableEnd), tier.Start, self);
        _committed.Release(Offset.Min(log.Offsets.HighWatermark, new Offset(replica.EndHeldBy(InSyncMin))), tier.Start, self);
        if (IsUnderMinInSync && !TopicNames.IsInternal(identity.Name.Topic))
        {
            // A coordinator keeps waiting instead: its memory must follow every record that is in its log.
            _committed.RefuseAll(AppendError.TimedOut, self, isUnderReplicated: true);
        }

        _deletions?.ReleaseReplicated();
        _readers?.CompleteReady();
        AnnounceCommitToFollowers();
        while (_unconfirmedOffsets.TryPeek(out var next) && replica.HasLedSince(next.Mark))
        {
            _unconfirmedOffsets.Dequeue();
            Respond(next.Request, next.Client);
        }
    }

    public void OnFetch(Fetch command, IActorRef consumer)
    {
        if (LeaderEpochs.Compare(command.CurrentEpoch, Epoch) is { } error)
        {
            Readers.Refuse(command.Id, error, consumer);
        }
        else if (command.Near != NodeId.None && HasRecords(command.Near, command.From))
        {
            _hasFollowerReaders = true;
            consumer.Tell(
                new Fetched(command.Id, null, command.From, log.Offsets.HighWatermark, tier.Start) { ReadAt = command.Near }, self);
        }
        else if (command.From <= log.Offsets.End || command.CurrentEpoch != LeaderEpoch.None)
        {
            Readers.Serve(command, consumer);
        }
        else
        {
            // A consumer resets its offset on OFFSET_OUT_OF_RANGE, although a newer leader may have that offset. Clients that
            // send their epoch (KIP-320) detect this themselves.
            Readers.ServeWhenConfirmed(command, consumer);
        }
    }

    public void OnFindOffset(FindOffset command, IActorRef client)
    {
        if (LeaderEpochs.Compare(command.CurrentEpoch, Epoch) is { } error)
        {
            Readers.Refuse(command.Id, error, client);
        }
        else if (command is { ConfirmsLeader: true, Question: OffsetQuestion.Latest })
        {
            RespondWhenConfirmed(command, client);
        }
        else
        {
            WriteCollected();
            Respond(command, client);
        }
    }

    public void OnFindEpochEnd(FindEpochEnd command, IActorRef client)
    {
        if (LeaderEpochs.Compare(command.CurrentEpoch, Epoch) is { } error)
        {
            Readers.Refuse(command.Id, error, client);
            return;
        }

        WriteCollected();
        var copied = _history.Find(command, tier.Start, log.Offsets.End);
        if (copied is not null || !tier.IsRemote(tier.Start) || !tier.Requests.TryFind(command, client, self))
        {
            client.Tell(copied ?? OffsetLookup.Find(command, log, Epoch), self);
        }
    }

    public void OnDeleteRecords(DeleteRecords command, IActorRef client)
    {
        if (_isStopped || _deletions?.Count >= _settings.AppendsPendingMax)
        {
            Readers.Refuse(command.Id, _isStopped ? FetchError.NotLeader : FetchError.Overloaded, client);
            return;
        }

        WriteCollected();
        var before = command.Before == Offset.None ? log.Offsets.HighWatermark : command.Before;
        if (before > log.Offsets.HighWatermark || before < Offset.Zero)
        {
            Readers.Refuse(command.Id, FetchError.OffsetOutOfRange, client);
            return;
        }

        before = LimitByDelayedRecords(before);
        if (tier.Active is not null)
        {
            Tiering!.DeleteBefore(before, command.Id, client);
            return;
        }

        if (before > tier.Start)
        {
            replica.DeleteBefore(before);
            _readers?.CompleteReady();
        }

        _deletions ??= new PendingDeletions(replica, self, _settings.Timing.Partitions.ElectionTicksMin);
        _deletions.Add(client, command.Id, tier.Start);
        _deletions.ReleaseReplicated();
        if (HasPendingDeletions && !replica.IsBusy)
        {
            replica.Wake();
            replica.Announce();
        }
    }

    public void OnFollowerStart(ReplicaId follower, long logStart) => _deletions?.OnFollowerStart(follower, logStart);

    public void OnApplyRetention()
    {
        WriteCollected();
        if (!_isStopped && LocalRetention.Apply(replica, log, tier, _topic, identity))
        {
            _readers?.CompleteReady();
        }
    }

    public void OnReconfigure(TopicSettings settings)
    {
        _topic = settings;
        _history = CopiedHistory.Apply(settings.Link, identity, log);
        Advance();
    }

    /// <summary>Refuses all further changes to the log, and flushes it. Reads are still served.</summary>
    public void StopAppends()
    {
        _isStopped = true;
        WriteCollected();
        replica.FlushAtOnce();
        Advance();
    }

    /// <summary>Writes the collected batches, flushes, completes the pending requests that it can, and marks the log as clean.</summary>
    public PassivatedLog Close()
    {
        StopAppends();
        _readers?.RespondAll();
        var closed = PassivatedLog.Of(log, Epoch, tier.Root, _topic);
        log.Close();
        return closed;
    }

    /// <summary>Fails all pending requests. Written records stay in the log.</summary>
    public void StepDown(AppendError appendError = AppendError.NotLeader, FetchError fetchError = FetchError.NotLeader)
    {
        RefuseAppends(appendError);
        StopTiering();
        _deletions?.RefuseAll(fetchError);
        while (_unconfirmedOffsets.TryDequeue(out var next))
        {
            Readers.Refuse(next.Request.Id, fetchError, next.Client);
        }

        _readers?.RefuseAll(fetchError);
    }

    public void StopTiering()
    {
        Tiering?.Dispose();
        Tiering = null;
    }

    /// <summary>Fails all unacknowledged appends.</summary>
    public void RefuseAppends(AppendError error)
    {
        foreach (var batch in _collected)
        {
            batch.Dispose();
        }

        _collected.Clear();
        foreach (var (command, producer) in _starts?.TakeAll() ?? [])
        {
            command.Batch.Dispose();
            Refuse(command, error, producer);
        }

        _traced?.Fail(error);
        _written.RefuseAll(error, self);
        _committed.RefuseAll(error, self);
    }

    /// <summary>Waits until a majority confirms that this replica still leads (Raft's read index, dissertation section 6.4).</summary>
    private void RespondWhenConfirmed(FindOffset request, IActorRef client)
    {
        if (_unconfirmedOffsets.Count >= _settings.ParkedFetchesMax)
        {
            Readers.Refuse(request.Id, FetchError.Overloaded, client);
            return;
        }

        WriteCollected();
        _unconfirmedOffsets.Enqueue((client, request, replica.MarkLeadership()));
        Advance();    // a group of one is confirmed at once
    }

    private void Respond(FindOffset request, IActorRef client)
    {
        var local = OffsetLookup.Find(request, log, tier, Epoch, out var unreadable);
        if (!tier.IsRemote(tier.Start) || !tier.Requests.TryFind(request, local, client, self))
        {
            client.Tell(local, self);
        }

        if (unreadable is { } batch)
        {
            identity.Unreadable.Report(identity.Name, batch);
        }
    }

    /// <summary>Limits a deletion so that it keeps the delayed records that are not delivered yet.</summary>
    private Offset LimitByDelayedRecords(Offset before)
    {
        if (log.Waiting is { } waiting && waiting.Kept < before)
        {
            waiting.BeginLetGo();
            log.Flush();
            waiting.TryLetGo();
        }

        return Offset.Min(before, log.Waiting?.Kept ?? before);
    }

    private AppendError? Refusal(Append command) =>
        _isStopped || !replica.TakesProposals || LeaderEpochs.Compare(command.CurrentEpoch, Epoch) is not null ? AppendError.NotLeader
        : (command.Copy?.Source ?? "") != _topic.Link.Source ? AppendError.NotLeader    // the retry meets the session's check
        : _collected.Count + AcksCount >= _settings.AppendsPendingMax ? AppendError.Overloaded
        : IsDiskCritical || (IsUnderMinInSync && command.Acks == Acks.All) ? AppendError.TooFewInSync
        : command.Copy is not null ? null
        // The only error after which every client retries in order.
        : Voters > 1 && !command.IsAfterUnwritten && _unknown.ShouldRefuse(BatchView.Of(command.Batch)) ? AppendError.NotLeader
        : null;

    private void Collect(BatchLease batch)
    {
        if (RecordTraces.IsOn)
        {
            (_traced ??= new TracedAppends(identity)).Staged(batch);
        }

        _collected.Add(batch);
        _collectedBytes += batch.Length;
        if (_collectedBytes >= _settings.WriteBytesMax)
        {
            WriteCollected();
        }
        else if (_collected.Count == 1)
        {
            self.Tell(DrainTick.Instance, self);    // queued behind the appends that are already in the mailbox
        }
    }

    /// <summary>Whether a follower could serve a consumer at once.</summary>
    private bool HasRecords(NodeId follower, Offset from)
    {
        foreach (var status in replica.Followers)
        {
            if (status.Id.Node == follower.Value)
            {
                return status.State == ProgressState.Replicate && status.DurableEnd >= from.Value;
            }
        }

        return false;
    }

    /// <summary>Followers normally learn the commit offset with the next records. If none are in flight, sends it now, so that their
    /// consumers need not wait for a heartbeat.</summary>
    private void AnnounceCommitToFollowers()
    {
        if (_hasFollowerReaders && replica.Commit > _announced && replica.Commit == replica.End && !replica.IsBusy)
        {
            _announced = replica.Commit;
            replica.Announce();
        }
    }

    private PendingAcks AcksOf(Append command) => command.Acks == Acks.All ? _committed : _written;

    private void RespondIfNothingCollected()
    {
        if (_collected.Count == 0)
        {
            Advance();
        }
    }

    private void Refuse(Append command, AppendError error, IActorRef producer) =>
        producer.Tell(new AppendRefused(command.Id, error, tier.Start), self);
}
