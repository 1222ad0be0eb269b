using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Backup;

/// <summary>The state of the source cluster when a backup begins.</summary>
/// <param name="Names">The names of all topics, including those that are not copied.</param>
/// <param name="Topics">The topics to copy.</param>
/// <param name="Groups">The committed offsets of the groups to copy. They are read before the end offsets, so that no group is ahead of the
/// records.</param>
internal sealed record SourceCluster(
    string Id, IReadOnlySet<string> Names, IReadOnlyList<SourceTopic> Topics,
    IReadOnlyDictionary<string, IReadOnlyDictionary<TopicPartition, CommittedOffset>> Groups)
{
    private const string RetentionMs = "retention.ms";
    private const string DeleteRetentionMs = "delete.retention.ms";

    private static readonly TimeSpan MetadataPropagationMax = TimeSpan.FromSeconds(10);

    /// <summary>Selected topics that are missing from <see cref="Topics"/> because a partition had no leader for a whole request
    /// timeout.</summary>
    public IReadOnlyList<string> Offline { get; private init; } = [];

    /// <summary>Those of <see cref="Groups"/> that are share groups.</summary>
    public IReadOnlyList<string> ShareGroups { get; private init; } = [];

    /// <param name="former">Topics that may be named although they no longer exist.</param>
    /// <exception cref="BackupException">A filter matches nothing, or the user may not read the settings of a topic.</exception>
    public static async Task<SourceCluster> ReadAsync(
        BrokerAdmin admin, NameFilter topics, string[] former, NameFilter groups, TimeProvider clock, CancellationToken cancellationToken)
    {
        string[] offline = [];
        for (var backoff = new Backoff(clock, MetadataPropagationMax); ;)
        {
            try
            {
                return await ReadAsync(admin, topics, former, offline, groups, cancellationToken);
            }
            catch (UnknownTopicOrPartitionException)    // a topic was deleted after the listing
            {
                if (!await backoff.WaitAsync(cancellationToken)) throw;
            }
            catch (BrokerTimeoutException) when (offline.Length == 0)    // still back up the available topics
            {
                var all = await admin.ListTopicsAsync(ct: cancellationToken);
                offline =
                    [.. all.Where(topic => topics.Matches(topic.Name) && topic.PartitionsWithLeader().Count() < topic.Partitions.Length)
                        .Select(topic => topic.Name)];
                if (offline.Length == 0) throw;
            }
        }
    }

    private static async Task<SourceCluster> ReadAsync(
        BrokerAdmin admin, NameFilter topics, string[] former, string[] offline, NameFilter groups, CancellationToken cancellationToken)
    {
        var id = (await admin.DescribeClusterAsync(ct: cancellationToken)).ClusterId;
        var all = await admin.ListTopicsAsync(ct: cancellationToken);
        var chosen = topics.SelectFrom(all, topic => topic.Name, "topic of the cluster that this user may describe", former)
            .ExceptBy(offline, topic => topic.Name).ToArray();
        var committed = new Dictionary<string, IReadOnlyDictionary<TopicPartition, CommittedOffset>>(StringComparer.Ordinal);
        var listed = groups.IsNone ? [] : await admin.ListGroupsAsync(ct: cancellationToken);
        var byIsShare = groups.SelectFrom(listed, group => group.GroupId, "group of the cluster")
            .ToLookup(group => group.Type == ShareGroupAdmin.ProtocolType);
        foreach (var group in byIsShare[false])
        {
            committed[group.GroupId] = await admin.GroupOffsetsAsync(group.GroupId, ct: cancellationToken);
        }

        foreach (var group in byIsShare[true])
        {
            committed[group.GroupId] = (await admin.ShareGroupOffsetsAsync(group.GroupId, ct: cancellationToken))
                .ToDictionary(each => each.Key, each => CommittedOffset.InCopy(each.Value.Start, ""));
        }

        string[] names = [.. chosen.Select(topic => topic.Name)];
        var settings = names.Length == 0
            ? new Dictionary<string, IReadOnlyList<ConfigEntry>>()
            : await admin.DescribeConfigsAsync(names, ct: cancellationToken);
        foreach (var name in names.Where(name => !settings.ContainsKey(name)))
        {
            if (await admin.DescribeConfigsAsync(name, ct: cancellationToken).IsNotAllowedAsync())
            {
                throw new BackupException(
                    $"not allowed to read the settings of topic {name}, without which it cannot be restored as it is: "
                    + $"`actorbroker acls allow USER describe-configs --topic {name}`, or choose others with --topics");
            }
        }

        TopicPartition[] partitions =
            [.. chosen.SelectMany(topic => topic.Numbers().Select(number => new TopicPartition(topic.Name, number)))];

        // The connectors' offsets come first, like those of groups, so that no connector is ahead of the records.
        Dictionary<TopicPartition, FoundOffset> ends = [];
        var committedEnd = OffsetSpec.ConfirmedLatest with { IsolationLevel = IsolationLevel.ReadCommitted };
        foreach (var step in partitions.GroupBy(each => !ConnectorTopicNames.IsConnectorTopic(each.Topic)).OrderBy(step => step.Key))
        {
            var found = await admin.OffsetsAsync([.. step], committedEnd, ct: cancellationToken);
            foreach (var (partition, end) in found) ends[partition] = end;
        }

        var starts = await admin.OffsetsAsync(partitions, OffsetSpec.Earliest, ct: cancellationToken);
        return new SourceCluster(
            id, all.Select(topic => topic.Name).ToHashSet(StringComparer.Ordinal),
            [.. chosen.Select(topic => ToSource(topic, settings, starts, ends))], committed)
        {
            Offline = offline,
            ShareGroups = [.. byIsShare[true].Select(group => group.GroupId)],
        };
    }

    private static SourceTopic ToSource(
        TopicDescription topic,
        IReadOnlyDictionary<string, IReadOnlyList<ConfigEntry>> settings,
        IReadOnlyDictionary<TopicPartition, FoundOffset> starts,
        Dictionary<TopicPartition, FoundOffset> ends)
    {
        var known = settings.GetValueOrDefault(topic.Name) ?? [];
        return new SourceTopic(topic.Name, topic.Id, topic.ReplicationFactor(), [.. topic.Numbers().Select(number => (
            starts[new TopicPartition(topic.Name, number)].Offset.Value, ends[new TopicPartition(topic.Name, number)].Offset.Value))])
        {
            Settings = new(
                known.Where(setting => setting is { IsDefault: false, Value: not null })
                    .ToDictionary(setting => setting.Name, setting => setting.Value!), StringComparer.Ordinal),
            IsCompacted = ValueOf("cleanup.policy")?.Contains("compact", StringComparison.Ordinal) == true,
            TombstonesKeptMs = long.TryParse(ValueOf(DeleteRetentionMs), out var kept) ? kept : long.MaxValue,
            RetentionMs = long.TryParse(ValueOf(RetentionMs), out var retention) ? retention : -1,
            RetentionBytes = long.TryParse(ValueOf(RestoredRetention.Size), out var bytes) ? bytes : -1,
            CleanupPolicy = ValueOf(RestoredRetention.Policy),
            ServesDelayed = ValueOf(LinkNames.Source) is not null,
        };

        string? ValueOf(string name) => known.FirstOrDefault(setting => setting.Name == name)?.Value;
    }
}

/// <summary>A topic of the cluster.</summary>
/// <param name="Partitions">Each partition's log start offset and last stable offset.</param>
internal sealed record SourceTopic(string Name, Guid Id, int ReplicationFactor, IReadOnlyList<(long Start, long End)> Partitions)
{
    /// <inheritdoc cref="BackedUpTopic.Settings"/>
    public SortedDictionary<string, string> Settings { get; init; } = [];

    /// <summary>The cleanup policy includes compaction.</summary>
    public bool IsCompacted { get; init; }

    /// <summary><c>delete.retention.ms</c>: a reader must get through the log within this time to see every tombstone.</summary>
    public long TombstonesKeptMs { get; init; } = long.MaxValue;

    /// <inheritdoc cref="BackedUpTopic.RetentionMs"/>
    public long RetentionMs { get; init; } = -1;

    public long RetentionBytes { get; init; } = -1;

    public string? CleanupPolicy { get; init; }

    /// <summary>Whether its pending delayed records can be fetched.</summary>
    public bool ServesDelayed { get; init; }
}
