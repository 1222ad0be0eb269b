using ActorBroker.Raft;
using ActorBroker.Storage;
using Akka.Actor;
using Akka.Serialization;

namespace ActorBroker.Replication;

/// <summary>The outbound link to one node. It sends each <see cref="IPeerMessage"/> to that node, and each <see cref="ReplicaEnvelope"/> to
/// a partition there. Delivery is at most once. Messages of one kind keep their order, except acknowledgements of appends; votes and
/// responses may overtake records.</summary>
/// <remarks>It has two connections to the node's Kafka listener, opened on demand, so that small messages never wait behind records. It
/// sends <see cref="TicketWanted"/> to its parent, which replies with <see cref="PeerTicket"/>.</remarks>
internal sealed class PeerLinkActor : UntypedActor, IWithTimers
{
    /// <summary>Consecutive failures after which the parent is notified.</summary>
    private const int FailuresPerReport = 50;

    private static readonly TimeSpan PauseMin = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan PauseMax = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan SilenceCheck = TimeSpan.FromSeconds(1);

    private readonly int _node;
    private readonly SerializerWithStringManifest _serializer;
    private readonly PeerChannel _short;
    private readonly PeerChannel _records;

    /// <summary>Acknowledgements that may take either connection, because a late one only repeats what the leader knows. That does not hold
    /// for a promise to quiesce, nor for a compaction offset, which can decrease.</summary>
    private readonly List<ReplicaEnvelope> _acknowledgements = [];
    private PeerTicket? _ticket;
    private bool _isCollecting;

    public PeerLinkActor(PeerIdentity self, int node, SerializerWithStringManifest serializer, TimeProvider clock)
    {
        (_node, _serializer) = (node, serializer);
        var space = Context.System.GetExtension<NodeStorage>()?.Space;
        _short = new PeerChannel(self, node, Self, clock) { Space = space };
        _records = new PeerChannel(self, node, Self, clock) { Space = space };
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ReplicaEnvelope envelope:
                OnEnvelope(envelope);
                break;
            case Collected:
                OnCollected();
                break;
            case PeerHeartbeat heartbeat:
                _short.Add(heartbeat);
                Continue(_short);
                break;
            case PeerChannel.Responded responded:
                responded.Lane.OnResponded(responded);
                Continue(responded.Lane);
                break;
            case PeerChannel.Sent sent:
                sent.Lane.OnSent(sent);
                Continue(sent.Lane);
                break;
            case PeerTicket ticket:
                OnTicket(ticket);
                break;
            case TicketRevoked:
                OnTicket(null);
                break;
            case IPeerMessage rpc:
                OnMessage(rpc);
                break;
            case PeerChannel.Opened opened:
                opened.Lane.OnOpened(opened);
                opened.Lane.CloseUnlessOpenedWith(_ticket);
                Continue(opened.Lane);
                break;
            case PeerChannel.Lost lost:
                OnLost(lost);
                break;
            case Retry retry:
                Continue(retry.Lane);
                break;
            case SilenceTick:
                OnSilenceTick();
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    protected override void PostStop()
    {
        _short.Dispose();
        _records.Dispose();
    }

    private void OnMessage(IPeerMessage message)
    {
        _short.Add(new InboundPeerRpc(_serializer.Manifest(message), _serializer.ToBinary(message)));
        Continue(_short);
    }

    /// <summary>Produce path 5/8 (b): queues the message for <see cref="PeerChannel.Send"/>, which writes it to the other node's Kafka
    /// listener. Next, on the follower: <c>PeerMessagesHandler.Handle</c>.</summary>
    /// <remarks>Records use a separate connection. A heartbeat that probes for them must follow them, or it would cause a needless
    /// resend.</remarks>
    private void OnEnvelope(ReplicaEnvelope envelope)
    {
        if (envelope is { Message: AppendResponse { Outcome: AppendOutcome.Matched, IsQuiet: false }, CleanedTo: 0 })
        {
            _acknowledgements.Add(envelope);
        }
        else
        {
            var followsRecords = envelope.Message is AppendRequest { MayOvertake: false }
                && _records.HasEnvelopeOf(envelope.TopicId, envelope.Partition);
            (envelope.Records is not null || followsRecords ? _records : _short).Add(envelope);
        }

        if (!_isCollecting)
        {
            _isCollecting = true;
            Self.Tell(Collected.Instance);    // behind the messages that wait now, which then share one request
        }
    }

    /// <summary>A node leads some partitions and follows others, so its acknowledgements can share a send with its records.</summary>
    private void OnCollected()
    {
        var lane = _records.SendsPromptly ? _records : _short;
        foreach (var envelope in _acknowledgements)
        {
            lane.Add(envelope);
        }

        _acknowledgements.Clear();
        _isCollecting = false;
        Continue(_short);
        Continue(_records);
    }

    private void OnTicket(PeerTicket? ticket)
    {
        if (_ticket is null || ticket is null
            || !_ticket.Ticket.AsSpan().SequenceEqual(ticket.Ticket) || !_ticket.Endpoints.SequenceEqual(ticket.Endpoints))
        {
            _ticket = ticket;
            _short.CloseUnlessOpenedWith(ticket);
            _records.CloseUnlessOpenedWith(ticket);
            Timers.Cancel(_short);
            Timers.Cancel(_records);
        }

        Continue(_short);
        Continue(_records);
    }

    /// <summary>Sends the queued messages, or first gets a ticket and connects.</summary>
    private void Continue(PeerChannel lane)
    {
        if (lane != _short && lane != _records)
        {
            lane.Dispose();    // it is from before a restart of this actor
        }
        else if (!lane.MustOpen)
        {
            lane.Send();
            if (lane.IsWaiting && !Timers.IsTimerActive(nameof(SilenceTick)))
            {
                Timers.StartSingleTimer(nameof(SilenceTick), new SilenceTick(), SilenceCheck);
            }
        }
        else if (Timers.IsTimerActive(lane))
        {
            return;
        }
        else if (_ticket is null)
        {
            Context.Parent.Tell(new TicketWanted(_node));
            Pause(lane, PauseMax);
        }
        else
        {
            lane.Open(_ticket, _ticket.Endpoints[lane.FailuresTotal % _ticket.Endpoints.Length]);
        }
    }

    private void Pause(PeerChannel lane, TimeSpan pause) => Timers.StartSingleTimer(lane, new Retry(lane), pause);

    private void OnLost(PeerChannel.Lost lost)
    {
        var lane = lost.Lane;
        if (lane.OnLost(lost) && _ticket is not null)
        {
            if (lane.FailuresTotal % _ticket.Endpoints.Length == 0)
            {
                Context.Parent.Tell(new TicketWanted(_node));    // the node may have restarted
            }

            if (lane == _short && lane.Failures % FailuresPerReport == 0)
            {
                Context.Parent.Tell(new PeerUnreachable(_node, string.Join(", ", _ticket.Endpoints), lost.Cause.Message));
            }
        }

        if (!lane.IsOpen)
        {
            Pause(lane, PauseMin * Math.Clamp(lane.Failures, 1, PauseMax / PauseMin));
        }
    }

    private void OnSilenceTick()
    {
        foreach (var lane in new[] { _short, _records })
        {
            lane.CheckSilence();
            Continue(lane);
        }
    }

    /// <param name="Lane">The connection to reopen, if it has queued messages.</param>
    private sealed record Retry(PeerChannel Lane);

    /// <summary>Tick: check for overdue responses.</summary>
    private sealed record SilenceTick;

    private sealed record Collected
    {
        public static readonly Collected Instance = new();
    }
}
