using ActorBroker.Cli.Administration;
using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Backup;

/// <summary>What a cluster has when a backup of it begins.</summary>
/// <param name="Names">Of all topics, also of those that are not to be copied.</param>
/// <param name="Topics">Those that are to be copied.</param>
/// <param name="Groups">Where those groups go on that are to be copied, by name. They were asked before the ends: no group is ahead of the records.</param>
internal sealed record SourceCluster(
    string Id, IReadOnlySet<string> Names, IReadOnlyList<SourceTopic> Topics, IReadOnlyDictionary<string, IReadOnlyDictionary<TopicPartition, CommittedOffset>> Groups)
{
    private const string RetentionMs = "retention.ms";
    private const string DeleteRetentionMs = "delete.retention.ms";

    private static readonly TimeSpan NewsWithin = TimeSpan.FromSeconds(10);

    /// <summary>Topics that were chosen and are not among <see cref="Topics"/>: a partition of each has had no leader for as long as a call waits.</summary>
    public IReadOnlyList<string> Offline { get; private init; } = [];

    /// <param name="former">Topics that may be named although the cluster has them no longer.</param>
    /// <exception cref="CliException">A filter names what is not there, or the user may not read the settings of a topic.</exception>
    public static async Task<SourceCluster> ReadAsync(BrokerAdmin admin, NameFilter topics, string[] former, NameFilter groups, TimeProvider clock, CancellationToken cancellationToken)
    {
        string[] offline = [];
        for (var again = new Backoff(clock, NewsWithin); ;)
        {
            try
            {
                return await ReadAsync(admin, topics, former, offline, groups, cancellationToken);
            }
            catch (UnknownTopicOrPartitionException)    // one was deleted since they were listed
            {
                if (!await again.WaitAsync(cancellationToken)) throw;
            }
            catch (BrokerTimeoutException) when (offline.Length == 0)    // what the others have is wanted all the more
            {
                var all = await admin.ListTopicsAsync(ct: cancellationToken);
                offline = [.. all.Where(topic => topics.Takes(topic.Name) && topic.Led().Count() < topic.Partitions.Length).Select(topic => topic.Name)];
                if (offline.Length == 0) throw;
            }
        }
    }

    private static async Task<SourceCluster> ReadAsync(BrokerAdmin admin, NameFilter topics, string[] former, string[] offline, NameFilter groups, CancellationToken cancellationToken)
    {
        var id = (await admin.DescribeClusterAsync(ct: cancellationToken)).ClusterId;
        var all = await admin.ListTopicsAsync(ct: cancellationToken);
        var chosen = topics.Among(all, topic => topic.Name, "topic of the cluster that this user may describe", former).ExceptBy(offline, topic => topic.Name).ToArray();
        var positions = new Dictionary<string, IReadOnlyDictionary<TopicPartition, CommittedOffset>>(StringComparer.Ordinal);
        foreach (var group in groups.Among(groups.IsNone ? [] : await admin.ListGroupsAsync(ct: cancellationToken), group => group.GroupId, "group of the cluster"))
        {
            positions[group.GroupId] = await admin.GroupOffsetsAsync(group.GroupId, ct: cancellationToken);
        }

        string[] names = [.. chosen.Select(topic => topic.Name)];
        var settings = names.Length == 0 ? new Dictionary<string, IReadOnlyList<ConfigEntry>>() : await admin.DescribeConfigsAsync(names, ct: cancellationToken);
        foreach (var name in names.Where(name => !settings.ContainsKey(name)))
        {
            if (await admin.DescribeConfigsAsync(name, ct: cancellationToken).IsNotAllowedAsync())
            {
                throw new CliException($"not allowed to read the settings of topic {name}, without which it cannot be restored as it is: "
                    + $"`actorbroker acls allow USER describe-configs --topic {name}`, or choose others with --topics");
            }
        }

        TopicPartition[] partitions = [.. chosen.SelectMany(topic => topic.Numbers().Select(number => new TopicPartition(topic.Name, number)))];
        var ends = await admin.OffsetsAsync(partitions, OffsetSpec.ConfirmedLatest with { IsolationLevel = IsolationLevel.ReadCommitted }, ct: cancellationToken);
        var starts = await admin.OffsetsAsync(partitions, OffsetSpec.Earliest, ct: cancellationToken);
        return new SourceCluster(id, all.Select(topic => topic.Name).ToHashSet(StringComparer.Ordinal), [.. chosen.Select(topic => ToSource(topic, settings, starts, ends))], positions)
        {
            Offline = offline,
        };
    }

    private static SourceTopic ToSource(
        TopicDescription topic,
        IReadOnlyDictionary<string, IReadOnlyList<ConfigEntry>> settings,
        IReadOnlyDictionary<TopicPartition, FoundOffset> starts,
        IReadOnlyDictionary<TopicPartition, FoundOffset> ends)
    {
        var known = settings.GetValueOrDefault(topic.Name) ?? [];
        return new SourceTopic(topic.Name, topic.Id, topic.ReplicationFactor(), [.. topic.Numbers().Select(number => (
            starts[new TopicPartition(topic.Name, number)].Offset.Value, ends[new TopicPartition(topic.Name, number)].Offset.Value))])
        {
            Settings = new(known.Where(setting => setting is { IsDefault: false, Value: not null }).ToDictionary(setting => setting.Name, setting => setting.Value!), StringComparer.Ordinal),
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
/// <param name="Partitions">The first offset of each, and the one behind the last committed record.</param>
internal sealed record SourceTopic(string Name, Guid Id, int ReplicationFactor, IReadOnlyList<(long Start, long End)> Partitions)
{
    /// <inheritdoc cref="BackedUpTopic.Settings"/>
    public SortedDictionary<string, string> Settings { get; init; } = [];

    /// <summary>Records go when their key has a later one, and keys that were deleted without a trace in the end.</summary>
    public bool IsCompacted { get; init; }

    /// <summary>For so long, in ms, who reads a compacted log from its beginning may take to learn of all deleted keys (delete.retention.ms).</summary>
    public long TombstonesKeptMs { get; init; } = long.MaxValue;

    /// <inheritdoc cref="BackedUpTopic.RetentionMs"/>
    public long RetentionMs { get; init; } = -1;

    public long RetentionBytes { get; init; } = -1;

    public string? CleanupPolicy { get; init; }

    /// <summary>Whether its pending delayed records can be fetched.</summary>
    public bool ServesDelayed { get; init; }
}
