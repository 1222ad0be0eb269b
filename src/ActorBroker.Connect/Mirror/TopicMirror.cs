using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Connect.Mirror;

/// <summary>A partition at the source, and its copy.</summary>
internal sealed record MirroredPartition(PartitionBatches Source, PartitionBatches Target, ProvenanceHeader Provenance, RecordRules Rules)
{
    /// <summary>How long the source keeps tombstones; null unless it compacts the topic.</summary>
    public long? TombstoneRetentionMs { get; init; }
}

/// <summary>Ensures that each source topic has a target topic with at least as many partitions.</summary>
internal sealed class TopicMirror(BrokerAdmin sourceAdmin, BrokerAdmin targetAdmin, MirrorSettings settings, MirrorOffsets positions)
{
    private static readonly StateEntry<string?> SourceCluster = new("cluster", StateFormat.Text);

    /// <summary>By topic, its ID at the source and that of its copy.</summary>
    private static readonly StateFamily<string[]> TopicIds = new("topic ", StateFormat.ListOf(' '));
    private readonly SettingsMirror _configs = new(targetAdmin, positions);

    /// <returns>The mirrored partitions, by source partition.</returns>
    public async Task<Dictionary<TopicPartition, MirroredPartition>> AlignAsync(CancellationToken ct)
    {
        var cluster = await targetAdmin.DescribeClusterAsync(ct: ct);
        var (source, targetClusterId) = ((await sourceAdmin.DescribeClusterAsync(ct: ct)).ClusterId, cluster.ClusterId);
        if (source == targetClusterId)
        {
            throw new ConnectorException(
                $"the setting from leads to this cluster itself, {targetClusterId}: name brokers of the other one");
        }

        if ((positions[SourceCluster] ??= source) != source)
        {
            throw new ConnectorException(
                $"the setting from leads to cluster {source}, and the offsets are of {positions[SourceCluster]}: give that cluster a "
                    + "connector of its own");
        }

        var (topics, audit) = (await settings.TopicsAsync(sourceAdmin, ct), await AuditTopicAsync(cluster, ct));
        var skipped = Array.Find(topics, topic => settings.Route(topic.Name) == audit)?.Name;
        positions.Alarm("audit log", skipped is null ? null
            : $"{skipped} is not mirrored, because this cluster writes its audit log to {audit}: route it to another name, or exclude it");
        Dictionary<TopicPartition, MirroredPartition> mirrored = [];
        if (topics.Length == 0) return mirrored;
        var configs = await sourceAdmin.DescribeConfigsAsync([.. topics.Select(topic => topic.Name)], ct: ct);
        var copies = (await targetAdmin.ListTopicsAsync(ct: ct)).ToDictionary(topic => topic.Name);
        List<(TopicDescription Topic, string Copy, ProvenanceHeader Provenance)> aligned = [];
        foreach (var topic in topics.Where(topic => topic.Partitions.Length > 0 && topic.Name != skipped))
        {
            var name = settings.Route(topic.Name);
            if (InternalNames.HasPrefix(name))
            {
                throw new ConnectorException(
                    $"{topic.Name} is routed to {name}: names that begin with __ are reserved for internal topics");
            }

            // A renamed topic is created only once its source has had records. Otherwise, two renaming mirrors in opposite directions would
            // create empty copies of each other's copies forever.
            if (!copies.TryGetValue(name, out var copy) && name != topic.Name && await IsUnusedAsync(sourceAdmin, topic, ct)) continue;
            copy ??= await targetAdmin.EnsureTopicAsync(new NewTopic(name, topic.Partitions.Length), ct);
            var provenance = new ProvenanceHeader(source, targetClusterId, topic.Name, await PairAsync(topic, copy, ct), name);
            if (copy.Partitions.Length < topic.Partitions.Length)
            {
                await targetAdmin.AddPartitionsAsync(name, topic.Partitions.Length, ct: ct);
            }

            await _configs.SyncAsync(topic.Name, name, configs.GetValueOrDefault(topic.Name), ct);
            aligned.Add((topic, name, provenance));
        }

        var effective = await targetAdmin.DescribeConfigsAsync([.. aligned.Select(each => each.Copy).Distinct()], ct: ct);
        foreach (var (topic, name, provenance) in aligned)
        {
            var rules = new RecordRules(effective.GetValueOrDefault(name) ?? []);
            foreach (var partition in Partitions.Of(topic))
            {
                mirrored[partition] = new(new(sourceAdmin, partition), new(targetAdmin, partition with { Topic = name }), provenance, rules)
                {
                    TombstoneRetentionMs = TombstoneLossDetector.RetentionOf(configs.GetValueOrDefault(topic.Name) ?? []),
                };
            }
        }

        return mirrored;
    }

    private static async Task<bool> IsUnusedAsync(BrokerAdmin admin, TopicDescription topic, CancellationToken ct) =>
        (await admin.OffsetsAsync(Partitions.Of(topic), OffsetSpec.Latest, ct: ct)).Values.All(end => end.Offset == Offset.Zero);

    private async Task<string?> AuditTopicAsync(ClusterDescription cluster, CancellationToken ct)
    {
        var nodes = await targetAdmin.DescribeConfigsAsync([.. cluster.Nodes.Select(node => node.Id)], ct: ct);
        return nodes.Values.SelectMany(entries => entries).FirstOrDefault(entry => entry.Name == "audit.topic")?.Value;
    }

    /// <summary>Stores the IDs of a source topic and its copy. If the copy is new or re-created, mirroring starts from the
    /// beginning.</summary>
    /// <returns>The source topic's ID when mirroring began. Brokers before Kafka 2.8 have no topic IDs.</returns>
    private async Task<string> PairAsync(TopicDescription topic, TopicDescription copy, CancellationToken ct)
    {
        if (positions[TopicIds[topic.Name]] is [var id, var copyId] && copyId == $"{copy.Id}")
        {
            return id == $"{topic.Id}" || id == $"{Guid.Empty}" ? id : throw new ConnectorException(
                $"topic {topic.Name} was deleted and created again at the source: delete {copy.Name} here to have it copied again, or name "
                    + "it in the setting exclude");
        }

        positions[TopicIds[topic.Name]] = [$"{topic.Id}", $"{copy.Id}"];
        positions.ForgetOffsets(topic.Name);
        positions.Alarm(TombstoneLossDetector.SubjectOf(topic.Name), null);
        _configs.Begin(topic.Name, isFollowed: await IsUnusedAsync(targetAdmin, copy, ct));
        return $"{topic.Id}";
    }
}
