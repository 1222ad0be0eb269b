using System.Net;
using System.Net.Sockets;
using ActorBroker.MultiNode.Support;

namespace ActorBroker.Cli.Tests.Remedies;

/// <summary>Forwards a port to a node. While it blocks, its connections stay open and silent, as when packets are dropped.</summary>
internal sealed class Firewall : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _end = new();
    private volatile TaskCompletionSource? _opened;

    public Firewall()
    {
        _listener.Start();
        _ = AcceptAsync(_end.Token);
    }

    /// <summary>The port for the node to advertise.</summary>
    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    /// <summary>The port for the node to listen on.</summary>
    public int NodePort { get; } = FreePorts.Take();

    public void Block() => _opened = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public void Open() => _opened?.TrySetResult();

    public void Dispose()
    {
        _end.Cancel();
        _end.Dispose();
        _listener.Dispose();
    }

    private async Task AcceptAsync(CancellationToken end)
    {
        while (!end.IsCancellationRequested) _ = ForwardAsync(await _listener.AcceptSocketAsync(end), end);
    }

    private async Task ForwardAsync(Socket caller, CancellationToken end)
    {
        using (caller)
        {
            using var node = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            caller.NoDelay = true;
            await node.ConnectAsync(IPAddress.Loopback, NodePort, end);
            await Task.WhenAny(CopyAsync(caller, node, end), CopyAsync(node, caller, end));
        }
    }

    private async Task CopyAsync(Socket from, Socket to, CancellationToken end)
    {
        var buffer = new byte[64 * 1024];
        while (await from.ReceiveAsync(buffer, end) is > 0 and var count)
        {
            if (_opened is { } opened) await opened.Task.WaitAsync(end);
            await to.SendAsync(buffer.AsMemory(0, count), end);
        }
    }
}
