using System.Text.Json.Serialization;

namespace ActorBroker.Replication;

/// <summary>How a node reaches the others; a simulation has its own.</summary>
internal interface IPeerNetwork
{
    /// <exception cref="IOException">Nobody listens there, or the way is closed.</exception>
    Task<IPeerConnection> ConnectAsync(PeerPlace place, CancellationToken end);
}

/// <summary>A connection to another node's Kafka listener. Requests may be sent ahead; answers come in their order.</summary>
/// <remarks>One may send while another one receives. Disposing ends what they wait for.</remarks>
internal interface IPeerConnection : IDisposable
{
    /// <summary>Bytes that the other node has taken, or its system for it; rises while a long request is being sent.</summary>
    long BytesTaken { get; }

    /// <summary>Sends a frame, its length included. One at a time.</summary>
    /// <param name="frame">Must stay untouched until the task is done.</param>
    /// <exception cref="IOException">The connection is lost.</exception>
    Task SendAsync(IReadOnlyList<ReadOnlyMemory<byte>> frame);

    /// <summary>Waits for the next answer. One at a time.</summary>
    /// <returns>Without its length.</returns>
    /// <exception cref="IOException">The connection is lost, or what came is no answer.</exception>
    Task<byte[]> ReceiveAsync();
}

/// <summary>An address at which a node may be reached by the others.</summary>
/// <param name="IsTls">It speaks TLS there.</param>
internal sealed record PeerPlace(
    [property: JsonPropertyName("Host")] string Host,
    [property: JsonPropertyName("Port")] int Port,
    [property: JsonPropertyName("IsTls")] bool IsTls = false)
{
    public override string ToString() => Host.Contains(':', StringComparison.Ordinal) ? $"[{Host}]:{Port}" : $"{Host}:{Port}";
}
