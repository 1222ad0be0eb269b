using System.Collections.Immutable;
using ActorBroker.Client.Wire;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;

namespace ActorBroker.Client;

/// <summary>Topic and node configuration operations of <see cref="BrokerAdmin"/>.</summary>
public static class ConfigAdmin
{
    private const sbyte TopicResource = 2;
    internal const sbyte NodeResource = 4;
    private const sbyte SetOperation = 0;
    private const sbyte DeleteOperation = 1;

    /// <summary>All settings of a topic, by name.</summary>
    /// <exception cref="UnknownTopicOrPartitionException">The topic does not exist.</exception>
    public static async Task<IReadOnlyList<ConfigEntry>> DescribeConfigsAsync(
        this BrokerAdmin admin, string topic, TimeSpan? timeout = null, CancellationToken ct = default)
    {
        var names = new Dictionary<string, string> { [topic] = topic };
        return (await admin.DescribeResourcesAsync(
            TopicResource, names, $"Could not describe the settings of topic '{topic}'", timeout, ct).ConfigureAwait(false))[topic];
    }

    /// <summary>All settings of topics, by topic. One that does not exist is left out.</summary>
    public static Task<IReadOnlyDictionary<string, IReadOnlyList<ConfigEntry>>> DescribeConfigsAsync(
        this BrokerAdmin admin, IReadOnlyCollection<string> topics, TimeSpan? timeout = null, CancellationToken ct = default) =>
        admin.DescribeResourcesAsync(TopicResource, topics.ToDictionary(topic => topic, StringComparer.Ordinal), null, timeout, ct);

    /// <summary>Describes the settings of nodes, omitting any that the broker cannot describe.</summary>
    public static Task<IReadOnlyDictionary<NodeId, IReadOnlyList<ConfigEntry>>> DescribeConfigsAsync(
        this BrokerAdmin admin, IReadOnlyCollection<NodeId> nodes, TimeSpan? timeout = null, CancellationToken ct = default) =>
        admin.DescribeResourcesAsync(NodeResource, nodes.ToDictionary(node => node.ToString(), StringComparer.Ordinal), null, timeout, ct);

    /// <summary>Changes settings of a topic, leaving the others unchanged.</summary>
    /// <param name="set">New values by name; null: none.</param>
    /// <param name="reset">Settings that go back to the cluster's defaults; null: none.</param>
    /// <param name="isValidateOnly">Validates the request without applying it.</param>
    /// <exception cref="BrokerException">InvalidConfig: nothing was changed.</exception>
    public static Task AlterConfigsAsync(
        this BrokerAdmin admin,
        string topic,
        IReadOnlyDictionary<string, string>? set = null,
        IReadOnlyCollection<string>? reset = null,
        bool isValidateOnly = false,
        TimeSpan? timeout = null,
        CancellationToken ct = default) =>
        admin.AlterResourceAsync(
            TopicResource, topic, $"Settings of topic '{topic}' were not changed", set, reset, isValidateOnly, timeout, ct);

    /// <summary>Changes settings of a running node, leaving the others unchanged.</summary>
    /// <inheritdoc cref="AlterConfigsAsync(BrokerAdmin, string, IReadOnlyDictionary{string, string}, IReadOnlyCollection{string}, bool,
    ///     TimeSpan?, CancellationToken)"/>
    public static Task AlterConfigsAsync(
        this BrokerAdmin admin,
        NodeId node,
        IReadOnlyDictionary<string, string>? set = null,
        IReadOnlyCollection<string>? reset = null,
        bool isValidateOnly = false,
        TimeSpan? timeout = null,
        CancellationToken ct = default) =>
        admin.AlterResourceAsync(
            NodeResource, node.ToString(), $"Settings of node {node} were not changed", set, reset, isValidateOnly, timeout, ct);

    /// <summary>A topic's settings by name, each with the value that it would have without the topic's override.</summary>
    internal static Task<Dictionary<string, (string? Value, string? Default)>> DescribeConfigsWithDefaultsAsync(
        this BrokerAdmin admin, string topic, CancellationToken ct)
    {
        var failure = $"Could not describe the settings of topic '{topic}'";
        var request = new DescribeConfigsRequest
        {
            IncludeSynonyms = true,
            Resources = [new() { ResourceType = TopicResource, ResourceName = topic, ConfigurationKeys = null }],
        };
        return admin.Brokers.RetryAsync(failure, async end =>
        {
            var broker = await admin.Brokers.ConnectToAnyAsync(end).ConfigureAwait(false);
            var result = (await admin.Brokers.RequestAsync<DescribeConfigsResponse>(broker, request, end).ConfigureAwait(false)).Results[0];
            KafkaErrors.ThrowIf(result.ErrorCode, failure, result.ErrorMessage);
            return result.Configs.ToDictionary(
                config => config.Name,
                config => (config.Value, config.Synonyms.Find(each => (ConfigSource)each.Source != ConfigSource.Topic)?.Value));
        }, timeout: null, ct);
    }

    /// <param name="failure">The start of the error message. If null, resources with an error are omitted instead.</param>
    /// <param name="from">The node to ask; null for any.</param>
    internal static Task<IReadOnlyDictionary<T, IReadOnlyList<ConfigEntry>>> DescribeResourcesAsync<T>(
        this BrokerAdmin admin, sbyte type, Dictionary<string, T> byName, string? failure, TimeSpan? timeout, CancellationToken ct,
        NodeId? from = null)
        where T : notnull =>
            admin.Brokers.RetryAsync<IReadOnlyDictionary<T, IReadOnlyList<ConfigEntry>>>(
                failure ?? "Could not describe settings", async end =>
    {
        if (from is not null) await admin.Brokers.MetadataAsync([], end).ConfigureAwait(false);
        var connecting = from is { } node ? admin.Brokers.ConnectToNodeAsync(node, end) : admin.Brokers.ConnectToAnyAsync(end);
        var response = await admin.Brokers.RequestAsync<DescribeConfigsResponse>(
            await connecting.ConfigureAwait(false), new DescribeConfigsRequest
            {
                Resources =
            [
                .. byName.Keys.Select(
                    name => new DescribeConfigsRequest.DescribeConfigsResource
                    {
                        ResourceType = type,
                        ResourceName = name,
                        ConfigurationKeys = null,
                    }),
            ],
            }, end).ConfigureAwait(false);
        foreach (var refused in response.Results.Where(result => failure is not null && result.ErrorCode != 0))
        {
            KafkaErrors.ThrowIf(refused.ErrorCode, failure!, refused.ErrorMessage);
        }

        return response.Results.Where(result => result.ErrorCode == 0)
            .ToDictionary(result => byName[result.ResourceName], IReadOnlyList<ConfigEntry> (result) =>
        [
            .. result.Configs.OrderBy(config => config.Name, StringComparer.Ordinal)
                .Select(config => new ConfigEntry(config.Name, config.Value, (ConfigSource)config.ConfigSource)),
        ]);
    }, timeout, ct);

    internal static Task<IncrementalAlterConfigsResponse> AlterResourceAsync(
        this BrokerAdmin admin,
        sbyte type,
        string name,
        string failure,
        IReadOnlyDictionary<string, string>? set,
        IReadOnlyCollection<string>? reset,
        bool isValidateOnly,
        TimeSpan? timeout,
        CancellationToken ct)
    {
        var request = new IncrementalAlterConfigsRequest
        {
            ValidateOnly = isValidateOnly,
            Resources =
            [
                new()
                {
                    ResourceType = type,
                    ResourceName = name,
                    Configs =
                    [
                        .. (set ?? ImmutableDictionary<string, string>.Empty)
                            .Select(config => Change(config.Key, SetOperation, config.Value)),
                        .. (reset ?? []).Select(each => Change(each, DeleteOperation, null)),
                    ],
                },
            ],
        };
        return admin.ChangeAsync<IncrementalAlterConfigsResponse>(
            failure, request, response => (response.Responses[0].ErrorCode, response.Responses[0].ErrorMessage), timeout, ct);
    }

    private static IncrementalAlterConfigsRequest.AlterableConfig Change(string name, sbyte operation, string? value) =>
        new() { Name = name, Value = value, ConfigOperation = operation };
}
