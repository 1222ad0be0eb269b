using ActorBroker.Limits;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using Akka.Actor;

namespace ActorBroker.Sessions.Fetching;

/// <summary>A connection's fetches that stay parked in their partitions between requests. A partition replies only on a change, so idle
/// partitions cost no messages.</summary>
/// <remarks>Owner: the session's actor. Serves one request at a time, and only requests for many partitions: with few, a direct fetch saves
/// a round trip.</remarks>
/// <param name="limit">Limits the parked fetches of all connections.</param>
internal sealed class StandingFetches(IActorRef session, SharedLimit limit)
{
    /// <summary>The call number that marks a fetch as belonging to no request.</summary>
    private const long Call = -1;
    private const long NoRequest = -1;

    private readonly Dictionary<TopicPartition, SentFetch> _byName = [];
    private readonly Dictionary<int, SentFetch> _byNumber = [];
    private readonly LimitShare _count = new(limit);
    private long _currentCall = NoRequest;
    private int _last;

    public static bool IsStanding(RequestId id) => id.Call == Call;

    /// <summary>The partitions for which the consumer was redirected to a follower.</summary>
    public PreferredReadReplicas Referrals { get; } = new();

    /// <summary>Fetches are parked, but no request uses them.</summary>
    public bool IsIdle => _currentCall == NoRequest && _byName.Count > 0;

    /// <summary>The number of the request that waits for this reply.</summary>
    public long CallOf(RequestId id) => IsStanding(id) ? _currentCall : id.Call;

    /// <summary>False while they serve another request.</summary>
    public bool TryUse(long call)
    {
        if (_currentCall != NoRequest)
        {
            return false;
        }

        _currentCall = call;
        return true;
    }

    /// <summary>Reuses the partition's parked fetch, or sends a new one.</summary>
    /// <param name="fetch">Its ID is ignored.</param>
    /// <returns>Null: another part of the request has it.</returns>
    public SentFetch? Ask(TopicPartition name, PartitionRoute route, Fetch fetch, int part)
    {
        if (_byName.TryGetValue(name, out var sent))
        {
            if (sent.Part != SentFetch.Unused)
            {
                return null;
            }

            if (sent.IsEquivalentTo(route, fetch))
            {
                sent.Part = part;
                return sent;
            }

            Abandon(sent);
        }

        sent = new SentFetch(name, route, fetch with { Id = new RequestId(Call, ++_last) }) { Part = part };
        _byName.Add(name, sent);
        _byNumber.Add(_last, sent);
        _count.Take(1);
        sent.Send(session);
        return sent;
    }

    public SentFetch? Find(RequestId id) => _byNumber.GetValueOrDefault(id.Part);

    /// <summary>Forgets a fetch that the partition has completed.</summary>
    public void Remove(SentFetch sent)
    {
        _byName.Remove(sent.Name);
        _byNumber.Remove(sent.Id.Part);
        _count.Give(1);
    }

    public void Abandon(SentFetch sent)
    {
        Remove(sent);
        sent.Abandon(session);
    }

    /// <summary>Cancels the fetches that the current request does not use.</summary>
    public void AbandonUnused()
    {
        foreach (var (_, sent) in _byNumber)
        {
            if (sent.Part == SentFetch.Unused)
            {
                Abandon(sent);    // Dictionary allows removal during enumeration
            }
        }
    }

    /// <summary>Ends the current request. Parked fetches stay parked while the limit allows.</summary>
    public void Leave()
    {
        _currentCall = NoRequest;
        foreach (var (_, sent) in _byNumber)
        {
            sent.Part = SentFetch.Unused;
            if (limit.Used > limit.Max || sent.State != FetchState.Parked)
            {
                Abandon(sent);
            }
        }
    }

    /// <summary>Handles a partition's reply when no request is waiting.</summary>
    public void OnReply(IReply reply)
    {
        if (IsStanding(reply.Id) && Find(reply.Id) is { } sent)
        {
            if (reply is FetchParked { IsShortOfMemory: false } parked)
            {
                sent.OnParked(parked);
            }
            else
            {
                Remove(sent);    // the next request fetches it again
            }
        }
    }

    /// <summary>Cancels all fetches.</summary>
    public void Close()
    {
        foreach (var (_, sent) in _byNumber)
        {
            sent.Abandon(session);
        }

        _byName.Clear();
        _byNumber.Clear();
        _count.Close();
    }
}
