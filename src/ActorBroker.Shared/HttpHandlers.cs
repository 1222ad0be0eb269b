using System.Security.Cryptography.X509Certificates;

namespace ActorBroker;

/// <summary>Creates the handlers of outgoing HTTP requests.</summary>
internal static class HttpHandlers
{
    /// <param name="followsRedirects">A redirect can send a request's secrets to a host that the settings do not name.</param>
    /// <param name="trust">Null for the system's CAs.</param>
    /// <param name="renewsConnections">Whether even a busy connection is replaced after a while, so that a change in DNS is
    /// noticed.</param>
    public static SocketsHttpHandler Create(bool followsRedirects, X509ChainPolicy? trust = null, bool renewsConnections = true) => new()
    {
        AllowAutoRedirect = followsRedirects,
        PooledConnectionLifetime = renewsConnections ? TimeSpan.FromMinutes(5) : Timeout.InfiniteTimeSpan,
        SslOptions = { CertificateChainPolicy = trust },
    };
}
