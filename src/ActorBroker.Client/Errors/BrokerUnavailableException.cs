
namespace ActorBroker.Client;

/// <summary>No node could be reached: nothing was done. Retriable.</summary>
public sealed class BrokerUnavailableException(string message, Exception? innerException = null)
    : BrokerException(SessionError.None, true, message, innerException)
{
    /// <summary>How the reason begins where a broker has refused the login.</summary>
    internal const string NotLetIn = "login refused";

    private const int AddressesShownMax = 8;

    /// <summary>No broker has ever answered this client: who waits for one hears of it.</summary>
    internal bool WasNeverAvailable { get; init; }

    /// <summary>The message: what is wrong at each address.</summary>
    internal static string Describe(IReadOnlyCollection<(string Address, string Reason)> tried)
    {
        var what = tried.Any(one => one.Reason.StartsWith(NotLetIn, StringComparison.Ordinal)) ? "Authentication failed"
            : tried.Any(one => one.Reason.StartsWith(Wire.TlsSocket.NoTls, StringComparison.Ordinal)) ? "No TLS connection"
            : "No broker answers";
        return $"{what} at {string.Join(", ", tried.Take(AddressesShownMax).Select(one => $"{one.Address} ({one.Reason})"))}{(tried.Count > AddressesShownMax ? ", …" : "")}";
    }
}
