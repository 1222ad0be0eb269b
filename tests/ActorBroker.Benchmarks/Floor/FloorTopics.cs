using System.Collections.Concurrent;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using Microsoft.Win32.SafeHandles;

namespace ActorBroker.Benchmarks.Floor;

/// <summary>One temporary file per partition, and the requests with which <c>bench</c> creates, fills and deletes a topic.</summary>
/// <param name="nodes">The number of nodes. They listen on consecutive ports, and lead the partitions in turn.</param>
internal sealed class FloorTopics(int firstPort, int nodes = 1)
{
    private const short AllAcks = -1;

    private static readonly (ApiKey Key, short VersionMax)[] Served =
    [
        (ApiKey.Produce, 12), (ApiKey.ListOffsets, 7), (ApiKey.Metadata, 9), (ApiKey.ApiVersions, 4), (ApiKey.CreateTopics, 4),
        (ApiKey.DeleteTopics, 5), (ApiKey.Fetch, 12),
    ];

    private readonly ConcurrentDictionary<string, PartitionFile[]> _topics = new();

    public IResponse Serve(IRequest? request) => request switch
    {
        ProduceRequest { TopicData: [{ PartitionData: [var data] } topic] } => Append(topic.Name, data.Index, data.Records ?? default),
        ApiVersionsRequest => new ApiVersionsResponse
        {
            ApiKeys =
                [.. Served.Select(api => new ApiVersionsResponse.ApiVersion { ApiKey = (short)api.Key, MaxVersion = api.VersionMax })],
        },
        MetadataRequest metadata => new MetadataResponse
        {
            Brokers = [.. Enumerable.Range(0, nodes).Select(Broker)],
            ControllerId = 0,
            Topics = [.. (metadata.Topics ?? []).Select(topic => Describe(topic.Name!))],
        },
        ListOffsetsRequest { Topics: [var topic] } => StartOffsets(topic),
        CreateTopicsRequest { Topics: [var topic] } =>
            Create(topic.Name, topic.NumPartitions, !topic.Configs.Exists(each => each is { Name: "flush.policy", Value: "os" })),
        DeleteTopicsRequest { TopicNames: [var name] } => Delete(name),
        _ => throw new NotSupportedException($"the floor serves only some loads of bench, not this {request?.GetType().Name}"),
    };

    /// <returns>Completes when a served request's records are on the disk: at once without <c>acks=all</c>, or if the
    /// topic has <c>flush.policy=os</c>.</returns>
    public Task FlushAsync(IRequest? request, FloorFlusher flusher) =>
        request is ProduceRequest { Acks: AllAcks, TopicData: [{ PartitionData: [var data] } topic] }
        && _topics.GetValueOrDefault(topic.Name)?[data.Index] is { IsDurable: true } file
            ? file.FlushAsync(flusher, data.Records.GetValueOrDefault().Span)
            : Task.CompletedTask;

    private static ListOffsetsResponse StartOffsets(ListOffsetsRequest.ListOffsetsTopic topic)
    {
        var starts = topic.Partitions.ConvertAll(
            partition => new ListOffsetsResponse.ListOffsetsPartitionResponse { PartitionIndex = partition.PartitionIndex, Offset = 0 });
        return new() { Topics = [new() { Name = topic.Name, Partitions = starts }] };
    }

    private MetadataResponse.MetadataResponseBroker Broker(int node) =>
        new() { NodeId = node, Host = "127.0.0.1", Port = firstPort + node };

    private MetadataResponse.MetadataResponsePartition Partition(int index) => new() { PartitionIndex = index, LeaderId = index % nodes };

    private ProduceResponse Append(string topic, int partition, ReadOnlyMemory<byte> records)
    {
        // The slower follower can get a leader's last records after another node's deletion of their topic.
        _topics.GetValueOrDefault(topic)?[partition].Append(records.Span);
        return new() { Responses = [new() { Name = topic, PartitionResponses = [new() { Index = partition }] }] };
    }

    private MetadataResponse.MetadataResponseTopic Describe(string name) => _topics.TryGetValue(name, out var files)
        ? new() { Name = name, Partitions = [.. Enumerable.Range(0, files.Length).Select(Partition)] }
        : new() { Name = name, ErrorCode = (short)ErrorCode.UnknownTopicOrPartition };

    private CreateTopicsResponse Create(string name, int partitions, bool isDurable)
    {
        _topics[name] = [.. Enumerable.Range(0, partitions).Select(_ => new PartitionFile { IsDurable = isDurable })];
        return new() { Topics = [new() { Name = name }] };
    }

    private DeleteTopicsResponse Delete(string name)
    {
        _topics.TryRemove(name, out var files);
        Array.ForEach(files ?? [], file => file.Dispose());
        return new() { Responses = [new() { Name = name }] };
    }

    private sealed class PartitionFile : IDisposable
    {
        private readonly SafeFileHandle _file =
            File.OpenHandle(Path.GetTempFileName(), FileMode.Open, FileAccess.Write, options: FileOptions.DeleteOnClose);

        private long _length;

        public bool IsDurable { get; init; }

        public Task FlushAsync(FloorFlusher flusher, ReadOnlySpan<byte> bytes) => flusher.FlushAsync(_file, bytes);

        public void Append(ReadOnlySpan<byte> bytes) =>
            RandomAccess.Write(_file, bytes, Interlocked.Add(ref _length, bytes.Length) - bytes.Length);

        public void Dispose() => _file.Dispose();
    }
}
