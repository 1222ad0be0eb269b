using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using ActorBroker.Cluster;

namespace ActorBroker.Sessions.Transport;

/// <summary>Classifies bind addresses, and finds an address that others can connect to.</summary>
internal static class HostAddress
{
    /// <summary>Whether it is a wildcard address: <c>0.0.0.0</c>, <c>::</c> or <c>*</c>.</summary>
    public static bool IsAny(string host) =>
        host == "*"
            || (IPAddress.TryParse(host, out var address)
                && (address.Equals(IPAddress.IPv6Any)
                    || (address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).Equals(IPAddress.Any)));

    /// <summary>Whether it can be the address of one machine: a name or an address, without port, scheme or brackets.</summary>
    public static bool IsDialable(string host) =>
        Uri.CheckHostName(host) != UriHostNameType.Unknown && !host.StartsWith('[') && !IsAny(host)
        && !(IPAddress.TryParse(host, out var address) && IsNonUnicast(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address));

    /// <summary>Returns this machine's name or address if the host is a wildcard address, and otherwise the host itself.</summary>
    public static string Dialable(string host) => IsAny(host) ? OfThisMachine() : host;

    /// <summary>Formats host:port, with an IPv6 address in brackets.</summary>
    public static string Text(string host, int port) => new ListenerAddress("", host, port).ToString();

    /// <summary>Multicast, broadcast and reserved addresses (RFC 6890), which accept no connections.</summary>
    private static bool IsNonUnicast(IPAddress address) =>
        address.IsIPv6Multicast || (address.AddressFamily == AddressFamily.InterNetwork && address.GetAddressBytes()[0] is 0 or >= 224);

    /// <summary>The machine's name if it resolves, otherwise its first non-loopback address.</summary>
    private static string OfThisMachine()
    {
        var name = Dns.GetHostName();
        try
        {
            if (Dns.GetHostAddresses(name).Length > 0)
            {
                return name;
            }
        }
        catch (SocketException)
        {
            // The name does not resolve.
        }

        var addresses = NetworkInterface.GetAllNetworkInterfaces()
            .Where(
                network => network.OperationalStatus == OperationalStatus.Up
                    && network.NetworkInterfaceType != NetworkInterfaceType.Loopback)
            .SelectMany(network => network.GetIPProperties().UnicastAddresses)
            .Select(unicast => unicast.Address)
            .Where(address => !address.IsIPv6LinkLocal)
            .OrderBy(address => address.AddressFamily);
        return (addresses.FirstOrDefault() ?? IPAddress.Loopback).ToString();
    }
}
