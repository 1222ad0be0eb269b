using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace ActorBroker.Messages;

/// <summary>IP addresses and CIDR ranges, as operators write them in ACLs (KIP-1276) and settings.</summary>
internal static class AddressRanges
{
    /// <summary>The bits of <c>::ffff:0:0</c> that precede a mapped IPv4 address.</summary>
    private const int MappedPrefixBits = 96;

    /// <summary>An address is a range of one. A mapped range becomes its IPv4 range, and bits beyond the prefix are ignored.</summary>
    /// <returns>Null if the text is neither.</returns>
    public static IPNetwork? Parse(string text)
    {
        var parts = text.Split('/', 2);
        if (ParseAddress(parts[0]) is not { } address) return null;

        var bitsMax = address.AddressFamily == AddressFamily.InterNetwork ? 32 : 128;
        var bits = bitsMax;
        if (parts is [_, var length]
            && (!int.TryParse(length, NumberStyles.None, CultureInfo.InvariantCulture, out bits) || bits > bitsMax))
        {
            return null;
        }

        return !address.IsIPv4MappedToIPv6 ? new IPNetwork(address, bits)
            : bits >= MappedPrefixBits ? new IPNetwork(address.MapToIPv4(), bits - MappedPrefixBits)
            : null;
    }

    /// <summary>A client's address, with IPv4 in its own family; null if it has none, as at the Akka gateway.</summary>
    public static IPAddress? OfClient(string host) =>
        !IPAddress.TryParse(host, out var address) ? null : address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;

    /// <summary>.NET alone would read 10.1 as 10.0.0.1 and 010.0.0.1 as 8.0.0.1, and would accept a port or an interface.</summary>
    private static IPAddress? ParseAddress(string text) =>
        text.All(each => char.IsAsciiHexDigit(each) || each is '.' or ':') && IPAddress.TryParse(text, out var address)
        && (address.AddressFamily == AddressFamily.InterNetworkV6 || address.ToString() == text)
            ? address
            : null;
}
