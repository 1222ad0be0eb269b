using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions.Keys.Index;
using ActorBroker.Partitions.States;
using ActorBroker.Replication;
using ActorBroker.Topics;
using Akka.Actor;

namespace ActorBroker.Partitions.Keys;

/// <summary>The leader's part of a key index, for one epoch: conditional appends, reads, and carried versions.</summary>
/// <remarks>A read or a conflict is decided at once, against everything that was written. Its reply waits until all of that is committed
/// and a majority has confirmed this leader, which makes it linearizable. Owner: <see cref="KeyedLog"/>.</remarks>
internal sealed class KeyLeader(IPartitionView actor, LeaderState leader, KeyedLog keys)
{
    private readonly Queue<Unconfirmed> _unconfirmed = new();
    private readonly TurnBudget _reads = new(8 * ByteSizes.MiB);
    private readonly LeaderChecks _checks = new(leader.Replica.Raft, actor.PartitionContext);
    private readonly VersionStamper _stamper = new(keys);
    private readonly VersionCarrier _carrier = new(actor, leader, keys);
    private readonly PlacementReporter _placement = new(actor, leader.Replica, keys);
    private readonly IActorRef _self = actor.ActorContext.Self;

    public bool IsIdle => _unconfirmed.Count == 0 && _carrier.IsIdle && !_placement.IsPending;

    private PartitionLog Log => leader.Replica.Log;

    private bool IsOverloaded => _unconfirmed.Count >= actor.PartitionContext.Settings.ParkedFetchesMax;

    /// <summary>Checks an append's conditions, and gives its records their versions. While the index is being built, unconditional records
    /// are stored as they are, and counted later.</summary>
    /// <returns>The append to stage; null if it is refused.</returns>
    public Append? Admit(Append command, IActorRef producer)
    {
        try
        {
            return Decide(command, producer);
        }
        catch (LogIOException)
        {
            command.Batch.Dispose();
            producer.Tell(new AppendRefused(command.Id, AppendError.DiskFailed, Offset.None), _self);
            throw;
        }
    }

    private Append? Decide(Append command, IActorRef producer)
    {
        _stamper.Reset();
        var batch = BatchView.Of(command.Batch);
        if (batch.IsControl || !Log.IsNextOfProducer(batch, command.IsAfterUnwritten))
        {
            return command;    // a retry is answered like the original, and not checked again
        }

        var isComplete = TryCatchUp() && IsPlaced(batch, command.HasCheckedKeys);
        var isOverloaded = (isComplete && keys.Index.IsFull) || (command.HasConditions && IsOverloaded);
        var stamped = isComplete && !isOverloaded ? _stamper.TryStamp(batch) : null;
        if (stamped is null && !command.HasConditions && !isOverloaded)
        {
            return command;
        }

        command.Batch.Dispose();
        if (stamped is not null)
        {
            return command with { Batch = stamped };
        }

        if (_stamper.Conflicts is [var first, ..] conflicts)
        {
            actor.PartitionContext.Metrics.Traffic.CountConflict();
            ReplyWhenConfirmed(producer, new ConditionRefused(command.Id, $"record {first.Record} has a {first}", [.. conflicts]));
        }
        else
        {
            var reason = isOverloaded ? "its key index is overloaded" : _stamper.WhyNotNow
                ?? (keys.IsComplete ? KeySettings.WhyChecking : keys.WhyIncomplete);
            producer.Tell(new ConditionRefused(command.Id, reason, []), _self);
        }

        return null;
    }

    /// <summary>Indexes the batch that <see cref="Admit"/> has returned, which saves reading it back.</summary>
    public void OnStaged(BatchLease batch) => _stamper.OnStaged(BatchView.Of(batch));

    /// <summary>Gives delayed records their versions when they are released.</summary>
    public BatchLease Stamp(BatchLease released)
    {
        _stamper.Reset();
        if (!TryCatchUp() || !IsPlaced(BatchView.Of(released), isChecked: false)
            || _stamper.TryStamp(BatchView.Of(released), ignoresConditions: true) is not { } stamped)
        {
            return released;
        }

        released.Dispose();
        return stamped;
    }

    public void OnRead(ReadKeys command, IActorRef client)
    {
        if (IsOverloaded)
        {
            Refuse(client, command.Id, FetchError.Overloaded);
            return;
        }

        var read = new KeyRead(command, keys, leader.Replica, actor.PartitionContext);
        try
        {
            keys.CatchUp(leader);
            read.Plan();
            ReplyWhenConfirmed(client, read);
        }
        catch (RunDamagedException damage)
        {
            keys.Rebuild(damage);
            Refuse(client, command.Id, FetchError.Overloaded);
        }
    }

    public void OnErase(EraseKeys command, IActorRef client)
    {
        leader.WriteStagedBatches();
        if (IsOverloaded || !leader.CanCarryVersions)
        {
            Refuse(client, command.Id, IsOverloaded ? FetchError.Overloaded : FetchError.NotLeader);
            return;
        }

        try
        {
            keys.CatchUp(leader);
            ReplyWhenConfirmed(client, new KeyEraser(actor, leader, keys, command).Run());
        }
        catch (RunDamagedException damage)
        {
            keys.Rebuild(damage);
            Refuse(client, command.Id, FetchError.Overloaded);
        }
    }

    /// <inheritdoc cref="VersionCarrier.TryHold"/>
    public bool TryHold(DeleteRecords command, IActorRef client) => _carrier.TryHold(command, client);

    /// <inheritdoc cref="VersionCarrier.CarryVersionsOf"/>
    public LostRange[] CarryVersionsOf(LostRange[] losses) => _carrier.CarryVersionsOf(losses);

    public void OnCarried() => _carrier.OnCarried();

    public void AfterMessage(object message)
    {
        _reads.BeginTurn(message);
        _carrier.AfterMessage(message);
        _placement.AfterMessage(message);
        if (message is LeaderConfirmed confirmed)
        {
            _checks.OnConfirmed(confirmed);
        }

        while (_unconfirmed.TryPeek(out var next))
        {
            // The commit of a later record confirms the leader too.
            var committed = Log.Offsets.HighWatermark;
            if (next.End >= committed && !_checks.HasLedSince(next.CheckMark) && !leader.Replica.Raft.HasLedSince(next.RaftMark))
            {
                _checks.Request(next.CheckMark);
                return;
            }

            if (next.End > committed)
            {
                return;
            }

            if (next.Reply is KeyRead read)
            {
                leader.WriteStagedBatches();
                if (!read.TryComplete(next.Client, _self, _reads))
                {
                    keys.Wake();
                    return;
                }
            }
            else
            {
                next.Client.Tell(next.Reply, _self);
            }

            _unconfirmed.Dequeue();
        }
    }

    public void RefuseAll(AppendError append, FetchError fetch)
    {
        _carrier.RefuseAll(fetch);
        while (_unconfirmed.TryDequeue(out var next))
        {
            if (next.Reply is ConditionRefused refused)
            {
                next.Client.Tell(new AppendRefused(refused.Id, append, Offset.None), _self);
            }
            else
            {
                Refuse(next.Client, (next.Reply as KeyRead)?.Id ?? ((IReply)next.Reply).Id, fetch);
            }
        }
    }

    /// <summary>False if a key of the batch may have records in another partition. The batch then gets no versions, and is indexed from
    /// the log, which finds a misplaced record.</summary>
    private bool IsPlaced(BatchView batch, bool isChecked) => actor.Topic.Keys is { Status.Length: 0 } topic
        && (isChecked || topic.Partitions == 1 || KeyPlacement.Fits(batch, topic, actor.PartitionContext.Name.Partition));

    private bool TryCatchUp()
    {
        try
        {
            keys.CatchUp(leader);
        }
        catch (RunDamagedException damage)
        {
            keys.Rebuild(damage);
        }

        return keys.IsComplete;
    }

    private void ReplyWhenConfirmed(IActorRef client, object reply)
    {
        leader.WriteStagedBatches();
        _unconfirmed.Enqueue(new(Log.Offsets.End, leader.Replica.Raft.MarkLeadership(), _checks.Mark, client, reply));
    }

    private void Refuse(IActorRef client, RequestId id, FetchError error) =>
        client.Tell(new FetchRefused(id, error, Offset.None, Offset.None), _self);

    /// <param name="End">The log end when the reply was decided.</param>
    private readonly record struct Unconfirmed(Offset End, long RaftMark, long CheckMark, IActorRef Client, object Reply);
}
