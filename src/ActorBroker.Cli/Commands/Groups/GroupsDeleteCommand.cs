using System.CommandLine;
using ActorBroker.Client;

namespace ActorBroker.Cli.Commands.Groups;

/// <summary><c>groups delete GROUP</c></summary>
internal static class GroupsDeleteCommand
{
    public static Command Create(CliIo io)
    {
        var name = new Argument<string>("GROUP") { Description = "Name of the group." };
        const string Description = "Delete a group without members, and its committed offsets.";
        return new Command("delete", Description) { name, Confirmation.Yes }.WithAction(io, async context =>
        {
            var group = context.Get(name);
            await context.ConfirmOnTerminalAsync(() => EffectAsync(context, group));
            await context.Admin.DeleteGroupAsync(group, ct: context.Cancellation);
            context.Report($"deleted group {group}", new() { ["group"] = group });
        });
    }

    /// <returns>Null if the group has no offsets, or the broker will refuse to delete it.</returns>
    private static async Task<string?> EffectAsync(CommandContext context, string group)
    {
        var (admin, ct) = (context.Admin, context.Cancellation);
        if (await admin.DescribeGroupAsync(group, ct: ct).OrNullAsync() is not { Members: [] } described) return null;
        var partitions = (described.ProtocolType == ShareGroupAdmin.ProtocolType
            ? (await admin.ShareGroupOffsetsAsync(group, ct: ct)).Keys
            : (await admin.GroupOffsetsAsync(group, ct: ct)).Keys).ToArray();
        return partitions is [] ? null
            : $"This deletes the offsets of group {group} in {MessageFormat.Count(partitions.Length, "partition")} of "
                + $"{MessageFormat.Count(partitions.DistinctBy(each => each.Topic).Count(), "topic")}, which no trash keeps. "
                + "Its consumers will start as a new group, and read records again or skip them.";
    }
}
