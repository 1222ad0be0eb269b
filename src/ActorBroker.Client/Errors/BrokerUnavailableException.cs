
namespace ActorBroker.Client;

/// <summary>No node could be reached: nothing was done. Retriable.</summary>
public sealed class BrokerUnavailableException(string message, Exception? innerException = null)
    : BrokerException(SessionError.None, true, message, innerException)
{
    /// <summary>The start of the reason for an authentication failure.</summary>
    internal const string AuthenticationFailed = "SASL failed";

    private const int AddressesShownMax = 8;

    /// <summary>Whether no broker has ever responded to this client. Callers that otherwise retry forever then fail.</summary>
    internal bool WasNeverAvailable { get; init; }

    /// <summary>Builds the message, which lists the failure at each address.</summary>
    internal static string Describe(IReadOnlyCollection<(string Address, string Reason)> tried)
    {
        var what = tried.Any(one => one.Reason.StartsWith(AuthenticationFailed, StringComparison.Ordinal)) ? "Authentication failed"
            : tried.Any(one => one.Reason.StartsWith(Wire.TlsSocket.NoTls, StringComparison.Ordinal)) ? "No TLS connection"
            : "No broker answers";
        return $"{what} at "
            + $"{string.Join(", ", tried.Take(AddressesShownMax).Select(one => $"{one.Address} ({one.Reason})"))}"
            + $"{(tried.Count > AddressesShownMax ? ", …" : "")}";
    }
}
