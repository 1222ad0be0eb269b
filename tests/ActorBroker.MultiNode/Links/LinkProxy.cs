using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace ActorBroker.MultiNode.Links;

/// <summary>Identifies a connection's initiator from its first bytes.</summary>
/// <param name="origin">The node's name, or null for an unknown initiator, to which no faults apply.</param>
/// <returns>False: more bytes are needed.</returns>
internal delegate bool TryReadOrigin(ReadOnlySpan<byte> head, out string? origin);

/// <summary>A proxy that injects network faults between nodes. Nodes advertise its ports instead of their own.</summary>
/// <remarks>Thread-safe. Listens locally, and supports protocols in which the initiator sends first.</remarks>
internal sealed class LinkProxy : IDisposable
{
    private readonly ConcurrentDictionary<(string From, string To), Link> _links = new();
    private readonly ConcurrentDictionary<int, string> _nodes = new();
    private readonly ConcurrentBag<TcpListener> _listeners = [];
    private readonly CancellationTokenSource _end = new();

    /// <summary>Identifies the initiator of a connection to the given node when the first bytes cannot. Null uses the first
    /// bytes.</summary>
    public Func<string, Socket, string?>? OpenerOf { get; set; }

    /// <summary>Begins to listen for a node.</summary>
    /// <param name="port">Where the node itself listens, or will.</param>
    /// <returns>The port that the node advertises.</returns>
    public int Open(string node, int port, TryReadOrigin originOf)
    {
        var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        _listeners.Add(listener);
        var advertisedPort = ((IPEndPoint)listener.LocalEndpoint).Port;
        _nodes[advertisedPort] = node;
        _ = AcceptAsync(listener, node, port, originOf);
        return advertisedPort;
    }

    /// <summary>The node for which this port was opened; null: none.</summary>
    public string? NodeAt(int port) => _nodes.GetValueOrDefault(port);

    /// <summary>Sets the fault between two nodes, for existing and new connections.</summary>
    public void Set(string node, string other, FaultDirection direction, LinkFault fault)
    {
        if (direction != FaultDirection.Receive)
        {
            LinkOf(node, other).Set(fault);
        }

        if (direction != FaultDirection.Send)
        {
            LinkOf(other, node).Set(fault);
        }
    }

    /// <summary>Resets all connections.</summary>
    public void Dispose()
    {
        foreach (var listener in _listeners)
        {
            listener.Dispose();
        }

        _end.Cancel();
    }

    private Link LinkOf(string from, string to) => _links.GetOrAdd((from, to), _ => new Link());

    private async Task AcceptAsync(TcpListener listener, string node, int port, TryReadOrigin originOf)
    {
        while (true)
        {
            try
            {
                _ = ServeAsync(await listener.AcceptSocketAsync(_end.Token), node, port, originOf);
            }
            catch (SocketException gone) when (gone.SocketErrorCode is SocketError.ConnectionAborted or SocketError.ConnectionReset)
            {
                // The initiator gave up before it was accepted. Others must still reach the node.
            }
            catch (Exception ended) when (ended is OperationCanceledException or InvalidOperationException or SocketException)
            {
                return;
            }
        }
    }

    private async Task ServeAsync(Socket opener, string node, int port, TryReadOrigin originOf)
    {
        opener.NoDelay = true;
        var head = new byte[LinkConnection.PieceBytesMax];
        var count = 0;
        string? origin = null;
        try
        {
            int read;
            do
            {
                read = await opener.ReceiveAsync(head.AsMemory(count), _end.Token);
                count += read;
            }
            while (read > 0 && OpenerOf is null && !originOf(head.AsSpan(0, count), out origin));
            origin ??= OpenerOf?.Invoke(node, opener);
        }
        catch (Exception gone) when (gone is OperationCanceledException or SocketException)
        {
            opener.Dispose();
            return;
        }

        var (there, back) = origin is null ? (new Link(), new Link()) : (LinkOf(origin, node), LinkOf(node, origin));
        using var connection = new LinkConnection(opener, there, back, _end.Token);
        await connection.RunAsync(port, head.AsMemory(0, count));
    }
}
