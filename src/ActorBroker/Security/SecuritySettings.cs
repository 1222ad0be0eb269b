using System.Collections.Immutable;
using ActorBroker.Messages;
using ActorBroker.Messages.Configuration;
using ActorBroker.Security.Access;
using ActorBroker.Security.Login;
using ActorBroker.Security.Tls;

namespace ActorBroker.Security;

/// <summary>broker.security.* – documented in reference.conf, where the defaults are.</summary>
/// <param name="Tls">Null: the node has no certificate.</param>
/// <param name="AuditTopic">Null: the audit log is in files only.</param>
public sealed record SecuritySettings(TlsSettings? Tls, CertificateUser CertificateUser, AccessSettings Access, LoginSettings Logins, bool IsAudited, string? AuditTopic)
{
    /// <summary>What becomes of the name that <see cref="CertificateUser"/> has chosen.</summary>
    public NameRules CertificateRules { get; init; } = NameRules.Default;

    public static SecuritySettings Read(SettingsReader at)
    {
        ArgumentNullException.ThrowIfNull(at);
        var administrators = at.Texts("administrators").ToImmutableDictionary(each => each.Name, each => ScramCredential.Parse(each.Value)
            ?? throw new SettingsException(
                $"broker.security.administrators.{each.Name}", $"broker.security.administrators.{each.Name} is no password as it is kept: `actorbroker users hash` makes one."));
        var superUsers = (at.OptionalText("super-users") ?? "").Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).Concat(administrators.Keys)
            .Select(user => AccessRule.UserPrefix + user).ToImmutableHashSet();
        var access = new AccessSettings(at.Flag("authorization"), superUsers) { AuditTopic = at.Flag("audit") ? at.OptionalText("audit-topic") : null };
        if (!access.IsOn && at.OptionalText("super-users") is not null)
        {
            throw at.Wrong("super-users", "means nothing while everybody may do everything: set broker.security.authorization = on, or name none.");
        }

        return access is { IsOn: true, SuperUsers.IsEmpty: true }
            ? throw at.Wrong("authorization", "lets nobody do anything, since nobody could give rights: name super-users or administrators.")
            : new SecuritySettings(TlsSettings.Read(at), at.Choice<CertificateUser>("certificate-user"), access, new LoginSettings(administrators, TokenSettings.Read(at.At("oauth"))), at.Flag("audit"), at.OptionalText("audit-topic"))
            {
                CertificateRules = ReadRules(at, "certificate-user-rules"),
            };
    }

    private static NameRules ReadRules(SettingsReader at, string name)
    {
        try
        {
            return at.OptionalText(name) is { } rules ? NameRules.Parse(rules) : NameRules.Default;
        }
        catch (FormatException cause)
        {
            throw at.Wrong(name, $"cannot be used: {cause.Message}", cause);
        }
    }
}
