using System.CommandLine;
using ActorBroker.Cli.Output;
using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Commands.Security;

/// <summary><c>acls list [--user USER]</c></summary>
internal static class AclsListCommand
{
    public static Command Create(CliIo io)
    {
        var user = OptionFactory.Text("--user", "Only ACLs that apply to this user, including wildcards.", "USER");
        return new Command("list", "List the ACLs.") { user }.WithAction(io, async context =>
        {
            var principal = context.Get(user) is { } name ? Principals.Parse(name) : null;
            var acls = (await context.Admin.ListAclsAsync(ct: context.Cancellation))
                .Where(acl => principal is null || acl.Principal == principal || acl.Principal == AccessRule.AllUsers)
                .OrderBy(acl => acl.Principal, StringComparer.Ordinal).ThenBy(acl => acl.Resource)
                .ThenBy(acl => acl.Name, StringComparer.Ordinal).ThenBy(acl => acl.Operation).ToArray();
            var table = new TextTable("USER", "MAY", "WHAT", "FROM");
            foreach (var acl in acls)
            {
                table.Add(
                    Principals.Show(acl.Principal), (acl.IsAllowed ? "" : "DENY ") + AclSyntax.NameOf(acl.Operation),
                    $"{AclSyntax.NameOf(acl.Resource)} {Pattern(acl)}", acl.Host);
            }

            await AclWarnings.WriteAsync(context, acls, areNew: false);
            context.List(table, acls, acl => new()
            {
                ["user"] = Principals.Show(acl.Principal),
                ["isAllowed"] = acl.IsAllowed,
                ["operation"] = AclSyntax.NameOf(acl.Operation),
                ["resource"] = AclSyntax.NameOf(acl.Resource),
                ["name"] = Pattern(acl),
                ["from"] = acl.Host,
            });
        });
    }

    private static string Pattern(AccessRule acl) => acl.IsPrefix ? $"{acl.Name}*" : acl.Name;
}
