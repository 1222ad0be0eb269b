using System.Runtime.CompilerServices;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Frames;
using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Wire;
using ActorBroker.Limits;
using ActorBroker.Replication;
using ActorBroker.Sessions.Transport;
using Akka.Actor;
using Akka.Dispatch;

namespace ActorBroker.Sessions;

/// <summary>Reads a connection that another node has authenticated, and decodes its requests for a <see cref="PeerMessageRouter"/>.
/// The session that has handed the connection over only times it out and closes it.</summary>
/// <remarks>It runs on the session's dispatcher, whenever the connection is readable. The lock is for the session's rare calls.</remarks>
internal sealed class PeerReceiver : IRunnable
{
    /// <summary>After this many reads, other connections get their turn.</summary>
    private const int ReadsPerRunMax = 16;

    private readonly Lock _gate = new();
    private readonly int _peer;
    private readonly NodeServices _node;
    private readonly IClientConnection _connection;
    private readonly ConnectionReader _reader;
    private readonly PeerMessageRouter _router;
    private readonly ReceiveBuffer _received;
    private readonly LimitWaiter _waiter;
    private readonly SessionClock _clock;
    private readonly IActorRef _session;
    private readonly MessageDispatcher _dispatcher;
    private List<ReadOnlyMemory<byte>> _responses = [];
    private ValueTaskAwaiter<bool>? _sending;
    private string? _clientId;
    private long _arrivedAt;
    private State _state;

    /// <param name="received">It may hold requests already.</param>
    /// <param name="session">Its actor receives <see cref="Ended"/>, and any exception.</param>
    public PeerReceiver(
        int peer, NodeServices node, IClientConnection connection, ReceiveBuffer received, LimitWaiter waiter, SessionClock clock,
        IActorContext session)
    {
        (_peer, _node, _connection, _received, _waiter, _clock) = (peer, node, connection, received, waiter, clock);
        (_session, _dispatcher, _arrivedAt) = (session.Self, session.Dispatcher, node.Clock.GetTimestamp());
        _reader = new ConnectionReader(connection, OnReadable);
        _router = new PeerMessageRouter(peer, node, received);
    }

    private enum State
    {
        /// <summary>It reads, or waits for bytes, for a send or for another turn.</summary>
        Open,

        /// <summary>It is inside <see cref="ConnectionReader.BeginWait"/>, which calls back at once if there may be bytes.</summary>
        BeginningWait,
        AwaitingMemory,
        Ended,
    }

    public void Start() => _dispatcher.Schedule(this);

    public void Run()
    {
        lock (_gate)
        {
            try
            {
                Receive();
            }
            catch (Exception cause) when (cause is not OutOfMemoryException)
            {
                End(new Status.Failure(cause));
            }
        }
    }

    /// <summary>Tries again if it waits for memory.</summary>
    public void Resume(long now)
    {
        lock (_gate)
        {
            _clock.Received(now);    // time spent queued does not count against the peer
            if (_state == State.AwaitingMemory)
            {
                _state = State.Open;
                Start();
            }
        }
    }

    /// <summary>Checks the timeouts, and releases an idle buffer.</summary>
    public SessionHealth Check(long now)
    {
        lock (_gate)
        {
            var health = _clock.Check(
                now, isServing: _state == State.AwaitingMemory, taken: _sending is null ? null : _connection.BytesTaken,
                isUnfinished: _reader.IsWaiting && _received.HasBytes, holdsBuffer: _reader.IsWaiting && _received.HoldsMemory);
            if (health != SessionHealth.BufferIdle)
            {
                return health;
            }

            _received.Release();
            return SessionHealth.Healthy;
        }
    }

    /// <summary>Returns the connection and the buffer to the session, which then closes them.</summary>
    public void Stop()
    {
        lock (_gate)
        {
            _state = State.Ended;
        }
    }

    void IThreadPoolWorkItem.Execute() => Run();

    private void OnReadable()
    {
        if (_gate.IsHeldByCurrentThread && _state == State.BeginningWait)
        {
            _state = State.Open;
        }
        else
        {
            _dispatcher.Schedule(this);
        }
    }

    /// <summary>It returns when exactly one wait is pending: for bytes, for memory, for a send or for another turn.</summary>
    private void Receive()
    {
        for (var reads = 0; reads < ReadsPerRunMax; reads++)
        {
            if (_state == State.Ended) return;
            if (!TryFinishSend()) return;
            if (!TryServeNext()) return;
            if (!TryRespond()) return;
            if (!IsReadableAtOnce()) return;
        }

        Start();
    }

    /// <summary>Without a finished wait, the buffer may still hold requests, such as those that the session has handed over.</summary>
    private bool TryServeNext() => _reader.IsWaiting ? TryRead() : TryServeReceived();

    /// <summary>Begins a wait for bytes. If that does not end at once, <see cref="OnReadable"/> schedules the next run.</summary>
    private bool IsReadableAtOnce()
    {
        _state = State.BeginningWait;
        _reader.BeginWait();
        var hasCalledBack = _state == State.Open;
        _state = State.Open;
        return hasCalledBack;
    }

    private bool TryRead()
    {
        _reader.EndWait();
        if (!_received.MakeRoom())
        {
            _state = State.AwaitingMemory;
            _waiter.Queue();
            return false;
        }

        var count = _reader.Read(_received.Free.Span);
        if (count == ReceiveOutcome.End)
        {
            return End(new Ended(Why: null));
        }

        if (count == ReceiveOutcome.Nothing)
        {
            return true;
        }

        _arrivedAt = _node.Clock.GetTimestamp();
        _clock.Received((long)_node.Clock.GetElapsedTime(0, _arrivedAt).TotalMilliseconds);
        _received.Received(count);
        var isValid = TryServeReceived();
        _received.GrowIfFilled(count);
        return isValid;
    }

    private bool TryServeReceived()
    {
        FrameOutcome outcome;
        while ((outcome = _received.TryTake(out var frame)) == FrameOutcome.Frame)
        {
            _clock.Requested();
            if (Serve(frame) is { } refusal)
            {
                return End(new Ended(refusal));
            }
        }

        return outcome == FrameOutcome.Incomplete
            || End(new Ended($"a node's request of {_received.NextFrameLength} bytes; the limit is {_received.FrameBytesMax}"));
    }

    /// <summary>Produce path 6/8 (a): decodes the leader's request, and has <see cref="PeerMessageRouter"/> deliver its messages.
    /// Next: <see cref="Partitions.InboundReplicaRouter.Deliver(ReplicaEnvelope)"/>.</summary>
    /// <returns>Why the request is invalid, or null.</returns>
    private string? Serve(ReadOnlyMemory<byte> frame)
    {
        var reader = new WireReader(frame);
        if (!RequestHeader.TryRead(ref reader, out var header, _clientId) || header.Key != ApiKey.PeerMessages)
        {
            return $"a request other than {ApiKey.PeerMessages} from node {_peer} ({frame.Length} bytes)";
        }

        _clientId = header.ClientId;
        if (RequestDecoder.Decode(header, ref reader) is not PeerMessagesRequest request || reader.Error != WireError.None)
        {
            return $"a {header.Key} v{header.Version} request that cannot be read: {reader.Error}";
        }

        if (_router.Deliver(request) is { } refusal)
        {
            return refusal;
        }

        if (!request.NeedsNoResponse)
        {
            Acknowledge(header);
        }

        return null;
    }

    /// <summary>The response acknowledges this request and all earlier ones.</summary>
    private void Acknowledge(in RequestHeader header)
    {
        using var response = new WireWriter();
        ResponseEncoder.Encode(response, header.Key, header.Version, header.CorrelationId, new PeerMessagesResponse());
        _responses.Add(response.ToArray());
        _node.Times?.Add(header.Key, _node.Clock.GetElapsedTime(_arrivedAt));
    }

    /// <summary>A peer that does not read its responses is not read either.</summary>
    private bool TryRespond()
    {
        if (_responses.Count == 0)
        {
            return true;
        }

#pragma warning disable CA2012 // TryFinishSend consumes it once
        var sending = _connection.SendAsync(_responses).GetAwaiter();
#pragma warning restore CA2012
        (_sending, _responses) = (sending, []);
        if (sending.IsCompleted)
        {
            return TryFinishSend();
        }

        _waiter.End();    // do not block other connections meanwhile
        sending.UnsafeOnCompleted(Start);
        return false;
    }

    private bool TryFinishSend()
    {
#pragma warning disable RS0030 // the operation has completed: nothing blocks
        var isSent = _sending?.GetResult() != false;
#pragma warning restore RS0030
        _sending = null;
        return isSent || End(new Ended(Why: null));
    }

    /// <returns>False, for a step to return.</returns>
    private bool End(object report)
    {
        _state = State.Ended;
        _session.Tell(report, _session);
        return false;
    }

    /// <summary>Event to the session: nothing more is read.</summary>
    /// <param name="Why">What the peer has done wrong; null if the connection is closed or lost.</param>
    internal sealed record Ended(string? Why);
}
