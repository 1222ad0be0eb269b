using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Tests.Support;
using Setting = (string Name, string Value);

namespace ActorBroker.Tests.Sessions;

/// <summary>Topic and broker settings that work on Kafka work here.</summary>
public sealed class ConfigCompatibilityTests(SecuredNode secured) : IClassFixture<SecuredNode>
{
    private const sbyte Topic = 2, Broker = 4;
    private const string Rate = "leader.replication.throttled.rate";
    private readonly KafkaClient _admin = secured.Admin;

    [Theory]
    [InlineData("flush.ms", "0")]
    [InlineData("flush.messages", "10000")]
    [InlineData("max.message.bytes", "2147483647")]
    [InlineData("segment.bytes", "14")]
    [InlineData("segment.index.bytes", "4")]
    [InlineData("retention.bytes", "-5")]
    [InlineData("retention.ms", " -1 ")]
    [InlineData("compression.type", " gzip")]
    [InlineData("cleanup.policy", "")]
    [InlineData("remote.log.copy.disable", "true")]
    public async Task Topic_with_a_value_that_Kafka_accepts_takes_records(string name, string value)
    {
        await _admin.CreateTopicAsync(name, 1, (name, value));

        Assert.Contains((name, value.Trim()), await DescribeAsync(Topic, name));
        Assert.Equal(0, (await _admin.ProduceBatchAsync(name, 0, KafkaRequests.Batch("a"))).ErrorCode);
    }

    [Fact]
    public async Task Message_size_limit_of_zero_blocks_producers()
    {
        await _admin.CreateTopicAsync("frozen", 1, ("max.message.bytes", "0"));

        Assert.Equal(
            ErrorCode.MessageTooLarge, (ErrorCode)(await _admin.ProduceBatchAsync("frozen", 0, KafkaRequests.Batch(""))).ErrorCode);
    }

    [Fact]
    public async Task Described_settings_clone_a_topic()
    {
        await _admin.CreateTopicAsync("original", 1, ("cleanup.policy", "compact"));
        var settings = await DescribeAsync(Topic, "original");

        await _admin.CreateTopicAsync("clone", 1, settings);

        Assert.Equal(settings, await DescribeAsync(Topic, "clone"));
    }

    [Theory]
    [InlineData(Topic, "__consumer_offsets")]
    [InlineData(Broker, "1")]
    [InlineData(Broker, "")]
    public async Task Described_settings_can_be_sent_back(sbyte type, string name)
    {
        await _admin.FindCoordinatorAsync();
        var settings = await DescribeAsync(type, name);

        Assert.Null(await ReplaceAsync(type, name, settings));

        Assert.Equal(settings, await DescribeAsync(type, name));
    }

    [Fact]
    public async Task AlterConfigs_replaces_the_dynamic_settings_of_brokers()
    {
        Assert.Null(await ReplaceAsync(Broker, "", ("log.roll.ms", "3600000")));
        Assert.Null(await ReplaceAsync(Broker, "", ("log.retention.ms", "7200000")));
        Assert.Equal([("log.retention.ms", "7200000")], await DescribeAsync(Broker, ""));
        Assert.Contains(("log.retention.hours", "2"), await DescribeAsync(Broker, "1"));
        Assert.Null(await ReplaceAsync(Broker, ""));
        Assert.Empty(await DescribeAsync(Broker, ""));

        Assert.Null(await ReplaceAsync(Broker, "1", (Rate, "1000")));
        Assert.Contains((Rate, "1000"), await DescribeAsync(Broker, "1"));
        Assert.Null(await ReplaceAsync(Broker, "1"));
        Assert.NotNull(await ReplaceAsync(Broker, "", (Rate, "1000"), ("log.retention.ms", "soon")));
        Assert.Contains((Rate, $"{long.MaxValue}"), await DescribeAsync(Broker, "1"));
    }

    [Fact]
    public async Task Broker_describes_the_settings_that_tools_look_for()
    {
        Setting[] expected =
        [
            ("broker.id", "1"), ("delete.topic.enable", "true"), ("offsets.retention.minutes", "10080"),
            ("transaction.max.timeout.ms", "900000"), ("connections.max.reauth.ms", "0"), ("super.users", "User:admin"),
            ("advertised.listeners", $"SASL_PLAINTEXT://{secured.Node.Bootstrap}"), ("listeners", "SASL_PLAINTEXT://127.0.0.1:0"),
            ("log.dirs", secured.Node.Services.Storage.DataFolder),
        ];

        Assert.Empty(expected.Except(await DescribeAsync(Broker, "1")));
    }

    private async Task<Setting[]> DescribeAsync(sbyte type, string name)
    {
        var request = new DescribeConfigsRequest { Resources = [new() { ResourceType = type, ResourceName = name }] };
        return [.. (await _admin.AskAsync<DescribeConfigsResponse>(request, 4)).Results[0].Configs.Select(
            each => (each.Name, each.Value!))];
    }

    /// <returns>The error; null on success.</returns>
    private async Task<string?> ReplaceAsync(sbyte type, string name, params Setting[] settings)
    {
        var configs = settings.Select(each => new AlterConfigsRequest.AlterableConfig { Name = each.Name, Value = each.Value });
        var request = new AlterConfigsRequest { Resources = [new() { ResourceType = type, ResourceName = name, Configs = [.. configs] }] };
        var result = (await _admin.AskAsync<AlterConfigsResponse>(request, 2)).Responses[0];
        return result.ErrorCode == 0 ? null : $"{result.ErrorCode}: {result.ErrorMessage}";
    }
}
