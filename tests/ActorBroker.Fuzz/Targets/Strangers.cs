using System.Net;
using System.Net.Sockets;
using System.Text;
using ActorBroker.Fuzz.Running;

namespace ActorBroker.Fuzz.Targets;

/// <summary>Connections to a port, one for each input. Their answers are read later, all together: whoever is refused is made to wait.</summary>
internal sealed class Strangers(int port) : IDisposable
{
    private readonly Queue<(Socket Socket, byte[] Input)> _open = new();
    private readonly byte[] _buffer = new byte[16 * 1024];

    /// <summary>The port forgets a request whose sender has closed its side: that is done when an answer has begun.</summary>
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
    /// <param name="forbidden">What no answer may hold.</param>
    public void HearAll(params string[] forbidden)
    {
        while (_open.TryDequeue(out var next))
        {
            using var socket = next.Socket;
            var answer = Hear(socket) ?? throw new FuzzFailure($"no end: the node neither answers nor closes after {Convert.ToHexString(next.Input)}");
            if (Array.Find(forbidden, text => answer.Contains(text, StringComparison.Ordinal)) is { } told)
            {
                throw new FuzzFailure($"a stranger is told '{told}': after {Convert.ToHexString(next.Input)}");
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
            // The node has closed already, as it may.
        }
    }

    /// <returns>Null: there is no end.</returns>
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
