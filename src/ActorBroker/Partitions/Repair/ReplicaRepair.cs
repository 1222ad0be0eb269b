using ActorBroker.Log;
using ActorBroker.Partitions.Replicas;
using ActorBroker.Replication;
using ActorBroker.Storage;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Partitions.Repair;

/// <summary>Repairs the damaged ranges of a replica's log, one at a time and in any role, and retries with a backoff.</summary>
/// <remarks>Repair needs no leader, so replicas that are damaged in different places heal each other. Owner: <see cref="Replica"/>, which
/// creates it with the first damage or request.</remarks>
internal sealed class ReplicaRepair(IReplicaView actor, Replica replica)
{
    private static readonly ExponentialBackoff Pauses = new(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(30));
    private static readonly ExponentialBackoff Timeouts = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(16));

    private readonly DamageTracker _tracker = new(actor.PartitionContext, actor.Logger, actor.ActorContext.Self);
    private (DamageEntry Entry, RepairAttempt Attempt)? _current;
    private ObjectRepair? _objects;
    private ICancelable? _timer;
    private int _seenVersion;
    private int _suppressHeartbeatsUntil;

    /// <summary>Starts from the clock, so that a response to an earlier instance matches no request.</summary>
    private long _correlationId = actor.PartitionContext.Storage.Clock.GetTimestamp();

    public CutTailAlarm CutTail { get; } = new(actor.PartitionContext, replica.Log, actor.Logger);

    public LossLedger Losses { get; } = new(actor, replica);

    public bool IsIdle => _tracker.Entries.Count == 0 && _objects is not { IsRunning: true } && !CutTail.IsRaised && Losses.Pending is null;

    /// <summary>A leader sends no heartbeats for a while, so that the others elect a new one. It has a damaged entry that no majority has
    /// received, which it can neither replicate nor truncate, and which the next leader's log replaces.</summary>
    public bool SuppressesHeartbeats => replica.Raft.IsLeader && replica.Ticks < _suppressHeartbeatsUntil;

    /// <summary>Some range has not been attempted with the current peers.</summary>
    public bool HasUntriedRange => _seenVersion != Log.Damage.Version || _tracker.Entries.Any(entry => entry.FailedAt is null);

    private PartitionLog Log => replica.Log;

    private ObjectRepair Objects => _objects ??= new ObjectRepair(actor, replica);

    private TimeProvider Clock => actor.PartitionContext.Storage.Clock;

    public long NextCorrelationId() => ++_correlationId;

    /// <summary>Requires that all buffered batches have been written.</summary>
    public void Handle(object message, IActorRef sender)
    {
        switch (message)
        {
            case CopyRequest request:
                actor.PartitionContext.Peers.Send(request.From, CopyServer.Respond(request, Log, replica.Raft.Epoch));
                break;
            case AnnounceLosses announced:
                Array.ForEach(announced.Losses, loss => Losses.Add(loss with { At = -1 }));
                break;
            case CopyResponse response:
                _current?.Attempt.OnResponse(response);
                break;
            case RemoteCopyRead read:
                _current?.Attempt.OnRemoteRead(read);
                break;
            case RepairStepEnded ended:
                _current?.Attempt.OnStepEnded(ended);
                break;
            case ReadFailedVerification failed:
                Log.Damage.Locate(failed.Cause);
                break;
            case RepairDamage { Ranges.IsEmpty: true, ObjectOutcomes: null } command
                when actor.Leader is { Tiering: { } tiering } && !replica.Tier.Undecodable.Ranges.IsEmpty:
                Objects.RepairUndecodable(command, tiering, sender);
                break;
            case RepairDamage command:
                OnCommand(command, sender);
                break;
            case RepairObjects or LocalCopyWanted:
                Objects.Handle(message, sender);
                break;
            default:
                break;
        }

        Advance();
    }

    /// <summary>A replica that has come online may have the copy. It drops requests until its log is open, so the
    /// timeout and the backoff begin again at their minimum.</summary>
    public void OnPeersChanged()
    {
        foreach (var entry in _tracker.Entries)
        {
            (entry.Failures, entry.FailedAt) = (0, null);
        }

        actor.ActorContext.Self.Tell(RepairTick.Instance, ActorRefs.NoSender);
    }

    public void Stop()
    {
        _timer?.Cancel();
        _current?.Attempt.Cancel();
        _current = null;
        _objects?.Dispose();
        _tracker.Clear();
        CutTail.Clear();
    }

    private void OnCommand(RepairDamage command, IActorRef client)
    {
        if (_tracker.IsFull)
        {
            client.Tell(new FetchRefused(command.Id, FetchError.Overloaded, Offset.None, Offset.None), actor.ActorContext.Self);
            return;
        }

        if (command.ReindexFrom is { } from)
        {
            replica.Keys?.ReindexFrom(from);
        }

        foreach (var range in command.Ranges)
        {
            Log.Damage.Verify(range.From, range.End);
        }

        Update();
        var tailLoss = command.AcceptsLostTail ? LossPolicy.Accept : command.Loss;
        var endsAlarm = CutTail.IsRaised && tailLoss != LossPolicy.Keep;
        DamageEvent[] outcomes = [.. command.ObjectOutcomes ?? [], .. CutTail.OnRepair(tailLoss)];
        if (endsAlarm)
        {
            // Continues once the journal has the change. After a crash, its older facts would bring the alarm back.
            actor.ActorContext.Self.Tell(command with { ObjectOutcomes = [.. outcomes] }, client);
            return;
        }

        _tracker.Await(command.Id, client, command.Loss, [.. outcomes]);
    }

    private void Update()
    {
        if (_seenVersion != Log.Damage.Version)
        {
            _seenVersion = Log.Damage.Version;
            _tracker.Update(Log.Damage.Ranges, _current?.Entry);
        }
    }

    private void Advance()
    {
        if (_current is null)
        {
            Losses.Advance();
        }

        Update();
        if (_current is null && _tracker.Entries.FirstOrDefault(entry => RemainingBackoffOf(entry) <= TimeSpan.Zero) is { } due)
        {
            Begin(due);
        }

        if (_current is var (entry, attempt))
        {
            attempt.Advance();
            if (attempt.HasEnded)
            {
                End(entry, attempt);
            }
        }

        // The next attempt runs as a separate actor message, so that many ranges do not block the partition.
        _timer?.Cancel();
        var (context, wait) =
            (actor.ActorContext, _current is { } current ? current.Attempt.TimeLeft : _tracker.Entries.Min(RemainingBackoffOf));
        wait = Losses.Pending is null || wait < LossLedger.Interval ? wait : LossLedger.Interval;
        if (wait <= TimeSpan.Zero)
        {
            context.Self.Tell(RepairTick.Instance, ActorRefs.NoSender);
        }
        else if (wait is { } delay)
        {
            _timer = context.System.Scheduler.ScheduleTellOnceCancelable(
                delay + TimeSpan.FromMilliseconds(1), context.Self, RepairTick.Instance, ActorRefs.NoSender);
        }
    }

    private TimeSpan? RemainingBackoffOf(DamageEntry entry) => entry.FailedAt is { } failedAt && !_tracker.IsAwaited(entry)
        ? Pauses.Doubled(entry.Failures) - Clock.GetElapsedTime(failedAt)
        : TimeSpan.Zero;

    private void Begin(DamageEntry entry)
    {
        // The read error may have been transient, or an operator may have restored the file.
        if (entry.Range.Reason != LossLedger.Reason)
        {
            Log.Damage.Verify(entry.Range.From, entry.Range.End);
        }

        Update();
        if (_tracker.Entries.Contains(entry))
        {
            // A large batch or a slow link needs longer, but a request of an operator must end in time.
            var timeout = Timeouts.Doubled(_tracker.IsAwaited(entry) ? Math.Min(entry.Failures, 2) : entry.Failures);
            _current = (entry, new RepairAttempt(actor, replica, Log.Damage.BeginRepair(entry.Range), _tracker.PolicyFor(entry), timeout));
        }
    }

    private void End(DamageEntry entry, RepairAttempt attempt)
    {
        _current = null;
        attempt.CleanUp();
        entry.Range = attempt.IsRepaired ? attempt.Range with { End = attempt.RepairedEnd } : entry.Range;
        if (attempt is { IsRepaired: true, LostRanges.Count: > 0 })
        {
            foreach (var (from, end) in attempt.LostRanges)
            {
                Losses.OnGivenUp(from, end);
            }

            _tracker.OnLossAccepted(entry, attempt.LostRanges);
        }
        else if (attempt.IsRepaired)
        {
            _tracker.OnRepaired(entry, attempt.Sources);
        }
        else if (attempt.HasTimedOut && entry.Failures == 0 && _tracker.IsAwaited(entry))
        {
            // An operator has just started the replica with the good copy, and it drops requests until its log is open.
            entry.Failures = 1;
        }
        else if (!attempt.IsObsolete)
        {
            (entry.Failures, entry.FailedAt) = (entry.Failures + 1, Clock.GetTimestamp());
            var holdsBack = ShouldSuppressHeartbeats(attempt);
            _tracker.OnFailed(entry, attempt.Problem!, attempt.IsUnrepairable && !holdsBack, attempt.Loss);
        }

        _seenVersion = Log.Damage.Version;
        _tracker.Update(Log.Damage.Ranges, inRepair: null);
        if (!attempt.IsObsolete && _tracker.Entries.All(each => each.FailedAt is not null))
        {
            TrySave();
        }

        // The first batch may have changed, and followers, readers or a new leader may be waiting for the repair to end.
        if (!replica.Raft.IsBusy)
        {
            replica.StepRaft(0, static (raft, _) => raft.StartMoved());
        }
    }

    private bool ShouldSuppressHeartbeats(RepairAttempt attempt)
    {
        var (raft, behind) = (replica.Raft, attempt.NodesBehind.ToHashSet());
        if (attempt.Range.End <= Log.Offsets.HighWatermark
            || raft.Membership.Voters.Count(voter => behind.Contains(voter.Node)) <= raft.Membership.Voters.Length / 2)
        {
            return false;
        }

        if (raft.IsLeader && !SuppressesHeartbeats)
        {
            actor.Logger.Warning(
                "{0}: giving up leadership, because {1} were never replicated", actor.PartitionContext.Name, attempt.Range);
            _suppressHeartbeatsUntil = replica.Ticks + (4 * actor.PartitionContext.Settings.Timing.Partitions.ElectionTicksMax);
        }

        return true;
    }

    private void TrySave()
    {
        try
        {
            Log.Damage.Save();
        }
        catch (LogIOException cause)
        {
            actor.Logger.Warning("{0}: the list of its damaged ranges was not stored: {1}", actor.PartitionContext.Name, cause.Message);
        }
    }
}
