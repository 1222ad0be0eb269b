using System.CommandLine;
using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Commands.Security;

/// <summary><c>acls allow|deny|remove USER WHAT [--topic NAME] [--group NAME] …</c></summary>
internal static class AclsChangeCommand
{
    public static Command Allow(CliIo io) => Create(io, "allow", "Add ACLs that allow a role or operation.", isAllowed: true, AddAsync);

    public static Command Deny(CliIo io) => Create(
        io, "deny", "Add ACLs that deny a role or operation. Deny overrides allow.", isAllowed: false, AddAsync);

    public static Command Remove(CliIo io) =>
        Create(io, "remove", "Remove allow ACLs, or deny ACLs with --denied.", isAllowed: true, async (context, acls) =>
    {
        var removed = await context.Admin.DeleteAclsAsync(acls, ct: context.Cancellation);
        if (removed == 0) throw new CliException("there is no such ACL; see: actorbroker acls list");
        if (removed < acls.Count)
        {
            await context.Io.WarnAsync($"only {removed} of these {acls.Count} ACLs existed; see what remains: actorbroker acls list");
        }
    });

    private static async Task AddAsync(CommandContext context, IReadOnlyList<AccessRule> acls)
    {
        if (await AclWarnings.WhyUnmatchableAsync(context, acls) is { } problem)
        {
            throw new UsageException(problem);
        }

        await context.Admin.CreateAclsAsync(acls, ct: context.Cancellation);
        await AclWarnings.WriteAsync(context, acls, areNew: true);
    }

    private static Command Create(
        CliIo io, string name, string help, bool isAllowed, Func<CommandContext, IReadOnlyList<AccessRule>, Task> change)
    {
        var user = new Argument<string>(
            "USER")
        { Description = "NAME, User:NAME or Group:NAME; '*' for all users, ANONYMOUS for unauthenticated clients." };
        var what = new Argument<string>("WHAT") { Description = AclSyntax.Help };
        var topics = OptionFactory.Many("--topic", "Topic name, or a prefix such as 'orders*'.", "NAME");
        var groups = OptionFactory.Many("--group", "Consumer group name or prefix.", "NAME");
        var ids = OptionFactory.Many("--transactional-id", "Transactional ID or prefix.", "NAME");
        var cluster = OptionFactory.Flag("--cluster", "The cluster resource.");
        var host = OptionFactory.Text("--from", "Only from this IP address, or from a range such as 10.0.7.0/24.", "ADDRESS");
        var denied = OptionFactory.Flag("--denied", "Remove deny ACLs instead of allow ACLs.");
        var command = new Command(name, help) { user, what, topics, groups, ids, cluster, host };
        if (name == "remove") command.Add(denied);
        return command.WithAction(io, async context =>
        {
            var resources = Named(ResourceKind.Topic, topics).Concat(Named(ResourceKind.Group, groups))
                .Concat(Named(ResourceKind.TransactionalId, ids))
                .Concat(context.Get(cluster) ? [(ResourceKind.Cluster, AccessRule.ClusterName)] : []).ToArray();
            var acls = AclSyntax.Read(
                context.Get(user), context.Get(what), resources, context.Get(host) ?? AccessRule.Everything,
                isAllowed && !(name == "remove" && context.Get(denied)));
            await change(context, acls);
            if (context.IsJson) context.Report("", new() { [name] = acls.ToJson(acl => acl.ToString()) });
            else foreach (var acl in acls) context.Output.WriteLine($"{(name == "remove" ? "removed: " : "")}{acl}");

            IEnumerable<(ResourceKind, string)> Named(ResourceKind kind, Option<string[]> option) =>
                (context.Get(option) ?? []).Select(each => (kind, each));
        });
    }
}
