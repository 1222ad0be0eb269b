using System.Runtime.InteropServices;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Storage;
using Akka.Actor;

namespace ActorBroker.Replication;

/// <summary>One connection of a peer link, with its send queues and its requests in flight.</summary>
/// <remarks>Owner: the link's actor, which receives <see cref="Opened"/>, <see cref="Sent"/>, <see cref="Answered"/> and <see cref="Lost"/> and passes them back. Requests are pipelined up to a limit; further messages are batched into the next request. Only some small Raft requests ask for a response, which saves wake-ups on this node.</remarks>
internal sealed class PeerLane
{
    /// <summary>One request holds at most this (a single larger message excepted).</summary>
    private const int RequestBytesMax = ByteSizes.MiB;
    private const int RequestsAheadMax = 32;
    private const int BytesAheadMax = 4 * ByteSizes.MiB;

    /// <summary>About a millisecond of a gigabit link.</summary>
    private const int PromptBytesMax = 128 * ByteSizes.KiB;

    /// <summary>A request asks for a response after this many requests, bytes or this much time without one.</summary>
    private const int RequestsUnansweredMax = 7;
    private const int BytesUnansweredMax = 256 * ByteSizes.KiB;
    private static readonly TimeSpan UnansweredMax = TimeSpan.FromMilliseconds(100);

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
    private readonly PeerQueue<PeerLetter> _letters;
    private readonly PeerQueue<ReplicaMail> _mails;

    /// <summary>The unacknowledged requests, oldest first.</summary>
    private readonly Queue<PeerRequest> _ahead = [];

    /// <summary>The number of queued or unacknowledged Raft messages per partition.</summary>
    private readonly Dictionary<(Guid Topic, int Partition), int> _mailsOf = [];
    private IPeerConnection? _connection;
    private byte[] _openedWith = [];
    private PeerHeartbeat? _heartbeat;
    private short _version;
    private long _bytesAhead;
    private int _answersAhead;
    private int _requestsUnanswered;
    private long _bytesUnanswered;
    private long _answerAskedAt;
    private bool _isOpening;
    private bool _isSending;
    private long _heardAt;
    private long _taken;

    /// <param name="node">The node at the other end.</param>
    public PeerLane(PeerIdentity self, int node, IActorRef link, TimeProvider clock)
    {
        (_self, _node, _link, _clock, _client) = (self, node, link, clock, $"node-{self.Node}");
        _letters = new PeerQueue<PeerLetter>(clock, _ => { });
        _mails = new PeerQueue<ReplicaMail>(clock, mail =>
        {
            mail.Records?.Dispose();
            Forget(mail);
        });
    }

    /// <summary>Consecutive connection failures.</summary>
    public int Failures { get; private set; }

    /// <summary>All connection failures.</summary>
    public int FailuresTotal { get; private set; }

    public bool IsOpen => _connection is not null;

    /// <summary>Messages are queued, and the connection is neither open nor opening.</summary>
    public bool MustOpen => !IsOpen && !_isOpening && !IsEmpty;

    /// <summary>This node's disk space, whose pressure each heartbeat reports. Older nodes ignore that field.</summary>
    public DiskSpace? Space { get; init; }

    private bool IsEmpty => _letters.IsEmpty && _mails.IsEmpty && _heartbeat is null;

    /// <summary>The next <see cref="Send"/> has Raft messages, and none of them waits behind a large transfer.</summary>
    public bool SendsPromptly =>
        IsOpen && !_isSending && !_mails.IsEmpty && _ahead.Count < RequestsAheadMax && _bytesAhead + _mails.Bytes <= PromptBytesMax;

    /// <summary>A response is outstanding.</summary>
    public bool IsWaiting => _answersAhead > 0;

    /// <summary>Whether this connection has queued or unacknowledged messages of the partition.</summary>
    public bool HasMailOf(Guid topic, int partition) => _mailsOf.ContainsKey((topic, partition));

    public void Add(PeerLetter letter) => _letters.Add(letter, letter.Body.Length);

    /// <summary>Replaces any unsent heartbeat.</summary>
    public void Add(PeerHeartbeat heartbeat)
    {
        // One without a session only opens the connection, and must not replace a real one.
        if (_heartbeat is null || heartbeat.Session != PeerSession.None)
        {
            _heartbeat = heartbeat;
        }
    }

    /// <summary>Takes ownership of the records.</summary>
    public void Add(ReplicaMail mail)
    {
        CollectionsMarshal.GetValueRefOrAddDefault(_mailsOf, (mail.TopicId, mail.Partition), out _)++;
        _mails.Add(mail, ReplicaMailCoding.BytesOf(mail));
    }

    public void Open(PeerTicket ticket, PeerPlace place)
    {
        Check.That(!IsOpen && !_isOpening);
        (_isOpening, _openedWith) = (true, ticket.Ticket);
        OpenAsync(ticket.Ticket, place).PipeTo(_link, _link, failure: cause => new Lost(this, null, cause));
    }

    /// <summary>Sends the queued messages, up to the pipelining limits.</summary>
    public void Send()
    {
        while (_connection is { } connection && !_isSending && _ahead.Count < RequestsAheadMax && _bytesAhead < BytesAheadMax && TakeWaiting() is { } request)
        {
            if (request.IsAnswered && _answersAhead++ == 0)
            {
                _heardAt = _clock.GetTimestamp();
            }

            _ahead.Enqueue(request);
            _bytesAhead += request.Bytes;
            var sending = request.SendAsync(connection);
            if (!sending.IsCompletedSuccessfully)
            {
                _isSending = true;
                sending.PipeTo(_link, _link, success: () => new Sent(this, connection), failure: cause => new Lost(this, connection, cause));
            }
        }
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

    public void OnAnswered(Answered answered)
    {
        if (answered.Connection != _connection)
        {
            return;
        }

        if (!IsWaiting)
        {
            Close();    // an unexpected response
            return;
        }

        _answersAhead--;
        _heardAt = _clock.GetTimestamp();
        PeerRequest request;
        do
        {
            request = _ahead.Dequeue();
            _bytesAhead -= request.Bytes;
            foreach (var mail in request.Mails)
            {
                Forget(mail);
            }
        }
        while (!request.IsAnswered);
    }

    /// <summary>Drops the requests in flight, whose delivery is unknown. Queued RPCs wait for the next connection.</summary>
    /// <returns>True if connecting failed; false if the connection had been open, or the report is stale.</returns>
    public bool OnLost(Lost lost)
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
            _mails.Clear();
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

        if (_isSending && connection.BytesTaken is var taken && taken != _taken)
        {
            (_heardAt, _taken) = (_clock.GetTimestamp(), taken);
        }
        else if (_clock.GetElapsedTime(_heardAt) > SilentMax)
        {
            Close();
        }
    }

    /// <summary>Closes a connection to any other process than the issuer of this ticket.</summary>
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
        Close();
        _mails.Clear();
    }

    private void Close()
    {
        _connection?.Dispose();    // aborts the current send, which then releases its records
        _connection = null;
        _isSending = false;
        (_bytesAhead, _answersAhead) = (0, 0);
        while (_ahead.TryDequeue(out var request))
        {
            foreach (var mail in request.Mails)
            {
                Forget(mail);
            }
        }
    }

    private void Forget(ReplicaMail mail)
    {
        var key = (mail.TopicId, mail.Partition);
        if (--CollectionsMarshal.GetValueRefOrNullRef(_mailsOf, key) == 0)
        {
            _mailsOf.Remove(key);
        }
    }

    /// <summary>Builds one request from the queues, RPCs before Raft messages; null if they are empty.</summary>
    private PeerRequest? TakeWaiting()
    {
        if (IsEmpty)
        {
            return null;
        }

        var now = _clock.GetTimestamp();
        _letters.DropOld(now);
        _mails.DropOld(now);
        var capacity = Math.Min(_mails.Count, RequestBytesMax / ByteSizes.KiB);    // a backlog takes many requests
        var body = new PeerMessagesRequest { Mails = new(capacity) };
        var hasHeartbeat = _heartbeat is not null && _version >= PeerHandshake.ReplicasVersion;
        if (hasHeartbeat)
        {
            (body.SenderNumber, body.ReceiverNumber) = _heartbeat!.Session;
            body.DiskPressure = (sbyte)(Space?.Pressure ?? DiskPressure.None);
        }

        _heartbeat = null;
        var mails = new List<ReplicaMail>(capacity);
        var (total, letters) = (0L, 0);
        while (_letters.TryTake(total == 0 ? long.MaxValue : RequestBytesMax - total, out var letter, out var bytes))
        {
            (total, letters) = (total + bytes, letters + 1);
            body.Messages.Add(new PeerMessagesRequest.PeerMessage { Kind = letter.Kind, Body = letter.Body });
        }

        while (_mails.TryTake(total == 0 ? long.MaxValue : RequestBytesMax - total, out var mail, out var bytes))
        {
            if (_version < PeerHandshake.ReplicasVersion)
            {
                mail.Records?.Dispose();
                Forget(mail);
                continue;
            }

            total += bytes;
            mails.Add(mail);
            body.Mails.Add(ReplicaMailCoding.Write(mail));
        }

        if (!hasHeartbeat && letters + mails.Count == 0)
        {
            return null;
        }

        body.NeedsNoAnswer = !hasHeartbeat && letters == 0 && !MustAsk(total);
        return new PeerRequest(_version, _client, body, mails, total);
    }

    private bool MustAsk(long bytes)
    {
        _bytesUnanswered += bytes;
        if (++_requestsUnanswered <= RequestsUnansweredMax && _bytesUnanswered <= BytesUnansweredMax && _clock.GetElapsedTime(_answerAskedAt) <= UnansweredMax)
        {
            return false;
        }

        (_requestsUnanswered, _bytesUnanswered, _answerAskedAt) = (0, 0, _clock.GetTimestamp());
        return true;
    }

    private async Task<Opened> OpenAsync(byte[] ticket, PeerPlace place)
    {
        using var end = new CancellationTokenSource(place.IsTls ? ConnectWithTlsWithin : ConnectWithin, _clock);
        var connection = await _self.Network.ConnectAsync(place, end.Token).ConfigureAwait(false);
        try
        {
            using var cut = end.Token.Register(connection.Dispose);
            var version = await PeerHandshake.RunAsync(connection, _self.Node, _node, ticket, _self.Key.NewNonce()).ConfigureAwait(false)
                ?? throw new IOException("the process at this address is not the cluster member that issued the ticket");
            return new Opened(this, connection, version);
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    /// <summary>Reports each response to the link, until the connection is lost.</summary>
    private async Task<Lost> ListenAsync(IPeerConnection connection, short version)
    {
        try
        {
            while (true)
            {
                await PeerHandshake.ReceiveAsync<PeerMessagesResponse>(connection, ApiKey.PeerMessages, version).ConfigureAwait(false);
                _link.Tell(new Answered(this, connection), _link);
            }
        }
        catch (IOException cause)
        {
            return new Lost(this, connection, cause);
        }
    }

    /// <param name="Version">The negotiated request version.</param>
    internal sealed record Opened(PeerLane Lane, IPeerConnection Connection, short Version);

    /// <summary>The next request may follow.</summary>
    internal sealed record Sent(PeerLane Lane, IPeerConnection Connection);

    /// <summary>A response has acknowledged the oldest requests.</summary>
    internal sealed record Answered(PeerLane Lane, IPeerConnection Connection);

    /// <param name="Connection">Null if connecting failed.</param>
    internal sealed record Lost(PeerLane Lane, IPeerConnection? Connection, Exception Cause);
}
