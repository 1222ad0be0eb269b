using ActorBroker.Log;
using ActorBroker.Replication;
using ActorBroker.Topics;
using Akka.Actor;
using Akka.Event;
using Akka.Persistence;

namespace ActorBroker.Partitions;

/// <summary>The one replica of a topic-partition that has no other; sole owner of its <see cref="PartitionLog"/>. Produce path 3/7.</summary>
/// <remarks>Recovers its term and is told by its parent what the cluster knows (<see cref="Assign"/>); then it opens the log, starts a new term and leads it,
/// since this node's vote is the majority (<see cref="LeaderRole"/>). When others are to have the partition as well, or instead, a
/// <see cref="ReplicaActor"/> takes its place.</remarks>
internal sealed class PartitionActor : LogOwnerActor
{
    private Assign? _assigned;
    private IActorRef? _idleFor;
    private int _term;

    public PartitionActor(PartitionIdentity identity)
        : base(identity)
    {
    }

    public static Props Props(PartitionIdentity identity) => new(PartitionMailbox.Deployment, typeof(PartitionActor), identity);

    protected override Offset TombstonesMax => new(long.MaxValue);

    protected override void OnRecover(object message)
    {
        switch (message)
        {
            case TermStarted started:
                _term = Math.Max(_term, started.Term);
                break;
            case ReplicaState state:
                _term = Math.Max(_term, state.Epoch);    // it had others until lately
                break;
            case RecoveryCompleted:
                Context.Parent.Tell(new PartitionRecovered());
                break;
        }
    }

    protected override bool IsLate(object message) => message is Assign or BeginTerm;

    protected override bool Opening(object message)
    {
        switch (message)
        {
            case Assign assign:
                OnFirstAssign(assign);
                return true;
            default:
                return RefuseWithoutLog(message, AppendError.NotLeader, FetchError.NotLeader);
        }
    }

    private bool Leading(object message)
    {
        switch (message)
        {
            case FlushTick:
                Flushes!.OnTick();
                return true;
            case Flushed flushed:
                OnFlushed(flushed);
                return true;
            case FlushFailed failed:
                Fence(failed.Cause);
                return true;
            case Reconfigure reconfigure:
                OnReconfigure(reconfigure);
                return true;
            case FallAsleep:
                OnFallAsleep();
                return true;
            case EndTerm:
                OnEndTerm();
                return true;
            case BeginTerm:
                OnBeginTerm();
                return true;
            case ClosePartition:
                CloseLog();
                return true;
            default:
                return ServeProducersAndConsumers(message);
        }
    }

    private void OnFirstAssign(Assign assign)
    {
        _assigned = assign;
        if (OpenLog() is not { } log)
        {
            return;
        }

        if (MayResume(log))
        {
            LeadIn(new LeaderEpoch(_term), log);
        }
        else
        {
            StartTerm(log);
        }
    }

    /// <summary>A term goes on where it was left with a log that is as it was left: nothing that was seen in it is missing.</summary>
    private bool MayResume(PartitionLog log)
    {
        if (_assigned!.Asleep is not { IsNew: false } asleep)
        {
            return false;
        }

        var isSame = asleep.Epoch.Value == _term && log.Recovery.WasClean && asleep.End == log.Offsets.End;
        if (!isSame)
        {
            Log.Warning("{0}: was passivated in term {1} with log end {2}, but reopened in term {3} with log end {4}: starting a new term", Identity.Name, asleep.Epoch, asleep.End, _term, log.Offsets.End);
        }

        return isSame;
    }

    /// <summary>Starts the next term. The vote is on the disk before the first batch carries its epoch.</summary>
    private void StartTerm(PartitionLog log) => Persist(new TermStarted(NextTerm(log.LastEpoch), Identity.Node.Value), started =>
    {
        _term = started.Term;
        LeadIn(new LeaderEpoch(_term), log);
    });

    private int NextTerm(LeaderEpoch logEpoch)
    {
        // The first one was told to the cluster before anybody used the partition.
        if (_assigned!.Asleep is { IsNew: true, Epoch.Value: var told } && told > _term && told >= _assigned.EpochMin.Value && logEpoch == LeaderEpoch.None)
        {
            return told;
        }

        return checked(Math.Max(Math.Max(_term, logEpoch.Value), _assigned.EpochMin.Value) + 1);
    }

    /// <summary>Leads in a term that is on the disk.</summary>
    private void LeadIn(LeaderEpoch epoch, PartitionLog log)
    {
        Store = log;
        Take(Leading);
        Guarded(() =>
        {
            var replica = SoleReplica.Lead(Identity, log, epoch, Topic.FlushPolicy == FlushPolicy.BeforeAck, Self);
            Flushes = new FlushSchedule(replica, log, Context);
            Leader = new LeaderRole(replica, log, Flushes, Identity, Topic, Self);
            Log.Debug("{0}: leader of epoch {1}, log {2}..{3}", Identity.Name, epoch, log.Offsets.Start, log.Offsets.End);
            Context.Parent.Tell(new LeaderElected(Identity.Name, Identity.TopicId, Identity.Node, epoch));
        });
    }

    private void OnFlushed(Flushed flushed)
    {
        Leader!.OnFlushed(flushed.Ticket);
        AnswerWhenIdle();
    }

    private void OnReconfigure(Reconfigure command)
    {
        Topic = command.Settings;
        Leader!.OnReconfigure(command.Settings);
    }

    private void OnEndTerm()
    {
        _idleFor = Sender;
        Leader!.StopAppends();
        AnswerWhenIdle();
    }

    private void AnswerWhenIdle()
    {
        if (_idleFor is { } client && Leader!.IsSettled)
        {
            client.Tell(new TermEnded());
            _idleFor = null;
        }
    }

    private void OnBeginTerm()
    {
        Leader!.Readers.AnswerAll();
        StartTerm(Store!);
    }

    private void OnFallAsleep()
    {
        if (Leader!.IsIdle && !IsCleaningNeeded)
        {
            OnClosed(Leader.Close());
        }
        else
        {
            Sender.Tell(new StaysAwake());
        }
    }

    private void CloseLog()
    {
        try
        {
            OnClosed(Leader!.Close());
        }
        catch (LogIOException cause)
        {
            Log.Warning("{0}: not closed cleanly, the next start runs log recovery: {1}", Identity.Name, cause.Message);
            Abandon(AppendError.DiskFailed, FetchError.DiskFailed);
            End();
        }
    }

    private void OnClosed(SleepingLog closed)
    {
        Context.Parent.Tell(new LogClosed(closed));
        End();
    }
}
