using System.Text;
using ActorBroker.Cluster;

namespace ActorBroker.Tests.Cluster;

/// <summary>Canonical text of a metadata state, for comparisons.</summary>
internal static class MetadataText
{
    /// <summary>Includes the metadata version.</summary>
    public static string Of(MetadataState state) => $"{state.Image.Version}: {WithoutVersion(state)}";

    public static string WithoutVersion(MetadataState state)
    {
        var image = state.Image;
        var text = new StringBuilder();
        text.Append(image.ClusterId).Append(" ids ").Append(state.ProducerIdsEnd).Append(" moves ").Append(state.MoveNumbersEnd)
            .Append(" epochs ").Append(state.DeletedEpochsEnd).Append('\n');
        text.AppendJoin(' ', image.TopicDefaults.OrderBy(config => config.Key, StringComparer.Ordinal)).Append('\n');
        foreach (var node in image.Nodes.OrderBy(node => node.Key.Value))
        {
            text.Append(node.Value).Append('\n');
        }

        foreach (var topic in image.Topics.Values.OrderBy(topic => topic.Name, StringComparer.Ordinal))
        {
            text.Append(topic.Id).Append(' ').Append(topic.Name).Append(topic.IsInternal ? " internal" : "").Append(" from epoch ")
                .Append(topic.FirstEpoch);
            foreach (var config in topic.Configs.OrderBy(config => config.Key, StringComparer.Ordinal))
            {
                text.Append(' ').Append(config.Key).Append('=').Append(config.Value);
            }

            foreach (var partition in topic.Partitions)
            {
                text.Append(' ').Append(partition.Number).Append('[').AppendJoin(',', partition.Replicas).Append("] ")
                    .Append(partition.Leader).Append('@').Append(partition.Epoch).Append(' ').Append(partition.Move).Append(" placed ")
                    .AppendJoin(',', partition.Placed ?? [])
                    .Append(" lagging ").AppendJoin(',', partition.OutOfSync ?? []).Append(partition.HasMoved ? " moved" : "");
            }

            text.Append(
                image.TopicsById.GetValueOrDefault(topic.Id) is { } same && ReferenceEquals(same, topic)
                    ? "\n"
                    : " is not found by its id\n");
        }

        foreach (var quota in image.Quotas.OrderBy(quota => $"{quota.Key}", StringComparer.Ordinal))
        {
            text.Append(quota.Key).Append(": ").AppendJoin(' ', quota.Value).Append('\n');
        }

        text.AppendJoin('\n', image.GroupConfigs.Values.OrderBy(config => config.Group, StringComparer.Ordinal));
        return text.Append(image.TopicsById.Count).Append(" ids").ToString();
    }
}
