using System.Threading.Channels;
using ActorBroker.Controller;
using ActorBroker.Kafka.Frames;
using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Wire;
using ActorBroker.Log;
using ActorBroker.Membership;
using ActorBroker.Raft;
using ActorBroker.Replication;
using ActorBroker.Tests.Support;
using Akka.Actor;
using Akka.TestKit;
using Akka.TestKit.Xunit2;

namespace ActorBroker.Tests.Replication;

/// <summary>A link from node 1 to node 2, which an in-memory network simulates. The link needs a ticket from node 2: its addresses, and a
/// credential for the handshake.</summary>
public sealed class PeerLinkTests : TestKit
{
    private static readonly PeerEndpoint Nowhere = new("nowhere", 1);
    private static readonly PeerEndpoint Node2 = new("node-2", 9092);
    private readonly MemoryNetwork _network = new();
    private readonly TestProbe _controller;
    private readonly IActorRef _link;

    public PeerLinkTests()
        : base(TestKitConfig.RealTime)
    {
        _controller = CreateTestProbe();
        _controller.IgnoreMessages<LinkStatusChanged>();
        var identity = new PeerIdentity(1, new PeerKey(new byte[PeerKey.Bytes]), [], _network);
        var serializer = new ControllerSerializer(null!) { IsForLinks = true };
        Action<int, PeerOutbox> publish = (_, _) => { };
        _link = _controller.ChildActorOf(Props.Create(() => new PeerLinkActor(identity, 2, serializer, TimeProvider.System, publish)));
    }

    [Fact]
    public async Task Messages_arrive_once_and_in_order()
    {
        for (var i = 0; i < 1000; i++)
        {
            _link.Tell(new LeaveProgress(i, true));
        }

        _controller.ExpectMsg<TicketNeeded>();
        GiveTicket(Node2);

        await Eventually.TrueAsync(() => _network.Received.Length == 1000);
        Assert.Equal(Enumerable.Range(0, 1000), _network.Received);
    }

    [Fact]
    public async Task Node_is_reached_at_any_of_its_addresses()
    {
        GiveTicket(Nowhere, Node2);

        _link.Tell(new LeaveProgress(7, true));

        await Eventually.TrueAsync(() => _network.Received.SequenceEqual([7]));
    }

    [Fact]
    public async Task New_ticket_is_requested_from_a_restarted_node()
    {
        GiveTicket(Node2);
        _link.Tell(new LeaveProgress(1, true));
        await Eventually.TrueAsync(() => _network.Received.Length == 1);

        _network.Restart();
        _link.Tell(new LeaveProgress(2, true));    // lost with the old connection, because delivery is at most once
        _controller.FishForMessage(message => message is TicketNeeded);
        _link.Tell(new LeaveProgress(3, true));
        _controller.FishForMessage(message => message is TicketNeeded);
        Assert.Equal([1], _network.Received);
        GiveTicket(Node2);

        await Eventually.TrueAsync(() => _network.Received.SequenceEqual([1, 3]));
    }

    [Fact]
    public async Task An_open_connection_is_not_used_after_its_ticket_was_revoked()
    {
        GiveTicket(Node2);
        _link.Tell(new LeaveProgress(1, true));
        await Eventually.TrueAsync(() => _network.Received.Length == 1);

        _link.Tell(new TicketRevoked());
        _link.Tell(new LeaveProgress(2, true));

        _controller.ExpectMsg<TicketNeeded>();
        Assert.Equal([1], _network.Received);
        GiveTicket(Node2);
        await Eventually.TrueAsync(() => _network.Received.SequenceEqual([1, 2]));
    }

    [Fact]
    public async Task Nothing_is_sent_to_a_peer_that_does_not_know_the_ticket()
    {
        _link.Tell(new PeerTicket(2, [Node2], new byte[PeerKey.Bytes]));
        _link.Tell(new LeaveProgress(1, true));

        _controller.ExpectMsg<TicketNeeded>();

        Assert.Empty(_network.Received);
        Assert.Equal(0, _network.Proofs);
        GiveTicket(Node2);
        await Eventually.TrueAsync(() => _network.Received.Length == 1);
    }

    [Fact]
    public async Task Messages_of_the_controller_do_not_wait_for_records()
    {
        GiveTicket(Node2);
        _network.TakesRecords = false;

        for (var i = 0; i < 10; i++)
        {
            _link.Tell(LinkedNodes.Append(i, new byte[2_000_000]));
            _link.Tell(new LeaveProgress(i, true));
        }

        await Eventually.TrueAsync(() => _network.Received.Length == 10);
    }

    [Fact]
    public async Task An_acknowledgement_shares_a_request_with_records_that_leave_at_once()
    {
        await SendTogetherAfterAsync(LinkedNodes.Append(0, [1]), Acknowledgement(), LinkedNodes.Append(1, [2]));

        await Eventually.TrueAsync(() => _network.Envelopes == 3);
        Assert.Equal(2, _network.EnvelopesOfLastRequest);
    }

    [Theory]
    [InlineData(2000, 1)]
    [InlineData(1, 2_000_000)]
    public async Task An_acknowledgement_waits_neither_for_a_stalled_send_nor_for_large_records(int firstBytes, int nextBytes)
    {
        _network.TakesRecords = false;

        await SendTogetherAfterAsync(
            LinkedNodes.Append(0, new byte[firstBytes]), Acknowledgement(), LinkedNodes.Append(firstBytes, new byte[nextBytes]));

        await Eventually.TrueAsync(() => _network.Acknowledgements == 1);
        Assert.Equal(1, _network.EnvelopesOfLastRequest);
    }

    [Fact]
    public async Task Records_for_an_unreachable_node_are_released()
    {
        GiveTicket(Nowhere);
        var envelope = LinkedNodes.Append(0, [1]);

        _link.Tell(envelope);

        await Eventually.TrueAsync(() => IsDisposed(envelope.Records!));
    }

    [Fact]
    public async Task Unreachable_node_gets_records_again_when_it_returns()
    {
        GiveTicket(Nowhere);
        var envelope = LinkedNodes.Append(0, [1]);
        _link.Tell(envelope);
        await Eventually.TrueAsync(() => IsDisposed(envelope.Records!));

        GiveTicket(Node2);

        await Eventually.TrueAsync(() =>
        {
            _link.Tell(LinkedNodes.Append(0, [1]));
            return _network.Envelopes > 0;
        });
    }

    [Fact]
    public async Task The_latest_heartbeat_is_sent_once()
    {
        for (var i = 1; i <= 10; i++)
        {
            _link.Tell(new PeerHeartbeat(2, new PeerSession(i, 0)));
        }

        GiveTicket(Node2);
        await Eventually.TrueAsync(() => _network.Heartbeats.SequenceEqual([10]));
        _link.Tell(new LeaveProgress(1, true));

        await Eventually.TrueAsync(() => _network.Received.Length == 1);
        Assert.Equal([10], _network.Heartbeats);
    }

    [Fact]
    public async Task Records_are_released_when_sent_and_when_the_link_stops()
    {
        GiveTicket(Node2);
        var sent = LinkedNodes.Append(0, new byte[2000]);
        _link.Tell(sent);
        await Eventually.TrueAsync(() => IsDisposed(sent.Records!));
        _network.TakesRecords = false;
        ReplicaEnvelope[] stuck = [.. Enumerable.Range(0, 3).Select(i => LinkedNodes.Append(i, new byte[2000]))];
        foreach (var envelope in stuck)
        {
            _link.Tell(envelope);
        }

        Watch(_link);
        _link.Tell(PoisonPill.Instance);
        ExpectTerminated(_link);

        await Eventually.TrueAsync(() => stuck.All(envelope => IsDisposed(envelope.Records!)));
    }

    private static bool IsDisposed(BatchLease lease)
    {
        try
        {
            return lease.Bytes.IsEmpty;
        }
        catch (ObjectDisposedException)
        {
            return true;
        }
    }

    private static ReplicaEnvelope Acknowledgement() =>
        new(LinkedNodes.TopicId, 1, 0, new AppendResponse(new ReplicaId(1), new ReplicaId(2), 1, AppendOutcome.Matched, 0, 1, 1, 0), null);

    /// <summary>The link gets the later messages while it is sending the first, so it batches them in one mailbox run.</summary>
    private Task SendTogetherAfterAsync(ReplicaEnvelope first, params ReplicaEnvelope[] later)
    {
        var notified = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _network.WithholdsResponses = true;    // a response would send the records before the mailbox run ends
        _network.OnFirstEnvelope = () =>
        {
            Array.ForEach(later, envelope => _link.Tell(envelope, ActorRefs.NoSender));
            notified.SetResult();
        };
        GiveTicket(Node2);
        _link.Tell(first);
        return notified.Task.WaitAsync(TimeSpan.FromSeconds(30));
    }

    private void GiveTicket(params PeerEndpoint[] endpoints) => _link.Tell(new PeerTicket(2, [.. endpoints], _network.Key.TicketFor(1)));

    /// <summary>Node 2 and its listener. The test reads while the link's tasks write, so shared values are replaced as a whole.</summary>
    private sealed class MemoryNetwork : IPeerNetwork
    {
        private volatile int[] _received = [];
        private volatile PeerKey _key = new([1, .. new byte[PeerKey.Bytes - 1]]);
        private volatile int _proofs;
        private volatile int _envelopes;
        private volatile int _acknowledgements;
        private volatile long[] _heartbeats = [];

        /// <summary>False: a send with records never completes.</summary>
        public bool TakesRecords { get; set; } = true;

        public bool WithholdsResponses { get; set; }

        public int[] Received => _received;

        public PeerKey Key => _key;

        public int Proofs => _proofs;

        public int Envelopes => _envelopes;

        public int Acknowledgements => _acknowledgements;

        /// <summary>Set before <see cref="Envelopes"/> and <see cref="Acknowledgements"/> change.</summary>
        public int EnvelopesOfLastRequest { get; private set; }

        /// <summary>Called once, while the link actor is processing a message.</summary>
        public Action? OnFirstEnvelope { get; set; }

        public long[] Heartbeats => _heartbeats;

        public void Restart() => _key = new PeerKey([2, .. new byte[PeerKey.Bytes - 1]]);

        public Task<IPeerConnection> ConnectAsync(PeerEndpoint place, CancellationToken end) =>
            place == Node2
                ? Task.FromResult<IPeerConnection>(new Connection(this, _key))
                : Task.FromException<IPeerConnection>(new IOException("connection refused"));

        private sealed class Connection(MemoryNetwork network, PeerKey key) : IPeerConnection
        {
            private readonly ControllerSerializer _serializer = new(null!) { IsForLinks = true };
            private readonly PeerAuthenticator _authenticator = new(2, key);

            private readonly Channel<byte[]> _responses = Channel.CreateUnbounded<byte[]>();
            private readonly TaskCompletionSource _end = new(TaskCreationOptions.RunContinuationsAsynchronously);

            public long BytesTaken => 0;

            public Task SendAsync(IReadOnlyList<ReadOnlyMemory<byte>> frame)
            {
                if (network._key != key)
                {
                    return Task.FromException(new IOException("the node has ended"));
                }

                if (_authenticator.Peer is not null && network.OnFirstEnvelope is { } onFirstEnvelope)
                {
                    network.OnFirstEnvelope = null;
                    onFirstEnvelope();
                }

                if (!network.TakesRecords && frame.Any(segment => segment.Length >= 2000))
                {
                    return _end.Task;
                }

                byte[] bytes = [.. frame.SelectMany(segment => segment.ToArray())];
                if (Respond(bytes.AsMemory(FrameReader.LengthBytes)) is { } response)
                {
                    _responses.Writer.TryWrite(response);
                }

                return Task.CompletedTask;
            }

            public async Task<byte[]> ReceiveAsync() =>
                await _responses.Reader.WaitToReadAsync() && _responses.Reader.TryRead(out var response)
                    ? response
                    : throw new IOException("the connection is closed");

            public void Dispose()
            {
                _responses.Writer.TryComplete();
                _end.TrySetException(new IOException("the connection is closed"));
            }

            private byte[]? Respond(ReadOnlyMemory<byte> frame)
            {
                var reader = new WireReader(frame);
                Assert.True(RequestHeader.TryRead(ref reader, out var header));
                IResponse? response = RequestDecoder.Decode(header, ref reader) switch
                {
                    PeerHelloRequest hello => _authenticator.OnHello(hello, out _)!,
                    PeerProofRequest proof => AcceptProof(proof),
                    PeerMessagesRequest messages => Take(messages),
                    _ => throw new IOException("not a peer's request"),
                };
                if (response is null)
                {
                    return null;
                }

                using var writer = new WireWriter();
                ResponseEncoder.Encode(writer, header.Key, header.Version, header.CorrelationId, response);
                return writer.ToArray()[FrameReader.LengthBytes..];
            }

            private PeerProofResponse AcceptProof(PeerProofRequest proof)
            {
                network._proofs++;
                return _authenticator.TryAuthenticate(proof) ? new PeerProofResponse() : throw new IOException("refused");
            }

            private PeerMessagesResponse? Take(PeerMessagesRequest messages)
            {
                Assert.Equal(1, _authenticator.Peer);

                // Envelopes is the wire name of the envelopes with Raft messages.
                network.EnvelopesOfLastRequest = messages.Envelopes.Count;
                network._envelopes += messages.Envelopes.Count;
                network._acknowledgements += messages.Envelopes.Count(envelope => envelope.Records is null);
                network._heartbeats = messages.SenderNumber == 0 ? network._heartbeats : [.. network._heartbeats, messages.SenderNumber];
                network._received =
                    [.. network._received,
                        .. messages.Messages.Select(
                            message => ((LeaveProgress)_serializer.FromBinary(message.Body.ToArray(), message.Kind)).PartitionsAlone)];
                return messages.NeedsNoResponse || network.WithholdsResponses ? null : new PeerMessagesResponse();
            }
        }
    }
}
