using System.Runtime.CompilerServices;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Frames;
using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Wire;
using ActorBroker.Limits;
using ActorBroker.Log;
using ActorBroker.Replication;
using ActorBroker.Sessions.Fetching;
using ActorBroker.Sessions.Transport;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Sessions;

/// <summary>One Kafka client's connection. Produce path 1/7: reads frames, hands them to their handler, keeps the order of answers.</summary>
/// <remarks>Receives nothing more while too many requests, or too many bytes of requests or answers, are under way: the client
/// is slowed down by its own socket. Bytes that are not the protocol end the connection with one line in the log.</remarks>
internal sealed class ClientSessionActor : ReceiveActor, IWithTimers
{
    /// <summary>A client of which so much comes at a time has probably sent more meanwhile: it is not waited for, but looked at.</summary>
    private const int BulkBytes = 4 * ByteSizes.KiB;

    private readonly IClientConnection _connection;
    private readonly RequestTable _table;
    private readonly ClientLog _log;
    private readonly ReplyQueue _requests = new();
    private readonly SessionClock _clock;
    private readonly ReceiveBuffer _received;
    private readonly AnswerSender _sender;
    private readonly Action _onReadable;
    private SharedLimit _memory;
    private LimitTurn _turn;
    private ValueTaskAwaiter _waits;
    private bool _isWaiting;
    private bool _mayHoldMore;
    private bool _isClosed;
    private long _nextTick = long.MaxValue;
    private bool _isStarting;

    /// <param name="clock">Of this session; who keeps it tells <see cref="SessionCheck"/> when its time has come.</param>
    public ClientSessionActor(IClientConnection connection, NodeServices node, RequestTable table, SessionClock clock)
    {
        _connection = connection;
        _table = table;
        Node = node;
        Reference = Self;
        Replies = new LimitShare(node.Limits.Replies);
        Standing = new StandingFetches(Self, node.Limits.StandingFetches);
        _clock = clock;
        Login = new SessionLogin(node, connection);
        _log = new ClientLog(Context.GetLogger(), connection, node, Login);
        Quotas = new SessionQuotas(node, connection.Address, pause => Timers.StartSingleTimer(nameof(PauseOver), new PauseOver(), pause), _log);
        _isStarting = node.IsStarting;
        _memory = node.Limits.Requests;
        _turn = new LimitTurn(_memory, Self);
        _received = new ReceiveBuffer(RequestBytesMax, _memory, _turn);
        var self = Self;
        _onReadable = () => self.Tell(Readable.Instance, self);
        _sender = new AnswerSender(connection, _requests, () => self.Tell(Sent.Instance, self), bytes => _memory.Give(bytes));
        Receive<Readable>(_ => OnReadable());
        Receive<Sent>(_ => OnSent());
        Receive<IReply>(OnReply);
        Receive<DeadlineTick>(_ => OnDeadlineTick());
        Receive<RoomFree>(_ => OnRoomFree());
        Receive<PauseOver>(_ => OnPauseOver());
        Receive<SessionCheck>(_ => OnCheck());
        Receive<CutConnection>(OnCut);
        Receive<ServeClients>(_ => OnServeClients());
        Receive<StartTakesLong>(_ => Stop());    // another node may answer at once: a client that waited here would not ask it
    }

    public NodeServices Node { get; }

    public IActorRef Reference { get; }

    /// <summary>The client's address.</summary>
    public string Client => _connection.Client;

    /// <summary>The same without the port.</summary>
    public string ClientAddress => _connection.Address;

    public SessionLogin Login { get; }

    /// <summary>Of a connection that another node has opened; null on all others.</summary>
    public PeerGate? Gate { get; set; }

    /// <inheritdoc cref="PendingRequest.ClientSoftware"/>
    public string ClientSoftware { get; set; } = "";

    /// <summary>Nothing more is served; when all answers are sent the connection ends.</summary>
    public bool IsEnding { get; set; }

    public ProducerSequences Sequences { get; } = new();

    /// <summary>Whether this node can take more records from others: what they have sent beside the present request, and no partition has written yet, is
    /// within the limit.</summary>
    public bool HasRoomForRecords => Node.Limits.Peers.Used - CountedBytes - _received.Size < Node.Settings.InFlightBytesTotalMax;

    /// <summary>Reading of the node's clock when the last bytes came: requests that come together share it, which is cheaper than one each.</summary>
    public long ArrivedAt { get; private set; }

    /// <summary>What this connection holds of the node's memory for answers.</summary>
    public LimitShare Replies { get; }

    public SessionQuotas Quotas { get; }

    /// <summary>What this connection's consumer has asked partitions for.</summary>
    public StandingFetches Standing { get; }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>The client has to pause, and no request of it has begun to come.</summary>
    private bool IsResting => Quotas.IsPaused && !_received.HasBytes;

    /// <summary>What the requests under way, and those whose answers are being sent, count for.</summary>
    private long CountedBytes => _requests.CountedBytes + _sender.CountedBytes;

    private int RequestBytesMax => Login.IsWanted ? SessionLogin.RequestBytesMax : Node.Settings.RequestBytesMax;

    /// <summary>What the next frame asks for; null while that has not come.</summary>
    private ApiKey? ClaimedKey => Login.ExpectsToken ? ApiKey.SaslAuthenticate : _received.ClaimedKey;

    /// <summary>A client's first question has come before the node has started: it is answered then, if that is soon.</summary>
    private bool IsHeld => _isStarting && ClaimedKey is { } key and not ApiKey.ApiVersions && !RequestTable.IsForPeers(key);

    private bool IsBusy =>
        IsHeld
        || IsEnding
        || Quotas.IsHeldBack
        || _requests.Length >= Node.Settings.InFlightRequestsMax
        || _requests.RequestBytes >= Node.Settings.InFlightBytesMax
        || _sender.Bytes + _requests.AnswerBytes >= Node.Settings.ReplyBytesMax
        || (_requests.Length + _sender.Count > 0 && _memory.IsFull)
        || (Replies.Held > 0 && Replies.Limit.IsFull);

    /// <summary>A clock reading that far in the future, for <see cref="PendingRequest.Deadline"/>.</summary>
    public long DeadlineIn(TimeSpan timeout)
    {
        var deadline = Now() + (long)Math.Max(1, Math.Ceiling(timeout.TotalMilliseconds));
        if (deadline < _nextTick)
        {
            _nextTick = deadline;
            Timers.StartSingleTimer(nameof(DeadlineTick), new DeadlineTick(), timeout > TimeSpan.Zero ? timeout : TimeSpan.FromMilliseconds(1));
        }

        return deadline;
    }

    /// <summary>A batch of the request that is being handled, without copying it when that pays.</summary>
    public BatchLease Lease(ReadOnlyMemory<byte> batch) => _received.Lease(batch);

    /// <summary>Another node is at the other end: its records must not wait for clients, whose records may wait for them.</summary>
    public void ServeNode()
    {
        var held = CountedBytes;
        _memory.Give(held);
        _memory = Node.Limits.Peers;
        _memory.Take(held);
        _turn.End();
        _turn = new LimitTurn(_memory, Self);
        _received.Use(Math.Max(Node.Settings.RequestBytesMax, PeerHandshake.FrameBytesMax), _memory, _turn);
    }

    public void LoggedIn() => _received.Use(RequestBytesMax, _memory, _turn);

    /// <summary>Ends the connection after telling why in one line.</summary>
    public void Close(string why)
    {
        if (!_isClosed)
        {
            _log.TellClosed(why);
            Stop();
        }
    }

    /// <inheritdoc cref="ClientLog.TellRefusal"/>
    public void TellRefusal(RequestHeader header, string why) => _log.TellRefusal(header, why);

    protected override bool AroundReceive(Receive receive, object message)
    {
        var began = Quotas.BeginWork();
        var isHandled = base.AroundReceive(receive, message);
        Quotas.EndWork(began);
        return isHandled;
    }

    protected override void PreStart()
    {
        _clock.Start(Now());
        ReceiveMore();
    }

    protected override void PostStop()
    {
        _isClosed = true;
        _connection.Dispose();
        _requests.ForEach(request =>
        {
            request.Target?.OnAbandoned();
            request.Dispose();
        });
        _received.Release();
        Standing.Close();

        // What is being sent is not given back to the pool: the system may still read it.
        _memory.Give(CountedBytes);
        Replies.Close();
        if (Gate?.Peer is { } peer)
        {
            Node.Peers!.Replicas.OnHungUp(peer);
        }
    }

    /// <summary>Waits without a part of the buffer that the system writes into: a connection that falls quiet gives it back just so.</summary>
    private void ReceiveMore()
    {
        if (_isWaiting || _isClosed)
        {
            return;
        }

        if (IsBusy)
        {
            _turn.End();    // others need not wait for what this session waits for
            return;
        }

        _isWaiting = true;
        if (_mayHoldMore)
        {
            _onReadable();    // behind what others have told this session meanwhile
            return;
        }

        TellWhenReadable(_connection.WaitAsync());
    }

    private void TellWhenReadable(ValueTask wait)
    {
        _waits = wait.GetAwaiter();
        if (_waits.IsCompleted)
        {
            _onReadable();
        }
        else
        {
            _waits.UnsafeOnCompleted(_onReadable);
        }
    }

    private void OnReadable()
    {
        _isWaiting = false;
        if (!_mayHoldMore)
        {
#pragma warning disable RS0030 // the operation has completed: nothing blocks
            _waits.GetResult();
#pragma warning restore RS0030
        }

        _mayHoldMore = true;
        if (IsResting)
        {
            _received.Release();    // until OnPauseOver
            return;
        }

        if (!_received.MakeRoom())
        {
            WaitForRoom();
            return;
        }

        var room = Quotas.IsPaused ? _received.FreeForFrame : _received.Free;
        var count = _connection.Receive(room.Span);
        if (count == ReceiveOutcome.End)
        {
            OnConnectionEnded();
            return;
        }

        _mayHoldMore = count >= Math.Min(room.Length, BulkBytes);
        if (count > 0)
        {
            ArrivedAt = Node.Clock.GetTimestamp();
            _clock.Received(MillisecondsAt(ArrivedAt));
            _received.Received(count);
            ServeReceived();
            _received.GrowIfFilled(count);
        }

        ReceiveMore();
    }

    /// <summary>Whose turn it is keeps all others waiting until its request is complete.</summary>
    private void WaitForRoom()
    {
        if (Gate?.Peer is null && Login.IsStranger())
        {
            Close($"it is unauthenticated or has no permissions, and there is no room for its request of {_received.ClaimedLength} bytes now (broker.kafka.in-flight-bytes-total-max)");
            return;
        }

        _turn.Queue();
    }

    private void ServeReceived()
    {
        while (!_isClosed && !IsBusy && !(ClaimedKey is { } key && !RequestTable.IsForPeers(key) && Quotas.HoldBack(key)))
        {
            var outcome = _received.TryTake(out var frame);
            if (outcome == FrameOutcome.Frame)
            {
                Serve(frame);
                continue;
            }

            if (outcome == FrameOutcome.Incomplete)
            {
                RefuseTooLarge(ClaimedKey, _received.ClaimedLength);
            }
            else
            {
                Close(OtherProtocol.Explain(_received.ClaimedLength)
                    ?? $"a request of {_received.ClaimedLength} bytes; the limit is {RequestBytesMax} ({(Login.IsWanted ? "before authentication" : "broker.kafka.request-bytes-max")})");
            }

            break;
        }

        if (IsHeld)
        {
            Timers.StartSingleTimer(nameof(StartTakesLong), new StartTakesLong(), StartTakesLong.After);
        }

        SendDone();
    }

    /// <summary>Ends the connection when a request is too large for its kind or its client, if possible before all of it is there.</summary>
    private bool RefuseTooLarge(ApiKey? key, int bytes)
    {
        if (Gate?.Peer is null && Login.WhyTooLarge(key, bytes) is { } why)
        {
            Close(why);
            return true;
        }

        return false;
    }

    private void Serve(ReadOnlyMemory<byte> frame)
    {
        _clock.Requested();
        if (Login.ExpectsToken)
        {
            ServeToken(frame);
            return;
        }

        var reader = new WireReader(frame);
        if (!RequestHeader.TryRead(ref reader, out var header, _log.ClientId))
        {
            Close($"a request header that cannot be read ({frame.Length} bytes)");
            return;
        }

        _log.ClientId = header.ClientId;
        if (RefuseTooLarge(header.Key, frame.Length))
        {
            return;
        }

        if (Login.Admit(header.Key, header.ClientId) is { } refusal)
        {
            Close(refusal);
            return;
        }

        var request = new PendingRequest(this, header, _requests.NextCall, frame.Length);
        if (_table.Find(header.Key) is not { } handler)
        {
            Close($"request {(short)header.Key} ({header.Key}) v{header.Version} is not served here");
            return;
        }

        if (header.Version < handler.Min || header.Version > handler.Max)
        {
            ServeUnknownVersion(request, handler);
            return;
        }

        var body = RequestDecoder.Decode(header, ref reader);
        if (body is null || reader.Error != WireError.None)
        {
            Close($"a {header.Key} v{header.Version} request that cannot be read: {reader.Error}");
            return;
        }

        if (!RequestTable.IsForPeers(header.Key))
        {
            Quotas.Meet(header.ClientId, Login.Rights.User);
        }

        Add(request);
        request.Admit(handler, body, reader.LongestString);
        Quotas.Pause(header.Key);    // before the answer: what follows would come meanwhile
        _requests.Count(request);
    }

    /// <summary>A message of a login, without a request around it.</summary>
    private void ServeToken(ReadOnlyMemory<byte> frame)
    {
        var header = new RequestHeader(ApiKey.SaslAuthenticate, 0, 0, _log.ClientId);
        var request = new PendingRequest(this, header, _requests.NextCall, frame.Length) { IsToken = true };
        Add(request);
        _table.Find(header.Key)!.Handle(request, new SaslAuthenticateRequest { AuthBytes = frame });
        _requests.Count(request);
    }

    private void ServeUnknownVersion(PendingRequest request, RequestHandler handler)
    {
        var header = request.Header;
        if (header.Key == ApiKey.ApiVersions)
        {
            Add(request);
            request.ReplyUnsupportedApiVersions(_table);
            _requests.Count(request);
        }
        else
        {
            Close($"{header.Key} v{header.Version}: versions {handler.Min} to {handler.Max} are served");
        }
    }

    private void Add(PendingRequest request)
    {
        _requests.Add(request);
        _memory.Take(ReplyQueue.CountedBytesOf(request));
    }

    private void OnReply(IReply reply)
    {
        if (_requests.Find(Standing.CallOf(reply.Id)) is not { Target: { } target } request)
        {
            Standing.OnReply(reply);
            ReplyReturns.GiveBack(reply, Replies);
            Continue();    // what it held may be what the session waited for
            return;
        }

        target.OnReply(reply);
        _requests.Count(request);
        Continue();
    }

    private void OnDeadlineTick()
    {
        var now = Now();
        _nextTick = long.MaxValue;
        var next = long.MaxValue;
        _requests.ForEach(request =>
        {
            if (request.Deadline <= now)
            {
                request.Target?.OnTimeout();
                _requests.Count(request);
            }

            next = Math.Min(next, request.Deadline);
        });
        if (next < _nextTick)
        {
            _nextTick = next;
            Timers.StartSingleTimer(nameof(DeadlineTick), new DeadlineTick(), TimeSpan.FromMilliseconds(Math.Max(1, next - now)));
        }

        Continue();
    }

    private void OnServeClients()
    {
        _isStarting = false;
        Timers.Cancel(nameof(StartTakesLong));
        _clock.Received(Now());
        Continue();
    }

    private void OnRoomFree()
    {
        _clock.Received(Now());     // the time in the queue is not the client's
        ReceiveMore();
    }

    private void OnPauseOver()
    {
        if (Quotas.EndPause())
        {
            _clock.Received(Now());     // as in OnRoomFree
            Continue();
        }
    }

    private void OnCheck()
    {
        var verdict = _clock.Check(
            Now(),
            isServing: _requests.Length > 0,
            taken: _sender.Count > 0 ? _connection.BytesTaken : null,
            isUnfinished: _isWaiting && _received.HasBytes,
            holdsBuffer: _isWaiting && (_received.HoldsMemory || Standing.IsIdle),
            owesLogin: Login.IsWanted && Gate?.Peer is null);
        switch (verdict)
        {
            case SessionVerdict.Idle:
                _log.TellIdle();
                Stop();
                break;
            case var late when _clock.Explain(late) is { } why:
                Close(why);
                break;
            case SessionVerdict.Quiet:
                _received.Release();
                Standing.AbandonUnused();
                break;
            default:
                break;
        }
    }

    /// <summary>After answers: send them, then serve what was held back.</summary>
    private void Continue()
    {
        SendDone();
        ServeReceived();
        ReceiveMore();
    }

    private void SendDone()
    {
        if (_isClosed)
        {
            return;
        }

        _sender.SendDone();
        if (IsEnding && _requests.Length + _sender.Count == 0)
        {
            Stop();
        }
    }

    private void OnSent()
    {
        if (_sender.Finish())
        {
            Continue();
        }
        else
        {
            OnConnectionEnded();
        }
    }

    private void OnCut(CutConnection cut)
    {
        if (!_isClosed && (cut.ClientId is null || cut.ClientId == _log.ClientId))
        {
            Stop();
        }
    }

    private void OnConnectionEnded()
    {
        if (!_isClosed)
        {
            if (_connection.Refusal is { } refusal)
            {
                _log.TellClosed(refusal);
                Login.OnTlsRefused(refusal);
            }
            else if (_connection.Loss is { } loss)
            {
                _log.TellEnded($"lost: {loss}");
            }

            Stop();
        }
    }

    private void Stop()
    {
        _isClosed = true;
        _connection.Dispose();
        Context.Stop(Self);
    }

    /// <summary>Milliseconds of the node's clock.</summary>
    private long Now() => MillisecondsAt(Node.Clock.GetTimestamp());

    private long MillisecondsAt(long timestamp) => (long)Node.Clock.GetElapsedTime(0, timestamp).TotalMilliseconds;

    private sealed record DeadlineTick;
}
