using ActorBroker.Client;
using ActorBroker.Client.Links;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Migration;

/// <param name="Bytes">The size of one replica; null if the source does not report it.</param>
/// <param name="Problem">Why the topic cannot be linked, or null.</param>
internal sealed record PlannedTopic(string Name, int Partitions, long Offsets, long? Bytes, string? Problem, List<string> Differences);

/// <summary>Finds out what a link, the connector that copies the source's topics to the target, would do. Changes neither
/// cluster.</summary>
internal sealed class MigrationPlan(BrokerAdmin source, BrokerAdmin target, LinkOptions options)
{
    /// <summary>The lines printed below the table of topics: the totals, and the findings about groups, ACLs, quotas, schemas and broker
    /// settings.</summary>
    public List<string> Notes { get; } = [];

    /// <summary>Describes what no link can copy.</summary>
    public static async Task<IEnumerable<string>> OmissionsAsync(BrokerAdmin source, BrokerAdmin target, CancellationToken ct)
    {
        var (inSource, inTarget) = (await source.ListUsersAsync(ct: ct).OrNullAsync(), await target.ListUsersAsync(ct: ct).OrNullAsync());
        var users = string.Join(", ", inSource?.Keys.Except(inTarget?.Keys ?? []) ?? ["any users, which the source does not list"]);
        string[] always =
        [
            .. MigrationObstacles.OfGroups(await source.ListGroupsAsync(ct: ct).OrNullAsync() ?? []),
            "not copied: transactional ids, share groups, connectors, delegation tokens, and settings of brokers and groups",
        ];
        return users.Length == 0 ? always : [$"not copied: the passwords of {users}; set them with `actorbroker users set`", .. always];
    }

    public async Task<List<PlannedTopic>> ReadAsync(CancellationToken ct)
    {
        var (inSource, inTarget) = await new ClusterLink(source, target, options).ReadClustersAsync(ct);
        var sizes = await SizesAsync(inSource.Cluster, ct).OrNullAsync();
        List<PlannedTopic> topics = [];
        foreach (var original in inSource.Topics.Values)
        {
            var bytes = sizes is { Count: > 0 } ? original.Partitions.Sum(sizes.GetValueOrDefault) : (long?)null;
            var topic = new PlannedTopic(original.Name, original.Partitions.Length, 0, bytes, null, []);
            try
            {
                topic = topic with { Offsets = await CountAsync(original, ct) };
                await CompareAsync(original, inTarget, topic.Differences, ct);
                topics.Add(topic);
            }
            catch (BrokerException failure)
            {
                topics.Add(topic with { Problem = failure.Message });
            }
        }

        var ready = topics.FindAll(topic => topic.Problem is null);
        var size = sizes is { Count: > 0 } ? $", {MessageFormat.Size(ready.Sum(topic => topic.Bytes ?? 0))} before replication" : "";
        Notes.Add(
            $"to copy: {MessageFormat.Count(ready.Count, "topic")}, "
                + $"{MessageFormat.Count(ready.Sum(topic => topic.Offsets), "offset")}{size}");
        topics.AddRange(MigrateCommand.Unmatched(options.Topics, inSource.Topics.Keys)
            .Select(pattern => new PlannedTopic(pattern, 0, 0, null, MigrateCommand.NoSuchTopic, [])));
        await CountGroupsAndAccessAsync(ct);
        return topics;
    }

    /// <summary>Counts the offsets of a source topic. Also reads the oldest batch of each partition, so that it throws if a permission is
    /// missing or the record format is too old.</summary>
    private async Task<long> CountAsync(TopicSnapshot original, CancellationToken ct)
    {
        var starts = await source.OffsetsAsync(original.Partitions, OffsetSpec.Earliest, ct: ct);
        var ends = await source.OffsetsAsync(original.Partitions, OffsetSpec.Latest, ct: ct);
        var mode = original.SupportsCopies ? LinkNames.WithDelayed : default;
        foreach (var (partition, start) in starts)
        {
            var oldest = await new PartitionBatches(source, partition).FetchAsync(start.Offset, 1, mode, ct: ct);
            _ = CopySlice.Of(oldest.Records.GetValueOrDefault(), start.Offset.Value);
        }

        return original.Partitions.Sum(partition => ends[partition].Offset - starts[partition].Offset);
    }

    private async Task CompareAsync(TopicSnapshot original, ClusterSnapshot inTarget, List<string> differences, CancellationToken ct)
    {
        var copy = inTarget.Topics.GetValueOrDefault(original.Name);
        if (await new TopicSync(source, target, options).DecideAsync(original, copy, ct) == TopicStep.Leave)
        {
            differences.Add("already promoted");
            return;
        }

        var replicas = copy?.Description.ReplicationFactor() ?? TopicSync.ReplicasFor(original, inTarget.Cluster);
        if (replicas != original.Description.ReplicationFactor())
        {
            differences.Add($"replication factor {replicas} instead of {original.Description.ReplicationFactor()}");
        }

        if (replicas == 2)
        {
            differences.Add("with replication factor 2, one failed node makes a partition unavailable here: use 3 replicas on 3 nodes");
        }

        var wanted = new NewTopic(original.Name, original.Partitions.Length, replicas);
        Dictionary<string, string> linked = new() { [LinkNames.Source] = original.MirrorSourceId(options.Name) };
        var current = copy?.Configs ?? await target.PreviewAsync(wanted with { Configs = linked }, ct);
        differences.AddRange(SettingsSync.Omissions(original, current));

        // Settings that delay delivery (MakesWait) are skipped, because a retry topic can be validated only once its dead-letter
        // topic exists.
        var changes = SettingsSync.Changes(original, current).Where(each => !Messages.Delivery.DeliverySettingNames.MakesWait(each.Key));
        foreach (var change in await ValidateAsync(changes.ToDictionary()) is null ? [] : changes)
        {
            if (await ValidateAsync(new([change])) is { } reason)
            {
                differences.Add($"{change.Key} is not copied: {reason}");
            }
        }

        Task<string?> ValidateAsync(Dictionary<string, string> configs) => AccessSync.WhyInvalidAsync(copy is null
            ? target.PreviewAsync(wanted with { Configs = configs }, ct)
            : target.AlterConfigsAsync(copy.Name, configs, isValidateOnly: true, ct: ct));
    }

    private async Task CountGroupsAndAccessAsync(CancellationToken ct)
    {
        await AddCountNoteAsync("group", async () => (await new GroupSync(source, target, options).ListAsync(ct)).Length);
        var settingsHere = await MigrationObstacles.NodeSettingsAsync(target, ct);
        await AddCountNoteAsync("ACL", async () =>
        {
            var rules = await AccessSync.ListAclsAsync(source, ct);
            Notes.AddRange(MigrationObstacles.OfAcls(rules, settingsHere));
            return rules.Count;
        });
        await AddCountNoteAsync("quota", () => CountQuotasAsync(ct));
        var topics = await source.ListTopicsAsync(withInternal: true, ct: ct);
        var names = topics.Select(topic => topic.Name);
        Notes.Add(names.FirstOrDefault(name => name is InternalNames.Schemas or MigrateCommand.SchemasTopic) is { } schemas
            ? $"to copy: the schemas in {schemas}, with their ids"
            : $"no schemas found: if they are in another topic than {MigrateCommand.SchemasTopic}, give `start` --set schemas=TOPIC");
        Notes.AddRange(MigrationObstacles.OfTopics(topics));
        Notes.AddRange(MigrationObstacles.OfNodeSettings(await MigrationObstacles.NodeSettingsAsync(source, ct), settingsHere));
        Notes.AddRange(await OmissionsAsync(source, target, ct));
    }

    /// <returns>How many of the source's quotas can be copied.</returns>
    private async Task<int> CountQuotasAsync(CancellationToken ct)
    {
        var count = 0;
        foreach (var (key, (client, name, value)) in AccessSync.LimitsOf(await source.ListQuotasAsync(ct: ct)))
        {
            var change = target.AlterQuotaAsync(client, new Dictionary<string, double> { [name] = value }, isValidateOnly: true, ct: ct);
            if (await AccessSync.WhyInvalidAsync(change) is { } reason)
            {
                Notes.Add($"not copied: {key}: {reason}");
            }
            else
            {
                count++;
            }
        }

        return count;
    }

    private async Task AddCountNoteAsync(string kind, Func<Task<int>> count)
    {
        try
        {
            Notes.Add($"to copy: {MessageFormat.Count(await count(), kind)}");
        }
        catch (BrokerException failure)
        {
            Notes.Add($"not copied: {kind}s: {failure.Message}");
        }
    }

    private async Task<Dictionary<TopicPartition, long>> SizesAsync(ClusterDescription cluster, CancellationToken ct)
    {
        Dictionary<TopicPartition, long> sizes = [];
        foreach (var node in cluster.Nodes.Where(node => !node.IsFenced))
        {
            var broker = await source.Brokers.ConnectToNodeAsync(node.Id, ct);
            var response = await source.Brokers.RequestAsync<DescribeLogDirsResponse>(
                broker, new DescribeLogDirsRequest { Topics = null }, ct);
            foreach (var topic in response.Results.SelectMany(directory => directory.Topics))
            {
                foreach (var partition in topic.Partitions)
                {
                    var name = new TopicPartition(topic.Name, partition.PartitionIndex);
                    sizes[name] = Math.Max(sizes.GetValueOrDefault(name), partition.PartitionSize);
                }
            }
        }

        return sizes;
    }
}
