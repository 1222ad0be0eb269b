using ActorBroker.Limits;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Storage;
using ActorBroker.Topics;
using Akka.Actor;
using Akka.Event;
using Akka.Persistence;

namespace ActorBroker.Partitions;

/// <summary>What every actor does that owns a partition's <see cref="PartitionLog"/>: serves clients while it leads, refuses them otherwise, and is fenced
/// when the disk fails.</summary>
/// <remarks>A disk error fences the partition: all who wait are told, and everything is refused with a storage error until another replica leads or the node
/// restarts. Only where the disk took no more records, as when it is full, readers go on until then: what is committed is as it was.
/// Any other exception is a bug: the supervisor restarts the actor, which recovers as after a crash.</remarks>
internal abstract class LogOwnerActor : UntypedPersistentActor
{
    private const string WhatToDo = "Free disk space, or fix the disk, and restart the node";

    private Func<object, bool> _role;
    private CleaningRole? _cleaning;
    private DeliveryRole? _delivery;
    private bool _isReadOnly;

    protected LogOwnerActor(PartitionIdentity identity) => (Identity, Topic, _role) = (identity, identity.Topic, Opening);

    public override string PersistenceId => NodeStorage.PersistenceIdOf(Identity.Name, Identity.TopicId);

    protected PartitionIdentity Identity { get; }

    /// <summary>In force now.</summary>
    protected TopicSettings Topic { get; set; }

    /// <summary>Null until it is open, and when it is closed.</summary>
    protected PartitionLog? Store { get; set; }

    /// <summary>Null until the log is open.</summary>
    protected FlushSchedule? Flushes { get; set; }

    /// <summary>Null while this replica does not lead.</summary>
    protected LeaderRole? Leader { get; set; }

    /// <summary>No tombstone from here on may go when the log is compacted: others may still have what it deletes.</summary>
    protected abstract Offset TombstonesMax { get; }

    /// <summary>The log has to stay open to be compacted.</summary>
    protected bool IsCleaningNeeded => Topic.IsCompacted && Store is { } log && (_cleaning?.IsNeeded ?? log.HasCleaningAhead);

    protected override void PostStop()
    {
        Abandon(AppendError.NotLeader, FetchError.NotLeader);
        base.PostStop();
    }

    protected override void PreRestart(Exception reason, object message)
    {
        Abandon(AppendError.NotLeader, FetchError.NotLeader);
        base.PreRestart(reason, message);
    }

    protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr) =>
        Log.Error("{0}: hard state was not written: {1}", Identity.Name, cause.Message);

    protected override void OnRecoveryFailure(Exception reason, object? message = null) =>
        Log.Error("{0}: hard state cannot be read: {1}", Identity.Name, reason.Message);

    /// <summary>A disk that refuses fences the partition; whoever asked is told, too.</summary>
    protected sealed override void OnCommand(object message)
    {
        try
        {
            if (message is DeletePartition)
            {
                DeleteData();
            }
            else if (!ServeCleaner(message) && !_role(message) && !IsLateForAny(message) && !IsLate(message))
            {
                Unhandled(message);
            }

            ConsiderCleaning(message);
            Deliver(message);
        }
        catch (LogIOException cause)
        {
            if (QuestionOf(message) is { } id)
            {
                Sender.Tell(new FetchRefused(id, FetchError.DiskFailed, Offset.None, Offset.None));
            }

            Fence(cause);
        }

        if (Store is { } log)
        {
            Identity.Figures.Show(log);
        }
    }

    /// <summary>From now on this deals with all messages. A node has thousands of partitions, so that a role is a method and not a list of handlers.</summary>
    /// <param name="role">Returns false when such a message means nothing to it.</param>
    protected void Take(Func<object, bool> role) => _role = role;

    /// <summary>Its first role: waits for what the cluster knows of the partition.</summary>
    protected abstract bool Opening(object message);

    /// <summary>Takes from a producer or a consumer what only a leader can do.</summary>
    protected bool ServeProducersAndConsumers(object message)
    {
        switch (message)
        {
            case Append append:
                Leader!.OnAppend(append, Sender);
                return true;
            case DrainTick:
                Leader!.WriteCollected();
                return true;
            case TransactionChecked answer:
                Leader!.OnTransactionChecked(answer);
                return true;
            case EndTransaction end:
                Leader!.OnEndTransaction(end, Sender);
                return true;
            case DeleteRecords delete:
                Leader!.OnDeleteRecords(delete, Sender);
                return true;
            case ApplyRetention:
                Leader!.OnApplyRetention();
                return true;
            default:
                return ServeConsumers(message);
        }
    }

    protected void Guarded(Action work)
    {
        try
        {
            work();
            if (Store?.Waiting is not null)
            {
                Self.Tell(DeliveryTick.AtOnce);    // it may lead now, and no other message need come
            }
        }
        catch (LogIOException cause)
        {
            Fence(cause);
        }
    }

    protected bool RefuseProducersAndConsumers(object message, AppendError append, FetchError fetch)
    {
        if (message is FallAsleep)
        {
            Sender.Tell(new StaysAwake());
            return true;
        }

        return message is IPartitionMessage && Refusals.Refuse(message, Sender, Self, append, fetch);
    }

    /// <summary>A message of a role that is over.</summary>
    protected abstract bool IsLate(object message);

    /// <summary>Null: the disk refused, and the partition is fenced.</summary>
    protected PartitionLog? OpenLog()
    {
        try
        {
            FolderIdentity.Claim(Identity.Storage.Files, Identity.Folder, Identity.TopicId);
            var log = PartitionLog.Open(Identity.Storage.Files, Identity.Folder, Topic.ToLogSettings(), Identity.Storage.Clock);
            Report(log.Recovery);
            return log;
        }
        catch (LogIOException cause)
        {
            Fence(cause);
            return null;
        }
    }

    protected void Fence(LogIOException cause)
    {
        if (_isReadOnly || Leader is not { HasFailedToAppend: true })
        {
            FenceWholly(cause);
            return;
        }

        _isReadOnly = true;

        Log.Error("{0}: fenced, takes no more records; what it has can be read. {1}. {2}", Identity.Name, cause.Message, WhatToDo);
        Leader.RefuseAppends(AppendError.DiskFailed);
        Take(ReadOnly);
        Context.Parent.Tell(new PartitionFenced(Identity.Name, cause.Message, IsReadable: true));
        BeginFenced();
    }

    /// <summary>The partition is fenced, and its parent knows.</summary>
    protected virtual void BeginFenced()
    {
    }

    /// <summary>Calls <see cref="SendClientsAway"/> when another replica of the fenced partition leads, or may.</summary>
    protected virtual bool ListenForLeader(object message) => false;

    protected void SendClientsAway()
    {
        Abandon(AppendError.NotLeader, FetchError.NotLeader);
        Take(LedElsewhere);
    }

    /// <summary>Leaves everything as a crash would and tells all who wait that they wait in vain.</summary>
    protected virtual void Abandon(AppendError append, FetchError fetch)
    {
        Flushes?.End();
        _cleaning?.CancelRecheck();
        EndDelivery();
        if (Leader is { } leader)
        {
            leader.Abandon(append, fetch);
        }
        else
        {
            Store?.Dispose();
        }

        (Leader, Store, _cleaning) = (null, null, null);
    }

    /// <summary>The log is closed.</summary>
    protected void End()
    {
        _cleaning?.CancelRecheck();
        EndDelivery();
        (Leader, Store, _cleaning) = (null, null, null);
        Take(Gone);
        Context.Stop(Self);
    }

    /// <summary>Deletes the log; its hard state goes with the next new file of them. What waits in the mailbox is refused before the actor ends.</summary>
    protected void DeleteData()
    {
        Abandon(AppendError.NotLeader, FetchError.NotLeader);
        try
        {
            LogFolders.Delete(Identity.Storage.Files, Identity.Folder);
        }
        catch (LogIOException cause)
        {
            Log.Error("{0}: its data cannot be deleted, delete the folder by hand: {1}", Identity.Name, cause.Message);
        }

        Take(Gone);
        Self.Tell(PoisonPill.Instance);
    }

    /// <summary>Whatever the role is: replicas are compacted by themselves.</summary>
    private bool ServeCleaner(object message)
    {
        var cleaning = _isReadOnly ? null : _cleaning;
        switch (message)
        {
            case BeginCleaning command when cleaning is not null:
                cleaning.OnBegin(command, Topic, TombstonesMax);
                return true;
            case CleanedStep done when cleaning is not null:
                cleaning.OnCleaned(done.Step);
                return true;
            case CleaningFailed failed when cleaning is not null:
                cleaning.OnFailed(failed);
                return true;
            case BeginCleaning:
                Sender.Tell(EndCleaning.Instance);
                return true;
            case CleanedStep { Step: var step }:
                step.Dispose();
                Sender.Tell(EndCleaning.Instance);
                return true;
            case CleaningFailed { Step: var step }:
                step.Dispose();
                Sender.Tell(EndCleaning.Instance);
                return true;
            default:
                return false;
        }
    }

    /// <summary>After a flush, since what is full was flushed then, and at intervals.</summary>
    private void ConsiderCleaning(object message)
    {
        if (message is ApplyRetention or CleaningTick or Flushed && Topic.IsCompacted && Store is { } log && !_isReadOnly)
        {
            _cleaning ??= new CleaningRole(log, Identity, Log, Context);
            _cleaning.Consider(Topic, TombstonesMax, isTime: message is not Flushed);
        }
    }

    /// <summary>After every message, since any may have committed something. A log in which nothing waits costs a look.</summary>
    private void Deliver(object message)
    {
        if (Store?.Waiting is not { } waiting || Flushes is null || _isReadOnly)
        {
            EndDelivery();
            return;
        }

        if (_delivery?.Waiting != waiting)
        {
            EndDelivery();
            _delivery = new DeliveryRole(waiting, Identity, Log, Context);
        }

        _delivery!.After(message, Leader, Flushes, Topic);
    }

    private void EndDelivery()
    {
        _delivery?.End();
        _delivery = null;
    }

    /// <summary>A message of no role, or of one that is over: a late tick or flush, a fetch that was answered.</summary>
    private static bool IsLateForAny(object message) =>
        message is TransactionChecked or CompleteFetch or AbandonFetch or RoomFree or DrainTick or FlushTick or Flushed or FlushFailed or ApplyRetention
            or CleaningTick or DeliveryTick or DeadLettersWritten;

    private static RequestId? QuestionOf(object message) => message switch
    {
        Fetch fetch => fetch.Id,
        CompleteFetch complete => complete.Id,
        FindOffset find => find.Id,
        FindEpochEnd find => find.Id,
        DeleteRecords delete => delete.Id,
        _ => null,
    };

    private bool ServeConsumers(object message)
    {
        switch (message)
        {
            case Fetch fetch:
                Leader!.OnFetch(fetch, Sender);
                return true;
            case CompleteFetch complete:
                Leader!.Readers.OnCompleteFetch(complete, Sender);
                return true;
            case AbandonFetch abandon:
                Leader!.Readers.OnAbandonFetch(abandon, Sender);
                return true;
            case FindOffset find:
                Leader!.OnFindOffset(find, Sender);
                return true;
            case ListProducers list:
                Sender.Tell(new ProducersListed(list.Id, [.. Store!.Producers]));
                return true;
            case FindEpochEnd find:
                Leader!.OnFindEpochEnd(find, Sender);
                return true;
            case RoomFree:
                Leader!.Readers.OnRoomFree();
                return true;
            case MeasureLog measure:
                Sender.Tell(new LogMeasured(measure.Id, Store!.SizeInBytes));
                return true;
            default:
                return false;
        }
    }

    /// <summary>The disk took no more records. Whoever reads can go on.</summary>
    private bool ReadOnly(object message)
    {
        if (message is FlushFailed failed)
        {
            FenceWholly(failed.Cause);
            return true;
        }

        return ServeConsumers(message) || ListenForLeader(message) || RefuseWithoutLog(message, AppendError.DiskFailed, FetchError.DiskFailed);
    }

    private bool Fenced(object message) => ListenForLeader(message) || RefuseWithoutLog(message, AppendError.DiskFailed, FetchError.DiskFailed);

    private bool LedElsewhere(object message) => ListenForLeader(message) || RefuseWithoutLog(message, AppendError.NotLeader, FetchError.NotLeader);

    /// <summary>While there is no log that could take part in anything: not yet, or not any more.</summary>
    protected bool RefuseWithoutLog(object message, AppendError append, FetchError fetch)
    {
        switch (message)
        {
            case Reconfigure reconfigure:
                Topic = reconfigure.Settings;
                return true;
            case ClosePartition:
                Context.Stop(Self);
                return true;
            default:
                return RefuseProducersAndConsumers(message, append, fetch);
        }
    }

    private bool Gone(object message)
    {
        if (!RefuseProducersAndConsumers(message, AppendError.NotLeader, FetchError.NotLeader))
        {
            IsLate(message);
        }

        return true;
    }

    private void FenceWholly(LogIOException cause)
    {
        Log.Error("{0}: fenced, its clients get storage errors. {1}. {2}", Identity.Name, cause.Message, WhatToDo);
        Abandon(AppendError.DiskFailed, FetchError.DiskFailed);
        Take(Fenced);
        Context.Parent.Tell(new PartitionFenced(Identity.Name, cause.Message, IsReadable: false));
        BeginFenced();
    }

    private void Report(RecoveryReport report)
    {
        if (report.CutBytes > 0)
        {
            Log.Warning("{0}: cut {1} bytes after offset {2} in {3} at byte {4}: {5}. Every batch before it is whole.",
                Identity.Name, report.CutBytes, report.End, report.File, report.Position, report.Reason);
        }
        else if (!report.WasClean && report.BytesScanned > 0)
        {
            Log.Info("{0}: was not closed cleanly; checked {1} bytes, nothing is lost, log end {2}", Identity.Name, report.BytesScanned, report.End);
        }
    }
}
