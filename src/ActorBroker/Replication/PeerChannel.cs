using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Raft;
using ActorBroker.Storage;
using Akka.Actor;

namespace ActorBroker.Replication;

/// <summary>One connection of a peer link, with its send queues and its requests in flight.</summary>
/// <remarks>Owner: the link's actor and its outbox, under <see cref="PeerOutbox.Gate"/>. The actor receives <see cref="Opened"/>,
/// <see cref="Sent"/>, <see cref="Responded"/> and <see cref="ChannelLost"/> and passes them back. Requests are pipelined up to a limit;
/// further messages are batched into the next request. Only some small Raft requests ask for a response, which saves wake-ups on this
/// node.</remarks>
internal sealed class PeerChannel
{
    /// <summary>One request holds at most this (a single larger message excepted).</summary>
    private const int RequestBytesMax = ByteSizes.MiB;
    private const int RequestsInFlightMax = 128;
    private const int BytesInFlightMax = 4 * ByteSizes.MiB;

    /// <summary>About a millisecond of a gigabit link.</summary>
    private const int LowLatencyBytesMax = 128 * ByteSizes.KiB;

    /// <summary>A request asks for a response after this many requests, bytes or this much time without one.</summary>
    private const int RequestsUnacknowledgedMax = 63;
    private const int BytesUnacknowledgedMax = 256 * ByteSizes.KiB;
    private static readonly TimeSpan UnacknowledgedMax = TimeSpan.FromMilliseconds(100);

    /// <summary>Acknowledged appends are forgotten only above this many partitions, because most have another one soon.</summary>
    private const int PartitionsKept = 512;

    /// <summary>The connection is closed if the node neither responds nor accepts more of a long request for this long.</summary>
    private static readonly TimeSpan SilentMax = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ConnectWithin = TimeSpan.FromSeconds(2);

    /// <summary>TLS needs more round trips and signatures, so on a busy machine every attempt would exceed the shorter timeout.</summary>
    private static readonly TimeSpan ConnectWithTlsWithin = TimeSpan.FromSeconds(5);

    private readonly PeerIdentity _self;
    private readonly int _node;
    private readonly IActorRef _link;
    private readonly TimeProvider _clock;
    private readonly string _client;
    private readonly PeerQueue<InboundPeerRpc> _rpcs;
    private readonly PeerQueue<ReplicaEnvelope> _envelopes;

    /// <summary>The unacknowledged requests, oldest first.</summary>
    private readonly Queue<SentRequest> _inFlight = [];

    /// <summary>For each partition, the position of its last append request in <see cref="_envelopes"/>.</summary>
    private readonly Dictionary<(Guid Topic, int Partition), long> _lastAppendOf = [];

    /// <summary>The request that is being built or sent. It is reused, unless its send has had to wait.</summary>
    private PeerRequest _request = new();

    /// <summary>The Raft messages before this position are acknowledged or lost.</summary>
    private long _acknowledged;
    private IPeerConnection? _connection;
    private byte[] _openedWith = [];
    private PeerHeartbeat? _heartbeat;
    private short _version;
    private long _bytesInFlight;
    private int _responsesPending;
    private int _requestsUnacknowledged;
    private long _bytesUnacknowledged;
    private long _responseRequestedAt;
    private bool _isOpening;
    private bool _isSending;
    private long _lastProgressAt;
    private long _lastBytesTaken;

    /// <param name="node">The node at the other end.</param>
    public PeerChannel(PeerIdentity self, int node, IActorRef link, TimeProvider clock)
    {
        (_self, _node, _link, _clock, _client) = (self, node, link, clock, $"node-{self.Node}");
        _rpcs = new PeerQueue<InboundPeerRpc>(clock, _ => { });
        _envelopes = new PeerQueue<ReplicaEnvelope>(clock, static envelope => envelope.Records?.Dispose());
    }

    /// <summary>Consecutive connection failures.</summary>
    public int Failures { get; private set; }

    /// <summary>All connection failures.</summary>
    public int FailuresTotal { get; private set; }

    public bool IsOpen => _connection is not null;

    /// <summary>Messages are queued, and the connection is neither open nor opening.</summary>
    public bool MustOpen => !IsOpen && !_isOpening && !IsEmpty;

    /// <summary>This node's disk space, whose pressure each heartbeat reports.</summary>
    public DiskSpace? Space { get; init; }

    private bool IsEmpty => _rpcs.IsEmpty && _envelopes.IsEmpty && _heartbeat is null;

    private long RoomInRequest => _request.Bytes == 0 ? long.MaxValue : RequestBytesMax - _request.Bytes;

    /// <summary>The next <see cref="Send"/> has Raft messages, and none of them waits behind a large transfer.</summary>
    public bool CanSendWithoutDelay =>
        IsOpen && !_isSending && !_envelopes.IsEmpty && _inFlight.Count < RequestsInFlightMax
            && _bytesInFlight + _envelopes.Bytes <= LowLatencyBytesMax;

    /// <summary>A response is outstanding.</summary>
    public bool IsWaiting => _responsesPending > 0;

    /// <summary>A response is outstanding, or messages wait for a connection.</summary>
    public bool NeedsPeer => IsWaiting || _isOpening || MustOpen;

    public bool Uses(IPeerConnection connection) => _connection == connection;

    /// <summary>Whether this connection has queued or unacknowledged append requests of the partition.</summary>
    public bool HasAppendOf(Guid topic, int partition) =>
        _lastAppendOf.TryGetValue((topic, partition), out var last) && last >= _acknowledged;

    public void Add(InboundPeerRpc rpc) => _rpcs.Add(rpc, rpc.Body.Length);

    /// <summary>Replaces any unsent heartbeat.</summary>
    public void Add(PeerHeartbeat heartbeat)
    {
        // A heartbeat without a session only opens the connection, and must not replace a heartbeat that has a session.
        if (_heartbeat is null || heartbeat.Session != PeerSession.None)
        {
            _heartbeat = heartbeat;
        }
    }

    /// <summary>Takes ownership of the records.</summary>
    public void Add(ReplicaEnvelope envelope)
    {
        if (_envelopes.Add(envelope, ReplicaEnvelopeCodec.BytesOf(envelope)) && envelope.Message is AppendRequest)
        {
            _lastAppendOf[(envelope.TopicId, envelope.Partition)] = _envelopes.Removed + _envelopes.Count - 1;
        }
    }

    public void Open(PeerTicket ticket, PeerEndpoint endpoint)
    {
        Check.That(!IsOpen && !_isOpening);
        (_isOpening, _openedWith) = (true, ticket.Ticket);
        OpenAsync(ticket.Ticket, endpoint).PipeTo(_link, _link, failure: cause => new ChannelLost(this, null, cause));
    }

    /// <summary>Sends the queued messages, up to the pipelining limits.</summary>
    public void Send()
    {
        while (_connection is { } connection && !_isSending && _inFlight.Count < RequestsInFlightMax && _bytesInFlight < BytesInFlightMax
            && TryFillRequest())
        {
            var request = new SentRequest(_request.Bytes, _request.HasResponse, _envelopes.Removed);
            if (request.HasResponse && _responsesPending++ == 0)
            {
                _lastProgressAt = _clock.GetTimestamp();
            }

            _inFlight.Enqueue(request);
            _bytesInFlight += request.Bytes;
            var sending = _request.SendAsync(connection, _version, _client);
            if (!sending.IsCompletedSuccessfully)
            {
                AwaitSend(sending, connection);
            }
        }
    }

    /// <summary>As <see cref="Send"/>, outside the link's actor.</summary>
    /// <returns>Whether that actor has to open the connection, or to begin timing a response.</returns>
    public bool SendAndCheck()
    {
        var wasWaiting = IsWaiting;
        Send();
        return MustOpen || IsWaiting != wasWaiting;
    }

    public void OnOpened(Opened opened)
    {
        (_isOpening, _connection, _version, Failures) = (false, opened.Connection, opened.Version, 0);
        ListenAsync(opened.Connection, opened.Version).PipeTo(_link, _link);
    }

    public void OnSent(Sent sent)
    {
        if (sent.Connection == _connection)
        {
            _isSending = false;
        }
    }

    public void OnResponded(Responded responded)
    {
        if (responded.Connection != _connection)
        {
            return;
        }

        if (!IsWaiting)
        {
            Close();    // an unexpected response
            return;
        }

        _responsesPending--;
        _lastProgressAt = _clock.GetTimestamp();
        SentRequest request;
        do
        {
            request = _inFlight.Dequeue();
            _bytesInFlight -= request.Bytes;
        }
        while (!request.HasResponse);
        AcknowledgeUpTo(request.End);
    }

    /// <summary>Drops the requests in flight, whose delivery is unknown. Queued RPCs wait for the next connection.</summary>
    /// <returns>True if connecting failed; false if the connection had been open, or the report is stale.</returns>
    public bool OnLost(ChannelLost lost)
    {
        if (lost.Connection != _connection)
        {
            return false;    // both the sender and the receiver report a loss
        }

        var wasOpen = IsOpen;
        Close();
        if (!wasOpen)
        {
            _isOpening = false;
            (Failures, FailuresTotal) = (Failures + 1, FailuresTotal + 1);
            Dispose();
        }

        return !wasOpen;
    }

    /// <summary>Closes the connection if a response is overdue, unless a long request is still making progress.</summary>
    public void CheckSilence()
    {
        if (_connection is not { } connection || !IsWaiting)
        {
            return;
        }

        if (_isSending && connection.BytesTaken is var taken && taken != _lastBytesTaken)
        {
            (_lastProgressAt, _lastBytesTaken) = (_clock.GetTimestamp(), taken);
        }
        else if (_clock.GetElapsedTime(_lastProgressAt) > SilentMax)
        {
            Close();
        }
    }

    /// <summary>Closes the connection unless it was opened with this ticket (the credential that the peer's process has issued). A
    /// connection that was opened with another ticket leads to another process.</summary>
    public void CloseUnlessOpenedWith(PeerTicket? ticket)
    {
        if (IsOpen && (ticket is null || !ticket.Ticket.AsSpan().SequenceEqual(_openedWith)))
        {
            Close();
        }
    }

    /// <summary>Closes the connection and drops the queued Raft messages.</summary>
    public void Dispose()
    {
        _envelopes.Clear();
        Close();
    }

    /// <summary>Closes the connection, and returns the RPCs that were never sent.</summary>
    public List<InboundPeerRpc> Abandon()
    {
        Dispose();
        _heartbeat = null;
        _rpcs.DropOld(_clock.GetTimestamp());
        List<InboundPeerRpc> unsent = [];
        while (_rpcs.TryTake(long.MaxValue, out var rpc, out _))
        {
            unsent.Add(rpc);
        }

        return unsent;
    }

    private void Close()
    {
        _connection?.Dispose();    // aborts the current send, which then releases its records
        _connection = null;
        _isSending = false;
        (_bytesInFlight, _responsesPending) = (0, 0);
        _inFlight.Clear();
        AcknowledgeUpTo(_envelopes.Removed);
    }

    private void AcknowledgeUpTo(long position)
    {
        _acknowledged = position;
        if (_lastAppendOf.Count <= PartitionsKept)
        {
            return;
        }

        foreach (var (partition, last) in _lastAppendOf)
        {
            if (last < position)
            {
                _lastAppendOf.Remove(partition);
            }
        }
    }

    private void AwaitSend(Task sending, IPeerConnection connection)
    {
        (_isSending, _request) = (true, new PeerRequest());
        sending.PipeTo(_link, _link, success: () => new Sent(this, connection), failure: cause => new ChannelLost(this, connection, cause));
    }

    /// <summary>Fills the next request from the queues, RPCs before Raft messages.</summary>
    /// <returns>False if there is nothing to send.</returns>
    private bool TryFillRequest()
    {
        if (IsEmpty)
        {
            return false;
        }

        var now = _clock.GetTimestamp();
        _rpcs.DropOld(now);
        _envelopes.DropOld(now);
        if (_version < PeerHandshake.ReplicasVersion)
        {
            _envelopes.Clear();
        }
        else if (_heartbeat is not null)
        {
            _request.Add(_heartbeat, Space?.Pressure ?? DiskPressure.None);
        }

        _heartbeat = null;
        while (_rpcs.TryTake(RoomInRequest, out var rpc, out var bytes))
        {
            _request.Add(rpc, bytes);
        }

        while (_envelopes.TryTake(RoomInRequest, out var envelope, out var bytes))
        {
            _request.Add(envelope, bytes);
        }

        if (_request is { HasResponse: false, Bytes: > 0 })
        {
            _request.HasResponse = NeedsResponse(_request.Bytes, now);
        }

        return _request.HasResponse || _request.Bytes > 0;
    }

    private bool NeedsResponse(long bytes, long now)
    {
        _bytesUnacknowledged += bytes;
        if (++_requestsUnacknowledged <= RequestsUnacknowledgedMax && _bytesUnacknowledged <= BytesUnacknowledgedMax
            && _clock.GetElapsedTime(_responseRequestedAt, now) <= UnacknowledgedMax)
        {
            return false;
        }

        (_requestsUnacknowledged, _bytesUnacknowledged, _responseRequestedAt) = (0, 0, now);
        return true;
    }

    private async Task<Opened> OpenAsync(byte[] ticket, PeerEndpoint endpoint)
    {
        using var end = new CancellationTokenSource(endpoint.IsTls ? ConnectWithTlsWithin : ConnectWithin, _clock);
        var connection = await _self.Network.ConnectAsync(endpoint, end.Token).ConfigureAwait(false);
        try
        {
            using var cut = end.Token.Register(connection.Dispose);
            var version = await PeerHandshake.RunAsync(connection, _self.Node, _node, ticket, _self.Key.NewNonce()).ConfigureAwait(false)
                ?? throw new StaleTicketException();
            return new Opened(this, connection, version);
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    /// <summary>Reports each response to the link, until the connection is lost.</summary>
    private async Task<ChannelLost> ListenAsync(IPeerConnection connection, short version)
    {
        try
        {
            while (true)
            {
                await PeerHandshake.ReceiveAsync<PeerMessagesResponse>(connection, ApiKey.PeerMessages, version).ConfigureAwait(false);
                _link.Tell(new Responded(this, connection), _link);
            }
        }
        catch (IOException cause)
        {
            return new ChannelLost(this, connection, cause);
        }
    }

    /// <param name="End">The position in the queue after its last Raft message.</param>
    private readonly record struct SentRequest(long Bytes, bool HasResponse, long End);

    /// <param name="Version">The negotiated request version.</param>
    internal sealed record Opened(PeerChannel Channel, IPeerConnection Connection, short Version);

    /// <summary>The next request may follow.</summary>
    internal sealed record Sent(PeerChannel Channel, IPeerConnection Connection);

    /// <summary>A response has acknowledged the oldest requests.</summary>
    internal sealed record Responded(PeerChannel Channel, IPeerConnection Connection);

    /// <param name="Connection">Null if connecting failed.</param>
    internal sealed record ChannelLost(PeerChannel Channel, IPeerConnection? Connection, Exception Cause);
}
