namespace ActorBroker;

/// <summary>The kinds of a node's notices about its TLS certificate, which are also findings of <c>doctor</c>.</summary>
internal static class CertificateNotices
{
    public const string Expiring = "certificate-expiring", Expired = "certificate-expired";
}
