namespace ActorBroker.Messages;

/// <summary>ACLs for the groups in a token, as the broker, the console and the tool all judge them.</summary>
internal static class GroupAcls
{
    public const string Prefix = "Group:";

    /// <summary>The broker setting in which a node says why it ignores these ACLs. It is empty if the node enforces them.</summary>
    public const string IgnoredSetting = "group.acls.ignored.reason";

    public const string NoClaim = "ACLs for groups need broker.security.oauth.groups-claim on every node";

    public static bool IsForGroup(AccessRule acl) => acl.Principal.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>Like <see cref="AccessRule.FindProblem"/>, which accepts only users.</summary>
    /// <param name="whyIgnored">Null if ACLs for groups are enforced.</param>
    public static string? FindProblem(AccessRule acl, string? whyIgnored) =>
        !IsForGroup(acl) ? acl.FindProblem()
        : acl.Principal == Prefix || acl.Principal.EndsWith('*')
            ? $"a group needs its full name, without a wildcard: write {Prefix}NAME, or {AccessRule.AllUsers} for all users"
        : (acl with { Principal = AccessRule.AllUsers }).FindProblem() ?? whyIgnored;
}
