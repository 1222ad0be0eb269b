using System.Collections.Immutable;
using ActorBroker.Messages;
using ActorBroker.Messages.Configuration;
using ActorBroker.Security.Access;
using ActorBroker.Security.Sasl;
using ActorBroker.Security.Tls;

namespace ActorBroker.Security;

/// <summary>broker.security.* – documented in reference.conf, where the defaults are.</summary>
/// <param name="Tls">Null: the node has no certificate.</param>
/// <param name="AuditTopic">Null: the audit log is in files only.</param>
internal sealed record SecuritySettings(
    TlsSettings? Tls, CertificateUser CertificateUser, AccessSettings Access, AuthenticationSettings Authentication, bool IsAudited,
    string? AuditTopic)
{
    /// <summary>Maps the name that <see cref="CertificateUser"/> selects to a user name.</summary>
    public NameRules CertificateRules { get; init; } = NameRules.Default;

    /// <summary>Whether <c>audit-topic</c> is <c>auto</c>: the default topic is used, unless the cluster already keeps its audit log under
    /// an older version's default name.</summary>
    internal bool IsAuditTopicAuto { get; init; }

    internal UnsecuredPorts UnsecuredPorts { get; init; } = new([]);

    /// <inheritdoc cref="TokenSettings.Console"/>
    internal SingleSignOnSettings? SingleSignOn => Authentication.Tokens?.Console;

    public static SecuritySettings Read(SettingsReader at) => Read(at, publicOrigin: null);

    internal static SecuritySettings Read(SettingsReader at, string? publicOrigin)
    {
        ArgumentNullException.ThrowIfNull(at);
        var administrators = at.Texts("administrators").ToImmutableDictionary(each => each.Name, each => ScramCredential.Parse(each.Value)
            ?? throw new SettingsException(
                $"broker.security.administrators.{each.Name}",
                $"broker.security.administrators.{each.Name} is not a password hash: `actorbroker users hash` makes one."));
        var superUsers = ReadSuperUsers(at).Concat(administrators.Keys)
            .Select(user => AccessRule.UserPrefix + user).ToImmutableHashSet();
        var isAuto = at.OptionalText("audit-topic") == "auto";
        var auditTopic = isAuto ? InternalNames.Audit : at.OptionalText("audit-topic");
        var access = new AccessSettings(at.Flag("authorization"), superUsers) { AuditTopic = at.Flag("audit") ? auditTopic : null };
        if (!access.IsOn && at.OptionalText("super-users") is not null)
        {
            throw at.Wrong(
                "super-users", "has no effect while authorization is off: set broker.security.authorization = on, or name none.");
        }

        return access is { IsOn: true, SuperUsers.IsEmpty: true }
            ? throw at.Wrong("authorization", "would deny everything, since no user could create ACLs: name super-users or administrators.")
            : new SecuritySettings(
                TlsSettings.Read(at), at.Choice<CertificateUser>("certificate-user"), access,
                new AuthenticationSettings(administrators, TokenSettings.Read(at.At("oauth"), publicOrigin)), at.Flag("audit"), auditTopic)
            {
                CertificateRules = ReadRules(at, "certificate-user-rules"),
                IsAuditTopicAuto = isAuto,
                UnsecuredPorts = UnsecuredPorts.Read(at),
            };
    }

    /// <summary><c>alice, bob</c>, or Kafka's <c>User:alice;User:bob</c>, in which a name may contain commas.</summary>
    private static IEnumerable<string> ReadSuperUsers(SettingsReader at)
    {
        const StringSplitOptions Trimmed = StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries;
        var text = at.OptionalText("super-users") ?? "";
        var names = text.StartsWith(AccessRule.UserPrefix, StringComparison.Ordinal)
            ? text[AccessRule.UserPrefix.Length..].TrimEnd(';').Split([";User:", "; User:", ",User:", ", User:"], Trimmed)
            : text.Split(',', Trimmed);
        return names.Any(name => name.Split([';', ','], Trimmed).Any(Principals.IsGroup))
            ? throw at.Wrong("super-users", "cannot name a group: use `actorbroker acls allow Group:NAME administrator`.")
            : names.Select(Principals.UserOf);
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
