using ActorBroker.Client;
using ActorBroker.Client.Wire;
using ActorBroker.Kafka.Messages;
using ActorBroker.Objects;

namespace ActorBroker.Backup;

/// <summary>The files of a topic's table, reached through the cluster's Kafka port. The tool needs no access to the object store.</summary>
internal sealed class ClusterTable(BrokerAdmin admin, string topic, Guid topicId)
{
    public Task<DescribeTableResponse> DescribeAsync(CancellationToken ct) => AskAsync<DescribeTableResponse>(
        $"Could not find the table of {topic}", new DescribeTableRequest { Topic = topic, TopicId = topicId }, ct);

    /// <param name="length">At most <see cref="TableFiles.PartBytes"/>.</param>
    /// <returns>A missing file has the length -1.</returns>
    public Task<ReadTableFileResponse> ReadAsync(string name, long position, int length, CancellationToken ct) =>
        AskAsync<ReadTableFileResponse>(
            $"Could not read {name} of the table of {topic}",
            new ReadTableFileRequest { Topic = topic, TopicId = topicId, Name = name, Position = position, Length = length }, ct);

    public Task WriteAsync(string name, int part, bool isLast, ReadOnlyMemory<byte> content, CancellationToken ct) =>
        AskAsync<WriteTableFileResponse>(
            $"Could not write {name} of the table of {topic}",
            new WriteTableFileRequest { Topic = topic, TopicId = topicId, Name = name, Part = part, IsLast = isLast, Content = content },
            ct);

    private Task<T> AskAsync<T>(string failure, IRequest request, CancellationToken ct)
        where T : IResponseWithError => admin.Brokers.RetryAsync(failure, async end =>
        {
            var response = await admin.Brokers.RequestAsync<T>(await admin.Brokers.ConnectToAnyAsync(end), request, end, mayTakeLong: true);
            KafkaErrors.ThrowIf(response.ErrorCode, failure, response.ErrorMessage);
            return response;
        }, null, ct);
}
