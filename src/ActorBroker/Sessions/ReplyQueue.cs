namespace ActorBroker.Sessions;

/// <summary>A connection's requests in arrival order, which is also the response order.</summary>
/// <remarks>Owner: the session's actor. A ring buffer indexed by the consecutive request numbers.</remarks>
internal sealed class ReplyQueue
{
    private PendingRequest?[] _ring = new PendingRequest?[16];
    private long _first;
    private long _next;

    public int Length => (int)(_next - _first);

    public PendingRequest? Oldest => Find(_first);

    /// <summary>The size of the requests in flight.</summary>
    public long RequestBytes { get; private set; }

    /// <summary>The actual or reserved size of the pending responses.</summary>
    public long ResponseBytes { get; private set; }

    /// <summary>The memory that the pending requests are charged in the node's limit.</summary>
    public long CountedBytes => RequestBytes + ((long)Length * NodeLimits.RequestOverhead);

    /// <summary>Number that the next request must have.</summary>
    public long NextRequestNumber => _next;

    /// <summary>The memory that a request is charged in the node's limit.</summary>
    public static long CountedBytesOf(PendingRequest request) => request.FrameBytes + NodeLimits.RequestOverhead;

    public void Add(PendingRequest request)
    {
        Check.That(request.RequestNumber == _next);
        if (Length == _ring.Length)
        {
            Grow();
        }

        _ring[_next & (_ring.Length - 1)] = request;
        _next++;
        RequestBytes += request.FrameBytes;
    }

    /// <summary>The request with this number; null if its response was already sent.</summary>
    public PendingRequest? Find(long requestNumber) =>
        requestNumber >= _first && requestNumber < _next ? _ring[requestNumber & (_ring.Length - 1)] : null;

    public bool HasUnanswered()
    {
        for (var requestNumber = _first; requestNumber < _next; requestNumber++)
        {
            if (Find(requestNumber) is { IsDone: false })
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Dequeues the oldest request if it is complete.</summary>
    public bool TryTakeDone(out PendingRequest request)
    {
        request = null!;
        if (Length == 0 || _ring[_first & (_ring.Length - 1)] is not { IsDone: true } oldest)
        {
            return false;
        }

        _ring[_first & (_ring.Length - 1)] = null;
        _first++;
        RequestBytes -= oldest.FrameBytes;
        ResponseBytes -= oldest.CountedBytes;
        request = oldest;
        return true;
    }

    /// <summary>Updates the size counted for a request's response, unless it has been dequeued.</summary>
    public void Count(PendingRequest request)
    {
        if (request.RequestNumber < _first)
        {
            return;
        }

        var bytes = request.IsDone ? request.ResponseBytes : request.ReservedBytes;
        ResponseBytes += bytes - request.CountedBytes;
        request.CountedBytes = bytes;
    }

    /// <summary>Visits all requests, oldest first.</summary>
    public void ForEach(Action<PendingRequest> visit)
    {
        for (var requestNumber = _first; requestNumber < _next; requestNumber++)
        {
            visit(_ring[requestNumber & (_ring.Length - 1)]!);
        }
    }

    private void Grow()
    {
        var larger = new PendingRequest?[_ring.Length * 2];
        for (var requestNumber = _first; requestNumber < _next; requestNumber++)
        {
            larger[requestNumber & (larger.Length - 1)] = _ring[requestNumber & (_ring.Length - 1)];
        }

        _ring = larger;
    }
}
