using ActorBroker.Log;
using ActorBroker.Observability;
using ActorBroker.Partitions.Appends;
using ActorBroker.Partitions.Hosting;
using ActorBroker.Partitions.Keys;
using ActorBroker.Partitions.Maintenance;
using ActorBroker.Partitions.Passivation;
using ActorBroker.Partitions.Reads;
using ActorBroker.Partitions.Replicas;
using ActorBroker.Partitions.Tiering;
using ActorBroker.Raft;
using ActorBroker.Replication;
using ActorBroker.Storage;
using ActorBroker.Topics;
using Akka.Actor;

namespace ActorBroker.Partitions.States;

/// <summary>The replica leads, for one epoch: it writes appends, and acknowledges them according to their <c>acks</c>.</summary>
/// <remarks><see cref="LeaderReads"/>, <see cref="LogStartManager"/> and <see cref="LeaderMembership"/> do the leader's other work. A
/// <see cref="LogIOException"/> takes the replica offline.</remarks>
internal sealed class LeaderState : IActiveState
{
    private readonly PartitionActor _actor;
    private readonly IActorRef _self;
    private readonly List<BatchLease> _stagedBatches = [];
    private readonly PendingAcks _written = new();
    private readonly PendingAcks _committed = new();
    private readonly UnknownProducers _unknownProducers;
    private TransactionVerifier? _transactionStarts;
    private TracedAppends? _traced;
    private UnindexedEraser? _eraser;
    private int _stagedBytes;
    private int _stagedUnawaited;
    private bool _isStopped;

    /// <summary>Null unless the log is tiered, or about to be.</summary>
    private TieringLeader? _tiering;

    public LeaderState(PartitionActor actor, Replica replica)
    {
        (_actor, _self, Replica, Epoch) = (actor, actor.ActorContext.Self, replica, new LeaderEpoch(replica.Raft.Epoch));
        _unknownProducers = new UnknownProducers(Log, PartitionContext.Storage.Clock);
        Reads = new LeaderReads(actor, replica, Epoch, WriteStagedBatches);
        Deletions = new LogStartManager(actor, replica, Reads);
        Membership = new LeaderMembership(actor, replica, Epoch);
    }

    public Replica Replica { get; }

    public LeaderEpoch Epoch { get; }

    public LeaderReads Reads { get; }

    public LogStartManager Deletions { get; }

    public LeaderMembership Membership { get; }

    public bool NeedsTicks => Membership.NeedsTicks;

    /// <summary>No request, flush, transaction or delayed record is pending.</summary>
    public bool IsIdle =>
        !_isStopped && !Raft.IsFlushing && _stagedBatches.Count + PendingAckCount == 0 && !_unknownProducers.AwaitsRetry && Reads.IsIdle
        && Log.FirstOpenTransaction == Offset.None && !Replica.Maintenance.IsDeliveryPending && !Deletions.IsPending
        && _tiering?.IsIdle != false && !Tier.IsReading && Replica.Deferred.IsIdle;

    /// <summary>Whether <see cref="AfterMessage"/> has work that only a leader does.</summary>
    public bool HasChores => _tiering is not null || Epoch.Value < Topic.LeaderEpochMin;

    public bool CanPropose => !_isStopped && Raft.CanPropose && !Raft.IsBusy;

    /// <summary>Whether due delayed records can be written now.</summary>
    public bool CanReleaseDelayed => CanPropose && !Topic.Link.IsLinked && !Topic.IsHidden
        && _tiering?.ServesClients != false && !IsDiskCritical
        && !(Replica.Maintenance.IsErasurePending && Replica.Keys is not { IsComplete: true });    // only the index knows the erased ones

    /// <summary>Unlike delayed records, they are written to a nearly full disk too, because retention waits for them.</summary>
    public bool CanCarryVersions => CanPropose && !Topic.Link.IsLinked && _tiering?.ServesClients != false;

    /// <summary>Null unless the partition uses the object store.</summary>
    public TieringLeader? Tiering => _tiering;

    /// <summary>Null unless the topic has a key index.</summary>
    private KeyLeader? Keys => Replica.Keys?.LeaderOf(this);

    private ReplicatedLog Raft => Replica.Raft;

    private PartitionLog Log => Replica.Log;

    private TieredLog Tier => Replica.Tier;

    private PartitionContext PartitionContext => _actor.PartitionContext;

    private TopicSettings Topic => _actor.Topic;

    private int Voters => Raft.Membership.Voters.Length;

    /// <summary>As in Kafka, <c>min.insync.replicas</c> asks for no more replicas than the partition has.</summary>
    private int InSyncMin => Math.Min(Topic.InSyncMin, Voters);

    private bool IsUnderMinInSync => Voters - Membership.InSync.Lagging.Length < InSyncMin;

    /// <summary>Client sessions refuse producers long before the disk is this full. At this level the leader also stops writing offset
    /// commits, transaction markers and delayed records.</summary>
    private bool IsDiskCritical => PartitionContext.Storage.Space.Pressure == DiskPressure.Critical;

    private int PendingAckCount => _written.Count + _committed.Count + (_transactionStarts?.Count ?? 0) + (_eraser?.Count ?? 0);

    public bool Handle(object message, IActorRef sender) =>
        RefuseWhileRestoring(message, sender) || RefuseWhileHidden(message, sender)
        || HandleWrite(message, sender) || Reads.Handle(message, sender) || (!_actor.HasPeers && HandleWithoutPeers(message))
        || (message is Passivate && TryPassivateSoleVoter()) || Replica.Handle(message, sender);

    public void AfterMessage(object message)
    {
        Replica.Maintenance.AfterMessage(message, this);
        _tiering?.AfterMessage(message);
        if (Epoch.Value < Topic.LeaderEpochMin && CanPropose)
        {
            Raft.RaiseEpoch(Topic.LeaderEpochMin);
        }
    }

    public void BeforeRaftInput() => WriteStagedBatches();

    public void AfterRaftInput()
    {
        if (Raft.IsLeader && Raft.Epoch == Epoch.Value)
        {
            Advance();
        }
        else
        {
            StepDown().AfterRaftInput();
        }
    }

    public void OnTick() => Membership.OnTick();

    /// <summary>Produce path 4/8 (b): has all staged batches proposed and written together, and then flushes or acknowledges
    /// them. It runs on the <see cref="DrainTick"/> that is queued behind the appends, at once if the mailbox is empty, or once
    /// enough bytes are staged. Next: <see cref="ReplicatedLog.ProposeStaged"/>.</summary>
    public void WriteStagedBatches()
    {
        if (_stagedBatches.Count == 0)
        {
            return;
        }

        // Without peers, records with acks=1 are committed when they are written, and so cost no flush.
        var isAwaited = _actor.HasPeers || Topic.FlushesEveryWrite || _stagedUnawaited < _stagedBatches.Count;
        Raft.ProposeStaged(isAwaited, mayBuffer: _stagedUnawaited == 0);
        var written = 0L;
        foreach (var batch in _stagedBatches)
        {
            written += batch.Length;
            batch.Dispose();
        }

        PartitionContext.Storage.Space.OnWritten(written);
        _stagedBatches.Clear();
        (_stagedBytes, _stagedUnawaited) = (0, 0);
        Replica.Flushes.AfterWrite(Topic);
        Advance();
    }

    /// <summary>Writes the control batch that releases delayed records, followed by those records if they stay in this partition. Requires
    /// <see cref="CanReleaseDelayed"/>.</summary>
    /// <returns>False: they are larger than a segment, and nothing is written.</returns>
    public bool TryRelease(byte[] controlBatch, byte[]? records)
    {
        var batch = BatchLease.CopyOf(records ?? controlBatch);
        batch = records is not null && Keys is { } keys ? keys.Stamp(batch) : batch;
        if (Log.Stage(batch.Bytes, Epoch, before: records is null ? null : controlBatch).Verdict != AppendVerdict.Appended)
        {
            batch.Dispose();
            return false;
        }

        _stagedBatches.Add(batch);
        WriteStagedBatches();
        return true;
    }

    public void OnApplyRetention()
    {
        WriteStagedBatches();
        if (!_isStopped)
        {
            Deletions.ApplyRetention();
        }
    }

    public void UpdateTiering()
    {
        if (TieringLeader.IsNeeded(Topic, Tier.Root))
        {
            _tiering ??= new TieringLeader(_actor, Replica, this);
        }
    }

    public FollowerState StepDown()
    {
        RefuseAll(AppendError.NotLeader, FetchError.NotLeader);
        Replica.Keys?.StepDown();
        return _actor.Enter(new FollowerState(_actor, Replica, lastLeader: PartitionContext.Node));
    }

    public void Abandon(AppendError append, FetchError fetch)
    {
        RefuseAll(append, fetch);
        Replica.Release();
    }

    public void StopTiering()
    {
        _tiering?.Dispose();
        _tiering = null;
    }

    /// <summary>Fails all unacknowledged appends.</summary>
    public void RefuseAppends(AppendError error)
    {
        foreach (var batch in _stagedBatches)
        {
            batch.Dispose();
        }

        _stagedBatches.Clear();
        _stagedUnawaited = 0;
        foreach (var (command, producer) in _transactionStarts?.TakeAll() ?? [])
        {
            command.Batch.Dispose();
            Refuse(command, error, producer);
        }

        _traced?.Fail(error);
        Replica.Keys?.Leader?.RefuseAll(error, FetchError.NotLeader);
        _eraser?.RefuseAll();
        _written.RefuseAll(error, _self);
        _committed.RefuseAll(error, _self);
    }

    private bool RefuseWhileRestoring(object message, IActorRef sender) =>
        _tiering is { ServesClients: false } && message is not ReplicaEnvelope
        && Refusals.Refuse(message, sender, _self, AppendError.NotLeader, FetchError.NotLeader);

    /// <summary>A client may have found the route before the deletion.</summary>
    private bool RefuseWhileHidden(object message, IActorRef sender) =>
        Topic.IsHidden && message is Append or Fetch { DelayedRecords: 0 } or DeleteRecords
        && Refusals.Refuse(message, sender, _self, AppendError.NotLeader, FetchError.NotLeader);

    private bool HandleWrite(object message, IActorRef sender)
    {
        switch (message)
        {
            case Append append:
                OnAppend(append, sender);
                return true;
            case DrainTick:
                WriteStagedBatches();
                return true;
            case ReplicaEnvelope received when _actor.HasPeers:
                OnPeerMessage(received);
                return true;
            case TransactionChecked response:
                OnTransactionChecked(response);
                return true;
            case EndTransaction end:
                OnEndTransaction(end, sender);
                return true;
            case DeleteRecords delete when _isStopped:
                Reads.Refuse(delete.Id, FetchError.NotLeader, sender);
                return true;
            case DeleteRecords delete when Keys?.TryHold(delete, sender) == true:
                return true;
            case DeleteRecords delete:
                WriteStagedBatches();
                Deletions.OnDeleteRecords(delete, sender, _tiering);
                return true;
            case ReadKeys read when Keys is { } keys:
                keys.OnRead(read, sender);
                return true;
            case EraseKeys erase when Keys is { } keys:
                keys.OnErase(erase, sender);
                return true;
            case EraseKeys erase:
                (_eraser ??= new(_actor, this)).OnErase(erase, sender);
                return true;
            case ApplyRetention:
                OnApplyRetention();
                return true;
            case Reconfigure reconfigure:
                Replica.Reconfigure(reconfigure.Settings);
                Reads.OnReconfigure();
                Advance();
                UpdateTiering();
                return true;
            default:
                return false;
        }
    }

    /// <summary>Produce path 3/8 (b): stages the batch (buffers it in memory) and queues its acknowledgement. All appends in the mailbox
    /// are staged, so that one <see cref="WriteStagedBatches"/> writes and replicates them. Next:
    /// <see cref="PartitionLog.Stage"/>.</summary>
    private void OnAppend(Append command, IActorRef producer)
    {
        if (Refusal(command) is { } error)
        {
            command.Batch.Dispose();
            Refuse(command, error, producer);
            return;
        }

        if (command.Copy is { } copy)
        {
            OnCopy(command, copy, producer);
            return;
        }

        if (command.Transaction is not null
            && (_transactionStarts ??= new TransactionVerifier(Log, Epoch, PartitionContext, _self)).TryHold(command, producer))
        {
            return;
        }

        if (Keys is not { } keys)
        {
            Accept(command, producer);
        }
        else if (keys.Admit(command, producer) is { } stamped)
        {
            Accept(stamped, producer);
        }
    }

    private void Accept(Append command, IActorRef producer)
    {
        long logAppendTime = -1;
        if (Topic.LogAppendTime)
        {
            logAppendTime = PartitionContext.Storage.Clock.GetUtcNow().ToUnixTimeMilliseconds();
            BatchView.StampLogAppendTime(command.Batch.Bytes.Span, logAppendTime);
        }

        if (Stage(command, producer) is not { } result)
        {
            command.Batch.Dispose();
            Refuse(command, AppendError.DiskFailed, producer);    // the producer retries, by when the original may be repaired
            return;
        }

        switch (result.Verdict)
        {
            case AppendVerdict.Appended:
                var records = command.RecordsSent > 0 ? command.RecordsSent : result.LastOffset + 1 - result.BaseOffset;

                // Held is the control batch with the request's delayed records, if it has any.
                PartitionContext.Metrics.Traffic.CountWrite(records, command.Batch.Length + (command.Held?.Length ?? 0));
                PartitionContext.Metrics.Traffic.CountRequest(PartitionContext.Name.Partition, command.Batch.Length);
                _stagedBytes += command.Held?.Length ?? 0;
                _stagedUnawaited += command.Acks == Acks.All ? 0 : 1;
                AcksOf(command).Add(producer, command.Id, result.BaseOffset, result.LastOffset + 1, logAppendTime);
                Keys?.OnStaged(command.Batch);
                Collect(command.Batch);
                break;
            case AppendVerdict.Duplicate:
                command.Batch.Dispose();
                logAppendTime = Topic.LogAppendTime ? result.Timestamp : -1;
                AcksOf(command).Add(producer, command.Id, result.BaseOffset, result.LastOffset + 1, logAppendTime, isDuplicate: true);
                RespondIfNothingStaged();
                break;
            default:
                command.Batch.Dispose();
                Refuse(command, AppendErrors.Of(result.Verdict), producer);
                break;
        }
    }

    /// <summary>Produce path 7/8 (a): passes a follower's response to Raft, and acknowledges the appends that it has committed. Next:
    /// <c>Leadership.AdvanceCommit</c> in ActorBroker.Raft.</summary>
    private void OnPeerMessage(ReplicaEnvelope received)
    {
        WriteStagedBatches();
        if (!Replica.TryReceive(received))
        {
            return;
        }

        Deletions.OnFollowerStart(received.Message.From, received.LogStart);
        if (received.Message is AppendResponse response)
        {
            Membership.InSync.OnResponse(response, _actor.Peers);
        }

        if (Replica.TryCompleteStep())
        {
            AfterRaftInput();
        }
    }

    /// <summary>Completes the requests that waited for a write or a commit.</summary>
    private void Advance()
    {
        _traced?.Advance(new Offset(Raft.DurableEnd), Log.Offsets.HighWatermark, Voters);
        _written.Release(Topic.FlushesEveryWrite ? new Offset(Raft.DurableEnd) : Log.Offsets.End, Tier.Start, _self);
        _committed.Release(Offset.Min(Log.Offsets.HighWatermark, new Offset(Raft.EndReplicatedTo(InSyncMin))), Tier.Start, _self);
        if (IsUnderMinInSync && !TopicNames.IsInternal(PartitionContext.Name.Topic))
        {
            // On an internal topic the coordinator keeps waiting instead, because its in-memory state must reflect every record in its log.
            _committed.RefuseAll(AppendError.TimedOut, _self, isUnderReplicated: true);
        }

        _eraser?.ReplyToCommitted();
        Deletions.Advance();
        Reads.Advance();
    }

    /// <summary>Continues or refuses the appends that waited for the coordinator to verify their transaction.</summary>
    private void OnTransactionChecked(TransactionChecked response)
    {
        foreach (var (command, producer) in _transactionStarts?.TakeChecked(response) ?? [])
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
    private void OnEndTransaction(EndTransaction command, IActorRef coordinator)
    {
        _transactionStarts?.Ended(command.ProducerId);
        if (Topic.Link.IsLinked
            && !Log.Producers.Any(each => each.ProducerId == command.ProducerId && each.TransactionStart != Offset.None))
        {
            // A cluster link fills this topic, so the transaction's records were refused. Its marker would take an offset that the link
            // needs for the source's records.
            coordinator.Tell(new Appended(command.Id, Log.Offsets.End, -1, Tier.Start) { IsDuplicate = true }, _self);
            return;
        }

        OnAppend(
            new Append(command.Id, BatchLease.CopyOf(command.Marker.Span), Acks.All) { CurrentEpoch = command.CurrentEpoch }, coordinator);
    }

    private void OnCopy(Append command, CopyRange copy, IActorRef link)
    {
        WriteStagedBatches();
        if (Epoch < copy.EpochMin)
        {
            command.Batch.Dispose();
            Refuse(command, AppendError.NotLeader, link);
            Raft.RaiseEpoch(copy.EpochMin.Value);    // this role ends when the new epoch is durable
            return;
        }

        var isNext = copy.From == Log.StagedEnd && copy.End > copy.From;
        var end = isNext ? copy.End : Log.StagedEnd;
        _committed.Add(link, command.Id, end, end, logAppendTime: -1);
        if (isNext)
        {
            _stagedBatches.Add(command.Batch);
        }
        else
        {
            command.Batch.Dispose();
        }

        Deletions.FollowSource(copy.LogStart, _tiering);
        if (isNext)
        {
            PartitionContext.Metrics.Traffic.CountRequest(PartitionContext.Name.Partition, command.Batch.Length);
            PartitionContext.Metrics.Traffic.CountWrite(copy.Stage(command.Batch.Bytes, Log, Epoch), command.Batch.Length);
            WriteStagedBatches();
        }

        Advance();
    }

    /// <returns>Null if the batch may be a retry, and its original is damaged.</returns>
    private AppendResult? Stage(Append command, IActorRef producer)
    {
        if (Log.LacksProducerState && BatchView.Of(command.Batch) is { BaseSequence: >= 0, ProducerId: >= 0 and var id }
            && id < PartitionContext.Storage.Start?.ProducerIdsEnd && Log.MayLackLastBatchOf(id))
        {
            return null;
        }

        try
        {
            var result = Log.Stage(command.Batch.Bytes, Epoch, command.IsAfterUnwritten, command.Held);
            if (result.Verdict != AppendVerdict.Duplicate || BatchView.Of(command.Batch).IsControl)
            {
                return result;
            }

            WriteStagedBatches();
            return Duplicates.Differs(Log, result.BaseOffset, BatchView.Of(command.Batch), command.Held)
                ? new AppendResult(AppendVerdict.SequenceReused, Offset.None, Offset.None, -1)
                : result;
        }
        catch (LogCorruptException cause) when (cause.Range is not null)
        {
            return null;
        }
        catch (LogIOException)
        {
            // A flush has failed meanwhile, and the partition has not been notified yet.
            command.Batch.Dispose();
            Refuse(command, AppendError.DiskFailed, producer);
            throw;
        }
    }

    private AppendError? Refusal(Append command) =>
        _isStopped || !Raft.CanPropose || LeaderEpochs.Compare(command.CurrentEpoch, Epoch) is not null ? AppendError.NotLeader
        : (command.Copy?.Source ?? "") != Topic.Link.Source ? AppendError.NotLeader    // the cluster link has changed
        : command.HasConditions && Replica.Keys is null ? AppendError.NotLeader    // so has key.index
        : _stagedBatches.Count + PendingAckCount >= PartitionContext.Settings.AppendsPendingMax ? AppendError.Overloaded
        : IsDiskCritical || (IsUnderMinInSync && command.Acks == Acks.All) ? AppendError.TooFewInSync
        : command.Copy is not null ? null
        // NotLeader is the only error after which every client retries its batches in order.
        : Voters > 1 && !command.IsAfterUnwritten && _unknownProducers.ShouldRefuse(BatchView.Of(command.Batch)) ? AppendError.NotLeader
        : null;

    private void Collect(BatchLease batch)
    {
        if (RecordTraces.IsOn)
        {
            (_traced ??= new TracedAppends(PartitionContext)).Staged(batch);
        }

        _stagedBatches.Add(batch);
        _stagedBytes += batch.Length;
        if (_stagedBytes >= PartitionContext.Settings.WriteBytesMax || _actor.ActorContext is ActorCell { HasMessages: false })
        {
            WriteStagedBatches();
        }
        else if (_stagedBatches.Count == 1)
        {
            _self.Tell(DrainTick.Instance, _self);    // queued behind the appends that are already in the mailbox
        }
    }

    private PendingAcks AcksOf(Append command) => command.Acks == Acks.All ? _committed : _written;

    private void RespondIfNothingStaged()
    {
        if (_stagedBatches.Count == 0)
        {
            Advance();
        }
    }

    private void Refuse(Append command, AppendError error, IActorRef producer) =>
        producer.Tell(new AppendRefused(command.Id, error, Tier.Start), _self);

    /// <summary>Fails all pending requests. Written records stay in the log.</summary>
    private void RefuseAll(AppendError append, FetchError fetch)
    {
        RefuseAppends(append);
        StopTiering();
        Deletions.RefuseAll(fetch);
        Reads.RefuseAll(fetch);
    }

    /// <summary>A group of one can commit its whole log at any time, so closing acknowledges every written append.</summary>
    private bool HandleWithoutPeers(object message)
    {
        switch (message)
        {
            case ClosePartition:
                // With a summary, the next start would leave the log closed, with its damage unreported or its keys unerased.
                _actor.TryClose(Replica.IsRepairing || Replica.Maintenance.IsErasurePending ? () => Close() : CloseForResume);
                _actor.Stop();
                return true;

            case ReplicaAssignment { HasPeers: true } assignment:
                // Followers cannot confirm leadership in a term that may have been resumed, so the group grows in a new one.
                Close();
                _actor.Reopen(assignment, Replica.Encode(Raft.HardState));
                return true;

            case ReplicaAssignment { IsSoleSurvivor: true } assignment when assignment.EpochMin >= Epoch:
                // An unclean election has chosen this replica before it knew of any peers. The metadata waits for a higher epoch.
                Close();
                _actor.Reopen(assignment);
                return true;
            default:
                return false;
        }
    }

    /// <summary>Passivates an idle leader that has no followers. If a reassignment has removed its last peer, it is later activated as a
    /// single replica.</summary>
    private bool TryPassivateSoleVoter()
    {
        if (Raft.Followers.Count > 0 || Replica.Assignment.Move is not null || !IsIdle || Replica.Maintenance.IsCompactionPending
            || Replica.IsRepairing || Replica.Keys?.PrepareToPassivate() == false)
        {
            return false;
        }

        CloseForResume();
        _actor.Stop();
        return true;
    }

    private void CloseForResume() => _actor.TellHost(new LogClosed(Close()));

    /// <summary>Writes the staged batches, flushes, completes the pending requests that it can, and marks the log as clean.</summary>
    private PassivatedLog Close()
    {
        _isStopped = true;
        WriteStagedBatches();
        Raft.FlushAtOnce();
        Advance();
        Reads.RespondAll();
        Replica.Keys?.SaveForClose();
        var closed = PassivatedLog.Of(Log, Epoch, Tier.Root, Topic);
        Log.Close();
        return closed;
    }
}
