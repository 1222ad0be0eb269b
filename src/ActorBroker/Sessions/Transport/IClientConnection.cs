using System.Security.Cryptography.X509Certificates;

namespace ActorBroker.Sessions.Transport;

/// <summary>The special results of <see cref="IClientConnection.Receive"/>.</summary>
internal static class ReceiveOutcome
{
    /// <summary>No bytes are available now.</summary>
    public const int Nothing = 0;

    /// <summary>The client has closed its side, or the connection is lost.</summary>
    public const int End = -1;
}

/// <summary>The byte stream of one client. One wait and one send may be in progress at a time. A lost connection is a result, not an
/// exception, so that connection churn is cheap.</summary>
/// <remarks>Owned by one session. The simulation substitutes its own implementation.</remarks>
internal interface IClientConnection : IDisposable
{
    /// <summary>The client's address, for logs.</summary>
    string Client { get; }

    /// <summary>The client's address without the port.</summary>
    string Address { get; }

    /// <summary>The response bytes that the client's side has accepted. It also increases during a long send.</summary>
    long BytesTaken { get; }

    /// <summary>Why the connection was lost; null as long as that is not known.</summary>
    string? Loss { get; }

    /// <summary>Why the connection was rejected before it became usable, or null.</summary>
    string? Refusal => null;

    /// <summary>The client's validated certificate, or null. Available after the first receive.</summary>
    X509Certificate2? Certificate => null;

    /// <summary>Completes when data or the end of the stream may be available. Disposal completes it without an exception.</summary>
    ValueTask WaitAsync();

    /// <summary>Reads the available bytes without waiting.</summary>
    /// <param name="buffer">Not empty.</param>
    /// <returns>The number of bytes, or a <see cref="ReceiveOutcome"/>.</returns>
    int Receive(Span<byte> buffer);

    /// <summary>Sends all segments, in order. The memory must stay untouched until the task is done.</summary>
    /// <returns>False if the connection is lost, in which case any part may have been sent.</returns>
    ValueTask<bool> SendAsync(IReadOnlyList<ReadOnlyMemory<byte>> segments);
}

/// <summary>A bound address that clients connect to.</summary>
internal interface IClientListener : IDisposable
{
    /// <summary>The name in the <see cref="ListenerSettings"/>.</summary>
    string Name { get; }

    /// <summary>Waits for the next client.</summary>
    Task<IClientConnection> AcceptAsync();
}
