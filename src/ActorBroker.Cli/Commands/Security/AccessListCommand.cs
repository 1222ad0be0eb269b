using System.CommandLine;
using ActorBroker.Cli.Output;
using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Commands.Security;

/// <summary><c>acls list [--user USER]</c></summary>
internal static class AccessListCommand
{
    public static Command Create(CliIo io)
    {
        var user = Opt.Text("--user", "Only ACLs that apply to this user, including wildcards.", "USER");
        return new Command("list", "List the ACLs.") { user }.Does(io, async context =>
        {
            var principal = context.Get(user) is { } name ? Principals.Parse(name) : null;
            var rules = (await context.Admin.ListAclsAsync(ct: context.Cancellation)).Where(rule => principal is null || rule.Principal == principal || rule.Principal == AccessRule.Everybody)
                .OrderBy(rule => rule.Principal, StringComparer.Ordinal).ThenBy(rule => rule.Resource).ThenBy(rule => rule.Name, StringComparer.Ordinal).ThenBy(rule => rule.Operation).ToArray();
            var table = new TextTable("USER", "MAY", "WHAT", "FROM");
            foreach (var rule in rules)
            {
                table.Add(Principals.Show(rule.Principal), (rule.IsAllowed ? "" : "DENY ") + AccessWords.NameOf(rule.Operation), $"{AccessWords.NameOf(rule.Resource)} {Pattern(rule)}", rule.Host);
            }

            await AclWarnings.WriteAsync(context, rules, areNew: false);
            context.List(table, rules, rule => new()
            {
                ["user"] = Principals.Show(rule.Principal),
                ["isAllowed"] = rule.IsAllowed,
                ["operation"] = AccessWords.NameOf(rule.Operation),
                ["resource"] = AccessWords.NameOf(rule.Resource),
                ["name"] = Pattern(rule),
                ["from"] = rule.Host,
            });
        });
    }

    private static string Pattern(AccessRule rule) => rule.IsPrefix ? $"{rule.Name}*" : rule.Name;
}
