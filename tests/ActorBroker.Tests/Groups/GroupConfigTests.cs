using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Tests.Support;

namespace ActorBroker.Tests.Groups;

/// <summary>A group's own settings, through the config requests.</summary>
public sealed class GroupConfigTests(GroupProtocolTests.SharedNode shared) : IClassFixture<GroupProtocolTests.SharedNode>
{
    private const string Session = "consumer.session.timeout.ms";
    private const string Interval = "consumer.heartbeat.interval.ms";
    private const string Assignment = "consumer.assignment.interval.ms";
    private const sbyte Group = 32;

    [Fact]
    public async Task Settings_are_set_used_replaced_and_deleted()
    {
        Assert.Equal(ErrorCode.None, await AlterAsync("g", Session, "60000", validateOnly: true));
        Assert.Equal([("5000", 5), ("45000", 5)], await DescribeAsync("g"));

        Assert.Equal(ErrorCode.None, await AlterAsync("g", Interval, "7000"));
        Assert.Equal([("7000", 8), ("45000", 5)], await DescribeAsync("g"));
        var join = new ConsumerGroupHeartbeatRequest
        {
            GroupId = "g",
            RebalanceTimeoutMs = 1,
            SubscribedTopicNames = [],
            TopicPartitions = [],
        };
        Assert.Equal(7000, (await shared.Client.AskAsync<ConsumerGroupHeartbeatResponse>(join, 0)).HeartbeatIntervalMs);

        var whole = new AlterConfigsRequest
        {
            Resources = [new() { ResourceType = Group, ResourceName = "g", Configs = [new() { Name = Session, Value = "300000" }] }],
        };
        Assert.Equal(0, (await shared.Client.AskAsync<AlterConfigsResponse>(whole, 2)).Responses[0].ErrorCode);
        Assert.Equal([("5000", 5), ("300000", 8)], await DescribeAsync("g"));

        Assert.Equal(ErrorCode.None, await AlterAsync("g", Session, null));
        Assert.Equal([("5000", 5), ("45000", 5)], await DescribeAsync("g"));
    }

    [Fact]
    public async Task A_change_within_the_assignment_interval_is_assigned_when_it_is_over()
    {
        await shared.Client.CreateTopicAsync("batched", partitions: 2);
        Assert.Equal(ErrorCode.None, await AlterAsync("batching", Assignment, "15000"));
        var heartbeat = new ConsumerGroupHeartbeatRequest
        {
            GroupId = "batching",
            MemberId = "m",
            RebalanceTimeoutMs = 60_000,
            SubscribedTopicNames = [],
            TopicPartitions = [],
        };
        Assert.Equal((2, 0), await BeatAsync());

        (heartbeat.MemberEpoch, heartbeat.SubscribedTopicNames) = (2, ["batched"]);
        Assert.Equal((2, 0), await BeatAsync());

        Assert.Equal(ErrorCode.None, await AlterAsync("batching", Assignment, "50"));
        await Eventually.GetAsync(BeatAsync, assigned => assigned == (3, 2));

        async Task<(int Epoch, int Partitions)> BeatAsync()
        {
            var response = await shared.Client.AskAsync<ConsumerGroupHeartbeatResponse>(heartbeat, 1);
            return (response.MemberEpoch, response.Assignment!.TopicPartitions.Sum(topic => topic.Partitions.Count));
        }
    }

    [Theory]
    [InlineData("h", Assignment, "-1", ErrorCode.InvalidConfig)]
    [InlineData("h", Assignment, "15001", ErrorCode.InvalidConfig)]
    [InlineData("", Session, "60000", ErrorCode.InvalidRequest)]
    [InlineData("h", "retention.ms", "60000", ErrorCode.InvalidConfig)]
    [InlineData("h", Session, "long", ErrorCode.InvalidConfig)]
    [InlineData("h", Session, "5999", ErrorCode.InvalidConfig)]
    [InlineData("h", Session, "1800001", ErrorCode.InvalidConfig)]
    [InlineData("h", Interval, "45000", ErrorCode.InvalidConfig)]
    public async Task An_invalid_change_is_refused(string group, string name, string value, ErrorCode error) =>
        Assert.Equal(error, await AlterAsync(group, name, value));

    private async Task<ErrorCode> AlterAsync(string group, string name, string? value, bool validateOnly = false)
    {
        var request = new IncrementalAlterConfigsRequest { ValidateOnly = validateOnly };
        request.Resources.Add(new() { ResourceType = Group, ResourceName = group });
        request.Resources[0].Configs.Add(new() { Name = name, Value = value, ConfigOperation = (sbyte)(value is null ? 1 : 0) });
        return (ErrorCode)(await shared.Client.AskAsync<IncrementalAlterConfigsResponse>(request, 1)).Responses[0].ErrorCode;
    }

    private async Task<List<(string? Value, int Source)>> DescribeAsync(string group)
    {
        var request = new DescribeConfigsRequest { Resources = [new() { ResourceType = Group, ResourceName = group }] };
        var response = await shared.Client.AskAsync<DescribeConfigsResponse>(request, 4);
        return response.Results[0].Configs.FindAll(config => config.Name is Session or Interval)
            .ConvertAll(config => (config.Value, (int)config.ConfigSource));
    }
}
