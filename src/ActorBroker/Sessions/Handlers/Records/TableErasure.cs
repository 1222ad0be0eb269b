using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Topics;
using ActorBroker.Versions;

namespace ActorBroker.Sessions.Handlers.Records;

/// <summary>Tells whether an erasure has left a topic's table. The table's writer moves <see cref="TableNames.Offsets"/> past an erasure
/// only when the store has no file with its rows.</summary>
internal static class TableErasure
{
    /// <returns>Null if the topic has no table, or the erased rows have left it.</returns>
    public static string? WhyPending(ClusterImage image, Guid topicId, int partition, Offset erasure)
    {
        if (image.Topic(topicId) is not { } topic) return null;
        var isEnabled = !topic.IsHidden && TableSettings.IsEnabledIn(topic.Configs);
        var offsets = TableNames.ParseHold(topic.Configs.GetValueOrDefault(TableNames.Offsets, ""), topicId);
        if (!isEnabled && offsets is []) return null;

        var connector = TableNames.ConnectorOf(topic.OwnName, topicId);
        if (image.Nodes.Count > 1 && !image.Supports(ClusterFeature.TableForgetting)) return ClusterFeature.TableForgetting.Refusal;
        if (partition >= TableNames.PartitionsMax)
        {
            return $"the table applies the erasure, but confirms that only for {TableNames.PartitionsMax} partitions: interrupt this wait";
        }

        if (offsets.ElementAtOrDefault(partition) > erasure.Value) return null;
        return $"the table's files are being rewritten, if `actorbroker connect status` shows {connector} neither paused nor failing"
            + (isEnabled ? "" : $". If it was dropped, run `actorbroker topics alter {topic.Name} --config {TableNames.Offsets}=`");
    }
}
