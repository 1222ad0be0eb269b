using ActorBroker.Kafka.Frames;
using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Wire;

namespace ActorBroker.Replication;

/// <summary>An encoded request to another node. It references its messages' records without copying, and releases them once sent.</summary>
internal sealed class PeerRequest : IDisposable
{
    private readonly WireWriter _frame = new();

    /// <param name="client">This node's client id.</param>
    public PeerRequest(short version, string client, PeerMessagesRequest body, List<ReplicaEnvelope> envelopes, long bytes)
    {
        RequestEncoder.Encode(_frame, version, 0, client, body);
        (Envelopes, Bytes, HasResponse) = (envelopes, bytes, !body.NeedsNoAnswer);
    }

    /// <summary>False if it gets no response; that of a later request acknowledges it.</summary>
    public bool HasResponse { get; }

    /// <summary>Their records are released once they are sent.</summary>
    public List<ReplicaEnvelope> Envelopes { get; }

    /// <summary>The total size of its messages.</summary>
    public long Bytes { get; }

    /// <summary>Sends the request, and disposes it even on failure.</summary>
    /// <exception cref="IOException">The connection is lost.</exception>
    public async Task SendAsync(IPeerConnection connection)
    {
        using (this)
        {
            await connection.SendAsync(_frame.Segments).ConfigureAwait(false);
        }
    }

    public void Dispose()
    {
        _frame.Dispose();
        foreach (var envelope in Envelopes)
        {
            envelope.Records?.Dispose();
        }
    }
}
