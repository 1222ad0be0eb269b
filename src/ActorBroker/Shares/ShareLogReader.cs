using ActorBroker.Groups.Sharing;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using Akka.Actor;

namespace ActorBroker.Shares;

/// <summary>A share partition's requests to its log: one offset lookup and one read at a time. Late replies are dropped.</summary>
internal sealed class ShareLogReader(ShareServices node, PartitionRoute route, BatchCache cache, IActorRef self)
{
    private const int PauseMs = 500;

    private long _lastCorrelationId;
    private FindOffset? _lookup;
    private Fetch? _read;
    private long _pausedUntil;

    /// <summary>Where the last read ended, if that was the end of the log at the time.</summary>
    private long? _tail;

    /// <summary>When the pending lookup began, or null.</summary>
    public long? LookupStartedAt { get; private set; }

    public void FindLogStart() => Find(OffsetQuery.Earliest, 0, isCommittedOnly: false);

    public void FindLogEnd(ShareGroupConfig config) => Find(OffsetQuery.Latest, 0, config.IsCommittedOnly);

    public void FindFirstSince(long timestamp) => Find(OffsetQuery.AtTimestamp, timestamp, isCommittedOnly: false);

    public void FindResetOffset(ShareGroupConfig config)
    {
        var since = Math.Max(0, node.WallTime.ToUnixTimeMilliseconds() - (long)(config.ResetAge ?? default).TotalMilliseconds);
        var kind = config.ResetAge is not null ? OffsetQuery.AtTimestamp
            : config.OffsetReset == "earliest" ? OffsetQuery.Earliest : OffsetQuery.Latest;
        Find(kind, since, config.IsCommittedOnly);
    }

    public bool EndsLookup(RequestId id)
    {
        if (_lookup?.Id != id)
        {
            return false;
        }

        (_lookup, LookupStartedAt) = (null, null);
        return true;
    }

    /// <summary>Reads into the cache. At the end of the log, the read waits in the partition.</summary>
    public void Read(long from, bool isCommittedOnly)
    {
        if (_read?.From.Value != from && node.Now >= _pausedUntil)
        {
            CancelRead();
            _read = new Fetch(NextId(), new Offset(from), BatchCache.ReadBytes, 1, route.Epoch) { IsCommittedOnly = isCommittedOnly };
            route.Actor.Tell(_read, self);
        }
    }

    /// <summary>Reads what has been appended since the last read, if a fetch of that many records would get that far. The partition replies
    /// in order, so the records are cached before the round that begins next serves the fetch.</summary>
    public void RefreshTail(LockWindow window, int records)
    {
        if (_read is null && _tail is { } tail && tail >= window.Scanned && tail - window.Scanned < records && !cache.IsFull)
        {
            Read(tail, window.Config.IsCommittedOnly);
        }
    }

    public void OnFetched(Fetched fetched)
    {
        var from = _read?.From ?? Offset.None;
        if (EndsRead(fetched.Id, mayRepeat: fetched.Next > from) && fetched.Next > from)
        {
            cache.Add(from.Value, fetched);
            _tail = fetched.Next >= fetched.LastStable ? fetched.Next.Value : null;
        }
        else
        {
            fetched.Batches?.Dispose();
        }
    }

    /// <summary>Ends a read whose records cannot be read. It is repeated after a pause.</summary>
    /// <returns>The offset that it asked for; null if this is not the pending read.</returns>
    public long? EndUnreadable(RequestId id) => _read?.From.Value is { } from && EndsRead(id, mayRepeat: false) ? from : null;

    /// <returns>Whether the share partition must unload its state.</returns>
    public bool IsFatal(FetchRefused refused) => EndsLookup(refused.Id)
        || (EndsRead(refused.Id, mayRepeat: _read?.From < refused.LogStart)
            && refused.Error is not (FetchError.OffsetOutOfRange or FetchError.OffsetNotAvailable or FetchError.Overloaded));

    public void CancelRead()
    {
        if (_read is not null)
        {
            route.Actor.Tell(new AbandonFetch(_read.Id), self);
            _read = null;
        }
    }

    public void Cancel()
    {
        (_lookup, LookupStartedAt) = (null, null);
        CancelRead();
    }

    private bool EndsRead(RequestId id, bool mayRepeat)
    {
        if (_read?.Id != id)
        {
            return false;
        }

        (_read, _tail, _pausedUntil) = (null, null, mayRepeat ? 0 : node.Now + PauseMs);
        return true;
    }

    private void Find(OffsetQuery kind, long timestamp, bool isCommittedOnly)
    {
        _lookup = new FindOffset(NextId(), kind, timestamp, route.Epoch) { IsCommittedOnly = isCommittedOnly };
        LookupStartedAt = node.Now;
        route.Actor.Tell(_lookup, self);
    }

    private RequestId NextId() => new(++_lastCorrelationId, 0);
}
