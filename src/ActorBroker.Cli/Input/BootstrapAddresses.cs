using ActorBroker.Client.Wire;

namespace ActorBroker.Cli.Input;

/// <summary>Reads <c>--bootstrap</c>.</summary>
internal static class BootstrapAddresses
{
    /// <summary>Reads <c>host:port</c>, several of them separated by commas; see <see cref="BrokerAddress.Parse"/>.</summary>
    /// <exception cref="UsageException">No address, or a port that is none.</exception>
    public static IReadOnlyList<string> Parse(string text)
    {
        var addresses = text.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            .Select(address => BrokerAddress.Parse(address)?.ToString() ?? throw Wrong(address)).ToArray();
        return addresses.Length > 0 ? addresses : throw Wrong(text);
    }

    private static UsageException Wrong(string text) =>
        new($"--bootstrap '{text}' is not HOST:PORT with a port from 1 to 65535, such as 127.0.0.1:{BrokerAddress.DefaultPort} or [::1]:{BrokerAddress.DefaultPort}");
}
