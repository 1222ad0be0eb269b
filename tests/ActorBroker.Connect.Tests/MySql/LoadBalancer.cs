using System.Net;
using System.Net.Sockets;
using System.Text;

namespace ActorBroker.Connect.Tests.MySql;

/// <summary>Forwards each connection to the next of some ports on loopback.</summary>
internal sealed class LoadBalancer : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stop = new();
    private readonly List<Task> _connections = [];
    private readonly Task _accepting;

    public LoadBalancer(params int[] ports)
    {
        _listener.Start();
        _accepting = AcceptAsync(ports);
    }

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    /// <summary>Sees what a client sends, and holds it back until it completes.</summary>
    public Func<string, Task> OnRequest { get; init; } = _ => Task.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.WhenAll(_connections).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _listener.Dispose();
        _stop.Dispose();
    }

    private async Task AcceptAsync(int[] ports)
    {
        while (true)
        {
            _connections.Add(ForwardAsync(await _listener.AcceptTcpClientAsync(_stop.Token), ports[_connections.Count % ports.Length]));
        }
    }

    private async Task ForwardAsync(TcpClient accepted, int port)
    {
        using TcpClient client = accepted, server = new();
        await server.ConnectAsync(IPAddress.Loopback, port, _stop.Token);
        var (near, far) = (client.GetStream(), server.GetStream());
        await Task.WhenAny(ForwardRequestsAsync(near, far), far.CopyToAsync(near, _stop.Token));
    }

    private async Task ForwardRequestsAsync(Stream near, Stream far)
    {
        var buffer = new byte[ushort.MaxValue];
        while (await near.ReadAsync(buffer, _stop.Token) is > 0 and var count)
        {
            await OnRequest(Encoding.Latin1.GetString(buffer, 0, count));
            await far.WriteAsync(buffer.AsMemory(0, count), _stop.Token);
        }
    }
}
