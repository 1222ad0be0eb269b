using System.Diagnostics.CodeAnalysis;
using ActorBroker.Kafka.Frames;
using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Wire;
using ActorBroker.Log;
using ActorBroker.Storage;

namespace ActorBroker.Replication;

/// <summary>The buffer of one request to another node. It references its messages' records without copying, and is empty again once they
/// are sent.</summary>
[SuppressMessage("Design", "CA1001", Justification = "Its frame holds memory only during a send.")]
internal sealed class PeerRequest
{
    private readonly PeerMessagesRequest _body = new();
    private readonly WireWriter _frame = new();
    private readonly List<BatchLease> _records = [];

    /// <summary>False if it gets no response; that of a later request acknowledges it. Heartbeats and RPCs always get one.</summary>
    public bool HasResponse { get; set; }

    /// <summary>The total size of its messages.</summary>
    public long Bytes { get; private set; }

    public void Add(PeerHeartbeat heartbeat, DiskPressure pressure)
    {
        (_body.SenderNumber, _body.ReceiverNumber) = heartbeat.Session;
        (_body.DiskPressure, HasResponse) = ((sbyte)pressure, true);
    }

    public void Add(InboundPeerRpc rpc, int bytes)
    {
        _body.Messages.Add(new PeerMessagesRequest.PeerMessage { Kind = rpc.Kind, Body = rpc.Body });
        (Bytes, HasResponse) = (Bytes + bytes, true);
    }

    /// <summary>Takes ownership of the records.</summary>
    public void Add(ReplicaEnvelope envelope, int bytes)
    {
        _body.Envelopes.Add(ReplicaEnvelopeCodec.Write(envelope));    // Envelopes is the wire name of the partitions' Raft messages
        Bytes += bytes;
        if (envelope.Records is { } records)
        {
            _records.Add(records);
        }
    }

    /// <summary>Sends the request, and empties it even on failure.</summary>
    /// <param name="client">This node's client id.</param>
    /// <exception cref="IOException">The connection is lost.</exception>
    public async Task SendAsync(IPeerConnection connection, short version, string client)
    {
        try
        {
            _body.NeedsNoResponse = !HasResponse;
            RequestEncoder.Encode(_frame, version, 0, client, _body);
            await connection.SendAsync(_frame.Segments).ConfigureAwait(false);
        }
        finally
        {
            Clear();
        }
    }

    private void Clear()
    {
        _frame.Dispose();
        _records.ForEach(static records => records.Dispose());
        _records.Clear();
        _body.Messages.Clear();
        _body.Envelopes.Clear();
        (_body.SenderNumber, _body.ReceiverNumber, _body.DiskPressure) = (0, 0, 0);
        (Bytes, HasResponse) = (0, false);
    }
}
