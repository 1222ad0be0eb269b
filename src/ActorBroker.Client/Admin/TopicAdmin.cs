using System.Collections.Immutable;
using ActorBroker.Client.Wire;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Client;

/// <summary>Topic operations of <see cref="BrokerAdmin"/>.</summary>
public static class TopicAdmin
{
    /// <summary>Creates a topic if it is missing, and describes it.</summary>
    public static async Task<TopicDescription> EnsureTopicAsync(this BrokerAdmin admin, NewTopic topic, CancellationToken ct = default)
    {
        var (clock, startedAt) = (admin.Options.Clock, admin.Options.Clock.GetTimestamp());
        while (true)
        {
            if (await admin.FindTopicAsync(topic.Name, ct).ConfigureAwait(false) is { } found)
            {
                admin.Brokers.RecentTopics.Add(topic.Name);
                return found;
            }

            try
            {
                await admin.CreateTopicAsync(topic, ct: ct).ConfigureAwait(false);
            }
            catch (TopicExistsException) when (clock.GetElapsedTime(startedAt) < admin.Options.RequestTimeout)
            {
                await Task.Delay(admin.Options.Backoff.Min, clock, ct).ConfigureAwait(false);    // the lookup saw stale metadata
            }
        }
    }

    /// <returns>Null: there is no such topic.</returns>
    public static async Task<TopicDescription?> FindTopicAsync(this BrokerAdmin admin, string topic, CancellationToken ct = default)
    {
        try
        {
            return (await admin.DescribeTopicsAsync([topic], ct: ct).ConfigureAwait(false))[0];
        }
        catch (UnknownTopicOrPartitionException)
        {
            return null;
        }
    }

    /// <summary>Creates a topic, and waits until its partitions have leaders.</summary>
    /// <param name="isValidateOnly">Validates the request without applying it.</param>
    /// <exception cref="TopicExistsException">The topic already exists.</exception>
    public static Task CreateTopicAsync(
        this BrokerAdmin admin, NewTopic topic, bool isValidateOnly = false, TimeSpan? timeout = null, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(topic);
        var request = new CreateTopicsRequest
        {
            TimeoutMs = admin.ServerTimeoutMs(timeout),
            ValidateOnly = isValidateOnly,
            Topics =
            [
                new()
                {
                    Name = topic.Name,
                    NumPartitions = topic.Partitions,
                    ReplicationFactor = (short)topic.ReplicationFactor,
                    Configs =
                    [
                        .. (topic.Configs ?? ImmutableDictionary<string, string>.Empty)
                            .Select(config => new CreateTopicsRequest.CreatableTopicConfig { Name = config.Key, Value = config.Value }),
                    ],
                },
            ],
        };
        return CreateAsync();

        async Task CreateAsync()
        {
            await admin.ChangeAsync<CreateTopicsResponse>(
                $"Topic '{topic.Name}' was not created", request,
                response => (response.Topics[0].ErrorCode, response.Topics[0].ErrorMessage),
                timeout, ct).ConfigureAwait(false);
            if (!isValidateOnly)
            {
                admin.Brokers.RecentTopics.Add(topic.Name);
            }
        }
    }

    /// <summary>Deletes a topic and its records.</summary>
    /// <exception cref="UnknownTopicOrPartitionException">The topic does not exist.</exception>
    public static Task DeleteTopicAsync(
        this BrokerAdmin admin, string topic, TimeSpan? timeout = null, CancellationToken ct = default)
    {
        admin.Brokers.RecentTopics.Remove(topic);
        return admin.ChangeAsync<DeleteTopicsResponse>(
            $"Topic '{topic}' was not deleted",
            new DeleteTopicsRequest { TopicNames = [topic], TimeoutMs = admin.ServerTimeoutMs(timeout) },
            response => (response.Responses[0].ErrorCode, response.Responses[0].ErrorMessage),
            timeout,
            ct,
            isDone: ErrorCode.UnknownTopicOrPartition);
    }

    /// <summary>Adds partitions to a topic. This changes the partition that each key maps to.</summary>
    /// <param name="partitionsTotal">The new partition count, which must exceed the current one.</param>
    /// <param name="isValidateOnly">Validates the request without applying it.</param>
    public static Task AddPartitionsAsync(
        this BrokerAdmin admin, string topic, int partitionsTotal, bool isValidateOnly = false, TimeSpan? timeout = null,
        CancellationToken ct = default)
    {
        var request = new CreatePartitionsRequest
        {
            TimeoutMs = admin.ServerTimeoutMs(timeout),
            ValidateOnly = isValidateOnly,
            Topics = [new() { Name = topic, Count = partitionsTotal, Assignments = null }],
        };
        return admin.ChangeAsync<CreatePartitionsResponse>(
            $"Could not add partitions to topic '{topic}'", request,
            response => (response.Results[0].ErrorCode, response.Results[0].ErrorMessage), timeout, ct);
    }

    /// <summary>Describes topics, in the order given.</summary>
    /// <exception cref="UnknownTopicOrPartitionException">One of them does not exist.</exception>
    public static Task<IReadOnlyList<TopicDescription>> DescribeTopicsAsync(
        this BrokerAdmin admin, IReadOnlyCollection<string> topics, TimeSpan? timeout = null, CancellationToken ct = default) =>
        admin.Brokers.RetryAsync<IReadOnlyList<TopicDescription>>("Could not describe topics", async end =>
    {
        var response = await admin.Brokers.MetadataAsync(topics, end).ConfigureAwait(false);
        var byName = response.Topics.ToDictionary(topic => topic.Name ?? "", StringComparer.Ordinal);
        return [.. topics.Select(name => Known(byName[name]))];
    }, timeout, ct);

    /// <summary>All topics, by name.</summary>
    /// <param name="withInternal">Whether to include internal topics.</param>
    public static Task<IReadOnlyList<TopicDescription>> ListTopicsAsync(
        this BrokerAdmin admin, bool withInternal = false, TimeSpan? timeout = null, CancellationToken ct = default) =>
        admin.Brokers.RetryAsync<IReadOnlyList<TopicDescription>>("Could not list topics", async end =>
    {
        var response = await admin.Brokers.MetadataAsync(null, end).ConfigureAwait(false);
        return [.. response.Topics.Where(topic => withInternal || !topic.IsInternal).OrderBy(topic => topic.Name, StringComparer.Ordinal)
            .Select(Description)];
    }, timeout, ct);

    /// <summary>All topics by name: internal ones too, and the deleted ones that are hidden in the trash.</summary>
    internal static Task<IReadOnlyList<TopicDescription>> ListTopicsWithHiddenAsync(this BrokerAdmin admin, CancellationToken ct) =>
        admin.Brokers.RetryAsync("Could not list topics", async end =>
    {
        var broker = await admin.Brokers.ConnectToAnyAsync(end).ConfigureAwait(false);
        return await ListAllAsync(admin, broker, end).ConfigureAwait(false);
    }, timeout: null, ct);

    /// <summary>As <see cref="ListTopicsWithHiddenAsync"/>, as one node sees them.</summary>
    internal static Task<IReadOnlyList<TopicDescription>> ListTopicsOfAsync(
        this BrokerAdmin admin, NodeId node, TimeSpan timeout, CancellationToken ct) =>
        admin.Brokers.RetryAsync($"Could not list the topics of node {node}", async end =>
    {
        var broker = await admin.Brokers.ConnectToNodeAsync(node, end).ConfigureAwait(false);
        return await ListAllAsync(admin, broker, end).ConfigureAwait(false);
    }, timeout, ct);

    private static async Task<IReadOnlyList<TopicDescription>> ListAllAsync(BrokerAdmin admin, KafkaConnection broker, CancellationToken ct)
    {
        var request = new MetadataRequest { Topics = null, AllowAutoTopicCreation = false, IncludeHiddenTopics = true };
        var response = await admin.Brokers.RequestAsync<MetadataResponse>(broker, request, ct).ConfigureAwait(false);
        return [.. response.Topics.OrderBy(topic => topic.Name, StringComparer.Ordinal).Select(Description)];
    }

    /// <summary>Throws the topic's error, unless it has partitions: leaderless partitions are not an error here.</summary>
    private static TopicDescription Known(MetadataResponse.MetadataResponseTopic topic)
    {
        if (topic.Partitions.Count == 0)
        {
            const string Needed = "Describe on it; to produce, Write; to consume, Read (both include Describe)";
            KafkaErrors.ThrowIf(topic.ErrorCode, $"Topic '{topic.Name}'", KafkaErrors.OfTopic(topic.ErrorCode.ToSessionError(), Needed));
        }

        return Description(topic);
    }

    private static TopicDescription Description(MetadataResponse.MetadataResponseTopic topic) => new(
        topic.Name ?? "",
        topic.TopicId,
        topic.IsInternal,
        [.. topic.Partitions.OrderBy(partition => partition.PartitionIndex).Select(partition => new PartitionDescription(
            partition.PartitionIndex,
            new NodeId(partition.LeaderId),
            new LeaderEpoch(partition.LeaderEpoch),
            Nodes(partition.ReplicaNodes),
            Nodes(partition.IsrNodes))
        {
            Offline = Nodes(partition.OfflineReplicas),
        })]);

    internal static ImmutableArray<NodeId> Nodes(IEnumerable<int> numbers) => [.. numbers.Select(number => new NodeId(number))];
}
