using ActorBroker.Partitions.Hosting;
using ActorBroker.Partitions.Passivation;
using Akka.Actor;
using Akka.Dispatch;
using Akka.Dispatch.MessageQueues;

namespace ActorBroker.Partitions;

/// <summary>The messages that wait for one actor. It takes no room before the first one, and little after it; Akka's begins with room for 32, a kilobyte.</summary>
/// <remarks>Any thread. The lock is held for as long as it takes to put a message into an array. Whoever has put one there and then finds the actor at work may rely on the
/// actor finding it afterwards: the lock orders the two.</remarks>
internal sealed class SmallMessageQueue : IMessageQueue, IUnboundedDequeBasedMessageQueueSemantics
{
    /// <summary>Room for more messages than this, which a burst has left behind, is given back.</summary>
    private const int CapacityKept = 1024;

    private readonly Queue<Envelope> _messages = [];
    private readonly Lock _gate = new();
    private Stack<Envelope>? _first;
    private bool _opensOrClosesLog;

    public bool HasMessages => Count > 0;

    /// <summary>The next turn probably waits for fsyncs. Only a hint for choosing its thread, so it is read without the lock.</summary>
    public bool OpensOrClosesLog => _opensOrClosesLog;

    public int Count
    {
        get
        {
            lock (_gate)
            {
                return _messages.Count + (_first?.Count ?? 0);
            }
        }
    }

    public void Enqueue(IActorRef receiver, Envelope envelope)
    {
        lock (_gate)
        {
            _messages.Enqueue(envelope);
            _opensOrClosesLog |= envelope.Message is Assign or Passivate or ClosePartition or DeletePartition;
        }
    }

    /// <summary>For an actor that had put messages aside.</summary>
    public void EnqueueFirst(Envelope envelope)
    {
        lock (_gate)
        {
            (_first ??= []).Push(envelope);
        }
    }

    public bool TryDequeue(out Envelope envelope)
    {
        lock (_gate)
        {
            if (_first is { } first)
            {
                envelope = first.Pop();
                _first = first.Count > 0 ? first : null;
                return true;
            }

            if (!_messages.TryDequeue(out envelope))
            {
                _opensOrClosesLog = false;
                return false;
            }

            if (_messages.Count == 0 && _messages.Capacity > CapacityKept)
            {
                _messages.TrimExcess();
            }

            return true;
        }
    }

    public void CleanUp(IActorRef owner, IMessageQueue deadletters)
    {
        while (TryDequeue(out var envelope))
        {
            deadletters.Enqueue(owner, envelope);
        }
    }
}
