using ActorBroker.Limits;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using Akka.Actor;

namespace ActorBroker.Sessions.Fetching;

/// <summary>A connection's fetches that stay parked (waiting for records) in their partition actors between requests. A partition replies
/// only on a change, so idle partitions cost no messages.</summary>
/// <remarks>Owner: the session's actor. Serves one request at a time, and only requests for several partitions: with one, a direct fetch
/// saves a round trip.</remarks>
/// <param name="limit">Limits the parked fetches of all connections.</param>
internal sealed class PersistentFetches(IActorRef session, SharedLimit limit)
{
    /// <summary>The request number that marks a fetch as belonging to no request.</summary>
    private const long PersistentRequestNumber = -1;
    private const long NoRequest = -1;

    private readonly Dictionary<TopicPartition, SentFetch> _byName = [];
    private readonly Dictionary<int, SentFetch> _byNumber = [];
    private readonly LimitShare _count = new(limit);
    private long _currentRequestNumber = NoRequest;
    private int _last;

    public static bool IsPersistent(RequestId id) => id.Call == PersistentRequestNumber;

    /// <summary>The partitions for which the consumer was redirected to a follower.</summary>
    public PreferredReadReplicas ReplicaRedirects { get; } = new();

    /// <summary>Fetches are parked, but no request uses them.</summary>
    public bool IsIdle => _currentRequestNumber == NoRequest && _byName.Count > 0;

    /// <summary>The number of the request that waits for this reply.</summary>
    public long RequestNumberOf(RequestId id) => IsPersistent(id) ? _currentRequestNumber : id.Call;

    /// <summary>Returns false while the fetches serve another request.</summary>
    public bool TryUse(long requestNumber)
    {
        if (_currentRequestNumber != NoRequest)
        {
            return false;
        }

        _currentRequestNumber = requestNumber;
        return true;
    }

    /// <summary>Reuses the partition's parked fetch, or sends a new one.</summary>
    /// <param name="fetch">Its ID is ignored.</param>
    /// <returns>Null if another entry of the request uses that fetch.</returns>
    public SentFetch? SendOrReuse(TopicPartition name, PartitionRoute route, Fetch fetch, int part)
    {
        if (_byName.TryGetValue(name, out var sent))
        {
            if (sent.PartIndex != SentFetch.Unused)
            {
                return null;
            }

            if (sent.IsEquivalentTo(route, fetch))
            {
                sent.PartIndex = part;
                return sent;
            }

            Abandon(sent);
        }

        sent = new SentFetch(name, route, fetch with { Id = new RequestId(PersistentRequestNumber, ++_last) }) { PartIndex = part };
        _byName.Add(name, sent);
        _byNumber.Add(_last, sent);
        _count.ForceAcquire(1);
        sent.Send(session);
        return sent;
    }

    public SentFetch? Find(RequestId id) => _byNumber.GetValueOrDefault(id.Part);

    /// <summary>Forgets a fetch that the partition has completed.</summary>
    public void Remove(SentFetch sent)
    {
        _byName.Remove(sent.Name);
        _byNumber.Remove(sent.Id.Part);
        _count.Release(1);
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
            if (sent.PartIndex == SentFetch.Unused)
            {
                Abandon(sent);    // Dictionary allows removal during enumeration
            }
        }
    }

    /// <summary>Ends the current request. Parked fetches stay parked while the limit allows.</summary>
    public void Leave()
    {
        _currentRequestNumber = NoRequest;
        foreach (var (_, sent) in _byNumber)
        {
            sent.PartIndex = SentFetch.Unused;
            if (limit.Used > limit.Max || sent.State != FetchState.Parked)
            {
                Abandon(sent);
            }
        }
    }

    /// <summary>Handles a partition's reply when no request is waiting.</summary>
    public void OnReply(IReply reply)
    {
        if (IsPersistent(reply.Id) && Find(reply.Id) is { } sent)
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
