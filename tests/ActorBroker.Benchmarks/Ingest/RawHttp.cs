using System.Net;
using System.Net.Sockets;
using System.Text;

namespace ActorBroker.Benchmarks.Ingest;

/// <summary>A connection that repeats a prebuilt request, so that the load takes little of the node's cores.</summary>
internal sealed class RawHttp(Socket socket) : IDisposable
{
    private readonly byte[] _response = new byte[1024];

    public static byte[] Post(string path, string contentType, byte[] body) =>
    [
        .. Encoding.ASCII.GetBytes(
            $"POST {path} HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: {contentType}\r\nContent-Length: {body.Length}\r\n\r\n"),
        .. body,
    ];

    public static async Task<RawHttp> ConnectAsync(int port)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(IPAddress.Loopback, port);
        return new(socket);
    }

    /// <returns>The status. The node sends its short responses in one piece.</returns>
    public async ValueTask<int> SendAsync(byte[] request)
    {
        await socket.SendAsync(request.AsMemory());
        var count = await socket.ReceiveAsync(_response.AsMemory());
        return count > 0
            ? int.Parse(_response.AsSpan("HTTP/1.1 ".Length, 3), provider: null)
            : throw new IOException("The node has closed.");
    }

    public void Dispose() => socket.Dispose();
}
