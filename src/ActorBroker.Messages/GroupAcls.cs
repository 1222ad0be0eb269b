namespace ActorBroker.Messages;

/// <summary>ACLs for the groups in a token, as the broker, the console and the tool all judge them.</summary>
internal static class GroupAcls
{
    public const string Prefix = "Group:";

    /// <summary>The broker setting in which a node says why it ignores these ACLs. It is empty if the node enforces them.</summary>
    public const string IgnoredSetting = "group.acls.ignored.reason";

    public const string NoClaim = "ACLs for groups need broker.security.oauth.groups-claim on every node";

    public static bool IsForGroup(AccessRule acl) => acl.Principal.StartsWith(Prefix, StringComparison.Ordinal);
}
