using ActorBroker.Kafka;
using ActorBroker.Kafka.Frames;
using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Wire;
using ActorBroker.Limits;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Replication;
using ActorBroker.Sessions.Authorization;
using ActorBroker.Sessions.Fetching;
using ActorBroker.Topics;
using ActorBroker.Validation;
using Akka.Actor;

namespace ActorBroker.Sessions;

/// <summary>One client request from arrival to response. It holds the response's place in the connection's order.</summary>
/// <remarks>Owner and only caller: the session's actor.</remarks>
internal sealed class PendingRequest(ClientSessionActor session, RequestHeader header, long requestNumber, int frameBytes) : IDisposable
{
    private readonly long _arrivedAt = session.ArrivedAt;
    private List<BatchLease>? _leases;
    private long _chargedBytes;

    public RequestHeader Header { get; } = header;

    /// <summary>The header of the DescribeCluster request in which a client of the previous release has sent this one, or null.</summary>
    public RequestHeader? Wrapper { get; init; }

    /// <summary>The request's sequence number in its connection. It routes the replies to inner requests, which are the messages that the
    /// handler sends to other actors.</summary>
    public long RequestNumber { get; } = requestNumber;

    /// <summary>The request's size, which counts against the connection's limit while it is in flight.</summary>
    public int FrameBytes { get; } = frameBytes;

    /// <summary>How many more bytes may be allocated for this request; see <see cref="ChargeMemory"/>.</summary>
    public int BytesAvailable => (int)Math.Max(0, Node.Settings.RequestBytesMax - _chargedBytes);

    public NodeServices Node => session.Node;

    /// <summary>The client's address.</summary>
    public string Client => session.Client;

    /// <summary>The software name that the connection sent in ApiVersions (KIP-511); empty if it sent none.</summary>
    public string ClientSoftware
    {
        get => session.ClientSoftware;
        set => session.ClientSoftware = value;
    }

    /// <summary>The session, as sender of the inner requests.</summary>
    public IActorRef Session => session.Reference;

    /// <summary>Set only on connections that another node has opened.</summary>
    public PeerAuthenticator? PeerAuth
    {
        get => session.PeerAuth;
        set => session.PeerAuth = value;
    }

    /// <summary>The client's identity and permissions.</summary>
    public SessionAuthentication Authentication => session.Authentication;

    /// <summary>Null if neither the request nor the response needs filtering by ACLs.</summary>
    public RequestAccess? Access { get; set; }

    /// <summary>The request and its response are raw SASL tokens without headers.</summary>
    public bool IsRawSaslToken { get; init; }

    /// <summary>The connection's producer sequences.</summary>
    public ProducerSequences Sequences => session.Sequences;

    /// <summary>The client's quotas.</summary>
    public SessionQuotas Quotas => session.Quotas;

    /// <summary>The connection's share of response memory.</summary>
    public LimitShare Replies => session.Replies;

    /// <summary>The fetches that the connection has parked in partitions.</summary>
    public PersistentFetches PersistentFetches => session.PersistentFetches;

    /// <summary>Receives the replies to inner requests; null if none is expected.</summary>
    public IReplyTarget? Target { get; private set; }

    /// <summary>Clock reading after which <see cref="IReplyTarget.OnTimeout"/> is called; <see cref="long.MaxValue"/>: never.</summary>
    public long Deadline { get; private set; } = long.MaxValue;

    public TimeSpan Age => Node.Clock.GetElapsedTime(_arrivedAt);

    public bool IsDone { get; private set; }

    /// <inheritdoc cref="ClientSessionActor.IsHeld"/>
    public bool HoldsLaterRequests
    {
        get => session.IsHeld;
        set => session.IsHeld = value;
    }

    /// <summary>Delays the completed response; <see cref="Timeout.InfiniteTimeSpan"/> withholds it. Used for fault injection and failed
    /// authentication.</summary>
    public TimeSpan ResponseDelay { get; set; }

    /// <summary>The bytes that the connection has counted for the response so far.</summary>
    public long CountedBytes { get; set; }

    /// <summary>The encoded response; null until it exists, and for a request that has none.</summary>
    public WireWriter? Response { get; private set; }

    public long ResponseBytes => Response?.Length ?? 0;

    /// <summary>The response's maximum size, charged to the connection's limit in advance.</summary>
    public long ReservedBytes { get; private set; }

    /// <summary>The connection's batches that await schema validation. Null if neither this topic nor an earlier one of the connection is
    /// validated.</summary>
    public ValidationQueue? ValidationQueueFor(TopicSettings topic) =>
        topic.Validation.IsOn ? session.Validation ??= new(Node.Validation!) : session.Validation;

    /// <summary>Marks the connection as a peer's, which has separate limits.</summary>
    public void ServeNode() => session.ServeNode();

    /// <summary>Reserves the response's maximum size. Call it before sending any inner request.</summary>
    public void Reserve(long bytes)
    {
        Check.That(ReservedBytes == 0 && bytes >= 0);
        ReservedBytes = bytes;
    }

    /// <summary>Leases a batch of this request for another actor. Call it only during dispatch, because the buffer is then
    /// reused.</summary>
    public BatchLease Lease(ReadOnlyMemory<byte> batch) => session.Lease(batch);

    /// <summary>Charges memory that was allocated for this request until the response is sent.</summary>
    public void ChargeMemory(int bytes)
    {
        session.Replies.ForceAcquire(bytes);
        _chargedBytes += bytes;
    }

    public RequestId SubRequestId(int subRequest) => new(RequestNumber, subRequest);

    /// <summary>Waits for replies to inner requests, not longer than <paramref name="timeout"/>.</summary>
    public void Await(IReplyTarget target, TimeSpan timeout)
    {
        Check.That(!IsDone);
        Target = target;
        Deadline = session.DeadlineIn(timeout);
    }

    /// <summary>Takes ownership of batches in the response, and releases them after it is sent.</summary>
    /// <param name="bytesTaken">Their charge against <see cref="Replies"/>, which is released too.</param>
    public void TakeOwnership(BatchLease lease, int bytesTaken)
    {
        (_leases ??= []).Add(lease);
        _chargedBytes += bytesTaken;
    }

    /// <summary>Sends the response. Call it once per request.</summary>
    public void Reply(IResponse response)
    {
        Check.That(!IsDone);
        if (IsRawSaslToken)
        {
            ReplyToken((SaslAuthenticateResponse)response);
            return;
        }

        Access?.Complete(this, response);
        response.ThrottleTimeMs = Quotas.Pause(Header.Key);
        var (header, body) = Wrapper is { } wrapper
            ? (wrapper, PreviousReleaseRequests.Wrap((IResponseWithError)response))
            : (Header, response);
        Response = new WireWriter();
        ResponseEncoder.Encode(Response, header.Key, header.Version, header.CorrelationId, body);
        ChargeResponseMemory(Response);
        Finish();
    }

    /// <summary>Responds to an unsupported ApiVersions version in the format of version 0, which every client can read (KIP-511).</summary>
    public void ReplyUnsupportedApiVersions(RequestTable table)
    {
        Response = new WireWriter();
        ResponseEncoder.Encode(Response, Header.Key, 0, Header.CorrelationId, table.Describe(ErrorCode.UnsupportedVersion));
        Finish();
    }

    /// <summary>Completes a request that has no response (Produce with acks=0).</summary>
    public void ReplyNothing()
    {
        Quotas.Pause(Header.Key);
        Finish();
    }

    /// <summary>Writes an entry to the audit log, if auditing is on.</summary>
    /// <param name="refusal">Null if the action was allowed.</param>
    /// <param name="user">Defaults to the authenticated user.</param>
    public void Audit(string action, string what, string? refusal = null, string? user = null) =>
        Node.Security.Audit?.Add(user ?? Authentication.Permissions.User, session.ClientAddress, Header.ClientId, action, what, refusal);

    /// <summary>Replaces the small request size limit that applies before authentication with the normal one.</summary>
    public void OnAuthenticated() => session.OnAuthenticated();

    /// <summary>Stops serving the connection, and closes it after this response.</summary>
    /// <param name="delay">How long to delay the response.</param>
    public void EndAfterResponse(TimeSpan delay)
    {
        ResponseDelay = delay;
        session.IsEnding = true;
    }

    /// <summary>Logs that the request, or a part of it, was permanently rejected.</summary>
    public void LogRejection(string why) => session.LogRejection(Header, why);

    /// <summary>Closes the connection, for errors that the protocol cannot express.</summary>
    public void CloseConnection(string why)
    {
        Finish();
        session.Close(why);
    }

    public void Dispose()
    {
        Response?.Dispose();
        Response = null;
        _leases?.ForEach(static lease => lease.Dispose());
        _leases = null;
        if (_chargedBytes > 0)
        {
            session.Replies.Release(_chargedBytes);
            _chargedBytes = 0;
        }
    }

    /// <summary>Raw tokens cannot carry an error, so a failure only closes the connection.</summary>
    private void ReplyToken(SaslAuthenticateResponse response)
    {
        if (response.ErrorCode == 0)
        {
            Response = new WireWriter();
            Response.WriteInt32(response.AuthBytes.Length);
            Response.WriteRaw(response.AuthBytes);
        }

        Finish();
    }

    /// <summary>Charges the memory that the response takes beyond its batches. A small response is already covered by the fixed overhead
    /// per request.</summary>
    private void ChargeResponseMemory(WireWriter response)
    {
        var bytes = response.Length - _chargedBytes;
        if (bytes > NodeLimits.RequestOverhead)
        {
            session.Replies.ForceAcquire(bytes);
            _chargedBytes += bytes;
        }
    }

    private void Finish()
    {
        IsDone = ResponseDelay == TimeSpan.Zero;
        Target = null;
        Deadline = long.MaxValue;
        if (IsDone)
        {
            Node.Times?.Add(Header.Key, Age);
        }

        if (ResponseDelay > TimeSpan.Zero)
        {
            Await(new DelayedResponse(this), ResponseDelay);
        }
    }

    private sealed class DelayedResponse(PendingRequest request) : IReplyTarget
    {
        public void OnReply(IReply reply) => OrphanedReplies.Release(reply, request.Replies);

        public void OnTimeout()
        {
            request.ResponseDelay = TimeSpan.Zero;
            request.Finish();
        }

        public void OnAbandoned()
        {
        }
    }
}

/// <summary>Takes the replies to the inner requests of one <see cref="PendingRequest"/>.</summary>
internal interface IReplyTarget
{
    void OnReply(IReply reply);

    /// <summary>The time given to <see cref="PendingRequest.Await"/> is over; it may be called again after a new <c>Await</c>.</summary>
    void OnTimeout();

    /// <summary>The connection is closing, so parked work should be cancelled.</summary>
    void OnAbandoned();
}
