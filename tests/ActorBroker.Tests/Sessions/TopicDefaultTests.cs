using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Tests.Support;

namespace ActorBroker.Tests.Sessions;

/// <summary>Topic defaults: dynamic, from a node's configuration, or built in.</summary>
public sealed class TopicDefaultTests
{
    private const sbyte Set = 0;
    private const sbyte Delete = 1;
    private const sbyte Append = 2;
    private const sbyte TopicResource = 2;
    private const sbyte NodeResource = 4;

    [Fact]
    public async Task Each_synonym_is_described_with_its_source_and_the_first_applies()
    {
        using var folder = new TemporaryFolder();
        var options = new BrokerNodeOptions { DataFolder = folder.Path, Set = ["broker.log.defaults.retention.ms=30000"] };
        await using (var node = await BrokerNode.StartAsync(options))
        {
            await using var client = await KafkaClient.ConnectAsync(node);
            await client.CreateTopicAsync("t", 1, ("retention.ms", "10000"));
            await client.CreateTopicAsync("other");
            await AlterAsync(client, NodeResource, "", ("log.retention.ms", Set, "20000"));
        }

        await using var again = await BrokerNode.StartAsync(options);
        await using var back = await KafkaClient.ConnectAsync(again);
        Assert.Equal(
            ["retention.ms=10000 (1)", "log.retention.ms=20000 (3)", "log.retention.ms=30000 (4)", "log.retention.ms=604800000 (5)"],
            await DescribeAsync(back, TopicResource, "t", "retention.ms"));
        Assert.Equal("log.retention.ms=20000 (3)", (await DescribeAsync(back, TopicResource, "other", "retention.ms"))[0]);
        Assert.Equal("log.retention.ms=20000 (3)", (await DescribeAsync(back, NodeResource, $"{again.NodeId}", "log.retention.ms"))[0]);
        Assert.Equal(3, (await DescribeAsync(back, NodeResource, "", "log.retention.ms")).Count);
        await AlterAsync(back, NodeResource, "", ("log.retention.ms", Delete, null));
        Assert.Empty(await DescribeAsync(back, NodeResource, "", "log.retention.ms"));
        Assert.Equal("log.retention.ms=30000 (4)", (await DescribeAsync(back, TopicResource, "other", "retention.ms"))[0]);
    }

    [Fact]
    public async Task Changed_default_applies_immediately_to_topics_without_an_override()
    {
        await using var node = await BrokerNode.StartAsync();
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.CreateTopicAsync("before");
        await client.CreateTopicAsync("own", 1, ("max.message.bytes", "5000"));
        await AlterAsync(client, NodeResource, "", ("message.max.bytes", Set, "1000"));
        await client.CreateTopicAsync("after");

        var batch = KafkaRequests.Batch(new string('x', 2000));
        await Eventually.TrueAsync(async () => await SendAsync("before") == ErrorCode.MessageTooLarge);
        Assert.Equal(ErrorCode.MessageTooLarge, await SendAsync("after"));
        Assert.Equal(ErrorCode.None, await SendAsync("own"));

        await AlterAsync(client, NodeResource, "", ("message.max.bytes", Delete, null));
        await Eventually.TrueAsync(async () => await SendAsync("before") == ErrorCode.None);

        async Task<ErrorCode> SendAsync(string topic) => (ErrorCode)(await client.ProduceBatchAsync(topic, 0, batch)).ErrorCode;
    }

    /// <summary>A script sends an empty topic name when the variable that should hold the name is empty.</summary>
    [Fact]
    public async Task Empty_topic_name_does_not_mean_all_topics()
    {
        await using var node = await BrokerNode.StartAsync();
        await using var client = await KafkaClient.ConnectAsync(node);
        var changed = await client.AskAsync<IncrementalAlterConfigsResponse>(
            new IncrementalAlterConfigsRequest
            {
                Resources =
                    [new()
                    {
                        ResourceType = TopicResource,
                        ResourceName = "",
                        Configs = [new() { Name = "retention.ms", Value = "1000" }],
                    }],
            }, 1);
        var replaced = await client.AskAsync<AlterConfigsResponse>(
            new AlterConfigsRequest { Resources = [new() { ResourceType = TopicResource, ResourceName = "" }] }, 2);

        Assert.Equal(
            (ErrorCode.InvalidRequest, ErrorCode.InvalidRequest),
            ((ErrorCode)changed.Responses[0].ErrorCode, (ErrorCode)replaced.Responses[0].ErrorCode));
        Assert.Contains("a topic needs a name", changed.Responses[0].ErrorMessage, StringComparison.Ordinal);
        Assert.Empty(await DescribeAsync(client, NodeResource, "", "log.retention.ms"));
    }

    [Fact]
    public async Task Invalid_default_is_rejected_by_name()
    {
        await using var node = await BrokerNode.StartAsync();
        await using var client = await KafkaClient.ConnectAsync(node);

        Assert.Contains(
            "log.retention.ms is cluster-wide", await RefusedAsync($"{node.NodeId}", ("log.retention.ms", Set, "1")),
            StringComparison.Ordinal);
        Assert.Contains(
            "retention.ms=soon cannot be used", await RefusedAsync("", ("log.retention.ms", Set, "soon")), StringComparison.Ordinal);
        Assert.Contains("retention.ms is not a list", await RefusedAsync("", ("log.retention.ms", Append, "1")), StringComparison.Ordinal);
        var readOnly = await RefusedAsync("", ("log.dirs", Set, "/tmp"), ErrorCode.InvalidRequest);
        Assert.Contains("log.dirs cannot be changed", readOnly, StringComparison.Ordinal);
        Assert.Empty(node.Metadata.Current.TopicDefaults);

        async Task<string?> RefusedAsync(string name, (string, sbyte, string?) change, ErrorCode error = ErrorCode.InvalidConfig)
        {
            var response = (await client.AskAsync<IncrementalAlterConfigsResponse>(Request(NodeResource, name, change), 1)).Responses[0];
            Assert.Equal(error, (ErrorCode)response.ErrorCode);
            return response.ErrorMessage;
        }
    }

    [Fact]
    public async Task Internal_topics_are_compacted_and_ignore_the_defaults()
    {
        await using var node = await BrokerNode.StartAsync();
        await using var client = await KafkaClient.ConnectAsync(node);
        await AlterAsync(client, NodeResource, "", ("message.max.bytes", Set, "1000"));
        Assert.Equal(0, (await client.AskAsync<FindCoordinatorResponse>(new FindCoordinatorRequest { Key = "billing" }, 2)).ErrorCode);

        Assert.Equal(
            ["cleanup.policy=compact (1)", "log.cleanup.policy=delete (5)"],
            await DescribeAsync(client, TopicResource, "__consumer_offsets", "cleanup.policy"));
        Assert.EndsWith(
            "(5)", (await DescribeAsync(client, TopicResource, "__consumer_offsets", "max.message.bytes"))[0], StringComparison.Ordinal);
    }

    private static async Task AlterAsync(KafkaClient client, sbyte type, string name, params (string, sbyte, string?)[] changes)
    {
        var response = (await client.AskAsync<IncrementalAlterConfigsResponse>(Request(type, name, changes), 1)).Responses[0];
        Assert.Equal((ErrorCode.None, null), ((ErrorCode)response.ErrorCode, response.ErrorMessage));
    }

    private static IncrementalAlterConfigsRequest Request(
        sbyte type, string name, params (string Name, sbyte Operation, string? Value)[] changes) => new()
        {
            Resources =
        [
            new()
            {
                ResourceType = type,
                ResourceName = name,
                Configs =
                    [.. changes.Select(
                        change => new IncrementalAlterConfigsRequest.AlterableConfig
                        {
                            Name = change.Name,
                            ConfigOperation = change.Operation,
                            Value = change.Value,
                        })],
            },
        ],
        };

    /// <summary>All synonyms: <c>name=value (source)</c>.</summary>
    private static async Task<IReadOnlyList<string>> DescribeAsync(KafkaClient client, sbyte type, string name, string setting)
    {
        var request = new DescribeConfigsRequest
        {
            IncludeSynonyms = true,
            Resources = [new() { ResourceType = type, ResourceName = name, ConfigurationKeys = [setting] }],
        };
        var configs = (await client.AskAsync<DescribeConfigsResponse>(request, 4)).Results[0].Configs;
        return [.. configs.SelectMany(config => config.Synonyms).Select(synonym => $"{synonym.Name}={synonym.Value} ({synonym.Source})")];
    }
}
