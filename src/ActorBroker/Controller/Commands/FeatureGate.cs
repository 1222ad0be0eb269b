using ActorBroker.Messages;
using ActorBroker.Topics;
using ActorBroker.Versions;

namespace ActorBroker.Controller.Commands;

/// <summary>Refuses the commands whose events some node of the cluster could not read.</summary>
internal static class FeatureGate
{
    /// <param name="feature">Null if the command needs none.</param>
    /// <returns>Whether the command is refused. Clients retry only a refusal that ends without an operator.</returns>
    public static bool RefuseWithout(this IMetadataLeader leader, ClusterFeature? feature, CommandSender sender, RequestId id)
    {
        if (feature is null || leader.Committed.Supports(feature))
        {
            return false;
        }

        var error = feature.NeedsFinalization ? ControllerError.InvalidConfig : ControllerError.NotAvailable;
        leader.Reply(sender, new ControllerRefused(id, error, feature.Refusal));
        return true;
    }

    /// <summary>The newest feature that these topic settings need.</summary>
    public static ClusterFeature? NeededBy(IEnumerable<KeyValuePair<string, string>> configs) => configs
        .Where(config => TopicSetting.All.ContainsKey(config.Key))
        .Select(config => new ClusterFeature(
            Math.Max(
                TopicSetting.All[config.Key].Since,
                TopicConfigValues.NeedsUpgrade(config.Key, config.Value) ? ClusterFeature.WiderValues.Version : 0),
            $"{config.Key}={MessageFormat.Shorten(config.Value, 100)}"))
        .MaxBy(feature => feature.Version);
}
