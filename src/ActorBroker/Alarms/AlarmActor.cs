using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Storage.Disposal;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Alarms;

/// <summary>Event, which raises a lasting alarm: a topic takes records without a check that their producer or its consumers may rely on.
/// </summary>
/// <param name="Finding">One line with the remedy. Equal findings share an alarm.</param>
internal sealed record RecordsUnchecked(string Topic, string Finding);

/// <summary>Request: end an alarm of <see cref="NodeAlarms"/>, unless it has ended already. Answered by <see cref="AlarmAccepted"/> or
/// <see cref="AcceptRefused"/>.</summary>
internal sealed record AcceptAlarm(RequestId Id, string EntryId);

internal sealed record AlarmAccepted(RequestId Id) : IReply;

internal sealed record AcceptRefused(RequestId Id, string Reason) : IReply;

/// <summary>Stores alarms for actors that must not block, and what operators accept. Runs on the I/O dispatcher.</summary>
/// <remarks>An alarm about lost or removed records must be durable before its log continues, so <see cref="RecordDisposal"/> stores those
/// on the caller's thread.</remarks>
internal sealed class AlarmActor : ReceiveActor, IWithTimers
{
    private const int UncheckedAlarmsMax = 100;

    private static readonly TimeSpan RetryInterval = TimeSpan.FromMinutes(1);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly HashSet<RecordsUnchecked> _unwritten = [];
    private readonly NodeId _self;
    private readonly RecordDisposal _disposal;

    public AlarmActor(NodeId self, RecordDisposal disposal)
    {
        (_self, _disposal) = (self, disposal);
        Receive<RecordsUnchecked>(Raise);
        Receive<AcceptAlarm>(request => Sender.Tell(Accept(request), ActorRefs.NoSender));
        Receive<RetryTick>(_ => WritePending());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(NodeId self, RecordDisposal disposal) =>
        Akka.Actor.Props.Create(() => new AlarmActor(self, disposal)).WithDispatcher("broker.io-dispatcher");

    private void Raise(RecordsUnchecked alarm)
    {
        var raised = _disposal.SetAside.Entries.FindAll(entry => entry.Kind == SetAsideKind.Unchecked);
        if (raised.Count >= UncheckedAlarmsMax || raised.Exists(entry => entry.Reason == alarm.Finding)) return;

        _unwritten.Add(alarm);
        WritePending();
    }

    private void WritePending()
    {
        _unwritten.RemoveWhere(TryWrite);
        if (_unwritten.Count > 0) Timers.StartSingleTimer(nameof(RetryTick), new RetryTick(), RetryInterval);
    }

    private bool TryWrite(RecordsUnchecked alarm)
    {
        try
        {
            _disposal.SetAside.Add(SetAsideKind.Unchecked, alarm.Topic, alarm.Finding);
            return true;
        }
        catch (LogIOException cause)
        {
            _log.Warning("The alarm about unchecked records in topic {0} is not stored yet, will retry: {1}", alarm.Topic, cause.Message);
            return false;
        }
    }

    private IReply Accept(AcceptAlarm request)
    {
        var entry = _disposal.SetAside.Alarms.FirstOrDefault(each => each.IdOn(_self) == request.EntryId);
        if (entry?.Kind == SetAsideKind.Rollback)
        {
            return new AcceptRefused(request.Id, "a rollback cannot be accepted, because its end resumes deletions: purge it instead");
        }

        try
        {
            if (entry is not null)
            {
                _disposal.Accept(entry);
                _log.Info("An operator has accepted an alarm: {0}", entry.Reason);
            }
            else if (UnknownObjects.IsId(request.EntryId))
            {
                _disposal.SetAside.Accept(request.EntryId);    // also without the alarm, since this node may lead the metadata later
            }

            return new AlarmAccepted(request.Id);
        }
        catch (LogIOException cause)
        {
            return new AcceptRefused(request.Id, cause.Message);
        }
    }

    private sealed record RetryTick : IDeadLetterSuppression;
}
