using ActorBroker.Security.Access;
using ActorBroker.Security.Audit;
using ActorBroker.Security.Sasl;
using ActorBroker.Security.Tls;

namespace ActorBroker.Sessions;

/// <summary>A node's client authentication and authorization.</summary>
/// <param name="Sasl">Null if SASL is unavailable.</param>
internal sealed record ClientSecurity(AccessSettings Access, CertificateUser CertificateUser, SaslMechanisms? Sasl)
{
    /// <summary>No authentication and no authorization.</summary>
    public static readonly ClientSecurity Unsecured = new(AccessSettings.Off, CertificateUser.Cn, null);

    /// <inheritdoc cref="Security.SecuritySettings.CertificateRules"/>
    public NameRules CertificateRules { get; init; } = NameRules.Default;

    /// <summary>Logs a warning about what a client configures, at a limited rate.</summary>
    public Action<string> Warn { get; init; } = _ => { };

    /// <summary>Logs the address and the cause of a failed authentication at the HTTP port.</summary>
    public Action<string, string> WarnOfHttpRefusal { get; init; } = (_, _) => { };

    /// <summary>Null without TLS.</summary>
    public Func<CertificateExpiry>? ReadExpiry { get; init; }

    /// <summary>Null if auditing is off.</summary>
    public AuditTrail? Audit { get; init; }
}
