using System.ComponentModel;
using ActorBroker.Client;
using ActorBroker.Messages;
using ActorBroker.Security.Access;
using ActorBroker.WebConsole.Http;

namespace ActorBroker.WebConsole.Api;

internal sealed record UserRow(
    string Name, [property: Description("Empty for a super-user without a stored password.")] IReadOnlyList<string> Mechanisms,
    bool IsSuperUser);

internal sealed record NewPassword(string Password)
{
    public override string ToString() => nameof(NewPassword);
}

internal sealed record Acl(
    [property: Description("NAME, User:NAME or Group:NAME; * for all users.")] string Principal,
    [property: Description("Topic, Group, Cluster or TransactionalId.")] string Resource,
    string Name,
    [property: Description("Kafka's name, such as Read, DescribeConfigs or All.")] string Operation,
    bool IsPrefix = false,
    bool IsAllowed = true,
    [property: Description("An IP address, a range such as 10.0.7.0/24, or * for all.")] string Host = AccessRule.Everything);

internal sealed record AclRow(Acl Acl, [property: Description("Why the ACL may not have the intended effect.")] string? Warning);

internal sealed record AclsView([property: Description("Authorization is on at this node.")] bool IsEnforced, Page<AclRow> Acls);

/// <summary>Users and ACLs.</summary>
internal static class SecurityApi
{
    private const int AclsAtOnceMax = 100;

    public static async Task<Page<UserRow>> ListUsersAsync(ApiCall call)
    {
        var users = await call.Admin.ListUsersAsync(ct: call.Ct);
        var superUsers = AccessOf(call).SuperUsers.Select(Principals.UserOf).ToHashSet();
        return call.PageOf(
            users.Keys.Union(superUsers).Where(call.Filter()).Order(StringComparer.Ordinal),
            name => new UserRow(name, users.GetValueOrDefault(name) ?? [], superUsers.Contains(name)));
    }

    public static Task SetPasswordAsync(ApiCall call, NewPassword given) =>
        given.Password.Length == 0 ? throw Refusal.BadRequest("The password is empty.")
        : Principals.UserOf(call["user"]) != call["user"]
            ? throw Refusal.BadRequest($"Give the user's name without {AccessRule.UserPrefix}")
        : call.Admin.SetPasswordAsync(call["user"], given.Password, ct: call.Ct);

    public static Task DeleteUserAsync(ApiCall call) => call.Admin.RemoveUserAsync(call["user"], ct: call.Ct);

    public static async Task<AclsView> ListAclsAsync(ApiCall call)
    {
        var (access, isWanted) = (AccessOf(call), call.Filter());
        var rules = (await call.Admin.ListAclsAsync(ct: call.Ct)).Where(rule => isWanted(rule.Principal) || isWanted(rule.Name))
            .OrderBy(rule => rule.Principal, StringComparer.Ordinal).ThenBy(rule => rule.Resource)
            .ThenBy(rule => rule.Name, StringComparer.Ordinal).ThenBy(rule => rule.Operation);
        return new(access.IsOn, call.PageOf(rules, rule => new AclRow(
            new(rule.Principal, $"{rule.Resource}", rule.Name, $"{rule.Operation}", rule.IsPrefix, rule.IsAllowed, rule.Host),
            (access with { IsOn = true }).WhyIneffective(rule) ?? (GroupAcls.IsForGroup(rule) ? null : WarningAbout(rule.Principal)))));

        string? WarningAbout(string principal) => Principals.UserOf(principal) is AccessRule.Everything or ClientPermissions.Anonymous
            || call.Image.Users.ContainsKey(Principals.UserOf(principal)) || access.SuperUsers.Contains(principal)
            ? null
            : "no such SCRAM user: it matches only a certificate or token of that name";
    }

    public static Task CreateAclsAsync(ApiCall call, Acl[] acls)
    {
        var rules = RulesOf(call, acls, Principals.Parse);
        var whyIgnored = AccessOf(call).WhyGroupsAreIgnored;
        var problems = rules.Select(rule => WildcardIn(rule) ?? AclChecks.WhyIneffective(rule, whyIgnored));
        return problems.OfType<string>().FirstOrDefault() is { } problem
            ? throw Refusal.BadRequest($"No ACL was added: {problem}.")
            : call.Admin.CreateAclsAsync(rules, ct: call.Ct);

        static string? WildcardIn(AccessRule rule) => rule.Name.EndsWith('*') && (rule.IsPrefix || rule.Name != AccessRule.Everything)
            ? "* is a wildcard only as a whole literal name. Give a prefix without it"
            : null;
    }

    public static async Task DeleteAclsAsync(ApiCall call, Acl[] acls)
    {
        // A stored principal is meant as it is listed, even if it could not be added now.
        var stored = call.Image.Access.Rules.Select(rule => rule.Principal).ToHashSet();
        var rules = RulesOf(call, acls, principal => stored.Contains(principal) ? principal : Principals.Parse(principal));
        if (await call.Admin.DeleteAclsAsync(rules, ct: call.Ct) == 0) throw Refusal.NotFound("There is no such ACL.");
    }

    private static AccessSettings AccessOf(ApiCall call) => call.Services.Host.Node.Clients.Access;

    private static AccessRule[] RulesOf(ApiCall call, Acl[] acls, Func<string, string> principalOf)
    {
        if (acls.Length is 0 or > AclsAtOnceMax || acls.Contains(null)) throw Refusal.BadRequest($"Give 1 to {AclsAtOnceMax} ACLs.");
        var rules = Array.ConvertAll(acls, acl => RuleOf(acl, principalOf(acl.Principal)));
        call.Details = string.Join("; ", rules.AsEnumerable());
        return rules;
    }

    private static AccessRule RuleOf(Acl acl, string principal)
    {
        var rule = new AccessRule(
            Parse<ResourceKind>(acl.Resource), acl.Name, acl.IsPrefix, principal, acl.Host, Parse<AccessOperation>(acl.Operation),
            acl.IsAllowed);

        // The validation also refuses the filter value Any, which would make a deletion match other ACLs.
        return AclValidation.WhyInvalid(rule) is { } problem ? throw Refusal.BadRequest($"The ACL is invalid: {problem}.") : rule;
    }

    /// <summary>Accepts only a single name, because Enum.TryParse alone would combine the bits of "Read, Write" into Alter.</summary>
    private static T Parse<T>(string name)
        where T : struct, Enum => name.All(char.IsAsciiLetterOrDigit) && Enum.TryParse<T>(name, ignoreCase: true, out var value)
            ? value
            : throw Refusal.BadRequest(
                $"'{MessageFormat.Shorten(name, 40)}' is not one of {string.Join(", ", Enum.GetNames<T>().Skip(1))}.");
}
