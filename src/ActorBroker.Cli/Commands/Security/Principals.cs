using ActorBroker.Messages;

namespace ActorBroker.Cli.Commands.Security;

/// <summary>Users on the command line: <c>shop</c>, or in Kafka's spelling <c>User:shop</c>.</summary>
/// <remarks>Other colons belong to the name, as in <c>system:serviceaccount:shop</c>.</remarks>
internal static class Principals
{
    public static string UserOf(string text) =>
        text.StartsWith(AccessRule.UserPrefix, StringComparison.OrdinalIgnoreCase) ? text[AccessRule.UserPrefix.Length..] : text;

    public static string Parse(string text) =>
        text.StartsWith(GroupAcls.Prefix, StringComparison.Ordinal) ? text : AccessRule.UserPrefix + UserOf(text);

    /// <summary>Returns the name without the <c>User:</c> prefix if it parses back to the same principal, and otherwise the full
    /// principal.</summary>
    public static string Show(string principal) => Parse(UserOf(principal)) == principal ? UserOf(principal) : principal;
}
