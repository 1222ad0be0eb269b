using System.Collections.Immutable;
using ActorBroker.Messages;

namespace ActorBroker.Security.Access;

/// <summary>Whether rules are kept on a node, and who stands above them.</summary>
/// <param name="IsOn">False: whoever reaches a port may do everything.</param>
/// <param name="SuperUsers">As principals.</param>
public sealed record AccessSettings(bool IsOn, ImmutableHashSet<string> SuperUsers)
{
    public static readonly AccessSettings Off = new(false, []);

    /// <summary>Rules let users read it, and no more; null: there is none.</summary>
    public string? AuditTopic { get; init; }

    /// <summary>Finds the audit topic in the cluster's metadata; null: it is always <see cref="AuditTopic"/>.</summary>
    internal Func<string>? FindAuditTopic { get; init; }

    /// <summary>The topic that audit entries are written to now; null: none.</summary>
    internal string? CurrentAuditTopic => FindAuditTopic?.Invoke() ?? AuditTopic;

    /// <summary>Why a valid ACL does not do what it seems to; null: it does.</summary>
    internal string? WhyIneffective(AccessRule acl) =>
        !IsOn ? "authorization is off (broker.security.authorization)"
        : acl.Principal.StartsWith(AccessRule.UserPrefix + AccessRule.UserPrefix, StringComparison.Ordinal) ? "its principal has the prefix twice"
        : !acl.IsAllowed && SuperUsers.Contains(acl.Principal) ? "ACLs do not apply to super-users"
        : (acl with { IsPrefix = false }).FindProblem();
}
