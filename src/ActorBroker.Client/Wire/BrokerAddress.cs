using System.Globalization;
using System.Net;

namespace ActorBroker.Client.Wire;

/// <summary>Where a broker listens.</summary>
/// <param name="Host">A name, or an address without brackets.</param>
internal sealed record BrokerAddress(string Host, int Port)
{
    public const int DefaultPort = 9092;

    /// <summary>Parses <c>host:port</c>. The port is optional. An IPv6 address needs brackets if a port follows.</summary>
    /// <returns>Null if the text is not a valid address.</returns>
    public static BrokerAddress? Parse(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        if (IPEndPoint.TryParse(text, out var end))
        {
            return new BrokerAddress(end.Address.ToString(), end.Port == 0 ? DefaultPort : end.Port);
        }

        ushort port = DefaultPort;
        return text.Split(':') is [{ Length: > 0 } host, .. var rest] && !host.AsSpan().ContainsAny("/[]@ ")
            && (rest is []
                || (rest is [var number] && ushort.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out port) && port > 0))
            ? new BrokerAddress(host, port)
            : null;
    }

    /// <summary><see cref="Host"/> is a node's whole Akka address, which <see cref="AkkaContactNetwork"/> resolves.</summary>
    internal bool IsAkkaAddress => Host.Contains("://", StringComparison.Ordinal);

    /// <summary>Expands comma-separated lists, as in Kafka's <c>bootstrap.servers</c>.</summary>
    internal static IEnumerable<string> Split(IEnumerable<string> lists) => lists.SelectMany(list =>
        list.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) is { Length: > 0 } all ? all : [list]);

    /// <summary>Reads <c>host:port</c>, or an Akka address that <see cref="ClientSettings"/> has validated.</summary>
    /// <returns>Null: it is neither.</returns>
    internal static BrokerAddress? ParseContactPoint(string text) =>
        new BrokerAddress(text, 0) is { IsAkkaAddress: true } akka ? akka : Parse(text);

    /// <summary>Formats the address as <c>host:port</c>, which <see cref="Parse"/> accepts. An Akka address is returned
    /// unchanged.</summary>
    public override string ToString() => IsAkkaAddress ? Host : Host.Contains(':', StringComparison.Ordinal)
        ? string.Create(CultureInfo.InvariantCulture, $"[{Host}]:{Port}")
        : string.Create(CultureInfo.InvariantCulture, $"{Host}:{Port}");
}
