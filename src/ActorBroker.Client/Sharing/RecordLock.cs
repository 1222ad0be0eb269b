using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Client.Sharing;

internal enum AcknowledgeType
{
    Gap,
    Accept,
    Release,
    Reject,
    Renew,

    /// <summary>Sent as a release of a record that the application never saw, which is neither counted nor backed off.</summary>
    Unread,
}

internal readonly record struct SharePartition(Guid TopicId, int Number);

/// <summary>The records that one response acquired in one partition. Their locks begin and are renewed together.</summary>
internal sealed class Acquisition(ShareLink link, SharePartition partition, AcknowledgedLockQueue acknowledged, TimeSpan at)
{
    public ShareLink Link => link;

    public SharePartition Partition => partition;

    public AcknowledgedLockQueue AcknowledgedLocks => acknowledged;

    public TimeSpan At => at;

    /// <summary>One of the records has reached <see cref="Prefetch.SuspectDelivery"/>.</summary>
    public bool IsSuspect { get; init; }
}

/// <summary>The lock of one acquired offset. The application acknowledges it from any thread; only the consumer's actor uses the other
/// members.</summary>
internal sealed class RecordLock(Acquisition acquisition, long offset)
{
    private volatile bool _isLost;
    private int _outcome = (int)AcknowledgeType.Renew;

    public Acquisition Acquisition { get; } = acquisition;

    public long Offset => offset;

    /// <summary>What to send next: Renew until the actor has seen the outcome.</summary>
    public AcknowledgeType Type { get; private set; } = AcknowledgeType.Renew;

    public TimeSpan RenewedAt { get; set; } = acquisition.At;

    /// <summary>Whether the broker rejected this lock's acknowledgement in a request that covered several acquisitions. It is then sent
    /// again in a request for its own acquisition only.</summary>
    public bool IsRetried { get; set; }

    public bool IsConfirmed { get; set; }

    public bool IsLost
    {
        get => _isLost;
        set => _isLost = value;
    }

    /// <summary>Called on the thread that acknowledges the record.</summary>
    public Action? OnAcknowledged { get; set; }

    public void Acknowledge(AcknowledgeType outcome)
    {
        if (Interlocked.CompareExchange(ref _outcome, (int)outcome, (int)AcknowledgeType.Renew) == (int)AcknowledgeType.Renew)
        {
            Acquisition.AcknowledgedLocks.Add(this);
            OnAcknowledged?.Invoke();
        }
    }

    public void AdoptOutcome() => Type = (AcknowledgeType)Volatile.Read(ref _outcome);
}

/// <summary>Carries acknowledged locks to the consumer's actor. It is itself the message, sent once for any number of locks.</summary>
internal sealed class AcknowledgedLockQueue(IActorRef engine) : IDeadLetterSuppression, INoSerializationVerificationNeeded
{
    private readonly ConcurrentQueue<RecordLock> _queue = new();
    private int _isAnnounced;

    public void Add(RecordLock held)
    {
        _queue.Enqueue(held);
        if (Interlocked.Exchange(ref _isAnnounced, 1) == 0)
        {
            engine.Tell(this, ActorRefs.NoSender);
        }
    }

    public IEnumerable<RecordLock> TakeAll()
    {
        Interlocked.Exchange(ref _isAnnounced, 0);
        while (_queue.TryDequeue(out var held))
        {
            held.AdoptOutcome();
            yield return held;
        }
    }
}
