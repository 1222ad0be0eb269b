using System.Reflection;
using ActorBroker.Cluster;
using ActorBroker.Topics;
using ActorBroker.Versions;

namespace ActorBroker.Sessions.Handlers.Configs;

/// <summary>The read-only broker configs that show the state of an upgrade.</summary>
internal static class UpgradeConfigs
{
    private static readonly string ProgramName =
        typeof(UpgradeConfigs).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion.Split('+')[0];

    /// <summary>Only a node itself knows them.</summary>
    public static IEnumerable<NodeSetting> Of(NodeServices self, NodeImage node) => node.Id == self.Node ? OfThisNode(self) : [];

    private static NodeSetting[] OfThisNode(NodeServices self)
    {
        var image = self.Metadata.Current;
        var oldest = BrokerRelease.Current.RequiredBy(image.ClusterVersion);
        var isFinalized = oldest == BrokerRelease.Current;
        return
        [
            Text(UpgradeNames.NodeRelease, [ProgramName], "The release that the node runs."),
            StaticNodeConfigs.Int(
                UpgradeNames.NodeVersion, BrokerRelease.Current.Version, "The highest metadata version that the node can read."),
            StaticNodeConfigs.Int(UpgradeNames.ClusterVersion, image.ClusterVersion, "The metadata version that decides what is written."),
            Text(UpgradeNames.RollbackRelease, isFinalized ? [] : [oldest.Name],
                "The release to which nodes can return; empty once the upgrade is finalized."),
            Text(UpgradeNames.OldestRelease, [oldest.Name], "The oldest release to which nodes can return, also after finalization."),
            Text(UpgradeNames.WaitingFeatures, ClusterFeature.All.Where(each => !image.Supports(each)).Select(each => each.Name),
                "The features that begin when the upgrade is finalized."),
            Text(UpgradeNames.NewSettings, isFinalized ? [] : self.Settings.NewSettings.Distinct(),
                "The settings to remove from this node's configuration before a rollback."),
        ];
    }

    private static NodeSetting Text(string name, IEnumerable<string> values, string documentation) =>
        new(name, string.Join(UpgradeNames.ListSeparator, values), ConfigSource.StaticNode, TopicSettingType.Text, documentation);
}
