using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using Akka.Actor;

namespace ActorBroker.Sessions.Fetching;

internal enum FetchState
{
    Asked,
    Parked,

    /// <summary>Parked, because there is no memory to read what is there.</summary>
    Short,
}

/// <summary>A fetch that a partition has, and what it has said about it.</summary>
/// <remarks>Owner: the session's actor.</remarks>
internal sealed class SentFetch(TopicPartition name, PartitionRoute route, Fetch message)
{
    /// <summary>Of no request.</summary>
    public const int Unused = -1;

    public TopicPartition Name => name;

    public RequestId Id => message.Id;

    /// <summary>Number of the part that waits for it, in the request under way.</summary>
    public int Part { get; set; } = Unused;

    public FetchState State { get; private set; }

    /// <summary>Bytes that the partition said it has; some that have more say 1.</summary>
    public long Available { get; private set; }

    public Offset HighWatermark { get; private set; } = Offset.None;

    public Offset LogStart { get; private set; } = Offset.None;

    public Offset LastStable { get; private set; } = Offset.None;

    /// <summary>Whether such a fetch would get the same answers.</summary>
    public bool IsAs(PartitionRoute now, Fetch fetch) =>
        route.IsSameTerm(now) && message.From == fetch.From && message.BytesMax == fetch.BytesMax && message.BytesMin == fetch.BytesMin
        && message.CurrentEpoch == fetch.CurrentEpoch && message.IsCommittedOnly == fetch.IsCommittedOnly
        && message.DelayedRecords == fetch.DelayedRecords;

    public void Send(IActorRef session) => route.Actor.Tell(message, session);

    public void Complete(int bytesMax, bool isLimitHard, IActorRef session)
    {
        State = FetchState.Asked;
        route.Actor.Tell(new CompleteFetch(Id, bytesMax) { IsLimitHard = isLimitHard }, session);
    }

    public void Abandon(IActorRef session) => route.Actor.Tell(new AbandonFetch(Id), session);

    public void OnParked(FetchParked parked)
    {
        State = parked.IsShortOfMemory ? FetchState.Short : FetchState.Parked;
        (Available, HighWatermark, LogStart, LastStable) = (parked.Available, parked.HighWatermark, parked.LogStart, parked.LastStable);
    }
}
