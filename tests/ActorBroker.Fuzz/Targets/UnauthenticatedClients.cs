using System.Net;
using System.Net.Sockets;
using System.Text;
using ActorBroker.Fuzz.Running;

namespace ActorBroker.Fuzz.Targets;

/// <summary>Unauthenticated connections to a port, one per input. The responses are read later in bulk, because the node delays
/// rejections.</summary>
internal sealed class UnauthenticatedClients(int port) : IDisposable
{
    private readonly Queue<(Socket Socket, byte[] Input)> _open = new();
    private readonly byte[] _buffer = new byte[16 * 1024];

    /// <summary>Keeps the sending side open until a response starts, for a port that drops the requests of a half-closed
    /// connection.</summary>
    public bool WaitsForResponse { get; init; }

    public void Send(byte[] input)
    {
        var socket = new Socket(
            AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp)
        {
            NoDelay = true,
            ReceiveTimeout = (int)FuzzRun.InputTimeout.TotalMilliseconds,
        };
        _open.Enqueue((socket, input));
        socket.Connect(IPAddress.Loopback, port);
        socket.Send(input, SocketFlags.None, out _);
        if (!WaitsForResponse)
        {
            ShutdownSend(socket);
        }
    }

    /// <summary>Reads each connection to its end.</summary>
    /// <param name="forbidden">Texts that no response may contain.</param>
    public void ReadAll(params string[] forbidden)
    {
        while (_open.TryDequeue(out var next))
        {
            using var socket = next.Socket;
            var response = ReadToEnd(socket)
                ?? throw new FuzzFailure($"no end: the node neither responds nor closes after {Convert.ToHexString(next.Input)}");
            if (Array.Find(forbidden, text => response.Contains(text, StringComparison.Ordinal)) is { } leaked)
            {
                throw new FuzzFailure($"an unauthenticated client received '{leaked}': after {Convert.ToHexString(next.Input)}");
            }
        }
    }

    public void Dispose()
    {
        foreach (var (socket, _) in _open) socket.Dispose();
    }

    private static void ShutdownSend(Socket socket)
    {
        try
        {
            socket.Shutdown(SocketShutdown.Send);
        }
        catch (SocketException)
        {
            // The node may already have closed the connection.
        }
    }

    /// <returns>Null if the read timed out.</returns>
    private string? ReadToEnd(Socket socket)
    {
        var response = "";
        SocketError error;
        while (socket.Receive(_buffer, SocketFlags.None, out error) is > 0 and var count)
        {
            if (WaitsForResponse && response.Length == 0)
            {
                ShutdownSend(socket);
            }

            response += Encoding.Latin1.GetString(_buffer, 0, count);
        }

        return error is SocketError.TimedOut or SocketError.WouldBlock ? null : response;
    }
}
