namespace ActorBroker.Security.Tls;

/// <summary>The earliest expiry among a node's certificate and its intermediates.</summary>
/// <param name="Left">Negative once it has passed.</param>
/// <param name="Text">Which of them expires, and when.</param>
internal sealed record CertificateExpiry(TimeSpan Left, string Text)
{
    public bool IsNear => Left < TimeSpan.FromDays(21);
}
