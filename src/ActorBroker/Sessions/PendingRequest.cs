using ActorBroker.Kafka;
using ActorBroker.Kafka.Frames;
using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Wire;
using ActorBroker.Limits;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Replication;
using ActorBroker.Sessions.Fetching;
using ActorBroker.Sessions.Rights;
using Akka.Actor;

namespace ActorBroker.Sessions;

/// <summary>One request of a client, from its frame to its answer. Keeps the answer's place among the others of its connection.</summary>
/// <remarks>Owner and only caller: the session's actor.</remarks>
internal sealed class PendingRequest(ClientSessionActor session, RequestHeader header, long call, int frameBytes) : IDisposable
{
    private readonly long _arrivedAt = session.ArrivedAt;
    private List<BatchLease>? _leases;
    private long _held;

    public RequestHeader Header { get; } = header;

    /// <summary>Number of the call; replies carry it.</summary>
    public long Call { get; } = call;

    /// <summary>Size of the request, counted against the connection's limit while it is under way.</summary>
    public int FrameBytes { get; } = frameBytes;

    /// <summary>So many bytes may still be made of what came, see <see cref="HoldMore"/>.</summary>
    public int RoomLeft => (int)Math.Max(0, Node.Settings.RequestBytesMax - _held);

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

    /// <summary>Of a connection that another node has opened; null on all others.</summary>
    public PeerGate? Gate
    {
        get => session.Gate;
        set => session.Gate = value;
    }

    /// <summary>Who the client is, and what it may do.</summary>
    public SessionLogin Login => session.Login;

    /// <summary>Null: the client may ask for all that it asks for, and see all of the answer.</summary>
    public RequestAccess? Access { get; set; }

    /// <summary>It is a message of a login without a request around it, and so is its answer.</summary>
    public bool IsToken { get; init; }

    /// <summary>Of the connection.</summary>
    public ProducerSequences Sequences => session.Sequences;

    /// <summary>Of the client.</summary>
    public SessionQuotas Quotas => session.Quotas;

    /// <summary>For what is read for the answer.</summary>
    public LimitShare Replies => session.Replies;

    /// <summary>What the connection's consumer has asked partitions for.</summary>
    public StandingFetches Standing => session.Standing;

    /// <summary>Who takes the replies of the inner requests; null when none is expected.</summary>
    public IReplyTarget? Target { get; private set; }

    /// <summary>Clock reading after which <see cref="IReplyTarget.OnTimeout"/> is called; <see cref="long.MaxValue"/>: never.</summary>
    public long Deadline { get; private set; } = long.MaxValue;

    public bool IsDone { get; private set; }

    /// <summary>The answer is kept back for so long once it is there; <see cref="Timeout.InfiniteTimeSpan"/>: for ever. For tests of clients.</summary>
    public TimeSpan AnswerDelay { get; set; }

    /// <summary>What the connection has counted for the answer so far.</summary>
    public long CountedBytes { get; set; }

    /// <summary>The encoded answer; null while it is not there, and for a request without one.</summary>
    public WireWriter? Answer { get; private set; }

    public long AnswerBytes => Answer?.Length ?? 0;

    /// <summary>Bytes that the answer may come to have; counted against the connection's limit from the beginning.</summary>
    public long ReservedBytes { get; private set; }

    /// <summary>The connection is another node's from now on, with limits of its own.</summary>
    public void ServeNode() => session.ServeNode();

    /// <summary>Whether records that another node sends can be kept until they are written.</summary>
    public bool HasRoomForRecords => session.HasRoomForRecords;

    /// <summary>Says how large the answer may become. To be called before anything is asked for it.</summary>
    public void Reserve(long bytes)
    {
        Check.That(ReservedBytes == 0 && bytes >= 0);
        ReservedBytes = bytes;
    }

    /// <summary>A batch of this request for somebody else. Only while the request is being handled first: later its bytes are gone.</summary>
    public BatchLease Lease(ReadOnlyMemory<byte> batch) => session.Lease(batch);

    /// <summary>Counts, until the answer is sent, what was made of the request and is not in its own bytes.</summary>
    public void HoldMore(int bytes)
    {
        session.Replies.Take(bytes);
        _held += bytes;
    }

    public RequestId Part(int part) => new(Call, part);

    /// <summary>Waits for replies to inner requests, not longer than <paramref name="timeout"/>.</summary>
    public void Await(IReplyTarget target, TimeSpan timeout)
    {
        Check.That(!IsDone);
        Target = target;
        Deadline = session.DeadlineIn(timeout);
    }

    /// <summary>The batches are part of the answer and are given back once it is sent.</summary>
    /// <param name="bytesTaken">From <see cref="Replies"/>, for them; given back too.</param>
    public void Own(BatchLease lease, int bytesTaken)
    {
        (_leases ??= []).Add(lease);
        _held += bytesTaken;
    }

    /// <summary>Answers the client. Each request is answered once.</summary>
    public void Reply(IResponse response)
    {
        Check.That(!IsDone);
        if (IsToken)
        {
            ReplyToken((SaslAuthenticateResponse)response);
            return;
        }

        Access?.Complete(this, response);
        response.ThrottleTimeMs = Quotas.Pause(Header.Key);
        Answer = new WireWriter();
        ResponseEncoder.Encode(Answer, Header.Key, Header.Version, Header.CorrelationId, response);
        HoldAnswer(Answer);
        Finish();
    }

    /// <summary>Tells a client that asked for an unknown version of ApiVersions which ones there are: in the form of version 0,
    /// which every client can read (KIP-511).</summary>
    public void ReplyUnsupportedApiVersions(RequestTable table)
    {
        Answer = new WireWriter();
        ResponseEncoder.Encode(Answer, Header.Key, 0, Header.CorrelationId, table.Describe(ErrorCode.UnsupportedVersion));
        Finish();
    }

    /// <summary>Ends a request that has no answer (produce with acks 0).</summary>
    public void ReplyNothing()
    {
        Quotas.Pause(Header.Key);
        Finish();
    }

    /// <summary>Takes down what the client wanted, where that is wanted.</summary>
    /// <param name="refusal">Null: it may.</param>
    /// <param name="user">Null: who the client is.</param>
    public void Audit(string action, string what, string? refusal = null, string? user = null) =>
        Node.Security.Audit?.Add(user ?? Login.Rights.User, session.ClientAddress, Header.ClientId, action, what, refusal);

    /// <summary>The client has said who it is: its requests may be as large as those of others.</summary>
    public void LoggedIn() => session.LoggedIn();

    /// <summary>Nothing more is served on the connection, which ends when the answer is sent.</summary>
    /// <param name="delay">So long the client waits for it.</param>
    public void EndAfterAnswer(TimeSpan delay)
    {
        AnswerDelay = delay;
        session.IsEnding = true;
    }

    /// <summary>Says in the node's log that the request, or a part of it, was refused for good.</summary>
    public void TellRefusal(string why) => session.TellRefusal(Header, why);

    /// <summary>Ends the connection: the protocol has no other way to tell this client.</summary>
    public void CloseConnection(string why)
    {
        Finish();
        session.Close(why);
    }

    public void Dispose()
    {
        Answer?.Dispose();
        Answer = null;
        _leases?.ForEach(static lease => lease.Dispose());
        _leases = null;
        if (_held > 0)
        {
            session.Replies.Give(_held);
            _held = 0;
        }
    }

    /// <summary>A refusal has no form there: the connection just ends.</summary>
    private void ReplyToken(SaslAuthenticateResponse response)
    {
        if (response.ErrorCode == 0)
        {
            Answer = new WireWriter();
            Answer.WriteInt32(response.AuthBytes.Length);
            Answer.WriteRaw(response.AuthBytes);
        }

        Finish();
    }

    /// <summary>Counts what the answer takes beside the batches. A small one is counted with its request.</summary>
    private void HoldAnswer(WireWriter answer)
    {
        var bytes = answer.Length - _held;
        if (bytes > NodeLimits.RequestOverhead)
        {
            session.Replies.Take(bytes);
            _held += bytes;
        }
    }

    private void Finish()
    {
        IsDone = AnswerDelay == TimeSpan.Zero;
        Target = null;
        Deadline = long.MaxValue;
        if (IsDone)
        {
            Node.Times?.Add(Header.Key, Node.Clock.GetElapsedTime(_arrivedAt));
        }

        if (AnswerDelay > TimeSpan.Zero)
        {
            Await(new KeptBack(this), AnswerDelay);
        }
    }

    private sealed class KeptBack(PendingRequest request) : IReplyTarget
    {
        public void OnReply(IReply reply) => ReplyReturns.GiveBack(reply, request.Replies);

        public void OnTimeout()
        {
            request.AnswerDelay = TimeSpan.Zero;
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

    /// <summary>The connection is closing: parked work elsewhere should be taken back.</summary>
    void OnAbandoned();
}
