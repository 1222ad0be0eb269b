using System.Net;
using System.Net.Sockets;
using ActorBroker.Scheduling;
using ActorBroker.Security.Tls;

namespace ActorBroker.Sessions.Transport;

/// <summary>A TCP port that clients connect to.</summary>
internal sealed class SocketListener : IClientListener
{
    private const int Backlog = 1024;
    private const int AttemptsForAFreePort = 20;
    private readonly Socket _socket;
    private readonly ListenerSettings _settings;
    private readonly NodeCertificates? _certificates;

    private SocketListener(Socket socket, ListenerSettings settings, NodeCertificates? certificates)
    {
        (_socket, _settings, _certificates) = (socket, settings, certificates);
        Name = settings.Name;
        Host = settings.Host;
        Port = ((IPEndPoint)socket.LocalEndPoint!).Port;
        AdvertisedHost = settings.AdvertisedHost ?? HostAddress.Dialable(settings.Host);
        AdvertisedPort = settings.AdvertisedPort == 0 ? Port : settings.AdvertisedPort;
    }

    public string Name { get; }

    public string Host { get; }

    public int Port { get; }

    public bool IsTls => _settings.IsTls;

    public string AdvertisedHost { get; }

    public int AdvertisedPort { get; }

    /// <summary>Binds the port. Connections are refused until <see cref="Listen"/>, so that clients try another node instead of
    /// waiting.</summary>
    /// <param name="certificates">Required for a TLS listener.</param>
    /// <returns>One for each address that the host's name has: clients may try any of them.</returns>
    /// <exception cref="NodeStartException">The address is unknown, in use, or not allowed.</exception>
    public static IReadOnlyList<SocketListener> Bind(ListenerSettings settings, NodeCertificates? certificates = null)
    {
        for (var attempt = 1; ; attempt++)
        {
            List<SocketListener> bound = [];
            try
            {
                foreach (var address in AddressesOf(settings.Host))
                {
                    bound.Add(Bind(settings, certificates, address, bound.Count == 0 ? settings.Port : bound[0].Port));
                }

                return bound;
            }
            catch (SocketException cause)
            {
                bound.ForEach(listener => listener.Dispose());
                if (cause.SocketErrorCode == SocketError.AddressAlreadyInUse && settings.Port == 0 && bound.Count > 0
                    && attempt < AttemptsForAFreePort)
                {
                    continue;    // free on one address, taken on another
                }

                throw NotListening(settings, cause);
            }
        }
    }

    /// <summary>Clients wait in the backlog until they are accepted.</summary>
    /// <exception cref="NodeStartException">Another program has taken the port at the same time.</exception>
    public void Listen()
    {
        try
        {
            _socket.Listen(Backlog);
        }
        catch (SocketException cause)
        {
            throw NotListening(_settings, cause);
        }
    }

    public async Task<IClientConnection> AcceptAsync()
    {
        var socket = new SocketConnection(await _socket.AcceptAsync().ConfigureAwait(false), EventLoopGroup.Shared);
        return IsTls ? WithTls(socket) : socket;
    }

    public void Dispose() => _socket.Dispose();

    /// <summary>A separate method, so that a node without TLS does not load the TLS assemblies.</summary>
    private TlsConnection WithTls(SocketConnection socket) =>
        new(socket, (stream, end) => _certificates!.AcceptAsync(stream, _settings.Certificates, end), TimeProvider.System);

    private static SocketListener Bind(ListenerSettings settings, NodeCertificates? certificates, IPAddress address, int port)
    {
#pragma warning disable RS0030 // the real network behind the interface
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
#pragma warning restore RS0030
        try
        {
            if (address.AddressFamily == AddressFamily.InterNetworkV6)
            {
                socket.DualMode = address.Equals(IPAddress.IPv6Any);    // also accept IPv4 clients
            }

            socket.Bind(new IPEndPoint(address, port));
            return new SocketListener(socket, settings, certificates);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private static NodeStartException NotListening(ListenerSettings settings, SocketException cause)
    {
        var (option, place) = settings.Name.Length == 0
            ? ("--kafka-port, ", "broker.kafka")
            : ("", $"broker.kafka.listeners.{settings.Name}");
        var what = cause.SocketErrorCode == SocketError.AddressAlreadyInUse
            ? $"the port is in use; stop the program that has it, or choose another port ({option}{place}.port)"
            : $"{cause.Message} ({place}.host)";
        return new NodeStartException(
            $"cannot listen for Kafka clients on {HostAddress.Text(settings.Host, settings.Port)}: {what}", cause);
    }

    private static IPAddress[] AddressesOf(string host)
    {
        if (host == "*")
        {
            return [Socket.OSSupportsIPv6 ? IPAddress.IPv6Any : IPAddress.Any];
        }

        if (IPAddress.TryParse(host, out var literal))
        {
            return [literal.IsIPv4MappedToIPv6 ? literal.MapToIPv4() : literal];
        }

        IPAddress[] addresses = [.. Dns.GetHostAddresses(host).Distinct()];
        return addresses.Length > 0 ? addresses : throw new SocketException((int)SocketError.HostNotFound);
    }
}
