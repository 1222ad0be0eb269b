using System.Collections.Immutable;
using ActorBroker.Messages;

namespace ActorBroker.Security.Access;

/// <summary>Whether a node enforces ACLs, and which users are exempt.</summary>
/// <param name="IsOn">If false, every client may do everything.</param>
/// <param name="SuperUsers">The principals of the super-users.</param>
internal sealed record AccessSettings(bool IsOn, ImmutableHashSet<string> SuperUsers)
{
    public static readonly AccessSettings Off = new(false, []);

    /// <summary>The audit topic, or null. ACLs can grant only read access to it.</summary>
    public string? AuditTopic { get; init; }

    /// <summary>Finds the audit topic in the cluster's metadata; null: it is always <see cref="AuditTopic"/>.</summary>
    internal Func<string>? FindAuditTopic { get; init; }

    /// <summary>The topic that audit entries are written to now; null: none.</summary>
    internal string? CurrentAuditTopic => FindAuditTopic?.Invoke() ?? AuditTopic;

    /// <summary>Null if ACLs for the groups in a token are enforced.</summary>
    internal string? WhyGroupsAreIgnored { get; init; } = GroupAcls.NoClaim;

    /// <summary>Why this node would never apply the ACL to the clients that it seems to name, or null.</summary>
    internal string? WhyUnenforceable(AccessRule acl) =>
        !acl.IsAllowed && SuperUsers.Contains(acl.Principal)
            ? $"{acl.Principal} is a super-user, whom no ACL limits: first remove it from broker.security.super-users or administrators"
            : AclChecks.WhyUnmatchable(acl, WhyGroupsAreIgnored);

    /// <summary>Why a stored ACL does not have the intended effect, or null if it does.</summary>
    internal string? WhyIneffective(AccessRule acl) =>
        !IsOn ? "authorization is off (broker.security.authorization)"
        : WhyUnenforceable(acl) ?? AclChecks.WhyIneffective(acl, WhyGroupsAreIgnored);
}
