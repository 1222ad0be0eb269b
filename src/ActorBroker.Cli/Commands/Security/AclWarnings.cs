using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Commands.Security;

/// <summary>Warns about stored ACLs that do not do what they seem to. Checks that the user is not authorized for are skipped.</summary>
internal static class AclWarnings
{
    /// <summary>Why one of the ACLs would match no request, or null.</summary>
    public static async Task<string?> WhyUnmatchableAsync(CommandContext context, IReadOnlyList<AccessRule> acls)
    {
        var settings = acls.Any(GroupAcls.IsForGroup) ? await BrokerSettingsAsync(context).OrNullAsync() ?? [] : [];
        return acls.Select(acl => WhyUnmatchable(acl, settings)).FirstOrDefault(why => why is not null);
    }

    /// <summary>Null if every node enforces ACLs for groups. Other brokers do not have the setting.</summary>
    private static string? WhyGroupsAreIgnored(ConfigEntry[] settings)
    {
        var reasons = Array.FindAll(settings, setting => setting.Name == GroupAcls.IgnoredSetting);
        return settings.Length > 0 && reasons.Length == 0
            ? GroupAcls.NoClaim
            : Array.Find(reasons, reason => reason.Value is { Length: > 0 })?.Value;
    }

    private static string? WhyUnmatchable(AccessRule acl, ConfigEntry[] settings) =>
        AclChecks.WhyIneffective(acl, WhyGroupsAreIgnored(settings));

    /// <param name="areNew">Also look for mistyped user names. A listing does not, since mTLS and OAuth users are never stored.</param>
    public static async Task WriteAsync(CommandContext context, IReadOnlyList<AccessRule> acls, bool areNew)
    {
        var settings = await BrokerSettingsAsync(context).OrNullAsync() ?? [];
        if (settings.Any(setting => setting is { Name: "authorizer.class.name", Value: "" }))
        {
            await context.Io.WarnAsync("authorization is off, so ACLs are stored but not enforced: set broker.security.authorization = on");
        }

        var superUsers = settings.FirstOrDefault(setting => setting.Name == "super.users")?.Value?.Split(';') ?? [];
        foreach (var acl in acls)
        {
            var why = !acl.IsAllowed && superUsers.Contains(acl.Principal)
                ? $"{acl.Principal} is a super-user"
                : WhyUnmatchable(acl, settings);
            if (why is not null)
            {
                await context.Io.WarnAsync($"the ACL '{acl}' has no effect: {why}");
            }
        }

        if (areNew && await context.Admin.ListUsersAsync(ct: context.Cancellation).OrNullAsync() is { } users)
        {
            var named = acls.Where(acl => !GroupAcls.IsForGroup(acl)).Select(acl => acl.Principal).Except(superUsers)
                .Select(Principals.UserOf);
            foreach (var user in named.Except([.. users.Keys, AccessRule.Everything, "ANONYMOUS"]))
            {
                await context.Io.WarnAsync($"there is no SCRAM user {user}: {AdviceFor(user)}");
            }
        }
    }

    private static string AdviceFor(string user) => user switch
    {
        _ when user.Contains("CN=", StringComparison.OrdinalIgnoreCase) =>
            "a certificate's user is its common name, so this ACL has no effect unless broker.security.certificate-user = subject",
        _ when user.Contains('*', StringComparison.Ordinal) => "a * within a user name is no wildcard. Add one ACL for each user",
        _ => "unless it uses mTLS or OAuth, check the name (actorbroker users list)",
    };

    private static async Task<ConfigEntry[]> BrokerSettingsAsync(CommandContext context)
    {
        var cluster = await context.Admin.DescribeClusterAsync(ct: context.Cancellation);
        var nodes = await context.Admin.DescribeConfigsAsync([.. cluster.Nodes.Select(node => node.Id)], ct: context.Cancellation);
        return [.. nodes.Values.SelectMany(settings => settings)];
    }
}
