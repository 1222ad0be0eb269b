using System.Text;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages.Delivery;
using ActorBroker.Shares;
using ActorBroker.Tests.Support;
using Microsoft.Extensions.Time.Testing;

namespace ActorBroker.Tests.Shares;

/// <summary>A node for share group tests. Each test has a group and a topic of the same name.</summary>
public sealed class ShareNode : IAsyncLifetime
{
    public FakeTimeProvider Clock { get; } = new(DateTimeOffset.UtcNow);

    public BrokerNode Node { get; private set; } = null!;

    internal KafkaClient Client { get; private set; } = null!;

    internal BrokerNodeOptions Options { get; init; } = new();

    public async Task InitializeAsync()
    {
        string[] settings = ["broker.groups.offsets-partitions=1", "broker.groups.share.assignment-interval=0s", .. Options.Set];
        Node = await BrokerNode.StartAsync(Options with { Clock = Clock, Set = settings });
        Client = await KafkaClient.ConnectAsync(Node);
        await Client.FindCoordinatorAsync();
    }

    public async Task DisposeAsync()
    {
        Client.Dispose();
        await Node.DisposeAsync();
    }

    /// <summary>Creates a topic with these values in one batch, and a group without members that starts at offset 0.</summary>
    internal async Task CreateAsync(string name, string[] values, params (string Name, string Value)[] settings)
    {
        await Client.CreateTopicAsync(name, 2, ("retention.ms", "-1"));
        if (values.Length > 0)
        {
            await Client.ProduceAsync(name, 0, values);
        }

        Assert.Equal(ErrorCode.None, await ConfigureAsync(name, [(ShareSettingNames.OffsetReset, "earliest"), .. settings]));
        await Eventually.TrueAsync(async () => await AlterAsync(name, -1) == ErrorCode.None);
    }

    internal async Task<ErrorCode> ConfigureAsync(string group, params (string Name, string Value)[] settings)
    {
        var request = new IncrementalAlterConfigsRequest { Resources = [new() { ResourceType = 32, ResourceName = group }] };
        Array.ForEach(settings, each => request.Resources[0].Configs.Add(new() { Name = each.Name, Value = each.Value }));
        return (ErrorCode)(await Client.AskAsync<IncrementalAlterConfigsResponse>(request, 1)).Responses[0].ErrorCode;
    }

    internal async Task<ErrorCode> AlterAsync(string name, long start)
    {
        var request = new AlterShareGroupOffsetsRequest { GroupId = name };
        request.Topics.Add(new() { TopicName = name, Partitions = [new() { StartOffset = start }] });
        return (ErrorCode)(await Client.AskAsync<AlterShareGroupOffsetsResponse>(request, 0)).ErrorCode;
    }

    internal async Task<(long Start, long Lag)> OffsetAsync(string name, int number = 0)
    {
        var request = new DescribeShareGroupOffsetsRequest();
        request.Groups.Add(new() { GroupId = name, Topics = [new() { TopicName = name, Partitions = [number] }] });
        var partition = (await Client.AskAsync<DescribeShareGroupOffsetsResponse>(request, 1)).Groups[0].Topics[0].Partitions[0];
        return (partition.StartOffset, partition.Lag);
    }

    /// <summary>Moves the clock meanwhile, because dead letters are retried by it.</summary>
    internal Task UntilOffsetAsync(string name, long start, long lag) => Eventually.TrueAsync(async () =>
    {
        Clock.Advance(TimeSpan.FromMilliseconds(100));
        return await OffsetAsync(name) == (start, lag);
    });

    internal Task<ShareGroupHeartbeatResponse> HeartbeatAsync(string name, string member, int epoch, bool startsAtEarliest = false) =>
        Client.AskAsync<ShareGroupHeartbeatResponse>(
            new ShareGroupHeartbeatRequest
            {
                GroupId = name,
                MemberId = member,
                MemberEpoch = epoch,
                StartsAtEarliest = startsAtEarliest,
                SubscribedTopicNames = epoch == 0 ? [name] : null,
            },
            1);

    internal async Task<ShareSession> ConnectAsync(string name, string member = "m")
    {
        var metadata = await Client.AskAsync<MetadataResponse>(new MetadataRequest { Topics = [new() { Name = name }] }, 12);
        return new ShareSession(await KafkaClient.ConnectAsync(Node), name, member, metadata.Topics[0].TopicId);
    }
}

/// <summary>A member's share session, at the request level.</summary>
internal sealed class ShareSession(KafkaClient client, string group, string member, Guid topic) : IDisposable
{
    public KafkaClient Client => client;

    public int Epoch { get; set; }

    public int Partition { get; set; }

    public ShareFetchRequest Request(int records = 100, int waitMs = 20_000) => new()
    {
        GroupId = group,
        MemberId = member,
        ShareSessionEpoch = Epoch++,
        MaxWaitMs = waitMs,
        MinBytes = 1,
        MaxRecords = records,
        BatchSize = records,
        ShareAcquireMode = 1,
        Topics = [new() { TopicId = topic, Partitions = [new() { PartitionIndex = Partition }] }],
    };

    public Task<ShareFetchResponse> SendAsync(ShareFetchRequest request) => client.AskAsync<ShareFetchResponse>(request, 2);

    public async Task<string> FetchAsync(int records = 100, int waitMs = 20_000) => TextOf(await SendAsync(Request(records, waitMs)));

    /// <summary>Each acquired value with its delivery count, as in <c>a1 b2</c>.</summary>
    public static string TextOf(ShareFetchResponse response)
    {
        Assert.Equal(ErrorCode.None, (ErrorCode)response.ErrorCode);
        List<string> acquired = [];
        foreach (var partition in response.Responses.SelectMany(each => each.Partitions))
        {
            Assert.Equal((0, 0), (partition.ErrorCode, partition.AcknowledgeErrorCode));
            Dictionary<long, string> values = [];
            foreach (var batch in new BatchSequence(partition.Records.Span, int.MaxValue))
            {
                using var records = new RecordReader(batch);
                foreach (var record in records)
                {
                    values.Add(record.Offset.Value, Encoding.UTF8.GetString(record.Value.Span));
                }
            }

            acquired.AddRange(partition.AcquiredRecords.SelectMany(
                range => Enumerable.Sequence(range.FirstOffset, range.LastOffset, 1), (range, at) => $"{values[at]}{range.DeliveryCount}"));
        }

        return string.Join(' ', acquired);
    }

    public async Task AcknowledgeAsync(long first, long last, AcknowledgeType type) =>
        Assert.Equal(ErrorCode.None, await TryAsync(type == AcknowledgeType.Renew, (first, last, [(sbyte)type])));

    public async Task<ErrorCode> TryAsync(bool isRenewal, params (long First, long Last, List<sbyte> Types)[] ranges)
    {
        var request = new ShareAcknowledgeRequest { GroupId = group, MemberId = member, ShareSessionEpoch = Epoch++ };
        (request.IsRenewAck, request.Topics) = (isRenewal, [new() { TopicId = topic, Partitions = [new()] }]);
        Array.ForEach(ranges, range => request.Topics[0].Partitions[0].AcknowledgementBatches.Add(
            new() { FirstOffset = range.First, LastOffset = range.Last, AcknowledgeTypes = range.Types }));
        var response = await client.AskAsync<ShareAcknowledgeResponse>(request, 2);
        return (ErrorCode)(response.ErrorCode != 0 ? response.ErrorCode : response.Responses[0].Partitions[0].ErrorCode);
    }

    public void Dispose() => client.Dispose();
}
