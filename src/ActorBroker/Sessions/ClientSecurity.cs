using ActorBroker.Security.Access;
using ActorBroker.Security.Audit;
using ActorBroker.Security.Login;
using ActorBroker.Security.Tls;

namespace ActorBroker.Sessions;

/// <summary>How clients of a node say who they are, and whether that decides on what they may do.</summary>
/// <param name="Desk">Null: nobody can log in.</param>
internal sealed record ClientSecurity(AccessSettings Access, CertificateUser CertificateUser, LoginDesk? Desk)
{
    /// <summary>Whoever reaches a port may do everything.</summary>
    public static readonly ClientSecurity Open = new(AccessSettings.Off, CertificateUser.Cn, null);

    /// <inheritdoc cref="Security.SecuritySettings.CertificateRules"/>
    public NameRules CertificateRules { get; init; } = NameRules.Default;

    /// <summary>broker.security.disconnect-on-password-change</summary>
    public bool DisconnectsOnPasswordChange { get; init; }

    /// <summary>Logs a warning about what a client configures, at a limited rate.</summary>
    public Action<string> Warn { get; init; } = _ => { };

    /// <summary>Null: nobody takes down who does what.</summary>
    public AuditTrail? Audit { get; init; }
}
