using ActorBroker.Messages;
using ActorBroker.Replication;
using Akka.Actor;

namespace ActorBroker.Partitions;

/// <summary>Questions that only a leader may answer that has not been replaced, as one may have been that stood still or was cut off: they wait until others have
/// confirmed that this one still leads (Raft's read index, Ongaro's thesis 6.4).</summary>
/// <remarks>Owner: a leader. They are a <see cref="FindOffset"/> that asks for it, and a <see cref="Fetch"/> from beyond the log's end: whoever hears that there is no such offset
/// begins anew at the log's start or end, and the next leader may have it. A consumer that may have a later leader's epoch says so (KIP-320) and does not come here; old
/// clients say nothing.</remarks>
internal sealed class DoubtedQuestions(ReplicatedLog replica)
{
    private readonly Queue<(IActorRef Client, RequestId Id, IPartitionMessage Question, long Mark)> _waiting = [];

    public int Count => _waiting.Count;

    public void Add(IActorRef client, RequestId id, IPartitionMessage question) => _waiting.Enqueue((client, id, question, replica.MarkLeadership()));

    /// <summary>Takes back the next one that came while this replica led for sure.</summary>
    public bool TryTake(out IActorRef client, out IPartitionMessage question)
    {
        if (_waiting.TryPeek(out var next) && replica.HasLedSince(next.Mark))
        {
            (client, _, question, _) = _waiting.Dequeue();
            return true;
        }

        (client, question) = (null!, null!);
        return false;
    }

    /// <summary>Takes back all, in doubt.</summary>
    public IEnumerable<(IActorRef Client, RequestId Id)> TakeAll()
    {
        while (_waiting.TryDequeue(out var next))
        {
            yield return (next.Client, next.Id);
        }
    }
}
