using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Tests.Support;
using ActorBroker.Topics;
using Change = (string Name, sbyte Operation, string? Value);

namespace ActorBroker.Tests.Sessions;

/// <summary>Settings of topics and nodes, changed one by one as Kafka's tools do.</summary>
public sealed class SettingTests(PlainNode shared) : IClassFixture<PlainNode>
{
    private const sbyte Set = 0;
    private const sbyte Delete = 1;
    private const sbyte Append = 2;
    private const sbyte Subtract = 3;
    private const sbyte TopicResource = 2;
    private const sbyte NodeResource = 4;
    private const string Leaders = "leader.replication.throttled.replicas";
    private const string Followers = "follower.replication.throttled.replicas";
    private const string LeaderRate = "leader.replication.throttled.rate";
    private const string FollowerRate = "follower.replication.throttled.rate";
    private const string FolderRate = "replica.alter.log.dirs.io.max.bytes.per.second";

    /// <summary>What <c>kafka-reassign-partitions --execute --throttle</c> and <c>--verify</c> send.</summary>
    [Fact]
    public async Task Reassignment_throttle_is_set_and_can_be_cleared_repeatedly()
    {
        using var folder = new TemporaryFolder();
        var options = new BrokerNodeOptions { DataFolder = folder.Path };
        await using (var node = await BrokerNode.StartAsync(options))
        {
            await using var client = await KafkaClient.ConnectAsync(node);
            await client.CreateTopicAsync("t");
            Assert.Equal(
                ErrorCode.None,
                await AlterAsync(client, NodeResource, $"{node.NodeId}", (LeaderRate, Set, "1000000"), (FollowerRate, Set, "2000000")));
            Assert.Equal(ErrorCode.None, await AlterAsync(client, TopicResource, "t", (Leaders, Set, "0:1"), (Followers, Set, "0:2")));
            Assert.Equal(new NodeThrottle(1_000_000, 2_000_000), node.Metadata.Current.Nodes.Values.Single().Throttle);
        }

        await using var again = await BrokerNode.StartAsync(options);
        await using var back = await KafkaClient.ConnectAsync(again);
        Assert.Equal(("2000000", 2), await DescribeAsync(back, NodeResource, $"{again.NodeId}", FollowerRate));
        Assert.Equal(("0:2", 1), await DescribeAsync(back, TopicResource, "t", Followers));
        for (var round = 0; round < 2; round++)
        {
            Assert.Equal(
                ErrorCode.None,
                await AlterAsync(
                    back, NodeResource, $"{again.NodeId}", (LeaderRate, Delete, null), (FollowerRate, Delete, null),
                    (FolderRate, Delete, null)));
            Assert.Equal(ErrorCode.None, await AlterAsync(back, TopicResource, "t", (Leaders, Delete, null), (Followers, Delete, null)));
        }

        Assert.Equal(($"{long.MaxValue}", 5), await DescribeAsync(back, NodeResource, $"{again.NodeId}", FollowerRate));
        Assert.Equal(("", 5), await DescribeAsync(back, TopicResource, "t", Followers));
    }

    [Fact]
    public async Task Append_and_subtract_work_on_lists_and_are_rejected_for_other_settings()
    {
        await using var node = await BrokerNode.StartAsync();
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.CreateTopicAsync("t");
        Assert.Equal(ErrorCode.None, await AlterAsync(client, TopicResource, "t", (Leaders, Append, "0:1,1:2")));
        Assert.Equal(ErrorCode.None, await AlterAsync(client, TopicResource, "t", (Leaders, Append, "1:2,2:3")));
        Assert.Equal(("0:1,1:2,2:3", 1), await DescribeAsync(client, TopicResource, "t", Leaders));
        Assert.Equal(ErrorCode.None, await AlterAsync(client, TopicResource, "t", (Leaders, Subtract, "1:2,7:7")));
        Assert.Equal(("0:1,2:3", 1), await DescribeAsync(client, TopicResource, "t", Leaders));
        Assert.Equal(ErrorCode.None, await AlterAsync(client, TopicResource, "t", ("cleanup.policy", Append, "delete")));

        await RefusedAsync(client, TopicResource, ErrorCode.InvalidConfig, "retention.ms is not a list", ("retention.ms", Append, "1"));
        await RefusedAsync(
            client, TopicResource, ErrorCode.InvalidConfig, "cleanup.policy=delete,purge", ("cleanup.policy", Append, "purge"));
        await RefusedAsync(client, TopicResource, ErrorCode.InvalidConfig, "partition:node", (Leaders, Set, "0-1"));
        await RefusedAsync(
            client, TopicResource, ErrorCode.InvalidConfig, "no.such.setting is not a topic setting", ("no.such.setting", Append, "1"));
        await RefusedAsync(client, TopicResource, ErrorCode.InvalidConfig, "Did you mean retention.ms?", ("retentoin.ms", Set, "1"));
        await RefusedAsync(client, TopicResource, ErrorCode.InvalidRequest, "there is no operation 9", ("retention.ms", 9, "1"));
        await RefusedAsync(client, TopicResource, ErrorCode.InvalidRequest, "retention.ms needs a value", ("retention.ms", Set, null));
        await RefusedAsync(
            client, TopicResource, ErrorCode.InvalidRequest, "retention.ms appears in the request more than once",
            ("retention.ms", Set, "1"), ("retention.ms", Delete, null));
        await RefusedAsync(client, 8, ErrorCode.InvalidRequest, "log levels", ("root", Set, "DEBUG"));
        foreach (var changeable in (string[])["broker.drain", LeaderRate, "log.retention.ms", "log.segment.bytes", "message.max.bytes",
            "min.insync.replicas"])
        {
            await RefusedAsync(client, NodeResource, ErrorCode.InvalidRequest, changeable, ("log.retention.hours", Set, "1"));
        }

        Assert.Equal(ErrorCode.None, await AlterAsync(client, TopicResource, "t", ("no.such.setting", Delete, null)));
        Assert.Equal(ErrorCode.None, await AlterAsync(client, NodeResource, "", (FollowerRate, Delete, null)));
    }

    /// <summary>A default for all nodes, as Kafka's tools set it: the resource without a name.</summary>
    [Fact]
    public async Task Rates_can_be_set_for_all_nodes_at_once()
    {
        await using var node = await BrokerNode.StartAsync();
        await using var client = await KafkaClient.ConnectAsync(node);

        Assert.Equal(ErrorCode.None, await AlterAsync(client, NodeResource, "", (LeaderRate, Set, "1000"), (FollowerRate, Set, "2000")));
        Assert.Equal(new NodeThrottle(1000, 2000), node.Metadata.Current.Nodes.Values.Single().Throttle);
        Assert.Equal(
            ErrorCode.None, await AlterAsync(client, NodeResource, "", (LeaderRate, Delete, null), ("broker.drain", Delete, null)));
        Assert.Equal(($"{long.MaxValue}", 5), await DescribeAsync(client, NodeResource, $"{node.NodeId}", LeaderRate));
        Assert.Equal(ErrorCode.InvalidConfig, await AlterAsync(client, NodeResource, "", ("broker.drain", Set, "true")));
    }

    /// <summary>Some tools apply these settings to every topic, and check that they read back the same values.</summary>
    [Theory]
    [InlineData("preallocate", "true", "false")]
    [InlineData("preallocate", "False", "false")]
    [InlineData("delete.retention.ms", "1000", "86400000")]
    [InlineData("min.cleanable.dirty.ratio", "0.1", "0.5")]
    [InlineData("compression.zstd.level", "19", "3")]
    [InlineData("local.retention.ms", "-2", "-2")]
    [InlineData("segment.jitter.ms", "60000", "0")]
    [InlineData("segment.index.bytes", "4096", "10485760")]
    [InlineData("flush.messages", "1", "9223372036854775807")]
    [InlineData("unclean.leader.election.enable", "true", "false")]
    [InlineData("remote.storage.enable", "FALSE", "false")]
    [InlineData("flush.messages", "9223372036854775807", "9223372036854775807")]
    [InlineData("message.format.version", "2.8-IV1", "3.0-IV1")]
    [InlineData("message.timestamp.difference.max.ms", "9223372036854775807", "9223372036854775807")]
    public async Task Kafka_setting_that_matches_the_fixed_behavior_is_accepted(string name, string value, string byDefault)
    {
        var topic = $"{name}-{value}";
        await using var client = await KafkaClient.ConnectAsync(shared.Node);
        await client.CreateTopicAsync(topic, 1, (name, value));

        Assert.Equal((value, 1), await DescribeAsync(client, TopicResource, topic, name));
        Assert.Equal(ErrorCode.None, await AlterAsync(client, TopicResource, topic, (name, Delete, null)));
        Assert.Equal((byDefault, 5), await DescribeAsync(client, TopicResource, topic, name));
    }

    [Theory]
    [InlineData("flush.ms", "9223372036854775807")]
    [InlineData("retention.ms", "9223372036854775807")]
    [InlineData("segment.ms", "9223372036854775807")]
    [InlineData("segment.ms", "9223372036854775806")]
    [InlineData("delete.retention.ms", "9223372036854775807")]
    [InlineData("min.compaction.lag.ms", "9223372036854775807")]
    [InlineData("max.compaction.lag.ms", "9223372036854775807")]
    [InlineData("message.timestamp.after.max.ms", "9223372036854775807")]
    [InlineData("message.timestamp.before.max.ms", "9223372036854775807")]
    [InlineData("segment.bytes", "2147483647")]
    [InlineData("segment.index.bytes", "2147483647")]
    [InlineData("index.interval.bytes", "2147483647")]
    [InlineData("min.cleanable.dirty.ratio", "0.50")]
    [InlineData("cleanup.policy", "delete,compact")]
    public async Task Setting_reads_back_as_written_for_a_topic_and_as_a_default(string name, string value)
    {
        await using var node = await BrokerNode.StartAsync();
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.CreateTopicAsync("own", 1, (name, value));
        await client.CreateTopicAsync("shared");

        Assert.Equal((value, 1), await DescribeAsync(client, TopicResource, "own", name));
        Assert.Equal(ErrorCode.None, await AlterAsync(client, NodeResource, "", (TopicSetting.All[name].BrokerName!, Set, value)));
        Assert.Equal((value, 3), await DescribeAsync(client, TopicResource, "shared", name));
    }

    [Fact]
    public void Static_settings_are_described_in_Kafka_format()
    {
        var defaults = BrokerSettings.Read(
            NodeConfig.Build(
                new BrokerNodeOptions
                {
                    Set = ["broker.log.defaults.\"segment.ms\"=9223372036854775807", "broker.log.timestamp-after-max=200000d"],
                })).TopicDefaults;

        Assert.Equal(
            ("9223372036854775807", "9223372036854775807"),
            (TopicSetting.All["segment.ms"].Show(defaults), TopicSetting.All["message.timestamp.after.max.ms"].Show(defaults)));
    }

    /// <summary>Only closed segments can be compacted.</summary>
    [Theory]
    [InlineData("compact", "1000", 1000)]
    [InlineData("compact", "9223372036854775807", 604_800_000)]
    [InlineData("delete", "1000", 604_800_000)]
    public void Segment_rolls_at_the_maximum_compaction_lag(string policy, string lagMax, long expected)
    {
        var defaults = BrokerSettings.Read(NodeConfig.Build(new BrokerNodeOptions())).TopicDefaults;
        var topic = defaults.With(
            ImmutableDictionary<string, string>.Empty.Add("cleanup.policy", policy).Add("max.compaction.lag.ms", lagMax));

        Assert.Equal(expected, topic.ToLogSettings().SegmentAge.TotalMilliseconds);
    }

    [Fact]
    public async Task Minimum_compaction_lag_cannot_exceed_the_maximum()
    {
        await using var node = await BrokerNode.StartAsync();
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.CreateTopicAsync("t", 1, ("max.compaction.lag.ms", "1000"));

        await RefusedAsync(
            client, TopicResource, ErrorCode.InvalidConfig, "min.compaction.lag.ms=1001 cannot be used with max.compaction.lag.ms=1000",
            ("min.compaction.lag.ms", Set, "1001"));
        Assert.Equal(ErrorCode.None, await AlterAsync(client, TopicResource, "t", ("min.compaction.lag.ms", Set, "1000")));
    }

    [Theory]
    [InlineData("file.delete.delay.ms", "-1", "it must be a whole number from 0")]
    [InlineData("segment.jitter.ms", "-1", "it must be a whole number from 0")]
    [InlineData("local.retention.ms", "-3", "it must be a whole number from -2")]
    [InlineData("local.retention.bytes", "-3", "it must be a whole number from -2")]
    [InlineData("message.format.version", "0.10.2", "it must be 0.11 or later")]
    [InlineData("message.format.version", "new", "it must be 0.11 or later")]
    [InlineData(
        "message.timestamp.difference.max.ms", "1000",
        "message.timestamp.before.max.ms and message.timestamp.after.max.ms have taken its place")]
    [InlineData("preallocate", "perhaps", "it must be true or false")]
    [InlineData("delete.retention.ms", "long", "it must be a whole number")]
    [InlineData("compression.gzip.level", "10", "it must be a whole number from 1 to 9, or -1")]
    [InlineData("remote.storage.enable", "yes", "it must be true or false")]
    [InlineData("flush.messages", "0", "it must be a whole number from 1")]
    public async Task Kafka_setting_that_requires_other_behavior_is_rejected(string name, string value, string rule)
    {
        await using var node = await BrokerNode.StartAsync();
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.CreateTopicAsync("t");
        await RefusedAsync(client, TopicResource, ErrorCode.InvalidConfig, rule, (name, Set, value));
    }

    /// <summary>The list holds the topic settings that Kafka 4 documents.</summary>
    [Fact]
    public void Every_Kafka_topic_setting_exists() => Assert.Empty(new[]
    {
        "cleanup.policy", "compression.gzip.level", "compression.lz4.level", "compression.type", "compression.zstd.level",
        "delete.retention.ms", "file.delete.delay.ms", "flush.messages", "flush.ms",
        "follower.replication.throttled.replicas", "index.interval.bytes", "leader.replication.throttled.replicas", "local.retention.bytes",
        "local.retention.ms", "max.compaction.lag.ms",
        "max.message.bytes", "message.timestamp.after.max.ms", "message.timestamp.before.max.ms", "message.timestamp.type",
        "min.cleanable.dirty.ratio", "min.compaction.lag.ms", "min.insync.replicas",
        "preallocate", "remote.log.copy.disable", "remote.log.delete.on.disable", "remote.storage.enable", "retention.bytes",
        "retention.ms", "segment.bytes", "segment.index.bytes",
        "segment.jitter.ms", "segment.ms", "unclean.leader.election.enable",
    }.Except(TopicSetting.All.Keys));

    [Fact]
    public async Task Duplicate_resource_and_validate_only_request_change_nothing()
    {
        await using var node = await BrokerNode.StartAsync();
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.CreateTopicAsync("t");
        var request = Request(TopicResource, "t", ("retention.ms", Set, "1000"));
        request.ValidateOnly = true;
        Assert.Equal(0, (await client.AskAsync<IncrementalAlterConfigsResponse>(request, 1)).Responses[0].ErrorCode);
        request = Request(TopicResource, "t", ("retention.ms", Set, "1000"));
        request.Resources.Add(request.Resources[0]);
        Assert.All(
            (await client.AskAsync<IncrementalAlterConfigsResponse>(request, 1)).Responses,
            response => Assert.Equal(ErrorCode.InvalidRequest, (ErrorCode)response.ErrorCode));
        Assert.Equal(5, (await DescribeAsync(client, TopicResource, "t", "retention.ms")).Source);
    }

    [Fact]
    public async Task Replacing_all_settings_resets_those_not_named()
    {
        await using var node = await BrokerNode.StartAsync();
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.CreateTopicAsync("t", 1, ("retention.ms", "1000"));
        AlterConfigsRequest ReplaceConfigs(string name, string? value) => new()
        {
            Resources = [new() { ResourceType = TopicResource, ResourceName = "t", Configs = [new() { Name = name, Value = value }] }],
        };
        Assert.Equal(
            ErrorCode.InvalidRequest,
            (ErrorCode)(await client.AskAsync<AlterConfigsResponse>(ReplaceConfigs("segment.ms", null), 1)).Responses[0].ErrorCode);
        Assert.Equal(
            ErrorCode.None,
            (ErrorCode)(await client.AskAsync<AlterConfigsResponse>(ReplaceConfigs("segment.ms", "2000"), 1)).Responses[0].ErrorCode);
        Assert.Equal(5, (await DescribeAsync(client, TopicResource, "t", "retention.ms")).Source);
        Assert.Equal(("2000", 1), await DescribeAsync(client, TopicResource, "t", "segment.ms"));
    }

    [Fact]
    public async Task Node_describes_the_default_partition_count_and_replication_factor()
    {
        await using var node = await BrokerNode.StartAsync(
            new BrokerNodeOptions { NodeId = 1, Set = ["broker.topics.default-partitions=6"] });
        await using var client = await KafkaClient.ConnectAsync(node);
        Assert.Equal("6", (await DescribeAsync(client, NodeResource, "1", "num.partitions")).Value);
        Assert.Equal("1", (await DescribeAsync(client, NodeResource, "1", "default.replication.factor")).Value);
    }

    [Theory]
    [InlineData(TopicResource, "t")]
    [InlineData(NodeResource, "1")]
    public async Task All_settings_are_described_with_their_source_when_none_is_named(sbyte type, string name)
    {
        await using var node = await BrokerNode.StartAsync(new BrokerNodeOptions { NodeId = 1 });
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.CreateTopicAsync("t", 1, ("retention.ms", "1000"));
        var request = new DescribeConfigsRequest
        {
            Resources = [new() { ResourceType = type, ResourceName = name, ConfigurationKeys = [] }],
            IncludeSynonyms = true,
        };
        var all = (await client.AskAsync<DescribeConfigsResponse>(request, 4)).Results[0].Configs;
        request.Resources[0].ConfigurationKeys = null;
        Assert.Equal(all.Count, (await client.AskAsync<DescribeConfigsResponse>(request, 4)).Results[0].Configs.Count);
        Assert.InRange(all.Count, 10, 100);
        Assert.All(all, config => Assert.Equal((config.Value, config.ConfigSource), (config.Synonyms[0].Value, config.Synonyms[0].Source)));
    }

    private static async Task RefusedAsync(KafkaClient client, sbyte type, ErrorCode error, string part, params Change[] changes)
    {
        var response =
            (await client.AskAsync<IncrementalAlterConfigsResponse>(
                Request(type, type == NodeResource ? "" : "t", changes), 1)).Responses[0];
        Assert.Equal(error, (ErrorCode)response.ErrorCode);
        Assert.Contains(part, response.ErrorMessage, StringComparison.Ordinal);
    }

    private static async Task<ErrorCode> AlterAsync(KafkaClient client, sbyte type, string name, params Change[] changes) =>
        (ErrorCode)(await client.AskAsync<IncrementalAlterConfigsResponse>(Request(type, name, changes), 1)).Responses[0].ErrorCode;

    private static IncrementalAlterConfigsRequest Request(sbyte type, string name, params Change[] changes) => new()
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

    private static async Task<(string? Value, int Source)> DescribeAsync(KafkaClient client, sbyte type, string name, string setting)
    {
        var request =
            new DescribeConfigsRequest { Resources = [new() { ResourceType = type, ResourceName = name, ConfigurationKeys = [setting] }] };
        var config = Assert.Single((await client.AskAsync<DescribeConfigsResponse>(request, 4)).Results[0].Configs);
        return (config.Value, config.ConfigSource);
    }
}
