using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Commands.Cluster;

/// <param name="Release">Null if it is unknown, as is <paramref name="Version"/>.</param>
/// <param name="Version">The highest metadata version that the node can read.</param>
/// <param name="NewSettings">Its settings that the rollback's release does not know.</param>
/// <param name="Problem">Why the node did not respond; null if it did.</param>
internal sealed record NodeRelease(NodeId Id, string? Release, int? Version, string[] NewSettings, string? Problem, bool AutoFinalizes);

/// <summary>The state of an upgrade, from the broker configs of every node.</summary>
/// <param name="Newest">A node with the newest release.</param>
/// <param name="RollbackRelease">Null once the upgrade is finalized.</param>
/// <param name="OldestRelease">The oldest release to which nodes can return, also after finalization.</param>
internal sealed record UpgradeStatus(
    NodeRelease[] Nodes, NodeRelease Newest, int ClusterVersion, string? RollbackRelease, string OldestRelease, string[] WaitingFeatures)
{
    /// <returns>Null if no node that responds reports the state of an upgrade.</returns>
    public static async Task<UpgradeStatus?> ReadAsync(BrokerAdmin admin, CancellationToken ct)
    {
        var cluster = await admin.DescribeClusterAsync(ct: ct);
        var reports = await Task.WhenAll(cluster.Nodes.Select(ReadReportAsync));
        var newest = reports.MaxBy(
            report => (report.Number(UpgradeNames.NodeVersion), report.Number(UpgradeNames.ClusterVersion), report.Release));
        if (newest?.Number(UpgradeNames.ClusterVersion) is not { } clusterVersion
            || newest.Text(UpgradeNames.OldestRelease) is not { } oldestRelease)
        {
            return null;
        }

        return new(
            [.. reports.Select(ReleaseOf)], ReleaseOf(newest), clusterVersion, newest.Text(UpgradeNames.RollbackRelease), oldestRelease,
            newest.List(UpgradeNames.WaitingFeatures));

        static NodeRelease ReleaseOf(Report report) => new(
            report.Node, report.Text(UpgradeNames.NodeRelease), report.Number(UpgradeNames.NodeVersion),
            report.List(UpgradeNames.NewSettings), report.Problem, report.Text(UpgradeNames.AutoFinalize) == "true");

        async Task<Report> ReadReportAsync(NodeDescription node)
        {
            var names = new Dictionary<string, NodeId> { [$"{node.Id}"] = node.Id };
            try
            {
                return node.IsFenced ? new(node.Id, null, "offline") : new(node.Id, await admin.DescribeResourcesAsync(
                    ConfigAdmin.NodeResource, names, "Could not read the state of the upgrade", admin.Options.ConnectTimeout, ct, node.Id));
            }
            catch (BrokerException failure) when (failure is BrokerUnavailableException or BrokerTimeoutException)
            {
                return new(node.Id, null, "does not respond");
            }
        }
    }

    private sealed record Report(NodeId Node, IReadOnlyDictionary<NodeId, IReadOnlyList<ConfigEntry>>? Configs, string? Problem = null)
    {
        public Version? Release => Version.TryParse(Text(UpgradeNames.NodeRelease)?.Split('-')[0], out var release) ? release : null;

        public string? Text(string name) =>
            Configs?.GetValueOrDefault(Node)?.FirstOrDefault(config => config.Name == name)?.Value is { Length: > 0 } value ? value : null;

        public int? Number(string name) => int.TryParse(Text(name), CultureInfo.InvariantCulture, out var number) ? number : null;

        public string[] List(string name) => Text(name)?.Split(UpgradeNames.ListSeparator) ?? [];
    }
}
