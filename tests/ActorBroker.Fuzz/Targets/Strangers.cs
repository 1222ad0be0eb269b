using System.Net;
using System.Net.Sockets;
using System.Text;
using ActorBroker.Fuzz.Running;

namespace ActorBroker.Fuzz.Targets;

/// <summary>Unauthenticated connections to a port, one per input. The responses are read later in bulk, because the node delays rejections.</summary>
internal sealed class Strangers(int port) : IDisposable
{
    private readonly Queue<(Socket Socket, byte[] Input)> _open = new();
    private readonly byte[] _buffer = new byte[16 * 1024];

    /// <summary>Keeps the sending side open until a response starts, for a port that drops the requests of a half-closed connection.</summary>
    public bool WaitsForAnswer { get; init; }

    public void Send(byte[] input)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true, ReceiveTimeout = (int)FuzzRun.Patience.TotalMilliseconds };
        _open.Enqueue((socket, input));
        socket.Connect(IPAddress.Loopback, port);
        socket.Send(input, SocketFlags.None, out _);
        if (!WaitsForAnswer)
        {
            SayNoMore(socket);
        }
    }

    /// <summary>Reads each connection to its end.</summary>
    /// <param name="forbidden">Texts that no response may contain.</param>
    public void HearAll(params string[] forbidden)
    {
        while (_open.TryDequeue(out var next))
        {
            using var socket = next.Socket;
            var answer = Hear(socket) ?? throw new FuzzFailure($"no end: the node neither responds nor closes after {Convert.ToHexString(next.Input)}");
            if (Array.Find(forbidden, text => answer.Contains(text, StringComparison.Ordinal)) is { } told)
            {
                throw new FuzzFailure($"an unauthenticated client received '{told}': after {Convert.ToHexString(next.Input)}");
            }
        }
    }

    public void Dispose()
    {
        foreach (var (socket, _) in _open) socket.Dispose();
    }

    private static void SayNoMore(Socket socket)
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
    private string? Hear(Socket socket)
    {
        var answer = "";
        SocketError error;
        while (socket.Receive(_buffer, SocketFlags.None, out error) is > 0 and var count)
        {
            if (WaitsForAnswer && answer.Length == 0)
            {
                SayNoMore(socket);
            }

            answer += Encoding.Latin1.GetString(_buffer, 0, count);
        }

        return error is SocketError.TimedOut or SocketError.WouldBlock ? null : answer;
    }
}
