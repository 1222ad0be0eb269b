using System.CommandLine;
using System.Text.Json.Nodes;
using ActorBroker.Cli.Output;
using ActorBroker.Client;

namespace ActorBroker.Cli.Commands.Cluster;

/// <summary><c>cluster upgrade</c></summary>
internal static class ClusterUpgradeCommand
{
    public static Command Create(CliIo io) => new("upgrade", "Inspect and finalize an upgrade.")
    {
        new Command("status", "Show each node's release, whether a rollback is possible, and the features that wait.")
            .WithAction(io, async context => Print(context, await ReadAsync(context))),
        new Command("finalize", "Turn on the new release's features. Afterwards no node can return to a release without them.")
            .WithAction(io, FinalizeAsync),
    };

    private static async Task<UpgradeStatus> ReadAsync(CommandContext context) =>
        await UpgradeStatus.ReadAsync(context.Admin, context.Cancellation)
        ?? throw new CliException(
            "the nodes that respond are too old for a rolling upgrade to this release, or are not ActorBroker. "
            + "Stop all nodes to upgrade them, or use the tool of their release: see docs/upgrading.md");

    private static async Task FinalizeAsync(CommandContext context)
    {
        var status = await ReadAsync(context);
        var (newest, wasPending) = (status.Newest, status.RollbackRelease is not null);
        await context.Admin.FinalizeUpgradeAsync(newest.Id, newest.Version ?? status.ClusterVersion, context.Cancellation);
        context.Report(
            $"the upgrade to {newest.Release} {(wasPending ? "is" : "was already")} finalized: "
                + "`actorbroker cluster upgrade status` shows the oldest release that a node can run now",
            new() { ["release"] = newest.Release, ["metadataVersion"] = newest.Version, ["changed"] = wasPending });
    }

    private static void Print(CommandContext context, UpgradeStatus status)
    {
        if (context.IsJson)
        {
            context.Json.Write(ToJson(status));
            return;
        }

        var table = new TextTable("NODE", "RELEASE", "NOTE");
        foreach (var node in status.Nodes)
        {
            var settings = node.NewSettings.Length > 0 ? $"before a rollback, remove {string.Join(", ", node.NewSettings)}" : "";
            table.Add(node.Id, node.Release ?? "unknown", node.Problem ?? settings);
        }

        table.WriteTo(context.Output);
        context.Output.WriteLine($"\nmetadata version: {status.ClusterVersion}");
        if (status.RollbackRelease is not { } previous)
        {
            context.Output.WriteLine($"finalized: any node can run {status.OldestRelease} or a later release");
            return;
        }

        var behind = status.Nodes.Where(node => node.Version != status.Newest.Version).Select(node => node.Id).ToArray();
        var first = behind.Length > 0 ? $"start {MessageFormat.Nodes(behind)} with {status.Newest.Release}, " : "";
        context.Output.WriteLine($"not finalized: any node can return to {previous}");
        if (status.WaitingFeatures.Length > 0)
        {
            context.Output.WriteLine($"waiting: {string.Join(UpgradeNames.ListSeparator, status.WaitingFeatures)}");
        }

        context.Output.WriteAdvice($"next: {first}verify your applications, then run `{UpgradeNames.FinalizeCommand}`");
        if (status.Nodes.Where(node => node.AutoFinalizes).Select(node => node.Id).ToArray() is [_, ..] automatic)
        {
            context.Output.WriteLine($"warning: broker.cluster.auto-finalize is on at {MessageFormat.Nodes(automatic)}. As the metadata "
                + "leader, such a node finalizes as soon as all nodes are upgraded");
        }
    }

    private static JsonObject ToJson(UpgradeStatus status) => new()
    {
        ["finalized"] = status.RollbackRelease is null,
        ["metadataVersion"] = status.ClusterVersion,
        ["rollbackRelease"] = status.RollbackRelease,
        ["oldestRelease"] = status.OldestRelease,
        ["waitingFeatures"] = status.WaitingFeatures.ToJson(name => name),
        ["nodes"] = status.Nodes.ToJson(node => new JsonObject
        {
            ["node"] = node.Id.Value,
            ["release"] = node.Release,
            ["metadataVersion"] = node.Version,
            ["newSettings"] = node.NewSettings.ToJson(name => name),
            ["autoFinalize"] = node.AutoFinalizes,
            ["problem"] = node.Problem,
        }),
    };
}
