using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Tests.Support;

namespace ActorBroker.Tests.Sessions;

public sealed class TopicTests
{
    [Fact]
    public async Task Validate_only_creates_no_topic()
    {
        await using var node = await BrokerNode.StartAsync();
        await using var client = await KafkaClient.ConnectAsync(node);
        var request = Create(Topic("t", 3));
        request.ValidateOnly = true;
        var response = Assert.Single((await client.AskAsync<CreateTopicsResponse>(request, 7)).Topics);
        Assert.Equal((ErrorCode.None, 3), ((ErrorCode)response.ErrorCode, response.NumPartitions));
        Assert.Empty(await NamesAsync(client));
    }

    [Theory]
    [InlineData("60s")]
    [InlineData("off")]
    public async Task New_topic_accepts_records_immediately_and_takes_one_metadata_record(string idleTimeout)
    {
        const int Topics = 20;
        await using var node = await BrokerNode.StartAsync(
            new BrokerNodeOptions { Set = [$"broker.partition.idle-timeout={idleTimeout}"] });
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.CreateTopicAsync("first");
        await Eventually.TrueAsync(() => !node.Metadata.Current.Agreed.Nodes.IsEmpty);    // the last record of the startup
        var before = node.Metadata.Current.Version;
        for (var i = 0; i < Topics; i++)
        {
            await client.CreateTopicAsync($"t-{i}", partitions: 3);
            Assert.Equal(0, await client.ProduceAsync($"t-{i}", i % 3, "first"));
        }

        Assert.Equal(before + Topics, node.Metadata.Current.Version);
    }

    [Fact]
    public async Task Invalid_topics_are_rejected_individually()
    {
        await using var node = await BrokerNode.StartAsync();
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.CreateTopicAsync("there");
        var assigned = Topic("assigned", -1, -1);
        assigned.Assignments =
            [new() { PartitionIndex = 0, BrokerIds = [node.NodeId] }, new() { PartitionIndex = 1, BrokerIds = [node.NodeId] }];
        var elsewhere = Topic("elsewhere", -1, -1);
        elsewhere.Assignments = [new() { PartitionIndex = 0, BrokerIds = [99] }];
        var hole = Topic("hole", -1, -1);
        hole.Assignments = [new() { PartitionIndex = 1, BrokerIds = [node.NodeId] }];
        var both = Topic("both", 1);
        both.Assignments = [new() { PartitionIndex = 0, BrokerIds = [node.NodeId] }];

        var response = await client.AskAsync<CreateTopicsResponse>(
            Create(
                Topic("twice"), Topic("twice"), Topic("there"), Topic("bad name"), Topic(""), Topic("__consumer_offsets"), Topic("none", 0),
                Topic("copies", 1, 3),
                Topic("setting", configs: ("retention.ms", "soon")), Topic("unknown", configs: ("no.such.setting", "1")), assigned,
                elsewhere, hole, both, Topic("fine")),
            7);

        Assert.Equal(
            [
                ErrorCode.InvalidRequest, ErrorCode.InvalidRequest, ErrorCode.TopicAlreadyExists, ErrorCode.InvalidTopicException,
                ErrorCode.InvalidTopicException,
                ErrorCode.InvalidTopicException, ErrorCode.InvalidPartitions, ErrorCode.InvalidReplicationFactor, ErrorCode.InvalidConfig,
                ErrorCode.InvalidConfig,
                ErrorCode.None, ErrorCode.InvalidReplicaAssignment, ErrorCode.InvalidReplicaAssignment, ErrorCode.InvalidRequest,
                ErrorCode.None,
            ],
            response.Topics.Select(topic => (ErrorCode)topic.ErrorCode));
        Assert.Equal(2, response.Topics[10].NumPartitions);
        Assert.All(response.Topics.Where(topic => topic.ErrorCode != 0), topic => Assert.NotEqual("", topic.ErrorMessage ?? ""));
        Assert.Equal(["assigned", "fine", "there"], await NamesAsync(client));
    }

    [Theory]
    [InlineData(5, false)]
    [InlineData(6, false)]
    [InlineData(6, true)]
    public async Task Recreated_topic_is_empty(short version, bool byId)
    {
        await using var node = await BrokerNode.StartAsync();
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.CreateTopicAsync("t", partitions: 2);
        await client.ProduceAsync("t", 1, "old");
        var old = await client.AskAsync<MetadataResponse>(new MetadataRequest { Topics = null }, 12);
        var id = old.Topics[0].TopicId;

        var gone = await client.AskAsync<DeleteTopicsResponse>(
            version < 6
                ? new DeleteTopicsRequest { TopicNames = ["t", "none"], TimeoutMs = 10_000 }
                : new DeleteTopicsRequest
                {
                    Topics = [byId ? new() { TopicId = id } : new() { Name = "t" },
                        byId ? new() { TopicId = Guid.NewGuid() } : new() { Name = "none" }],
                    TimeoutMs = 10_000,
                },
            version);
        Assert.Equal(("t", ErrorCode.None), (gone.Responses[0].Name, (ErrorCode)gone.Responses[0].ErrorCode));
        Assert.Equal(byId ? ErrorCode.UnknownTopicId : ErrorCode.UnknownTopicOrPartition, (ErrorCode)gone.Responses[1].ErrorCode);
        Assert.Empty(await NamesAsync(client));

        await client.CreateTopicAsync("t", partitions: 2);
        var made = await client.AskAsync<MetadataResponse>(new MetadataRequest { Topics = null }, 12);
        Assert.NotEqual(id, made.Topics[0].TopicId);
        Assert.Empty(await client.ConsumeAsync("t", 1));
        Assert.Equal(0, await client.ProduceAsync("t", 1, "new"));
    }

    /// <summary>A consumer that continued at its old offset would miss the new topic's first records. Consumers that fetch by topic name
    /// detect the recreation by the higher leader epoch (KIP-320).</summary>
    [Fact]
    public async Task Consumer_detects_that_its_topic_was_recreated()
    {
        await using var node = await BrokerNode.StartAsync();
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.CreateTopicAsync("t");
        await client.ProduceAsync("t", 0, "a", "b");
        var old = (await client.AskAsync<MetadataResponse>(new MetadataRequest { Topics = null }, 12)).Topics[0];
        var epoch = old.Partitions[0].LeaderEpoch;
        await client.AskAsync<DeleteTopicsResponse>(new DeleteTopicsRequest { TopicNames = ["t"], TimeoutMs = 10_000 }, 5);
        await client.CreateTopicAsync("t");

        Assert.Equal((ErrorCode.None, epoch, 0), await EpochEndAsync());
        await client.ProduceAsync("t", 0, "c", "d", "e");
        Assert.Equal((ErrorCode.None, epoch, 0), await EpochEndAsync());

        var made = (await client.AskAsync<MetadataResponse>(new MetadataRequest { Topics = null }, 12)).Topics[0];
        Assert.Equal(epoch + 1, made.Partitions[0].LeaderEpoch);
        var fetch = KafkaRequests.Fetch("t", 0, 2);
        fetch.Topics[0].TopicId = old.TopicId;
        fetch.Topics[0].Partitions[0].CurrentLeaderEpoch = epoch;
        Assert.Equal(
            ErrorCode.FencedLeaderEpoch, (ErrorCode)(await client.AskAsync<FetchResponse>(fetch, 12)).Responses[0].Partitions[0].ErrorCode);
        Assert.Equal(
            ErrorCode.UnknownTopicId, (ErrorCode)(await client.AskAsync<FetchResponse>(fetch, 13)).Responses[0].Partitions[0].ErrorCode);

        async Task<(ErrorCode Error, int Epoch, long End)> EpochEndAsync()
        {
            var response = (await client.AskAsync<OffsetForLeaderEpochResponse>(
                new OffsetForLeaderEpochRequest
                {
                    Topics = [new() { Topic = "t", Partitions = [new() { CurrentLeaderEpoch = -1, LeaderEpoch = epoch }] }],
                }, 4)).Topics[0].Partitions[0];
            return ((ErrorCode)response.ErrorCode, response.LeaderEpoch, response.EndOffset);
        }
    }

    [Theory]
    [InlineData("__cluster_metadata")]
    [InlineData("__transaction_state")]
    [InlineData("__consumer_offsets")]
    public async Task Clients_cannot_modify_internal_topics(string name)
    {
        using var folder = new TemporaryFolder();
        await using (var node = await BrokerNode.StartAsync(new BrokerNodeOptions { DataFolder = folder.Path }))
        {
            await using var client = await KafkaClient.ConnectAsync(node);
            await client.CreateTopicAsync("t");
            Assert.Equal(
                name == "__cluster_metadata" ? ErrorCode.InvalidRequest : ErrorCode.InvalidTopicException,
                (ErrorCode)(await client.AskAsync<CreateTopicsResponse>(Create(Topic(name)), 7)).Topics[0].ErrorCode);
            await client.AskAsync<MetadataResponse>(
                new MetadataRequest { Topics = [new() { Name = name }], AllowAutoTopicCreation = true }, 12);
            await Assert.ThrowsAnyAsync<Exception>(() => client.ProduceAsync(name, 0, "x"));
            var deleted = await client.AskAsync<DeleteTopicsResponse>(
                new DeleteTopicsRequest { TopicNames = [name], TimeoutMs = 10_000 }, 5);
            Assert.NotEqual(ErrorCode.None, (ErrorCode)deleted.Responses[0].ErrorCode);
            Assert.Equal(["t"], await NamesAsync(client));
        }

        await using var again = await BrokerNode.StartAsync(new BrokerNodeOptions { DataFolder = folder.Path });
        await using var other = await KafkaClient.ConnectAsync(again);
        Assert.Equal(["t"], await NamesAsync(other));
    }

    [Theory]
    [InlineData('n')]
    [InlineData('N')]
    public async Task Topic_with_the_longest_name_is_deleted_and_recreated(char letter)
    {
        var name = new string(letter, 249);
        await using var node = await BrokerNode.StartAsync();
        await using var client = await KafkaClient.ConnectAsync(node);
        for (var round = 0; round < 2; round++)
        {
            await client.CreateTopicAsync(name, partitions: 11);
            Assert.Equal(0, await client.ProduceAsync(name, 10, "x"));
            var deleted = await client.AskAsync<DeleteTopicsResponse>(
                new DeleteTopicsRequest { TopicNames = [name], TimeoutMs = 10_000 }, 5);
            Assert.Equal(ErrorCode.None, (ErrorCode)deleted.Responses[0].ErrorCode);
        }
    }

    [Fact]
    public async Task Names_that_differ_only_in_dots_and_underscores_are_not_both_created()
    {
        await using var node = await BrokerNode.StartAsync();
        await using var client = await KafkaClient.ConnectAsync(node);
        var response = await client.AskAsync<CreateTopicsResponse>(
            Create(Topic("a.b_c"), Topic("a_b.c"), Topic("a-b_c"), Topic("a.b.cd")), 7);

        Assert.Equal(
            [ErrorCode.None, ErrorCode.InvalidTopicException, ErrorCode.None, ErrorCode.None],
            response.Topics.Select(topic => (ErrorCode)topic.ErrorCode));
        Assert.Contains("a.b_c", response.Topics[1].ErrorMessage, StringComparison.Ordinal);
        var asked = await client.AskAsync<MetadataResponse>(
            new MetadataRequest { Topics = [new() { Name = "a_b_c" }], AllowAutoTopicCreation = true }, 12);
        Assert.Equal(ErrorCode.InvalidTopicException, (ErrorCode)asked.Topics[0].ErrorCode);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(12)]
    public async Task First_Metadata_request_reports_the_topic_unknown_and_creates_it(short version)
    {
        await using var node = await BrokerNode.StartAsync();
        await using var client = await KafkaClient.ConnectAsync(node);
        var request = new MetadataRequest { Topics = [new() { Name = "new" }], AllowAutoTopicCreation = true };

        var first = await client.AskAsync<MetadataResponse>(request, version);
        var second = await client.AskAsync<MetadataResponse>(request, version);

        Assert.Equal((ErrorCode.UnknownTopicOrPartition, 0), ((ErrorCode)first.Topics[0].ErrorCode, first.Topics[0].Partitions.Count));
        Assert.Equal((ErrorCode.None, 1), ((ErrorCode)second.Topics[0].ErrorCode, second.Topics[0].Partitions.Count));
        Assert.Equal(0, await client.ProduceAsync("new", 0, "x"));
    }

    [Fact]
    public async Task Topics_grow_and_never_shrink()
    {
        await using var node = await BrokerNode.StartAsync();
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.CreateTopicAsync("t", partitions: 2);
        var request = new CreatePartitionsRequest
        {
            TimeoutMs = 10_000,
            Topics = [new() { Name = "t", Count = 4, Assignments = null }, new() { Name = "none", Count = 2, Assignments = null }],
        };
        var grown = await client.AskAsync<CreatePartitionsResponse>(request, 3);
        Assert.Equal([ErrorCode.None, ErrorCode.UnknownTopicOrPartition], grown.Results.Select(result => (ErrorCode)result.ErrorCode));
        Assert.Equal(0, await client.ProduceAsync("t", 3, "x"));

        request.Topics = [new() { Name = "t", Count = 4, Assignments = null }];
        Assert.Equal(
            ErrorCode.InvalidPartitions, (ErrorCode)(await client.AskAsync<CreatePartitionsResponse>(request, 3)).Results[0].ErrorCode);
    }

    [Fact]
    public async Task Settings_are_changed_one_by_one_and_shown_with_their_source()
    {
        using var folder = new TemporaryFolder();
        var options = new BrokerNodeOptions { DataFolder = folder.Path };
        await using (var node = await BrokerNode.StartAsync(options))
        {
            await using var client = await KafkaClient.ConnectAsync(node);
            await client.CreateTopicAsync("t", 1, ("retention.ms", "1000"));
            Assert.Equal(("1000", false), await SettingAsync(client, "retention.ms"));

            Assert.Equal(ErrorCode.None, await AlterAsync(client, "t", ("retention.ms", 1, null), ("max.message.bytes", 0, "2000")));
            Assert.True((await SettingAsync(client, "retention.ms")).IsDefault);
            Assert.Equal(("2000", false), await SettingAsync(client, "max.message.bytes"));
            var tooLarge = await client.ProduceBatchAsync("t", 0, KafkaRequests.Batch(new string('x', 3000)));
            Assert.Equal(ErrorCode.MessageTooLarge, (ErrorCode)tooLarge.ErrorCode);

            Assert.Equal(ErrorCode.InvalidConfig, await AlterAsync(client, "t", ("max.message.bytes", 0, "-4")));
            Assert.Equal(ErrorCode.InvalidConfig, await AlterAsync(client, "t", ("no.such.setting", 0, "1")));
            Assert.Equal(ErrorCode.UnknownTopicOrPartition, await AlterAsync(client, "none", ("retention.ms", 0, "1")));
            Assert.Equal(("2000", false), await SettingAsync(client, "max.message.bytes"));
        }

        await using var again = await BrokerNode.StartAsync(options);
        await using var back = await KafkaClient.ConnectAsync(again);
        Assert.Equal(("2000", false), await SettingAsync(back, "max.message.bytes"));
    }

    [Fact]
    public async Task Topic_is_not_auto_created_when_that_is_disabled()
    {
        await using var node = await BrokerNode.StartAsync(new BrokerNodeOptions { Set = ["broker.topics.auto-create=off"] });
        await using var client = await KafkaClient.ConnectAsync(node);
        var request = new MetadataRequest { Topics = [new() { Name = "t" }], AllowAutoTopicCreation = true };
        foreach (var version in (short[])[0, 4, 12])
        {
            Assert.Equal(
                ErrorCode.UnknownTopicOrPartition,
                (ErrorCode)(await client.AskAsync<MetadataResponse>(request, version)).Topics[0].ErrorCode);
        }

        Assert.Equal(
            ErrorCode.UnknownTopicOrPartition, (ErrorCode)(await client.ProduceBatchAsync("t", 0, KafkaRequests.Batch("x"))).ErrorCode);
    }

    private static CreateTopicsRequest Create(params CreateTopicsRequest.CreatableTopic[] topics) =>
        new() { TimeoutMs = 10_000, Topics = [.. topics] };

    private static CreateTopicsRequest.CreatableTopic Topic(
        string name, int partitions = 1, short replicationFactor = 1, params (string Name, string Value)[] configs) => new()
        {
            Name = name,
            NumPartitions = partitions,
            ReplicationFactor = replicationFactor,
            Configs =
                [.. configs.Select(config => new CreateTopicsRequest.CreatableTopicConfig { Name = config.Name, Value = config.Value })],
        };

    private static async Task<List<string>> NamesAsync(KafkaClient client) =>
        [.. (await client.AskAsync<MetadataResponse>(new MetadataRequest { Topics = null }, 9)).Topics.Select(topic => topic.Name!)];

    private static async Task<(string? Value, bool IsDefault)> SettingAsync(KafkaClient client, string name)
    {
        var response = await client.AskAsync<DescribeConfigsResponse>(
            new DescribeConfigsRequest { Resources = [new() { ResourceType = 2, ResourceName = "t", ConfigurationKeys = [name] }] }, 4);
        var setting = Assert.Single(response.Results[0].Configs);
        Assert.Equal(name, setting.Name);
        return (setting.Value, setting.ConfigSource == 5);
    }

    private static async Task<ErrorCode> AlterAsync(
        KafkaClient client, string topic, params (string Name, sbyte Operation, string? Value)[] configs)
    {
        var response = await client.AskAsync<IncrementalAlterConfigsResponse>(
            new IncrementalAlterConfigsRequest
            {
                Resources =
                [
                    new()
                    {
                        ResourceType = 2,
                        ResourceName = topic,
                        Configs =
                            [.. configs.Select(
                                config => new IncrementalAlterConfigsRequest.AlterableConfig
                                {
                                    Name = config.Name,
                                    ConfigOperation = config.Operation,
                                    Value = config.Value,
                                })],
                    },
                ],
            },
            1);
        return (ErrorCode)response.Responses[0].ErrorCode;
    }
}
