namespace ActorBroker.Messages;

/// <summary>Finds ACLs that would not do what they say, for the broker, the console and the tool alike.</summary>
internal static class AclChecks
{
    /// <summary>Why no client or topic can match the ACL. A node refuses to add such an ACL, although it may have stored some.</summary>
    /// <param name="whyGroupsAreIgnored">Null if ACLs for groups are enforced.</param>
    public static string? WhyUnmatchable(AccessRule acl, string? whyGroupsAreIgnored) =>
        acl.FindHostProblem() ?? WhyNoPrincipal(acl.Principal) ?? WhyNoTopic(acl)
        ?? (GroupAcls.IsForGroup(acl) ? whyGroupsAreIgnored : null);

    /// <summary>Also finds operations that no request needs. A node accepts those, because they hide nothing and Kafka's tools create
    /// them.</summary>
    public static string? WhyIneffective(AccessRule acl, string? whyGroupsAreIgnored) =>
        (acl with { Principal = AccessRule.AllUsers }).FindProblem() ?? WhyUnmatchable(acl, whyGroupsAreIgnored);

    /// <summary>Whether the deny may forbid something that the allow grants. Where that is unknown, it may.</summary>
    public static bool Limits(AccessRule deny, AccessRule allow) =>
        deny.Resource == allow.Resource && (deny.Operation == AccessOperation.All || allow.Gives(deny.Operation))
        && WhyNoTopic(deny) is null && (deny.Names(allow.Name) || allow.Names(deny.Name))
        && (deny.Principal == allow.Principal || !IsOneUser(deny.Principal) || !IsOneUser(allow.Principal))
        && (AddressRanges.Parse(deny.Host) is not { } denied || AddressRanges.Parse(allow.Host) is not { } allowed
            || denied.Contains(allowed.BaseAddress) || allowed.Contains(denied.BaseAddress));

    private static bool IsOneUser(string principal) =>
        principal.StartsWith(AccessRule.UserPrefix, StringComparison.Ordinal) && principal != AccessRule.AllUsers;

    private static string? WhyNoPrincipal(string principal)
    {
        var why = principal.Split(':', 2) switch
        {
            not ["User" or "Group", [_, ..]] =>
                $"write {AccessRule.UserPrefix}NAME, {GroupAcls.Prefix}NAME, or {AccessRule.AllUsers} for all users",
            [_, var name] when name != name.Trim() || name.Any(char.IsControl) =>
                "the name begins or ends with a space, or has a control character",
            ["User", var name] when Principals.UserOf(name) != name => $"it has the prefix {AccessRule.UserPrefix} twice",
            ["Group", [.., '*']] =>
                $"a group needs its full name, without a wildcard: write {GroupAcls.Prefix}NAME, or {AccessRule.AllUsers} for all users",
            _ => null,
        };
        return why is null ? null : $"no client can match '{MessageFormat.Shorten(principal, 100)}': {why}";
    }

    private static string? WhyNoTopic(AccessRule acl) =>
        acl is { Resource: ResourceKind.Topic } and not ({ IsPrefix: false, Name: AccessRule.Everything } or { Name: "." or ".." })
        && TopicNameRule.ProblemWith(acl.Name) is { } why
            ? $"no topic can match '{MessageFormat.Shorten(acl.Name, 100)}': {why}. Add an ACL for each topic, or one for a prefix"
            : null;
}
