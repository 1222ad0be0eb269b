using ActorBroker.Cluster;
using ActorBroker.Coordination;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Transactions;

/// <summary>Coordinates the transactional ids of one partition of <c>__transaction_state</c>.</summary>
/// <remarks>The rules are in <see cref="TransactionState"/>, without I/O. A transaction's outcome is final once it is stored. This
/// coordinator or its successor then retries the markers until every partition has acknowledged one.</remarks>
internal sealed class TransactionCoordinatorActor : CoordinatorActor
{
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan ExpiryInterval = TimeSpan.FromMinutes(10);

    /// <summary>Unacknowledged markers are resent after this time.</summary>
    private static readonly TimeSpan MarkerRetryInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>EndTxn waits at most this long for the markers. Waiting lets the producer begin its next transaction at once.</summary>
    private static readonly TimeSpan MarkerWaitMax = TimeSpan.FromSeconds(1);

    /// <summary>Requests that may wait until a change of their transactional id is stored.</summary>
    private const int QueuedAddsMax = 1000;

    private readonly TransactionSettings _settings;
    private readonly IClusterMetadata _metadata;
    private readonly Dictionary<string, TransactionEntry> _entries = new(StringComparer.Ordinal);
    private bool _ticks;

    /// <param name="leader">The partition's route in the coordinator's leader epoch.</param>
    public TransactionCoordinatorActor(
        TopicPartition partition, PartitionRoute leader, TransactionSettings settings, IClusterMetadata metadata,
        PartitionDirectory directory, TimeProvider clock)
        : base(partition, leader, directory, clock) => (_settings, _metadata) = (settings, metadata);

    private TimeSpan Now => Clock.GetElapsedTime(0, Clock.GetTimestamp());

    protected override void PreStart()
    {
        base.PreStart();
        Timers.StartPeriodicTimer(nameof(ExpireIds), new ExpireIds(), ExpiryInterval);
    }

    protected override void Clear()
    {
        FailPendingRequests(TransactionError.CoordinatorNotAvailable);
        _entries.Clear();
    }

    protected override object? RefusalOf(object message, CoordinatorRefusal reason)
    {
        var error = reason switch
        {
            CoordinatorRefusal.Loading => TransactionError.CoordinatorLoading,
            CoordinatorRefusal.NotCoordinator => TransactionError.NotCoordinator,
            CoordinatorRefusal.Failed => TransactionError.Failed,
            CoordinatorRefusal.Unreadable => TransactionError.CoordinatorNotAvailable,
        };
        return message switch
        {
            ITransactionCommand command => new TransactionResponded(command.Id, error),
            ListTransactions list =>
                new TransactionsListed(list.Id, reason == CoordinatorRefusal.NotCoordinator ? TransactionError.None : error, []),
            _ => null,
        };
    }

    protected override void Apply(BatchView batch, StateReplay replay)
    {
        if (!batch.IsControl)
        {
            replay.Each(batch, Apply);
        }
    }

    protected override void Begin()
    {
        foreach (var entry in _entries.Values)
        {
            if (entry.State.IsEnding)
            {
                entry.PendingMarkers = new(entry.State.Partitions);
                SendMarkers(entry);
            }
            else if (entry.State.Status == TransactionStatus.Ongoing)
            {
                // Only the wall clock can be compared with another coordinator's start time. A start in the future counts as now.
                entry.OpenedAt = Now - TimeSpan.FromMilliseconds(Math.Clamp(WallNow - entry.State.StartedAt, 0, int.MaxValue));
            }
        }

        EnsureTicks(_entries.Values.Any(NeedsTicks));
    }

    protected override void Serve()
    {
        Receive<BeginProducer>(OnBegin);
        Receive<AddToTransaction>(command => OnAdd(command, command.ProducerId, command.ProducerEpoch, command.Partitions));
        Receive<CheckInTransaction>(OnCheck);
        Receive<FinishTransaction>(OnFinish);
        Receive<MarkersWritten>(OnMarkersWritten);
        Receive<DescribeTransaction>(OnDescribe);
        Receive<ListTransactions>(command => Sender.Tell(new TransactionsListed(command.Id, TransactionError.None,
            [.. _entries.Values.Where(entry => entry.State.IsKnown)
                .Select(entry => new ListedTransaction(entry.Id, entry.State.ProducerId, entry.State.Status, entry.State.StartedAt))])));
        Receive<TransactionTick>(_ => OnTick());
        Receive<ReloadTick>(_ => Reload());
        Receive<ExpireIds>(_ => OnExpire());
    }

    /// <summary>The next coordinator writes the outstanding markers.</summary>
    protected override void End() => FailPendingRequests(TransactionError.NotCoordinator);

    private void FailPendingRequests(TransactionError error)
    {
        foreach (var entry in _entries.Values)
        {
            entry.Waiting?.Client.Tell(new TransactionResponded(entry.Waiting.Value.Id, error));
        }
    }

    private bool Apply(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte>? value, Offset offset)
    {
        if (TransactionRecords.ReadKey(key) is not { } id)
        {
            return false;
        }

        if (value is not { } bytes)
        {
            _entries.Remove(id);
            return true;
        }

        if (TransactionRecords.ReadValue(bytes) is not { } state)
        {
            return false;
        }

        _entries[id] = new TransactionEntry(id) { State = state, DecisionOffset = offset.Value };
        return true;
    }

    private void OnBegin(BeginProducer command)
    {
        if (command.Timeout <= TimeSpan.Zero || command.Timeout > _settings.TimeoutMax)
        {
            Sender.Tell(new ProducerBegun(command.Id, TransactionError.InvalidTimeout));
            return;
        }

        var client = Sender;
        if (!_entries.TryGetValue(command.TransactionalId, out var entry))
        {
            _entries.Add(command.TransactionalId, entry = new TransactionEntry(command.TransactionalId));
        }

        var step = entry.IsStoring
            ? TransactionError.ConcurrentTransactions
            : entry.State.Begin(command.Timeout, command.ProducerId, command.ProducerEpoch, command.FreshProducerId, WallNow);
        var before = entry.State;
        StoreAndRespond(entry, step, error =>
        {
            client.Tell(
                error == TransactionError.None
                    ? new ProducerBegun(command.Id, error, entry.State.ProducerId, entry.State.Epoch)
                    : new ProducerBegun(command.Id, error));
            if (step.Next is not null && error == step.Error)
            {
                _settings.Events?.AddProducerInitialized(command, before);
            }
        });
    }

    private void OnAdd(ITransactionCommand command, long producerId, short epoch, IEnumerable<TopicPartition> partitions)
    {
        var client = Sender;
        Action<TransactionError> respond = error => client.Tell(new TransactionResponded(command.Id, error));
        if (_entries.GetValueOrDefault(command.TransactionalId) is not { } entry)
        {
            respond(TransactionError.InvalidProducerIdMapping);
        }
        else if (entry.IsStoring && entry.QueuedAdds.Count < QueuedAddsMax)
        {
            entry.QueuedAdds.Add(new QueuedPartitionAdd(producerId, epoch, [.. partitions], respond));
        }
        else
        {
            Add(entry, producerId, epoch, partitions, respond);
        }
    }

    private void Add(
        TransactionEntry entry, long producerId, short epoch, IEnumerable<TopicPartition> partitions, Action<TransactionError> respond) =>
        StoreAndRespond(
            entry, entry.IsStoring ? TransactionError.ConcurrentTransactions : entry.State.Add(producerId, epoch, partitions, WallNow),
            respond);

    /// <summary>Adds the partitions of all queued requests, batched per producer epoch.</summary>
    private void AddQueuedPartitions(TransactionEntry entry)
    {
        QueuedPartitionAdd[] all = [.. entry.QueuedAdds];
        entry.QueuedAdds.Clear();
        foreach (var same in all.GroupBy(each => (each.ProducerId, each.ProducerEpoch)))
        {
            Add(entry, same.Key.ProducerId, same.Key.ProducerEpoch, same.SelectMany(each => each.Partitions), error =>
            {
                foreach (var queued in same)
                {
                    queued.Respond(error);
                }
            });
        }
    }

    private void OnCheck(CheckInTransaction command)
    {
        if (command.MayJoin)
        {
            OnAdd(command, command.ProducerId, command.ProducerEpoch, [command.Partition]);
            return;
        }

        Sender.Tell(new TransactionResponded(command.Id, _entries.GetValueOrDefault(command.TransactionalId) is { } entry
            ? entry.State.Check(command.ProducerId, command.ProducerEpoch, command.Partition)
            : TransactionError.InvalidProducerIdMapping));
    }

    private void OnFinish(FinishTransaction command)
    {
        var client = Sender;
        if (_entries.GetValueOrDefault(command.TransactionalId) is not { } entry)
        {
            client.Tell(new ProducerBegun(command.Id, TransactionError.InvalidProducerIdMapping));
            return;
        }

        // Rises requests an epoch bump at the end of the transaction (KIP-890).
        var step = entry.IsStoring
            ? TransactionError.ConcurrentTransactions
            : entry.State.End(
                command.ProducerId, command.ProducerEpoch, command.IsCommitted, command.BumpsEpoch, command.FreshProducerId, WallNow);
        StoreAndRespond(entry, step, error =>
        {
            if (error != TransactionError.None)
            {
                client.Tell(new ProducerBegun(command.Id, error));
                return;
            }

            entry.Waiting = (client, command.Id, Now + MarkerWaitMax);
            if (!entry.State.IsEnding)
            {
                entry.Respond();
            }
        });
    }

    /// <summary>Stores the step's new state, if any, and then responds.</summary>
    private void StoreAndRespond(TransactionEntry entry, TransactionStep step, Action<TransactionError> respond)
    {
        if (step.Next is not { } next)
        {
            respond(step.Error);
            return;
        }

        if (entry.State.Status != TransactionStatus.Ongoing)
        {
            entry.OpenedAt = Now;
        }

        entry.IsStoring = true;
        Records.Write([(TransactionRecords.KeyOf(entry.Id), TransactionRecords.ValueOf(next))], null, written =>
        {
            entry.IsStoring = false;
            if (!written.IsStored)
            {
                respond(TransactionError.CoordinatorNotAvailable);
                AfterFailure(entry, written);
                return;
            }

            (entry.State, _entries[entry.Id]) = (next, entry);
            if (next.IsEnding)
            {
                (entry.DecisionOffset, entry.PendingMarkers) = (written.At.Value, new(next.Partitions));
                SendMarkers(entry);
            }

            respond(step.Error);
            AddQueuedPartitions(entry);
            EnsureTicks(NeedsTicks(entry));
        });
    }

    /// <summary>Reloads the state unless the write certainly did not reach the log.</summary>
    private void AfterFailure(TransactionEntry entry, StateWritten written)
    {
        entry.QueuedAdds.ForEach(queued => queued.Respond(TransactionError.CoordinatorNotAvailable));
        entry.QueuedAdds.Clear();
        if (written.Error is not (AppendError.TooFewInSync or AppendError.Overloaded))
        {
            Reload();
        }
    }

    private void SendMarkers(TransactionEntry entry)
    {
        var state = entry.State;
        var marker = ControlRecord.EndMarker(
            state.IsCommitted ? ControlType.Commit : ControlType.Abort, state.ProducerId, state.Epoch, Records.Epoch.Value, WallNow,
            entry.DecisionOffset);
        entry.MarkersSentAt = Now;
        entry.PendingMarkers.FollowDeletions(state, _metadata.Current, WallNow);
        Context.Parent.Tell(new WriteMarkers(
            entry.Id, entry.DecisionOffset, state.ProducerId, state.IsCommitted, marker, [.. entry.PendingMarkers.Partitions]));
        if (entry.PendingMarkers.Partitions.Count == 0) Self.Tell(new MarkersWritten(entry.Id, entry.DecisionOffset, []));
    }

    /// <summary>Completes the transaction once all markers are written. The next transaction can begin before the completion is stored,
    /// because its state records follow the completion record in the log.</summary>
    private void OnMarkersWritten(MarkersWritten markers)
    {
        if (_entries.GetValueOrDefault(markers.TransactionalId) is not { State.IsEnding: true, IsStoring: false } entry
            || entry.DecisionOffset != markers.Number)
        {
            return;
        }

        entry.PendingMarkers.Partitions.ExceptWith(markers.Partitions);
        if (entry.PendingMarkers.Partitions.Count == 0) entry.PendingMarkers.FollowDeletions(entry.State, _metadata.Current, WallNow);
        if (entry.PendingMarkers.Partitions.Count > 0)
        {
            return;
        }

        entry.State = entry.State.Complete(WallNow);
        entry.Respond();
        Records.Write([(TransactionRecords.KeyOf(entry.Id), TransactionRecords.ValueOf(entry.State))], null, written =>
        {
            if (!written.IsStored)
            {
                // Delay the reload: the resent markers would be acknowledged at once, and this write would fail again in a tight loop.
                Timers.StartSingleTimer(nameof(ReloadTick), new ReloadTick(), MarkerRetryInterval);
            }
        });
    }

    private void OnDescribe(DescribeTransaction command)
    {
        var state = _entries.GetValueOrDefault(command.TransactionalId)?.State;
        Sender.Tell(state is not { IsKnown: true }
            ? new TransactionDescribed(command.Id, TransactionError.IdNotFound, TransactionStatus.Empty, TimeSpan.Zero, -1, -1, -1, [])
            : new TransactionDescribed(
                command.Id, TransactionError.None, state.Status, state.Timeout, state.StartedAt, state.ProducerId, state.Epoch,
                [.. state.Partitions.OrderBy(partition => partition.Topic, StringComparer.Ordinal)
                    .ThenBy(partition => partition.Partition)]));
    }

    private void EnsureTicks(bool areNeeded)
    {
        if (!_ticks && areNeeded)
        {
            _ticks = true;
            Timers.StartPeriodicTimer(nameof(TransactionTick), new TransactionTick(), TickInterval);
        }
    }

    private static bool NeedsTicks(TransactionEntry entry) => entry.State.IsEnding || entry.State.Status == TransactionStatus.Ongoing;

    private void OnTick()
    {
        var (isNeeded, now, wallNow) = (false, Now, WallNow);
        foreach (var entry in _entries.Values.Where(NeedsTicks).ToArray())
        {
            isNeeded = true;
            if (entry.Waiting is { } waiting && now > waiting.Until)
            {
                entry.Respond();
            }

            if (entry.State.IsEnding && now - entry.MarkersSentAt > MarkerRetryInterval)
            {
                SendMarkers(entry);
            }
            else if (entry is { IsStoring: false, State.Status: TransactionStatus.Ongoing } && now - entry.OpenedAt > entry.State.Timeout)
            {
                Log.Info("Aborting the transaction of {0}: it exceeded its timeout of {1}", entry.Id, entry.State.Timeout);
                AbortTimedOut(entry, wallNow);
            }
        }

        if (!isNeeded)
        {
            _ticks = false;
            Timers.Cancel(nameof(TransactionTick));
        }
    }

    private void AbortTimedOut(TransactionEntry entry, long wallNow)
    {
        var open = entry.State;
        StoreAndRespond(entry, new TransactionStep(TransactionError.None, open.Abort(wallNow)), error =>
        {
            if (error == TransactionError.None)
            {
                _settings.Events?.AddTimeout(entry.Id, open);
            }
        });
    }

    /// <summary>Deletes expired transactional IDs.</summary>
    private void OnExpire()
    {
        var now = RetentionTime.Of(Clock).DeletionMs;
        var expired = _entries.Values
            .Where(each => !each.IsStoring && !NeedsTicks(each) && now - each.State.UpdatedAt > _settings.IdExpiry.TotalMilliseconds)
            .ToArray();
        foreach (var entry in expired)
        {
            entry.IsStoring = true;
            Records.Write([(TransactionRecords.KeyOf(entry.Id), null)], null, written =>
            {
                entry.IsStoring = false;
                if (written.IsStored)
                {
                    _entries.Remove(entry.Id);
                    entry.State = TransactionState.None;
                    AddQueuedPartitions(entry);
                }
                else
                {
                    AfterFailure(entry, written);
                }
            });
        }
    }

    private sealed record TransactionTick;

    private sealed record ReloadTick;

    private sealed record ExpireIds;
}

/// <summary>A partition's <see cref="CheckTransaction"/>, forwarded by its node. The reply is <see cref="TransactionResponded"/>.</summary>
/// <param name="MayJoin">Adds the partition to the transaction if it is not part of it yet (KIP-890).</param>
internal sealed record CheckInTransaction(
    RequestId Id, string TransactionalId, long ProducerId, short ProducerEpoch, TopicPartition Partition, bool MayJoin)
        : ITransactionCommand;
