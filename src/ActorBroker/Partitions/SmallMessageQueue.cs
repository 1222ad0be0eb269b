using ActorBroker.Partitions.Hosting;
using ActorBroker.Partitions.Passivation;
using Akka.Actor;
using Akka.Dispatch;
using Akka.Dispatch.MessageQueues;

namespace ActorBroker.Partitions;

/// <summary>A mailbox queue that allocates nothing before the first message, and little after it. Akka's starts with 32 slots, a
/// kilobyte.</summary>
/// <remarks>Thread-safe; the lock covers only an array operation. The count rises with a memory barrier, so a sender that finds
/// the actor running can rely on it seeing the message.</remarks>
internal sealed class SmallMessageQueue : IMessageQueue, IUnboundedDequeBasedMessageQueueSemantics
{
    /// <summary>Larger buffers, left by a burst, are trimmed when the queue is empty.</summary>
    private const int CapacityKept = 1024;

    private readonly Queue<Envelope> _messages = [];
    private readonly Lock _gate = new();
    private Stack<Envelope>? _first;
    private bool _opensOrClosesLog;
    private int _count;

    public bool HasMessages => Count > 0;

    /// <summary>The next turn probably waits for fsyncs. Only a hint for choosing its thread, so it is read without the lock.</summary>
    public bool OpensOrClosesLog => _opensOrClosesLog;

    public int Count => Volatile.Read(ref _count);

    public void Enqueue(IActorRef receiver, Envelope envelope)
    {
        lock (_gate)
        {
            _messages.Enqueue(envelope);
            Interlocked.Increment(ref _count);
            _opensOrClosesLog |= envelope.Message is ReplicaAssignment or Passivate or ClosePartition or DeletePartition;
        }
    }

    /// <summary>Used to unstash messages.</summary>
    public void EnqueueFirst(Envelope envelope)
    {
        lock (_gate)
        {
            (_first ??= []).Push(envelope);
            Interlocked.Increment(ref _count);
        }
    }

    public bool TryDequeue(out Envelope envelope)
    {
        if (Count == 0 && !_opensOrClosesLog)
        {
            envelope = default;
            return false;
        }

        lock (_gate)
        {
            if (_first is { } first)
            {
                envelope = first.Pop();
                _count--;
                _first = first.Count > 0 ? first : null;
                return true;
            }

            if (!_messages.TryDequeue(out envelope))
            {
                _opensOrClosesLog = false;
                return false;
            }

            _count--;
            if (_messages.Count == 0 && _messages.Capacity > CapacityKept)
            {
                _messages.TrimExcess();
            }

            return true;
        }
    }

    /// <summary>Refuses the requests that are left when the actor has stopped. If a request were dropped, its client would wait for a
    /// timeout, and its later requests would wait too.</summary>
    public void CleanUp(IActorRef owner, IMessageQueue deadletters)
    {
        while (TryDequeue(out var envelope))
        {
            if (!Refusals.Refuse(envelope.Message, envelope.Sender, owner, AppendError.NotLeader, FetchError.NotLeader))
            {
                deadletters.Enqueue(owner, envelope);
            }
        }
    }
}
