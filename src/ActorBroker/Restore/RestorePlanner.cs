using System.Collections.Concurrent;
using ActorBroker.Cluster;
using ActorBroker.Controller.Commands;
using ActorBroker.Objects;
using ActorBroker.Partitions.Tiering;
using ActorBroker.Topics;

namespace ActorBroker.Restore;

/// <summary>Fits the snapshots of a lost cluster to the records in the store, and to the cluster that replaces it.</summary>
internal sealed class RestorePlanner(BucketContext node, ClusterObjects source, CancellationToken ct)
{
    /// <summary>More producer IDs than the source can have reserved since its snapshot.</summary>
    private const long ProducerIdGap = 1L << 40;
    private const int ConcurrentReads = 16;
    private const int NamesPerWarning = 10;
    private readonly List<string> _warnings = [];
    private readonly ConcurrentQueue<string> _withoutDelayed = [];

    public async Task<(ClusterSnapshot Metadata, List<SnapshotOffset> Offsets, SnapshotRecord[] Schemas)> ReadSnapshotsAsync()
    {
        var (store, json) = (node.Store, SnapshotJson.Default);
        var metadata = await store.NewestAsync(source.Metadata, json.ClusterSnapshot, ct)
            ?? throw new StepFailedException($"{store.Location}/{source.Metadata} has no snapshot");
        if ((StoredMetadataValidator.ProblemOf(metadata.Settings)
            ?? metadata.Topics.Select(ProblemOf).FirstOrDefault(each => each is not null)) is { } wrong)
        {
            throw new StepFailedException($"the snapshot in {store.Location}/{source.Metadata} cannot be used by this version: {wrong}");
        }

        List<SnapshotOffset> offsets = [];
        foreach (var partition in await store.ListFoldersAsync(source.Offsets, ct))
        {
            offsets.AddRange(await store.NewestAsync($"{source.Offsets}/{partition}", json.SnapshotOffsetArray, ct) ?? []);
        }

        var hasSchemas = metadata.Topics.Any(topic => topic.Name == InternalNames.Schemas);
        return (metadata, offsets, (hasSchemas ? await store.NewestAsync(source.Schemas, json.SnapshotRecordArray, ct) : null) ?? []);
    }

    public async Task<RestorePlan> PlanAsync()
    {
        var (metadata, offsets, schemas) = await ReadSnapshotsAsync();
        var (settings, topics) = (SettingsOf(metadata), TopicsOf(metadata));
        Dictionary<(Guid Topic, int Number), RestoredPartition> partitions = [];
        var all = topics.SelectMany(topic => Enumerable.Range(0, topic.Partitions), (topic, number) => (Topic: topic, Number: number));
        foreach (var batch in all.Chunk(ConcurrentReads))
        {
            foreach (var (each, found) in batch.Zip(await Task.WhenAll(batch.Select(each => DescribeAsync(each.Topic, each.Number)))))
            {
                partitions.Add((each.Topic.Id, each.Number), found);
            }
        }

        // An offset beyond the restored end would skip the records that are produced next.
        offsets.RemoveAll(offset => !partitions.ContainsKey((offset.TopicId, offset.Partition))
            || offset.Group.StartsWith(InternalNames.ConnectPrefix, StringComparison.Ordinal));
        long EndOf(SnapshotOffset offset) => partitions[(offset.TopicId, offset.Partition)].End ?? long.MaxValue;
        Warn("groups whose offsets were lowered to the restored end",
            offsets.Where(each => each.Offset > EndOf(each)).Select(each => each.Group));
        Warn("partitions that are unavailable because their newest manifest is damaged",
            partitions.Values.Where(each => each.End is null).Select(each => $"{each.Topic}-{each.Partition}"));
        Warn("partitions whose pending delayed records, if any, are lost, because a release before 1.3 wrote their newest manifest",
            _withoutDelayed.Order(StringComparer.Ordinal));
        var ends = partitions.Values.ToDictionary(each => $"{each.Topic}-{each.Partition}", each => each.End);
        var connectors = new ConnectorRestorePlanner(node.Store, source, ends, ct);
        await connectors.PlanAsync(metadata.Topics);
        var report = new RestoreReport(
            source.ClusterId,
            (await node.Store.StatAsync(source.Heartbeat, ct))?.Modified,
            offsets.DistinctBy(offset => offset.Group).Count(),
            settings.Users?.Length ?? 0,
            settings.Access?.Length ?? 0,
            [.. partitions.Values],
            [.. _warnings, .. connectors.Warnings])
        {
            Connectors = [.. connectors.Connectors],
            Tables = await new TableRestorePlanner(node.Store, node.Names.ClusterId, ct)
                .PlanAsync(topics, (topic, number) => partitions[(topic, number)].End),
        };
        var lowered = offsets.Select(each => each with { Offset = Math.Min(each.Offset, EndOf(each)) });
        return new(settings, topics, [.. lowered], schemas, report)
        {
            Connectors = [.. connectors.Topics],
        };
    }

    private static string? ProblemOf(SnapshotTopic topic) => TopicNames.Validate(topic.Name)
        ?? (topic is { Partitions: < 1 or > 1_000_000 } or { Replicas: < 1 } || TopicNames.IsInternal(topic.Name)
            ? $"topic {topic.Name} is invalid"
        : topic.Configs.Keys.FirstOrDefault(name => !TopicSetting.All.ContainsKey(name)) is { } unknown ? $"setting {unknown} is unknown"
        : null);

    /// <summary>The cluster settings to restore. Where the old nodes' topic defaults differ from this node's, they become cluster-wide
    /// defaults, because a shorter default retention would delete the history that was just restored. Flushing stays as these nodes
    /// have it, because a snapshot does not tell an operator's <c>os</c> from the default of an earlier release.</summary>
    private StoredCluster SettingsOf(ClusterSnapshot snapshot)
    {
        var (defaults, own) =
            (new Dictionary<string, string>(snapshot.Settings.TopicDefaults ?? []), ClusterSnapshot.ValuesOf(node.Defaults));
        var kept = snapshot.NodeDefaults.Where(each => !each.Key.StartsWith("flush.", StringComparison.Ordinal))
            .Where(each => own.GetValueOrDefault(each.Key, each.Value) != each.Value && !defaults.ContainsKey(each.Key)).ToList();
        kept.ForEach(each => defaults.Add(each.Key, each.Value));
        Warn("settings of the old nodes that are now cluster-wide topic defaults", kept.Select(each => $"{each.Key}={each.Value}"));
        return snapshot.Settings with { TopicDefaults = defaults, ProducerIdsEnd = snapshot.Settings.ProducerIdsEnd + ProducerIdGap };
    }

    private SnapshotTopic[] TopicsOf(ClusterSnapshot snapshot)
    {
        var topics = snapshot.Topics.Where(topic => topic.Name != InternalNames.Schemas)
            .OrderBy(topic => topic.Name, StringComparer.Ordinal).ToList();
        topics.RemoveAll(topic => topic.Name.StartsWith(InternalNames.ConnectPrefix, StringComparison.Ordinal));

        // This cluster keeps its own audit log. The old one is kept beside it, if it was uploaded.
        topics.RemoveAll(topic => topic.Name == node.AuditTopic && !topic.IsTiered);
        var nodes = Math.Max(1, node.Image.PlaceableNodes);
        Warn("topics that were not tiered, and are empty", topics.Where(topic => !topic.IsTiered).Select(topic => topic.Name));
        Warn($"topics whose replication factor was lowered to {nodes}",
            topics.Where(topic => topic.Replicas > nodes).Select(topic => topic.Name));
        return
        [
            .. topics.Select(topic => topic with
            {
                Name = topic.Name == node.AuditTopic ? $"{topic.Name}-{source.ClusterId}" : topic.Name,
                Replicas = Math.Min(topic.Replicas, nodes),
                Configs = topic.IsTiered ? new(topic.Configs) { [TieringSettings.Restore] = "true" } : topic.Configs,
            }),
        ];
    }

    private async Task<RestoredPartition> DescribeAsync(SnapshotTopic topic, int number)
    {
        try
        {
            if (!topic.IsTiered || await RemoteObjects.NewestManifestAsync(node.Store, topic.Id, number, ct) is not { } manifest)
            {
                return new(topic.Name, number, 0, 0, null);
            }

            if (manifest.PendingFrom is null)
            {
                _withoutDelayed.Enqueue($"{topic.Name}-{number}");
            }

            var found = manifest.Summary;
            return new(topic.Name, number, found.Start, found.End,
                found.CompleteMs > 0 ? DateTimeOffset.FromUnixTimeMilliseconds(found.CompleteMs) : null);
        }
        catch (ObjectStoreException damage) when (damage.Error == ObjectStoreError.Damaged)
        {
            return new(topic.Name, number, 0, null, null);
        }
    }

    private void Warn(string what, IEnumerable<string> names)
    {
        if (names.Distinct().ToArray() is [_, ..] all)
        {
            var more = all.Length > NamesPerWarning ? $" and {all.Length - NamesPerWarning} more" : "";
            _warnings.Add($"{what}: {string.Join(", ", all.Take(NamesPerWarning))}{more}");
        }
    }
}
