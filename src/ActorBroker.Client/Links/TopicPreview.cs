using ActorBroker.Kafka.Messages;

namespace ActorBroker.Client.Links;

/// <summary>Validates a new topic without creating it.</summary>
internal static class TopicPreview
{
    /// <returns>The effective settings that it would have; empty if the cluster does not report them.</returns>
    /// <exception cref="BrokerException">The topic could not be created.</exception>
    public static async Task<IReadOnlyDictionary<string, ConfigEntry>> PreviewAsync(
        this BrokerAdmin admin, NewTopic topic, CancellationToken ct) => ((await ValidateAsync(admin, topic, ct)).Configs ?? [])
        .ToDictionary(each => each.Name, each => new ConfigEntry(each.Name, each.Value, (ConfigSource)each.ConfigSource));

    /// <returns>The replication factor that it would have; 0 if too few nodes can take a replica.</returns>
    /// <exception cref="BrokerException">The topic could not be created for another reason.</exception>
    public static async Task<int> PreviewReplicasAsync(this BrokerAdmin admin, NewTopic topic, CancellationToken ct)
    {
        try
        {
            return Math.Max(topic.ReplicationFactor, (await ValidateAsync(admin, topic, ct)).ReplicationFactor);
        }
        catch (BrokerException refused) when (refused.Error == SessionError.InvalidReplicationFactor)
        {
            return 0;
        }
    }

    private static async Task<CreateTopicsResponse.CreatableTopicResult> ValidateAsync(
        BrokerAdmin admin, NewTopic topic, CancellationToken ct)
    {
        var configs = topic.Configs?.Select(each => new CreateTopicsRequest.CreatableTopicConfig { Name = each.Key, Value = each.Value });
        var request = new CreateTopicsRequest { TimeoutMs = admin.ServerTimeoutMs(null), ValidateOnly = true };
        request.Topics.Add(new()
        {
            Name = topic.Name,
            NumPartitions = topic.Partitions,
            ReplicationFactor = (short)topic.ReplicationFactor,
            Configs = [.. configs ?? []],
        });
        var failure = $"Topic '{topic.Name}' was not created";
        var response = await admin.AskControllerAsync<CreateTopicsResponse>(
            failure, request, reply => (reply.Topics[0].ErrorCode, reply.Topics[0].ErrorMessage), null, ct);
        return response.Topics[0];
    }
}
