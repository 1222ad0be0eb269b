using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace ActorBroker.Client.Wire;

/// <summary>Connects to brokers over TCP.</summary>
internal sealed class SocketNetwork : IBrokerNetwork
{
    public static readonly SocketNetwork Instance = new();

    /// <summary>TCP keepalive: the idle time and probe interval in seconds, and the number of failed probes.</summary>
    private const int KeepAliveTime = 10, KeepAliveInterval = 5, KeepAliveRetries = 3;

    public async Task<IBrokerSocket> ConnectAsync(BrokerAddress address, CancellationToken cancellationToken)
    {
#pragma warning disable RS0030 // the real network behind the interface
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
#pragma warning restore RS0030
        try
        {
            await socket.ConnectAsync(address.Host, address.Port, cancellationToken).ConfigureAwait(false);
            EnableKeepAlive(socket);
            return new BrokerSocket(socket);
        }
        catch (SocketException cause)
        {
            socket.Dispose();
            throw new IOException(cause.SocketErrorCode == SocketError.ConnectionRefused ? "connection refused" : cause.Message, cause);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Wraps a socket error with a readable message.</summary>
    public static IOException Lost(Exception cause) =>
        new(cause is ObjectDisposedException ? "the connection is closed" : cause.Message, cause);

    private static void EnableKeepAlive(Socket socket)
    {
        try
        {
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, KeepAliveTime);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, KeepAliveInterval);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, KeepAliveRetries);
        }
        catch (SocketException cause) when (cause.SocketErrorCode == SocketError.ProtocolOption)
        {
            // Wine and Windows before version 1709 lack these options. Requests still have their timeouts.
        }
    }

    private sealed class BrokerSocket(Socket socket) : IBrokerSocket
    {
        /// <summary>Below this, one copy is cheaper than a gathered send.</summary>
        private const int CopyBytesMax = 16 * ByteSizes.KiB;

        public async Task SendAsync(IReadOnlyList<ReadOnlyMemory<byte>> segments)
        {
            var bytes = 0;
            foreach (var segment in segments)
            {
                bytes += segment.Length;
            }

            try
            {
                await (bytes <= CopyBytesMax ? SendCopyAsync(segments, bytes) : socket.SendAsync(Arrays(segments))).ConfigureAwait(false);
            }
            catch (Exception cause) when (cause is SocketException or ObjectDisposedException)
            {
                throw Lost(cause);
            }
        }

        public async ValueTask<int> ReceiveAsync(Memory<byte> buffer)
        {
            try
            {
                return await socket.ReceiveAsync(buffer).ConfigureAwait(false);
            }
            catch (Exception cause) when (cause is SocketException or ObjectDisposedException)
            {
                throw Lost(cause);
            }
        }

        public void Dispose() => socket.Dispose();

        private async Task<int> SendCopyAsync(IReadOnlyList<ReadOnlyMemory<byte>> segments, int bytes)
        {
            var copy = BufferPool<byte>.Shared.Rent(bytes);
            var at = 0;
            foreach (var segment in segments)
            {
                segment.Span.CopyTo(copy.AsSpan(at));
                at += segment.Length;
            }

            var sent = await socket.SendAsync(new ArraySegment<byte>(copy, 0, bytes)).ConfigureAwait(false);
            BufferPool<byte>.Shared.Return(copy);
            return sent;
        }

        private static List<ArraySegment<byte>> Arrays(IReadOnlyList<ReadOnlyMemory<byte>> segments)
        {
            var arrays = new List<ArraySegment<byte>>(segments.Count);
            foreach (var segment in segments)
            {
                Check.That(MemoryMarshal.TryGetArray(segment, out var array));
                arrays.Add(array);
            }

            return arrays;
        }
    }
}
