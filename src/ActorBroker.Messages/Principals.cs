namespace ActorBroker.Messages;

/// <summary>Users as operators write them in the tool, the console and the settings: <c>shop</c>, or in Kafka's spelling
/// <c>User:shop</c>.</summary>
/// <remarks>Other colons belong to the name, as in <c>system:serviceaccount:shop</c>.</remarks>
internal static class Principals
{
    public static string UserOf(string text) =>
        text.StartsWith(AccessRule.UserPrefix, StringComparison.OrdinalIgnoreCase) ? text[AccessRule.UserPrefix.Length..] : text;

    public static bool IsGroup(string text) => text.StartsWith(GroupAcls.Prefix, StringComparison.OrdinalIgnoreCase);

    public static string Parse(string text) =>
        IsGroup(text) ? GroupAcls.Prefix + text[GroupAcls.Prefix.Length..] : AccessRule.UserPrefix + UserOf(text);

    /// <summary>Returns the name without the <c>User:</c> prefix if it parses back to the same principal, and otherwise the full
    /// principal.</summary>
    public static string Show(string principal) => Parse(UserOf(principal)) == principal ? UserOf(principal) : principal;

    /// <summary>The user's name in a quota. All users are the default, which is null.</summary>
    public static string? QuotaUserOf(string text) => UserOf(text) is not AccessRule.Everything and var name ? name : null;

    /// <summary>Why a quota for a user of exactly this name would limit no client; null if it can.</summary>
    public static string? WhyNoQuotaUser(string name) =>
        UserOf(name) != name ? $"a quota names its user without {AccessRule.UserPrefix}, so write {UserOf(name)}"
        : IsGroup(name) ? $"a quota cannot name a group such as {name}: set one for each user, or the default"
        : name == AccessRule.Everything ? "* is no wildcard in a quota: set the default, which has no name"
        : name != name.Trim() ? $"the user '{name}' begins or ends with a space"
        : null;
}
