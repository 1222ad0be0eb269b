namespace ActorBroker.Client.Wire;

/// <summary>The client's transport to brokers. A simulation substitutes its own network here.</summary>
/// <remarks>Thread-safe.</remarks>
internal interface IBrokerNetwork
{
    /// <exception cref="IOException">The connection failed; the message says why, without the address.</exception>
    Task<IBrokerSocket> ConnectAsync(BrokerAddress address, CancellationToken cancellationToken);
}

/// <summary>A byte stream to one broker. At most one send and one receive may be pending at a time.</summary>
/// <remarks>After <see cref="IDisposable.Dispose"/>, pending operations fail with an <see cref="IOException"/>.</remarks>
internal interface IBrokerSocket : IDisposable
{
    /// <summary>Sends all segments, in order. The memory must stay untouched until the task is done.</summary>
    /// <exception cref="IOException">The connection is lost.</exception>
    Task SendAsync(IReadOnlyList<ReadOnlyMemory<byte>> segments);

    /// <summary>Receives at least one byte; 0: the broker has closed the connection.</summary>
    /// <exception cref="IOException">The connection is lost.</exception>
    ValueTask<int> ReceiveAsync(Memory<byte> buffer);
}
