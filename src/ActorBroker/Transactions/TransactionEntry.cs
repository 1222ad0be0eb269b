using System.Collections.Immutable;
using ActorBroker.Messages;
using Akka.Actor;

namespace ActorBroker.Transactions;

/// <summary>A transactional id as its coordinator has it.</summary>
internal sealed class TransactionEntry(string id)
{
    public string Id => id;

    /// <summary>As it is stored.</summary>
    public TransactionState State { get; set; } = TransactionState.None;

    /// <summary>When the open transaction began, on the monotonic clock: a step of the time of day must not end or prolong it.</summary>
    public TimeSpan OpenedAt { get; set; }

    /// <summary>A change is being stored: others have to wait.</summary>
    public bool IsStoring { get; set; }

    /// <summary>What comes meanwhile, to be stored next.</summary>
    public List<JoiningPartitions> Joining { get; } = [];

    /// <summary>Offset of the record that decided how the last transaction ends: higher for each of them.</summary>
    public long Number { get; set; } = -1;

    /// <summary>Partitions that do not know yet how it ended.</summary>
    public HashSet<TopicPartition> Untold { get; set; } = [];

    /// <summary>When they were told last; reading of the coordinator's clock.</summary>
    public TimeSpan ToldAt { get; set; }

    /// <summary>Who ended it, and waits until all partitions know; null: nobody.</summary>
    public (IActorRef Client, RequestId Id, TimeSpan Until)? Waiting { get; set; }

    /// <summary>Tells who waits that it has ended.</summary>
    public void Answer()
    {
        if (Waiting is { } waiting)
        {
            Waiting = null;
            var (producerId, epoch) = State.Successor;
            waiting.Client.Tell(new ProducerBegun(waiting.Id, TransactionError.None, producerId, epoch));
        }
    }
}

/// <summary>Partitions that a producer is about to write to in its transaction.</summary>
/// <param name="Answer">Called once.</param>
internal sealed record JoiningPartitions(long ProducerId, short ProducerEpoch, ImmutableArray<TopicPartition> Partitions, Action<TransactionError> Answer);
