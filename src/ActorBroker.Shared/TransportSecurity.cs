using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ActorBroker;

/// <summary>Decides which connections are safe for secrets, in the same way for the broker, its clients and its connectors.</summary>
internal static class TransportSecurity
{
    /// <summary>Judges by the name alone, without a DNS lookup.</summary>
    public static bool IsLoopback(string host) =>
        host == "localhost" || (IPAddress.TryParse(host, out var address) && IPAddress.IsLoopback(address));

    /// <summary>Whether requests are encrypted, or stay on this machine.</summary>
    public static bool IsConfidential(Uri url) => url is { Scheme: "https" } or { Scheme: "http", IsLoopback: true };

    /// <summary>Trusts only the CAs in a PEM file.</summary>
    /// <returns>Null without a file, which selects the system's CAs.</returns>
    /// <exception cref="IOException">The file cannot be read.</exception>
    /// <exception cref="CryptographicException">A certificate in it is malformed.</exception>
    public static X509ChainPolicy? TrustOnly(string? authoritiesFile)
    {
        if (authoritiesFile is null) return null;
        X509Certificate2Collection authorities = [];
        authorities.ImportFromPemFile(authoritiesFile);
        return TrustOnly(authorities, new());
    }

    /// <summary>Makes a policy trust only these CAs. Revocation is not checked, because private CAs rarely publish it.</summary>
    public static X509ChainPolicy TrustOnly(X509Certificate2Collection authorities, X509ChainPolicy policy)
    {
        (policy.TrustMode, policy.RevocationMode) = (X509ChainTrustMode.CustomRootTrust, X509RevocationMode.NoCheck);
        policy.CustomTrustStore.AddRange(authorities);
        return policy;
    }
}
